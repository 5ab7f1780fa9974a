package dev.mpp.core.diagnosis;

import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.CommitProbe;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.text.ConnectFailureMessage;
import dev.mpp.core.text.ElapsedTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A problem with a site or server, with its description and remedy. The status line, {@code mpp
 * ready --blockers}, notifications, the dashboard and the journal all take their wording from here.
 *
 * @param server empty if the fault concerns the whole site
 * @param displayName the subject of the description
 * @param detail the message from the server or operating system; may be empty
 * @param remedy what to do; empty if the fault clears by itself
 * @param needsLocalCommand whether the remedy includes a server command, which only the node at the
 *     server's site accepts
 */
public record Fault(
    SiteId site,
    Optional<ServerAddress> server,
    FaultType type,
    String displayName,
    String detail,
    String remedy,
    boolean needsLocalCommand) {

  /**
   * The type of fault, most severe first, with one wording for a new fault and one for a lasting
   * fault.
   */
  public enum FaultType {
    SITE_UNREACHABLE("is unreachable", "has been unreachable"),
    UNEXPECTEDLY_WRITABLE("is unexpectedly writable", "has been unexpectedly writable"),
    CLUSTER_OUTDATED("has outdated data", "has had outdated data"),
    FLOW_CONTROL(
        "is blocking commits through flow control",
        "has been blocking commits through flow control"),
    MEMBER_STALLED("is not committing", "has not been committing"),
    DOWN("is down", "has been down"),
    UNREACHABLE("is unreachable", "has been unreachable"),
    FAILED("has failed", "has been failing"),
    OUTSIDE_CLUSTER("is outside the service's cluster", "has been outside the service's cluster"),
    NOT_PRIMARY("has no Galera quorum", "has had no Galera quorum"),
    NOT_SYNCED("is not Synced and ready", "has not been Synced and ready"),
    ASYNC_REPLICA("is an asynchronous replica", "has been an asynchronous replica"),
    COMMITS_FAILING("cannot commit", "has been unable to commit"),
    LOGIN_REFUSED("refuses MPP's login", "has refused MPP's login"),
    BINLOG_UNUSABLE("has no usable binary log", "has had no usable binary log"),
    CONNECTIONS_EXHAUSTED("is rejecting new connections", "has been rejecting new connections"),
    NOT_REPLICATING("is not replicating", "has not been replicating"),
    ERRANT_TRANSACTIONS("has errant transactions", "has had errant transactions"),
    DISABLED_BY_OPERATOR("is disabled by an operator", "has been disabled by an operator"),
    SEEDING("is being seeded", "has been seeding"),
    DRAINED("is drained", "has been drained"),
    IN_MAINTENANCE("is in maintenance", "has been in maintenance"),
    LACKS_ROWS("is missing rows", "has been missing rows"),
    MAY_DIFFER("may differ from the ACTIVE server", "may have differed from the ACTIVE server"),
    CANNOT_WRITE("cannot accept writes", "has been unable to accept writes"),
    SPLIT_BRAIN("had a split brain", "has had an unresolved split brain"),
    ISOLATED("is isolated", "has been isolated"),
    ADDRESS_FAILING("is failing", "has been failing"),
    UNREACHABLE_BUT_SERVING(
        "is serving clients but failing MPP's polls",
        "has been serving clients but failing MPP's polls"),
    COMMITS_SLOW("commits slowly", "has been committing slowly"),
    WAITING_FOR_ACK("is waiting for a semi-sync ACK", "has been waiting for a semi-sync ACK"),
    NO_DEAD_MAN("has no working dead-man switch", "has had no working dead-man switch"),
    ISOLATION_HOLD_DOWN("is recovering from isolation", "has been recovering from isolation"),
    ADDRESS_PARTLY_FAILING("is partly unreachable", "has been partly unreachable"),
    ADDRESS_HOLD_DOWN("is recovering", "has been recovering"),
    CATCHING_UP("is catching up", "has been catching up"),
    RECOVERING("is recovering", "has been recovering"),
    NOT_READY("is not eligible for failover", "has not been eligible for failover"),
    INDEPENDENT_PATH_DOWN(
        "has no working independent path to its peer",
        "has had no working independent path to its peer"),
    NEEDS_ATTENTION("needs attention", "has needed attention");

    private final String presentText;
    private final String ongoingText;

    FaultType(String presentText, String ongoingText) {
      this.presentText = presentText;
      this.ongoingText = ongoingText;
    }

    /** Returns the public code. Types that share a runbook share a code. */
    public FaultCode code() {
      return switch (this) {
        case SITE_UNREACHABLE -> FaultCode.SITE_UNREACHABLE;
        case UNEXPECTEDLY_WRITABLE -> FaultCode.FENCE_FAILED;
        case DOWN -> FaultCode.SERVER_DOWN;
        case UNREACHABLE -> FaultCode.SERVER_UNREACHABLE;
        case FAILED -> FaultCode.SERVER_FAILED;
        case OUTSIDE_CLUSTER, ASYNC_REPLICA -> FaultCode.CLUSTER_MISMATCH;
        case CLUSTER_OUTDATED -> FaultCode.CLUSTER_OUTDATED;
        case FLOW_CONTROL, MEMBER_STALLED -> FaultCode.CLUSTER_STALLED;
        case NOT_PRIMARY -> FaultCode.CLUSTER_NOT_PRIMARY;
        case NOT_SYNCED -> FaultCode.CLUSTER_NOT_SYNCED;
        case COMMITS_SLOW -> FaultCode.COMMITS_SLOW;
        case COMMITS_FAILING -> FaultCode.COMMITS_FAILING;
        case LOGIN_REFUSED -> FaultCode.LOGIN_REFUSED;
        case BINLOG_UNUSABLE -> FaultCode.BINLOG_UNUSABLE;
        case CONNECTIONS_EXHAUSTED -> FaultCode.CONNECTIONS_EXHAUSTED;
        case NOT_REPLICATING -> FaultCode.REPLICATION_STOPPED;
        case ERRANT_TRANSACTIONS -> FaultCode.ERRANT_TRANSACTIONS;
        case DISABLED_BY_OPERATOR -> FaultCode.SERVER_OVERRIDE;
        case SEEDING -> FaultCode.SERVER_SEEDING;
        case DRAINED, IN_MAINTENANCE -> FaultCode.SITE_MAINTENANCE;
        case LACKS_ROWS, MAY_DIFFER -> FaultCode.DATA_INCONSISTENT;
        case CANNOT_WRITE -> FaultCode.CANNOT_PROMOTE;
        case SPLIT_BRAIN -> FaultCode.SPLIT_BRAIN;
        case ISOLATED, ISOLATION_HOLD_DOWN -> FaultCode.SITE_ISOLATED;
        case ADDRESS_FAILING, ADDRESS_PARTLY_FAILING, ADDRESS_HOLD_DOWN ->
            FaultCode.ADDRESS_FAILING;
        case UNREACHABLE_BUT_SERVING -> FaultCode.POLLS_FAILING;
        case WAITING_FOR_ACK -> FaultCode.WAITING_FOR_ACK;
        case NO_DEAD_MAN -> FaultCode.NO_DEAD_MAN_SWITCH;
        case CATCHING_UP -> FaultCode.REPLICATION_LAG;
        case RECOVERING -> FaultCode.RECOVERING;
        case NOT_READY -> FaultCode.SITE_NOT_ELIGIBLE;
        case INDEPENDENT_PATH_DOWN -> FaultCode.INDEPENDENT_PATH_DOWN;
        case NEEDS_ATTENTION -> FaultCode.NEEDS_ATTENTION;
      };
    }
  }

  /**
   * Blockers that result from the current holder, an operator command or an already reported server
   * fault.
   */
  private static final Set<Kind> UNREPORTED_BLOCKERS =
      Set.of(
          Kind.LEASE_HELD,
          Kind.OUTRANKED,
          Kind.NOT_SEMI_SYNC_REPLICA,
          Kind.AWAITING_PEER_VIEWS,
          Kind.NO_CANDIDATE,
          Kind.OBSERVED,
          Kind.SITE_MAINTENANCE,
          Kind.PAUSED,
          Kind.SWITCHOVER_IN_PROGRESS);

  /**
   * Describes the fault as a clause.
   *
   * @param durationMillis how long the fault has lasted; empty if unknown
   */
  public String describe(OptionalLong durationMillis) {
    String summary = summarize(durationMillis);
    if (detail.isEmpty()) {
      return summary;
    }
    return isHeadline() ? summary + ": " + detail : summary + " (" + detail + ")";
  }

  /** Like {@link #describe}, but omits the detail. */
  public String summarize(OptionalLong durationMillis) {
    if (type == FaultType.SPLIT_BRAIN) {
      return "split brain";
    }
    boolean showDuration = !isHeadline() && durationMillis.orElse(0) >= 1_000;
    return displayName
        + " "
        + (showDuration
            ? type.ongoingText + " for " + ElapsedTime.formatWholeUnits(durationMillis.getAsLong())
            : type.presentText);
  }

  public FaultCode code() {
    return type.code();
  }

  /** Whether the status line starts with this fault, because other faults follow from it. */
  public boolean isHeadline() {
    return type == FaultType.SPLIT_BRAIN || type == FaultType.ISOLATED;
  }

  /** Returns the remedy worded for an operator at the given site. */
  public String remedyAt(SiteId operatorSite) {
    return site.equals(operatorSite) ? remedy : remoteRemedy();
  }

  /**
   * Returns the remedy for an operator at another site, naming the host on which server commands
   * always work. From any other host, they require TLS and an operator certificate (ADR 49).
   */
  public String remoteRemedy() {
    return needsLocalCommand ? "on the MPP host of " + site + ": " + remedy : remedy;
  }

  /**
   * Returns whether this is also a fault for an observed service, whose servers MPP has not
   * prepared.
   */
  public boolean appliesWhenObserved() {
    return type.compareTo(FaultType.NO_DEAD_MAN) < 0
        || type == FaultType.ADDRESS_PARTLY_FAILING
        || (type == FaultType.CATCHING_UP && server.isPresent());
  }

  /**
   * Identifies the affected server or site. The key stays the same when the fault changes its type.
   */
  public String subjectKey() {
    if (code() == FaultCode.ADDRESS_FAILING) {
      return "address of " + site;
    }

    return server.map(s -> "server " + s + " of ").orElse("") + site;
  }

  public static Fault ofUnreachableSite(SiteId site, boolean witness) {
    String displayName =
        !witness ? site.name() : site.name().equals("witness") ? "the witness" : "witness " + site;
    String remedy = "start MPP at " + site + ", or restore the network connection to that site";
    return new Fault(
        site, Optional.empty(), FaultType.SITE_UNREACHABLE, displayName, "", remedy, false);
  }

  /** Returns the fault for a site that is drained or in maintenance. */
  public static Fault ofMaintenance(SiteId site, SiteMaintenance maintenance) {
    FaultType type =
        maintenance.mode() == SiteMaintenance.Mode.DRAIN
            ? FaultType.DRAINED
            : FaultType.IN_MAINTENANCE;
    String detail =
        "by "
            + maintenance.requestedBy()
            + (maintenance.reason().isEmpty() ? "" : ": " + maintenance.reason());
    return ofSite(site, type, detail, "mpp site return " + site);
  }

  private static Fault ofSite(SiteId site, FaultType type, String detail, String remedy) {
    return new Fault(site, Optional.empty(), type, site.name(), detail, remedy, false);
  }

  /**
   * Returns the faults of a site's pool, most severe first.
   *
   * @param isActiveSite whether the site is ACTIVE, in which case promotion blockers are not
   *     reported
   */
  public static List<Fault> ofPool(SiteId site, PoolView pool, boolean isActiveSite) {
    List<Fault> faults = new ArrayList<>();
    for (ServerView view : pool.servers()) {
      String displayName =
          pool.servers().size() == 1 ? site + "'s database" : view.address() + " at " + site;
      new ServerDiagnosis(site, view, displayName).findFault().ifPresent(faults::add);
    }
    faults.sort(Comparator.comparing(Fault::type));
    boolean hasServerFault =
        faults.stream().anyMatch(fault -> fault.type.compareTo(FaultType.NO_DEAD_MAN) < 0);
    // The blockers would only repeat that the poll of a busy server failed.
    hasServerFault |=
        pool.servers().stream()
            .anyMatch(view -> view.pollFailure().equals(Optional.of(PollFailure.APPLIER_BUSY)));
    if (!isActiveSite && !pool.eligible() && !hasServerFault) {
      // In that case the site has no server that could join the in-sync set.
      boolean allServersFaulty =
          faults.stream().filter(fault -> fault.type != FaultType.NEEDS_ATTENTION).count()
              == pool.servers().size();
      // Report only the first blocker, because the others follow from it.
      pool.blockers().stream()
          .filter(
              blocker ->
                  !UNREPORTED_BLOCKERS.contains(blocker.kind())
                      && !(allServersFaulty && blocker.kind() == Kind.NOT_IN_SYNC))
          .findFirst()
          .ifPresent(blocker -> faults.add(ofBlocker(site, pool, blocker)));
    }
    return faults;
  }

  /** Returns the faults for a pool's network alerts. A few failed probes are not a fault yet. */
  public static List<Fault> ofNetwork(SiteId site, PoolView pool) {
    List<Fault> faults = new ArrayList<>();
    for (NetworkAlert alert : pool.alerts()) {
      FaultType type =
          switch (alert.kind()) {
            case SPLIT_BRAIN -> FaultType.SPLIT_BRAIN;
            case ISOLATED -> FaultType.ISOLATED;
            case ISOLATION_HOLD_DOWN -> FaultType.ISOLATION_HOLD_DOWN;
            case INDEPENDENT_PATH_DOWN -> FaultType.INDEPENDENT_PATH_DOWN;
            case OTHER -> FaultType.NEEDS_ATTENTION;
            case ADDRESS_FAILING -> FaultType.ADDRESS_FAILING;
            case ADDRESS_PARTLY_FAILING -> FaultType.ADDRESS_PARTLY_FAILING;
            case ADDRESS_HOLD_DOWN -> FaultType.ADDRESS_HOLD_DOWN;
            case CHECKPOINTS_FAILING, ADDRESS_NOT_CHECKED -> null;
          };
      if (type != null) {
        faults.add(
            new Fault(
                site,
                Optional.empty(),
                type,
                type.code() == FaultCode.ADDRESS_FAILING
                    ? site + "'s service address"
                    : site.name(),
                alert.detail(),
                alert.remedy(),
                type == FaultType.SPLIT_BRAIN));
      }
    }
    return faults;
  }

  /**
   * Returns the remedy for a server's fault, or an empty string if it has none or the fault clears
   * by itself.
   */
  public static String remedyForServer(SiteId site, ServerView server) {
    return new ServerDiagnosis(site, server, "").findFault().map(Fault::remedy).orElse("");
  }

  /** Returns whether a failed server responds again and shows no other fault. */
  public static boolean isOnlyRecovering(SiteId site, ServerView server) {
    return server.state().isFailed()
        && new ServerDiagnosis(site, server, "")
            .findFault()
            .filter(fault -> fault.type() == FaultType.RECOVERING)
            .isPresent();
  }

  private static Fault ofBlocker(SiteId site, PoolView pool, PromotionBlocker blocker) {
    return switch (blocker.kind()) {
      case NOT_IN_SYNC -> {
        String remedy = "if this persists, run mpp ready --blockers " + pool.service() + " " + site;
        yield pool.servers().stream()
                .flatMap(view -> view.facts().stream())
                .anyMatch(ServerFacts::isReplicating)
            ? ofSite(site, FaultType.CATCHING_UP, describeLag(pool), remedy)
            : ofSite(
                site,
                FaultType.NOT_READY,
                "it is not replicating and may be missing acknowledged commits",
                remedy);
      }
      case HOLD_DOWN ->
          ofSite(site, FaultType.RECOVERING, withoutHost(blocker.description()), blocker.remedy());
      default -> {
        // The remedies of other blockers already name the site.
        boolean hasConsistencyRisk = blocker.kind() == Kind.INCOMPLETE_DATA;
        String detail = withoutHost(blocker.description());
        yield new Fault(
            site,
            Optional.empty(),
            FaultType.NOT_READY,
            site.name(),
            detail,
            blocker.remedy(),
            hasConsistencyRisk);
      }
    };
  }

  /** Returns the remedy that resumes the command which keeps a server in a failed state. */
  private static String resumeRemedy(HoldPurpose purpose) {
    return switch (purpose) {
      case ADD, ADD_COPY -> "if the command is no longer running: mpp server add {}";
      case RESEED -> "if the reseed is no longer running: mpp rejoin {} --reseed --admin root";
      case REMOVE -> "if the command is no longer running: mpp server remove {}";
    };
  }

  /**
   * Describes the replication lag of the first server that is more than one second behind, or
   * returns an empty string if there is none.
   */
  private static String describeLag(PoolView pool) {
    return pool.servers().stream()
        .flatMap(view -> view.facts().stream())
        .flatMap(facts -> facts.replication().stream())
        .flatMapToLong(replication -> replication.lagSeconds().stream())
        .filter(s -> s > 1)
        .mapToObj(s -> ElapsedTime.formatWholeUnits(s * 1_000) + " behind")
        .findFirst()
        .orElse("");
  }

  /** Removes the server's address, which the fault's subject already identifies. */
  private static String withoutHost(String text) {
    return ConnectFailureMessage.withoutHost(text);
  }

  /** Finds the most important fault of one server. */
  private record ServerDiagnosis(SiteId site, ServerView view, String displayName) {
    Optional<Fault> findFault() {
      // Polls report missing privileges only if read_only is off.
      if (view.isForcedFailed()
          && view.pollFailure().equals(Optional.of(PollFailure.MISSING_PRIVILEGES))) {
        return serverFault(
            FaultType.UNEXPECTEDLY_WRITABLE,
            "MPP lacks the privileges to fence it",
            "run SET GLOBAL read_only = 1 on {}, and add read_only to its my.cnf");
      }
      // A member blocks the cluster's commits even if an operator has taken it out of service.
      if (view.galeraAssessment().bottleneck()) {
        GaleraStatus.Progress progress = view.galera().orElseThrow().progress();
        return serverFault(
            progress.flowControlRequested() ? FaultType.FLOW_CONTROL : FaultType.MEMBER_STALLED,
            "",
            "check the disk and SHOW PROCESSLIST on {}; if its disk hangs, kill that server so that the other members continue");
      }
      if (view.isForcedFailed()) {
        String reason = view.override().get().reason();
        return faultNeedingLocalCommand(
            view.isSeeding() ? FaultType.SEEDING : FaultType.DISABLED_BY_OPERATOR,
            reason,
            view.holdPurpose()
                .map(Fault::resumeRemedy)
                .orElse("when the work is finished: mpp server unset {}"));
      }
      if (view
          .isServingUnpolled()) { // Prefer the remedy for the server's own error, if it sent one.
        String remedy =
            view.pollFailure()
                .filter(PollFailure::provesServerAlive)
                .flatMap(this::diagnosePollFailure)
                .map(Fault::remedy)
                .orElse("mpp mysql check {}");
        return serverFault(
            FaultType.UNREACHABLE_BUT_SERVING,
            view.pollFailure().map(PollFailure::summary).orElse(""),
            remedy);
      }
      if (view.galera().isPresent()) {
        return diagnoseClusterMember(view.galera().get())
            .or(() -> view.facts().flatMap(this::diagnoseDespiteSuccessfulPoll));
      }
      boolean failing =
          view.state().isFailed() || view.measured().isAtLeastAsBadAs(HealthLevel.OK_CRITICAL);
      if (view.pollFailure()
          .filter(failure -> failing || failure == PollFailure.APPLIER_BUSY)
          .isPresent()) {
        return diagnosePollFailure(view.pollFailure().get());
      }
      // The server responds and reports the cause itself, so neither a start nor an MPP command
      // would help.
      if (view.facts().filter(facts -> facts.vitals().offlineMode()).isPresent()) {
        return diagnosePollFailure(PollFailure.OFFLINE_MODE);
      }
      if (view.facts().filter(facts -> facts.integrity().isBinlogOff()).isPresent()) {
        BinlogProblem problem = view.facts().get().integrity().binlogProblem().orElseThrow();
        return serverFault(
            FaultType.BINLOG_UNUSABLE, problem.cause(), "on {}: " + problem.remedy());
      }
      Optional<ServerFacts> failingFacts =
          view.facts().filter(facts -> failing && view.state() != ServerState.FAILED_ONLINE);
      if (failingFacts.filter(facts -> facts.commitProbe().isStalledOrFailed()).isPresent()) {
        return failingFacts.flatMap(this::diagnoseActive);
      }
      if (failingFacts.filter(facts -> !facts.vitals().unwritableReason().isEmpty()).isPresent()) {
        return failingFacts.flatMap(this::diagnoseStandby);
      }
      // Without a source the server counts as healthy, even if it cannot apply what it has
      // acknowledged.
      Optional<ServerFacts.ReplicationStatus> stoppedApplier =
          view.facts()
              .filter(
                  facts -> view.state() != ServerState.ACTIVE && view.consecutiveFailures() <= 0)
              .flatMap(
                  facts ->
                      facts
                          .replication()
                          .filter(
                              replication -> !facts.executed().contains(replication.received())))
              .filter(
                  replication -> !replication.applierRunning() && !replication.error().isEmpty());
      if (stoppedApplier.isPresent() && view.cause().equals(HealthCause.NONE)) {
        return diagnoseCause(HealthCause.Kind.OTHER.withDetail(stoppedApplier.get().error()));
      }
      if (view.state().isFailed()
          && view.consecutiveFailures() == 0
          && (view.hasFailedPromotion() || view.cause().equals(HealthCause.NONE))) {
        String detail = "it responds again, and MPP is waiting for it to stay healthy";
        return diagnoseRisks()
            .or(
                () ->
                    faultNeedingLocalCommand(
                        FaultType.RECOVERING,
                        detail,
                        "wait, or skip the wait with mpp recover {}"));
      }
      // A server that is back keeps this state for a few polls, during which its replication may
      // fail.
      if (view.state() == ServerState.FAILED_OFFLINE && view.cause().equals(HealthCause.NONE)) {
        return serverFault(FaultType.DOWN, withoutHost(view.message()), startRemedy());
      }
      if (view.state().isFailed() || view.hasFailedPromotion()) {
        return diagnoseCause(view.cause());
      }
      if (view.state() == ServerState.ACTIVE && failing) {
        return serverFault(
            FaultType.UNREACHABLE, withoutHost(view.message()), "restart the server at {}");
      }
      // Existing sessions keep working and hide a login problem.
      String loginProblem = view.facts().map(facts -> facts.vitals().login().problem()).orElse("");
      if (view.facts().filter(facts -> facts.vitals().login().refused()).isPresent()) {
        return serverFault(FaultType.LOGIN_REFUSED, loginProblem, passwordRemedy());
      }
      return view.facts()
          .flatMap(
              view.state() == ServerState.ACTIVE ? this::diagnoseActive : this::diagnoseStandby)
          .or(() -> view.facts().flatMap(this::diagnoseDespiteSuccessfulPoll))
          .or(
              () ->
                  serverFault(
                          FaultType.NEEDS_ATTENTION,
                          loginProblem,
                          "follow the message for {} in mpp status --all")
                      .filter(_ -> !loginProblem.isEmpty()));
    }

    /** Finds problems that affect clients or replicas, but not MPP's established sessions. */
    private Optional<Fault> diagnoseDespiteSuccessfulPoll(ServerFacts facts) {
      if (facts.vitals().isAtConnectionLimit()) {
        return diagnosePollFailure(PollFailure.TOO_MANY_CONNECTIONS);
      }
      return facts
          .integrity()
          .binlogProblem()
          .filter(
              problem ->
                  view.state() == ServerState.ACTIVE
                      && problem.kind() == BinlogProblem.Kind.FILTERED)
          .flatMap(
              problem ->
                  serverFault(
                      FaultType.BINLOG_UNUSABLE, problem.cause(), "on {}: " + problem.remedy()));
    }

    /** Diagnoses a Galera member that answered its last poll. */
    private Optional<Fault> diagnoseClusterMember(GaleraStatus status) {
      if (status.assessment().outdated()) {
        return serverFault(
            FaultType.CLUSTER_OUTDATED,
            view.message(),
            "stop {}, and join it to a cluster that was started from the most advanced member");
      }
      if (!status.isEnabled() || view.isOutsideCluster()) {
        return serverFault(
            FaultType.OUTSIDE_CLUSTER,
            view.message(),
            "join {} to the cluster, or remove it from mpp.yml");
      }
      if (!status.primary()) {
        return serverFault(
            FaultType.NOT_PRIMARY,
            status.describeState(),
            "restore the connection between {} and the other members");
      }
      if (!status.isUsable() || status.isDonor()) {
        return serverFault(
            FaultType.NOT_SYNCED,
            status.describeState(),
            "wait for the state transfer or backup, or reset wsrep_desync and wsrep_reject_queries on {}");
      }
      if (status.asyncReplica()) {
        return serverFault(
            FaultType.ASYNC_REPLICA,
            "MPP does not support asynchronous replication into a cluster",
            "stop and remove the replication channel on {}");
      }
      return view.state().isFailed()
          ? faultNeedingLocalCommand(FaultType.RECOVERING, view.message(), "mpp recover {}")
          : Optional.empty();
    }

    private Optional<Fault> serverFault(FaultType type, String detail, String remedy) {
      return createFault(type, detail, remedy, false);
    }

    private Optional<Fault> faultNeedingLocalCommand(FaultType type, String detail, String remedy) {
      return createFault(type, detail, remedy, true);
    }

    /**
     * Creates a fault for this server.
     *
     * @param remedy may contain {@code {}} as a placeholder for the server's address
     */
    private Optional<Fault> createFault(
        FaultType type, String detail, String remedy, boolean needsLocalCommand) {
      String filled = remedy.replace("{}", view.address().toString());
      return Optional.of(
          new Fault(
              site,
              Optional.of(view.address()),
              type,
              displayName,
              detail,
              filled,
              needsLocalCommand));
    }

    /**
     * Suggests checking the password file first: running prepare with an outdated file would lock
     * out the other hosts.
     */
    private String passwordRemedy() {
      return "check MPP's password file at "
          + site
          + "; if the password is correct: mpp mysql prepare {}";
    }

    /** Returns advice on how to start this database server. */
    private String startRemedy() {
      if (view.facts().flatMap(ServerFacts::galera).isPresent()) {
        return "start the database at {} if other members are running; otherwise see "
            + FaultCode.CLUSTER_NO_WRITER.runbook();
      }
      boolean mariaDb = view.facts().filter(ServerFacts::isMariaDb).isPresent();
      return "start the database at %s (systemctl start %s)"
          .formatted(view.address(), mariaDb ? "mariadb" : "mysql");
    }

    /** Maps each poll failure to its fault and remedy. */
    private Optional<Fault> diagnosePollFailure(PollFailure failure) {
      String shortDescription = failure.summary();
      String privilegeRemedy = "restore the privileges of MPP's account: mpp mysql prepare {}";
      return switch (failure) {
        case REFUSED, SHUTTING_DOWN -> serverFault(FaultType.DOWN, shortDescription, startRemedy());
        case FIREWALLED ->
            serverFault(
                FaultType.UNREACHABLE,
                shortDescription,
                "allow the MPP hosts in the firewall of {}, or start the server if it has stopped");
        case UNRESOLVED ->
            serverFault(
                FaultType.UNREACHABLE,
                shortDescription,
                "fix the DNS record of " + view.address().host());
        case UNREACHABLE, CONNECT_TIMEOUT ->
            serverFault(
                FaultType.UNREACHABLE,
                shortDescription,
                "start the host of {}, or restore the network connection to it");
        case NO_GREETING, NO_ANSWER, RESET, INTERNAL, KILLED ->
            serverFault(
                FaultType.UNREACHABLE,
                shortDescription,
                "check the load and disk of {}, or restart the server");
        case APPLIER_BUSY ->
            serverFault(
                FaultType.CATCHING_UP,
                "it is applying a large transaction or long statement",
                "wait, because a restart would repeat that work; SHOW PROCESSLIST at {} shows what the applier is doing");
        case TOO_MANY_CONNECTIONS ->
            serverFault(
                FaultType.CONNECTIONS_EXHAUSTED,
                shortDescription,
                "close connections on {}, or raise its max_connections");
        case ACCOUNT_LIMIT ->
            serverFault(
                FaultType.CONNECTIONS_EXHAUSTED,
                shortDescription,
                "raise MAX_USER_CONNECTIONS of MPP's account at {}");
        case AUTHENTICATION ->
            serverFault(FaultType.LOGIN_REFUSED, shortDescription, passwordRemedy());
        case MISSING_PRIVILEGES ->
            serverFault(FaultType.LOGIN_REFUSED, shortDescription, privilegeRemedy);
        case HOST_DENIED ->
            serverFault(
                FaultType.LOGIN_REFUSED,
                shortDescription,
                "run mariadb-admin flush-hosts (MySQL: mysqladmin) on {}; then " + privilegeRemedy);
        case TLS, UNENCRYPTED, IDENTITY_UNVERIFIED ->
            serverFault(
                FaultType.LOGIN_REFUSED,
                shortDescription,
                "fix the TLS setup of {} (see mpp mysql check)");
        case OFFLINE_MODE ->
            serverFault(
                FaultType.FAILED, shortDescription, "run SET GLOBAL offline_mode = OFF on {}");
        case QUERY_FAILED, UNSUPPORTED ->
            serverFault(FaultType.FAILED, withoutHost(view.message()), "mpp mysql check {}");
      };
    }

    /** Maps each health cause to its fault and remedy. Most need more than {@code mpp recover}. */
    private Optional<Fault> diagnoseCause(HealthCause cause) {
      String detail = withoutHost(cause.detail().isEmpty() ? view.message() : cause.detail());
      return switch (cause.kind()) {
        case ERRANT_TRANSACTIONS ->
            faultNeedingLocalCommand(
                FaultType.ERRANT_TRANSACTIONS,
                detail,
                "review the transactions: mpp server errant {} --admin root; re-apply those you"
                    + " need on the ACTIVE server, then discard them: mpp rejoin {}"
                    + " --discard-errant --out discarded.sql --admin root");
        case REPLICATION_LAG ->
            serverFault(
                FaultType.CATCHING_UP,
                detail,
                view.facts()
                        .filter(
                            facts ->
                                !facts
                                    .integrity()
                                    .causeOf(ConsistencyRisk.REPLICATION_DELAY)
                                    .isEmpty())
                        .isPresent()
                    ? "on {}: " + ConsistencyRisk.REPLICATION_DELAY.remedy()
                    : "wait; if the lag keeps growing, check the load and disk of {}");
        case PROMOTION_FAILED ->
            faultNeedingLocalCommand(
                FaultType.CANNOT_WRITE,
                detail,
                "fix the reported error, unless the promotion was only slow; then run mpp recover {}");
        case HOLD_DOWN ->
            faultNeedingLocalCommand(
                FaultType.RECOVERING, detail, "wait, or skip the wait with mpp recover {}");
        case MANUAL_RECOVERY ->
            faultNeedingLocalCommand(FaultType.RECOVERING, detail, "mpp recover {}");
        case REJOIN_REQUIRED ->
            faultNeedingLocalCommand(
                FaultType.NOT_REPLICATING, detail, "mpp rejoin {} --admin root");
        case SOURCE_UNREACHABLE ->
            faultNeedingLocalCommand(
                FaultType.NOT_REPLICATING,
                detail,
                "make sure that {} can connect and log in to its source, then run mpp recover {}");
        case OTHER, UNREACHABLE_BUT_SERVING, UNEXPECTED_ACK, COMMITS_STALLED ->
            faultNeedingLocalCommand(
                FaultType.NOT_REPLICATING,
                detail,
                "fix the reported error, then run mpp recover {}; or reseed the server: mpp"
                    + " rejoin {} --reseed --admin root");
      };
    }

    private Optional<Fault> diagnoseActive(ServerFacts facts) {
      CommitProbe probe = facts.commitProbe();
      if (probe.outcome() == CommitProbe.Outcome.DONE && probe.delay() == CommitDelay.SLOW) {
        return serverFault(
            FaultType.COMMITS_SLOW,
            probe.detail(),
            "check the disk and load of {}, and the link to its semi-sync replica");
      }
      return switch (probe.outcome()) {
        case STALLED, FAILED ->
            serverFault(
                FaultType.COMMITS_FAILING,
                probe.detail(),
                switch (probe.delay()) {
                  case LOCK -> "end the session that holds the lock on {}";
                  case LARGE_TRANSACTION -> "wait for the large transaction on {}";
                  case SLOW -> "wait, and check the disk and load of {}";
                  case DATA_VOLUME_HUNG, BINLOG_VOLUME_HUNG -> "repair the storage of {}";
                  case UNKNOWN -> "check {} for a full or stalled disk and for blocking locks";
                });
        case WAITS_FOR_REPLICA ->
            serverFault(
                FaultType.WAITING_FOR_ACK,
                "",
                "start the standby server, or restart its replication");
        case UNKNOWN, DONE ->
            view.isActiveWithoutDeadMan()
                ? serverFault(
                    FaultType.NO_DEAD_MAN,
                    "it would stay writable if its MPP node died",
                    "stop any backup that holds a lock on {}; otherwise run SET GLOBAL"
                        + " event_scheduler = ON there, or mpp mysql prepare {}")
                : Optional.empty();
      };
    }

    private Optional<Fault> diagnoseStandby(ServerFacts facts) {
      if (!facts.vitals().unwritableReason().isEmpty()) {
        return serverFault(
            FaultType.CANNOT_WRITE,
            facts.vitals().unwritableReason(),
            "free disk space on {}, or remove the reported cause");
      }
      if (view.state() == ServerState.UNKNOWN
          && view.consecutiveFailures() >= 0) { // Its facts may predate a repair.
        return serverFault(FaultType.RECOVERING, withoutHost(view.message()), "");
      }
      return diagnoseRisks();
    }

    private Optional<Fault> diagnoseRisks() {
      return view.facts().map(ServerFacts::integrity).stream()
          .flatMap(
              integrity ->
                  integrity.risks().keySet().stream()
                      .flatMap(risk -> diagnoseRisk(risk, integrity).stream()))
          .findFirst();
    }

    /** Maps a consistency risk to its fault, or to empty if a promotion blocker reports it. */
    private Optional<Fault> diagnoseRisk(
        ConsistencyRisk risk, ServerFacts.ReplicationIntegrity integrity) {
      String remedy = risk.remedyFor(view.address());
      return switch (risk) {
        case FILTERING_CHANGES, SKIPPED_CHANGES, GTID_REUSE, FORCED_RECOVERY, OTHER ->
            faultNeedingLocalCommand(
                FaultType.LACKS_ROWS,
                integrity.missingRowCauses(),
                "revert the reported setting, if any, then run mpp rejoin {} --reseed"
                    + " --admin root; or, if you have verified that its tables match the ACTIVE"
                    + " server's, run mpp recover {} --data-complete");
        case BINLOG_GAP ->
            faultNeedingLocalCommand(
                FaultType.BINLOG_UNUSABLE,
                "applied transactions are missing from the log: " + integrity.causeOf(risk),
                remedy);
        case GTID_STRICT_MODE_OFF, RECOVERED_XA ->
            faultNeedingLocalCommand(FaultType.MAY_DIFFER, integrity.causeOf(risk), remedy);
        // Reported as a blocker of the site.
        case REPLICATION_DELAY, OLDER_COPY -> Optional.empty();
      };
    }
  }
}
