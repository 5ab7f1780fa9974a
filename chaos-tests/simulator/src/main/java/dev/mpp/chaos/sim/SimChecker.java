package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.RpoBound;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks the safety properties of a simulation in true time, using only the servers' state, the
 * responses to clients and the committed log. The checker is independent of the controllers, their
 * clocks and their states. Simulation thread only.
 */
final class SimChecker {
  /** The longest time between a poll and the site view that reports its result. */
  private static final long MAX_VIEW_DELAY_NANOS = 2_000 * SimWorld.MS;

  /**
   * The documented 10 s for stale connections, plus the time to observe the replica and to fence.
   */
  private static final long UNKNOWN_ACKS_ALLOWED_NANOS =
      10_000 * SimWorld.MS + SimServer.UNKNOWN_REPLICA_DETECTION_NANOS;

  /** Allows for the heartbeat timeout, two polls and the slowest simulated link. */
  private static final long MAX_HEARTBEAT_AGE_NANOS = 15_000 * SimWorld.MS;

  private static final class ServiceHistory {
    final Map<Integer, Long> acknowledged = new HashMap<>();

    /** Like {@code acknowledged}, but including the writes whose loss was accepted. */
    final Map<Integer, Long> everAcknowledged = new HashMap<>();

    /** The acknowledgements in time order. Recorded only when an RPO bound is configured. */
    final List<Acknowledgement> acknowledgementLog = new ArrayList<>();

    final Map<Integer, Boolean> writable = new HashMap<>();
    final Map<Integer, Long> promotedAtNanos = new HashMap<>();
    final Map<Integer, Long> lastAcknowledgedNanos = new HashMap<>();
    final Map<Long, String> confirmedSiteByEpoch = new HashMap<>();

    /** Keyed by the combination of answering site and published site. */
    final Map<Integer, PublishedAnswer> dnsAnswers = new HashMap<>();

    /** By site, when a server there last ceased to be writable. */
    final Map<Integer, Long> writableUntilNanos = new HashMap<>();

    /** The server that the committed log allows to stay writable without a lease. */
    Optional<ServerAddress> failsafeServer = Optional.empty();

    long grantedEpoch;
    int holder = -1;
    boolean released;
    final Set<Long> relinquishedEpochs = new HashSet<>();

    /**
     * The current epoch and the earlier epochs that its holder continued across planned restarts.
     */
    final Set<Long> tenureEpochs = new HashSet<>();

    /** By epoch, when the leases of the holder's replaced instances expire (R32). */
    final Map<Long, Long> replacedLeaseEndNanos = new HashMap<>();

    long leaseEndNanos = Long.MIN_VALUE;
    long promotedEpoch;
    int promotedSite = -1;

    /**
     * The last epoch claimed by a process that had not contacted its peer, or -1. If an operator
     * forced that claim, the epoch is also in {@code uncertainEpochs}.
     */
    long epochWithoutPeerContact = -1;

    final Set<Long> uncertainEpochs = new HashSet<>();

    /** The site at which an operator forced a takeover regardless of missing writes, or -1. */
    int forcedSite = -1;

    /** The site whose missing writes an operator accepted as lost, or -1. */
    int lossAcceptedSite = -1;

    /**
     * For each candidate evaluated since the last promotion, whether MPP reported that no
     * acknowledged commit would be lost.
     */
    final Set<Boolean> noLossReports = new HashSet<>();
  }

  /**
   * Records that the first {@code upTo} writes of a write period had been acknowledged by the given
   * time.
   */
  private record Acknowledgement(int writePeriod, long upTo, long atNanos) {}

  /** The longest-lived DNS answer in which a name server published a site. */
  private record PublishedAnswer(int answeringSite, int site, long epoch, long endNanos) {}

  private final List<ServiceHistory> services = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final SimDeployment deployment;
  private final List<SimSite> sites;
  private long acknowledgements;
  private long promotions;

