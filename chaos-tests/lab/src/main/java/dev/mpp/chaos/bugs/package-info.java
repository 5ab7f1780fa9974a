/** Nodes with injected bugs, which prove that the checkers detect the consequences. */
@NullMarked
package dev.mpp.chaos.bugs;

import org.jspecify.annotations.NullMarked;
