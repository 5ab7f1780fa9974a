/**
 * Combines the sites' own assessments into the successor of an ACTIVE server, and predicts the
 * failover time.
 */
@NullMarked
package dev.mpp.view.status.failover;

import org.jspecify.annotations.NullMarked;