  /**
   * Creates a checker.
   *
   * @param deployment determines how much data a promotion may lose
   */
  SimChecker(int services, List<SimSite> sites, SimDeployment deployment) {
    this.sites = sites;
    this.deployment = deployment;
    for (int i = 0; i < services; i++) {
      this.services.add(new ServiceHistory());
    }
  }

  List<String> violations() {
    return violations;
  }

  long acknowledgements() {
    return acknowledgements;
  }

  long promotions() {
    return promotions;
  }

  boolean hasAcknowledgedSince(SimService service, long sinceNanos) {
    return services.get(service.index).lastAcknowledgedNanos.values().stream()
        .anyMatch(t -> t > sinceNanos);
  }

  /** Returns the most recently granted lease epoch of the service with this index. */
  long epoch(int service) {
    return services.get(service).grantedEpoch;
  }

  /**
   * Returns whether the successor could be promoted only because the former writer's lease had
   * expired, as opposed to a promotion within the site, after a release or by force.
   */
  boolean hadToAwaitLeaseExpiry(SimServer former, long formerEpoch, SimServer successor) {
    ServiceHistory history = services.get(former.service.index);
    return former.site != successor.site
        && formerEpoch > 0
        && successor.epoch > formerEpoch
        && !history.relinquishedEpochs.contains(formerEpoch);
  }

  /** Records a safety violation. Only the first 20 are kept. */
  private void recordViolation(String format, Object... args) {
    if (violations.size() < 20) {
      violations.add(format.formatted(args));
    }
  }

  /** Records a finding of {@link FenceReportChecker}. */
  void recordFalseFenceReport(ServerAddress server, long reportedAtNanos, String message) {
    recordViolation(
        "server %s was reported as fenced at %.3f s while it was writable: %s",
        server, reportedAtNanos / 1e9, message);
  }

  /** Records a finding of {@link GiveBackChecker}. */
  void recordIncompleteGiveBack(ServerAddress successor, long nowNanos) {
    recordViolation(
        "%s gave the role back at %.3f s, although no other server had all its transactions",
        successor, nowNanos / 1e9);
  }

  /** Records a finding of {@link PauseChecker}. */
  void recordPromotionDuringPause(ServerAddress server, long nowNanos) {
    recordViolation("the role moved to %s at %.3f s during a pause", server, nowNanos / 1e9);
  }

  /** Records a finding of a simulated client, such as {@link SimOutsideClient}. */
  void recordClientViolation(String finding) {
    recordViolation("%s", finding);
  }

  /** Records the violation that the only other in-sync site did not take over. */
  void recordMissedFailover(SimService service, String siteDecisions, long nowNanos) {
    recordViolation(
        "%s is not writable at %.3f s though a site was in sync when the ACTIVE one was lost%s",
        service.name, nowNanos / 1e9, siteDecisions);
  }

  // Clients

  /**
   * Records commits acknowledged to clients, and checks that no other server has acknowledged a
   * commit since this server's promotion.
   *
   * @param writePeriod identifies one interval during which a single server was writable
   * @param upTo how many of that interval's transactions have been acknowledged
   */
  void recordAcknowledged(SimServer server, int writePeriod, long upTo, long nowNanos) {
    ServiceHistory history = services.get(server.service.index);
    if (!history.uncertainEpochs.contains(server.epoch)) {
      history.acknowledged.merge(writePeriod, upTo, Math::max);
    }
    if (deployment.rpoBound().isPresent()) {
      history.acknowledgementLog.add(new Acknowledgement(writePeriod, upTo, nowNanos));
    }
    history.everAcknowledged.merge(writePeriod, upTo, Math::max);
    acknowledgements++;
    long promotedNanos = history.promotedAtNanos.getOrDefault(server.id, Long.MIN_VALUE);
    for (Map.Entry<Integer, Long> other : history.lastAcknowledgedNanos.entrySet()) {
      if (other.getKey() != server.id && other.getValue() > promotedNanos) {
        recordViolation(
            "server %s acknowledged a write at %.3f s, but server %d acknowledged one at"
                + " %.3f s after its promotion",
            server.address, nowNanos / 1e9, other.getKey(), other.getValue() / 1e9);
      }
    }
    history.lastAcknowledgedNanos.put(server.id, nowNanos);
  }

