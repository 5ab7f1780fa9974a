package dev.mpp.node.notify;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.notify.Notification.Topic;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.alert.ServerRecovery;
import dev.mpp.view.status.alert.SingleCopyCondition;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.history.Outage;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.history.RecentRevert;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import dev.mpp.view.status.verdict.WriteStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines which notifications this site must send to which targets, from snapshots and the
 * record of earlier deliveries. Performs no I/O and takes the time as an argument. Not thread-safe.
 */
final class NotificationPlanner {
  /** A pseudo-target for which the first live site is responsible, regardless of reachability. */
  private static final String ANY_TARGET = "*";

  private static final long MAX_PENDING_NANOS = 3_600_000_000_000L;

  private final DeliveryWatermarks watermarks;
  private final Supplier<List<SiteId>> sites;
  private final OutageHistory outageHistory;
  private final StandbyReadiness.ProfileSource inspections;
  private final Supplier<List<NodeWarning>> nodeWarnings;

  /** The code of each warning that this process has had or has found open, by topic subject. */
  private final Map<String, FaultCode> knownWarnings = new LinkedHashMap<>();

  private Map<String, ObservedCondition> observedBySubject = new HashMap<>();
  private List<ObservedCondition> stableConditions = List.of();

  /** Words the remedies of the snapshot that is being observed. */
  private CommandContext commands = CommandContext.NONE;

  /** The notification of each recent automatic revert, oldest first for each service. */
  private Map<LossEvidence.Revert, Notification> reverts = Map.of();

  /**
   * Per target, the condition starts that this site was to report. They stay due even after the
   * condition ends.
   */
  private final Map<String, Map<String, Notification>> undeliveredStarts = new HashMap<>();

  /**
   * @param sites all of them
   * @param outageHistory of this node
   * @param nodeWarnings supplies this node's current warnings
   * @param inspections the latest inspection of every server, for the readiness evaluation
   */
  NotificationPlanner(
      DeliveryWatermarks watermarks,
      Supplier<List<SiteId>> sites,
      OutageHistory outageHistory,
      Supplier<List<NodeWarning>> nodeWarnings,
      StandbyReadiness.ProfileSource inspections) {
    this.watermarks = watermarks;
    this.sites = sites;
    this.outageHistory = outageHistory;
    this.nodeWarnings = nodeWarnings;
    this.inspections = inspections;
  }

  /** Records changes of the ACTIVE server. Cheap enough to call ten times a second. */
  void observeRoles(NodeSnapshot snapshot, long nowNanos, long wallMillis) {
    if (snapshot.localView().passive()) {
      outageHistory.clearOutages(); // The acting instance sends the notifications.
    }
    outageHistory.update(snapshot, nowNanos, wallMillis);
  }

  /**
   * Returns the due notifications for each target, in the order of {@code targets}.
   *
   * @param reachableTargets the targets to which each site can deliver
   */
  List<List<Notification>> dueNotifications(
      List<Target> targets,
      NodeSnapshot snapshot,
      Map<SiteId, Set<String>> reachableTargets,
      long nowNanos) {
    SiteId self = snapshot.localView().site();
    List<List<Notification>> changes = new ArrayList<>();
    for (List<Outage> outages : outageHistory.recentOutages()) {
      if (outages.isEmpty()) {
        continue;
      }
      // A failover within a site is reported only by that site.
      for (boolean withinSite : new boolean[] {false, true}) {
        changes.add(
            outages.stream()
                .filter(outage -> outage.hasServerChanged() && outage.isWithinSite() == withinSite)
                .filter(outage -> !withinSite || outage.to().site().equals(self))
                .map(
                    outage -> Notification.ofOutage(outage, sites.get(), snapshot.commandContext()))
                .toList());
      }
    }
    SenderElection election = SenderElection.of(snapshot, reachableTargets, nowNanos);
    return targets.stream().map(t -> dueNotifications(t, changes, election, nowNanos)).toList();
  }

