package dev.mpp.node.api;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.CheckpointsReply;
import dev.mpp.proto.v1.FailoverOutcome;
import dev.mpp.proto.v1.MembersReply;
import dev.mpp.proto.v1.PlanFailoverReply;
import dev.mpp.proto.v1.PlanFailoverRequest;
import dev.mpp.proto.v1.PromotionBlockersReply;
import dev.mpp.proto.v1.PromotionBlockersRequest;
import dev.mpp.proto.v1.ReadinessReply;
import dev.mpp.proto.v1.ServerReadiness;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusWarning;
import dev.mpp.proto.v1.Verdict;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.status.evidence.FailoverForecast;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.failover.FailoverPrediction;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.history.RecentEvent;
import dev.mpp.view.status.history.RecentRevert;
import dev.mpp.view.status.readiness.BlockerEvaluator;
import dev.mpp.view.status.readiness.BlockerReport;
import dev.mpp.view.status.readiness.PendingSwitchover;
import dev.mpp.view.status.readiness.ReadinessEvaluator;
import dev.mpp.view.status.readiness.ReadinessReport;
import dev.mpp.view.status.verdict.RegionEvaluator;
import dev.mpp.view.status.verdict.RegionStatus;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import dev.mpp.view.status.verdict.WriteStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Translates one snapshot, and the reports that {@code dev.mpp.view.status} derives from it, into
 * the replies to read-only requests. Monotonic timestamps become durations.
 *
 * @param nowNanos the current time on the snapshot's monotonic clock
 * @param wallMillis the same instant on the wall clock, for display
 */
record SnapshotReports(NodeControl control, NodeSnapshot snapshot, long nowNanos, long wallMillis) {

  static String siteNameOrEmpty(Optional<SiteId> site) {
    return site.map(SiteId::name).orElse("");
  }

  private static long toMillis(long nanos) {
    return Math.floorDiv(nanos, 1_000_000);
  }

  /** Returns the time elapsed, or empty for {@link Long#MIN_VALUE}, which means never. */
  private Optional<Long> ageMillis(long timeNanos) {
    return timeNanos == Long.MIN_VALUE
        ? Optional.empty()
        : Optional.of(toMillis(nowNanos - timeNanos));
  }

  private SiteId localSite() {
    return snapshot.localView().site();
  }

  /** Returns when the site's view was taken or received; {@link Long#MIN_VALUE} if never. */
  private long viewTimeNanos(SiteId site) {
    return site.equals(localSite())
        ? snapshot.takenAtNanos()
        : snapshot.peer(site).map(Peer::lastContactNanos).orElse(Long.MIN_VALUE);
  }

  private Readiness evaluateReadiness(ServiceName service) {
    return snapshot.readiness(service, nowNanos, control.serverProfiles());
  }

  // ---- Status ----

  StatusReply status() {
    var builder =
        StatusReply.newBuilder()
            .setWallMillis(wallMillis)
            .setAgeMillis(toMillis(nowNanos - snapshot.takenAtNanos()))
            .setStale(nowNanos - snapshot.takenAtNanos() > NodeSnapshot.STALE_AFTER_NANOS)
            .setLocal(encodeView(snapshot.localView()))
            .setInsecure(snapshot.insecure())
            .addAllWarnings(control.warnings().stream().map(this::encodeWarning).toList())
            .addAllNodes(control.nodes())
            .setFeatureGate(control.featureGate())
            .addAllPublishers(control.publisherStatus())
            .setLastEventSequence(snapshot.lastEventSequence());
    builder
        .getLeaseStoreBuilder()
        .setLeader(snapshot.leaseStoreHealth().leader())
        .setRole(snapshot.leaseStoreHealth().role())
        .setWithoutRaft(snapshot.runsWithoutRaft())
        .setTerm(snapshot.leaseStoreHealth().term())
        .setAppliedIndex(snapshot.leaseStoreHealth().appliedIndex());
    ageMillis(snapshot.leaseStoreFreshAtNanos())
        .ifPresent(builder.getLeaseStoreBuilder()::setStalenessMillis);
    for (Peer p : snapshot.peers()) {
      var peer = builder.addPeersBuilder().setSite(p.site().name()).setWitness(p.witness());
      peer.setConnected(p.connected()).setRttMicros(p.rttMicros()).setStale(!p.isFresh(nowNanos));
      peer.setConnecting(snapshot.isConnectingTo(p.site(), nowNanos));
      ageMillis(p.lastContactNanos()).ifPresent(peer::setLastContactAgeMillis);
      p.view().ifPresent(v -> peer.setView(encodeView(v)));
    }
    snapshot.services().forEach(v -> builder.addServices(serviceStatus(v)));
    for (var maintenance : snapshot.siteRestrictions().entrySet()) {
      builder
          .addSiteMaintenanceBuilder()
          .setSite(maintenance.getKey().name())
          .setMode(maintenance.getValue().mode().name().toLowerCase(Locale.ROOT))
          .setRequestedBy(maintenance.getValue().requestedBy())
          .setReason(maintenance.getValue().reason());
    }
    if (snapshot.otherInstance().isPresent()) {
      NodeSnapshot.OtherInstance t = snapshot.otherInstance().get();
      var peerInstance =
          builder
              .getPeerInstanceBuilder()
              .setUp(t.up())
              .setSummary(t.summary())
              .setNotReady(t.notReady());
      ageMillis(t.lastContactNanos()).ifPresent(peerInstance::setLastContactAgeMillis);
      t.view().ifPresent(v -> peerInstance.setView(ViewCodec.encode(v)));
    }
    return builder.build();
  }

