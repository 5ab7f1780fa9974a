package dev.mpp.view.status.verdict;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.WriterEvidence;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds to a verdict the problems that can accompany any condition.
 *
 * <pre>
 *   Problem                                         Effect
 *   the ACTIVE site's service address is failing    DOWN
 *   a failed handshake with a missing peer          a detail, and the remedy
 *   a split brain or an isolated site               stated first; at least DEGRADED
 *   an untested server series                       a detail
 *   a problem of a node                             at least DEGRADED
 *   readiness checks that did not run               a detail of OK
 * </pre>
 */
record VerdictCaveats(ServiceEvidence evidence, ServiceProblems problems) {
  /** The codes whose usual remedy is to start a node or to restore the network. */
  private static final Set<FaultCode> CONNECTIVITY_CODES =
      Set.of(
          FaultCode.QUORUM_LOST,
          FaultCode.PEER_NOT_PROVEN_DOWN,
          FaultCode.NODE_STARTING,
          FaultCode.FAILSAFE_MODE,
          FaultCode.SITE_UNREACHABLE);

  private record Report(SiteView node, NodeFault fault) {
    String describe() {
      return nodeName() + " " + fault.summary();
    }

    String nodeName() {
      return node.site() + (node.instance().isEmpty() ? "" : "/" + node.instance());
    }

    FaultCode code() {
      return fault.code();
    }

    Remedy remedy() {
      return code().remedyFor(node.site()).then("for details, run", mpp("status").at(nodeName()));
    }
  }

  ServiceVerdict addTo(ServiceVerdict base) {
    ServiceVerdict verdict = withFailingAddress(base);
    verdict = withHandshakeFailures(verdict);
    verdict = withHeadlines(verdict);
    verdict = withUntestedSeries(verdict);
    verdict = withNodeFaults(verdict);
    return withSkippedChecks(verdict);
  }

  /** Names the cause if peers are unreachable although the network works. */
  private ServiceVerdict withHandshakeFailures(ServiceVerdict base) {
    List<Problem> failures =
        evidence.snapshot().localView().links().stream()
            .flatMap(link -> link.handshakeFailure().stream())
            .toList();
    if (failures.isEmpty() || base.code().filter(CONNECTIVITY_CODES::contains).isEmpty()) {
      return base;
    }
    String stated = base.text().description();
    boolean explainsAll = failures.size() >= evidence.unreachableSiteNames().size();
    Remedy remedy = failures.stream().map(Problem::remedy).reduce(Remedy.NONE, Remedy::then);
    return base.withDetails(
            failures.stream()
                .map(Problem::description)
                .filter(problem -> !stated.contains(problem))
                .toList())
        .withAction(explainsAll ? remedy : remedy.then(base.action()));
  }

