/**
 * Measures how long real applications with common connection pools fail to write while faults are
 * injected into a lab.
 */
@NullMarked
package dev.mpp.chaos.applications;

import org.jspecify.annotations.NullMarked;
