package dev.mpp.view.routing;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import dev.mpp.view.snapshot.WriterReports;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Chooses the live DNS answers of each service and their deadlines, as a pure function of the
 * snapshot (R9 and R10 in docs/safety.md).
 *
 * <p>A service name resolves to the site that last confirmed a verified writable server. The TTL
 * ends before another site could obtain the lease, and is 0 from the first sign of a failover or
 * switchover until the next confirmation. The name gets no answer (SERVFAIL by default) if the
 * local lease state is missing or older than a lease, or if the answer would be this site while it
 * knows that it is isolated. While this site's servers show fresh failsafe heartbeats, the names
 * are answered with TTL 0 however old the lease state is ({@link FailsafeWriter}).
 *
 * <p>If clients use the servers' own addresses, the site's view identifies the ACTIVE server
 * ({@code ActiveServerResolver}) and must be younger than {@link NodeSnapshot#STALE_AFTER_NANOS}.
 * An observed service resolves to the site that the sites agree has the writable server.
 *
 * @param leaseNanos the lease duration; older lease state is stale
 * @param maxLagSeconds the maximum lag of a server that serves reads
 * @param keepsLastKnown whether {@code dns.stale} prefers an outdated answer to none
 */
public record DnsAnswerSelector(long leaseNanos, long maxLagSeconds, boolean keepsLastKnown) {
  /** The age of the lease state from which every snapshot refreshes failsafe answers. */
  private static final long FAILSAFE_REFRESH_NANOS = 1_000_000_000L;

  /** Returns the answers of the included services, in the order of the snapshot. */
  public List<ServiceAnswers> select(NodeSnapshot snapshot, Predicate<ServiceName> included) {
    ReadOnlySites readSites = ReadOnlySites.of(snapshot, maxLagSeconds);
    return snapshot.services().stream()
        .filter(service -> included.test(service.name()))
        .map(service -> select(service, snapshot, readSites))
        .toList();
  }

  private ServiceAnswers select(Service s, NodeSnapshot snapshot, ReadOnlySites readSites) {
    Optional<Route> route =
        Routes.find(snapshot, s, leaseNanos)
            // The site is alive, since it renews its lease. Its own name servers know the ACTIVE
            // server.
            .filter(v -> !v.serverReportStale() || keepsLastKnown);
    List<SiteId> writerSites = new ArrayList<>();
    if (route.isPresent()) {
      writerSites.add(route.get().siteAddress().site());
      GaleraClusters.findAdditionalWriterSites(snapshot, s)
          .forEach(site -> writerSites.add(site.site()));
    }
    Optional<SiteAddress> failsafeAddress = Routes.findFailsafeAddress(snapshot, s);
    boolean caughtUp = snapshot.leaseStoreFreshAtNanos() != Long.MIN_VALUE;
    List<ServiceAnswers.Reader> readers =
        caughtUp || failsafeAddress.isPresent() ? readSites.eligibleReaders(s) : List.of();
    if (readers.isEmpty() && failsafeAddress.isPresent()) {
      readers = readSites.unreportedWriter(s, failsafeAddress.get());
    }
    // Reads need no lease, but an isolated site's peer views are as old as its lease state.
    long cacheUntilNanos =
        caughtUp ? snapshot.leaseStoreFreshAtNanos() + leaseNanos : snapshot.takenAtNanos();
    long staleAfterNanos =
        failsafeAddress.isPresent() ? snapshot.takenAtNanos() + leaseNanos : cacheUntilNanos;
    boolean confirmed = route.isPresent() && route.get().activeConfirmed();
    return new ServiceAnswers(
        new ServiceAnswers.Content(
            s.name(), s.addresses(), s.entry().epoch(), confirmed, writerSites, readers),
        route.map(
            v ->
                new ServiceAnswers.Deadlines(
                    cacheDeadlineNanos(v, s, snapshot), v.staleAfterNanos())),
        readers.isEmpty()
            ? Optional.empty()
            : Optional.of(new ServiceAnswers.Deadlines(cacheUntilNanos, staleAfterNanos)));
  }

  /**
   * Returns whether {@link #select} gives the same answers for both snapshots. Ignores read-only
   * names, which are refreshed with the next applied command, within one renewal interval.
   */
  public static boolean hasSameAnswers(NodeSnapshot before, NodeSnapshot after) {
    if (before.leaseStoreFreshAtNanos() != after.leaseStoreFreshAtNanos()
        || before.services().size() != after.services().size()
        || !locallyFailedServices(before).equals(locallyFailedServices(after))) {
      return false;
    }
    for (int i = 0; i < after.services().size(); i++) {
      Service a = before.services().get(i);
      Service b = after.services().get(i);
      if (a.holdsLease() != b.holdsLease()
          || a.leaseEndNanos() != b.leaseEndNanos()
          || !a.entry().equals(b.entry())
          || isAboutToMove(a, before) != isAboutToMove(b, after)
          || !a.addresses().equals(b.addresses())) {
        return false;
      }
      // Without a quorum, only new snapshots move the deadlines of a failsafe writer.
      boolean hasFailsafeWriter = Routes.findFailsafeAddress(after, b).isPresent();
      if (hasFailsafeWriter != Routes.findFailsafeAddress(before, a).isPresent()
          || (hasFailsafeWriter
              && !after.hasQuorum(after.takenAtNanos(), FAILSAFE_REFRESH_NANOS))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether a failover or switchover may have begun. Clients resolve the name when they
   * lose their connections, and caching the old address would delay them beyond the promotion.
   */
  private static boolean isAboutToMove(Service service, NodeSnapshot snapshot) {
    return service.entry().switchover().isPresent()
        || WriterReports.hasWarning(snapshot, service)
        || service
            .entry()
            .holder()
            .flatMap(site -> snapshot.freshPool(site, service.name(), snapshot.takenAtNanos()))
            .flatMap(PoolView::failoverPhase)
            .isPresent();
  }

  private static long cacheDeadlineNanos(Route route, Service service, NodeSnapshot snapshot) {
    return isAboutToMove(service, snapshot) && snapshot.takenAtNanos() - route.leaseEndNanos() < 0
        ? snapshot.takenAtNanos()
        : route.leaseEndNanos();
  }

  private static Set<ServiceName> locallyFailedServices(NodeSnapshot snapshot) {
    return snapshot.localView().pools().stream()
        .filter(pool -> pool.status() == HealthLevel.FAIL)
        .map(PoolView::service)
        .collect(Collectors.toSet());
  }
}
