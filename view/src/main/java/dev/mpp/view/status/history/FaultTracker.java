package dev.mpp.view.status.history;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.NodeSnapshot.ServerKey;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.status.evidence.ServiceFaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Measures how long each current fault has lasted, and reports the start and the end of lasting
 * faults. Not thread-safe.
 */
final class FaultTracker {
  /** Shorter faults are not written to the journal. */
  private static final long MIN_JOURNALED_FAULT_NANOS = 3_000_000_000L;

  /** The same for a peer that was never reached, and may be starting together with this node. */
  private static final long MIN_JOURNALED_ABSENCE_NANOS = 20_000_000_000L;

  /**
   * The duration of an ongoing fault.
   *
   * @param changedAtNanos when the fault took its current form
   * @param startObserved false if the fault existed when this node first saw its subject, or saw it
   *     again
   */
  private record FaultPeriod(
      long startedAtNanos,
      long changedAtNanos,
      boolean startObserved,
      Fault fault,
      boolean journaled) {}

  private record FaultKey(ServiceName service, String subject) {}

  private Map<FaultKey, FaultPeriod> periods = new HashMap<>();

  /** The sites that were reachable in the previous scan. */
  private Set<SiteId> visibleSites = Set.of();

  /** The servers of those sites that had ever answered a poll. */
  private Set<ServerKey> visibleServers = Set.of();

  /** Scans the snapshot, and returns the journal entries for faults that have started or ended. */
  List<AppendJournal> update(NodeSnapshot snapshot, long nowNanos) {
    List<AppendJournal> entries = new ArrayList<>();
    Map<FaultKey, FaultPeriod> next = new LinkedHashMap<>();
    for (Service service : snapshot.services()) {
      for (Fault fault : ServiceFaults.find(snapshot, service, nowNanos)) {
        if (snapshot.isConnectingTo(fault.site(), nowNanos)) {
          continue;
        }
        FaultKey key = faultKey(service.name(), fault);
        FaultPeriod before = next.getOrDefault(key, periods.get(key));
        boolean journaled = before != null && before.journaled();
        long since =
            before == null ? faultStartNanos(snapshot, fault, nowNanos) : before.startedAtNanos();
        boolean startObserved =
            before == null ? wasVisible(service.name(), fault) : before.startObserved();
        if (!journaled
            && shouldJournal(fault)
            && nowNanos - since >= journalDelayNanos(snapshot, fault)) {
          journaled = true;
          entries.add(JournalSummaries.ofFaultStart(service, fault, startObserved));
        }
        long changedAtNanos =
            before == null
                ? since
                : isSameOngoingFault(before.fault(), fault) ? before.changedAtNanos() : nowNanos;
        next.putIfAbsent(
            key, new FaultPeriod(since, changedAtNanos, startObserved, fault, journaled));
      }
      snapshot
          .sites()
          .forEach(site -> trackFailingPolls(snapshot, site, service.name(), nowNanos, next));
    }
    periods.forEach(
        (key, period) -> {
          if (period.journaled() && !next.containsKey(key)) {
            long durationNanos = nowNanos - period.startedAtNanos();
            snapshot
                .findService(key.service())
                .map(
                    service ->
                        JournalSummaries.ofFaultEnd(
                            service, period.fault(), durationNanos, period.startObserved()))
                .ifPresent(entries::add);
          }
        });
    periods = next;
    List<SiteView> views = snapshot.freshViews(nowNanos);
    visibleSites = views.stream().map(SiteView::site).collect(Collectors.toSet());
    visibleServers =
        NodeSnapshot.serversOf(views).entrySet().stream()
            .filter(server -> server.getValue().facts().isPresent())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    return entries;
  }

  /** Returns whether the previous scan would have found the fault, had it existed. */
  private boolean wasVisible(ServiceName service, Fault fault) {
    return fault
        .server()
        .map(server -> visibleServers.contains(new ServerKey(fault.site(), service, server)))
        .orElse(visibleSites.contains(fault.site()));
  }

