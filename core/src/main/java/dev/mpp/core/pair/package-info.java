/**
 * The lease store for two sites without a witness, and for a single site. It uses no I/O, clock or
 * threads. See docs/safety.md for the design.
 */
@NullMarked
package dev.mpp.core.pair;

import org.jspecify.annotations.NullMarked;
