package dev.mpp.chaos.firstday;

import static dev.mpp.chaos.firstday.Day.CLOSED;
import static dev.mpp.chaos.firstday.Day.Host.SITE1;
import static dev.mpp.chaos.firstday.Day.Host.SITE2;
import static dev.mpp.chaos.firstday.Day.Host.WITNESS;
import static dev.mpp.chaos.firstday.Day.LOGS;
import static dev.mpp.chaos.firstday.Day.MINUTE;
import static dev.mpp.chaos.firstday.Day.SOON;
import static dev.mpp.chaos.firstday.Day.WATCH;

import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.firstday.Day.Host;
import dev.mpp.chaos.lab.Listed;
import dev.mpp.chaos.process.Daemon;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Forwarder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Reachable;
import dev.mpp.chaos.process.Repeated;
import dev.mpp.chaos.process.Sql;
import dev.mpp.chaos.process.Trouble;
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
 * One thing that happens to a pair on its first day. In every case no server is opened while
 * another one takes writes.
 *
 * @param label for the command line
 * @param text what is done
 * @param expects what must come of it
 * @param script does it, in the words of {@link Day}
 */
record Scenario(String label, String text, String expects, Consumer<Day> script) implements Listed {

  private static final Duration LATER = Duration.ofSeconds(10);

  private static final String LAST_YEAR =
      """
      CREATE DATABASE mpp;
      CREATE TABLE mpp.canary (service VARCHAR(64) NOT NULL PRIMARY KEY,
        epoch BIGINT UNSIGNED NOT NULL, site VARCHAR(64) NOT NULL,
        at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6)
        ON UPDATE CURRENT_TIMESTAMP(6) /*M! , gaps TEXT NOT NULL DEFAULT ''*/) ENGINE = InnoDB;
      INSERT INTO mpp.canary (service, epoch, site) VALUES ('db.example.com', 5000, 'site2');
      """;