  /** Returns the services in which the last scan found a split brain. */
  List<ServiceName> servicesWithSplitBrain() {
    return periods.entrySet().stream()
        .filter(period -> period.getValue().fault().code() == FaultCode.SPLIT_BRAIN)
        .map(period -> period.getKey().service())
        .toList();
  }

  /**
   * Returns how long a fault has lasted, or empty if it is not tracked or this node missed its
   * start.
   */
  OptionalLong durationMillis(ServiceName service, Fault fault, long nowNanos) {
    FaultPeriod period = periods.get(faultKey(service, fault));
    if (period != null && !isSameOngoingFault(period.fault(), fault)) {
      return OptionalLong.of(0); // The fault has changed since the last scan.
    }
    return period != null
            && (period.startObserved() || period.changedAtNanos() != period.startedAtNanos())
        ? OptionalLong.of((nowNanos - period.changedAtNanos()) / 1_000_000)
        : OptionalLong.empty();
  }

  private static long journalDelayNanos(NodeSnapshot snapshot, Fault fault) {
    return snapshot.peer(fault.site()).filter(peer -> peer.view().isEmpty()).isPresent()
        ? MIN_JOURNALED_ABSENCE_NANOS
        : MIN_JOURNALED_FAULT_NANOS;
  }

  private static boolean shouldJournal(Fault fault) {
    return !fault.affectsOnlyReadiness()
        && fault.code() != FaultCode.WAITING_FOR_ACK
        && fault.code() != FaultCode.SITE_MAINTENANCE;
  }

  private static FaultKey faultKey(ServiceName service, Fault fault) {
    // A headline fault gets its own journal entries, even if the site was already unreachable. A
    // drain must not prolong another fault of its site.
    boolean separate = fault.isHeadline() || fault.code() == FaultCode.SITE_MAINTENANCE;
    return new FaultKey(
        service, separate ? fault.subjectKey() + " " + fault.code() : fault.subjectKey());
  }

  /** Returns when a new fault began: the last contact for an unreachable site, otherwise now. */
  private static long faultStartNanos(NodeSnapshot snapshot, Fault fault, long nowNanos) {
    return snapshot
        .peer(fault.site())
        .filter(
            p ->
                fault.server().isEmpty()
                    && !p.isFresh(nowNanos)
                    && p.lastContactNanos() != Long.MIN_VALUE)
        .map(Peer::lastContactNanos)
        .orElse(nowNanos);
  }

  /**
   * Starts a fault period at a server's first failed poll, before the server reaches its failure
   * threshold.
   */
  private void trackFailingPolls(
      NodeSnapshot snapshot,
      SiteId site,
      ServiceName service,
      long nowNanos,
      Map<FaultKey, FaultPeriod> next) {
    for (ServerView serverView :
        snapshot
            .lastKnownServers(site, service)
            .filter(serverView -> serverView.consecutiveFailures() > 0)
            .toList()) {
      String subject = serverView.address().toString();
      Fault fault =
          new Fault(
              site,
              Optional.of(serverView.address()),
              FaultCode.SERVER_FAILED,
              subject,
              List.of(),
              Remedy.NONE);
      FaultKey key = faultKey(service, fault);
      next.putIfAbsent(
          key,
          periods.getOrDefault(
              key, new FaultPeriod(nowNanos, nowNanos, wasVisible(service, fault), fault, false)));
    }
  }

  /**
   * Returns whether a fault continues the previous one. All kinds of server failure count as one
   * ongoing fault, except that a server which merely did not replicate was up. Any other change of
   * kind starts a new period.
   */
  private static boolean isSameOngoingFault(Fault before, Fault fault) {
    Predicate<Fault> isServerFailure =
        x -> x.isFailure() && x.code() != FaultCode.ERRANT_TRANSACTIONS;
    return (before.code() == fault.code() && before.condition().equals(fault.condition()))
        || (isServerFailure.test(fault)
            && isServerFailure.test(before)
            && before.code() != FaultCode.REPLICATION_STOPPED);
  }
}
