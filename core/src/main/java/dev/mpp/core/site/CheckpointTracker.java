package dev.mpp.core.site;

import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.CheckpointView;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.reachability.CheckpointState;
import dev.mpp.core.reachability.ReachAssessment;
import dev.mpp.core.reachability.ReachAssessment.Level;
import dev.mpp.core.reachability.ReachRule;
import dev.mpp.core.reachability.ReachRule.CheckpointStatus;
import dev.mpp.core.settings.SiteSettings;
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

/**
 * Tracks the site's checkpoint results and derives its reach and the resulting pool health.
 * Event-loop thread only.
 */
public final class CheckpointTracker {
  static final long NEVER = Long.MIN_VALUE;

  /**
   * A configured checkpoint: its {@code class:method:target:profile} text, class and failure
   * thresholds.
   */
  public record Spec(String text, CheckpointClass kind, FailureThresholds thresholds) {
    public static Spec of(CheckpointSpec configured) {
      return new Spec(configured.toString(), configured.kind(), configured.profile().thresholds());
    }
  }

  private static final class Entry {
    Spec spec;
    CheckpointState state = CheckpointState.INITIAL;
    long wallMillis;
    long successfulProbeStartNanos = NEVER;
    long failedProbeStartNanos = NEVER;
    long successes;

    /**
     * The start of the second consecutive failed probe, when the first had failed or was overdue.
     * The start of the first would be too early: the target may have stopped while answering it.
     */
    long failingSinceNanos = Long.MAX_VALUE;

    Entry(Spec spec) {
      this.spec = spec;
    }

    /** Returns the start of the probe with the latest result, or {@link #NEVER}. */
    long latestProbeStartNanos() {
      return Math.max(successfulProbeStartNanos, failedProbeStartNanos);
    }

