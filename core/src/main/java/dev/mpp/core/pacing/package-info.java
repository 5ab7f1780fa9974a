/** Decides how long commits are delayed to keep a failover within its budget. */
@NullMarked
package dev.mpp.core.pacing;

import org.jspecify.annotations.NullMarked;
