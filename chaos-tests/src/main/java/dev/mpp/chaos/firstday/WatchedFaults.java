package dev.mpp.chaos.firstday;

import static dev.mpp.chaos.firstday.Day.Host.SITE1;
import static dev.mpp.chaos.firstday.Day.Host.SITE2;

import dev.mpp.chaos.firstday.Day.Host;
import dev.mpp.chaos.lab.Part;
import dev.mpp.chaos.lab.Part.Order;
import dev.mpp.chaos.process.Daemon;
import dev.mpp.chaos.process.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * MPP only watches a pair that nobody prepared, with an account that may look, while servers and
 * nodes die and freeze; and it goes on watching when they are prepared, and it could do more. Each
 * server's general log has to show that MPP changed nothing.
 */
record WatchedFaults(Day day) {
  private static final Pattern WOULD =
      Pattern.compile("MPP would have failed over|nobody could have taken over");

  /** MPP reads what it compares servers by every 10 s. */
  private static final Duration PREPARED = Duration.ofSeconds(25);

  /** What a failover takes at most by the journal; a primary is away for longer. */
  private static final int AWAY_SECONDS = 15;

  /**
   * @param hit in this order
   */
  private record Fault(String name, Order order, Host at, List<Part> hit) {
    /** MPP would have made one. */
    boolean failover() {
      return at == SITE1 && hit.contains(Part.MYSQL);
    }
  }

  private static final List<Fault> FAULTS =
      List.of(
          new Fault("the primary is killed", Order.KILL, SITE1, List.of(Part.MYSQL)),
          new Fault("the primary freezes", Order.FREEZE, SITE1, List.of(Part.MYSQL)),
          new Fault("the replica is killed", Order.KILL, SITE2, List.of(Part.MYSQL)),
          new Fault("the replica freezes", Order.FREEZE, SITE2, List.of(Part.MYSQL)),
          new Fault("MPP is killed at site1", Order.KILL, SITE1, List.of(Part.NODE)),
          new Fault("MPP is killed at the witness", Order.KILL, Host.WITNESS, List.of(Part.NODE)),
          new Fault("site1 loses power", Order.KILL, SITE1, List.of(Part.NODE, Part.MYSQL)));

  void play() {
    day.lab.servers().forEach(GeneralLog::switchOn);
    day.production();
    // MPP's account, with the right to look and nothing else (docs/install.md).
    String right = day.primary().family().pick("SLAVE MONITOR", "REPLICATION CLIENT");
    day.primary()
        .run(
            "CREATE USER mpp@'%%' IDENTIFIED BY '%s';\nGRANT %s ON *.* TO mpp@'%%'"
                .formatted(day.folder.secret("mpp"), right));
    day.with("more", "    observe: true");
    day.start(Host.values());
    faults();
    // The command that prepares tries MPP's account: it is kept apart from what the nodes do.
    Stream.of(Host.values()).map(day::member).forEach(Daemon::kill);
    Host.SITES.forEach(host -> nothingChanged(host, "server"));
    day.prepare(SITE1, SITE2);
    day.lab.servers().forEach(GeneralLog::beginAnew);
    day.lab.heal();
    awaitWhole();
    day.nothingChanges(PREPARED);
    Host.SITES.forEach(host -> nothingChanged(host, "prepared server"));
    day.nothingLost();
  }

  /** Each of them once, and then by chance until the time is over. */
  private void faults() {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    day.say("seed " + seed);
    long end = System.nanoTime() + day.length.toNanos();
    int rounds = 0;
    int due = 0;
    int said = 0;
    for (; rounds < FAULTS.size() || System.nanoTime() < end; rounds++) {
      Fault fault = FAULTS.get(rounds < FAULTS.size() ? rounds : random.nextInt(FAULTS.size()));
      awaitWhole();
      due += fault.failover() ? 1 : 0;
      said += named(fault, Duration.ofSeconds(AWAY_SECONDS + random.nextInt(10))) ? 1 : 0;
    }
    awaitWhole();
    String found = "%d of %d, in %d faults".formatted(said, due, rounds);
    day.check("failovers in the journal", found, said == due);
  }

  /** Whether the journal has a failover for it that MPP would have made. */
  private boolean named(Fault fault, Duration away) {
    long before = would();
    day.say(fault.name);
    fault.hit.forEach(part -> day.lab.order(fault.order, part, day.site(fault.at)));
    Deadline.pause(away);
    Duration limit = Duration.ofSeconds(30);
    boolean said =
        fault.failover() && Deadline.await(limit, Duration.ofSeconds(1), () -> would() > before);
    day.lab.heal();
    if (fault.failover() && !said) {
      day.say("the journal names no failover");
    }
    return said;
  }

  private void nothingChanged(Host host, String server) {
    var found = GeneralLog.read(day.server(host), "mpp");
    List<String> changes = found.changes();
    String said =
        changes.isEmpty()
            ? found.statements() + " statements, none that changes anything"
            : changes.size() + " changes, the first: " + changes.getFirst();
    day.check("MPP at " + host + "'s " + server, said, changes.isEmpty() && found.statements() > 0);
  }

  private void awaitWhole() {
    if (!Deadline.await(Duration.ofMinutes(3), Duration.ofMillis(500), this::whole)) {
      day.check("between two faults", "not whole again within 3 minutes", false, SITE2);
    }
  }

  /** Both servers answer, the replica follows, and site2 names the one that takes the writes. */
  private boolean whole() {
    var threads =
        Stream.of("Slave_IO_Running", "Slave_SQL_Running").map(day.replica()::replication);
    String status = day.status(SITE2); // it shows the last word of a silent site, too
    return threads.allMatch(Optional.of("Yes")::equals)
        && day.load.allAckedSince(System.nanoTime() - 5_000_000_000L)
        && status.contains("takes the writes")
        && !status.contains(" is silent");
  }

  private long would() {
    String journal = day.member(SITE2).order("journal", "--kind", "observe", "-n", "1000").text();
    return WOULD.matcher(journal.replaceAll("\\s+", " ")).results().count();
  }
}