  /** Replaces the remedies, which the pool's site has written for any reader. */
  private void wordRemedies(
      SiteId site, SiteView.PoolView pool, dev.mpp.proto.v1.PoolView.Builder encoded) {
    CommandContext context = snapshot.commandContext();
    for (int i = 0; i < pool.blockers().size(); i++) {
      var blocker = pool.blockers().get(i);
      encoded.setBlockers(
          i,
          ViewCodec.encode(
              snapshot
                  .findService(pool.service())
                  .map(service -> WorkInProgress.withRejoinRemedy(snapshot, service, site, blocker))
                  .orElse(blocker),
              context));
    }
    for (int i = 0; i < pool.alerts().size(); i++) {
      encoded
          .getAlertsBuilder(i)
          .clearParts()
          .setRemedy(context.toLine(pool.alerts().get(i).problem().remedy()));
    }
  }

  /** Encodes a site's view and adds how long this node has seen each server in its state. */
  private dev.mpp.proto.v1.SiteView encodeView(SiteView v) {
    dev.mpp.proto.v1.SiteView.Builder builder = ViewCodec.encode(v).toBuilder();
    for (int p = 0; p < v.pools().size(); p++) {
      SiteView.PoolView pool = v.pools().get(p);
      wordRemedies(v.site(), pool, builder.getPoolsBuilder(p));
      for (int n = 0; n < pool.servers().size(); n++) {
        var server = builder.getPoolsBuilder(p).getServersBuilder(n);
        control
            .outageHistory()
            .stateDurationMillis(
                v.site(), pool.service(), pool.servers().get(n).address(), nowNanos)
            .ifPresent(millis -> server.setSinceWallMillis(wallMillis - millis));
      }
    }
    return builder.build();
  }