  /** Records a server that is writable without having been promoted by MPP. */
  void recordPreexistingWriter(SimServer server, long nowNanos) {
    ServiceHistory history = services.get(server.service.index);
    history.writable.put(server.id, true);
    history.promotedAtNanos.put(server.id, nowNanos);
  }

  /**
   * Records that MPP adopted a writable server, which must hold every write acknowledged before MPP
   * was installed.
   */
  void recordAdoption(SimServer server, long nowNanos) {
    ServiceHistory history = services.get(server.service.index);
    checkNoAcknowledgedWriteLost(history, server, nowNanos);
    history.promotedEpoch = server.epoch;
    history.promotedSite = server.site;
  }

  // Servers

  /**
   * Records what MPP tells operators about data loss before a promotion. The report must be true
   * under every policy.
   *
   * @param service the service's index
   * @param noLoss whether MPP reported no loss of acknowledged commits
   */
  void recordLossReport(int service, boolean noLoss) {
    services.get(service).noLossReports.add(noLoss);
  }

  /**
   * In strict mode, another configured server must have received each write when a client sees it
   * succeed. The ACKs of an unknown replica suffice until a running node has had time to react.
   */
  void checkStrictAcknowledgement(SimServer server, int writePeriod, long upTo, long nowNanos) {
    if (server.hasUnknownReplica()
        && (nowNanos - server.onlyUnknownAcksSinceNanos() <= UNKNOWN_ACKS_ALLOWED_NANOS
            || !sites
                .get(server.site)
                .hasObservedAsActiveFor(server, UNKNOWN_ACKS_ALLOWED_NANOS))) {
      return;
    }
    if (server.service.servers.stream()
        .noneMatch(
            other ->
                other != server
                    && other.log.countInPeriod(writePeriod, other.log.total()) >= upTo)) {
      recordViolation(
          "%s acknowledged a write in strict mode at %.3f s that no replica has",
          server.address, nowNanos / 1e9);
    }
  }

  /**
   * Verifies MPP's report that none of the server's errant transactions was acknowledged to a
   * client.
   */
  void checkErrantWritesUnacknowledged(SimServer errant, SimServer active) {
    services
        .get(errant.service.index)
        .everAcknowledged
        .forEach(
            (writePeriod, upTo) -> {
              long lost =
                  Math.min(upTo, errant.countIntactTransactions(writePeriod))
                      - active.log.countInPeriod(writePeriod, active.applied);
              if (lost > 0) {
                recordViolation(
                    "%d acknowledged writes on %s were reported as unacknowledged",
                    lost, errant.address);
              }
            });
  }

  /**
   * Runs the promotion checks if the server has just become writable. Must be called after every
   * change to a server.
   */
  void onServerChanged(SimServer server, long nowNanos) {
    ServiceHistory history = services.get(server.service.index);
    boolean isWritable = server.up && !server.readOnly;
    boolean wasWritable = Boolean.TRUE.equals(history.writable.put(server.id, isWritable));
    if (wasWritable && !isWritable) {
      history.writableUntilNanos.put(server.site, nowNanos);
    }
    if (isWritable && !wasWritable) {
      promotions++;
      history.promotedAtNanos.put(server.id, nowNanos);
      checkSingleWriter(server, nowNanos);
      checkNoAcknowledgedWriteLost(history, server, nowNanos);
      checkValidLease(history, server, nowNanos);
      checkNoStaleDnsAnswer(history, server, nowNanos);
    }
  }

  /** Checks that the committed log names a server whose permit suspends its dead-man switch. */
  void checkPermitIsRecorded(SimServer server, long nowNanos) {
    if (!isRecordedForFailsafe(server)) {
      recordViolation(
          "server %s stayed writable at %.3f s on a failsafe permit that the lease store does not record",
          server.address, nowNanos / 1e9);
    }
  }

