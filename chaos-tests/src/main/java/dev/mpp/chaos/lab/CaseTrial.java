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
import dev.mpp.chaos.lab.Case.Trait;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Repeated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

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

  /** Each writer writes every 30 ms, and on a busy machine less often. */
  private static final long JUST_NOW = 500_000_000L;

  private final Case one;
  private final Injury injury;
  private final Then then;
  private final boolean pair;
  private final String begin;
  private final long epoch;
  private final long term;
  private Optional<Long> fencedFrom = Optional.empty();
  private long mendedAt;
  private boolean givenUp;

  CaseTrial(Scene scene, Case one, List<Observer> observers) {
    super(scene, one.label());
    this.one = one;
    this.observers.addAll(observers);
    if (one.has(Trait.WITNESS)) {
      var _ = scene.witness(0);
    }
    pair = lab.sites().size() == 2;
    injury = one.injury.apply(scene);
    Then asHit = injury.severed().contains(scene.active()) ? Then.TAKEOVER : Then.STAYS;
    then = one.then == Then.AS_HIT ? asHit : one.then;
    begin = one.has(Trait.ORDERLY) ? state(before) : "";
    epoch = newest(Gauges::epoch);
    term = newest(Gauges::term);
    words.put(Run.FAULT, injury.what());
    String roles = "ACTIVE is %s, %s leads".formatted(scene.active(), scene.leader());
    lab.console().say(roles + "; next: " + injury.what());
  }

  /** Another leader leads for a moment only; resolvers are met with every age of what they keep. */
  @Override
  protected Duration anyPhase() {
    Duration usual = observers.isEmpty() ? super.anyPhase() : Duration.ofSeconds(Production.LEASE);
    return one.has(Trait.OTHER_LEADER) ? Duration.ZERO : usual;
  }

  @Override
  protected void play() {
    injury.before().run();
    long at = zero(injury.what());
    if (one.has(Trait.FLAPS)) {
      flap(at);
    } else {
      injury.make().run();
      note("done: " + injury.what());
    }
    observers.forEach(observer -> observer.watch(this, at));
    // Those that are silent for a moment are given up: commits go on without them.
    do {
      givenUp |= load.writable().filter(p -> !load.ask(p, Look::semiSyncOn)).isPresent();
    } while (!Deadline.await(LOOK, () -> System.nanoTime() - at >= one.lasts.toNanos()));
    if (then.moves()) {
      boolean away = then == Then.TAKEOVER;
      Predicate<Place> next = p -> !p.equals(before) && away != p.site().equals(before.site());
      awaitWriters(TAKEOVER_LIMIT, next, at);
      other = load.writable().orElse(other);
      Deadline.pause(Duration.ofSeconds(1));
      // The old ACTIVE must refuse from here on, also when it is back.
      fencedFrom = untroubled() ? Optional.of(System.nanoTime()) : Optional.empty();
    } else if (then == Then.STAYS && !one.has(Trait.FLAPS)) {
      // In a pair commits wait until a silent standby could no longer take over (P7).
      awaitWriters(pair ? TAKEOVER_LIMIT : Duration.ofSeconds(5), ANYBODY, at);
    }
    if (one.isolatesSite() && untroubled()) {
      awaitPoolFailure();
    }
    if (one.has(Trait.TOO_MANY)) {
      awaitAdvice(scene.own());
    }
    if (one.busyMillis > 0) {
      Repeated.onBusyMachine(this::mend);
    } else {
      mend();
    }
    // What was mended comes back while others still write.
    Deadline.pause(Duration.ofSeconds(then.moves() ? 3 : 1));
    if (!then.moves()) {
      // Any server may have taken over: the figures are about that one.
      other = load.writable().filter(p -> !p.equals(before)).orElse(other);
    }
    if (then == Then.UNNOTICED) {
      unnoticed(at);
    }
  }

  /** Until a server of these takes writes, and every writer has got on since. */
  private void awaitWriters(Duration limit, Predicate<Place> at, long since) {
    LongPredicate acked =
        one.has(Trait.LOCKED_OUT) && !at.equals(ANYBODY)
            ? load::othersAckedSince
            : load::allAckedSince;
    BooleanSupplier served =
        () ->
            load.writable().filter(at).isPresent()
                && acked.test(Math.max(since, System.nanoTime() - JUST_NOW));
    if (!Deadline.await(limit, served)) {
      String where = at.equals(ANYBODY) ? "" : ", " + then;
      trouble("the writers did not all get on" + where + ": " + load.complaint());
    }
  }

  private void awaitPoolFailure() {
    Predicate<Gauges> failed = g -> g.haveCheckpointsFailed("external") && g.isPoolFailed();
    if (Deadline.await(TAKEOVER_LIMIT, LOOK, () -> lab.says(scene.active(), failed))) {
      note("the external checkpoints and the pool of " + scene.active() + " are FAIL");
      String status = scene.own().verdict(scene.active());
      if (!status.isEmpty()) { // empty if the request timed out
        note("status: " + status);
      }
    } else {
      trouble("the external checkpoints or the pool of " + scene.active() + " did not become FAIL");
    }
  }

  private void awaitAdvice(Lab own) {
    String start = "start the database at " + before.address() + ":";
    Supplier<List<String>> said = () -> own.data().stream().map(own::verdict).toList();
    BooleanSupplier advised =
        () -> load.writable().isPresent() || said.get().stream().allMatch(s -> s.contains(start));
    if (!Deadline.await(TAKEOVER_LIMIT, LOOK, advised)) {
      trouble("nobody takes writes, and the status does not say what to start: " + said.get());
    }
    note("status: " + said.get().getFirst());
  }

  private void flap(long at) {
    while (System.nanoTime() - at < one.lasts.toNanos()) {
      injury.make().run();
      note("off");
      Deadline.pause(FLAP);
      lab.heal();
      note("on");
      Deadline.pause(FLAP);
    }
  }

  private void mend() {
    mendedAt = System.nanoTime();
    injury.mend().run();
    lab.heal();
    long healedAt = System.nanoTime();
    note("mended: " + injury.what());
    lab.console().say("mended: " + injury.what());
    if (one.busyMillis > 0) {
      awaitWriters(COMEBACK_LIMIT, ANYBODY, healedAt);
      long back = timed("backMs", healedAt);
      if (back > one.busyMillis) {
        trouble("writable only %d ms after all processes were up".formatted(back));
      }
    }
    if (!injury.severed().isEmpty()) {
      caughtUp("ledgerCaughtUpMs", healedAt, Gauges::fresh);
      caughtUp("peersHeardMs", healedAt, g -> g.peersHeard() == lab.sites().size() - 1);
    }
    awaitWriters(COMEBACK_LIMIT, ANYBODY, mendedAt);
  }

  /** Of the slowest of the sites. */
  private void caughtUp(String figure, long since, Predicate<Gauges> condition) {
    BooleanSupplier all = () -> injury.severed().stream().allMatch(s -> lab.says(s, condition));
    boolean done = Deadline.await(Duration.ofSeconds(30), Duration.ofMillis(50), all);
    long millis = Deadline.millisSince(since);
    figures.put(figure, done ? OptionalLong.of(millis) : OptionalLong.empty());
    // A process that was frozen has more to do than to hear of the others.
    if (!injury.what().startsWith("freeze") && (!done || millis > CAUGHT_UP_MILLIS)) {
      trouble("%s: %d after the heal, allowed are %d".formatted(figure, millis, CAUGHT_UP_MILLIS));
    }
  }

  /** No client may notice it: no failed write, and the same server all the time. */
  private void unnoticed(long at) {
    long wanted = epoch + (one.has(Trait.NEXT_EPOCH) ? 1 : 0);
    Deadline.await(COMEBACK_LIMIT, LOOK, () -> newest(Gauges::epoch) >= wanted);
    List<Writer.Failed> failed = load.failedSince(at);
    if (!failed.isEmpty()) {
      trouble(failed.size() + " writes failed, the first: " + failed.getFirst().why());
    }
    if (newest(Gauges::epoch) != wanted) {
      trouble("the epoch is %d, not %d".formatted(newest(Gauges::epoch), wanted));
    }
    Optional<Place> now = load.writable();
    if (!now.equals(Optional.of(before))) {
      trouble("the role moved to " + now.map(Place::label).orElse("nobody"));
    }
  }

  private long newest(Function<Gauges, Long> figure) {
    return lab.sites().stream()
        .map(s -> lab.gauges(s).map(figure).orElse(0L))
        .reduce(0L, Math::max);
  }

  private String state(Place place) {
    return load.ask(place, Look::binlogState).orElse("");
  }

  @Override
  protected void awaitStep() {
    if (lab instanceof Lab own && own.several()) {
      new Rejoins(own).untilAllAlike(this);
    } else {
      // Nobody waits for a server that may keep writes which nobody acknowledged.
      boolean mayDiverge = !one.has(Trait.MENDED_BY_WAITING) && !holderStays();
      if (!Deadline.await(
          STEP_LIMIT, LOOK, () -> load.inStep() || (mayDiverge && lab.diverged()))) {
        trouble("the sites did not get in step again: " + load.complaint());
      }
      note("in step again");
    }
  }

  private boolean holderStays() {
    return then == Then.STAYS || then == Then.UNNOTICED;
  }

  @Override
  protected Expectation expectation() {
    boolean moves = then.moves();
    long millis = pair && one.withinMillis == Cases.LEASE ? Cases.PAIR : one.withinMillis;
    var within = Optional.of(Duration.ofMillis(millis)).filter(Duration::isPositive);
    OptionalInt changes = one.then == Then.AS_HIT ? OptionalInt.of(moves ? 1 : 0) : one.changes;
    boolean flagsCount = !one.has(Trait.STOPPED);
    return new Expectation(
        moves, within.filter(_ -> moves), fencedFrom, changes, holderStays(), flagsCount);
  }

  @Override
  protected void report(History history, Findings findings) {
    Takeover takeover = Takeover.measure(history, mendedAt);
    words.put("did", did(takeover));
    if (then.moves() || findings.roleChanges() % 2 == 1) {
      figures.put(NEW_ACTIVE, findings.newActiveMs());
      figures.put("dnsChangeMs", findings.dnsChangeMs());
      figures.put("byNameMs", takeover.byNameMs());
      figures.put("byNameAllMs", takeover.byNameAllMs());
      figures.put("lastWriteMs", takeover.lastWriteMs());
      figures.put("readOnlyMs", takeover.readOnlyMs());
      figures.put("fencedMs", takeover.fencedMs());
      if (one.has(Trait.STOPPED)) {
        figures.put("returnedReadOnlyMs", takeover.returnedReadOnlyMs());
      }
      if (one.has(Trait.DEAD_MAN)) {
        takeover.over(Cases.DEAD_MAN).forEach(this::trouble);
      }
    }
    figures.put("outageMs", findings.outageMs());
    long pause = WritePause.longest(history.probes(), history.faultAt(), mendedAt) / 1_000_000;
    figures.put(PAUSE, OptionalLong.of(pause));
    if (one.pauseMillis > 0 && pause > one.pauseMillis) {
      trouble("no server took writes for %d ms, allowed are %d".formatted(pause, one.pauseMillis));
    }
    // After one that was rolled back the server is ahead of the other by right.
    if (one.has(Trait.ORDERLY) && findings.roleChanges() > 0) {
      List<String> errant = ErrantGtids.find(begin, state(before), state(other));
      if (!errant.isEmpty()) {
        trouble("%s has errant transactions: %s".formatted(before.label(), errant));
      }
    }
  }

  /** What MPP changed, by the ledger's own numbers and by what the servers say. */
  private String did(Takeover takeover) {
    List<String> all = new ArrayList<>();
    boolean claimed = newest(Gauges::epoch) > epoch;
    Optional<String> now = load.writable().map(Place::label);
    if (!now.equals(Optional.of(before.label())) && (claimed || now.isPresent())) {
      all.add("the role: " + before.label() + " to " + now.orElse("nobody"));
    } else if (claimed) {
      all.add("the same site in a new epoch");
    } else if (takeover.readOnlyMs().isPresent()) {
      all.add("the ACTIVE fenced, and opened again");
    }
    if (givenUp) {
      all.add("standby given up");
    }
    long elections = newest(Gauges::term) - term;
    if (elections > 0) {
      all.add("elections: " + elections);
    }
    return all.isEmpty() ? "no change" : String.join(", ", all);
  }
}
