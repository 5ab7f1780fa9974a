package dev.mpp.chaos.lab;

import static dev.mpp.chaos.lab.Part.MYSQL;
import static dev.mpp.chaos.lab.Part.NODE;

import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Trouble;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Everything that is done to a deployment: a row says what, to whom, and what must come of it. Who
 * adds one needs nothing else.
 */
public final class Cases {
  /** Milliseconds until another site takes writes when a lease has to run out: it, and 1.5 s. */
  static final long LEASE = 1_000L * Production.LEASE + 1_500;

  /**
   * A frozen server cannot be fenced, so that its dead-man's time is awaited: poll and ladder 4.4
   * s, fence 1.5 s, dead-man 4 s, takeover 1.5 s.
   */
  private static final long FROZEN_SERVER = 11_400;

  /** From the last refresh of the dead-man's lock: time-out 2 s, period 1 s, kill budget 1 s. */
  static final long DEAD_MAN = 4_000;

  /** Sites that are lost and cut off. */
  public static final List<Case> SITES =
      List.of(
          new Case(
                  "isolate-active",
                  "the ACTIVE site cut off from everybody; healed after the takeover",
                  s -> s.isolate(s.active()))
              .takeover(LEASE),
          new Case(
                  "isolate-standby",
                  "the standby site cut off from everybody for 10 s",
                  s -> s.isolate(s.standby()))
              .stays(10),
          new Case(
                  "isolate-witness",
                  "a witness cut off from everybody for 10 s",
                  s -> s.isolate(s.witness(s.turn())))
              .stays(10),
          new Case(
                  "isolate-leader",
                  "the leader of the replication, made to be another than the ACTIVE, cut off for"
                      + " 10 s",
                  s -> s.isolate(s.leader()))
              .otherLeader()
              .stays(10),
          new Case(
                  "partial",
                  "one link cut for 15 s, in turn: between the data sites, ACTIVE to witness,"
                      + " standby to witness",
                  s ->
                      switch (s.turn() % 3) {
                        case 0 -> s.link(s.active(), s.standby());
                        case 1 -> s.link(s.active(), s.witness(s.turn() / 3));
                        default -> s.link(s.standby(), s.witness(s.turn() / 3));
                      })
              .stays(15),
          new Case(
                  "one-way",
                  "one link deaf in one direction for 15 s, in turn: ACTIVE to standby, back,"
                      + " ACTIVE to witness, back",
                  s ->
                      switch (s.turn() % 4) {
                        case 0 -> s.deaf(s.active(), s.standby());
                        case 1 -> s.deaf(s.standby(), s.active());
                        case 2 -> s.deaf(s.active(), s.witness(s.turn() / 4));
                        default -> s.deaf(s.witness(s.turn() / 4), s.active());
                      })
              .stays(15),
          new Case(
                  "flap",
                  "the ACTIVE site's uplink 2 s off and 2 s on for 2 minutes",
                  s -> s.isolate(s.active()))
              .flaps()
              .lasts(120)
              .changes(1),
          new Case(
                  "flap-link",
                  "the link between the data sites 2 s off and 2 s on for 2 minutes",
                  s -> s.link(s.active(), s.standby()))
              .flaps()
              .stays(120),
          new Case(
                  "heal-60s",
                  "a site cut off for 60 s, in turn: witness, standby, ACTIVE; then how soon it has"
                      + " caught up",
                  s ->
                      s.isolate(
                          List.of(s.witness(s.turn()), s.standby(), s.active()).get(s.turn() % 3)))
              .asHit(60),
          new Case(
                  "kill-active",
                  "SIGKILL to mysqld and mpp node of the ACTIVE site at once",
                  s -> s.kill(s.active(), MYSQL, NODE))
              .takeover(LEASE),
          new Case(
                  "kill-active-node",
                  "SIGKILL to the ACTIVE site's mpp node",
                  s -> s.kill(s.active(), NODE))
              .deadMan()
              .takeover(LEASE),
          new Case(
                  "kill-active-mysql",
                  "SIGKILL to the ACTIVE site's mysqld",
                  s -> s.kill(s.active(), MYSQL))
              .takeover(LEASE)
              .target(CaseTrial.NEW_ACTIVE, 700, 1_500),
          new Case(
                  "freeze-active-node",
                  "SIGSTOP to the ACTIVE site's mpp node; thawed after the takeover",
                  s -> s.freeze(s.active(), NODE))
              .deadMan()
              .takeover(LEASE),
          new Case(
                  "freeze-active-mysql",
                  "SIGSTOP to the ACTIVE site's mysqld; SIGCONT after the takeover",
                  s -> s.freeze(s.active(), MYSQL))
              .stopped()
              .takeover(FROZEN_SERVER),
          new Case(
                  "kill-standby",
                  "SIGKILL to mysqld and mpp node of the standby site, 5 s",
                  s -> s.kill(s.standby(), MYSQL, NODE))
              .stays(5),
          new Case(
                  "kill-witness",
                  "SIGKILL to a witness, 5 s",
                  s -> s.kill(s.witness(s.turn()), NODE))
              .stays(5),
          new Case(
                  "kill-leader",
                  "SIGKILL to the mpp node that leads the replication, made to be another than the"
                      + " ACTIVE's",
                  s -> s.kill(s.leader(), NODE))
              .otherLeader()
              .stays(5));

