package dev.mpp.core.readiness;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The readiness evaluation of one service. Status, {@code mpp ready}, switchover preconditions,
 * {@code /health} and metrics all use this result. Failovers and isolation handovers never wait for
 * it. Immutable.
 *
 * <p>Findings never block a failover. A check that cannot run blocks nothing and is never counted
 * as passed, because some checks can never run in a correct deployment.
 *
 * @param activeFindings findings on the ACTIVE server, most severe first, and then the notes of all
 *     servers. A note is a finding that has passed, and affects no result.
 * @param standbys every other server, with its own findings and its differences from the ACTIVE
 *     server
 * @param reseed what a command needs to copy the ACTIVE server's tables
 */
public record Readiness(
    Optional<StandbyReadiness.ActiveServer> active,
    List<Finding> activeFindings,
    List<StandbyReadiness> standbys,
    ReseedAdvice reseed) {
  /** No server was inspected. */
  public static final Readiness UNKNOWN =
      new Readiness(Optional.empty(), List.of(), List.of(), ReseedAdvice.NONE);

  public Readiness {
    activeFindings = List.copyOf(activeFindings);
    standbys = List.copyOf(standbys);
  }

  /** A finding, normally of severity ERROR, and the server that it concerns. */
  public record Blocker(ServerAddress server, Finding finding) {
    /** The server and the problem, without the remedy. */
    public String problem() {
      return server + ": " + finding.description();
    }

    /**
     * Joins the first three problems and their remedies into one line. Returns an empty string if
     * there are no blockers.
     */
    public static String describe(List<Blocker> blockers) {
      int shown = 3;
      return blockers.stream()
              .limit(shown)
              .map(b -> b.problem() + " -> " + b.finding().remedy())
              .collect(Collectors.joining("; "))
          + (blockers.size() > shown ? "; mpp ready lists more" : "");
    }
  }

  /**
   * Evaluates the latest views and inspections. Inspections from before a role change or a repair
   * are not compared.
   */
  public static Readiness evaluate(
      ServiceName service,
      Collection<SiteView> views,
      Optional<StandbyReadiness.ActiveServer> active,
      StandbyReadiness.ProfileSource profiles) {
    Predicate<ServerView> isActive =
        server -> active.filter(a -> a.server().equals(server.address())).isPresent();
    Optional<ServerProfile> activeProfile =
        active.flatMap(a -> profiles.findProfile(a.site(), service, a.server()));
    Optional<ServerProfile> reference =
        activeProfile.filter(
            profile ->
                views.stream()
                    .flatMap(view -> StandbyReadiness.serversOf(service, view).stream())
                    .filter(isActive)
                    .noneMatch(profile::predatesRoleChange));

    List<StandbyReadiness> standbys = new ArrayList<>();
    List<ServerProfile> promotable = new ArrayList<>(reference.stream().toList());
    Set<String> members = new HashSet<>();
    List<Finding> notes = new ArrayList<>();
    for (SiteView view : views) {
      for (ServerView server : StandbyReadiness.serversOf(service, view)) {
        members.add(server.address().toString());
        if (isActive.test(server)) {
          continue;
        }
        // A server that is being seeded has incomplete data. Following advice that is based on its
        // profile could damage the ACTIVE server.
        Optional<ServerProfile> profile =
            server.isSeeding()
                ? Optional.empty()
                : profiles.findProfile(view.site(), service, server.address());
        profile.filter(_ -> server.type() != ServerType.READ_ONLY).ifPresent(promotable::add);
        List<Finding> findings = new ArrayList<>();
        findingsOf(profile)
            .forEach(finding -> (finding.hasPassed() ? notes : findings).add(finding));
        boolean compared =
            reference.isPresent()
                && profile.isPresent()
                && !profile.get().predatesRoleChange(server)
                && !profile.get().predatesCatchUp(server);
        if (compared) {
          findings.addAll(profiles.compare(reference.get(), profile.get()));
        }
        standbys.add(
            new StandbyReadiness(
                view.site(), server, compared, filterAndSort(findings, service, profiles)));
      }
    }
    List<Finding> activeFindings = new ArrayList<>(findingsOf(activeProfile));
    activeFindings.addAll(notes);
    activeFindings.addAll(profiles.listDisabledChecks(service));
    views.forEach(view -> findUncheckedAddress(service, view).ifPresent(activeFindings::add));
    reference.ifPresent(
        profile -> activeFindings.addAll(ExternalChannelCheck.run(profile, promotable, members)));
    return new Readiness(
        active,
        filterAndSort(activeFindings, service, profiles),
        standbys,
        activeProfile.map(ServerProfile::reseedAdvice).orElse(ReseedAdvice.NONE));
  }

  /**
   * A failing address is a fault instead, because an ERROR would block the switchover away from it.
   */
  private static Optional<Finding> findUncheckedAddress(ServiceName service, SiteView view) {
    return view.pool(service)
        .flatMap(pool -> pool.findAlert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED))
        .map(
            alert ->
                Finding.notChecked(
                    CheckId.SERVICE_ADDRESS,
                    view.site()
                        + "'s service address is not checked: "
                        + alert.problem().describe(),
                    alert.problem().remedy()));
  }

  private static List<Finding> findingsOf(Optional<ServerProfile> profile) {
    return profile.map(ServerProfile::findings).orElse(List.of());
  }

  private static List<Finding> filterAndSort(
      List<Finding> findings, ServiceName service, StandbyReadiness.ProfileSource profiles) {
    return findings.stream()
        .filter(finding -> !(finding.hasPassed() && profiles.isIgnored(service, finding.check())))
        .map(
            finding ->
                profiles.isIgnored(service, finding.check())
                    ? Finding.notChecked(
                        finding.check(), "findings are hidden by readiness.ignore", "")
                    : finding)
        .distinct()
        .sorted(Comparator.comparing(Finding::severity))
        .toList();
  }

  /** All blockers on the ACTIVE server and on candidates. Any one makes the service DEGRADED. */
  public List<Blocker> blockers() {
    return selectFindings(_ -> true, Finding::isError);
  }

  /**
   * Counts the findings that do not affect the status, or returns an empty string if there are
   * none. A finding that several servers share counts once.
   */
  public String summarizeAdvice() {
    List<Finding> blocking = blockers().stream().map(Blocker::finding).toList();
    long count =
        Stream.concat(
                activeFindings.stream(), standbys.stream().flatMap(s -> s.findings().stream()))
            .filter(finding -> finding.hasFailed() && !blocking.contains(finding))
            .distinct()
            .count();
    return count == 0
        ? ""
        : count + (count == 1 ? " readiness finding" : " readiness findings") + " to review";
  }

  /**
   * The checks on the ACTIVE server and on candidates that could not run or are ignored, sorted by
   * name.
   */
  public List<CheckId> skippedChecks() {
    return skippedChecks(_ -> true);
  }

  /** Like {@link #skippedChecks()}, for the selected candidates. */
  public List<CheckId> skippedChecks(Predicate<StandbyReadiness> isTarget) {
    Stream<CheckId> uncompared =
        standbys.stream()
            .filter(isTarget)
            .filter(s -> s.isCandidate() && !s.compared() && s.server().galera().isEmpty())
            .map(_ -> CheckId.COMPARISON);
    Stream<CheckId> reported =
        selectFindings(isTarget, f -> f.severity() == Severity.NOT_CHECKED).stream()
            .map(located -> located.finding().check());
    return Stream.concat(uncompared, reported)
        .distinct()
        .sorted(Comparator.comparing(CheckId::name))
        .toList();
  }

  /**
   * The blockers of a switchover to the selected candidates, including those on the ACTIVE server.
   * A switchover would stop a working external channel, but cannot harm a stopped one.
   */
  public List<Blocker> blockers(Predicate<StandbyReadiness> isTarget) {
    return selectFindings(
        isTarget,
        finding ->
            finding.check().equals(CheckId.CHANNEL)
                ? finding.hasFailed()
                : finding.isError() && !finding.check().equals(CheckId.CHANNEL_STOPPED));
  }

  private List<Blocker> selectFindings(
      Predicate<StandbyReadiness> isTarget, Predicate<Finding> filter) {
    Stream<Blocker> onActive = active.stream().flatMap(a -> blockersOn(a.server(), activeFindings));
    Stream<Blocker> onTargets =
        standbys.stream()
            .filter(StandbyReadiness::isCandidate)
            .filter(isTarget)
            .flatMap(s -> blockersOn(s.server().address(), s.findings()));
    return Stream.concat(onActive, onTargets)
        .filter(located -> filter.test(located.finding()))
        .toList();
  }

  private static Stream<Blocker> blockersOn(ServerAddress server, List<Finding> findings) {
    return findings.stream().map(finding -> new Blocker(server, finding));
  }

  /** The sites to which a planned switchover is blocked, each with the reason. */
  public SortedMap<SiteId, String> blockedSites() {
    SortedMap<SiteId, String> blocked = new TreeMap<>();
    for (StandbyReadiness standby : standbys) {
      List<Blocker> blockers = blockers(s -> s.site().equals(standby.site()));
      if (!blockers.isEmpty()) {
        blocked.put(standby.site(), Blocker.describe(blockers));
      }
    }
    return blocked;
  }

  /** The standbys to which a planned switchover is blocked. */
  public Set<ServerAddress> blockedServers() {
    return standbys.stream()
        .filter(standby -> !blockers(standby::equals).isEmpty())
        .map(standby -> standby.server().address())
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns a copy without account names and setting values, for unauthenticated readers. */
  public Readiness redacted() {
    return new Readiness(
        active,
        redact(activeFindings),
        standbys.stream()
            .map(
                s -> new StandbyReadiness(s.site(), s.server(), s.compared(), redact(s.findings())))
            .toList(),
        reseed.redacted());
  }

  /**
   * Returns the findings with generic descriptions and remedies, keeping only their severity and
   * name. Omits notes.
   */
  private static List<Finding> redact(List<Finding> findings) {
    return findings.stream()
        .filter(f -> !f.hasPassed())
        .map(
            f ->
                new Finding(
                    f.severity(),
                    f.check(),
                    "readiness check " + f.check() + (f.hasFailed() ? " failed" : " could not run"),
                    "mpp ready"))
        .toList();
  }
}