  static final List<Scenario> ALL =
      List.of(
          new Scenario(
              "adopt",
              "every command of docs/install.md, as it stands there, from a plain pair to MPP and"
                  + " back",
              "no write fails but in the planned switchover; no row is lost",
              day -> {
                // On loopback every replica seems to come from 127.0.0.1, unless it says who it is.
                day.production(CLOSED, LOGS, "report_host=" + day.replica().address());
                new AdoptPage(day).play();
                day.nothingLost();
              }),
          new Scenario(
              "observe",
              "MPP only watches, with an account that may look, while servers and nodes die and"
                  + " freeze (--minutes)",
              "it changes nothing, by the servers' general logs, and names each failover",
              day -> new WatchedFaults(day).play()),
          new Scenario(
              "unprepared-primary",
              "only the replica is prepared, then MPP is started everywhere, to have a look",
              "nobody is opened, status names the primary; once that is prepared it is ACTIVE",
              day -> {
                day.production();
                day.prepare(SITE2);
                day.start(Host.values());
                day.nothingChanges(WATCH);
                day.explained(WITNESS, day.named(SITE1), "prepare");
                day.prepare(SITE1);
                day.adopted();
              }),
          new Scenario(
              "stopped-replica",
              "the replica does not replicate any more, 500 rows later MPP starts, last at site1",
              "nobody is opened before site1 is there; then it is ACTIVE, all rows at both",
              day -> {
                day.production();
                day.stopReplica();
                day.restartReplica("skip-slave-start");
                int before = day.load.acks().size();
                Deadline.await(MINUTE, () -> day.load.acks().size() >= before + 500);
                day.prepare(SITE1, SITE2);
                day.start(SITE2, WITNESS);
                day.nothingChanges(WATCH);
                day.explained(SITE2, "start MPP at site1");
                day.start(SITE1);
                day.adopted();
              }),
          new Scenario(
              "prepare",
              "both servers are prepared, 30 s before MPP is started",
              "no write fails, from before the preparation until site1 is ACTIVE and after",
              day -> {
                day.production();
                day.prepare(SITE1, SITE2);
                day.nothingChanges(Duration.ofSeconds(30));
                day.start(Host.values());
                day.becomesActive(SITE1, SOON);
                day.nothingChanges(LATER);
                day.well();
              }),
          new Scenario(
              "no-replica-updates",
              "the replica ran without log_slave_updates until today; then a planned switchover",
              "the former primary follows the new one",
              day -> {
                day.production(CLOSED, "log_slave_updates=OFF");
                // An earlier primary: what it wrote is in one binary log alone.
                day.primary().run("/*M! SET server_id = 5 */;\nCREATE DATABASE earlier");
                day.restartReplica(LOGS);
                day.managed();
                day.switchover(SITE2);
                day.inStep(SITE2, SITE1);
              }),
          new Scenario(
              "relay-log-name",
              "the lines that prepare prints go into the replica's file, and it is restarted",
              "it replicates as before, whatever its relay log is called",
              day -> {
                day.production();
                day.prepare(SITE1);
                day.prepareReplicaAndObey();
                day.start(Host.values());
                day.adopted();
              }),
          new Scenario(
              "password-rotation",
              "MPP's password is changed; then all its sessions end",
              "no write fails",
              day -> {
                day.production();
                day.managed();
                rotatePassword(day);
                int killed =
                    day.lab.servers().stream().mapToInt(s -> s.killSessionsOf("mpp")).sum();
                day.say(killed + " sessions of MPP ended");
                day.nothingChanges(Duration.ofSeconds(30));
                day.well();
              }),
          new Scenario(
              "power-loss",
              "every process is killed at once and started again on a busy machine",
              "writable within 15 s after the nodes are up",
              day -> {
                day.production();
                day.with("more", "");
                String[] lines = day.prepare(SITE1);
                day.prepareReplicaAndObey();
                day.primary().settings(lines);
                day.start(Host.values());
                day.becomesActive(SITE1, SOON);
                day.waitsForReplica(MINUTE);
                day.lab.killAll();
                Repeated.onBusyMachine(() -> powerReturns(day));
                day.nothingLost();
              }),
          new Scenario(
              "in-sync",
              "a managed pair, of whose servers none was restarted",
              "the primary waits for the replica's acknowledgements",
              day -> {
                day.production();
                day.managed();
                day.waitsForReplica(Duration.ofSeconds(30));
                day.well();
              }),
          new Scenario(
              "check-of-active",
              "mpp mysql check of a server that booted read-only and was opened by MPP",
              "no error of READ_ONLY_AT_BOOT",
              day -> {
                day.production();
                day.managed();
                day.switchover(SITE2);
                String said = day.mysql(SITE2, "check", day.named(SITE2)).text();
                var lines = said.lines().filter(l -> l.contains("READ_ONLY_AT_BOOT")).toList();
                boolean right = !lines.toString().contains("ERROR");
                day.check("mpp mysql check", "of READ_ONLY_AT_BOOT: " + lines, right);
              }),
          new Scenario(
              "replica-with-own-rows",
              "the replica takes writes, and somebody wrote there what the primary lacks",
              "nobody is opened or closed, status names the rows; an operator chooses the primary",
              day -> {
                day.production(LOGS);
                day.replica().run("INSERT INTO demo.ledger (run, writer, seq) VALUES (99, 1, 1)");
                day.startedInVain();
                closeReplicaAsTold(day, "lacks");
                takeover(day, SITE1);
                day.becomesActive(SITE1, SOON);
                day.noWriteFailed();
                String merged = count(day.primary(), " WHERE run = 99");
                day.check("rows of the replica at the primary", merged, merged.equals("0"));
              }),
          new Scenario(
              "two-primaries",
              "both servers take writes of applications, and neither follows the other",
              "nobody is closed or opened; status says that there are two",
              day -> {
                day.production(LOGS);
                day.forgetSource();
                day.write(2, () -> Optional.of(day.replica().address()));
                day.startedInVain();
                day.explained(WITNESS, day.named(SITE1), day.named(SITE2));
                day.noWriteFailed();
              }),
          new Scenario(
              "circular",
              "each follows the other, both without read_only, the application writes at one",
              "nobody is closed or opened; with the other one read-only, that one is ACTIVE; no"
                  + " write fails",
              day -> {
                day.production(LOGS);
                day.follow(day.primary(), day.replica().address());
                day.startedInVain();
                closeReplicaAsTold(day, "follow one another");
                day.adopted();
              }),
          new Scenario(
              "firewall",
              "a firewall drops what MPP sends to the primary, which applications reach",
              "nobody is opened, status names the primary; once the firewall is open it is ACTIVE",
              Scenario::firewall),
          new Scenario(
              "other-database",
              "mpp.yml names a server for site2 that has other data and follows nobody",
              "nobody is opened or closed, status names that server, which gets no row",
              day -> {
                day.production();
                day.forgetSource();
                day.replica().run("CREATE DATABASE accounting");
                day.replica().run("CREATE TABLE accounting.entry (id INT PRIMARY KEY)");
                String before = count(day.replica(), "");
                day.startedInVain();
                day.explained(WITNESS, day.named(SITE2), "lacks");
                day.noWriteFailed();
                String after = count(day.replica(), "");
                day.check("rows at the other server", before + ", " + after, before.equals(after));
              }),
          new Scenario(
              "primary-left-out",
              "mpp.yml has only the replica; later its applications are moved there",
              "it is not opened while it receives, and afterwards only on an operator's word",
              day -> {
                day.production();
                day.with("more", "    rpo: availability\n    hold-down: 10s");
                day.with("pool1", "primary: " + day.named(SITE2));
                day.with("second", "");
                day.prepare(SITE2);
                day.start(Host.values());
                day.nothingChanges(WATCH);
                day.explained(WITNESS, day.named(SITE1), "no server of mpp.yml");
                Io.quietly(() -> takeover(day, SITE1));
                day.nothingChanges(LATER);
                day.well();
                day.primary().run("SET GLOBAL read_only=1");
                day.stopReplica();
                day.replica().run(closing(day));
                day.nothingChanges(LATER);
                takeover(day, SITE1);
                boolean opened = Deadline.await(SOON, day.replica()::writable);
                day.check("the replica", opened ? "opened" : "read-only", opened, SITE1);
              }),
          new Scenario(
              "founded-anew",
              "site1 and the witness are lost, site2 founds the ledger anew; then both are back",
              "site2 is opened on an operator's word only, and the old ledger opens nobody",
              Scenario::foundedAnew),
          new Scenario(
              "managed-already",
              "another MPP holds the primary, as when mpp.yml was copied for staging; then it ends",
              "the service is paused, and nothing is adopted before mpp resume",
              Scenario::managedAlready),
          new Scenario(
              "late-member",
              "MPP is started at site1 and the witness, and a minute later at site2",
              "nothing changes before; status names site2; then site1 is ACTIVE",
              day -> {
                day.production();
                day.prepare(SITE1, SITE2);
                day.start(SITE1, WITNESS);
                day.nothingChanges(MINUTE);
                day.explained(SITE1, "start MPP at site2");
                day.start(SITE2);
                day.adopted();
              }),
          new Scenario(
              "primary-dies",
              "the primary is killed while MPP starts, and comes back a minute later",
              "the replica is not opened without its last rows; then site1 is ACTIVE",
              day -> {
                day.production();
                // What is not replicated yet is there to be lost.
                day.stopReplica();
                // Without these lines it would come back without its dead-man.
                day.primary().settings(day.prepare(SITE1));
                day.prepare(SITE2);
                day.start(SITE2, WITNESS);
                day.primary().kill();
                day.say("the primary was killed");
                day.start(SITE1);
                Deadline.pause(Duration.ofSeconds(90));
                boolean closed = day.replica().readOnly();
                day.check("the replica", closed ? "read-only" : "opened", closed);
                day.primary().start();
                day.becomesActive(SITE1, SOON);
                day.inStep(SITE1, SITE2);
              }),
          new Scenario(
              "nodes-die",
              "all nodes are killed in the middle of the adoption, five times",
              "never two writable servers, no row lost, and site1 ACTIVE in the end",
              day -> {
                day.production();
                day.prepare(SITE1, SITE2);
                day.start(Host.values());
                Random random = new Random(4711);
                for (int i = 0; i < 5; i++) {
                  Deadline.pause(Duration.ofMillis(random.nextLong(4_000, 14_000)));
                  Arrays.stream(Host.values()).parallel().map(day::member).forEach(Daemon::kill);
                  day.say("all nodes were killed");
                  Arrays.stream(Host.values()).map(day::member).forEach(Daemon::start);
                }
                day.becomesActive(SITE1, MINUTE);
                day.inStep(SITE1, SITE2);
              }),
          new Scenario(
              "earlier-trial",
              "the servers still have the schema mpp of a trial last year, with a high epoch",
              "site1 is ACTIVE; no write fails",
              day -> {
                day.production();
                day.primary().run(LAST_YEAR);
                day.managed();
                day.nothingChanges(LATER);
                day.well();
              }),
          new Scenario(
              "priorities",
              "the priorities in mpp.yml prefer the site of the replica",
              "the running primary is ACTIVE, and stays so; no write fails",
              day -> {
                day.production();
                day.with("priority1", "50");
                day.with("priority2", "100");
                day.managed();
                day.nothingChanges(WATCH);
                day.well();
              }),
          new Scenario(
              "secondary-runs",
              "one site has both servers, and its PRIMARY by mpp.yml is the replica",
              "the running primary is ACTIVE, and stays so; no write fails",
              day -> {
                day.production();
                day.with(
                    "more", "    rpo: availability\n    node-failback: manual\n    hold-down: 10s");
                day.with(
                    "pool1",
                    "primary: %s, secondary: [%s]".formatted(day.named(SITE2), day.named(SITE1)));
                day.with("second", "");
                day.managed();
                day.nothingChanges(WATCH);
                day.well();
              }),
          new Scenario(
              "no-scheduler",
              "the primary was started with event_scheduler=DISABLED",
              "nobody is opened or closed; mpp mysql prepare names the setting",
              day -> {
                day.primary().settings("event_scheduler=DISABLED");
                day.production();
                String said = day.mysql(SITE1, "prepare", day.named(SITE1)).text();
                boolean named = said.contains("put event_scheduler=ON into the server's own file");
                day.check("mpp mysql prepare", said.lines().findFirst().orElse(""), named);
                day.prepare(SITE2);
                day.start(Host.values());
                day.nothingChanges(WATCH);
                day.explained(WITNESS, "mpp mysql prepare " + day.named(SITE1));
                day.noWriteFailed();
              }),
          new Scenario(
              "open-transaction",
              "a transaction of an hour is open while MPP takes over",
              "it commits",
              Scenario::openTransaction));

