package dev.mpp.core.site;

import dev.mpp.core.event.PoolVerdict;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.CheckpointView;
import dev.mpp.core.model.State;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.CheckpointState;
import dev.mpp.core.reach.ReachAssessment;
import dev.mpp.core.reach.ReachAssessment.Level;
import dev.mpp.core.reach.ReachRule;
import dev.mpp.core.reach.ReachRule.Judged;
import dev.mpp.core.reach.Verdict;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The site's checkpoints, what they say together, and the pool STATUS that follows. */
public final class CheckpointBoard {
  static final long NEVER = Long.MIN_VALUE;

  /** A configured checkpoint: {@code class:method:target:profile}, its class and its ladder. */
  public record Spec(String text, CheckpointClass kind, Ladder ladder) {
    public static Spec of(CheckpointSpec configured) {
      return new Spec(configured.toString(), configured.kind(), configured.profile().ladder());
    }
  }

  private static final class Entry {
    Spec spec;
    CheckpointState state = CheckpointState.INITIAL;
    long wallMillis;
    long seenAt = NEVER;
    long failedProbeStartNanos = NEVER;
    long successes;

    Entry(Spec spec) {
      this.spec = spec;
    }

    CheckpointView view() {
      return new CheckpointView(
          spec.text(),
          spec.kind(),
          state.req(),
          state.status(),
          wallMillis,
          state.message(),
          successes);
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /** Judged with the present results; asked after every event, and results come seldom. */
  private final Map<Question, PoolVerdict> verdicts = new HashMap<>();

  /** By configured reach; cleared by every result that may change an assessment. */
  private final Map<Reach, ReachAssessment> assessments = new EnumMap<>(Reach.class);

  /** Has an entry for each reach whose checkpoints have all failed their latest probe. */
  private final Map<Reach, ReachComparison> comparisons = new EnumMap<>(Reach.class);

  private ReachRule rule;

  private record Question(boolean classic, Reach required, boolean cutOff, boolean unreachable) {}

  /**
   * @param votes whether a majority decides between sites (quorum mode)
   */
  public CheckpointBoard(List<Spec> specs, boolean votes) {
    rule = new ReachRule(List.of(), votes);
    use(specs);
  }

  /** Other checkpoints from now on; those that stay keep what was found. */
  void use(List<Spec> specs) {
    Map<String, Entry> before = new HashMap<>(entries);
    entries.clear();
    for (Spec s : specs) {
      Entry e = before.getOrDefault(s.text(), new Entry(s));
      e.spec = s;
      entries.put(s.text(), e);
    }
    judge();
  }

  /** Returns whether a verdict may be another one now: most results say what the last one did. */
  boolean result(SiteEvent.CheckpointResult r) {
    ReachRule before = rule;
    @Nullable Entry e = entries.get(r.spec());
    if (e != null) {
      e.state = e.state.step(new Verdict(r.ok(), r.message(), 0), e.spec.ladder());
      e.wallMillis = r.wallMillis();
      if (r.ok()) {
        e.seenAt = r.startedAt();
        e.successes++;
      } else {
        e.failedProbeStartNanos = r.startedAt();
        e.successes = 0;
      }
      judge();
    }
    return !rule.equals(before);
  }

  /**
   * When the latest run began that shows the reach which the service demands of a site whose peer
   * is silent; {@link #NEVER} if none did, {@link Long#MAX_VALUE} if it demands none.
   */
  long seenAt(SiteSettings.Service service) {
    if (service.classicPolicy() || service.requireReach() == Reach.NONE) {
      return Long.MAX_VALUE;
    }
    long at = NEVER;
    for (Entry e : entries.values()) {
      if (!e.state.failed() && ReachRule.of(e.spec.kind()).sufficientFor(service.requireReach())) {
        at = Math.max(at, e.seenAt);
      }
    }
    return at;
  }

  /** Whether checkpoints are the only evidence between two sites. */
  boolean pair() {
    return !rule.votes();
  }

  private void judge() {
    List<Judged> all =
        entries.values().stream().map(e -> new Judged(e.spec.kind(), e.state.failed())).toList();
    rule = new ReachRule(all, rule.votes());
    verdicts.clear();
    assessments.clear();
    for (CheckpointClass kind : CheckpointClass.values()) {
      Reach reach = ReachRule.of(kind);
      if (proving(reach).findAny().isPresent() && proving(reach).allMatch(e -> e.state.req() > 0)) {
        comparisons.computeIfAbsent(reach, ReachComparison::new);
      } else {
        comparisons.remove(reach);
      }
    }
  }

  private Stream<Entry> proving(Reach reach) {
    return entries.values().stream().filter(e -> ReachRule.of(e.spec.kind()).sufficientFor(reach));
  }

  /** Compares a peer's newest checkpoint results with the local failures, if there are any. */
  void recordPeerView(SiteView view, long nowNanos) {
    for (ReachComparison comparison : comparisons.values()) {
      comparison.recordPeerView(view, nowNanos);
      assessments.clear();
    }
  }

  /** Assesses whether the clients of a service can reach this site, whether or not peers can. */
  ReachAssessment assess(SiteSettings.Service service) {
    return service.classicPolicy() || service.requireReach() == Reach.NONE
        ? ReachAssessment.SUFFICIENT
        : assessments.computeIfAbsent(service.requireReach(), this::assess);
  }

  private ReachAssessment assess(Reach configured) {
    Reach required = rule.provable(configured);
    if (proving(required).anyMatch(e -> e.successes > 0)
        || proving(required).noneMatch(e -> e.state.req() > 0)) {
      return ReachAssessment.SUFFICIENT;
    }
    ReachComparison comparison = comparisons.get(required);
    if (comparison == null || rule.reach().sufficientFor(required)) {
      return new ReachAssessment(Level.FAILING, summarize(required), Set.of());
    }
    long failedAt = proving(required).mapToLong(e -> e.failedProbeStartNanos).min().orElseThrow();
    return new ReachAssessment(
        Level.INSUFFICIENT, summarize(required), comparison.connectedSites(failedAt));
  }

  /** Describes the checkpoint classes from the outside in, up to the first class that answers. */
  private String summarize(Reach required) {
    StringJoiner summary = new StringJoiner(", ");
    for (CheckpointClass kind :
        List.of(CheckpointClass.EXTERNAL, CheckpointClass.EDGE, CheckpointClass.INTERNAL)) {
      List<Entry> all = entries.values().stream().filter(e -> e.spec.kind() == kind).toList();
      if (all.isEmpty()) {
        continue;
      }
      long failed = all.stream().filter(e -> e.state.req() > 0).count();
      String target = kind == CheckpointClass.EDGE ? "edge router" : "internal network";
      if (ReachRule.of(kind).sufficientFor(required)) {
        summary.add(
            "%d of %d %s checkpoints failed"
                .formatted(failed, all.size(), kind.name().toLowerCase(Locale.ROOT)));
      } else if (failed == all.size()) {
        summary.add(target + " unreachable");
      } else {
        return summary.add(target + " reachable").toString();
      }
    }
    return summary.toString();
  }

  Reach reach() {
    return rule.reach();
  }

  List<CheckpointView> views() {
    return entries.values().stream().map(Entry::view).toList();
  }

  PoolVerdict verdict(SiteSettings.Service service, PoolState pool, boolean cutOff) {
    if (!cutOff && !service.classicPolicy()) {
      return PoolVerdict.OK; // the rule's first row; asked for every service after every event
    }
    boolean unreachable =
        pool.first(n -> n.state() == State.FAILED_OFFLINE || n.missing()).isPresent();
    return verdicts.computeIfAbsent(
        new Question(service.classicPolicy(), service.requireReach(), cutOff, unreachable),
        this::verdict);
  }

  private PoolVerdict verdict(Question q) {
    return rule.failure(q.classic(), q.required(), q.cutOff(), q.unreachable())
        .map(why -> new PoolVerdict(false, why))
        .orElse(PoolVerdict.OK);
  }
}
