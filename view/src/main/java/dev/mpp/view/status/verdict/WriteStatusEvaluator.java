package dev.mpp.view.status.verdict;

import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.WriterHealth;
import dev.mpp.view.status.verdict.ServiceCondition.ActiveSiteUnreachable;
import dev.mpp.view.status.verdict.ServiceCondition.AdoptionPending;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeLeaseUnconfirmed;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeRunning;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeUnknown;
import dev.mpp.view.status.verdict.ServiceCondition.FenceFailed;
import dev.mpp.view.status.verdict.ServiceCondition.GaleraCluster;
import dev.mpp.view.status.verdict.ServiceCondition.NoActiveSite;
import dev.mpp.view.status.verdict.ServiceCondition.NoWritableServer;
import dev.mpp.view.status.verdict.ServiceCondition.NodeStalled;
import dev.mpp.view.status.verdict.ServiceCondition.NodeStarting;
import dev.mpp.view.status.verdict.ServiceCondition.ObserveMode;
import dev.mpp.view.status.verdict.ServiceCondition.PeerNotProvenDown;
import dev.mpp.view.status.verdict.ServiceCondition.QuorumLost;
import dev.mpp.view.status.verdict.ServiceCondition.TakingOver;
import dev.mpp.view.status.verdict.ServiceCondition.Writable;
import dev.mpp.view.status.verdict.ServiceCondition.WritesSuspended;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Computes the {@link WriteStatus} of a service. WRITABLE and NOT_WRITABLE each need evidence, and
 * missing contact is evidence of neither.
 *
 * <pre>
 *   Evidence                                                            State
 *   the writer's last poll found it writable, or its heartbeats arrive  WRITABLE
 *   the writer is read-only, refuses connections or cannot commit       NOT_WRITABLE
 *   the writer's service address fails                                  NOT_WRITABLE
 *   a current lease store has no writer, and the last one is fenced     NOT_WRITABLE
 *   anything else                                                       UNKNOWN
 * </pre>
 */
record WriteStatusEvaluator(ServiceEvidence evidence) {
  private static final String NO_WRITER = "clients cannot write";

  WriteStatus evaluate(ServiceCondition condition) {
    return switch (condition) {
      case NodeStalled _ ->
          WriteStatus.unknown(
              "the node at " + evidence.localSite() + " has stalled",
              evidence.reportAgeMillis(evidence.localSite()));
      case GaleraCluster _ -> evaluateCluster();
      case ObserveMode _ -> evaluateObserved();
      case AdoptionPending(ServerAddress writer) -> evaluateUnadopted(writer);
      case FailsafeRunning(FailsafeWriter writer) -> evaluateFailsafe(writer);
      case FailsafeLeaseUnconfirmed(FailsafeWriter writer) -> evaluateFailsafe(writer);
      case FailsafeUnknown(FailsafeWriter writer) ->
          evidence.snapshot().hasQuorum(evidence.nowNanos())
              ? unreachable(writer.site())
              : withoutQuorum();
      case PeerNotProvenDown _ ->
          evaluateFailedUnadopted()
              .orElseGet(
                  () ->
                      unreachable(
                          evidence.service().sitesExcept(Optional.of(evidence.localSite())).stream()
                              .findFirst()
                              .orElse(evidence.localSite())));
      case QuorumLost _ -> withoutQuorum();
      case NodeStarting(SiteId holder) -> evaluateSite(holder);
      case NoActiveSite _, TakingOver _ -> evaluateWithoutConfirmedWriter();
      case ActiveSiteUnreachable(SiteId site) ->
          FailsafeWriter.findAtAnySite(evidence.snapshot(), evidence.service(), evidence.nowNanos())
              .map(this::evaluateFailsafe)
              .orElseGet(() -> unreachable(site));
      case FenceFailed(SiteId site, _) -> evaluateSite(site);
      case WritesSuspended _ ->
          WriteStatus.notWritable(
              "strict mode is waiting for a semi-sync replica",
              evidence.reportAgeMillis(evidence.activeSite().orElseThrow()));
      case NoWritableServer(SiteId site) -> evaluateSite(site);
      case Writable(SiteId site) -> evaluateSite(site);
    };
  }