  private ServiceStatus serviceStatus(Service service) {
    LeaseEntry entry = service.entry();
    Readiness readiness = evaluateReadiness(service.name());
    ServiceVerdict verdict = evaluateVerdict(service, readiness);
    var builder =
        ServiceStatus.newBuilder()
            .setService(service.name().name())
            .setEpoch(entry.epoch())
            .setHolder(siteNameOrEmpty(entry.holder()))
            .setIncarnation(entry.incarnation())
            .setRenewal(entry.renewalCount())
            .setActiveConfirmed(entry.serving())
            .setLastActiveSite(siteNameOrEmpty(entry.lastActiveSite()))
            .setHoldsLease(service.holdsLease())
            .setActiveSite(siteNameOrEmpty(service.activeSite(nowNanos)))
            .setObserved(snapshot.isObserveOnly(service) && snapshot.isLeaseStoreLoaded())
            .setReleasingSite(
                entry.settings().hasMode(ManagementState.Mode.RELEASING)
                    ? siteNameOrEmpty(entry.lastActiveSite())
                    : "")
            .setLastDecision(service.summary())
            .setNoFailoverTargetReason(
                verdict.failover().isUnprotected() ? verdict.failover().cause() : "")
            .setDriftSummary(readiness.summarizeAdvice());
    builder.setVerdict(encodeVerdict(service, verdict));
    entry
        .paused()
        .ifPresent(
            p -> builder.getPausedBuilder().setRequestedBy(p.requestedBy()).setReason(p.reason()));
    entry.settings().preferredSite().ifPresent(p -> builder.setPreferredSite(p.name()));
    if (entry.switchover().isPresent()) {
      var m = entry.switchover().get();
      var switchoverStatus =
          builder.getSwitchoverBuilder().setId(m.id()).setTarget(m.target().name());
      switchoverStatus
          .setRequestedBy(m.requestedBy())
          .setReason(m.reason())
          .setHandedOver(m.position().isPresent());
    }
    entry
        .settings()
        .lastSwitchover()
        .ifPresent(
            last ->
                builder
                    .getLastSwitchoverBuilder()
                    .setId(last.id())
                    .setTarget(last.target().name())
                    .setSucceeded(last.succeeded())
                    .setReason(last.reason()));
    PendingSwitchover.find(
            snapshot,
            service,
            control.siteFailbackDelay(service.name()),
            readiness.blockedSites(),
            nowNanos)
        .ifPresent(
            pending ->
                builder
                    .getPendingSwitchoverBuilder()
                    .addAllTargets(pending.targets().stream().map(SiteId::name).toList())
                    .setBlocked(pending.blocked())
                    .setDescription(pending.description()));
    if (FailsafeCondition.isWritableByHeartbeats(snapshot, service, nowNanos)) {
      FailsafeWriter.findRecorded(snapshot, service, nowNanos)
          .ifPresent(writer -> builder.setFailsafeWriter(writer.server().toString()));
    }
    FailoverPrediction.of(snapshot, service, nowNanos)
        .ifPresent(
            prediction -> {
              builder.setFailoverPrediction(
                  prediction.describe(FailoverPrediction.findPacing(snapshot, service, nowNanos)));
              prediction.millis().ifPresent(builder::setPredictedFailoverMillis);
            });
    entry.inSyncSites().forEach(site -> builder.addInSyncSites(site.name()));
    if (service.leaseEndNanos() != Long.MIN_VALUE) {
      builder.setLeaseRemainingMillis(toMillis(service.leaseEndNanos() - nowNanos));
    }
    if (service.holdsLease()) {
      builder.setOwnLeaseRemainingMillis(toMillis(service.validUntilNanos() - nowNanos));
    }
    for (NodeSnapshot.SiteAddress a : service.addresses()) {
      List<String> addresses = a.addresses().isEmpty() ? a.allPossibleAddresses() : a.addresses();
      builder.addAddressesBuilder().setSite(a.site().name()).addAllAddresses(addresses);
    }
    return builder.build();
  }

  private ServiceVerdict evaluateVerdict(Service service, Readiness readiness) {
    return VerdictEvaluator.evaluate(
        snapshot, service, control.outageHistory(), readiness, nowNanos);
  }

  private Verdict encodeVerdict(Service service, ServiceVerdict verdict) {
    if (control.isFailsafeConfigured(service.name())) {
      verdict = verdict.withFailsafeReadiness(FailsafeCondition.of(snapshot, service, nowNanos));
    }
    Verdict.Builder builder =
        Verdict.newBuilder()
            .setLevel(encodeLevel(verdict.level()))
            .setSummary(verdict.toSingleLine())
            .setDescription(verdict.text().description())
            .setHeadline(verdict.text().headline())
            .addAllDetails(verdict.text().details())
            .setFaultCode(verdict.code().map(FaultCode::externalName).orElse(""))
            .setRunbook(verdict.code().map(FaultCode::runbook).orElse(""))
            .addAllDataRisks(verdict.dataRisks())
            .setRemedy(verdict.remedy())
            .addAllRemedySteps(verdict.remedySteps())
            .setWrites(encodeWrites(verdict.writes()))
            .setFailover(encodeFailover(verdict.failover()))
            .setRecoversAutomatically(verdict.recoversAutomatically());
    RegionEvaluator.evaluate(snapshot, service, nowNanos)
        .forEach(region -> builder.addRegions(encodeRegion(region)));
    List<RecentRevert> reverts = RecentRevert.find(snapshot, service.name(), wallMillis);
    for (RecentEvent event : RecentEvent.list(verdict.recentOutages(), reverts)) {
      builder.addRecentEventsBuilder().setKind(event.kind()).addAllFacts(event.facts());
    }
    verdict.durationMillis().ifPresent(millis -> builder.setSinceWallMillis(wallMillis - millis));
    return builder.build();
  }