  /**
   * Checks that a site does not fence another site's server while that site holds a valid lease
   * (R34).
   */
  void checkRemoteFence(SimServer server, int fencingSite, long nowNanos) {
    ServiceHistory history = services.get(server.service.index);
    if (history.holder == server.site && !history.released && history.leaseEndNanos > nowNanos) {
      recordViolation(
          "%s fenced server %s at %.3f s while its site held the lease of epoch %d",
          siteName(fencingSite), server.address, nowNanos / 1e9, history.grantedEpoch);
    }
  }

  /**
   * Records the finding that a takeover left a healthy, reachable writer with errant data (R34).
   */
  void recordErrantTakeover(SimServer server, long nowNanos) {
    recordViolation(
        "the takeover from a dead node left server %s with errant transactions at %.3f s",
        server.address, nowNanos / 1e9);
  }

  private boolean isRecordedForFailsafe(SimServer server) {
    return services.get(server.service.index).failsafeServer.equals(Optional.of(server.address));
  }

  private void checkSingleWriter(SimServer server, long nowNanos) {
    for (SimServer other : server.service.servers) {
      if (other != server && other.isWritable() && !other.resumedWritable) {
        recordViolation(
            "server %s became writable at %.3f s while server %s was writable",
            server.address, nowNanos / 1e9, other.address);
      }
    }
  }

  private void checkNoAcknowledgedWriteLost(
      ServiceHistory history, SimServer server, long nowNanos) {
    boolean first = history.promotedEpoch == 0; // No policy allows a loss at the first promotion.
    boolean accepted = history.forcedSite == server.site || history.lossAcceptedSite == server.site;
    history.forcedSite = -1;
    history.lossAcceptedSite = -1;
    if (deployment.rpoBound().isPresent() && !first) {
      if (!accepted) {
        checkLossWithinRpoBound(history, server, deployment.rpoBound().get(), nowNanos);
      }
      history.acknowledgementLog.clear();
    }
    // If both sites of a pair ran alone in turn, the higher epoch never learns of the other.
    boolean reportedNoLoss =
        history.noLossReports.equals(Set.of(true))
            && history.promotedEpoch != history.epochWithoutPeerContact;
    history.noLossReports.clear();
    if ((accepted || (!deployment.rpoZero() && !first)) && !reportedNoLoss) {
      history.acknowledged.replaceAll(
          (writePeriod, upTo) -> Math.min(upTo, server.countIntactTransactions(writePeriod)));
    }
    history.acknowledged.forEach(
        (writePeriod, upTo) -> {
          long present = server.countIntactTransactions(writePeriod);
          if (present < upTo) {
            recordViolation(
                "server %s became writable at %.3f s without %d acknowledged writes of promotion %d%s",
                server.address,
                nowNanos / 1e9,
                upTo - present,
                writePeriod,
                reportedNoLoss ? "; the journal reports no loss" : "");
          }
        });
  }

  /**
   * Checks the lost writes against the RPO bound. MPP cannot count writes made after it last
   * observed the former ACTIVE server, so the writes of twice the claim delay are tolerated in
   * addition.
   */
  private void checkLossWithinRpoBound(
      ServiceHistory history, SimServer server, RpoBound bound, long nowNanos) {
    long lost = 0;
    for (Map.Entry<Integer, Long> e : history.acknowledged.entrySet()) {
      lost += Math.max(0, e.getValue() - server.countIntactTransactions(e.getKey()));
    }
    if (lost == 0) {
      return;
    }
    long endNanos =
        history.acknowledgementLog.isEmpty()
            ? nowNanos
            : history.acknowledgementLog.getLast().atNanos();
    long firstLostNanos =
        history.acknowledgementLog.stream()
            .filter(t -> t.upTo() > server.countIntactTransactions(t.writePeriod()))
            .mapToLong(Acknowledgement::atNanos)
            .findFirst()
            .orElse(endNanos);
    long unobservedWrites =
        (2 * deployment.timing().claimWaitNanos() + MAX_VIEW_DELAY_NANOS)
            / deployment.writeIntervalNanos();
    if ((bound.maxWindowNanos().isPresent()
            && endNanos - firstLostNanos
                > bound.maxWindowNanos().getAsLong() + MAX_VIEW_DELAY_NANOS)
        || (bound.maxTransactions().isPresent()
            && lost > bound.maxTransactions().getAsLong() + unobservedWrites)) {
      recordViolation(
          "server %s became writable at %.3f s without %d acknowledged writes of the last %.3f s,"
              + " beyond the bound of %s",
          server.address, nowNanos / 1e9, lost, (endNanos - firstLostNanos) / 1e9, bound);
    }
  }

