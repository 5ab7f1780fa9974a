package dev.mpp.cli;

import static java.util.Map.entry;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The default progress message of each command, shown while no step has set its own. */
@NullMarked
final class CommandHints {
  /** Silence is normal for these commands, because they wait for events or read standard input. */
  static final Set<String> UNREPORTED =
      Set.of(
          "mpp node", "mpp router", "mpp dns", "mpp watch", "mpp journal", "mpp service simulate");

  /** The commands that wait for anything other than the reply of a node. */
  static final Map<String, String> HINTS =
      Map.ofEntries(
          entry("mpp config check", "checking the configuration and the data directory"),
          entry("mpp config install", "installing the configuration"),
          entry("mpp dns check", "querying the name servers"),
          entry("mpp dns query", "querying the name servers"),
          entry("mpp drill", "waiting for the next stage of the drill"),
          entry("mpp failover", "waiting for the failover"),
          entry("mpp init", "inspecting and preparing the servers"),
          entry("mpp mysql check", "checking the servers"),
          entry("mpp mysql prepare", "inspecting and preparing the servers"),
          entry("mpp mysql rotate-password", "changing and verifying the password"),
          entry("mpp mysql trust", "reading the certificates of the servers"),
          entry("mpp node add", "adding the node"),
          entry("mpp node remove", "removing the node"),
          entry("mpp node replace", "replacing the node"),
          entry("mpp node restart", "waiting for the node to restart"),
          entry("mpp rejoin", "inspecting and rejoining the server"),
          entry("mpp reload", "reloading the configuration"),
          entry("mpp router install", "asking the nodes and setting up the router"),
          entry("mpp router uninstall", "removing the router"),
          entry("mpp server add", "inspecting and adding the server"),
          entry("mpp server errant", "looking for errant transactions"),
          entry("mpp server prepare-stop", "preparing the server to stop"),
          entry("mpp server remove", "removing the server"),
          entry("mpp service release", "releasing the servers"),
          entry("mpp switchover", "waiting for the switchover"),
          entry("mpp takeover", "waiting for the takeover"));

  private CommandHints() {}

  /** Returns the hint for a qualified command name, such as {@code mpp mysql check}. */
  static Optional<String> find(String command) {
    return UNREPORTED.contains(command)
        ? Optional.empty()
        : Optional.of(HINTS.getOrDefault(command, "running " + command));
  }
}