  private static Verdict.Region encodeRegion(RegionStatus region) {
    var builder =
        Verdict.Region.newBuilder()
            .setName(region.name())
            .setRole(
                switch (region.role()) {
                  case UNKNOWN -> Verdict.Region.Role.UNKNOWN;
                  case ACTIVE -> Verdict.Region.Role.ACTIVE;
                  case AUTOMATIC -> Verdict.Region.Role.AUTOMATIC;
                  case ON_COMMAND -> Verdict.Region.Role.ON_COMMAND;
                })
            .setPreferred(region.preferred())
            .setSendsAcks(region.sendsAcks())
            .setText(region.describe());
    region.sites().forEach(site -> builder.addSites(site.name()));
    region
        .lag()
        .ifPresent(
            lag -> {
              builder.setLagTransactions(lag.transactions()).setBeyondLagLimit(lag.beyondLimit());
              lag.seconds().ifPresent(builder::setLagSeconds);
            });
    return builder.build();
  }

  private static Verdict.Writes encodeWrites(WriteStatus writes) {
    var builder =
        Verdict.Writes.newBuilder()
            .setState(
                switch (writes.state()) {
                  case UNKNOWN -> Verdict.Writes.State.UNKNOWN;
                  case WRITABLE -> Verdict.Writes.State.WRITABLE;
                  case NOT_WRITABLE -> Verdict.Writes.State.NOT_WRITABLE;
                })
            .setSite(siteNameOrEmpty(writes.site()))
            .setDescription(writes.description());
    writes.servers().forEach(server -> builder.addServers(server.toString()));
    writes.evidenceAgeMillis().ifPresent(builder::setEvidenceAgeMillis);
    return builder.build();
  }

  private static Verdict.Failover encodeFailover(FailoverStatus failover) {
    var builder =
        Verdict.Failover.newBuilder()
            .setState(
                switch (failover.state()) {
                  case UNKNOWN -> Verdict.Failover.State.UNKNOWN;
                  case READY -> Verdict.Failover.State.READY;
                  case DOUBTFUL -> Verdict.Failover.State.DOUBTFUL;
                  case NOT_READY -> Verdict.Failover.State.NOT_READY;
                })
            .addAllTargets(failover.targets())
            .setDescription(failover.description());
    failover.evidenceAgeMillis().ifPresent(builder::setEvidenceAgeMillis);
    return builder.build();
  }

  private static Verdict.Level encodeLevel(ServiceVerdict.Level level) {
    return switch (level) {
      case OK -> Verdict.Level.OK;
      case OBSERVING -> Verdict.Level.OBSERVING;
      case DEGRADED -> Verdict.Level.DEGRADED;
      case DOWN -> Verdict.Level.DOWN;
    };
  }

  private StatusWarning encodeWarning(NodeWarning warning) {
    return StatusWarning.newBuilder()
        .setCode(warning.code().externalName())
        .setSubject(warning.subject())
        .setMessage(warning.problem().describe(snapshot.commandContext()))
        .setRunbook(warning.code().runbook())
        .build();
  }

  /** Returns the configured checkpoints with their latest results. */
  CheckpointsReply checkpoints() {
    var results = ViewCodec.encode(snapshot.localView()).getCheckpointsList();
    var builder = CheckpointsReply.newBuilder().addAllCheckpoints(control.checkpoints().list());
    for (var each : builder.getCheckpointsBuilderList()) {
      for (var v : results) {
        if (v.getSpec().equals(each.getView().getSpec())) {
          each.setView(v);
          if (v.getLastWallMillis() > 0) {
            each.setAgeMillis(Math.max(0, wallMillis - v.getLastWallMillis()));
          }
        }
      }
    }
    return builder.build();
  }

