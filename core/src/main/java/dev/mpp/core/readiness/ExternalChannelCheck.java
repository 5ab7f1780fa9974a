package dev.mpp.core.readiness;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.readiness.ServerProfile.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks replication from sources outside the service. A fence stops such a channel, and a
 * promotion starts it only if {@code outside-channels} lists it. Any other channel that a
 * promotable server has must run on the ACTIVE server.
 */
final class ExternalChannelCheck {
  private ExternalChannelCheck() {}

  /**
   * Returns the findings for the ACTIVE server.
   *
   * @param promotable the last profiles of all promotable servers, including the ACTIVE server and
   *     failed servers
   * @param members the service's servers as {@code host:port}
   */
  static List<Finding> run(
      ServerProfile active, List<ServerProfile> promotable, Set<String> members) {
    List<Finding> findings = new ArrayList<>();
    Map<String, String> working = new TreeMap<>(active.section(Kind.CHANNEL));
    working.values().removeAll(members);
    working.forEach(
        (name, source) ->
            findings.add(
                Finding.warning(
                    CheckId.CHANNEL,
                    "replication from %s (channel '%s') would stop after a failover or switchover"
                        .formatted(source, name),
                    "define the channel on the standbys too, and list it under outside-channels"
                        + " in mpp.yml")));
    for (ServerProfile server : promotable) {
      Map<String, String> stopped = new TreeMap<>(server.section(Kind.STOPPED_CHANNEL));
      stopped.values().removeAll(members);
      if (!server.address().equals(active.address())) {
        // A former ACTIVE server that crashed was last seen with the channel running.
        stopped.putAll(server.section(Kind.CHANNEL));
        stopped.keySet().removeAll(working.keySet());
        stopped
            .values()
            .removeIf(source -> members.contains(source) || working.containsValue(source));
      }
      stopped.forEach(
          (name, source) ->
              findings.add(
                  Finding.error(
                      CheckId.CHANNEL_STOPPED,
                      "replication from %s (channel '%s' of %s) is not running on the ACTIVE server"
                          .formatted(source, name, server.address()),
                      "start the channel on %s; if it is no longer needed, remove it from %s"
                          .formatted(active.address(), server.address()))));
    }
    return findings.stream().map(Finding::truncated).toList();
  }
}