  private static String count(DatabaseServer server, String where) {
    return server.ask("SELECT COUNT(*) FROM demo.ledger" + where).orElse("no answer");
  }

  private static void foundedAnew(Day day) {
    day.production();
    day.primary().settings(day.prepare(SITE1));
    day.managed();
    day.waitsForReplica(MINUTE);
    day.well();
    Arrays.stream(Host.values()).map(day::member).forEach(Daemon::kill);
    day.primary().kill();
    var left = day.member(SITE2);
    String file = Io.get(() -> Files.readString(left.file()));
    left.configure(file.replaceAll("(?m)^ *- .(name|site): (site1|witness),.*\n", ""));
    Folder.wipe(left.file().resolveSibling("data/ledger"));
    left.bootstrap();
    day.up(SITE2);
    day.nothingChanges(WATCH);
    day.explained(SITE2, day.named(SITE1), "no server of mpp.yml");
    takeover(day, SITE2);
    day.becomesActive(SITE2, SOON);
    day.primary().start();
    List.of(SITE1, WITNESS).forEach(host -> day.member(host).start());
    boolean opened = Deadline.await(MINUTE, day.primary()::writable);
    day.check("the former primary", opened ? "opened" : "read-only", !opened);
    day.explained(SITE1, "site2 runs with an mpp.yml that lacks this site");
  }