  private void checkValidLease(ServiceHistory history, SimServer server, long nowNanos) {
    if (server.epoch < history.promotedEpoch
        || server.epoch == history.promotedEpoch && history.promotedSite != server.site) {
      recordViolation(
          "server %s was promoted at %.3f s in epoch %d after the promotion of epoch %d at %s",
          server.address,
          nowNanos / 1e9,
          server.epoch,
          history.promotedEpoch,
          siteName(history.promotedSite));
    }
    long leaseEndNanos =
        server.epoch == history.grantedEpoch
            ? history.leaseEndNanos
            : history.replacedLeaseEndNanos.getOrDefault(server.epoch, Long.MIN_VALUE);
    if (history.holder != server.site || leaseEndNanos <= nowNanos) {
      recordViolation(
          "server %s was promoted at %.3f s in epoch %d without a fresh lease: epoch"
              + " %d belongs to %s until %.3f s",
          server.address,
          nowNanos / 1e9,
          server.epoch,
          history.grantedEpoch,
          siteName(history.holder),
          history.leaseEndNanos / 1e9);
    }
    history.promotedEpoch = server.epoch;
    history.promotedSite = server.site;
  }

  private void checkNoStaleDnsAnswer(ServiceHistory history, SimServer server, long nowNanos) {
    history.dnsAnswers.forEach(
        (key, a) -> {
          if (a.site() != server.site && a.endNanos() > nowNanos) {
            recordViolation(
                "%s/%s answered with %s of epoch %d until %.3f s, but server %s was promoted"
                    + " at %.3f s",
                siteName(a.answeringSite()),
                siteName(a.site()),
                siteName(a.site()),
                a.epoch(),
                a.endNanos() / 1e9,
                server.address,
                nowNanos / 1e9);
          }
        });
  }

  /** Returns the name of the site with this index, or a placeholder for a negative index. */
  private String siteName(int index) {
    return index < 0 ? "nobody" : sites.get(index).id.name();
  }

  // Committed log

  /**
   * Records a granted lease and checks that the epoch increases and leases do not overlap.
   *
   * @param leaseEndNanos the true time at which the lease expires on the holder's clock, counted
   *     from before the proposal
   */
  void recordClaim(int service, long epoch, int site, long leaseEndNanos, long nowNanos) {
    ServiceHistory history = services.get(service);
    if (epoch <= history.grantedEpoch) {
      recordViolation(
          "epoch %d was granted at %.3f s after epoch %d",
          epoch, nowNanos / 1e9, history.grantedEpoch);
    }
    if (history.holder != site
        && !history.released
        && history.forcedSite != site
        && history.leaseEndNanos > nowNanos) {
      recordViolation(
          "the lease of epoch %d was granted to %s at %.3f s while that of %s ran until %.3f s",
          epoch,
          siteName(site),
          nowNanos / 1e9,
          siteName(history.holder),
          history.leaseEndNanos / 1e9);
    }
    if (history.forcedSite == site && history.epochWithoutPeerContact == epoch) {
      history.uncertainEpochs.add(epoch);
    }
    history.grantedEpoch = epoch;
    history.holder = site;
    history.released = false;
    history.leaseEndNanos = leaseEndNanos;
    history.replacedLeaseEndNanos.clear();
    history.tenureEpochs.clear();
    history.tenureEpochs.add(epoch);
  }

