package dev.mpp.view.status.history;

import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.history.ChangeHistory.RoleChange;
import dev.mpp.view.status.history.ChangeHistory.Writer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * Keeps the failovers and switchovers that this node knows, and finds those that it missed in its
 * peers' histories. Not thread-safe.
 */
final class RoleChangeTracker {
  /** Two sites' times of one change within a site differ by less than this. */
  private static final long SAME_CHANGE_MILLIS = 5_000;

  /**
   * A time in which this node could not follow a service.
   *
   * @param before where the service was writable when the gap began
   * @param spansRestart whether an earlier process saw {@code before}
   * @param inferred the change that this node found after the gap, if any
   */
  private record Gap(Writer before, boolean spansRestart, Optional<Outage> inferred) {}

  /**
   * What happened during a gap.
   *
   * @param outages the missed changes, oldest first
   * @param replaced the change that {@link OutageDetector} had inferred, for which they stand
   */
  record Missed(List<Outage> outages, Optional<Outage> replaced) {}

  private final Map<ServiceName, Writer> writers = new LinkedHashMap<>();
  private final Map<ServiceName, Gap> gaps = new HashMap<>();
  private final List<RoleChange> changes = new ArrayList<>();
  private final Map<ServiceName, List<RoleChange>> restored = new HashMap<>();
  private long version;

  void restore(ChangeHistory stored) {
    for (Writer writer : stored.writers()) {
      writers.put(writer.service(), writer);
      gaps.put(writer.service(), new Gap(writer, true, Optional.empty()));
    }
    changes.addAll(stored.roleChanges());
    restored.putAll(changes.stream().collect(Collectors.groupingBy(RoleChange::service)));
  }

  List<Writer> writers() {
    return List.copyOf(writers.values());
  }

  List<RoleChange> changes() {
    return List.copyOf(changes);
  }

  /** Increases whenever {@link #writers} or {@link #changes} change. */
  long version() {
    return version;
  }

  /** Forgets a service that MPP no longer manages, or whose lease store was replaced. */
  void forget(ServiceName service) {
    gaps.remove(service);
    if (writers.remove(service) != null) {
      changes.removeIf(change -> change.service().equals(service));
      version++;
    }
  }

  /** Records that this node cannot follow the services. */
  void onBehind() {
    writers.forEach(
        (service, writer) -> gaps.putIfAbsent(service, new Gap(writer, false, Optional.empty())));
  }

  /** Records where the service is writable. */
  void onWritable(ServiceEvidence evidence, ActiveLocation location, long wallMillis) {
    Writer known = writers.get(evidence.name());
    String switchoverId =
        evidence.entry().settings().lastSwitchover().map(SwitchoverEntry.Outcome::id).orElse("");
    if (known != null && location.epoch() < known.location().epoch()) {
      forget(evidence.name());
    }
    if (known == null || !known.location().equals(location)) {
      writers.put(evidence.name(), new Writer(evidence.name(), location, switchoverId, wallMillis));
      version++;
    }
  }

  /** Records a role change that {@link OutageDetector} has found, before {@link #onWritable}. */
  void onRoleChange(Outage outage) {
    if (outage.source() == Outage.Source.OBSERVED) {
      add(
          new RoleChange(
              outage.service(),
              outage.from(),
              outage.to(),
              outage.cause(),
              outage.requestedBy(),
              outage.precision(),
              outage.observingSite(),
              outage.durationNanos(),
              outage.wallMillis()));
      return;
    }
    Gap gap = gaps.get(outage.service());
    Writer before =
        gap != null
            ? gap.before()
            : writers.getOrDefault(
                outage.service(), new Writer(outage.service(), outage.from(), "", 0));
    gaps.put(
        outage.service(), new Gap(before, gap != null && gap.spansRestart(), Optional.of(outage)));
  }

  /** Returns whether an inferred change of the service still waits for {@link #closeGap}. */
  boolean hasInferredChange(ServiceName service) {
    Gap gap = gaps.get(service);
    return gap != null && gap.inferred().isPresent();
  }

  /**
   * Returns what happened during the service's last gap: the best-informed peer's changes or, if no
   * peer reports any, the inferred change. Returns empty if this node missed nothing.
   */
  Optional<Missed> closeGap(
      ServiceEvidence evidence, Collection<ChangeHistory> peers, long wallMillis) {
    long nowNanos = evidence.nowNanos();
    Gap gap = gaps.remove(evidence.name());
    Writer current = writers.get(evidence.name());
    if (gap == null || current == null) {
      return Optional.empty();
    }
    ActiveLocation after = gap.inferred().map(Outage::to).orElse(current.location());
    List<RoleChange> missed =
        peers.stream()
            .map(peer -> findMissed(gap.before(), after, peer))
            .max(Comparator.comparingInt(List::size))
            .orElse(List.of());
    if (missed.isEmpty()) {
      Optional<Outage> inferred =
          gap.inferred().or(() -> inferAfterRestart(evidence, gap, after, wallMillis));
      return inferred.map(outage -> new Missed(List.of(outage), gap.inferred()));
    }
    missed.forEach(this::add);
    List<Outage> outages =
        missed.stream()
            .map(
                change ->
                    toOutage(change, nowNanos, wallMillis)
                        .withSource(Outage.Source.REPORTED)
                        .withPredatesProcess(gap.spansRestart()))
            .toList();
    return Optional.of(new Missed(outages, gap.inferred()));
  }

