package dev.mpp.cli.show;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.terminal.AnsiColors;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.PromotionBlockerKind;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusWarning;
import dev.mpp.proto.v1.Verdict;
import dev.mpp.proto.v1.Verdict.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Summarizes the health of each service as reported by the queried node, worst first. */
public final class StatusSummary {
  /** With more services, the footer shows counts instead of repeating the verdicts. */
  private static final int MAX_FOOTER_SERVICES = 3;

  private static final String FAILSAFE_FAULT_CODE = "failsafe-mode";
  private static final int LABEL_WIDTH = 10;
  private static final int MIN_FACT_WIDTH = 10;
  private static final List<Level> WORST_FIRST =
      List.of(Level.DOWN, Level.DEGRADED, Level.OBSERVING, Level.OK);
  private static final String NO_SERVICES = "OK  no service is configured";

  private StatusSummary() {}

  /** Returns the worst level of all services: 0 for OK, 1 for OBSERVING or DEGRADED, 2 for DOWN. */
  public static int exitStatus(StatusReply reply) {
    return reply.getServicesList().stream()
        .mapToInt(
            s ->
                switch (s.getVerdict().getLevel()) {
                  case OK -> 0;
                  case DOWN -> 2;
                  case OBSERVING, DEGRADED, LEVEL_UNSPECIFIED, UNRECOGNIZED -> 1;
                })
        .max()
        .orElse(0);
  }

  public static List<ServiceStatus> worstFirst(StatusReply reply) {
    return reply.getServicesList().stream()
        .sorted(Comparator.comparingInt(s -> WORST_FIRST.indexOf(s.getVerdict().getLevel())))
        .toList();
  }

  /** Returns the headline and fault code of each service, least healthy first. */
  public static List<String> verdictLines(StatusReply reply) {
    return linePerService(
        reply,
        v -> v.getHeadline() + (v.getFaultCode().isEmpty() ? "" : " [" + v.getFaultCode() + "]"));
  }

  private static List<String> linePerService(StatusReply reply, Function<Verdict, String> text) {
    return reply.getServicesCount() == 0
        ? List.of(NO_SERVICES)
        : worstFirst(reply).stream().map(s -> withLevel(s, text.apply(s.getVerdict()))).toList();
  }

  private static String withLevel(ServiceStatus service, String text) {
    return CliText.padRight(service.getVerdict().getLevel().name(), 3)
        + " "
        + service.getService()
        + " "
        + CliText.sanitize(text);
  }

  /**
   * Returns each service's headline, its present state with one fact per line, and its last outage,
   * wrapped to the width.
   */
  public static List<String> verdictBlocks(StatusReply reply, int width) {
    List<String> lines = new ArrayList<>();
    for (ServiceStatus service : worstFirst(reply)) {
      Verdict verdict = service.getVerdict();
      lines.addAll(CliText.wrapWithHangingIndent(withLevel(service, verdict.getHeadline()), width));
      // Every other headline states where writes go.
      if (hasUnknownWrites(service)) {
        lines.addAll(labelled("Writes", List.of(verdict.getWrites().getDescription()), width));
      }
      lines.addAll(labelled("Detail", verdict.getDetailsList(), width));
      List<String> regions =
          verdict.getRegionsList().stream().map(Verdict.Region::getText).toList();
      // Regions have no roles in observe mode.
      lines.addAll(labelled("Region", service.getObserved() ? List.of() : regions, width));
      lines.addAll(labelled("Data", verdict.getDataRisksList(), width));
      lines.addAll(labelled("Action", verdict.getRemedyStepsList(), width));
      if (!verdict.getFaultCode().isEmpty()) {
        // The section of a shared runbook has the name of the code, so the file name is enough.
        String code =
            verdict.getFaultCode() + " (" + verdict.getRunbook().replaceFirst("#.*", "") + ")";
        lines.addAll(labelled("Code", List.of(code), width));
      }
      for (var event : verdict.getRecentEventsList()) {
        lines.add("");
        lines.add("  Last " + CliText.sanitize(event.getKind()) + ":");
        lines.addAll(indentFacts(event.getFactsList(), width));
      }
    }
    return lines.isEmpty() ? List.of(NO_SERVICES) : lines;
  }

  private static List<String> labelled(String label, List<String> facts, int width) {
    List<String> lines = indentFacts(facts, width);
    if (!lines.isEmpty()) {
      String prefix = CliText.padRight("  " + label + ":", LABEL_WIDTH);
      lines.set(0, prefix + lines.getFirst().substring(LABEL_WIDTH));
    }
    return lines;
  }

  /**
   * Starts each fact on its own line, and indents the continuation lines of a long fact further.
   */
  private static List<String> indentFacts(List<String> facts, int width) {
    List<String> lines = new ArrayList<>();
    for (String fact : facts) {
      CliText.wrapKeepingCommand(
              CliText.sanitize(fact), Math.max(MIN_FACT_WIDTH, width - LABEL_WIDTH))
          .forEach(line -> lines.add(" ".repeat(LABEL_WIDTH) + line));
    }
    return lines;
  }

  /** Returns each service's headline, or the counts per level if there are many services. */
  public static List<String> footerLines(StatusReply reply, int width) {
    if (reply.getServicesCount() <= MAX_FOOTER_SERVICES) {
      return linePerService(reply, Verdict::getHeadline).stream()
          .flatMap(line -> CliText.wrapWithHangingIndent(line, width).stream())
          .toList();
    }
    Map<Level, Integer> counts = new LinkedHashMap<>();
    worstFirst(reply).forEach(s -> counts.merge(s.getVerdict().getLevel(), 1, Integer::sum));
    StringJoiner line = new StringJoiner(", ", "", " of " + reply.getServicesCount() + " services");
    counts.forEach((level, count) -> line.add(level + " " + count));
    return List.of(line.toString());
  }