  private List<Notification> dueNotifications(
      Target target, List<List<Notification>> changes, SenderElection election, long nowNanos) {
    String name = target.name();
    Stream<Notification> roleChanges =
        changes.stream()
            .map(
                group ->
                    group.stream()
                        .filter(notification -> wants(target, notification.topic()))
                        .toList())
            .filter(group -> !group.isEmpty())
            .flatMap(
                group ->
                    Notification.summarizeAfter(
                        watermarks.lastDelivered(name, group.getFirst().subject()), group)
                        .stream());
    Stream<Notification> conditionChanges =
        stableConditions.stream()
            .filter(observed -> wants(target, observed.condition().topic()))
            .flatMap(
                observed ->
                    observed
                        .notificationAfter(
                            watermarks.lastDelivered(name, observed.condition().topic().subject()))
                        .stream())
            .filter(
                notification ->
                    notification.phase() == Notification.Phase.ENDS
                        || !watermarks.wasJustDelivered(name, notification.subject(), nowNanos));
    Map<String, Notification> due = new LinkedHashMap<>();
    Map<String, Notification> undelivered =
        undeliveredStarts.computeIfAbsent(name, t -> new LinkedHashMap<>());
    undelivered
        .values()
        .removeIf(
            notification ->
                notification.number() <= watermarks.lastDelivered(name, notification.subject())
                    || nowNanos - notification.sinceNanos() > MAX_PENDING_NANOS);
    stableConditions.stream()
        .filter(observed -> observed.condition().problem().isEmpty())
        .map(observed -> undelivered.get(observed.condition().topic().subject()))
        .filter(
            notification ->
                notification != null
                    && (election.isLocalSender(notification, name, nowNanos)
                        || election.isLocalSender(notification, ANY_TARGET, nowNanos)))
        .forEach(notification -> due.put(notification.subject(), notification));
    Stream.concat(roleChanges, conditionChanges)
        .filter(notification -> election.isLocalSender(notification, name, nowNanos))
        .forEach(notification -> due.put(notification.subject(), notification));
    // Each revert names its own file, so they are sent one by one instead of as a summary.
    reverts.values().stream()
        .filter(revert -> wants(target, revert.topic()))
        .filter(revert -> revert.number() > watermarks.lastDelivered(name, revert.subject()))
        .filter(revert -> election.isLocalSender(revert, name, nowNanos))
        .forEach(revert -> due.putIfAbsent(revert.subject(), revert));
    due.values().stream()
        .filter(notification -> notification.phase() == Notification.Phase.BEGINS)
        .forEach(notification -> undelivered.put(notification.subject(), notification));
    return due.values().stream()
        .filter(notification -> watermarks.isWithinRateLimit(name, notification, nowNanos))
        .sorted(Comparator.comparing(notification -> !notification.isCritical()))
        .toList();
  }

  /**
   * Returns whether the notification destination subscribes to the topic's event type and service.
   */
  private static boolean wants(Target target, Topic topic) {
    return target.subscribesTo(topic.event(), topic.service());
  }