    CheckpointView view(long nowNanos) {
      return new CheckpointView(
          spec.text(),
          spec.kind(),
          state.consecutiveFailures(),
          state.status(),
          wallMillis,
          state.message(),
          successes,
          successes == 0 ? 0 : (nowNanos - successfulProbeStartNanos) / 1_000_000 + 1);
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /**
   * Cached until the next result, because pool health is needed after every event and results are
   * rare.
   */
  private final Map<HealthKey, PoolHealth> healthCache = new HashMap<>();

  /** By configured reach; cleared by every result that may change an assessment. */
  private final Map<Reach, ReachAssessment> assessments = new EnumMap<>(Reach.class);

  private final ReachComparison comparison = new ReachComparison();

  private ReachRule rule;

  private record HealthKey(
      boolean classic, Reach required, boolean disconnected, boolean serverUnreachable) {}

  /**
   * Creates a tracker without results.
   *
   * @param quorumDecides false in pair mode, where checkpoints are the only evidence
   */
  public CheckpointTracker(List<Spec> specs, boolean quorumDecides) {
    rule = new ReachRule(List.of(), quorumDecides);
    setCheckpoints(specs);
  }

  /** Replaces the configured checkpoints. Those that remain keep their state. */
  void setCheckpoints(List<Spec> specs) {
    Map<String, Entry> before = new HashMap<>(entries);
    entries.clear();
    for (Spec spec : specs) {
      Entry entry = before.getOrDefault(spec.text(), new Entry(spec));
      entry.spec = spec;
      entries.put(spec.text(), entry);
    }
    recompute();
  }

  /**
   * Records a probe result and returns whether it may change a decision: a checkpoint entered or
   * left FAIL, or a further failure at an isolated site may complete the evidence of R22.
   */
  boolean recordResult(SiteEvent.CheckpointResult result) {
    ReachRule before = rule;
    boolean wasIsolated =
        assessments.values().stream()
            .anyMatch(assessment -> assessment.level() == Level.INSUFFICIENT);
    @Nullable Entry entry = entries.get(result.spec());
    if (entry != null) {
      entry.state =
          entry.state.afterProbe(
              new CheckpointProbeResult(result.ok(), result.message(), 0), entry.spec.thresholds());
      entry.wallMillis = result.wallMillis();
      if (result.ok()) {
        entry.successfulProbeStartNanos = result.startedAtNanos();
        entry.successes++;
        entry.failingSinceNanos = Long.MAX_VALUE;
      } else {
        entry.failedProbeStartNanos = result.startedAtNanos();
        entry.successes = 0;
        if (entry.state.consecutiveFailures() == 2) {
          entry.failingSinceNanos = result.startedAtNanos();
        }
      }
      recompute();
    }
    return !rule.equals(before) || (wasIsolated && !result.ok());
  }

  /**
   * Returns the start of the latest probe that proves the service's required reach. Returns {@link
   * #NEVER} if there is none, and {@link Long#MAX_VALUE} if the service requires no reach.
   */
  long reachConfirmedAtNanos(SiteSettings.Service service) {
    if (service.classicPolicy() || service.requireReachability() == Reach.NONE) {
      return Long.MAX_VALUE;
    }
    long latestNanos = NEVER;
    for (Entry entry : entries.values()) {
      if (!entry.state.isFailed()
          && ReachRule.provenBy(entry.spec.kind()).isSufficientFor(service.requireReachability())) {
        latestNanos = Math.max(latestNanos, entry.successfulProbeStartNanos);
      }
    }
    return latestNanos;
  }

  boolean isPairMode() {
    return !rule.quorumDecides();
  }

  /**
   * Recomputes the site's reachability from its checkpoint states and discards cached assessments.
   */
  private void recompute() {
    List<CheckpointStatus> statuses =
        entries.values().stream()
            .map(entry -> new CheckpointStatus(entry.spec.kind(), entry.state.isFailed()))
            .toList();
    rule = new ReachRule(statuses, rule.quorumDecides());
    healthCache.clear();
    assessments.clear();
  }

  private Stream<Entry> checkpointsProving(Reach reach) {
    return entries.values().stream()
        .filter(entry -> ReachRule.provenBy(entry.spec.kind()).isSufficientFor(reach));
  }

  /**
   * Records a peer's newest checkpoint results for comparison with local failures.
   *
   * @param viewTimeNanos see {@link ReachComparison#recordPeerView}
   */
  void recordPeerView(SiteView view, long viewTimeNanos, long nowNanos) {
    long oldestProbeNanos = nowNanos;
    for (Entry entry : entries.values()) {
      oldestProbeNanos = Math.min(oldestProbeNanos, entry.latestProbeStartNanos());
    }
    comparison.recordPeerView(view, viewTimeNanos, oldestProbeNanos, nowNanos);
    assessments.values().removeIf(assessment -> assessment.level() == Level.INSUFFICIENT);
  }

  /** Assesses whether the clients of a service can reach this site, whether or not peers can. */
  ReachAssessment assess(SiteSettings.Service service) {
    return service.classicPolicy() || service.requireReachability() == Reach.NONE
        ? ReachAssessment.SUFFICIENT
        : assessments.computeIfAbsent(service.requireReachability(), this::assess);
  }

  /**
   * Assesses whether the checkpoints show the required reachability. An INSUFFICIENT result lists
   * the sites known to be still connected.
   */
  private ReachAssessment assess(Reach configured) {
    Reach required = rule.provableReach(configured);
    if (checkpointsProving(required).anyMatch(entry -> entry.successes > 0)
        || checkpointsProving(required).noneMatch(entry -> entry.state.consecutiveFailures() > 0)) {
      return ReachAssessment.SUFFICIENT;
    }
    if (rule.reach().isSufficientFor(required)) {
      return new ReachAssessment(Level.FAILING, summarize(required), Set.of());
    }
    return new ReachAssessment(
        Level.INSUFFICIENT,
        summarize(required),
        comparison.connectedSites(
            required, allFailingSinceNanos(required), allFailedAtNanos(required)));
  }

  /**
   * Like {@link #assess}, but assumes that each failing checkpoint fails one more probe. Caches
   * nothing, because a cached isolation makes {@link #recordResult} request an evaluation.
   */
  ReachAssessment forecast(SiteSettings.Service service) {
    if (service.classicPolicy() || service.requireReachability() == Reach.NONE) {
      return ReachAssessment.SUFFICIENT;
    }
    ReachAssessment cached = assessments.get(service.requireReachability());
    ReachAssessment current = cached != null ? cached : assess(service.requireReachability());
    if (current.level() == Level.SUFFICIENT) {
      return current;
    }
    Reach required = rule.provableReach(service.requireReachability());
    if (checkpointsProving(required)
        .anyMatch(
            entry -> entry.state.consecutiveFailures() + 1 < entry.spec.thresholds().fail())) {
      return current;
    }
    return new ReachAssessment(
        Level.INSUFFICIENT,
        current.summary(),
        comparison.expectedConnectedSites(
            required, allFailingSinceNanos(required), allFailedAtNanos(required)));
  }

  private long allFailedAtNanos(Reach required) {
    return checkpointsProving(required)
        .mapToLong(entry -> entry.failedProbeStartNanos)
        .min()
        .orElseThrow();
  }

  private long allFailingSinceNanos(Reach required) {
    return checkpointsProving(required)
        .mapToLong(entry -> entry.failingSinceNanos)
        .max()
        .orElseThrow();
  }

  /** Describes the checkpoint classes from the outside in, up to the first class that answers. */
  private String summarize(Reach required) {
    StringJoiner summary = new StringJoiner(", ");
    for (CheckpointClass kind :
        List.of(CheckpointClass.EXTERNAL, CheckpointClass.EDGE, CheckpointClass.INTERNAL)) {
      List<Entry> ofKind =
          entries.values().stream().filter(entry -> entry.spec.kind() == kind).toList();
      if (ofKind.isEmpty()) {
        continue;
      }
      long failed = ofKind.stream().filter(entry -> entry.state.consecutiveFailures() > 0).count();
      String target = kind == CheckpointClass.EDGE ? "edge router" : "internal network";
      if (ReachRule.provenBy(kind).isSufficientFor(required)) {
        summary.add(
            "%d of %d %s checkpoints failed"
                .formatted(failed, ofKind.size(), kind.name().toLowerCase(Locale.ROOT)));
      } else if (failed == ofKind.size()) {
        summary.add(target + " unreachable");
      } else {
        return summary.add(target + " reachable").toString();
      }
    }
    return summary.toString();
  }

  /** Returns how far the site's network connectivity extends, according to its checkpoints. */
  Reach reach() {
    return rule.reach();
  }

  List<CheckpointView> views(long nowNanos) {
    return entries.values().stream().map(entry -> entry.view(nowNanos)).toList();
  }

  PoolHealth poolHealth(SiteSettings.Service service, PoolState pool, boolean disconnected) {
    if (!disconnected && !service.classicPolicy()) {
      // Fast path for the rule's first row, because this runs for every service after every event.
      return PoolHealth.OK;
    }
    boolean serverUnreachable =
        pool.findFirst(
                server ->
                    server.state() == ServerState.FAILED_OFFLINE || server.isGivenUpAsUnreachable())
            .isPresent();
    return healthCache.computeIfAbsent(
        new HealthKey(
            service.classicPolicy(),
            service.requireReachability(),
            disconnected,
            serverUnreachable),
        this::computePoolHealth);
  }

  private PoolHealth computePoolHealth(HealthKey key) {
    return rule.poolFailureReason(
            key.classic(), key.required(), key.disconnected(), key.serverUnreachable())
        .map(reason -> new PoolHealth(false, reason))
        .orElse(PoolHealth.OK);
  }
}