  /**
   * Records that a restarted MPP node resumed its site's lease in a new epoch. Releasing the new
   * epoch also releases the epochs held before the restart.
   *
   * @param service the service's index
   * @param epoch the new epoch
   * @param site the lease holder's index
   */
  void recordResumeAfterRestart(
      int service, long epoch, int site, long leaseEndNanos, long nowNanos) {
    Set<Long> before = Set.copyOf(services.get(service).tenureEpochs);
    recordClaim(service, epoch, site, leaseEndNanos, nowNanos);
    services.get(service).tenureEpochs.addAll(before);
  }

  /**
   * Records that a site's other instance took over the lease in a new epoch. The replaced instance
   * may complete a promotion until its own lease expires, unless its successor has promoted a
   * server or released the role by then (R32).
   */
  void recordInstanceTakeover(
      int service, long epoch, int site, long leaseEndNanos, long nowNanos) {
    ServiceHistory history = services.get(service);
    Map<Long, Long> replaced = new HashMap<>(history.replacedLeaseEndNanos);
    replaced.put(history.grantedEpoch, history.leaseEndNanos);
    if (history.holder != site || history.released) {
      recordViolation(
          "an instance of %s took over a lease at %.3f s that its site did not hold",
          siteName(site), nowNanos / 1e9);
    }
    recordResumeAfterRestart(service, epoch, site, leaseEndNanos, nowNanos);
    history.replacedLeaseEndNanos.putAll(replaced);
  }

  /**
   * Announces that the next claim comes from a pair site that has not contacted its peer since
   * starting. That site cannot know which epochs the peer used, and both may have run alone in
   * turn.
   */
  void recordClaimWithoutPeerContact(int service, long epoch) {
    ServiceHistory history = services.get(service);
    history.epochWithoutPeerContact = epoch;
    history.noLossReports.add(false);
    history.grantedEpoch = Math.min(history.grantedEpoch, epoch - 1);
    history.promotedEpoch = Math.min(history.promotedEpoch, epoch - 1);
  }

  /**
   * Announces that the next claim is forced by an operator who has verified that the other site is
   * down. The old lease and DNS answers need not expire first, and missing writes are accepted as
   * lost.
   */
  void recordForcedTakeover(int service, int site) {
    ServiceHistory history = services.get(service);
    history.forcedSite = site;
    history.relinquishedEpochs.add(history.grantedEpoch);
    history.dnsAnswers.clear();
  }

  /**
   * Records that an operator accepts the loss of the writes that the site lacks. The lease rules
   * still apply.
   */
  void recordLossAccepted(int service, int site) {
    services.get(service).lossAcceptedSite = site;
  }

  /** Records that the current holder continues its existing lease under a higher epoch. */
  void recordEpochIncrease(int service, long epoch, int site, long nowNanos) {
    ServiceHistory history = services.get(service);
    if (epoch > history.grantedEpoch) {
      if (history.holder != site || history.released) {
        recordViolation(
            "%s resumed a role at %.3f s that it did not hold", siteName(site), nowNanos / 1e9);
      }
      history.grantedEpoch = epoch;
      history.tenureEpochs.add(epoch);
    }
  }

  /** Records which server the committed log names for failsafe mode, if any. */
  void recordFailsafeServer(int service, Optional<ServerAddress> server) {
    services.get(service).failsafeServer = server;
  }

  void recordRenewal(int service, long leaseEndNanos) {
    ServiceHistory history = services.get(service);
    history.leaseEndNanos = Math.max(history.leaseEndNanos, leaseEndNanos);
  }

  /**
   * Records a lease release and checks that no server is still writable, unless the committed log
   * warns the next holder of that server (R28). DNS answers may outlive a release, and the next
   * site need not wait for them.
   */
  void recordRelease(SimService service, int site, long nowNanos) {
    ServiceHistory history = services.get(service.index);
    history.released = true;
    history.replacedLeaseEndNanos.clear();
    history.relinquishedEpochs.addAll(history.tenureEpochs);
    history.dnsAnswers.clear();
    // Before the first confirmation, a server may still be writable from before MPP, and no other
    // site's server is promoted.
    for (SimServer other :
        history.confirmedSiteByEpoch.isEmpty() ? List.<SimServer>of() : service.servers) {
      if (other.isWritable() && !other.resumedWritable && !isRecordedForFailsafe(other)) {
        recordViolation(
            "%s released the role at %.3f s while server %s was writable",
            siteName(site), nowNanos / 1e9, other.address);
      }
    }
  }