  /** Evaluates the reachable site that holds the lease. */
  private WriteStatus evaluateSite(SiteId site) {
    if (evidence.pool(site).isEmpty()) {
      return WriteStatus.unknown(
          site + " reports no pool for the service", evidence.reportAgeMillis(site));
    }
    return evidence
        .servers(site)
        .filter(server -> server.state() == ServerState.ACTIVE)
        .findFirst()
        .map(server -> evaluateServer(site, server))
        .orElseGet(this::evaluateWithoutConfirmedWriter);
  }

  /** Evaluates the server to which clients are sent. */
  private WriteStatus evaluateServer(SiteId site, ServerView server) {
    OptionalLong ageMillis = evidence.reportAgeMillis(site);
    if (server.isServingUnpolled()) {
      return writableThroughAddress(site, server.address(), ageMillis);
    }
    if (server.pollFailure().filter(PollFailure::indicatesServerDown).isPresent()) {
      return WriteStatus.notWritable(server.address() + " is down", ageMillis);
    }
    if (!hasCurrentFacts(server)) {
      return WriteStatus.unknown("MPP cannot poll " + server.address(), OptionalLong.empty());
    }
    if (!isPolledWritable(server)) {
      return WriteStatus.notWritable(server.address() + " is read-only", ageMillis);
    }
    if (WriterHealth.isWaitingForAck(server)) {
      return WriteStatus.notWritable(
          "commits on " + server.address() + " are waiting for a semi-sync ACK", ageMillis);
    }
    if (server.facts().orElseThrow().commitProbe().isStalledOrFailed()) {
      return WriteStatus.notWritable(server.address() + " cannot commit", ageMillis);
    }
    return server.state() == ServerState.ACTIVE
            && (server.consecutiveFailures() > 0 || WriterHealth.isFailing(server))
        ? WriteStatus.unknown(server.address() + " fails its health checks", ageMillis)
        : writableThroughAddress(site, server.address(), ageMillis);
  }

  /** Evaluates a service for which no site reports an ACTIVE server. */
  private WriteStatus evaluateWithoutConfirmedWriter() {
    if (!evidence.snapshot().hasQuorum(evidence.nowNanos())) {
      return withoutQuorum();
    }
    Optional<SiteId> lastSite = evidence.entry().lastActiveSite();
    if (lastSite.isEmpty()) {
      // MPP has never fenced a server.
      return evaluateFailedUnadopted().orElseGet(this::evaluateObserved);
    }
    SiteId site = lastSite.get();
    Optional<ServerView> lastWriter =
        evidence
            .servers(site)
            .filter(server -> evidence.entry().writer().stream().allMatch(server.address()::equals))
            .filter(WriteStatusEvaluator::isPolledWritable)
            .findFirst();
    if (lastWriter.isPresent()) {
      // A site that is taking over may not have published the server yet.
      return evidence.activeSite().equals(lastSite) && !evidence.entry().serving()
          ? WriteStatus.unknown(site + " is taking over", evidence.reportAgeMillis(site))
          : evaluateServer(site, lastWriter.get());
    }
    if (!FailsafeVerdict.describeUnfencedWriter(evidence).isEmpty()) {
      return WriteStatus.unknown(
          FailsafeVerdict.describeUnfencedWriter(evidence), evidence.reportAgeMillis(site));
    }
    Optional<ServerAddress> unlisted =
        evidence
            .entry()
            .writer()
            .filter(
                writer ->
                    evidence.pool(site).isPresent()
                        && evidence
                            .servers(site)
                            .map(ServerView::address)
                            .noneMatch(writer::equals));
    if (unlisted.isPresent()) {
      return WriteStatus.unknown(describeWriterOutside(site, unlisted.get()), OptionalLong.empty());
    }
    // At a single site, a server can stay writable without a lease.
    Optional<ServerView> unfenced =
        evidence
            .findUnfencedServer()
            .or(
                () ->
                    evidence
                        .servers(site)
                        .filter(
                            server ->
                                evidence.isSingleSite()
                                    && server.pollFailure().isPresent()
                                    && !isKnownNotWritable(server))
                        .findFirst());
    if (unfenced.isPresent()) {
      return WriteStatus.unknown(
          unfenced.get().address() + " may still be writable", evidence.reportAgeMillis(site));
    }
    Optional<SiteId> unreachableWriterSite = findUnreachableSiteThatMayWrite(site);
    if (unreachableWriterSite.isPresent()) {
      return unreachable(unreachableWriterSite.get());
    }
    return WriteStatus.notWritable(
        NO_WRITER,
        evidence.snapshot().runsWithoutRaft()
            ? evidence.reportAgeMillis(evidence.localSite())
            : evidence.leaseStoreAgeMillis());
  }