  /** Reports a writable service as DOWN if its published address fails. */
  private ServiceVerdict withFailingAddress(ServiceVerdict base) {
    if (base.level() == Level.DOWN) {
      return base;
    }
    Optional<Fault> failing =
        problems.networkFaults().stream()
            .filter(fault -> fault.code() == FaultCode.ADDRESS_FAILING)
            .filter(
                fault ->
                    WriterEvidence.findWriterSite(
                            evidence.snapshot(), evidence.service(), evidence.nowNanos())
                        .equals(Optional.of(fault.site())))
            // An address that fails only some probes leaves the service writable.
            .filter(
                fault ->
                    evidence
                        .pool(fault.site())
                        .filter(pool -> pool.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING))
                        .isPresent())
            .findFirst();
    if (failing.isEmpty()) {
      return base;
    }
    Fault fault = failing.get();
    List<Fault> others = problems.faults().stream().filter(other -> !other.equals(fault)).toList();
    VerdictText text =
        problems
            .toText(fault)
            .withDetail(
                "only direct connections can write" + LocationText.describe(evidence, fault.site()))
            .withDetails(problems.describeRemaining(others))
            .withDetails(problems.describeFailedChecks());
    return base.with()
        .level(Level.DOWN)
        .code(Optional.of(fault.code()))
        .text(text)
        .durationMillis(problems.durationMillis(fault))
        .action(problems.remedyFor(fault))
        .recoversAutomatically(false)
        .build();
  }

  /**
   * Prepends any split brain or site isolation to a verdict and raises its level to at least
   * DEGRADED.
   */
  private ServiceVerdict withHeadlines(ServiceVerdict base) {
    List<Fault> headlines =
        problems.networkFaults().stream()
            .filter(Fault::isHeadline)
            .sorted(Comparator.comparing(Fault::code))
            .toList();
    if (headlines.isEmpty() || evidence.isNodeStalled()) {
      return base;
    }
    Fault first = headlines.getFirst();
    VerdictText text = problems.toText(headlines).withDetails(base.text().clauses());
    boolean splitBrain = first.code() == FaultCode.SPLIT_BRAIN;
    boolean down = base.level() == Level.DOWN;
    // A split brain's remedy covers errant transactions, and an isolation explains a missing
    // target.
    boolean explained = splitBrain || base.code().equals(Optional.of(FaultCode.NO_FAILOVER_TARGET));
    Remedy remedy = first.remedy().then(explained && !down ? Remedy.NONE : base.action());
    return base.with()
        .level(down ? Level.DOWN : Level.DEGRADED)
        .code(Optional.of(first.code()))
        .text(text)
        .durationMillis(down ? base.durationMillis() : problems.durationMillis(first))
        .dataRisks(splitBrain ? List.of() : base.dataRisks())
        .action(remedy)
        .recentOutages(splitBrain ? List.of() : base.recentOutages())
        .build();
  }

  /**
   * Names any untested release series in use. A series that the configuration does not accept also
   * fails a readiness check.
   */
  private ServiceVerdict withUntestedSeries(ServiceVerdict base) {
    String series =
        evidence
            .sites()
            .flatMap(evidence::servers)
            .flatMap(server -> server.facts().stream())
            .map(facts -> ServerVersion.parse(facts.version()))
            .filter(ServerVersion::isUntestedSeries)
            .map(ServerVersion::describeSeries)
            .distinct()
            .collect(Collectors.joining(", "));
    return series.isEmpty() ? base : base.withDetails(List.of("untested server series: " + series));
  }

  /**
   * Makes a verdict without a fault DEGRADED if a node has a problem. Any other verdict keeps its
   * headline, unless a rollback explains why a site is not eligible.
   */
  private ServiceVerdict withNodeFaults(ServiceVerdict base) {
    NodeSnapshot snapshot = evidence.snapshot();
    Stream<SiteView> localNodes =
        Stream.concat(
            Stream.of(snapshot.localView()),
            snapshot
                .otherInstance()
                .filter(NodeSnapshot.OtherInstance::up)
                .flatMap(NodeSnapshot.OtherInstance::view)
                .stream());
    Stream<SiteView> peers =
        snapshot.peers().stream()
            .filter(peer -> peer.isFresh(evidence.nowNanos()))
            .flatMap(peer -> peer.view().stream());
    List<Report> reports =
        Stream.concat(localNodes, peers)
            .flatMap(
                view ->
                    view.problems().stream()
                        .filter(problem -> problem.affects(evidence.name()))
                        .map(problem -> new Report(view, problem)))
            .sorted(Comparator.comparing(Report::code))
            .toList();
    List<String> descriptions = reports.stream().map(Report::describe).distinct().toList();
    Optional<Report> cause =
        reports.stream()
            .filter(
                report ->
                    base.code().isEmpty()
                        || (base.code().get() == FaultCode.SITE_NOT_ELIGIBLE
                            && report.code() == FaultCode.DATA_ROLLED_BACK))
            .findFirst();
    if (cause.isEmpty()) {
      return withDiskRemedy(base, reports).withDetails(descriptions);
    }
    Report worst = cause.get();
    List<String> others =
        descriptions.stream().filter(description -> !description.equals(worst.describe())).toList();
    VerdictText text =
        VerdictText.of(worst.describe()).withDetails(others).withDetails(base.text().clauses());
    return base.with()
        .level(Level.DEGRADED)
        .code(Optional.of(worst.code()))
        .text(text)
        .durationMillis(OptionalLong.empty())
        .action(worst.remedy())
        .build();
  }

  /** A node that cannot write to its disk cannot vote, although the network works. */
  private ServiceVerdict withDiskRemedy(ServiceVerdict base, List<Report> reports) {
    Remedy repair =
        reports.stream()
            .filter(report -> report.code() == FaultCode.DISK_FAILING)
            .map(Report::remedy)
            .reduce(Remedy.NONE, Remedy::then);
    if (repair.isEmpty() || base.code().filter(CONNECTIVITY_CODES::contains).isEmpty()) {
      return base;
    }
    return base.withAction(
        evidence.unreachableSiteNames().isEmpty() ? repair : repair.then(base.action()));
  }

  /** Names the checks that the status OK does not cover. */
  private ServiceVerdict withSkippedChecks(ServiceVerdict base) {
    String skipped =
        problems.readiness().skippedChecks().stream()
            .map(CheckId::name)
            .collect(Collectors.joining(", "));
    return base.level() != Level.OK || skipped.isEmpty()
        ? base
        : base.withDetails(List.of("not checked: " + skipped + " (see mpp ready)"));
  }
}
