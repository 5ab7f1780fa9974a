/** Tracks outages, faults, role changes and settings over time, and words them for the journal. */
@NullMarked
package dev.mpp.view.status.history;

import org.jspecify.annotations.NullMarked;
