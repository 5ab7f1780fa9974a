package dev.mpp.core.diagnosis;

import static dev.mpp.core.model.MppCommand.forServer;
import static dev.mpp.core.model.MppCommand.mpp;
import static dev.mpp.core.text.ConnectFailureMessage.withoutHost;

import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.FaultCode.Condition;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.List;
import java.util.Optional;

/**
 * Words the faults of one server and chooses their remedies. {@link ServerDiagnosis} decides which
 * fault applies. In a remedy, {@code HOST:PORT} stands for the server's address.
 *
 * @param displayName how the descriptions name the server
 */
record ServerFaults(SiteId site, ServerView view, String displayName) {
  private static final MppCommand RECOVER = forServer("recover HOST:PORT");

  Fault cannotBeFenced() {
    return of(FaultCode.FENCE_FAILED, "MPP lacks the privileges to fence it");
  }

  Fault stallsCluster(GaleraStatus.Progress progress) {
    Fault fault = of(FaultCode.CLUSTER_STALLED, "");
    return progress.flowControlRequested()
        ? fault.withCondition(Condition.is("blocking commits through flow control"))
        : fault;
  }

  Fault replicatesIntoCluster() {
    return of(
            FaultCode.CLUSTER_MISMATCH,
            "MPP does not support asynchronous replication into a cluster",
            "stop and remove the replication channel on HOST:PORT")
        .withCondition(Condition.is("an asynchronous replica"));
  }

  /** Describes a server that an operator or a running command keeps in a failed state. */
  Fault forcedFailed() {
    return of(
        view.isSeeding() ? FaultCode.SERVER_SEEDING : FaultCode.SERVER_OVERRIDE,
        view.override().orElseThrow().reason(),
        view.holdPurpose()
            .map(ServerFaults::resumeRemedy)
            .orElse(FaultCode.SERVER_OVERRIDE.remedy()));
  }

  /** Returns the remedy that resumes the command which keeps a server in a failed state. */
  private static Remedy resumeRemedy(HoldPurpose purpose) {
    return Remedy.of(
        "if the command is no longer running, run",
        switch (purpose) {
          case ADD, ADD_COPY -> mpp("server add HOST:PORT").copyingData();
          case RESEED -> MppCommand.reseed();
          case REMOVE -> forServer("server remove HOST:PORT");
        });
  }

  /** Prefers the remedy for the server's own error, if the server sent one. */
  Fault servingUnpolled() {
    return of(
        FaultCode.POLLS_FAILING,
        view.pollFailure().map(PollFailure::summary).orElse(""),
        view.pollFailure()
            .filter(PollFailure::provesServerAlive)
            .map(failure -> ofPollFailure(failure).remedy())
            .orElse(FaultCode.POLLS_FAILING.remedy()));
  }

  Fault down() {
    return of(FaultCode.SERVER_DOWN, withoutHost(view.message()), startRemedy());
  }

  Fault unresponsive() {
    return of(
        FaultCode.SERVER_UNREACHABLE,
        withoutHost(view.message()),
        "restart the server at HOST:PORT");
  }

  Fault disconnected() {
    return of(
            FaultCode.REPLICATION_STOPPED,
            "",
            Remedy.ifPersistent(mpp("journal --kind replication").at(site)))
        .withCondition(Condition.is("not connected to its source"));
  }

  Fault respondsAgain() {
    return of(FaultCode.RECOVERING, "it responds again, and MPP is waiting for it to stay healthy");
  }

  Fault beingChecked() {
    return of(
        FaultCode.RECOVERING,
        view.consecutiveFailures() > 0 ? withoutHost(view.message()) : "MPP is checking it",
        "");
  }

  Fault awaitsManualRecovery(String detail) {
    return of(FaultCode.RECOVERING, detail, Remedy.of(RECOVER));
  }

  Fault needsAttention(String problem) {
    return of(
        FaultCode.NEEDS_ATTENTION,
        problem,
        Remedy.of("follow the server's message:", mpp("status --all")));
  }

  Fault lacksDeadManSwitch() {
    return of(FaultCode.NO_DEAD_MAN_SWITCH, "it would stay writable if its MPP node died");
  }

  /**
   * Describes a stalled or failed heartbeat commit.
   *
   * @param lockQueue describes the sessions that wait for a lock; may be empty
   */
  Fault cannotCommit(CommitProbe probe, String lockQueue) {
    Remedy remedy =
        switch (probe.delay()) {
          case LOCK -> Remedy.of("end the session that holds the lock on HOST:PORT");
          case LARGE_TRANSACTION -> Remedy.of("wait for the large transaction on HOST:PORT");
          case SLOW -> Remedy.of("wait, and check the disk and load of HOST:PORT");
          case DATA_VOLUME_HUNG, BINLOG_VOLUME_HUNG -> Remedy.of("repair the storage of HOST:PORT");
          case UNKNOWN ->
              probe.diskFull()
                  ? Remedy.of("free disk space on HOST:PORT")
                  : FaultCode.COMMITS_FAILING.remedy();
        };
    return of(FaultCode.COMMITS_FAILING, "", remedy)
        .withDetails(List.of(probe.detail(), lockQueue));
  }