  private static void managedAlready(Day day) {
    day.production();
    day.prepare(SITE1, SITE2);
    // The lab's clients log in to that schema, and without TLS.
    day.primary().locally("GRANT SELECT ON demo.* TO mpp@'127.0.0.0/255.0.0.0'");
    day.primary().locally("ALTER USER mpp@'127.0.0.0/255.0.0.0' REQUIRE NONE");
    var mpp = new Login(Day.PORTS.mysql(), "mpp", day.folder.secret("mpp"), 5_000, 20_000);
    try (Connection other = mpp.open(day.primary().address())) {
      Sql.run(other, "DO GET_LOCK('mpp_lease', 0)");
      day.start(Host.values());
      day.explained(WITNESS, "another MPP manages " + day.named(SITE1));
    } catch (SQLException e) {
      throw new Trouble("the lock was not to be had: " + e.getMessage());
    }
    day.nothingChanges(SOON);
    String rows = day.primary().ask("SELECT COUNT(*) FROM mpp.canary").orElse("no answer");
    day.check("rows of this MPP there", rows, rows.equals("0"));
    day.say(day.member(SITE1).order("resume", Day.SERVICE).text());
    day.adopted();
  }

  private static void firewall(Day day) {
    day.production();
    String outside = day.net + 11;
    String named = outside + ":" + Day.PORTS.mysql();
    day.stopReplica();
    day.follow(day.replica(), outside);
    day.with("pool1", "primary: " + named);
    ServerSocket firewall = Io.get(() -> Reachable.listen(outside, Day.PORTS.mysql(), 1));
    List<Socket> fillers = fill(day.lab.endsWithIt(firewall));
    day.prepare(SITE2);
    day.start(Host.values());
    day.nothingChanges(WATCH);
    day.explained(WITNESS, outside, "may take writes");
    // From now on everybody gets through.
    fillers.forEach(filler -> Io.quietly(filler::close));
    var primary = Optional.of(new InetSocketAddress(day.primary().address(), Day.PORTS.mysql()));
    day.lab.endsWithIt(new Forwarder(firewall, () -> primary, Duration.ZERO));
    day.prepareNamed(named, "--accept-new");
    day.adopted();
  }