  /** Ways in which a real server fails. */
  public static final List<Case> FAILURES =
      List.of(
          new Case("killed", "SIGKILL to mysqld", s -> s.kill(s.active(), MYSQL))
              .told("connection refused|connection lost")
              .takeover(0),
          new Case("frozen", "SIGSTOP to mysqld", s -> s.freeze(s.active(), MYSQL))
              .told("no answer in time|not greeted in time")
              .stopped()
              .takeover(0),
          new Case("refused", "mysqld shut down by hand", Failures::shutDown)
              .told("connection refused|shutting down|connection lost")
              .takeover(0),
          new Case("reset", "every session of MPP reset again and again (RST)", Failures::reset)
              .told("connection lost"),
          new Case(
                  "dropped",
                  "packets between MPP and its server dropped, nobody else's",
                  Failures::dropped)
              .told("no answer in time|packets are dropped")
              .takeover(0),
          new Case(
                  "exhausted",
                  "max_connections reached, MPP's sessions live",
                  s -> Failures.crowd(s, false))
              .told("connections are exhausted")
              .kept(),
          new Case(
                  "too-many-connections",
                  "max_connections reached, MPP's sessions killed again and again",
                  s -> Failures.crowd(s, true))
              .told("too many connections|session was killed|connection lost"),
          new Case(
                  "authentication",
                  "MPP's password changed, its sessions killed",
                  Failures::lockedOut)
              .told("authentication failed")
              .takeover(0),
          new Case("read-only", "SET GLOBAL read_only=1 by hand", Failures::readOnly)
              .told("found read-only"),
          new Case(
                  "applier", "the standby's applier crashed (error 1032)", Failures::applierCrashed)
              .atStandby()
              .told("applier stopped")
              .kept(),
          new Case(
                  "lag",
                  "the standby's applier blocked by LOCK TABLES",
                  s -> Failures.held(s, s.standby(), "LOCK TABLES demo.ledger READ"))
              .atStandby()
              .told("behind its source")
              .mendedByWaiting()
              .kept(),
          new Case("disk-full", "the disk of mysqld full", Failures::diskFull)
              .told("disk is full")
              .stopped()
              .takeover(0),
          new Case(
                  "stalled",
                  "FLUSH TABLES WITH READ LOCK held",
                  s -> Failures.held(s, s.active(), "FLUSH TABLES WITH READ LOCK"))
              .told("commits have hung")
              .kept());

