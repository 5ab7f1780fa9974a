@NullMarked
package dev.mpp.chaos.story;

import org.jspecify.annotations.NullMarked;