  /**
   * Decides from local knowledge which site sends a notification.
   *
   * <ul>
   *   <li>The sender is the first live site in the topic's order that can reach the target.
   *   <li>If no site could reach the target last time, all keep trying.
   *   <li>If a failover or switchover stays unreported, this site also sends it after one minute
   *       per position in that order.
   * </ul>
   *
   * <p>A site is live if this site or a reachable peer is connected to it, or if it holds a lease.
   * A site that is isolated only from this one sends its own notifications.
   *
   * @param reachableTargets the targets to which each site last said it can deliver
   */
  private record SenderElection(
      NodeSnapshot snapshot, Map<SiteId, Set<String>> reachableTargets, Set<SiteId> alive) {
    private static final long FALLBACK_DELAY_NANOS = 60_000_000_000L;

    /** The delay per rank, which lets a site learn of deliveries by higher-ranked sites. */
    private static final long RANK_DELAY_NANOS = 1_000_000_000L;

    /**
     * Determines which sites are running, directly or according to peers and leases, for choosing a
     * notification's sender.
     *
     * @param reachableTargets the names of the destinations to which each site can deliver
     */
    static SenderElection of(
        NodeSnapshot snapshot, Map<SiteId, Set<String>> reachableTargets, long nowNanos) {
      Set<SiteId> alive = new HashSet<>();
      alive.add(snapshot.localView().site());
      for (NodeSnapshot.Peer peer : snapshot.peers()) {
        if (peer.isFresh(nowNanos)) {
          alive.add(peer.site());
          peer.view().stream()
              .flatMap(v -> v.links().stream())
              .filter(SiteView.LinkView::up)
              .forEach(link -> alive.add(link.peer()));
        }
      }
      snapshot.services().forEach(service -> service.activeSite(nowNanos).ifPresent(alive::add));
      return new SenderElection(snapshot, reachableTargets, alive);
    }

    /**
     * Returns whether another site reports that it has no quorum and so knows nothing current about
     * the services.
     */
    private boolean lacksQuorum(SiteId site) {
      return !snapshot.runsWithoutRaft()
          && snapshot
              .peer(site)
              .flatMap(NodeSnapshot.Peer::view)
              .flatMap(SiteView::leaseStore)
              .map(SiteView.LeaseStoreReplicaView::freshAgeMillis)
              .filter(age -> age < 0 || age > NodeSnapshot.STALE_AFTER_NANOS / 1_000_000)
              .isPresent();
    }

    /**
     * Returns whether this node should send the notification now. The first running site that can
     * deliver it sends after a rank-based delay; other sites send one-time events only after a
     * longer delay.
     *
     * @param target the destination's name, or {@code ANY_TARGET}
     */
    boolean isLocalSender(Notification notification, String target, long nowNanos) {
      if (snapshot.localView().passive() && notification.service().isPresent()) {
        return false; // The acting instance sends the notifications.
      }
      SiteId self = snapshot.localView().site();
      boolean needsQuorum =
          notification.topic().event() != Event.SERVER_FAILED
              && notification.topic().event() != Event.FAILSAFE;
      List<SiteId> candidates =
          notification.topic().senderSites().stream()
              .filter(site -> alive.contains(site) && !(needsQuorum && lacksQuorum(site)))
              .toList();
      SiteId sender =
          candidates.stream()
              .filter(
                  site ->
                      target.equals(ANY_TARGET)
                          || reachableTargets.getOrDefault(site, Set.of()).contains(target))
              .findFirst()
              .orElse(self);
      int rank = notification.topic().senderSites().indexOf(self);
      long ageNanos = nowNanos - notification.sinceNanos();
      return sender.equals(self)
          ? ageNanos >= RANK_DELAY_NANOS * rank
          : notification.phase() == Notification.Phase.OCCURS
              && ageNanos > FALLBACK_DELAY_NANOS * (1 + rank);
    }
  }

  // ---- conditions ----

  /**
   * A monitored condition as this site sees it.
   *
   * @param problem the headline if there is a problem; otherwise empty
   * @param resolvedHeadline the headline once the problem is over
   * @param recovering whether the problem is ending by itself. It then opens no incident, but keeps
   *     an open one open and counts towards the debounce time, so that a crash loop is reported
   */
  private record Condition(
      Topic topic, Optional<String> problem, String resolvedHeadline, boolean recovering) {
    Condition(Topic topic, Optional<String> problem, String resolvedHeadline) {
      this(topic, problem, resolvedHeadline, false);
    }

    /** Returns how long the current state must last before it is reported. */
    Duration debounce() {
      return switch (topic.event()) {
        // Restarting the other node takes less time.
        case NO_FAILOVER_TARGET -> Duration.ofMinutes(2);
        // Long enough for the standby's host to reboot.
        case SINGLE_COPY -> problem.isPresent() ? Duration.ofMinutes(5) : Duration.ofSeconds(10);
        case DATA_LOSS -> Duration.ofSeconds(problem.isPresent() ? 0 : 30);
        case NOT_READY -> Duration.ofMinutes(1); // time to change a setting on every server
        case NO_QUORUM -> Duration.ofSeconds(20);
        // The probes' failure thresholds have already filtered out short failures.
        case ISOLATED, ADDRESS_FAILING, SPLIT_BRAIN ->
            Duration.ofSeconds(problem.isPresent() ? 0 : 10);
        // Report immediately, because MPP may exit as a result.
        case DISK -> Duration.ofSeconds(problem.isPresent() ? 0 : 10);
        // Routine work, such as a rolling reload, raises warnings for a few minutes. A refused
        // rejoin leaves the service without a standby until an operator acts, and a revoked
        // privilege can break a backup.
        case WARNING ->
            topic.faultCode().equals(Optional.of(FaultCode.AUTO_REJOIN_REFUSED))
                    || topic.faultCode().equals(Optional.of(FaultCode.PRIVILEGE_REVOKED))
                ? Duration.ofSeconds(10)
                : Duration.ofMinutes(problem.isPresent() ? 10 : 1);
        // A failover takes less than this after the lease expires.
        default -> Duration.ofSeconds(10);
      };
    }
  }