  /** Several servers at each site. */
  public static final List<Case> SERVERS =
      List.of(
          new Case(
                  "neighbour",
                  "SIGKILL to the ACTIVE server, which has another one beside it",
                  s -> s.kill(s.active(), MYSQL))
              .neighbour(0)
              .target(CaseTrial.NEW_ACTIVE, 1_200, 3_000),
          new Case(
                  "neighbour-frozen",
                  "SIGSTOP to the ACTIVE server; SIGCONT once the one beside it takes writes",
                  s -> s.freeze(s.active(), MYSQL))
              .stopped()
              .neighbour(0),
          new Case(
                  "acknowledger-killed",
                  "SIGKILL to the server that acknowledges: another one does",
                  s ->
                      new Injury(
                          "kill who acknowledges",
                          () -> s.own().acknowledging().orElseThrow().kill()))
              .lasts(4)
              .kept(),
          new Case(
                  "site-dark",
                  "SIGKILL to everything that the ACTIVE site has",
                  s ->
                      new Injury(
                          "kill all of " + s.active().label(), () -> s.own().killSite(s.active())))
              .takeover(LEASE),
          new Case(
                  "acknowledger-first",
                  "SIGKILL to the server that acknowledges, and up to 4 s later to the ACTIVE one",
                  Cases::acknowledgerFirst)
              .lasts(8)
              .tooMany(),
          new Case(
                  "slow-line",
                  "the way to the other site is slower than the writes, for 15 s; then SIGKILL to"
                      + " everything that the ACTIVE site has",
                  Cases::slowLine)
              .takeover(0),
          new Case(
                  "all-servers",
                  "SIGKILL to every server of every site at once",
                  s -> new Injury("kill every server", s.own()::killServers))
              .lasts(3)
              .tooMany());

  private static Injury acknowledgerFirst(Scene s) {
    long pause = new Random(s.seed()).nextLong(4_000);
    return new Injury(
        "kill who acknowledges, after %d ms the ACTIVE server".formatted(pause),
        () -> {
          s.own().acknowledging().orElseThrow().kill();
          Deadline.pause(Duration.ofMillis(pause));
          s.lab().order(Part.Order.KILL, MYSQL, s.active());
        });
  }

  private static Injury slowLine(Scene s) {
    Network links = s.own().links();
    return new Injury(
        "slow line to %s, then kill all of %s".formatted(s.standby().label(), s.active().label()),
        List.of(),
        () -> {
          links.narrow(s.standby().label(), 256_000);
          Deadline.pause(Duration.ofSeconds(15));
        },
        () -> {
          s.own().killSite(s.active());
          s.lab().isolate(s.active()); // its kernel would go on sending for a minute
        },
        () -> links.widen(s.standby().label()));
  }

  /** A planned switchover, and one. */
  private static final Case SWITCHOVER =
      new Case(
              "switchover",
              "a planned switchover, in which nothing goes wrong",
              s -> new Injury("switchover", () -> s.own().switchover(s.standby())))
          .orderly()
          .takeover(0)
          .target(CaseTrial.PAUSE, 1_000, 1_000)
          // With the TTL of DNS, and the end of sessions at the former server.
          .target(Run.POOLED, 3_000, 3_000);

  /**
   * Faults in the middle of a switchover that a witness was asked for: in five runs at the
   * beginning of each phase, then at any instant of the first 0.4 s.
   */
  public static final List<Case> SWITCHOVER_FAULTS =
      List.of(
          meanwhile("kill-director", 5_000, s -> s.kill(s.witness(0), NODE)),
          meanwhile("kill-target-node", LEASE, s -> s.kill(s.standby(), NODE)),
          meanwhile("kill-target-mysql", 5_000, s -> s.kill(s.standby(), MYSQL)),
          meanwhile("kill-source-node", LEASE, s -> s.kill(s.active(), NODE)),
          meanwhile("kill-source-mysql", 5_000, s -> s.kill(s.active(), MYSQL)),
          meanwhile("cut-source-target", 5_000, s -> s.link(s.active(), s.standby())),
          meanwhile("cut-source-witness", 5_000, s -> s.link(s.active(), s.witness(0))),
          meanwhile("cut-target-witness", 5_000, s -> s.link(s.standby(), s.witness(0))));

  private static Case meanwhile(
      String fault, long pause, java.util.function.Function<Scene, Injury> injury) {
    return new Case(
            "move-" + fault,
            fault + " in the middle of a planned switchover, for 10 s",
            s -> Switchover.meanwhile(s, injury.apply(s)))
        .lasts(10) // longer than a lease: what lives on one that cannot be renewed is seen to end
        .changes(2)
        .pause(pause);
  }

