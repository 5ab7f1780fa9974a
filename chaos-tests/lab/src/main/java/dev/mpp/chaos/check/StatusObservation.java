package dev.mpp.chaos.check;

/**
 * One node's answer to a request for the service's status.
 *
 * @param site the label of the node's site
 * @param atNanos the monotonic time just before the request
 * @param ok whether the status was OK, as opposed to DEGRADED or DOWN
 */
public record StatusObservation(String site, long atNanos, boolean ok) {}
