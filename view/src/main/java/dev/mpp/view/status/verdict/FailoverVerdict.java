package dev.mpp.view.status.verdict;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.history.OutageHistory;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Describes a service that has lost its writer, or contact with it: which fault caused that, and
 * whether MPP will fail over or needs the operator.
 */
record FailoverVerdict(
    ServiceEvidence evidence,
    ServiceProblems problems,
    OutageHistory history,
    OutageVerdict outage) {

  private static final String NO_TARGET = "no failover target is available";

  ServiceVerdict describeMissingActiveSite() {
    List<Fault> faults =
        sortLastWriterFirst(problems.faults()).stream()
            .filter(fault -> evidence.service().findAddress(fault.site()).isPresent())
            .toList();
    Map<SiteId, Fault> worst = new LinkedHashMap<>();
    faults.forEach(fault -> worst.putIfAbsent(fault.site(), fault));
    String fallbackText =
        evidence
            .currentOrLastActiveSite()
            .map(s -> "no site is ACTIVE (last: " + s + ")")
            .orElse("no site has been ACTIVE yet");
    VerdictText problem =
        (faults.isEmpty()
                ? VerdictText.of(fallbackText)
                : problems.toText(List.copyOf(worst.values())))
            .withPrefix(outage.headlinePrefix())
            .withDetail(FailsafeVerdict.describeUnfencedWriter(evidence));
    List<String> targets = evidence.failoverTargetNames(Optional.empty());
    return problems.addOthers(
        targets.isEmpty()
            ? describeWithoutTarget(FaultCode.NO_ACTIVE_SITE, problem, faults)
            : outage.down(
                outage.promotionCode(), problem.withDetail(describeTakeover(targets)), Remedy.NONE),
        fault -> !worst.containsValue(fault));
  }

  /** The verdict is only DEGRADED, because the site may still accept writes. */
  ServiceVerdict describeUnreachableSite(SiteId active) {
    Fault fault =
        ServiceFaults.ofSilentSite(evidence.snapshot(), active, false, evidence.nowNanos());
    long lastContactNanos =
        evidence
            .snapshot()
            .peer(active)
            .map(NodeSnapshot.Peer::lastContactNanos)
            .orElse(Long.MIN_VALUE);
    List<String> targets = evidence.failoverTargetNames(Optional.of(active));
    String outlook;
    Remedy remedy;
    if (history.hasLeaseRenewedSince(evidence.name(), lastContactNanos + 1_000_000_000L)) {
      outlook = "it is still renewing its lease through other sites";
      remedy = Remedy.of("restore the network connection to " + active);
    } else if (targets.isEmpty()) {
      outlook = NO_TARGET;
      remedy = problems.remedyFor(fault);
    } else {
      outlook = describeTakeover(targets) + describeTakeoverTime();
      remedy = Remedy.NONE;
    }
    ServiceVerdict verdict =
        ServiceVerdict.degraded(fault.code(), problems.toText(fault).withDetail(outlook), remedy)
            .withDurationMillis(problems.durationMillis(fault))
            .withRecoversAutomatically(remedy.isEmpty() && !evidence.snapshot().runsWithoutRaft());
    return problems.addOthers(verdict, other -> !other.site().equals(active));
  }

  private String describeTakeoverTime() {
    if (evidence.snapshot().runsWithoutRaft()) {
      return " if that site is proven down";
    }
    long remainingNanos = evidence.service().leaseEndNanos() - evidence.nowNanos();
    long remainingSeconds = Math.max(0, Math.ceilDiv(remainingNanos, 1_000_000_000L));
    return " in "
        + remainingSeconds
        + " s"
        + (evidence.entry().failsafe().isPresent()
            ? ", unless the server continues in failsafe mode"
            : "");
  }

  /** Describes a site that holds the lease although none of its servers accepts writes. */
  ServiceVerdict describeUnwritableSite(SiteId active) {
    Optional<Fault> fault = sortLastWriterFirst(problems.faultsAt(active)).stream().findFirst();
    return problems.addOthers(
        describeOutlook(active, fault), other -> !fault.equals(Optional.of(other)));
  }

  /** Explains a site that has neither an ACTIVE server nor a fault. */
  private String describeMissingWriter() {
    if (evidence.entry().switchover().isPresent()) {
      return " is handing over the ACTIVE role";
    }
    return evidence.snapshot().hasQuorum(evidence.nowNanos())
        ? " is promoting a server"
        : " cannot renew its lease";
  }

  private ServiceVerdict describeOutlook(SiteId active, Optional<Fault> fault) {
    VerdictText problem =
        fault
            .map(problems::toText)
            .orElse(VerdictText.of(active + describeMissingWriter()))
            .withPrefix(outage.headlinePrefix());
    FaultCode code = fault.map(Fault::code).orElseGet(outage::promotionCode);
    Optional<ServerView> localReplica = evidence.readyStandbys(active).findFirst();
    boolean paused = evidence.entry().settings().paused().isPresent();
    if (fault.isPresent()
        && localReplica.isPresent()
        && !evidence.isActiveServerFailing(active)
        && !paused) {
      return outage.describePromotion(
          active,
          code,
          problem.withDetail(active + " is promoting " + localReplica.get().address()));
    }
    Optional<Problem> hold = OperatorHold.find(evidence);
    if (hold.isPresent()) {
      return outage.down(
          code,
          problem.withDetails(hold.get().clauses()),
          problems.remedyOr(fault, hold.get().remedy()));
    }
    List<String> targets = evidence.failoverTargetNames(Optional.of(active));
    if (targets.isEmpty()) {
      return describeWithoutTarget(code, problem.withDetail(NO_TARGET), problems.faults());
    }
    return evidence
        .servers(active)
        .filter(FailoverVerdict::isKeptActiveDespiteStall)
        .findFirst()
        .map(
            server ->
                outage.down(
                    code,
                    problem.withDetails(describeWithheldFailover(server)),
                    stallRemedy(server, fault)))
        .orElseGet(
            () -> outage.down(code, problem.withDetail(describeTakeover(targets)), Remedy.NONE));
  }

  /**
   * Builds the DOWN verdict when no failover is possible. The remedy points to the last ACTIVE
   * server, which has every acknowledged commit; a standby that also crashed may have lost its
   * relay log.
   */
  private ServiceVerdict describeWithoutTarget(
      FaultCode code, VerdictText text, List<Fault> faults) {
    Optional<SiteId> lastSite =
        evidence
            .entry()
            .soleInSyncSite()
            .or(evidence.entry()::lastWriterSite)
            .or(evidence::currentOrLastActiveSite);
    Optional<ServerAddress> writer =
        evidence
            .entry()
            .writer()
            .filter(w -> lastSite.stream().flatMap(evidence::servers).count() > 1);
    Optional<Fault> writerFault =
        faults.stream()
            .filter(f -> lastSite.isEmpty() || lastSite.get().equals(f.site()))
            .filter(f -> writer.isEmpty() || f.server().isEmpty() || f.server().equals(writer))
            .filter(f -> !f.remedy().isEmpty())
            .findFirst();
    boolean hasConsistencyRisk =
        lastSite.stream()
            .flatMap(evidence::servers)
            .filter(server -> writer.isEmpty() || writer.get().equals(server.address()))
            .anyMatch(
                server -> server.facts().filter(f -> !f.integrity().risks().isEmpty()).isPresent());
    Optional<PromotionBlocker> unsentWrites = lastSite.flatMap(this::findUnsentWritesBlocker);
    if (unsentWrites.isPresent()) {
      return outage
          .down(code, text, unsentWrites.get().remedy())
          .withDataRisks(List.of("only " + lastSite.get() + " has all the data"));
    }
    Remedy listBlockers = FaultCode.NO_ACTIVE_SITE.remedy();
    if (hasConsistencyRisk
        || lastSite
            .flatMap(s -> evidence.findBlocker(s, PromotionBlocker.Kind.RPO_BOUND))
            .isPresent()) {
      return outage.down(code, text, listBlockers);
    }
    String subject = writer.map(w -> w + " at ").orElse("");
    // If that pool is FAIL, another site may have taken over.
    List<String> completeCopy =
        lastSite
            .filter(s -> evidence.findBlocker(s, PromotionBlocker.Kind.POOL_FAIL).isEmpty())
            .map(s -> subject + s + " has all the data")
            .stream()
            .toList();
    return outage
        .down(code, text, writerFault.map(problems::remedyFor).orElse(listBlockers))
        .withDataRisks(completeCopy);
  }

  /**
   * Returns the blocker of a site that lacks writes which the last ACTIVE site never sent. The
   * operator then chooses between those writes and a takeover (R37). Any other fault that the last
   * ACTIVE site reports comes first.
   */
  private Optional<PromotionBlocker> findUnsentWritesBlocker(SiteId lastSite) {
    if (evidence.pool(lastSite).isPresent()
        && !hasServerWith(ConsistencyRisk.UNLOGGED_WRITES, lastSite)) {
      return Optional.empty();
    }
    return evidence
        .sites()
        .filter(site -> !site.equals(lastSite) && hasServerWith(ConsistencyRisk.GTID_REUSE, site))
        .sorted(Comparator.comparing(site -> !evidence.entry().inSyncSites().contains(site)))
        .flatMap(site -> evidence.findBlocker(site, PromotionBlocker.Kind.INCOMPLETE_DATA).stream())
        .findFirst();
  }

  private boolean hasServerWith(ConsistencyRisk risk, SiteId site) {
    return evidence
        .servers(site)
        .flatMap(server -> server.facts().stream())
        .anyMatch(facts -> facts.integrity().risks().containsKey(risk));
  }

  /**
   * Moves the faults of the last writable server to the front, because they matter most during an
   * outage.
   */
  private List<Fault> sortLastWriterFirst(List<Fault> faults) {
    Optional<ServerAddress> writer = evidence.entry().writer();
    return faults.stream()
        .sorted(Comparator.comparing(f -> writer.isEmpty() || !f.server().equals(writer)))
        .toList();
  }

  private static List<String> describeWithheldFailover(ServerView stalled) {
    HealthCause cause = stalled.cause();
    return List.of(
        "MPP has not failed over"
            + (cause.kind() == HealthCause.Kind.COMMITS_STALLED ? ": " + cause.detail() : ""));
  }

  /**
   * Where SQL does not show whether a commit is large or the disk hangs, the binary log file does.
   */
  private Remedy stallRemedy(ServerView stalled, Optional<Fault> fault) {
    CommitProbe probe = stalled.facts().orElseThrow().commitProbe();
    boolean ambiguous =
        probe.outcome() == CommitProbe.Outcome.STALLED && probe.delay() == CommitDelay.UNKNOWN;
    Remedy remedy = problems.remedyOr(fault, Remedy.of(mpp("failover", evidence.name())));
    return ambiguous
        ? Remedy.of("wait if its binary log file is growing").then(remedy.withPrefix("otherwise"))
        : remedy;
  }

  /** Returns whether commits have stalled while polls count as healthy. */
  private static boolean isKeptActiveDespiteStall(ServerView server) {
    return server.state() == ServerState.ACTIVE
        && server.consecutiveFailures() <= 0
        && server
            .facts()
            .map(ServerFacts::commitProbe)
            .filter(c -> c.isStalledOrFailed() && !c.diskFull())
            .isPresent();
  }

  /** Returns a clause that names the first failover target. */
  private static String describeTakeover(List<String> readyTargets) {
    return readyTargets.getFirst() + " will take over";
  }
}