  static MembersReply members(NodeControl control) {
    return MembersReply.newBuilder().addAllVoters(control.voters()).build();
  }

  // ---- Promotion blockers ----

  /** Explains why a site is not ACTIVE. */
  PromotionBlockersReply listPromotionBlockers(PromotionBlockersRequest request) {
    TargetResolver targets = new TargetResolver(snapshot);
    ServiceName name = targets.resolveService(request.getService());
    Service service = snapshot.service(name);
    SiteId site =
        request.getSite().isEmpty() ? localSite() : targets.resolveSite(request.getSite());
    BlockerReport report =
        new BlockerEvaluator(snapshot, service, control.outageHistory(), nowNanos)
            .evaluate(site, evaluateReadiness(name));
    PromotionBlockersReply.Builder builder =
        PromotionBlockersReply.newBuilder()
            .setService(name.name())
            .setSite(site.name())
            .setEpoch(service.entry().epoch())
            .setActiveSite(siteNameOrEmpty(report.writerSite()))
            .setActiveConfirmed(report.serving())
            .setQueriedSite(localSite().name())
            .setInsecure(snapshot.insecure())
            .setReason(report.reason())
            .setHint(report.hint())
            .setActive(report.isActive())
            .setStale(report.stale());
    report.viewAgeNanos().ifPresent(ageNanos -> builder.setAgeMillis(toMillis(ageNanos)));
    report
        .blockers()
        .forEach(
            blocker -> builder.addBlockers(ViewCodec.encode(blocker, snapshot.commandContext())));
    return builder.build();
  }

  // ---- Failover forecast ----

  /** Predicts what would happen if the given sites were lost now. */
  PlanFailoverReply planFailover(PlanFailoverRequest request) {
    ServiceName name = new TargetResolver(snapshot).resolveService(request.getService());
    Set<SiteId> lostSites = new HashSet<>();
    request
        .getLostSitesList()
        .forEach(site -> lostSites.add(new SiteId(site.toLowerCase(Locale.ROOT))));
    for (String region : request.getLostRegionsList()) {
      List<SiteId> sites = snapshot.regions().sitesIn(region.toLowerCase(Locale.ROOT));
      if (sites.isEmpty()) {
        throw new IllegalArgumentException(
            "unknown region %s; the configured regions are %s"
                .formatted(region, snapshot.regions().names()));
      }
      lostSites.addAll(sites);
    }
    FailoverPlan plan =
        FailoverForecast.ofLosing(lostSites, snapshot, control.failoverSettings(name), nowNanos);
    PlanFailoverReply.Builder builder =
        PlanFailoverReply.newBuilder()
            .setService(plan.service().name())
            .setOutcome(encodeOutcome(plan.outcome()))
            .setSummary(plan.summary())
            .setActiveSite(siteNameOrEmpty(plan.activeSite()))
            .setNextActiveSite(siteNameOrEmpty(plan.nextActiveSite()))
            .setWorstCaseMillis(toMillis(plan.worstCaseNanos()))
            .setVoters(plan.voters())
            .setQuorum(plan.quorumSize())
            .setRemainingVoters(plan.remainingVoters())
            .setDataLoss(plan.dataLoss())
            .setDnsImpact(plan.dnsImpact())
            .addAllNotes(plan.notes())
            .setQueriedSite(localSite().name())
            .setInsecure(snapshot.insecure());
    for (var s : plan.steps()) {
      builder
          .addStepsBuilder()
          .setName(s.name())
          .setWorstCaseMillis(toMillis(s.worstCaseNanos()))
          .setFormula(s.formula());
    }
    for (FailoverPlan.SiteForecast forecast : plan.sites()) {
      var site =
          builder
              .addSitesBuilder()
              .setSite(forecast.site().name())
              .setRole(encodeFailoverRole(forecast.role()));
      forecast.missingTransactions().ifPresent(site::setMissingTransactions);
      forecast
          .blockers()
          .forEach(
              blocker -> site.addBlockers(ViewCodec.encode(blocker, snapshot.commandContext())));
      ageMillis(viewTimeNanos(forecast.site())).ifPresent(site::setAgeMillis);
    }
    return builder.build();
  }

