package dev.mpp.chaos.check;

/**
 * One answer from an MPP name server.
 *
 * @param responder the queried address
 * @param answer the returned address, or a failure such as SERVFAIL or a timeout
 * @param atNanos the time of arrival
 */
public record DnsObservation(String responder, String answer, long atNanos) {}
