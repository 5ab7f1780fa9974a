/** The entry points of the demo and the chaos lab. */
@NullMarked
package dev.mpp.chaos;

import org.jspecify.annotations.NullMarked;
