/** Tests the documented routine operations on a deployment under write load. */
@NullMarked
package dev.mpp.chaos.operations;

import org.jspecify.annotations.NullMarked;
