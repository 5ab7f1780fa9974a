package dev.mpp.chaos.onboarding;

import static dev.mpp.chaos.onboarding.OnboardingFixture.Host.SITE1;
import static dev.mpp.chaos.onboarding.OnboardingFixture.Host.SITE2;

import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.RestartableProcess;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs MPP in observe mode with a monitoring-only account while servers and nodes are killed and
 * frozen, and then again with prepared servers and full privileges. Each server's general log must
 * show that MPP changed nothing.
 */
record ObserveModeScenario(OnboardingFixture fixture) {
  private static final Pattern HYPOTHETICAL_FAILOVER =
      Pattern.compile("MPP would have failed over|no server was eligible for failover");

  /** Long enough for two server inspections, which run every 10 s. */
  private static final Duration PREPARED_OBSERVATION = Duration.ofSeconds(25);

  /** The longest time that the journal needs to report a failover. */
  private static final int MIN_OUTAGE_SECONDS = 15;

  /** A fault that affects the listed processes in order. */
  private record Fault(String name, Action action, Host host, List<ProcessKind> processes) {
    boolean wouldCauseFailover() {
      return host == SITE1 && processes.contains(ProcessKind.MYSQL);
    }
  }

  private static final List<Fault> FAULTS =
      List.of(
          new Fault("the primary is killed", Action.KILL, SITE1, List.of(ProcessKind.MYSQL)),
          new Fault("the primary freezes", Action.FREEZE, SITE1, List.of(ProcessKind.MYSQL)),
          new Fault("the replica is killed", Action.KILL, SITE2, List.of(ProcessKind.MYSQL)),
          new Fault("the replica freezes", Action.FREEZE, SITE2, List.of(ProcessKind.MYSQL)),
          new Fault("MPP is killed at site1", Action.KILL, SITE1, List.of(ProcessKind.NODE)),
          new Fault(
              "MPP is killed at the witness", Action.KILL, Host.WITNESS, List.of(ProcessKind.NODE)),
          new Fault(
              "site1 loses power",
              Action.KILL,
              SITE1,
              List.of(ProcessKind.NODE, ProcessKind.MYSQL)));

  /**
   * Checks that MPP changes nothing in observe mode, first on unprepared servers under faults and
   * then on prepared servers.
   */
  void run() {
    fixture.lab.servers().forEach(GeneralLog::enable);
    fixture.startUnmanagedPair();
    // MPP's account with only the monitoring privilege (docs/getting-started/install.md).
    String privilege = fixture.primary().flavor().pick("SLAVE MONITOR", "REPLICATION CLIENT");
    fixture
        .primary()
        .run(
            "CREATE USER mpp@'%%' IDENTIFIED BY '%s';\nGRANT %s ON *.* TO mpp@'%%'"
                .formatted(fixture.folder.secret("mpp"), privilege));
    fixture.setConfigValue("more", "    observe: true");
    fixture.startNodes(Host.values());
    injectFaults();
    // The prepare command also uses MPP's account, so keep its statements out of the checked log.
    Stream.of(Host.values()).map(fixture::node).forEach(RestartableProcess::kill);
    Host.SITES.forEach(host -> expectNoChangesByMpp(host, "server"));
    fixture.prepare(SITE1, SITE2);
    fixture.lab.servers().forEach(GeneralLog::truncate);
    fixture.lab.heal();
    awaitHealthy();
    fixture.expectWritabilityUnchanged(PREPARED_OBSERVATION);
    Host.SITES.forEach(host -> expectNoChangesByMpp(host, "prepared server"));
    fixture.expectNoLostRows();
  }

  /** Injects each fault once, and then random faults until the time is up. */
  private void injectFaults() {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    fixture.log("seed " + seed);
    long endNanos = System.nanoTime() + fixture.faultDuration.toNanos();
    int rounds = 0;
    int expectedFailovers = 0;
    int journaled = 0;
    for (; rounds < FAULTS.size() || System.nanoTime() < endNanos; rounds++) {
      Fault fault = FAULTS.get(rounds < FAULTS.size() ? rounds : random.nextInt(FAULTS.size()));
      awaitHealthy();
      expectedFailovers += fault.wouldCauseFailover() ? 1 : 0;
      journaled +=
          injectAndCheckJournal(fault, Duration.ofSeconds(MIN_OUTAGE_SECONDS + random.nextInt(10)))
              ? 1
              : 0;
    }
    awaitHealthy();
    String found = "%d of %d, in %d faults".formatted(journaled, expectedFailovers, rounds);
    fixture.check("failovers in the journal", found, journaled == expectedFailovers);
  }

  /**
   * Injects and heals a fault. Returns true if it warranted a failover and the journal reported
   * one.
   */
  private boolean injectAndCheckJournal(Fault fault, Duration outage) {
    long before = countHypotheticalFailovers();
    fixture.log(fault.name);
    fault.processes.forEach(
        part -> fixture.lab.control(fault.action, part, fixture.site(fault.host)));
    Waits.pause(outage);
    Duration limit = Duration.ofSeconds(30);
    boolean journaled =
        fault.wouldCauseFailover()
            && Waits.await(
                limit, Duration.ofSeconds(1), () -> countHypotheticalFailovers() > before);
    fixture.lab.heal();
    if (fault.wouldCauseFailover() && !journaled) {
      fixture.log("the journal reports no failover");
    }
    return journaled;
  }

  /**
   * Checks that the general query log contains statements from MPP and that none of them changes
   * anything.
   *
   * @param server the server's description in the report
   */
  private void expectNoChangesByMpp(Host host, String server) {
    var found = GeneralLog.read(fixture.server(host), "mpp");
    List<String> changes = found.changes();
    String summary =
        changes.isEmpty()
            ? found.statements() + " statements, all read-only"
            : changes.size() + " changes, the first: " + changes.getFirst();
    fixture.check(
        "MPP at " + host + "'s " + server, summary, changes.isEmpty() && found.statements() > 0);
  }

  private void awaitHealthy() {
    if (!Waits.await(Duration.ofMinutes(3), Duration.ofMillis(500), this::isHealthy)) {
      fixture.check("between two faults", "not healthy again within 3 minutes", false, SITE2);
    }
  }

  /**
   * Returns whether writes succeed, the replica is replicating and site2 reports the writable
   * server.
   */
  private boolean isHealthy() {
    var threads =
        Stream.of("Slave_IO_Running", "Slave_SQL_Running").map(fixture.replica()::replicaStatus);
    // The status also shows the last known state of an unreachable site.
    String status = fixture.status(SITE2);
    return threads.allMatch(Optional.of("Yes")::equals)
        && fixture.load.allAckedSince(System.nanoTime() - 5_000_000_000L)
        && status.contains("is the primary")
        && !status.contains(" is unreachable");
  }

  /**
   * Counts the entries in the second site's journal that report a failover that MPP would have
   * performed outside observe mode.
   */
  private long countHypotheticalFailovers() {
    String journal =
        fixture.node(SITE2).runCli("journal", "--kind", "observe", "-n", "1000").output();
    return HYPOTHETICAL_FAILOVER.matcher(journal.replaceAll("\\s+", " ")).results().count();
  }
}
