package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.Findings;
import dev.mpp.chaos.check.History;
import dev.mpp.chaos.check.Judge;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.check.Sighting;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run, from a deployment that is whole to its judgement: who extends this says what is done
 * ({@link #play}) and what must come of it ({@link #expectation}).
 */
public abstract class Trial implements AutoCloseable {
  static final Duration LOOK = Duration.ofMillis(250);

  /** MariaDB looks once a minute whether a full disk has space again. */
  static final Duration STEP_LIMIT = Duration.ofMinutes(3);

  protected final Scene scene;
  protected final Deployment lab;
  protected final Load load;

  /** The server that was ACTIVE at the beginning. */
  protected final Place before;

  /** The one that takes over, or would. */
  protected Place other;

  /** Of the report. */
  public final Map<String, String> words = new LinkedHashMap<>();

  public final Map<String, OptionalLong> figures = new LinkedHashMap<>();

  /** Who else looks at it; they are closed with it. */
  final List<Observer> observers = new ArrayList<>();

  /** In the end every server was seen to have the same rows: none needs a repair. */
  boolean alike;

  Run.Repairs repairs = Run.Repairs.NONE;

  /** The instant of the fault. */
  long faultAt = System.nanoTime();

  private final String label;
  private final List<String> troubles = new ArrayList<>();
  private final List<Event> timeline = new ArrayList<>();

  private record Event(long at, String what) {}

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
    this.label = label;
  }

  /**
   * Breaks something, waits for what must come of it, and mends it. The judge counts from {@link
   * #zero} on.
   *
   * @throws RuntimeException when it cannot go on; that fails the run, which is judged all the same
   */
  protected abstract void play();

  /** Waits until the other servers have all that the ACTIVE has. */
  protected abstract void awaitStep();

  /** Asked when it has been played. By default any server may have the role. */
  protected Expectation expectation() {
    return new Expectation(false, Optional.empty(), Optional.empty());
  }

  /** Adds to the words and figures; {@link #trouble} still fails the run. */
  protected void report(History history, Findings findings) {}

  /** Something comes at any instant up to this one, to meet every phase of polls and renewals. */
  protected Duration anyPhase() {
    return Duration.ofMillis(1_500);
  }

  @Override
  public void close() {
    observers.forEach(Observer::close);
  }

  final Run run() {
    Random random = new Random(scene.seed());
    Deadline.pause(Duration.ofMillis(random.nextLong(anyPhase().toMillis() + 1)));
    boolean played = succeeds(this::play);
    // Also what the script could not mend because it broke off.
    boolean healed = succeeds(lab::heal);
    lab.ended().ifPresent(this::trouble);
    Expectation expected = expectation();
    load.stopWriters();
    Set<Row> present = rows(expected.takeover() ? other : before);
    if (played && healed) {
      succeeds(this::awaitStep);
    }
    Optional<Site> asked = Optional.of(lab.named(other.site())).filter(_ -> expected.takeover());
    History history = history(load.sightings(asked), present);
    Findings findings = Judge.judge(history, expected);
    report(history, findings);
    observers.forEach(observer -> observer.judge(this, history));
    load.pooledMillis(faultAt).ifPresent(ms -> figures.put(Run.POOLED, OptionalLong.of(ms)));
    Run run = new Run(scene.seed(), words, figures, findings, repairs, true).with(troubles);
    lab.console().plain(timeline());
    if (!run.findings().passed()) {
      keep(run, history);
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

  /** The fault is now: times are counted from here. Returns the instant. */
  final long zero(String what) {
    faultAt = System.nanoTime();
    note(faultAt, what);
    return faultAt;
  }

  /** For the timeline: it has happened just now. */
  final void note(String what) {
    note(System.nanoTime(), what);
  }

  final void note(long at, String what) {
    timeline.add(new Event(at, what));
  }

  /** The milliseconds since then become a figure. */
  final long timed(String figure, long since) {
    long millis = Deadline.millisSince(since);
    figures.put(figure, OptionalLong.of(millis));
    return millis;
  }

  /** When the former ACTIVE was last seen open, or this instant. */
  public final long lastOpen(long at) {
    return load.flag(before).attempts().stream()
        .filter(Attempt::accepted)
        .mapToLong(Attempt::sent)
        .reduce(at, Math::max);
  }

  /**
   * Every row of the writers, who have ended, that the ACTIVE has, or this server without one. When
   * that cannot be read, the run fails, and no row counts as lost.
   */
  protected Set<Row> rows(Place otherwise) {
    try {
      return load.rows(load.writable().orElse(otherwise));
    } catch (Trouble e) {
      trouble("whether rows are missing is not known, they cannot be read: " + e.getMessage());
      return Stream.concat(load.acks().stream(), load.localAcks().stream())
          .map(Ack::row)
          .collect(Collectors.toSet());
    }
  }

  /** What the clients saw, for the judge. */
  protected History history(List<Sighting> dns, Set<Row> present) {
    String from = before.address();
    return new History(
        faultAt,
        from,
        other.address(),
        load.acks(),
        load.localAcks(),
        load.watched(),
        dns,
        present);
  }

  private String timeline() {
    return timeline.stream()
        .sorted(Comparator.comparingLong(Event::at))
        .map(event -> "%10s ms  %s%n".formatted(at(event.at), event.what))
        .collect(Collectors.joining());
  }

  /** Of a run that failed: the logs in a folder, with its timeline and history beside them. */
  private void keep(Run run, History history) {
    String name = "%s-%d-seed%d".formatted(label, load.run(), scene.seed());
    Path kept = lab.folder().resolve("evidence").resolve(name);
    String summary = run.text() + "\n" + String.join("\n", run.findings().violations());
    Folder.write(kept.resolve("summary.txt"), summary + "\n\n" + timeline());
    StringBuilder text = new StringBuilder("milliseconds from the fault\n");
    history.probes().forEach(probe -> text.append(attempt("probe", probe)));
    history.servers().forEach(s -> s.flags().forEach(look -> text.append(attempt("flag", look))));
    for (Ack ack : history.allAcks()) {
      String lost = history.present().contains(ack.row()) ? "" : " LOST";
      String row = "writer %d row %d%s".formatted(ack.row().writer(), ack.row().seq(), lost);
      text.append("ack %s %s %s %s%n".formatted(ack.server(), at(ack.sent()), at(ack.done()), row));
    }
    for (Sighting seen : history.sightings()) {
      text.append("dns %s %s %s%n".formatted(seen.responder(), at(seen.at()), seen.answer()));
    }
    Folder.write(kept.resolve("history.txt"), text.toString());
    for (Path log : lab.logs()) {
      Path copy = kept.resolve(lab.folder().relativize(log).toString().replace('/', '-'));
      Io.quietly(() -> Files.copy(log, copy));
    }
    lab.console().say("FAILED: " + run.findings().violations() + "; evidence in " + kept);
    observers.forEach(observer -> observer.keep(kept));
  }

  private String attempt(String kind, Attempt a) {
    return "%s %s %s %s %s%n".formatted(kind, a.server(), at(a.sent()), at(a.done()), a.outcome());
  }

  /** In milliseconds from the fault. */
  private String at(long instant) {
    return String.format(Locale.ROOT, "%.1f", (instant - faultAt) / 1e6);
  }
}
