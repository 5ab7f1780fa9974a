package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.Findings;
import dev.mpp.chaos.check.History;
import dev.mpp.chaos.check.Judge;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Trouble;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run, from a deployment that is whole to its judgement: who extends this says what is done
 * ({@link #play}) and what must come of it ({@link #expectation}).
 */
public abstract class Trial implements AutoCloseable {
  static final Duration LOOK = Duration.ofMillis(250);

  /** MariaDB looks once a minute whether a full disk has space again. */
  private static final Duration STEP_LIMIT = Duration.ofMinutes(3);

  /** Each writer writes every 30 ms, and on a busy machine less often. */
  private static final long JUST_NOW = 500_000_000L;

  protected final Scene scene;
  protected final Deployment lab;
  protected final Load load;

  /** The server that was ACTIVE at the beginning. */
  protected final Place before;

  /** The one that takes over, or would. */
  protected Place other;

  public final Timeline timeline;

  /** Of the report. */
  public final Map<String, String> words = new LinkedHashMap<>();

  public final Map<String, OptionalLong> figures = new LinkedHashMap<>();

  /** In the end every server was seen to have the same rows: none needs a repair. */
  boolean alike;

  private Run.Repairs repairs = Run.Repairs.NONE;
  private final String label;
  private final List<String> troubles = new ArrayList<>();

  /**
   * @param label in the name of the folder with a failed run's evidence
   */
  protected Trial(Scene scene, String label) {
    this.scene = scene;
    this.lab = scene.lab();
    this.load = scene.load();
    Place first = load.place(scene.active());
    this.before = load.writable().filter(p -> p.site().equals(first.site())).orElse(first);
    this.other = load.place(scene.standby());
    this.timeline = new Timeline(lab.console());
    this.label = label;
  }

  /**
   * Breaks something, waits for what must come of it, and mends it. The judge counts from {@link
   * Timeline#zero} on.
   *
   * @throws RuntimeException when it cannot go on; that fails the run, which is judged all the same
   */
  protected abstract void play();

  /** Asked when it has been played. By default any server may have the role. */
  protected Expectation expectation() {
    return new Expectation(
        false, Optional.empty(), Optional.empty(), OptionalInt.empty(), false, true);
  }

  /** Adds to the words and figures; {@link #trouble} still fails the run. */
  protected void report(History history, Findings findings) {}

  /** Whether a server may keep writes that nobody acknowledged: nobody waits for that one. */
  protected boolean mayDiverge() {
    return true;
  }

  /** Something comes at any instant up to this one, to meet every phase of polls and renewals. */
  protected Duration anyPhase() {
    return Duration.ofMillis(1_500);
  }

  /** For subclasses that have started something. */
  @Override
  public void close() {}

  final Run run() {
    Random random = new Random(scene.seed());
    Deadline.pause(Duration.ofMillis(random.nextLong(anyPhase().toMillis() + 1)));
    boolean played = succeeds(this::play);
    // Also what the script could not mend because it broke off.
    boolean healed = succeeds(lab::heal);
    lab.ended().ifPresent(this::trouble);
    Expectation expected = expectation();
    Set<Row> present = rows(expected.takeover() ? other : before);
    if (played && healed) {
      boolean unused = succeeds(this::awaitStep);
    }
    History history = history(expected, present);
    Findings findings = Judge.judge(history, expected);
    report(history, findings);
    OptionalLong pooled = load.pooledMillis(timeline.begun());
    if (pooled.isPresent()) {
      figures.put(Run.POOLED, pooled);
    }
    Run run = new Run(scene.seed(), words, figures, findings, repairs, true).with(troubles);
    lab.console().plain(timeline.text());
    if (!run.findings().passed()) {
      String name = "%s-%d-seed%d".formatted(label, load.run(), scene.seed());
      Path kept = lab.folder().resolve("evidence").resolve(name);
      String summary = run.text() + "\n" + String.join("\n", run.findings().violations());
      timeline.keep(kept, lab.folder(), lab.logs(), summary, history);
      lab.console().say("FAILED: " + run.findings().violations() + "; evidence in " + kept);
      kept(kept);
    }
    return run;
  }

  private boolean succeeds(Runnable step) {
    try {
      step.run();
      return true;
    } catch (RuntimeException e) {
      trouble(Runner.message(e));
      return false;
    }
  }

  /** Something that the script itself saw go wrong; it fails the run. */
  public final void trouble(String what) {
    troubles.add(what);
  }

  protected final boolean untroubled() {
    return troubles.isEmpty();
  }

  /** When the former ACTIVE was last seen open, or this instant. */
  public final long lastOpen(long at) {
    return load.flag(before).attempts().stream()
        .filter(look -> look.outcome() == Attempt.Outcome.ACCEPTED)
        .mapToLong(Attempt::sent)
        .reduce(at, Math::max);
  }

  /** A server of these takes writes, and every writer has got on since. */
  protected final boolean served(Duration limit, Predicate<Place> by, long since) {
    return Deadline.await(
        limit,
        () ->
            load.writable().filter(by).isPresent()
                && load.allAckedSince(Math.max(since, System.nanoTime() - JUST_NOW)));
  }

  /**
   * Ends the writers. Returns every row of theirs that the ACTIVE has then, or this server without
   * one. When that cannot be read, the run fails, and no row counts as lost.
   */
  protected Set<Row> rows(Place otherwise) {
    load.stopWriters();
    try {
      return load.rows(load.writable().orElse(otherwise));
    } catch (UncheckedIOException e) {
      trouble("whether rows are missing is not known, they cannot be read: " + e.getMessage());
      return Stream.concat(load.acks().stream(), load.localAcks().stream())
          .map(Ack::row)
          .collect(Collectors.toUnmodifiableSet());
    }
  }

  /** Waits until the other site has all that the ACTIVE has. */
  protected void awaitStep() {
    if (!Deadline.await(
        STEP_LIMIT,
        LOOK,
        () -> load.active().filter(load::inSync).isPresent() || (mayDiverge() && lab.diverged()))) {
      trouble("the sites did not get in step again: " + load.complaint());
    }
    timeline.add("in step again");
  }

  /**
   * The same with an operator who does what the status tells him, until every server follows. Then
   * all of them must have the same rows, and none may have needed a copy.
   */
  final void awaitAllAlike(Rejoins operator) {
    boolean inStep =
        Deadline.await(
            STEP_LIMIT,
            LOOK,
            () -> {
              operator.look();
              repairs = operator.done();
              return load.active().filter(load::inSync).isPresent();
            });
    if (repairs.copied() > 0) {
      trouble(repairs.copied() + " of the servers needed a new copy of the data");
    }
    if (!inStep) {
      throw new Trouble("the servers did not get in step again: " + load.complaint(), "");
    }
    timeline.add("in step again");
    Map<String, Set<Row>> rows = new TreeMap<>();
    lab.stage().servers().forEach(server -> rows.put(server.address(), load.rows(server)));
    alike = Set.copyOf(rows.values()).size() == 1;
    if (!alike) {
      rows.forEach((server, has) -> trouble("rows differ: " + server + " has " + has.size()));
    }
  }

  /** What the clients saw, for the judge. */
  protected History history(Expectation expected, Set<Row> present) {
    return new History(
        timeline.begun(),
        before.address(),
        other.address(),
        load.acks(),
        load.localAcks(),
        load.watched(),
        load.sightings(Optional.of(lab.named(other.site())).filter(site -> expected.takeover())),
        present);
  }

  /** For what else there is to keep of a failed run. */
  protected void kept(Path folder) {}
}