  /** What the demo does by itself: {@code ./mpp demo --script}. */
  public static final List<Case> DEMO =
      List.of(
          new Case(
                  "failover",
                  "SIGKILL to the ACTIVE site's mariadbd",
                  s -> s.kill(s.active(), MYSQL))
              .takeover(0),
          new Case("node-kill", "SIGKILL to the ACTIVE site's MPP", s -> s.kill(s.active(), NODE))
              .takeover(LEASE + 500),
          new Case(
                  "node-freeze",
                  "SIGSTOP to the ACTIVE site's MPP; thawed after the takeover",
                  s -> s.freeze(s.active(), NODE))
              .takeover(LEASE + 500),
          new Case(
                  "node-restart",
                  "SIGTERM to the ACTIVE site's MPP, which is started again at once, as systemd"
                      + " does",
                  s -> new Injury("restart MPP", () -> s.own().restartNode(s.active())))
              .unnoticed(),
          new Case(
                  "reload",
                  "100 edits of mpp.yml, good and bad ones, each read anew by a node",
                  s -> new Injury("100 edits", () -> ConfigEdits.play(s.own(), s.seed(), 100)))
              .unnoticed(),
          new Case(
              "all-kill", "SIGKILL to every process in turn, then to all at once", Cases::inTurn),
          new Case(
                  "power-loss",
                  "SIGKILL to everything at once; then everything starts together on a busy"
                      + " machine",
                  s -> new Injury("power loss", s.own()::killAll, s.own()::startTogether))
              .busy(15_000),
          SWITCHOVER);

  private Cases() {}

  private static Injury inTurn(Scene s) {
    return switch (s.turn() % 6) {
      case 0 -> s.kill(s.lab().data().getFirst(), MYSQL);
      case 1 -> s.kill(s.lab().data().getFirst(), NODE);
      case 2 -> s.kill(s.lab().data().getLast(), MYSQL);
      case 3 -> s.kill(s.lab().data().getLast(), NODE);
      case 4 -> s.kill(s.witness(0), NODE);
      default -> new Injury("kill everything", s.own()::killAll);
    };
  }

  /** Those of the command line of {@code ./mpp chaos}. */
  public static List<Case> all() {
    return Stream.of(SITES, FAILURES, DEMO, SERVERS, SWITCHOVER_FAULTS)
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Those with these labels; {@code failures}, {@code servers} and {@code switchover-faults} are
   * all of such, {@code failures} unless some of them are named, too.
   */
  public static List<Case> named(List<String> labels) {
    List<Case> found = new ArrayList<>();
    for (String label : labels) {
      switch (label) {
        case "failures" -> found.addAll(labels.size() > 1 ? List.of() : FAILURES);
        case "switchover-faults" -> found.addAll(SWITCHOVER_FAULTS);
        case "servers" -> found.addAll(SERVERS);
        default ->
            found.add(Trouble.unlessNamed("case", all().toArray(Case[]::new), Case::label, label));
      }
    }
    return found;
  }

  /** Of one list. */
  public static Case named(List<Case> among, String label) {
    return Trouble.unlessNamed("script", among.toArray(Case[]::new), Case::label, label);
  }

  /** In turn, on two sites of two servers; none of them ends an MPP. */
  static List<Case> forHours() {
    List<String> servers =
        List.of(
            "neighbour",
            "acknowledger-killed",
            "neighbour-frozen",
            "all-servers",
            "acknowledger-first");
    Stream<Case> sites =
        Stream.of(
            new Case(
                    "cut-off",
                    "the ACTIVE site cut off",
                    s ->
                        new Injury(
                            "isolate " + s.active().label(), () -> s.lab().isolate(s.active())))
                .takeover(0),
            new Case(
                    "moved",
                    "a planned switchover",
                    s -> new Injury("switchover", () -> s.own().switchover(s.standby())))
                .takeover(0));
    return Stream.concat(named(servers).stream(), sites).toList();
  }

  /** Random combinations of what people do to replication, and of deaths. */
  public static final Script BY_HAND = HandTrial.SCRIPT;

  /**
   * In network namespaces.
   *
   * @param writers that follow DNS
   * @param resolvers whether real ones are in front of the name servers, and judged
   */
  public static Script runs(Case one, int writers, boolean resolvers) {
    int byName = one.orderly ? Math.max(writers, 20) : writers;
    int beside = one.told.isPresent() ? 0 : 1;
    return new CaseRuns(
        one,
        new Load.Clients(byName, beside, true),
        scene -> resolvers ? List.of(new Resolvers(scene)) : one.operators(scene).stream().toList(),
        true,
        false);
  }

  public static boolean needSmallDisks(List<Case> cases) {
    return cases.stream().anyMatch(one -> Arrays.asList("disk-full", "lag").contains(one.label()));
  }
}
