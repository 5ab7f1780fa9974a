/**
 * Failsafe mode, in which the ACTIVE server stays writable without MPP while the in-sync replica
 * acknowledges its heartbeats. See rule R28.
 */
@NullMarked
package dev.mpp.core.service.failsafe;

import org.jspecify.annotations.NullMarked;
