package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.ErrantGtids;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.Findings;
import dev.mpp.chaos.check.History;
import dev.mpp.chaos.check.Takeover;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.client.Look;
import dev.mpp.chaos.client.Writer;
import dev.mpp.chaos.lab.Case.Then;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Repeated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Breaks something, watches, mends, and times the catching-up. */
final class CaseTrial extends Trial {
  static final String NEW_ACTIVE = "newActiveMs";

  /** The longest time without an accepted write at either server. */
  static final String PAUSE = "pauseMs";

  private static final Predicate<Place> ANYBODY = place -> true;
  private static final long CAUGHT_UP_MILLIS = 3_000;
  private static final Duration TAKEOVER_LIMIT = Duration.ofSeconds(60);
  private static final Duration COMEBACK_LIMIT = Duration.ofSeconds(90);
  private static final Duration FLAP = Duration.ofSeconds(2);

  private final Case one;
  private final Injury injury;
  private final Then then;
  private final List<Observer> observers;
  private final String begin;
  private final long epoch;
  private final long term;
  private Optional<Long> fencedFrom = Optional.empty();
  private long mendedAt;
  private boolean givenUp;

  CaseTrial(Scene scene, Case one, List<Observer> observers) {
    super(scene, one.label());
    this.one = one;
    this.observers = observers;
    this.injury = one.injury(scene);
    this.then = one.then(scene, injury);
    this.begin = one.orderly ? state(before) : "";
    this.epoch = newest(gauges -> gauges.sum("mpp_service_epoch"));
    this.term = newest(gauges -> gauges.value("mpp_ledger_term", 0));
    words.put(Run.FAULT, injury.what());
    lab.console()
        .say(
            "ACTIVE is %s, %s leads; next: %s"
                .formatted(scene.active().label(), scene.leader().label(), injury.what()));
  }

  @Override
  public void close() {
    observers.forEach(Observer::close);
  }

  /** Another leader leads for a moment only; resolvers are met with every age of what they keep. */
  @Override
  protected Duration anyPhase() {
    return one.otherLeader
        ? Duration.ZERO
        : observers.isEmpty() ? super.anyPhase() : Duration.ofSeconds(Production.LEASE);
  }

  @Override
  protected void play() {
    injury.before().run();
    long at = timeline.zero(injury.what());
    if (one.flaps) {
      flap(at);
    } else {
      injury.make().run();
      timeline.add("done: " + injury.what());
    }
    observers.forEach(observer -> observer.watch(this, at));
    // Those that are silent for a moment are given up: commits go on without them.
    Deadline.await(
        one.lasts.minusNanos(System.nanoTime() - at),
        LOOK,
        () -> {
          givenUp |= load.writable().filter(p -> !load.ask(p, Look::semiSyncOn)).isPresent();
          return false;
        });
    if (then.moves) {
      boolean away = then == Then.TAKEOVER;
      awaitWriters(
          TAKEOVER_LIMIT,
          place -> !place.equals(before) && away != place.site().equals(before.site()),
          at);
      other = load.writable().orElse(other);
      Deadline.pause(Duration.ofSeconds(1));
      // The old ACTIVE must refuse from here on, also when it is back.
      fencedFrom = untroubled() ? Optional.of(System.nanoTime()) : Optional.empty();
    } else if (then == Then.STAYS && !one.flaps) {
      awaitWriters(Duration.ofSeconds(5), ANYBODY, at);
    }
    if (one.tooMany) {
      awaitAdvice(scene.own());
    }
    AutoCloseable busy = one.busyMillis > 0 ? Repeated.busyMachine() : () -> {};
    try {
      mend();
      awaitWriters(COMEBACK_LIMIT, ANYBODY, Math.max(at, mendedAt));
    } finally {
      Io.quietly(busy::close);
    }
    // What was mended comes back while others still write.
    Deadline.pause(Duration.ofSeconds(then.moves ? 3 : 1));
    if (then == Then.UNNOTICED) {
      unnoticed(at);
    }
  }

  private void awaitWriters(Duration limit, Predicate<Place> at, long since) {
    if (!served(limit, at, since)) {
      String where = at.equals(ANYBODY) ? "" : ", " + then;
      trouble("the writers did not all get on" + where + ": " + load.complaint());
    }
  }

  private void awaitAdvice(Lab own) {
    String start = "start the database at " + before.address() + ":";
    Supplier<List<String>> said = () -> own.data().stream().map(own::verdict).toList();
    if (!Deadline.await(
        TAKEOVER_LIMIT,
        LOOK,
        () ->
            load.writable().isPresent() || said.get().stream().allMatch(s -> s.contains(start)))) {
      trouble("nobody takes writes, and the status does not say what to start: " + said.get());
    }
    timeline.add("status: " + said.get().getFirst());
  }

  private void flap(long at) {
    while (System.nanoTime() - at < one.lasts.toNanos()) {
      injury.make().run();
      timeline.add("off");
      Deadline.pause(FLAP);
      lab.heal();
      timeline.add("on");
      Deadline.pause(FLAP);
    }
  }

  private void mend() {
    mendedAt = System.nanoTime();
    injury.mend().run();
    lab.heal();
    long healedAt = System.nanoTime();
    timeline.say("mended: " + injury.what());
    if (one.busyMillis > 0) {
      awaitWriters(COMEBACK_LIMIT, ANYBODY, healedAt);
      long back = (System.nanoTime() - healedAt) / 1_000_000;
      figures.put("backMs", OptionalLong.of(back));
      if (back > one.busyMillis) {
        trouble("writable only %d ms after all processes were up".formatted(back));
      }
    }
    if (!injury.severed().isEmpty()) {
      caughtUp("ledgerCaughtUpMs", healedAt, Gauges::fresh);
      caughtUp("peersHeardMs", healedAt, g -> g.peersHeard() == lab.sites().size() - 1);
    }
  }

