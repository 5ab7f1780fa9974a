package dev.mpp.chaos.check;

import java.util.List;

/**
 * The periodic observations of one server, in order.
 *
 * @param server its address
 * @param probes write attempts
 * @param flags reads of the read-only flag, where ACCEPTED means that it was off
 */
public record ServerProbeHistory(
    String server, List<WriteAttempt> probes, List<WriteAttempt> flags) {
  public ServerProbeHistory {
    probes = List.copyOf(probes);
    flags = List.copyOf(flags);
  }
}