  /** Compares the previous process's last writer with the first one that this process saw. */
  private Optional<Outage> inferAfterRestart(
      ServiceEvidence evidence, Gap gap, ActiveLocation current, long wallMillis) {
    Writer before = gap.before();
    Optional<RoleChange> firstObserved =
        changes.stream()
            .filter(change -> change.service().equals(before.service()))
            .filter(change -> change.wallMillis() > before.wallMillis())
            .findFirst();
    ActiveLocation after = firstObserved.map(RoleChange::from).orElse(current);
    boolean promotedHere =
        after.site().equals(evidence.localSite()) && !evidence.snapshot().localView().passive();
    if (!gap.spansRestart() || isAt(before.location(), after) || promotedHere) {
      return Optional.empty();
    }
    Optional<String> requestedBy =
        evidence
            .entry()
            .settings()
            .lastSwitchover()
            .filter(last -> last.succeeded() && last.target().equals(after.site()))
            .filter(last -> !last.id().equals(before.lastSwitchoverId()))
            .map(_ -> "an operator");
    var change =
        new RoleChange(
            before.service(),
            before.location(),
            after,
            "",
            requestedBy,
            Outage.Precision.UPPER_BOUND,
            evidence.localSite(),
            OptionalLong.empty(),
            firstObserved.map(observed -> observed.wallMillis() - 1).orElse(wallMillis));
    return Optional.of(
        toOutage(change, evidence.nowNanos(), wallMillis)
            .withSource(Outage.Source.INFERRED)
            .withWriteLoss(Optional.empty()));
  }

  /** Returns the peer's changes between two locations that this node does not know. */
  private List<RoleChange> findMissed(Writer before, ActiveLocation after, ChangeHistory peer) {
    List<RoleChange> missed = new ArrayList<>();
    for (RoleChange change : peer.roleChanges()) {
      long epoch = change.to().epoch();
      boolean isLater =
          epoch > before.location().epoch()
              || (epoch == before.location().epoch()
                  && isWithinSite(change)
                  && change.wallMillis() > before.wallMillis()
                  && (!missed.isEmpty() || !isAt(change.to(), before.location())));
      if (change.service().equals(before.service()) && isLater && epoch <= after.epoch()) {
        missed.add(change);
      }
    }
    while (!missed.isEmpty() && !isAt(missed.getLast().to(), after)) {
      missed.removeLast();
    }
    missed.removeIf(change -> changes.stream().anyMatch(own -> isSameChange(own, change)));
    return missed;
  }

  /** A location without a server matches every server of its site. */
  private static boolean isAt(ActiveLocation a, ActiveLocation b) {
    return a.site().equals(b.site())
        && (a.server().isEmpty() || b.server().isEmpty() || a.server().equals(b.server()));
  }

  private static boolean isWithinSite(RoleChange change) {
    return change.from().site().equals(change.to().site());
  }

  private static boolean isSameChange(RoleChange a, RoleChange b) {
    return a.service().equals(b.service())
        && a.to().epoch() == b.to().epoch()
        && isWithinSite(a) == isWithinSite(b)
        && (!isWithinSite(a)
            || (isAt(a.to(), b.to())
                && Math.abs(a.wallMillis() - b.wallMillis()) < SAME_CHANGE_MILLIS));
  }

  /** Returns the service's changes that an earlier process recorded, on the first call only. */
  List<Outage> takeRestored(ServiceName service, long nowNanos, long wallMillis) {
    return Objects.requireNonNullElse(restored.remove(service), List.<RoleChange>of()).stream()
        .filter(changes::contains)
        .map(change -> toOutage(change, nowNanos, wallMillis))
        .toList();
  }

  private static Outage toOutage(RoleChange change, long nowNanos, long wallMillis) {
    long endedWallMillis = Math.min(change.wallMillis(), wallMillis);
    // A site hands over only to a target that has all of its transactions.
    boolean handedOver = change.requestedBy().isPresent() && !isWithinSite(change);
    return new Outage(
        change.service(),
        change.from(),
        change.to(),
        change.cause(),
        change.requestedBy(),
        change.precision(),
        change.observingSite(),
        change.durationNanos(),
        handedOver ? Optional.of(new WriteLoss.None()) : Optional.empty(),
        nowNanos - (wallMillis - endedWallMillis) * 1_000_000,
        endedWallMillis,
        Outage.Source.OBSERVED,
        /* predatesProcess= */ true);
  }

  private void add(RoleChange change) {
    changes.add(change);
    changes.sort(Comparator.comparingLong(RoleChange::wallMillis));
    if (changes.size() > ChangeHistory.MAX_CHANGES) {
      changes.removeFirst();
    }
    version++;
  }
}