  /** Of the slowest of the sites. */
  private void caughtUp(String figure, long since, java.util.function.Predicate<Gauges> condition) {
    boolean done =
        Deadline.await(
            Duration.ofSeconds(30),
            Duration.ofMillis(50),
            () ->
                injury.severed().stream()
                    .allMatch(site -> lab.gauges(site).filter(condition).isPresent()));
    long millis = (System.nanoTime() - since) / 1_000_000;
    figures.put(figure, done ? OptionalLong.of(millis) : OptionalLong.empty());
    // A process that was frozen has more to do than to hear of the others.
    if (!injury.what().startsWith("freeze") && (!done || millis > CAUGHT_UP_MILLIS)) {
      trouble("%s: %d after the heal, allowed are %d".formatted(figure, millis, CAUGHT_UP_MILLIS));
    }
  }

  /** No client may notice it: no failed write, and the same server all the time. */
  private void unnoticed(long at) {
    List<Writer.Failed> failed = load.failedSince(at);
    if (!failed.isEmpty()) {
      trouble(failed.size() + " writes failed, the first: " + failed.getFirst().why());
    }
    long claims = newest(gauges -> gauges.sum("mpp_service_epoch")) - epoch;
    if (claims != 0) {
      trouble("the role was claimed " + claims + " times meanwhile");
    }
    Optional<Place> now = load.writable();
    if (!now.equals(Optional.of(before))) {
      trouble("the role moved to " + now.map(Place::label).orElse("nobody"));
    }
  }

  private long newest(ToDoubleFunction<Gauges> figure) {
    return lab.sites().stream()
        .flatMap(site -> lab.gauges(site).stream())
        .mapToLong(gauges -> (long) figure.applyAsDouble(gauges))
        .max()
        .orElse(0);
  }

  private String state(Place place) {
    return load.ask(place, Look::binlogState).orElse("");
  }

  @Override
  protected boolean mayDiverge() {
    return !one.waits && then != Then.STAYS && then != Then.UNNOTICED;
  }

  @Override
  protected void awaitStep() {
    if (lab instanceof Lab own && own.several()) {
      awaitAllAlike(new Rejoins(own));
    } else {
      super.awaitStep();
    }
  }

  @Override
  protected Expectation expectation() {
    return one.expectation(then, fencedFrom);
  }

  @Override
  protected void report(History history, Findings findings) {
    boolean moved = then.moves || findings.roleChanges() % 2 == 1;
    words.put("did", did(history));
    if (moved) {
      Takeover takeover = Takeover.measure(history, mendedAt);
      figures.put(NEW_ACTIVE, findings.newActiveMs());
      figures.put("dnsChangeMs", findings.dnsChangeMs());
      figures.put("byNameMs", takeover.byNameMs());
      figures.put("byNameAllMs", takeover.byNameAllMs());
      figures.put("lastWriteMs", takeover.lastWriteMs());
      figures.put("readOnlyMs", takeover.readOnlyMs());
      figures.put("fencedMs", takeover.fencedMs());
      if (one.stopped) {
        figures.put("returnedReadOnlyMs", takeover.returnedReadOnlyMs());
      }
      if (one.deadMan) {
        takeover.over(Cases.DEAD_MAN).forEach(this::trouble);
      }
    }
    figures.put("outageMs", findings.outageMs());
    long pause = WritePause.longest(history.probes(), history.faultAt(), mendedAt) / 1_000_000;
    figures.put(PAUSE, OptionalLong.of(pause));
    if (one.pauseMillis > 0 && pause > one.pauseMillis) {
      trouble("no server took writes for %d ms, allowed are %d".formatted(pause, one.pauseMillis));
    }
    if (one.orderly) {
      List<String> errant = ErrantGtids.find(begin, state(before), state(other));
      if (!errant.isEmpty()) {
        trouble("%s has errant transactions: %s".formatted(before.label(), errant));
      }
    }
    observers.forEach(observer -> observer.judge(this, history));
  }

  /** What MPP changed, by the ledger's own numbers and by what the servers say. */
  private String did(History history) {
    List<String> all = new ArrayList<>();
    long roles = newest(gauges -> gauges.sum("mpp_service_epoch")) - epoch;
    if (roles > 0) {
      String now = load.writable().map(Place::label).orElse("nobody");
      all.add(
          now.equals(before.label())
              ? "the role given up, and taken again"
              : "the role: " + before.label() + " to " + now);
    }
    if (roles == 0 && load.writable().filter(now -> !now.equals(before)).isPresent()) {
      all.add("the role: " + before.label() + " to " + load.writable().orElseThrow().label());
    }
    boolean fenced = Takeover.measure(history, mendedAt).readOnlyMs().isPresent();
    if (fenced && all.isEmpty()) {
      all.add("the ACTIVE fenced, and opened again");
    }
    if (givenUp) {
      all.add("standby given up");
    }
    long elections = newest(gauges -> gauges.value("mpp_ledger_term", 0)) - term;
    if (elections > 0) {
      all.add("elections: " + elections);
    }
    return all.isEmpty() ? "no change" : String.join(", ", all);
  }

  @Override
  protected void kept(Path folder) {
    observers.forEach(observer -> observer.keep(folder));
  }
}
