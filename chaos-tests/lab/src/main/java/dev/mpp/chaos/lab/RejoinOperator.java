package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Waits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Simulates an operator after a failover: reads each site's status and runs {@code mpp rejoin} for
 * the servers that need it. Servers that are only in hold-down are left alone. Not thread-safe.
 */
final class RejoinOperator {
  /** The operator's account on every server. */
  static final String ADMIN = "admin";

  private static final Pattern NEEDS_REJOIN =
      Pattern.compile(
          "(?<!no )errant transactions|relay log has unapplied transactions|data has"
              + " diverged|must be reseeded|reseed the server");

  /** The time until the status reflects the last command. */
  private static final long STATUS_DELAY_NANOS = 6_000_000_000L;

  /** After this many attempts, the server is reseeded by copying files. */
  private static final int MAX_REJOIN_ATTEMPTS = 3;

  /** How long the operator leaves a server to automatic rejoin, if that is enabled. */
  private static final long AUTOMATIC_REJOIN_MILLIS = 45_000;

  private final Lab lab;
  private final Map<String, Long> firstReportedNanos = new TreeMap<>();
  private final Map<String, String> reasons = new TreeMap<>();
  private final List<String> attempts = new ArrayList<>();
  private final Set<String> reverted = new HashSet<>();
  private final Set<String> reseeded = new HashSet<>();
  private long lastCommandNanos;

  RejoinOperator(Lab lab) {
    this.lab = lab;
  }

  /**
   * Rejoins servers until all replicate. Records a violation if their rows differ or any needed
   * reseeding.
   */
  void rejoinAllAndCompareRows(Trial trial) {
    BooleanSupplier allReplicating =
        () -> {
          rejoinReportedServers();
          trial.repairs = repairs();
          return trial.load.isSteady();
        };
    boolean inStep = Waits.await(Trial.SYNC_TIMEOUT, Trial.POLL_INTERVAL, allReplicating);
    if (!reseeded.isEmpty()) {
      trial.addViolation(reseeded.size() + " of the servers needed reseeding");
    }
    if (!inStep) {
      throw new LabException("the servers did not get back in sync: " + trial.load.describeState());
    }
    trial.note("back in sync");
    Map<String, Set<RowKey>> rows = new TreeMap<>();
    lab.endpoints()
        .servers()
        .forEach(server -> rows.put(server.address(), trial.load.rows(server)));
    trial.rowsIdentical = Set.copyOf(rows.values()).size() == 1;
    if (!trial.rowsIdentical) {
      rows.forEach(
          (address, serverRows) ->
              trial.addViolation("rows differ: " + address + " has " + serverRows.size()));
    }
  }

  RunResult.Repairs repairs() {
    return new RunResult.Repairs(reverted.size(), reseeded.size(), attempts.isEmpty() ? 0 : 1);
  }

  /** Returns the status messages on which the operator first acted; empty if there were none. */
  String describeReasons() {
    return String.join("; ", reasons.values());
  }

  /** Counts the servers for which the operator had to act. */
  int countHandledServers() {
    return Set.copyOf(attempts).size();
  }

  /** Rejoins each server whose status asks for it. */
  void rejoinReportedServers() {
    if (lab.activeSite().isEmpty()) {
      return; // A rejoin needs an ACTIVE server to compare with.
    }
    boolean mayRetry = System.nanoTime() - lastCommandNanos > STATUS_DELAY_NANOS;
    for (LabSite site : lab.dataSites()) {
      List<JsonNode> serverStatuses = lab.status(site).path("local").findParents("host");
      for (DatabaseServer server : lab.servers(site)) {
        serverStatuses.stream()
            .filter(status -> status.path("host").asText().equals(server.address()))
            .map(status -> status.path("message").asText())
            .filter(NEEDS_REJOIN.asPredicate())
            .filter(message -> mayRetry || !attempts.contains(server.address()))
            .findFirst()
            .ifPresent(message -> rejoin(site, server, message));
      }
    }
  }

  /**
   * Repairs a diverged server with {@code mpp rejoin}, or reseeds it if that is required or
   * repeated attempts have failed.
   *
   * @param message MPP's status message for the server
   */
  private void rejoin(LabSite site, DatabaseServer server, String message) {
    String address = server.address();
    long reportedNanos = firstReportedNanos.computeIfAbsent(address, _ -> System.nanoTime());
    if (lab.topology().hasAutomaticRejoin()
        && Waits.millisSince(reportedNanos) < AUTOMATIC_REJOIN_MILLIS) {
      return;
    }
    lab.console().log(address + ": " + message);
    reasons.putIfAbsent(address, address + ": " + message);
    attempts.add(address);
    boolean reseed =
        message.contains("must be reseeded")
            || message.contains("reseed the server")
            || Collections.frequency(attempts, address) > MAX_REJOIN_ATTEMPTS;
    if (!reseed) {
      LabNode node = lab.node(site);
      SystemCommands.Result result =
          node.runCli(
              "rejoin",
              address + ":" + lab.topology().ports().mysql(),
              "--discard-errant",
              "--out=discarded-" + System.currentTimeMillis() + ".sql",
              "--yes",
              "--wait=20",
              "--admin=" + ADMIN,
              "--admin-password-file=" + lab.folder().resolve("secrets/root"),
              "--no-replication-tls",
              "--config=" + node.configFile());
      lab.console()
          .log("mpp rejoin: exit " + result.exitCode() + "\n" + result.output().strip().indent(9));
      if (result.output().contains("errant transactions reverted")) {
        reverted.add(address);
      } else if (result.output().contains("the server must be reseeded, because")) {
        reseeded.add(address);
        reseed = result.exitCode() != 0;
      }
    }
    if (reseed) {
      reseeded.add(address);
      lab.reseed(site, server);
    }
    lastCommandNanos = System.nanoTime();
  }
}