  private static dev.mpp.proto.v1.FailoverRole encodeFailoverRole(FailoverRole role) {
    return switch (role) {
      case LOST -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_LOST;
      case WITNESS -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_WITNESS;
      case ACTIVE -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_ACTIVE;
      case NEXT -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_NEXT;
      case STANDBY -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_STANDBY;
      case INELIGIBLE -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_INELIGIBLE;
      case UNREACHABLE -> dev.mpp.proto.v1.FailoverRole.FAILOVER_ROLE_UNREACHABLE;
    };
  }

  private static FailoverOutcome encodeOutcome(FailoverPlan.Outcome outcome) {
    return switch (outcome) {
      case UNCHANGED -> FailoverOutcome.FAILOVER_OUTCOME_UNCHANGED;
      case FAILS_OVER -> FailoverOutcome.FAILOVER_OUTCOME_FAILS_OVER;
      case NO_ELIGIBLE_SITE -> FailoverOutcome.FAILOVER_OUTCOME_NO_ELIGIBLE_SITE;
      case NO_QUORUM -> FailoverOutcome.FAILOVER_OUTCOME_NO_QUORUM;
    };
  }

  // ---- Readiness ----

  /**
   * Reports whether a failover would work now and how the standbys differ from the ACTIVE server.
   *
   * @param serviceName a service, or an empty string for all
   */
  ReadinessReply checkReadiness(String serviceName) {
    var builder =
        ReadinessReply.newBuilder()
            .setQueriedSite(localSite().name())
            .setInsecure(snapshot.insecure());
    for (ServiceName service :
        new TargetResolver(snapshot).resolveServices(serviceName, serviceName.isEmpty())) {
      builder.addServices(serviceReadiness(service));
    }
    return builder.build();
  }

  private ServiceReadiness serviceReadiness(ServiceName name) {
    Service service = snapshot.service(name);
    Readiness readiness = evaluateReadiness(name);
    ReadinessReport report =
        ReadinessEvaluator.evaluate(
            snapshot, service, readiness, evaluateVerdict(service, readiness), nowNanos);
    ServiceReadiness.Builder builder =
        ServiceReadiness.newBuilder()
            .setService(name.name())
            .setCluster(
                switch (snapshot.kindOf(service)) {
                  case FAILOVER -> false;
                  case CLUSTER -> true;
                })
            .setFailover(encodeFailover(report.failover()))
            .setFailoverPossible(report.failover().isPossible())
            .setSiteLossLimit(report.failover().siteLossLimit())
            .setReadyForServerFailure(report.withoutWarnings() && !report.isReady())
            .setObserved(snapshot.isObserveOnly(service))
            .addAllSkippedChecks(readiness.skippedChecks().stream().map(CheckId::name).toList())
            .setReady(report.isReady())
            .setSummary(String.join("; ", report.summary()))
            .addAllSummaryLines(report.summary())
            .setActiveSite(siteNameOrEmpty(report.activeSite()));
    readiness
        .activeFindings()
        .forEach(f -> builder.addActiveFindings(ViewCodec.encode(f, snapshot.commandContext())));
    snapshot
        .activeServer(name, nowNanos)
        .ifPresent(a -> builder.setActiveServer(a.server().toString()));
    for (ReadinessReport.Site site : report.sites()) {
      var encoded =
          builder
              .addSitesBuilder()
              .setSite(site.site().name())
              .setRole(encodeFailoverRole(site.role()));
      site.blockers()
          .forEach(
              blocker -> encoded.addBlockers(ViewCodec.encode(blocker, snapshot.commandContext())));
      site.standbys().forEach(standby -> encoded.addServers(serverReadiness(standby)));
    }
    return builder.build();
  }

  private ServerReadiness serverReadiness(StandbyReadiness s) {
    ServerReadiness.Builder builder =
        ServerReadiness.newBuilder()
            .setServer(s.server().address().toString())
            .setState(ViewCodec.encode(s.server().state()))
            .setStatus(ViewCodec.encode(s.server().status()))
            .setMessage(s.server().message())
            .setSeeding(s.server().isSeeding())
            .setCompared(s.compared());
    s.findings().forEach(d -> builder.addFindings(ViewCodec.encode(d, snapshot.commandContext())));
    return builder.build();
  }
}
