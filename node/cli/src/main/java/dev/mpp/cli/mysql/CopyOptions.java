package dev.mpp.cli.mysql;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.joining;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.copy.ReseedOptions;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code mpp rejoin} and {@code mpp server add} that control a reseed. */
final class CopyOptions {
  @Option(
      names = "--donor",
      paramLabel = "HOST:PORT",
      description =
          "Server to copy from. It must have no errant"
              + " transactions or known consistency risks (default: a healthy standby, preferably"
              + " one that sends no semi-sync ACKs; otherwise the ACTIVE server).")
  private String donor = "";

  @Option(
      names = "--seed-command",
      paramLabel = "COMMAND",
      description =
          "MariaDB only: shell command that makes a physical copy instead of a dump, such as"
              + " mpp-seed-ssh, which streams mariadb-backup over SSH (default: seed-command"
              + " in mpp.yml; '' selects the dump). See docs/how-to/rejoin-server.md.")
  private @Nullable String seedCommand;

  @Option(
      names = "--allow-empty-memory-tables",
      description =
          "Accept that CLONE or --seed-command leaves MEMORY tables empty, as a restart does."
              + " Replication stops if the application then updates or deletes a missing row.")
  private boolean allowEmptyMemoryTables;

  @Option(
      names = "--clone-limit",
      paramLabel = "MINUTES",
      description = "Timeout for copying the data (default: ${DEFAULT-VALUE}).")
  private int cloneTimeoutMinutes = 720;

  @Option(
      names = "--restart-limit",
      paramLabel = "MINUTES",
      description =
          "Timeout for the server restart after CLONE or --seed-command (default: ${DEFAULT-VALUE}).")
  private int restartTimeoutMinutes = 30;

  boolean hasSeedCommand() {
    return seedCommand != null && !seedCommand.isBlank();
  }

  /** Returns the shell command of the option, or else that of {@code mpp.yml}. */
  Optional<String> findSeedCommand(Server server) {
    String configured =
        server.service().seedCommand().stream().map(ShellWords::quote).collect(joining(" "));
    return Optional.of(seedCommand == null ? configured : seedCommand).filter(not(String::isBlank));
  }

  ReseedOptions toReseedOptions(Server server, boolean requiresTls) {
    List<ServerAddress> sameSite =
        server.service().sites().stream()
            .filter(site -> site.servers().contains(server.address()))
            .flatMap(site -> site.servers().stream())
            .toList();
    return new ReseedOptions(
        parseDonor(),
        findSeedCommand(server),
        seedCommand == null,
        sameSite,
        server.service().semiSyncStrict(),
        requiresTls,
        allowEmptyMemoryTables,
        Duration.ofMinutes(cloneTimeoutMinutes),
        Duration.ofMinutes(restartTimeoutMinutes));
  }

  private Optional<ServerAddress> parseDonor() {
    try {
      return donor.isEmpty() ? Optional.empty() : Optional.of(ServerAddress.parse(donor));
    } catch (IllegalArgumentException e) {
      throw CliFailure.refused("--donor: " + e.getMessage() + "; write HOST:PORT");
    }
  }
}