  /**
   * Has it swallow every packet: the kernel drops the first one of a connection while the queue of
   * those that nobody has accepted is full.
   */
  private static List<Socket> fill(ServerSocket listener) {
    List<Socket> fillers = new ArrayList<>();
    while (fillers.size() < 16) {
      fillers.add(new Socket());
      if (!Io.quietly(() -> fillers.getLast().connect(listener.getLocalSocketAddress(), 300))) {
        return fillers;
      }
    }
    throw new Trouble("the queue of " + listener + " does not get full");
  }

  private static void closeReplicaAsTold(Day day, String why) {
    day.explained(SITE1, day.named(SITE2), why, closing(day));
    day.replica().run(closing(day));
  }

  private static String closing(Day day) {
    return "SET GLOBAL " + day.replica().family().pick("", "super_") + "read_only=1";
  }

  /** Somebody decides what MPP leaves to people, and types the service's name. */
  private static void takeover(Day day, Host at) {
    String[] order = {"takeover", Day.SERVICE, "--force", "--reason", "this one is right"};
    // What was just done at a server, MPP knows after its next poll: "then order it again".
    Runnable give = () -> day.say(day.member(at).typing(Day.SERVICE + "\n", order));
    if (!Deadline.await(SOON, Duration.ofSeconds(1), () -> Io.quietly(give::run))) {
      give.run();
    }
  }

  /**
   * MPP's password, as docs/operate.md says; there is an account for each address it comes from.
   */
  private static void rotatePassword(Day day) {
    String fresh = day.folder.secret("mpp") + "-new";
    String change =
        day.primary()
            .ask(
                ("SELECT CONCAT('ALTER USER ', GROUP_CONCAT(QUOTE(User), '@', QUOTE(Host),"
                        + " ' IDENTIFIED BY ', QUOTE('%s'))) FROM mysql.user WHERE User = 'mpp'")
                    .formatted(fresh))
            .orElseThrow();
    if (day.primary().family() == Family.MYSQL) {
      // A replica that MPP has closed lets nobody change an account: it comes with the log.
      day.primary().run(change);
    } else {
      day.lab.servers().forEach(server -> server.locally(change));
    }
    Folder.write(day.folder.resolve("secrets/mpp"), fresh + "\n");
    day.say("MPP's password changed on both servers and in the file");
  }

  private static void powerReturns(Day day) {
    day.lab.heal();
    day.up(Host.values());
    day.becomesActive(SITE1, SOON);
  }

  private static void openTransaction(Day day) {
    day.production();

    String end = "committed";
    try (Connection connection = day.login.open(day.primary().address())) {
      connection.setAutoCommit(false);
      Sql.run(connection, "INSERT INTO ledger (run, writer, seq) VALUES (98, 1, 1)");
      day.managed();
      day.nothingChanges(LATER);
      connection.commit();
    } catch (SQLException e) {
      end = String.valueOf(e.getMessage());
    }
    day.check("the open transaction", end, end.equals("committed"));
    day.well();
  }
}