  Fault hasUnloggedRows(ReplicationIntegrity integrity) {
    return of(
            FaultCode.DATA_INCONSISTENT,
            "only its tables hold them",
            Remedy.of(
                "back up the tables of HOST:PORT, %sthen run"
                    .formatted(integrity.isBinlogOff() ? "restart that server, " : ""),
                MppCommand.reseed()))
        .withCondition(
            new Condition(
                "has rows that it wrote without a binary log",
                "has had rows that it wrote without a binary log"));
  }

  Fault ofBinlogProblem(BinlogProblem problem) {
    return of(FaultCode.BINLOG_UNUSABLE, problem.cause(), "on HOST:PORT: " + problem.remedy());
  }

  /** Maps each poll failure to its fault and remedy. */
  Fault ofPollFailure(PollFailure failure) {
    String shortDescription = failure.summary();
    Remedy privilegeRemedy =
        Remedy.of("restore the privileges of MPP's account:", mpp("mysql prepare HOST:PORT"));
    return switch (failure) {
      case REFUSED, SHUTTING_DOWN -> of(FaultCode.SERVER_DOWN, shortDescription, startRemedy());
      case FIREWALLED ->
          of(
              FaultCode.SERVER_UNREACHABLE,
              shortDescription,
              "allow the MPP hosts in the firewall of HOST:PORT, or start the server if it has stopped");
      case UNRESOLVED ->
          of(
              FaultCode.SERVER_UNREACHABLE,
              shortDescription,
              "fix the DNS record of " + view.address().host());
      case UNREACHABLE, CONNECT_TIMEOUT -> of(FaultCode.SERVER_UNREACHABLE, shortDescription);
      case NO_GREETING, NO_ANSWER, RESET, INTERNAL, KILLED ->
          of(
              FaultCode.SERVER_UNREACHABLE,
              shortDescription,
              "check the load and disk of HOST:PORT, or restart the server");
      case APPLIER_BUSY ->
          of(
              FaultCode.REPLICATION_LAG,
              "it is applying a large transaction or long statement, or it is overloaded",
              "check SHOW PROCESSLIST at HOST:PORT: end expensive queries, but wait for a busy applier, because a restart would repeat its work");
      case OVERLOADED ->
          of(
              FaultCode.SERVER_UNREACHABLE,
              shortDescription,
              "find the expensive queries with SHOW PROCESSLIST on HOST:PORT, and check its disk");
      case TOO_MANY_CONNECTIONS -> of(FaultCode.CONNECTIONS_EXHAUSTED, shortDescription);
      case ACCOUNT_LIMIT ->
          of(
              FaultCode.CONNECTIONS_EXHAUSTED,
              shortDescription,
              "raise MAX_USER_CONNECTIONS of MPP's account at HOST:PORT");
      case AUTHENTICATION -> of(FaultCode.LOGIN_REFUSED, shortDescription);
      case MISSING_PRIVILEGES -> of(FaultCode.LOGIN_REFUSED, shortDescription, privilegeRemedy);
      case HOST_DENIED ->
          of(
              FaultCode.LOGIN_REFUSED,
              shortDescription,
              Remedy.of("run mariadb-admin flush-hosts (MySQL: mysqladmin) on HOST:PORT")
                  .then(privilegeRemedy.withPrefix("then")));
      case TLS, UNENCRYPTED, IDENTITY_UNVERIFIED ->
          of(
              FaultCode.LOGIN_REFUSED,
              shortDescription,
              Remedy.of(
                  "fix the TLS setup that this check reports:", mpp("mysql check HOST:PORT")));
      case OFFLINE_MODE ->
          of(
              FaultCode.SERVER_FAILED,
              shortDescription,
              "run SET GLOBAL offline_mode = OFF on HOST:PORT");
      case QUERY_FAILED, UNSUPPORTED -> of(FaultCode.SERVER_FAILED, withoutHost(view.message()));
    };
  }