  /**
   * A condition and the time since which it has been in its current state. A target's watermark is
   * odd if the start of a problem was reported last. The next sender compares that with the current
   * state, so it need not have seen the change.
   *
   * @param sinceNanos monotonic time
   */
  private record ObservedCondition(Condition condition, long sinceNanos, long wallMillis) {
    /**
     * Returns the notification that brings a target up to date, if one is needed.
     *
     * @param lastDelivered the target's watermark; 0 for none
     */
    Optional<Notification> notificationAfter(long lastDelivered) {
      boolean reportedAsOpen = lastDelivered % 2 == 1;
      if (reportedAsOpen == condition.problem().isPresent() || condition.recovering()) {
        return Optional.empty();
      }
      Notification.Phase phase =
          reportedAsOpen ? Notification.Phase.ENDS : Notification.Phase.BEGINS;
      String headline = condition.problem().orElse(condition.resolvedHeadline());
      var noDetails = Notification.Details.ofReason(Optional.empty());
      return Optional.of(
          new Notification(
              condition.topic(),
              lastDelivered + 1,
              phase,
              headline,
              noDetails,
              sinceNanos,
              wallMillis,
              1));
    }
  }

  /**
   * Records that a service has been ACTIVE. This is stored because a restarted node cannot read the
   * lease store without a quorum.
   *
   * @return whether the watermarks changed and must be persisted
   */
  boolean recordDeploymentStarted(NodeSnapshot snapshot, long nowNanos) {
    return snapshot.services().stream().anyMatch(service -> service.entry().epoch() > 0)
        && watermarks.merge(
            Map.of(ANY_TARGET + " served/" + snapshot.localView().site(), 2L), nowNanos);
  }

  /**
   * Evaluates all conditions. A state is reported only after its debounce time, so transient
   * problems alert no operator.
   */
  void observeConditions(NodeSnapshot snapshot, long nowNanos, long wallMillis) {
    commands = snapshot.commandContext().forNotification();
    Map<String, ObservedCondition> next = new HashMap<>();
    List<ObservedCondition> result = new ArrayList<>();
    for (Condition condition : evaluateConditions(snapshot, nowNanos)) {
      ObservedCondition previous = observedBySubject.get(condition.topic().subject());
      result.add(
          previous != null
                  && previous.condition().problem().isPresent() == condition.problem().isPresent()
              ? new ObservedCondition(condition, previous.sinceNanos(), previous.wallMillis())
              : new ObservedCondition(condition, nowNanos, wallMillis));
      next.put(condition.topic().subject(), result.getLast());
    }
    observedBySubject = next;
    observeReverts(snapshot, nowNanos, wallMillis);
    stableConditions =
        result.stream()
            .filter(
                observed ->
                    nowNanos - observed.sinceNanos() >= observed.condition().debounce().toNanos())
            .toList();
  }