  /** Describes a recorded writer that is not a server of the last ACTIVE site. */
  private String describeWriterOutside(SiteId lastSite, ServerAddress writer) {
    Optional<SiteId> writerSite =
        evidence
            .sites()
            .filter(
                site ->
                    evidence
                        .snapshot()
                        .lastKnownServers(site, evidence.name())
                        .anyMatch(server -> server.address().equals(writer)))
            .findFirst()
            .or(() -> evidence.entry().lastWriterSite().filter(site -> !site.equals(lastSite)));
    if (writerSite.isEmpty()) {
      return writer + " is not in mpp.yml, and may still be writable";
    }
    return evidence.activeSite().equals(writerSite)
        ? writerSite.get() + " is promoting " + writer
        : writer + " was being promoted, and may be writable";
  }

  /**
   * The end of a lease proves nothing if the writer had no dead-man switch, or if the other site of
   * a pair may have continued alone.
   */
  private Optional<SiteId> findUnreachableSiteThatMayWrite(SiteId lastSite) {
    boolean alone = evidence.snapshot().runsWithoutRaft() && evidence.activeSite().isEmpty();
    boolean hadNoDeadMan =
        evidence
            .snapshot()
            .lastKnownServers(lastSite, evidence.name())
            .anyMatch(ServerView::isActiveWithoutDeadMan);
    return evidence
        .sites()
        .filter(site -> evidence.pool(site).isEmpty())
        .filter(site -> alone || (hadNoDeadMan && site.equals(lastSite)))
        .findFirst();
  }

  private WriteStatus evaluateFailsafe(FailsafeWriter writer) {
    Optional<ServerView> polled =
        evidence
            .servers(writer.site())
            .filter(server -> server.address().equals(writer.server()) && hasCurrentFacts(server))
            .findFirst();
    if (polled.isPresent()) {
      return evaluateServer(writer.site(), polled.get());
    }
    OptionalLong ageMillis =
        evidence
            .sites()
            .filter(
                s -> evidence.pool(s).filter(p -> p.failsafe().hasFreshHeartbeats()).isPresent())
            .flatMapToLong(site -> evidence.reportAgeMillis(site).stream())
            .min();
    return writableThroughAddress(writer.site(), writer.server(), ageMillis);
  }