  /** Maps each health cause to its fault and remedy. Most need more than {@code mpp recover}. */
  Fault ofCause(HealthCause cause) {
    String detail = withoutHost(cause.detail().isEmpty() ? view.message() : cause.detail());
    return switch (cause.kind()) {
      case ERRANT_TRANSACTIONS ->
          of(FaultCode.ERRANT_TRANSACTIONS, cause.detail().isEmpty() ? detail : "GTIDs " + detail);
      case REPLICATION_LAG -> of(FaultCode.REPLICATION_LAG, detail, lagRemedy());
      case PROMOTION_FAILED ->
          of(
              FaultCode.CANNOT_PROMOTE,
              detail,
              Remedy.of("fix the reported error, unless it is a timeout")
                  .then("then run", RECOVER));
      case HOLD_DOWN -> of(FaultCode.RECOVERING, detail);
      case MANUAL_RECOVERY -> awaitsManualRecovery(detail);
      case REPLICATION_PENDING ->
          of(
              FaultCode.REPLICATION_STOPPED,
              detail,
              Remedy.of("wait for MPP to start its replication")
                  .then(Remedy.ifPersistent(mpp("journal --kind replication").at(site))));
      case REJOIN_REQUIRED ->
          of(
              FaultCode.REPLICATION_STOPPED,
              detail,
              Remedy.of(forServer("rejoin HOST:PORT --admin root")));
      case SOURCE_UNREACHABLE ->
          of(
              FaultCode.REPLICATION_STOPPED,
              detail,
              Remedy.of("make sure that HOST:PORT can connect and log in to its source")
                  .then("if it then stays failed, run", RECOVER));
      case OTHER, UNREACHABLE_BUT_SERVING, UNEXPECTED_ACK, COMMITS_STALLED ->
          of(FaultCode.REPLICATION_STOPPED, detail);
    };
  }

  /** Maps a consistency risk to its fault, or to empty if a promotion blocker reports it. */
  Optional<Fault> ofRisk(ConsistencyRisk risk, ReplicationIntegrity integrity) {
    Remedy remedy = risk.remedy();
    return switch (risk) {
      case FILTERING_CHANGES, SKIPPED_CHANGES, GTID_REUSE, FORCED_RECOVERY, OTHER ->
          Optional.of(of(FaultCode.DATA_INCONSISTENT, integrity.missingRowCauses()));
      // Until another server has taken over, this server's data is the reference.
      case UNLOGGED_WRITES -> Optional.empty();
      case BINLOG_GAP ->
          Optional.of(
              of(
                  FaultCode.BINLOG_UNUSABLE,
                  "applied transactions are missing from the log: " + integrity.causeOf(risk),
                  remedy));
      case GTID_STRICT_MODE_OFF, RECOVERED_XA ->
          Optional.of(of(FaultCode.DATA_INCONSISTENT, integrity.causeOf(risk), remedy));
      case UNVERIFIED_REVERT ->
          Optional.of(
              of(
                  FaultCode.RECOVERING,
                  "its reverted rows have not been compared with the ACTIVE server's yet",
                  remedy));
      case REVERT_MISMATCH ->
          Optional.of(
              of(FaultCode.DATA_INCONSISTENT, "its reverted rows do not match", remedy)
                  .withCondition(
                      new Condition(
                          "differs from the ACTIVE server",
                          "has differed from the ACTIVE server")));
      // Reported as a blocker of the site.
      case REPLICATION_DELAY, OLDER_COPY -> Optional.empty();
    };
  }

  private Remedy lagRemedy() {
    boolean delayed =
        view.facts()
            .filter(
                facts -> !facts.integrity().causeOf(ConsistencyRisk.REPLICATION_DELAY).isEmpty())
            .isPresent();
    return delayed
        ? ConsistencyRisk.REPLICATION_DELAY.remedy().withPrefix("on HOST:PORT:")
        : FaultCode.REPLICATION_LAG.remedy();
  }

  /** Returns advice on how to start this database server. */
  private String startRemedy() {
    if (view.facts().flatMap(ServerFacts::galera).isPresent()) {
      return "start the database at HOST:PORT if other members are running; otherwise see "
          + FaultCode.CLUSTER_NO_WRITER.runbook();
    }
    boolean mariaDb = view.facts().filter(ServerFacts::isMariaDb).isPresent();
    return "start the database at %s (systemctl start %s)"
        .formatted(view.address(), mariaDb ? "mariadb" : "mysql");
  }

  /** Creates a fault with the code's usual remedy. */
  Fault of(FaultCode code, String detail) {
    return of(code, detail, code.remedy());
  }

  private Fault of(FaultCode code, String detail, String remedy) {
    return of(code, detail, Remedy.of(remedy));
  }

  private Fault of(FaultCode code, String detail, Remedy remedy) {
    return new Fault(
        site,
        Optional.of(view.address()),
        code,
        displayName,
        List.of(detail),
        remedy.forServer(site, view.address()));
  }
}
