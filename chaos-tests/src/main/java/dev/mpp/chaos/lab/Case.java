package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.lab.Report.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * One thing that is done to a deployment, and what must hold then. In every case: never two
 * writable servers, no acknowledged row lost, everything in step again in the end. Made once, in
 * the list of {@link Cases}, by words that each say what else must hold.
 */
public final class Case {
  /** What must come of the role. */
  enum Then {
    /** The other data site takes it. */
    TAKEOVER("the other site takes writes", true),
    /** Another server of the same site takes it. */
    NEIGHBOUR("its neighbour takes writes", true),
    /** The ACTIVE keeps it, and is never read-only. */
    STAYS("the ACTIVE never fences, no role change"),
    /** The ACTIVE keeps it. */
    KEPT("the role stays"),
    /** As TAKEOVER when the ACTIVE was hit, as STAYS otherwise. */
    AS_HIT("the ACTIVE never fences unless it is the one that is hit"),
    /** No failed write, and the same server all the time. */
    UNNOTICED("no write fails, and the role stays"),
    /** Some server is writable in the end. */
    ANY("somebody takes writes in the end");

    private final String text;

    /** Whether another server has to take writes before anything is mended. */
    final boolean moves;

    Then(String text) {
      this(text, false);
    }

    Then(String text, boolean moves) {
      this.text = text;
      this.moves = moves;
    }
  }

  final String label;
  final String text;
  final Function<Scene, Injury> injury;
  final List<Target> targets = new ArrayList<>();
  Then then = Then.ANY;
  Duration lasts = Duration.ZERO;
  long withinMillis;
  long pauseMillis;
  long busyMillis;
  OptionalInt changes = OptionalInt.empty();
  Optional<Pattern> told = Optional.empty();
  boolean deadMan;
  boolean stopped;
  boolean otherLeader;
  boolean flaps;
  boolean waits;
  boolean orderly;
  boolean standby;
  boolean tooMany;

  /**
   * @param label of the command line
   * @param text what is done
   */
  public Case(String label, String text, Function<Scene, Injury> injury) {
    this.label = label;
    this.text = text;
    this.injury = injury;
  }

  /**
   * The other site takes the role.
   *
   * @param millis at most until it takes writes; 0: not judged
   */
  Case takeover(long millis) {
    then = Then.TAKEOVER;
    withinMillis = millis;
    changes = OptionalInt.of(1);
    return this;
  }

  /**
   * Another server of the ACTIVE site takes the role.
   *
   * @param millis at most until it takes writes; 0: not judged
   */
  Case neighbour(long millis) {
    then = Then.NEIGHBOUR;
    withinMillis = millis;
    changes = OptionalInt.of(1);
    return this;
  }

  /** The ACTIVE notices nothing for so long. */
  Case stays(int seconds) {
    then = Then.STAYS;
    return lasts(seconds).changes(0);
  }

  Case kept() {
    then = Then.KEPT;
    return changes(0);
  }

  Case asHit(int seconds) {
    then = Then.AS_HIT;
    withinMillis = Cases.LEASE;
    return lasts(seconds);
  }

  Case unnoticed() {
    then = Then.UNNOTICED;
    return lasts(10).changes(0);
  }

  public Case lasts(int seconds) {
    lasts = Duration.ofSeconds(seconds);
    return this;
  }

  /** The role changes so often at most. */
  Case changes(int most) {
    changes = OptionalInt.of(most);
    return this;
  }

  /** Operators are told of the server, at its site, in these words. */
  Case told(String words) {
    told = Optional.of(Pattern.compile(words));
    return this;
  }

  /** It may be one loss too many: then every site has to say which server is to be started. */
  Case tooMany() {
    tooMany = true;
    return this;
  }

  /** It is the standby's server that fails. */
  Case atStandby() {
    standby = true;
    return this;
  }

  /** MPP cannot fence: the old server's dead-man has its budget. */
  Case deadMan() {
    deadMan = true;
    return this;
  }

  /** A server that was stopped by a signal is writable by its flag when it goes on. */
  Case stopped() {
    stopped = true;
    return this;
  }

  /** First another member than the ACTIVE's is made the leader. */
  Case otherLeader() {
    otherLeader = true;
    return this;
  }

  /** It comes and goes, 2 s each. */
  Case flaps() {
    flaps = true;
    return this;
  }

  /** A standby that is behind is mended by waiting. */
  Case mendedByWaiting() {
    waits = true;
    return this;
  }

  /** Nothing may be left at the former ACTIVE that the new one lacks. */
  Case orderly() {
    orderly = true;
    return this;
  }

  /** No longer without an accepted write. */
  Case pause(long millis) {
    pauseMillis = millis;
    return this;
  }

  /** It is mended on a machine with much else to do; so long after that somebody takes writes. */
  Case busy(long millis) {
    busyMillis = millis;
    return this;
  }

  /** Bounds of a figure over all runs of a campaign. */
  Case target(String figure, long median, long p99) {
    targets.add(new Target(figure, median, p99));
    return this;
  }

  public String label() {
    return label;
  }

  public String text() {
    return text;
  }

  /** What must come of it, for people. */
  public String expects() {
    StringBuilder all = new StringBuilder(then.text);
    if (withinMillis > 0) {
      all.append(" within %.1f s".formatted(withinMillis / 1e3));
    }
    if (deadMan) {
      all.append("; the old one is fenced within its dead-man's %d ms".formatted(Cases.DEAD_MAN));
    }
    if (pauseMillis > 0) {
      all.append("; writes pause for %d ms at most".formatted(pauseMillis));
    }
    if (tooMany) {
      all.append("; until then the status says which server to start");
    }
    told.ifPresent(words -> all.append("; operators are told: ").append(words));
    targets.forEach(target -> all.append("; ").append(target.text()));
    return all.toString();
  }

  /** The ACTIVE site cannot renew its lease from the fault on, nor give the role up. */
  public boolean endsLease() {
    return withinMillis == Cases.LEASE && targets.isEmpty() && then == Then.TAKEOVER;
  }

  Injury injury(Scene scene) {
    return injury.apply(scene);
  }

  Then then(Scene scene, Injury made) {
    return then != Then.AS_HIT
        ? then
        : made.severed().contains(scene.active()) ? Then.TAKEOVER : Then.STAYS;
  }

  /**
   * @param fencedFrom the old ACTIVE must refuse from then on
   */
  Expectation expectation(Then now, Optional<Long> fencedFrom) {
    boolean takeover = now.moves;
    return new Expectation(
        takeover,
        takeover && withinMillis > 0
            ? Optional.of(Duration.ofMillis(withinMillis))
            : Optional.empty(),
        fencedFrom,
        then == Then.AS_HIT ? OptionalInt.of(takeover ? 1 : 0) : changes,
        now == Then.STAYS || now == Then.UNNOTICED,
        !stopped);
  }

  /** Operators have to be told: of the server of which site, in which words. */
  Optional<Observer> operators(Scene scene) {
    Site victim = standby ? scene.standby() : scene.active();
    return told.map(words -> new Operators(scene, words, victim));
  }
}
