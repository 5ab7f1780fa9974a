package dev.mpp.chaos.onboarding;

import static dev.mpp.chaos.onboarding.OnboardingFixture.ADOPTION_TIMEOUT;
import static dev.mpp.chaos.onboarding.OnboardingFixture.Host.SITE1;
import static dev.mpp.chaos.onboarding.OnboardingFixture.Host.SITE2;
import static dev.mpp.chaos.onboarding.OnboardingFixture.Host.WITNESS;
import static dev.mpp.chaos.onboarding.OnboardingFixture.LOG_UPDATES_OPTION;
import static dev.mpp.chaos.onboarding.OnboardingFixture.MINUTE;
import static dev.mpp.chaos.onboarding.OnboardingFixture.OBSERVATION_PERIOD;
import static dev.mpp.chaos.onboarding.OnboardingFixture.READ_ONLY_OPTION;

import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.lab.ListedCase;
import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.RestartableProcess;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.TcpForwarder;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/**
 * A situation that can arise when MPP is introduced to an existing source and replica. Every
 * scenario also requires that there is no split brain.
 *
 * @param label the name on the command line
 * @param script runs the scenario with the steps of {@link OnboardingFixture}
 */
record OnboardingScenario(
    String label, String description, String expectedOutcome, Consumer<OnboardingFixture> script)
    implements ListedCase {

  private static final Duration SHORT_OBSERVATION = Duration.ofSeconds(10);

  private static final String LEFTOVER_SCHEMA_SQL =
      """
      CREATE DATABASE mpp;
      CREATE TABLE mpp.canary (service VARCHAR(64) NOT NULL PRIMARY KEY,
        epoch BIGINT UNSIGNED NOT NULL, site VARCHAR(64) NOT NULL,
        at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6)
        ON UPDATE CURRENT_TIMESTAMP(6) /*M! , gaps TEXT NOT NULL DEFAULT ''*/) ENGINE = InnoDB;
      INSERT INTO mpp.canary (service, epoch, site) VALUES ('db.example.com', 5000, 'site2');
      """;

  static final List<OnboardingScenario> ALL =
      List.of(
          new OnboardingScenario(
              "adopt",
              "run every command of the installation guide on an unmanaged pair, then remove MPP",
              "writes fail only during the planned switchover; no row is lost",
              fixture -> {
                // Without report_host, every replica on loopback appears to be 127.0.0.1.
                fixture.startUnmanagedPair(
                    READ_ONLY_OPTION,
                    LOG_UPDATES_OPTION,
                    "report_host=" + fixture.replica().address());
                new InstallGuideRunner(fixture).runGuide();
                fixture.expectNoLostRows();
              }),
          new OnboardingScenario(
              "observe",
              "MPP observes with a read-only account while servers and nodes are killed"
                  + " and frozen (--minutes)",
              "the general logs show no changes by MPP, and MPP reports each failover that"
                  + " it would have made",
              fixture -> new ObserveModeScenario(fixture).run()),
          new OnboardingScenario(
              "unprepared-primary",
              "only the replica is prepared, then MPP starts at all sites",
              "no server is promoted; status names the primary, which becomes ACTIVE once"
                  + " it is prepared",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.prepare(SITE2);
                fixture.startNodes(Host.values());
                fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
                fixture.expectExplanation(WITNESS, fixture.hostAndPort(SITE1), "prepare");
                fixture.prepare(SITE1);
                fixture.expectAdopted();
              }),
          new OnboardingScenario(
              "stopped-replica",
              "replication stops; 500 rows later MPP starts, at site1 last",
              "no server is promoted until site1 starts; then site1 is ACTIVE and both"
                  + " servers have all rows",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.stopReplica();
                fixture.restartReplica("skip-slave-start");
                int before = fixture.load.acks().size();
                Waits.await(MINUTE, () -> fixture.load.acks().size() >= before + 500);
                fixture.prepare(SITE1, SITE2);
                fixture.startNodes(SITE2, WITNESS);
                fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
                fixture.expectExplanation(SITE2, "start MPP at site1");
                fixture.startNodes(SITE1);
                fixture.expectAdopted();
              }),
          new OnboardingScenario(
              "prepare",
              "both servers are prepared, 30 s before MPP is started",
              "no write fails during preparation or adoption",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.prepare(SITE1, SITE2);
                fixture.expectWritabilityUnchanged(Duration.ofSeconds(30));
                fixture.startNodes(Host.values());
                fixture.expectActive(SITE1, ADOPTION_TIMEOUT);
                fixture.expectWritabilityUnchanged(SHORT_OBSERVATION);
                fixture.expectHealthy();
              }),
          new OnboardingScenario(
              "no-replica-updates",
              "a planned switchover to a replica that previously ran without log_slave_updates",
              "the old primary replicates from the new primary",
              fixture -> {
                fixture.startUnmanagedPair(READ_ONLY_OPTION, "log_slave_updates=OFF");
                // Simulate an earlier primary whose writes are in only one binary log.
                fixture.primary().run("/*M! SET server_id = 5 */;\nCREATE DATABASE earlier");
                fixture.restartReplica(LOG_UPDATES_OPTION);
                fixture.setConfigValue("more", OnboardingFixture.QUICK_RECOVERY_SETTINGS);
                fixture.bringUnderManagement();
                fixture.switchover(SITE2);
                fixture.expectReplicaCaughtUp(SITE2, SITE1);
              }),
          new OnboardingScenario(
              "relay-log-name",
              "the replica restarts with the my.cnf settings that prepare prints",
              "replication continues, regardless of the relay log's name",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.prepare(SITE1);
                fixture.prepareAndReconfigureReplica();
                fixture.startNodes(Host.values());
                fixture.expectAdopted();
              }),
          new OnboardingScenario(
              "password-rotation",
              "MPP's password is changed, then all its sessions are killed",
              "no write fails",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.bringUnderManagement();
                rotatePassword(fixture);
                int killed =
                    fixture.lab.servers().stream().mapToInt(s -> s.killSessionsOf("mpp")).sum();
                fixture.log("killed " + killed + " MPP sessions");
                fixture.expectWritabilityUnchanged(Duration.ofSeconds(30));
                fixture.expectHealthy();
              }),
          new OnboardingScenario(
              "power-loss",
              "every process is killed at once and started again on a busy machine",
              "writable again (speed target: 15 s after the nodes are up)",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.setConfigValue("more", "");
                String[] lines = fixture.prepare(SITE1);
                fixture.prepareAndReconfigureReplica();
                fixture.primary().appendOptions(lines);
                fixture.startNodes(Host.values());
                fixture.expectActive(SITE1, ADOPTION_TIMEOUT);
                fixture.expectSemiSync(MINUTE);
                fixture.lab.killAll();
                RepeatingTask.runUnderCpuLoad(() -> restartAfterPowerLoss(fixture));
                fixture.expectNoLostRows();
              }),
          new OnboardingScenario(
              "in-sync",
              "MPP manages a pair without restarting either server",
              "the primary waits for the replica's acknowledgements",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.bringUnderManagement();
                fixture.expectSemiSync(Duration.ofSeconds(30));
                fixture.expectHealthy();
              }),
          new OnboardingScenario(
              "check-of-active",
              "mpp mysql check on a server that started read-only and was promoted by MPP",
              "no READ_ONLY_AT_BOOT error",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.setConfigValue("more", OnboardingFixture.QUICK_RECOVERY_SETTINGS);
                fixture.bringUnderManagement();
                fixture.switchover(SITE2);
                String output =
                    fixture.runMysqlCommand(SITE2, "check", fixture.hostAndPort(SITE2)).output();
                var lines = output.lines().filter(l -> l.contains("READ_ONLY_AT_BOOT")).toList();
                boolean passed = !lines.toString().contains("ERROR");
                fixture.check("mpp mysql check", "of READ_ONLY_AT_BOOT: " + lines, passed);
              }),
          new OnboardingScenario(
              "replica-with-own-rows",
              "the replica is writable and has errant transactions",
              "no server is promoted or fenced; status reports the transactions; an"
                  + " operator chooses the primary",
              fixture -> {
                fixture.startUnmanagedPair(LOG_UPDATES_OPTION);
                fixture
                    .replica()
                    .run("INSERT INTO demo.ledger (run, writer, seq) VALUES (99, 1, 1)");
                fixture.startAndExpectNoChange();
                followReadOnlyAdvice(fixture, "is missing transactions");
                forceTakeover(fixture, SITE1);
                fixture.expectActive(SITE1, ADOPTION_TIMEOUT);
                fixture.expectNoFailedWrites();
                String merged = countRows(fixture.primary(), " WHERE run = 99");
                fixture.check("rows of the replica at the primary", merged, merged.equals("0"));
              }),
          new OnboardingScenario(
              "two-primaries",
              "both servers accept application writes, without replication between them",
              "no server is promoted or fenced; status reports two writable servers",
              fixture -> {
                fixture.startUnmanagedPair(LOG_UPDATES_OPTION);
                fixture.resetReplica();
                fixture.startWriters(2, () -> Optional.of(fixture.replica().address()));
                fixture.startAndExpectNoChange();
                fixture.expectExplanation(
                    WITNESS, fixture.hostAndPort(SITE1), fixture.hostAndPort(SITE2));
                fixture.expectNoFailedWrites();
              }),
          new OnboardingScenario(
              "circular",
              "both servers are writable and replicate from each other; the application"
                  + " writes to one",
              "no server is promoted or fenced until the unused server is made read-only;"
                  + " then the primary is ACTIVE; no write fails",
              fixture -> {
                fixture.startUnmanagedPair(LOG_UPDATES_OPTION);
                fixture.startReplication(fixture.primary(), fixture.replica().address());
                fixture.startAndExpectNoChange();
                followReadOnlyAdvice(fixture, "replicate from each other");
                fixture.expectAdopted();
              }),
          new OnboardingScenario(
              "firewall",
              "a firewall blocks MPP, but not applications, from reaching the primary",
              "no server is promoted; status names the primary, which becomes ACTIVE once"
                  + " it is reachable",
              OnboardingScenario::startBehindFirewall),
          new OnboardingScenario(
              "other-database",
              "mpp.yml lists an unrelated standalone server for site2",
              "no server is promoted or fenced; status names the unrelated server, which"
                  + " receives no rows",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.resetReplica();
                fixture.replica().run("CREATE DATABASE accounting");
                fixture.replica().run("CREATE TABLE accounting.entry (id INT PRIMARY KEY)");
                String before = countRows(fixture.replica(), "");
                fixture.startAndExpectNoChange();
                fixture.expectExplanation(
                    WITNESS, fixture.hostAndPort(SITE2), "is missing transactions");
                fixture.expectNoFailedWrites();
                String after = countRows(fixture.replica(), "");
                fixture.check(
                    "rows at the other server", before + ", " + after, before.equals(after));
              }),
          new OnboardingScenario(
              "primary-left-out",
              "mpp.yml lists only the replica; later the applications move to it",
              "the replica is promoted only after replication stops and an operator confirms",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.setConfigValue("more", "    rpo: availability\n    hold-down: 10s");
                fixture.setConfigValue("pool1", "primary: " + fixture.hostAndPort(SITE2));
                fixture.setConfigValue("second", "");
                fixture.prepare(SITE2);
                fixture.startNodes(Host.values());
                fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
                fixture.expectExplanation(WITNESS, fixture.hostAndPort(SITE1), "not in mpp.yml");
                UncheckedIo.tryRun(() -> forceTakeover(fixture, SITE1));
                fixture.expectWritabilityUnchanged(SHORT_OBSERVATION);
                fixture.expectHealthy();
                fixture.primary().run("SET GLOBAL read_only=1");
                fixture.stopReplica();
                fixture.replica().run(setReadOnlySql(fixture));
                fixture.expectWritabilityUnchanged(SHORT_OBSERVATION);
                forceTakeover(fixture, SITE1);
                boolean promoted = Waits.await(ADOPTION_TIMEOUT, fixture.replica()::isWritable);
                fixture.check("the replica", promoted ? "promoted" : "read-only", promoted, SITE1);
              }),
          new OnboardingScenario(
              "bootstrapped-again",
              "site1 and the witness are lost, site2 bootstraps a new lease store, then both return",
              "site2 is promoted only by an operator command, and the old lease store"
                  + " promotes no server",
              OnboardingScenario::rebootstrapAtSurvivor),
          new OnboardingScenario(
              "managed-already",
              "another MPP deployment manages the primary (as with a copied mpp.yml), then stops",
              "the service is paused, and nothing is adopted before mpp resume",
              OnboardingScenario::startBesideAnotherMpp),
          new OnboardingScenario(
              "late-member",
              "MPP is started at site1 and the witness, and a minute later at site2",
              "status names site2 and nothing changes until it starts; then site1 is ACTIVE",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.prepare(SITE1, SITE2);
                fixture.startNodes(SITE1, WITNESS);
                fixture.expectWritabilityUnchanged(MINUTE);
                fixture.expectExplanation(SITE1, "start MPP at site2");
                fixture.startNodes(SITE2);
                fixture.expectAdopted();
              }),
          new OnboardingScenario(
              "primary-dies",
              "the primary is killed while MPP starts, and comes back a minute later",
              "the replica is not promoted while it lacks rows; then site1 is ACTIVE",
              fixture -> {
                fixture.startUnmanagedPair();
                // Accumulate unreplicated rows that a wrong promotion would lose.
                fixture.stopReplica();
                // Without these settings the server would restart without its dead-man switch.
                fixture.primary().appendOptions(fixture.prepare(SITE1));
                fixture.prepare(SITE2);
                fixture.startNodes(SITE2, WITNESS);
                fixture.primary().kill();
                fixture.log("the primary was killed");
                fixture.startNodes(SITE1);
                Waits.pause(Duration.ofSeconds(90));
                boolean readOnly = fixture.replica().isReadOnly();
                fixture.check("the replica", readOnly ? "read-only" : "promoted", readOnly);
                fixture.primary().start();
                fixture.expectActive(SITE1, ADOPTION_TIMEOUT);
                fixture.expectReplicaCaughtUp(SITE1, SITE2);
              }),
          new OnboardingScenario(
              "nodes-die",
              "all nodes are killed in the middle of the adoption, five times",
              "never two writable servers, no row lost, and site1 ACTIVE in the end",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.prepare(SITE1, SITE2);
                fixture.startNodes(Host.values());
                Random random = new Random(4711);
                for (int i = 0; i < 5; i++) {
                  Waits.pause(Duration.ofMillis(random.nextLong(4_000, 14_000)));
                  Arrays.stream(Host.values())
                      .parallel()
                      .map(fixture::node)
                      .forEach(RestartableProcess::kill);
                  fixture.log("all nodes were killed");
                  Arrays.stream(Host.values())
                      .map(fixture::node)
                      .forEach(RestartableProcess::start);
                }
                fixture.expectActive(SITE1, MINUTE);
                fixture.expectReplicaCaughtUp(SITE1, SITE2);
              }),
          new OnboardingScenario(
              "earlier-trial",
              "the servers have an mpp schema with a high epoch from an earlier deployment",
              "site1 is ACTIVE; no write fails",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.primary().run(LEFTOVER_SCHEMA_SQL);
                fixture.bringUnderManagement();
                fixture.expectWritabilityUnchanged(SHORT_OBSERVATION);
                fixture.expectHealthy();
              }),
          new OnboardingScenario(
              "priorities",
              "the priorities in mpp.yml prefer the site of the replica",
              "the running primary is ACTIVE, and stays so; no write fails",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.setConfigValue("priority1", "50");
                fixture.setConfigValue("priority2", "100");
                fixture.bringUnderManagement();
                fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
                fixture.expectHealthy();
              }),
          new OnboardingScenario(
              "secondary-runs",
              "both servers are at one site, and mpp.yml lists the replica as PRIMARY",
              "the running primary is ACTIVE, and stays so; no write fails",
              fixture -> {
                fixture.startUnmanagedPair();
                fixture.setConfigValue(
                    "more",
                    "    rpo: availability\n    server-failback: manual\n    hold-down: 10s");
                fixture.setConfigValue(
                    "pool1",
                    "primary: %s, secondary: [%s]"
                        .formatted(fixture.hostAndPort(SITE2), fixture.hostAndPort(SITE1)));
                fixture.setConfigValue("second", "");
                fixture.bringUnderManagement();
                fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
                fixture.expectHealthy();
              }),
          new OnboardingScenario(
              "no-scheduler",
              "the primary was started with event_scheduler=DISABLED",
              "no server is promoted or fenced; mpp mysql prepare names the setting",
              fixture -> {
                fixture.primary().appendOptions("event_scheduler=DISABLED");
                fixture.startUnmanagedPair();
                String output =
                    fixture
                        .runMysqlCommand(SITE1, "prepare", "--verbose", fixture.hostAndPort(SITE1))
                        .output();
                boolean named = output.contains("set event_scheduler=ON in my.cnf");
                fixture.check("mpp mysql prepare", output.lines().findFirst().orElse(""), named);
                fixture.prepare(SITE2);
                fixture.startNodes(Host.values());
                fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
                fixture.expectExplanation(
                    WITNESS, "mpp mysql prepare " + fixture.hostAndPort(SITE1));
                fixture.expectNoFailedWrites();
              }),
          new OnboardingScenario(
              "open-transaction",
              "a long-running transaction is open during adoption",
              "the transaction commits",
              OnboardingScenario::adoptWithOpenTransaction));

  /**
   * Returns the number of test rows as text, or a placeholder if the query fails.
   *
   * @param where a WHERE clause with a leading space, or an empty string
   */
  private static String countRows(DatabaseServer server, String where) {
    return server.queryValue("SELECT COUNT(*) FROM demo.ledger" + where).orElse("no answer");
  }

  private static void rebootstrapAtSurvivor(OnboardingFixture fixture) {
    fixture.startUnmanagedPair();
    fixture.primary().appendOptions(fixture.prepare(SITE1));
    fixture.bringUnderManagement();
    fixture.expectSemiSync(MINUTE);
    fixture.expectHealthy();
    Arrays.stream(Host.values()).map(fixture::node).forEach(RestartableProcess::kill);
    fixture.primary().kill();
    var survivor = fixture.node(SITE2);
    String file = UncheckedIo.get(() -> Files.readString(survivor.configFile()));
    survivor.configure(file.replaceAll("(?m)^ *- .(name|site): (site1|witness),.*\n", ""));
    LabDirectory.deleteRecursively(survivor.configFile().resolveSibling("data/lease-store"));
    survivor.bootstrap();
    fixture.awaitNodes(SITE2);
    fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
    fixture.expectExplanation(SITE2, fixture.hostAndPort(SITE1), "not in mpp.yml");
    forceTakeover(fixture, SITE2);
    fixture.expectActive(SITE2, ADOPTION_TIMEOUT);
    fixture.primary().start();
    List.of(SITE1, WITNESS).forEach(host -> fixture.node(host).start());
    boolean promoted = Waits.await(MINUTE, fixture.primary()::isWritable);
    fixture.check("the former primary", promoted ? "promoted" : "read-only", !promoted);
    fixture.expectExplanation(SITE1, "site2 uses an mpp.yml that does not list this site");
  }

  private static void startBesideAnotherMpp(OnboardingFixture fixture) {
    fixture.startUnmanagedPair();
    fixture.prepare(SITE1, SITE2);
    // The lab's clients log in to that schema, and without TLS.
    fixture.primary().runWithoutBinlog("GRANT SELECT ON demo.* TO mpp@'127.0.0.0/255.0.0.0'");
    fixture.primary().runWithoutBinlog("ALTER USER mpp@'127.0.0.0/255.0.0.0' REQUIRE NONE");
    var mpp =
        new ClientLogin(
            OnboardingFixture.PORTS.mysql(), "mpp", fixture.folder.secret("mpp"), 5_000, 20_000);
    try (Connection other = mpp.open(fixture.primary().address())) {
      SqlScripts.run(other, "DO GET_LOCK('mpp_lease', 0)");
      fixture.startNodes(Host.values());
      fixture.expectExplanation(
          WITNESS, "another MPP deployment manages " + fixture.hostAndPort(SITE1));
    } catch (SQLException e) {
      throw new LabException("could not acquire the lock: " + e.getMessage());
    }
    fixture.expectWritabilityUnchanged(ADOPTION_TIMEOUT);
    String rows =
        fixture.primary().queryValue("SELECT COUNT(*) FROM mpp.canary").orElse("no answer");
    fixture.check("rows written by this deployment", rows, rows.equals("0"));
    fixture.log(fixture.node(SITE1).runCli("resume", OnboardingFixture.SERVICE).output());
    fixture.expectAdopted();
  }

  private static void startBehindFirewall(OnboardingFixture fixture) {
    fixture.startUnmanagedPair();
    String outside = fixture.subnetPrefix + 11;
    String serverAddress = outside + ":" + OnboardingFixture.PORTS.mysql();
    fixture.stopReplica();
    fixture.startReplication(fixture.replica(), outside);
    fixture.setConfigValue("pool1", "primary: " + serverAddress);
    ServerSocket firewall =
        UncheckedIo.get(() -> LocalPorts.listen(outside, OnboardingFixture.PORTS.mysql(), 1));
    List<Socket> fillers = fillAcceptQueue(fixture.lab.closeWithLab(firewall));
    fixture.prepare(SITE2);
    fixture.startNodes(Host.values());
    fixture.expectWritabilityUnchanged(OBSERVATION_PERIOD);
    fixture.expectExplanation(WITNESS, outside, "may be writable");
    // Open the firewall.
    fillers.forEach(filler -> UncheckedIo.tryRun(filler::close));
    var primary =
        Optional.of(
            new InetSocketAddress(fixture.primary().address(), OnboardingFixture.PORTS.mysql()));
    fixture.lab.closeWithLab(new TcpForwarder(firewall, () -> primary, Duration.ZERO));
    fixture.prepareByAddress(serverAddress, "--accept-new");
    fixture.expectAdopted();
  }

  /**
   * Simulates a dropping firewall: the kernel discards SYN packets while the accept queue is full.
   */
  private static List<Socket> fillAcceptQueue(ServerSocket listener) {
    List<Socket> fillers = new ArrayList<>();
    while (fillers.size() < 16) {
      fillers.add(new Socket());
      if (!UncheckedIo.tryRun(
          () -> fillers.getLast().connect(listener.getLocalSocketAddress(), 300))) {
        return fillers;
      }
    }
    throw new LabException("could not fill the accept queue of " + listener);
  }

  /**
   * Checks that MPP advises making the replica read-only, and then runs that statement.
   *
   * @param reasonKeyword text that MPP's explanation must contain
   */
  private static void followReadOnlyAdvice(OnboardingFixture fixture, String reasonKeyword) {
    fixture.expectExplanation(
        SITE1, fixture.hostAndPort(SITE2), reasonKeyword, setReadOnlySql(fixture));
    fixture.replica().run(setReadOnlySql(fixture));
  }

  /** Returns the statement that makes the replica read-only in its flavor. */
  private static String setReadOnlySql(OnboardingFixture fixture) {
    return "SET GLOBAL " + fixture.replica().flavor().pick("", "super_") + "read_only=1";
  }

  /** Runs {@code mpp takeover --force} and confirms it by typing the service name. */
  private static void forceTakeover(OnboardingFixture fixture, Host host) {
    String[] arguments = {
      "takeover",
      OnboardingFixture.SERVICE,
      "--force",
      "--reason",
      "this server has the correct data"
    };
    // Retry, because MPP sees a change on a server only after its next poll.
    Runnable sendCommand =
        () ->
            fixture.log(
                fixture.node(host).runCliWithInput(OnboardingFixture.SERVICE + "\n", arguments));
    if (!Waits.await(
        ADOPTION_TIMEOUT, Duration.ofSeconds(1), () -> UncheckedIo.tryRun(sendCommand::run))) {
      sendCommand.run();
    }
  }

  /**
   * Changes MPP's password as docs/how-to/certificates-and-passwords.md#rotate-database-passwords
   * describes, for the accounts of all source addresses.
   */
  private static void rotatePassword(OnboardingFixture fixture) {
    String newPassword = fixture.folder.secret("mpp") + "-new";
    String change =
        fixture
            .primary()
            .queryValue(
                ("SELECT CONCAT('ALTER USER ', GROUP_CONCAT(QUOTE(User), '@', QUOTE(Host),"
                        + " ' IDENTIFIED BY ', QUOTE('%s'))) FROM mysql.user WHERE User = 'mpp'")
                    .formatted(newPassword))
            .orElseThrow();
    if (fixture.primary().flavor() == LabFlavor.MYSQL) {
      // A fenced MySQL replica rejects account changes, so let the change replicate.
      fixture.primary().run(change);
    } else {
      fixture.lab.servers().forEach(server -> server.runWithoutBinlog(change));
    }
    LabDirectory.write(fixture.folder.resolve("secrets/mpp"), newPassword + "\n");
    fixture.log("MPP's password changed on both servers and in the file");
  }

  private static void restartAfterPowerLoss(OnboardingFixture fixture) {
    fixture.lab.heal();
    fixture.awaitNodes(Host.values());
    fixture.expectActive(SITE1, ADOPTION_TIMEOUT);
  }

  private static void adoptWithOpenTransaction(OnboardingFixture fixture) {
    fixture.startUnmanagedPair();

    String outcome = "committed";
    try (Connection connection = fixture.login.open(fixture.primary().address())) {
      connection.setAutoCommit(false);
      SqlScripts.run(connection, "INSERT INTO ledger (run, writer, seq) VALUES (98, 1, 1)");
      fixture.bringUnderManagement();
      fixture.expectWritabilityUnchanged(SHORT_OBSERVATION);
      connection.commit();
    } catch (SQLException e) {
      outcome = String.valueOf(e.getMessage());
    }
    fixture.check("the open transaction", outcome, outcome.equals("committed"));
    fixture.expectHealthy();
  }
}