  private WriteStatus evaluateUnadopted(ServerAddress writer) {
    return evidence
        .sites()
        .flatMap(
            site ->
                evidence
                    .servers(site)
                    .filter(server -> server.address().equals(writer))
                    .map(server -> evaluateServer(site, server)))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Before the adoption, MPP does not fence a FAILED server, which may be the only writable one.
   */
  private Optional<WriteStatus> evaluateFailedUnadopted() {
    List<ServerView> writable =
        evidence
            .sites()
            .flatMap(evidence::servers)
            .filter(WriteStatusEvaluator::isPolledWritable)
            .toList();
    return evidence.entry().lastActiveSite().isEmpty()
            && writable.size() == 1
            && writable.getFirst().state().isFailed()
        ? Optional.of(evaluateUnadopted(writable.getFirst().address()))
        : Optional.empty();
  }

  /** Without a lease, only the polls of all servers can show that none is writable. */
  private WriteStatus evaluateObserved() {
    List<WriteStatus> primaries =
        evidence
            .sites()
            .flatMap(
                site ->
                    evidence
                        .servers(site)
                        .filter(WriteStatusEvaluator::isPolledWritable)
                        .filter(
                            server ->
                                server.state() == ServerState.ACTIVE
                                    || !server.facts().orElseThrow().isIoThreadStarted())
                        .map(server -> evaluateServer(site, server)))
            .toList();
    if (primaries.size() == 1) {
      return primaries.getFirst();
    }
    if (primaries.size() > 1) {
      return WriteStatus.unknown("several servers are writable", evidence.oldestReportAgeMillis());
    }
    Optional<SiteId> unreachable =
        evidence.sites().filter(site -> evidence.pool(site).isEmpty()).findFirst();
    if (unreachable.isPresent()) {
      return unreachable(unreachable.get());
    }
    return evidence
        .sites()
        .flatMap(evidence::servers)
        .filter(server -> !isKnownNotWritable(server))
        .findFirst()
        .map(
            server ->
                WriteStatus.unknown(server.address() + " may be writable", OptionalLong.empty()))
        .orElseGet(() -> WriteStatus.notWritable(NO_WRITER, evidence.oldestReportAgeMillis()));
  }

  private WriteStatus evaluateCluster() {
    Optional<SiteId> active = evidence.activeSite();
    if (active.isEmpty() && !evidence.snapshot().hasQuorum(evidence.nowNanos())) {
      return withoutQuorum();
    }
    if (active.isPresent() && evidence.pool(active.get()).isEmpty()) {
      return unreachable(active.get());
    }
    List<SiteId> sites =
        evidence.sites().filter(site -> !committingWriters(site).isEmpty()).toList();
    if (sites.isEmpty()) {
      return evidence.snapshot().isObserveOnly(evidence.service())
          ? WriteStatus.unknown("MPP does not route the cluster's clients", OptionalLong.empty())
          : WriteStatus.notWritable(
              "no Galera member commits the writes of clients", evidence.oldestReportAgeMillis());
    }
    SiteId site = active.filter(sites::contains).orElse(sites.getFirst());
    List<ServerAddress> writers =
        sites.stream().flatMap(each -> committingWriters(each).stream()).toList();
    return WriteStatus.writable(site, writers, evidence.reportAgeMillis(site));
  }

  private List<ServerAddress> committingWriters(SiteId site) {
    return evidence
        .servers(site)
        .filter(server -> server.state() == ServerState.ACTIVE)
        .filter(server -> !server.galeraAssessment().stalled())
        .map(ServerView::address)
        .toList();
  }

  private WriteStatus writableThroughAddress(
      SiteId site, ServerAddress server, OptionalLong ageMillis) {
    return evidence
            .pool(site)
            .filter(p -> p.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING))
            .isPresent()
        ? WriteStatus.notWritable(
            "the service address fails, and only direct connections to %s can write"
                .formatted(server),
            ageMillis)
        : WriteStatus.writable(site, List.of(server), ageMillis);
  }

  private WriteStatus unreachable(SiteId site) {
    return WriteStatus.unknown(
        evidence.localSite() + " cannot reach " + site, evidence.reportAgeMillis(site));
  }

  private WriteStatus withoutQuorum() {
    return WriteStatus.unknown(
        evidence.localSite() + " has no quorum, and another site may accept writes",
        evidence.leaseStoreAgeMillis());
  }

  private static boolean hasCurrentFacts(ServerView server) {
    return server.pollFailure().isEmpty() && server.facts().isPresent();
  }

  private static boolean isPolledWritable(ServerView server) {
    return hasCurrentFacts(server) && server.facts().orElseThrow().access() == WriteAccess.ALL;
  }

  private static boolean isKnownNotWritable(ServerView server) {
    return hasCurrentFacts(server)
        ? !isPolledWritable(server)
        : server.pollFailure().filter(PollFailure::indicatesServerDown).isPresent();
  }
}
