package dev.mpp.core.lease;

import dev.mpp.core.model.ServerAddress;

/**
 * The lease store's record that a server may stay writable without a lease (R28). While the record
 * exists, neither an expired nor a released lease shows that the server is read-only.
 *
 * @param server the ACTIVE server
 * @param replica the in-sync replica at another site, whose semi-sync ACKs keep the server writable
 */
public record FailsafeGrant(ServerAddress server, ServerAddress replica) {}
