/** Measures what real applications experience while faults are injected into a lab. */
@NullMarked
package dev.mpp.chaos.applications;

import org.jspecify.annotations.NullMarked;