  private void observeReverts(NodeSnapshot snapshot, long nowNanos, long wallMillis) {
    Map<LossEvidence.Revert, Notification> next = new LinkedHashMap<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      for (RecentRevert recent : RecentRevert.find(snapshot, service.name(), wallMillis)) {
        next.put(
            recent.revert(),
            reverts.getOrDefault(
                recent.revert(),
                Notification.ofRevert(
                    service.name(), recent, sites.get(), nowNanos, snapshot.commandContext())));
      }
    }
    reverts = next;
  }

  /**
   * Discards the observed conditions. Conditions are not evaluated while no notification target is
   * configured, so the stored ones would become outdated.
   */
  void forgetConditions() {
    observedBySubject = Map.of();
    stableConditions = List.of();
  }

  /** Returns the current conditions, omitting those that this site cannot evaluate. */
  private List<Condition> evaluateConditions(NodeSnapshot snapshot, long nowNanos) {
    SiteId self = snapshot.localView().site();
    String instance = snapshot.localView().instance();
    String host = instance.isEmpty() ? self.name() : self + "." + instance;
    boolean quorum = snapshot.hasQuorum(nowNanos);
    // A new deployment starts site by site, initially without a quorum.
    boolean served = watermarks.lastDelivered(ANY_TARGET, "served/" + self) > 0;
    boolean hasFailsafeRecord =
        snapshot.services().stream().anyMatch(service -> service.entry().failsafe().isPresent());
    String noQuorumText =
        " has lost quorum. Unless the other sites still have quorum, no service accepts writes"
            + (hasFailsafeRecord ? " except in failsafe mode" : "")
            + "; check the status at another site";
    List<Condition> result = new ArrayList<>();
    result.add(
        new Condition(
            localTopic(self, "quorum/" + host, Event.NO_QUORUM, commands.render(mpp("list site"))),
            served && !quorum ? Optional.of(host + noQuorumText) : Optional.empty(),
            host + " has regained quorum"));
    // The servers of released services may reject MPP's login.
    Set<ServiceName> released = new HashSet<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      if (quorum && service.entry().epoch() > 0 && !snapshot.isObserveOnly(service)) {
        result.addAll(serviceConditions(snapshot, service, nowNanos));
        result.add(dataLossCondition(snapshot, service));
      } else if (quorum && snapshot.isObserveOnly(service)) {
        result.add(resolvedAsUnmanaged(service.name(), "down/", Event.DOWN));
        result.add(
            resolvedAsUnmanaged(service.name(), "no-failover-target/", Event.NO_FAILOVER_TARGET));
        result.add(resolvedAsUnmanaged(service.name(), "not-ready/", Event.NOT_READY));
        result.add(resolvedAsUnmanaged(service.name(), "single-copy/", Event.SINGLE_COPY));
      }
      failsafeCondition(snapshot, service, nowNanos).ifPresent(result::add);
      snapshot.findRelease(service).ifPresent(m -> released.add(service.name()));
    }
    for (SiteView view : snapshot.freshViews(nowNanos)) {
      for (SiteView.PoolView pool : view.pools()) {
        boolean managed = !released.contains(pool.service());
        pool.servers()
            .forEach(
                serverView ->
                    result.add(
                        serverCondition(
                            snapshot, view.site(), pool, serverView, managed, nowNanos)));
        result.addAll(networkConditions(view.site(), pool));
      }
    }
    result.addAll(resolvedForRemovedServers(snapshot));
    result.addAll(warningConditions(self, host));
    return result;
  }

  /**
   * Returns one condition per warning code and subject, so that a lasting warning cannot hide
   * another. Cleared warnings are included, also those that an earlier process reported.
   */
  private List<Condition> warningConditions(SiteId self, String host) {
    String prefix = "warning/" + host + "/";
    Map<String, List<String>> openSubjects = watermarks.openSubjectsByPrefix();
    for (FaultCode code : FaultCode.values()) {
      openSubjects
          .getOrDefault(prefix + code.externalName(), List.of())
          .forEach(subject -> knownWarnings.put(subject, code));
    }
    Map<String, String> headlines = new HashMap<>();
    for (NodeWarning warning : nodeWarnings.get()) {
      String affected =
          warning.subject().isEmpty()
              ? host
              : PlainText.sanitizeLine(warning.subject()).replace('/', '_');
      String subject = prefix + warning.code().externalName() + "/" + affected;
      knownWarnings.put(subject, warning.code());
      headlines.put(subject, host + ": " + warning.problem().describe(commands));
    }
    List<Condition> conditions = new ArrayList<>();
    knownWarnings.forEach(
        (subject, code) -> {
          String affected = subject.substring(subject.lastIndexOf('/') + 1);
          conditions.add(
              new Condition(
                  Topic.ofWarning(subject, code, self, commands),
                  Optional.ofNullable(headlines.get(subject)),
                  "%s: the warning %s has cleared for %s"
                      .formatted(host, code.externalName(), affected)));
        });
    return conditions;
  }

  private List<Condition> networkConditions(SiteId site, SiteView.PoolView pool) {
    ServiceName name = pool.service();
    List<Fault> faults = SiteDiagnosis.ofNetwork(site, pool);
    // An isolated site probably cannot deliver a notification, so the other sites go first.
    List<SiteId> senderSites =
        sites.get().stream().sorted(Comparator.comparing(site::equals)).toList();
    List<Condition> conditions = new ArrayList<>();
    conditions.add(
        new Condition(
            new Topic(
                "split-brain/" + name + "/" + site,
                Event.SPLIT_BRAIN,
                Optional.of(name),
                senderSites,
                commands.render(mpp("journal --kind split-brain").at(site))),
            headline(name, faults, FaultCode.SPLIT_BRAIN),
            name + ": the split brain is resolved at " + site));
    // The incident stays open during the hold-down, so a flapping uplink is reported once.
    if (pool.hasAlert(NetworkAlert.Kind.ISOLATED)
        || !(pool.hasAlert(NetworkAlert.Kind.ISOLATION_HOLD_DOWN)
            || pool.hasAlert(NetworkAlert.Kind.CHECKPOINTS_FAILING)
            || pool.blockers().stream()
                .anyMatch(
                    blocker ->
                        blocker.kind() == PromotionBlocker.Kind.HOLD_DOWN
                            && blocker.server().isEmpty()))) {
      conditions.add(
          new Condition(
              new Topic(
                  "isolated/" + name + "/" + site,
                  Event.ISOLATED,
                  Optional.of(name),
                  senderSites,
                  commands.render(mpp("list checkpoint").at(site))),
              headline(name, faults, FaultCode.SITE_ISOLATED),
              name + ": " + site + " is no longer isolated"));
    }
    if (!pool.hasAlert(NetworkAlert.Kind.ADDRESS_HOLD_DOWN)
        && !pool.hasAlert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED)) {
      conditions.add(
          new Condition(
              new Topic(
                  "address/" + name + "/" + site,
                  Event.ADDRESS_FAILING,
                  Optional.of(name),
                  senderSites,
                  commands.render(mpp("status"))),
              headline(name, faults, FaultCode.ADDRESS_FAILING),
              name + ": " + site + "'s service address is no longer failing"));
    }
    return conditions;
  }

  /**
   * Describes the first fault with this code with its remedy, or returns empty if there is none.
   */
  private Optional<String> headline(ServiceName service, List<Fault> faults, FaultCode code) {
    return faults.stream()
        .filter(fault -> fault.code() == code)
        .findFirst()
        .map(
            fault ->
                service
                    + ": "
                    + fault.describe(OptionalLong.empty())
                    + " -> "
                    + commands.toLine(fault.remedy()));
  }

  /** Needs no quorum. Returns empty if this site cannot tell whether failsafe mode is running. */
  private Optional<Condition> failsafeCondition(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    FailsafeCondition state = FailsafeCondition.of(snapshot, service, nowNanos);
    boolean running = state == FailsafeCondition.RUNNING;
    if (state == FailsafeCondition.UNKNOWN || (!running && !snapshot.isLeaseStoreLoaded())) {
      return Optional.empty();
    }
    ServiceName name = service.name();
    String subject = "failsafe/" + name;
    List<SiteId> senderSites =
        service
            .entry()
            .lastActiveSite()
            .map(site -> Notification.senderOrder(site, sites.get()))
            .orElse(sites.get());
    // Most services never use failsafe mode, so avoid evaluating their verdict again.
    boolean relevant = running || service.entry().failsafe().isPresent();
    String verdict =
        relevant
            ? VerdictEvaluator.evaluate(snapshot, service, outageHistory, nowNanos)
                .forNotification()
                .toSingleLine()
            : "";
    return Optional.of(
        new Condition(
            new Topic(
                subject,
                Event.FAILSAFE,
                Optional.of(name),
                senderSites,
                commands.render(mpp("status"))),
            running ? Optional.of(name + " is DEGRADED: " + verdict) : Optional.empty(),
            name + " is no longer running in failsafe mode" + (relevant ? ": " + verdict : "")));
  }

  private Condition dataLossCondition(NodeSnapshot snapshot, NodeSnapshot.Service service) {
    ServiceName name = service.name();
    String losses =
        snapshot.possibleLosses(service).stream()
            .map(report -> report.describe() + " -> " + commands.toLine(report.remedy()))
            .collect(Collectors.joining("; "));
    List<SiteId> senderSites =
        service
            .entry()
            .lastActiveSite()
            .map(site -> Notification.senderOrder(site, sites.get()))
            .orElse(sites.get());
    return new Condition(
        new Topic(
            "data-loss/" + name,
            Event.DATA_LOSS,
            Optional.of(name),
            senderSites,
            commands.render(mpp("journal --kind data-loss").at(senderSites.getFirst()))),
        losses.isEmpty()
            ? Optional.empty()
            : Optional.of(name + ": correction of the failover report: " + losses),
        name + ": the loss report is closed; MPP has not restored its transactions");
  }

  /** Returns a resolved condition that closes incidents from before the service was released. */
  private Condition resolvedAsUnmanaged(ServiceName name, String subject, Event event) {
    var topic =
        new Topic(
            subject + name, event, Optional.of(name), sites.get(), commands.render(mpp("status")));
    return new Condition(topic, Optional.empty(), name + " is no longer managed by MPP");
  }

  /** Returns resolved conditions that close the incidents of servers that no site has any more. */
  private List<Condition> resolvedForRemovedServers(NodeSnapshot snapshot) {
    Map<String, List<String>> openSubjects = watermarks.openSubjectsByPrefix();
    List<Condition> result = new ArrayList<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      for (String subject : openSubjects.getOrDefault("server/" + service.name(), List.of())) {
        String server = subject.substring(subject.lastIndexOf('/') + 1);
        var configuredServers = service.addresses().stream().flatMap(a -> a.pool().stream());
        var reportedServers =
            sites.get().stream().flatMap(site -> snapshot.lastKnownServers(site, service.name()));
        if (Stream.concat(configuredServers, reportedServers.map(ServerView::address))
            .noneMatch(a -> a.toString().equals(server))) {
          var topic =
              new Topic(
                  subject,
                  Event.SERVER_FAILED,
                  Optional.of(service.name()),
                  sites.get(),
                  commands.render(mpp("status")));
          result.add(
              new Condition(
                  topic, Optional.empty(), server + " was removed from " + service.name()));
        }
      }
    }
    return result;
  }

  /** Returns a topic that only this process reports, whether or not it is the acting instance. */
  private static Topic localTopic(
      SiteId self, String subject, Event event, String diagnosticCommand) {
    return new Topic(subject, event, Optional.empty(), List.of(self), diagnosticCommand);
  }

  private List<Condition> serviceConditions(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    ServiceName name = service.name();
    Readiness readiness = snapshot.readiness(name, nowNanos, inspections);
    ServiceVerdict verdict =
        VerdictEvaluator.evaluate(snapshot, service, outageHistory, readiness, nowNanos);
    boolean down = verdict.level() == ServiceVerdict.Level.DOWN;
    String downPrefix =
        verdict.writes().state() == WriteStatus.State.NOT_WRITABLE
            ? " is DOWN: "
            : " may be DOWN: ";
    // The lease holder knows whether its server is writable. Other sites may merely be isolated
    // from it.
    List<SiteId> senderSites =
        service
            .entry()
            .holder()
            .or(service.entry()::lastActiveSite)
            .map(site -> Notification.senderOrder(site, sites.get()))
            .orElse(sites.get());
    Condition writable =
        new Condition(
            new Topic(
                "down/" + name,
                Event.DOWN,
                Optional.of(name),
                senderSites,
                commands.render(mpp("ready --blockers", name)),
                verdict.code()),
            down
                ? Optional.of(name + downPrefix + verdict.forNotification().toSingleLine())
                : Optional.empty(),
            name + " is no longer DOWN: " + verdict.forNotification().toSingleLine());
    if (down || service.activeSite(nowNanos).isEmpty()) {
      return List.of(writable);
    }
    String blockers = Readiness.Blocker.describe(readiness.blockers());
    List<Condition> conditions =
        new ArrayList<>(
            List.of(
                writable,
                new Condition(
                    new Topic(
                        "not-ready/" + name,
                        Event.NOT_READY,
                        Optional.of(name),
                        senderSites,
                        commands.render(mpp("ready", name))),
                    blockers.isEmpty()
                        ? Optional.empty()
                        : Optional.of(name + " fails a readiness check: " + blockers),
                    name + " no longer fails a readiness check")));
    FailoverStatus failover = verdict.failover();
    if (failover.isUnprotected() || failover.isPossible()) {

      conditions.add(
          new Condition(
              new Topic(
                  "no-failover-target/" + name,
                  Event.NO_FAILOVER_TARGET,
                  Optional.of(name),
                  senderSites,
                  commands.render(mpp("ready", name))),
              Optional.of(name + " cannot fail over: " + verdict.describeFailoverProblem())
                  .filter(_ -> failover.isUnprotected()),
              name + " can fail over again"));
    }
    var singleCopy = SingleCopyCondition.of(snapshot, service, outageHistory, nowNanos);
    if (singleCopy != SingleCopyCondition.UNKNOWN) {
      conditions.add(
          new Condition(
              new Topic(
                  "single-copy/" + name,
                  Event.SINGLE_COPY,
                  Optional.of(name),
                  senderSites,
                  commands.render(mpp("status"))),
              singleCopy == SingleCopyCondition.NEEDS_OPERATOR
                  ? Optional.of(
                      name
                          + " has only one copy and needs an operator: "
                          + verdict.forNotification().toSingleLine())
                  : Optional.empty(),
              name + " no longer waits for an operator with only one copy"));
    }
    return conditions;
  }

  /**
   * Builds the alert condition that shows whether this server has failed.
   *
   * @param managed whether MPP manages the service; if not, no failure is reported
   */
  private Condition serverCondition(
      NodeSnapshot snapshot,
      SiteId site,
      SiteView.PoolView pool,
      ServerView serverView,
      boolean managed,
      long nowNanos) {
    ServiceName name = pool.service();
    String subject = "server/" + name + "/" + serverView.address();
    List<SiteId> senderSites = Notification.senderOrder(site, sites.get());
    Optional<Fault> serverFault =
        SiteDiagnosis.ofPool(site, pool, false).stream()
            .filter(fault -> managed && fault.server().equals(Optional.of(serverView.address())))
            .filter(
                fault ->
                    serverView.state().isFailed()
                        || (serverView.state() == ServerState.UNKNOWN && fault.isFailure()))
            .findFirst()
            .map(
                fault ->
                    snapshot
                        .findService(name)
                        .map(service -> WorkInProgress.withRejoinRemedy(snapshot, service, fault))
                        .orElse(fault));
    return new Condition(
        new Topic(
            subject,
            Event.SERVER_FAILED,
            Optional.of(name),
            senderSites,
            commands.render(mpp("status --all")),
            serverFault.map(Fault::code)),
        serverFault.map(
            fault ->
                name
                    + ": "
                    + fault.describe(outageHistory.faultDurationMillis(name, fault, nowNanos))
                    + " -> "
                    + commands.toLine(
                        inspections
                            .findProfile(site, name, serverView.address())
                            .map(ServerProfile::reseedAdvice)
                            .orElse(ReseedAdvice.NONE)
                            .complete(fault.remedy()))),
        "%s at %s has recovered (%s)".formatted(serverView.address(), site, name),
        serverFault
            .flatMap(_ -> snapshot.findService(name))
            .filter(
                service ->
                    ServerRecovery.isUnderWay(
                        snapshot, service, site, serverView, outageHistory, nowNanos))
            .isPresent());
  }
}