  /** Colors the level at the start of a verdict line. */
  public static String colorLevel(String line, AnsiColors paint) {
    String level = line.split("[ ,]", 2)[0];
    String rest = line.substring(level.length());
    return switch (level) {
      case "OK" -> paint.good(level) + rest;
      case "DEGRADED" -> paint.warning(level) + rest;
      case "DOWN" -> paint.bad(level) + rest;
      default -> line;
    };
  }

  /**
   * Returns whether the pool's site holds the lease and is serving, in which case its eligibility
   * is irrelevant.
   */
  public static boolean isServing(ServiceStatus s, SiteView site, PoolView pool) {
    boolean holdsLease = s.getHolder().equals(site.getSite());
    return (!s.getActiveSite().isEmpty() || isInFailsafeMode(s))
        && s.getActiveConfirmed()
        && holdsLease
        && !isPoolFailed(pool);
  }

  /** Returns whether the queried node reports that it cannot know where writes go. */
  public static boolean hasUnknownWrites(ServiceStatus s) {
    return s.getVerdict().getWrites().getState() == Verdict.Writes.State.UNKNOWN;
  }

  /** Returns whether the recorded holder's server is writable without a lease. */
  public static boolean isInFailsafeMode(ServiceStatus s) {
    return s.getVerdict().getFaultCode().equals(FAILSAFE_FAULT_CODE);
  }

  /**
   * Returns whether the holder's server is or may be writable although its lease has expired. Only
   * failsafe mode keeps such a service from being DOWN.
   */
  public static boolean mayBeWritableWithoutLease(ServiceStatus s) {
    return s.getActiveSite().isEmpty()
        && s.getActiveConfirmed()
        && !s.getObserved()
        && s.getVerdict().getLevel() == Level.DEGRADED;
  }

  /** Returns whether the queried node's lease holders and in-sync sets may be outdated. */
  public static boolean hasLostQuorum(StatusReply reply) {
    var leaseStore = reply.getLeaseStore();
    return !leaseStore.hasStalenessMillis()
        || leaseStore.getStalenessMillis() > ReportedSiteView.STALE_AFTER_MILLIS;
  }

  /** Prefixes information from the lease store with a caveat if quorum is lost. */
  public static String qualifyIfNoQuorum(StatusReply reply, String text) {
    return hasLostQuorum(reply) ? "may be out of date (no quorum): " + text : text;
  }

  /** An unknown pool status also counts as failed. */
  static boolean isPoolFailed(PoolView pool) {
    return !CliText.enumName(pool.getStatus()).startsWith("OK");
  }

  /** Returns the warnings that are not specific to one service. */
  public static List<String> deploymentWarnings(StatusReply reply) {
    List<String> warnings = new ArrayList<>();
    SiteView local = reply.getLocal();
    if (reply.getInsecure()) {
      warnings.add(Cli.INSECURE_WARNING);
    }
    if (reply.getAgeMillis() > ReportedSiteView.STALE_AFTER_MILLIS) {
      String age = ElapsedTime.formatMillis(reply.getAgeMillis());
      warnings.add("The event loop of " + local.getSite() + " has been stalled for " + age + ".");
    }
    reply.getPeersList().stream()
        .filter(p -> !p.getConnected())
        .forEach(p -> warnings.add(describeUnreachablePeer(p)));
    for (StatusWarning warning : reply.getWarningsList()) {
      warnings.add(warning.getMessage() + " [" + warning.getCode() + "]");
    }
    for (var o : reply.getSiteMaintenanceList()) {
      warnings.add(
          "%s cannot be promoted: %s by %s: %s (until mpp site return %1$s)"
              .formatted(o.getSite(), o.getMode(), o.getRequestedBy(), o.getReason()));
    }
    return warnings;
  }

  private static String describeUnreachablePeer(PeerStatus peer) {
    if (peer.getConnecting()) {
      return "This node has just started and is connecting to " + peer.getSite() + ".";
    }
    return peer.hasLastContactAgeMillis()
        ? "%s is unreachable. Its data is from the last contact, %s ago."
            .formatted(peer.getSite(), ElapsedTime.formatMillis(peer.getLastContactAgeMillis()))
        : peer.getSite() + " has been unreachable since this node started.";
  }

  /** Lists the in-sync set, and marks a member that is known to lack data nevertheless. */
  public static String describeInSyncSites(StatusReply reply, ServiceStatus service) {
    return service.getInSyncSitesList().stream()
        .map(site -> hasIncompleteData(reply, service, site) ? site + " (data incomplete)" : site)
        .collect(Collectors.joining(", ", "in sync: ", ""));
  }

  private static boolean hasIncompleteData(StatusReply reply, ServiceStatus service, String site) {
    return ReportedSiteView.of(reply).stream()
        .filter(reported -> reported.view().getSite().equals(site))
        .flatMap(reported -> reported.pool(service.getService()).stream())
        .flatMap(pool -> pool.getBlockersList().stream())
        .anyMatch(b -> b.getKind() == PromotionBlockerKind.PROMOTION_BLOCKER_KIND_INCOMPLETE_DATA);
  }
}