  /**
   * Records which site was confirmed as ACTIVE in the epoch. The service and site are given by
   * index.
   */
  void recordActiveConfirmed(int service, long epoch, int site) {
    services.get(service).confirmedSiteByEpoch.put(epoch, sites.get(site).id.name());
  }

  // Name servers

  /** Checks that a name server of a healthy deployment lets clients cache the writer's site. */
  void checkSettledDnsAnswer(
      int answeringSite, SimServer writer, List<SiteId> cacheableSites, long nowNanos) {
    if (!cacheableSites.equals(List.of(sites.get(writer.site).id))) {
      recordViolation(
          "%s answered with %s at %.3f s, although %s is the writer and all faults have ended",
          siteName(answeringSite), cacheableSites, nowNanos / 1e9, writer.address);
    }
  }

  /** Checks that an answer between epochs has TTL 0 and names a site that was once confirmed. */
  void checkLastKnownDnsAnswer(
      int answeringSite, SimService service, int site, long endNanos, long nowNanos) {
    if (endNanos > nowNanos) {
      recordViolation(
          "%s answered with %s at %.3f s until %.3f s, although no site was confirmed",
          siteName(answeringSite), siteName(site), nowNanos / 1e9, endNanos / 1e9);
    }
    if (!services.get(service.index).confirmedSiteByEpoch.containsValue(siteName(site))) {
      recordViolation(
          "%s published %s at %.3f s, which the lease store had never confirmed",
          siteName(answeringSite), siteName(site), nowNanos / 1e9);
    }
  }

  /**
   * Checks an answer with TTL 0 that rests on failsafe heartbeats. Its site must have been
   * confirmed ACTIVE, and must have had a writable server seconds ago.
   */
  void checkFailsafeDnsAnswer(
      int answeringSite, SimService service, long epoch, int site, long nowNanos) {
    recordDnsAnswer(answeringSite, service, epoch, site, nowNanos, nowNanos);
    long writableUntilNanos = services.get(service.index).writableUntilNanos.getOrDefault(site, 0L);
    if (service.servers.stream().noneMatch(s -> s.site == site && s.up && !s.readOnly)
        && nowNanos - writableUntilNanos > MAX_HEARTBEAT_AGE_NANOS) {
      recordViolation(
          "%s answered with %s at %.3f s because of heartbeats that had ended at %.3f s",
          siteName(answeringSite), siteName(site), nowNanos / 1e9, writableUntilNanos / 1e9);
    }
  }

  /**
   * Records a DNS answer that is valid until {@code endNanos}, and checks that its site was
   * confirmed ACTIVE and has not been superseded.
   */
  void recordDnsAnswer(
      int answeringSite, SimService service, long epoch, int site, long endNanos, long nowNanos) {
    ServiceHistory history = services.get(service.index);
    String name = sites.get(site).id.name();
    if (!name.equals(history.confirmedSiteByEpoch.get(epoch))) {
      recordViolation(
          "%s published %s in epoch %d at %.3f s, which the lease store had not committed",
          siteName(answeringSite), name, epoch, nowNanos / 1e9);
    }
    if (endNanos > nowNanos && !history.relinquishedEpochs.contains(epoch)) {
      if (history.promotedEpoch > epoch && history.promotedSite != site) {
        recordViolation(
            "%s answered with %s of epoch %d at %.3f s until %.3f s, after a server of"
                + " %s was promoted in epoch %d",
            siteName(answeringSite),
            name,
            epoch,
            nowNanos / 1e9,
            endNanos / 1e9,
            siteName(history.promotedSite),
            history.promotedEpoch);
      }
      int key = answeringSite * sites.size() + site;
      PublishedAnswer last = history.dnsAnswers.get(key);
      if (last == null || last.endNanos() < endNanos) {
        history.dnsAnswers.put(key, new PublishedAnswer(answeringSite, site, epoch, endNanos));
      }
    }
  }
}
