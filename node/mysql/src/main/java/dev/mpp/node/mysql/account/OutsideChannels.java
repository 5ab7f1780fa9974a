package dev.mpp.node.mysql.account;

import java.util.List;

/**
 * The named replication channels that follow the ACTIVE role, and the role of one server.
 *
 * @param names the channels in {@code outside-channels}; empty if this process must not control any
 * @param active whether the lease store confirms the server as ACTIVE, even if strict mode keeps it
 *     read-only
 * @param paused whether the service is paused, so that an operator may have stopped a channel
 */
public record OutsideChannels(List<String> names, boolean active, boolean paused) {
  public static final OutsideChannels NONE = new OutsideChannels(List.of(), false, false);

  public OutsideChannels {
    names = List.copyOf(names);
  }

  /** Returns whether the channel is configured. Both flavors ignore the case of a name. */
  public boolean contains(String channel) {
    return names.stream().anyMatch(channel::equalsIgnoreCase);
  }
}
