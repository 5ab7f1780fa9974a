package dev.mpp.core.model;

import static dev.mpp.core.model.FaultCode.Category.FAILURE;
import static dev.mpp.core.model.FaultCode.Category.IMPAIRMENT;
import static dev.mpp.core.model.FaultCode.Category.NODE;
import static dev.mpp.core.model.FaultCode.Category.OPERATION;
import static dev.mpp.core.model.FaultCode.Category.READINESS;
import static dev.mpp.core.model.FaultCode.Category.SERVICE;
import static dev.mpp.core.model.FaultCode.Condition.cannot;
import static dev.mpp.core.model.FaultCode.Condition.has;
import static dev.mpp.core.model.FaultCode.Condition.is;
import static dev.mpp.core.model.FaultCode.Severity.CRITICAL;
import static dev.mpp.core.model.FaultCode.Severity.ERROR;
import static dev.mpp.core.model.FaultCode.Severity.WARNING;
import static dev.mpp.core.model.MppCommand.forServer;
import static dev.mpp.core.model.MppCommand.mpp;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * The catalogue of the problems that MPP reports in status output, the APIs, metrics, the journal
 * and notifications. Each entry has a severity, a remedy and a runbook.
 *
 * <p>Problems share a code if they have the same severity and remedy. From {@link
 * #SITE_UNREACHABLE} on, the order is the order in which status lists simultaneous faults.
 * Operators alert on the external names, and nodes exchange them, so those names must not change.
 */
public enum FaultCode {
  // Conditions of a whole service

  NO_ACTIVE_SITE(
      "no-active-site",
      CRITICAL,
      SERVICE,
      "no-active-site",
      Remedy.of(mpp("ready --blockers SERVICE"))),
  QUORUM_LOST(
      "quorum-lost",
      CRITICAL,
      SERVICE,
      "quorum-lost",
      Remedy.of(
          "run mpp status at another site",
          "start MPP or restore the network where a site is unreachable")),
  PEER_NOT_PROVEN_DOWN(
      "peer-not-proven-down",
      CRITICAL,
      SERVICE,
      "pair-mode",
      Remedy.of("run mpp status at the other site")
          .then("if that site is down, run", mpp("ready --blockers SERVICE SITE"))),
  WRITES_SUSPENDED(
      "writes-suspended",
      CRITICAL,
      SERVICE,
      "commits",
      Remedy.of("start a replica or repair its replication")),
  NO_PRIMARY(
      "no-primary",
      CRITICAL,
      SERVICE,
      "operations",
      Remedy.of("check each server:", mpp("status --all"))),
  CLUSTER_NO_WRITER(
      "cluster-no-writer",
      CRITICAL,
      SERVICE,
      "galera",
      Remedy.of("start the failed members, or restore the network")),
  DATA_LOSS(
      "data-loss",
      CRITICAL,
      SERVICE,
      "data-loss",
      Remedy.of(forServer("server errant HOST:PORT --out errant.sql --admin root"))),
  SINGLE_COPY(
      "single-copy",
      CRITICAL,
      SERVICE,
      "readiness",
      Remedy.of("follow the Action line of mpp status")),
  NODE_STALLED(
      "node-stalled",
      CRITICAL,
      SERVICE,
      "nodes",
      Remedy.of("query another node, and restart MPP at SITE")),
  NODE_STARTING(
      "node-starting", ERROR, SERVICE, "nodes", Remedy.of("run mpp status at another site")),
  FAILOVER_IN_PROGRESS(
      "failover-in-progress",
      ERROR,
      SERVICE,
      "no-active-site",
      Remedy.of("wait").then(Remedy.ifPersistent(mpp("ready --blockers SERVICE")))),
  SWITCHOVER_IN_PROGRESS(
      "switchover-in-progress",
      ERROR,
      SERVICE,
      "operations",
      Remedy.of("wait, and follow the progress:", mpp("watch"))),
  RELEASE_IN_PROGRESS(
      "release-in-progress",
      ERROR,
      SERVICE,
      "operations",
      Remedy.of("wait, or find the site that is not done:", mpp("status --all"))),
  ADOPTION_PENDING(
      "adoption-pending",
      ERROR,
      SERVICE,
      "operations",
      Remedy.ifPersistent(mpp("ready --blockers SERVICE"))),
  SERVICE_PAUSED("service-paused", ERROR, SERVICE, "operations", Remedy.of(mpp("resume SERVICE"))),
  FAILSAFE_MODE(
      "failsafe-mode",
      ERROR,
      SERVICE,
      "failsafe-mode",
      Remedy.of("start MPP or restore the network until a majority of the nodes is connected")),
  NO_FAILOVER_TARGET(
      "no-failover-target", ERROR, SERVICE, "readiness", Remedy.of(mpp("ready SERVICE"))),
  READINESS_CHECK_FAILED(
      "readiness-check-failed",
      ERROR,
      SERVICE,
      "readiness",
      Remedy.of("apply the remedy of each failed check:", mpp("ready SERVICE"))),

  // Failures of a server or site

  SITE_UNREACHABLE(
      "site-unreachable",
      ERROR,
      FAILURE,
      "nodes",
      is("unreachable"),
      Remedy.of("start MPP at SITE, or restore the network connection to that site")),
  FENCE_FAILED(
      "fence-failed",
      CRITICAL,
      FAILURE,
      "fence-failed",
      is("unexpectedly writable"),
      Remedy.of("run SET GLOBAL read_only = 1 on HOST:PORT, and add read_only to its my.cnf")),
  CLUSTER_OUTDATED(
      "cluster-outdated",
      CRITICAL,
      FAILURE,
      "galera",
      has("outdated data"),
      Remedy.of(
          "stop HOST:PORT, and join it to a cluster that was started from the most advanced member")),
  CLUSTER_STALLED(
      "cluster-stalled",
      ERROR,
      FAILURE,
      "galera",
      is("not committing"),
      Remedy.of(
          "check the disk and SHOW PROCESSLIST on HOST:PORT",
          "if its disk hangs, kill that server so that the other members continue")),
  SERVER_DOWN(
      "server-down",
      ERROR,
      FAILURE,
      "servers",
      is("down"),
      Remedy.of("start the database at HOST:PORT")),
  SERVER_UNREACHABLE(
      "server-unreachable",
      ERROR,
      FAILURE,
      "servers",
      is("unreachable"),
      Remedy.of("start the host of HOST:PORT, or restore the network connection to it")),
  SERVER_FAILED(
      "server-failed",
      ERROR,
      FAILURE,
      "servers",
      new Condition("has failed", "has been failing"),
      Remedy.of(mpp("mysql check HOST:PORT"))),
  CLUSTER_MISMATCH(
      "cluster-mismatch",
      ERROR,
      FAILURE,
      "galera",
      is("outside the service's cluster"),
      Remedy.of("join HOST:PORT to the cluster, or remove it from mpp.yml")),
  CLUSTER_NOT_PRIMARY(
      "cluster-not-primary",
      ERROR,
      FAILURE,
      "galera",
      has("no Galera quorum"),
      Remedy.of("restore the connection between HOST:PORT and the other members")),
  CLUSTER_NOT_SYNCED(
      "cluster-not-synced",
      ERROR,
      FAILURE,
      "galera",
      is("not Synced and ready"),
      Remedy.of(
          "wait for the state transfer or backup, or reset wsrep_desync and wsrep_reject_queries on HOST:PORT")),
  COMMITS_FAILING(
      "commits-failing",
      CRITICAL,
      FAILURE,
      "commits",
      cannot("commit"),
      Remedy.of("check HOST:PORT for a full or stalled disk and for blocking locks")),
  // The password file comes first: prepare with an outdated file would lock out the other hosts.
  LOGIN_REFUSED(
      "login-refused",
      ERROR,
      FAILURE,
      "servers",
      new Condition("refuses MPP's login", "has refused MPP's login"),
      Remedy.of("check MPP's password file at SITE")
          .then("if the password is correct, run", mpp("mysql prepare HOST:PORT"))),
  BINLOG_UNUSABLE(
      "binlog-unusable",
      ERROR,
      FAILURE,
      "replica-data",
      has("no usable binary log"),
      Remedy.of(
          "restore the binary log settings that this check reports:",
          mpp("mysql check HOST:PORT"))),
  CONNECTIONS_EXHAUSTED(
      "connections-exhausted",
      ERROR,
      FAILURE,
      "servers",
      is("rejecting new connections"),
      Remedy.of("close connections on HOST:PORT, or raise its max_connections")),
  REPLICATION_STOPPED(
      "replication-stopped",
      ERROR,
      FAILURE,
      "replication-stopped",
      is("not replicating"),
      Remedy.of("fix the reported error, then run", forServer("recover HOST:PORT"))
          .then("or reseed the server:", MppCommand.reseed())),
  ERRANT_TRANSACTIONS(
      "errant-transactions",
      ERROR,
      FAILURE,
      "errant-transactions",
      has("errant transactions"),
      Remedy.of("review the transactions:", forServer("server errant HOST:PORT --admin root"))
          .then(
              "re-apply those you need on the ACTIVE server, then discard them:",
              MppCommand.discardErrant(false))),

  // Servers and sites that an operator has taken out of service

  SERVER_OVERRIDE(
      "server-override",
      ERROR,
      OPERATION,
      "operations",
      is("disabled by an operator"),
      Remedy.of("when the work is finished, run", forServer("server unset HOST:PORT"))),
  SERVER_SEEDING(
      "server-seeding",
      ERROR,
      OPERATION,
      "operations",
      new Condition("is being seeded", "has been seeding"),
      Remedy.of("wait for the command that copies the data, or run it again")),
  SITE_MAINTENANCE(
      "site-maintenance",
      ERROR,
      OPERATION,
      "operations",
      is("in maintenance"),
      Remedy.of(mpp("site return SITE"))),

  // Servers and sites that work only in part

  DATA_INCONSISTENT(
      "data-inconsistent",
      ERROR,
      IMPAIRMENT,
      "replica-data",
      new Condition(
          "may differ from the ACTIVE server", "may have differed from the ACTIVE server"),
      Remedy.of("revert the reported setting, if any, then run", MppCommand.reseed())
          .then(
              "or, if you have verified that its tables match the ACTIVE server's, run",
              forServer("recover HOST:PORT --data-complete"))),
  CANNOT_PROMOTE(
      "cannot-promote",
      ERROR,
      IMPAIRMENT,
      "servers",
      cannot("accept writes"),
      Remedy.of("free disk space on HOST:PORT, or remove the reported cause")),
  SPLIT_BRAIN(
      "split-brain",
      CRITICAL,
      IMPAIRMENT,
      "pair-mode",
      new Condition("had a split brain", "has had an unresolved split brain"),
      Remedy.of("list those commits:", forServer("server errant HOST:PORT --admin root"))
          .then("re-apply what you need, then run", MppCommand.discardErrant(false))),
  SITE_ISOLATED(
      "site-isolated",
      ERROR,
      IMPAIRMENT,
      "site-isolated",
      is("isolated"),
      Remedy.of(
          "repair the uplink of SITE, or the checkpoint targets:",
          mpp("list checkpoint").at(MppCommand.SITE))),
  ADDRESS_FAILING(
      "address-failing",
      ERROR,
      IMPAIRMENT,
      "address-failing",
      is("failing"),
      Remedy.of("repair the load balancer of SITE, or the network path to it")),
  POLLS_FAILING(
      "polls-failing",
      ERROR,
      IMPAIRMENT,
      "servers",
      is("serving clients but failing MPP's polls"),
      Remedy.of(mpp("mysql check HOST:PORT"))),
  SESSIONS_BLOCKED(
      "sessions-blocked",
      ERROR,
      IMPAIRMENT,
      "commits",
      new Condition("has blocked sessions", "has had blocked sessions"),
      Remedy.of(
          "end the blocking session on HOST:PORT, or the first waiting statement, with KILL")),
  COMMITS_SLOW(
      "commits-slow",
      ERROR,
      IMPAIRMENT,
      "commits",
      new Condition("commits slowly", "has been committing slowly"),
      Remedy.of("check the disk and load of HOST:PORT, and the link to its semi-sync replica")),
  COMMITS_UNTESTED(
      "commits-untested",
      ERROR,
      IMPAIRMENT,
      "commits",
      new Condition("blocks MPP's test commits", "has been blocking MPP's test commits"),
      Remedy.of("end the session that locks mpp.canary on HOST:PORT, with KILL")),
  WAITING_FOR_ACK(
      "waiting-for-ack",
      ERROR,
      IMPAIRMENT,
      "commits",
      is("waiting for a semi-sync ACK"),
      Remedy.of("start the standby server, or restart its replication")),

  // Servers and sites that work, but are not ready for the next failure

  NO_DEAD_MAN_SWITCH(
      "no-dead-man-switch",
      ERROR,
      READINESS,
      "servers",
      has("no working dead-man switch"),
      Remedy.of("stop any backup that holds a lock on HOST:PORT")
          .then(
              "otherwise run SET GLOBAL event_scheduler = ON there, or run",
              mpp("mysql prepare HOST:PORT"))),
  REPLICATION_LAG(
      "replication-lag",
      ERROR,
      READINESS,
      "replication-lag",
      is("catching up"),
      Remedy.of("wait", "if the lag keeps growing, check the load and disk of HOST:PORT")),
  RECOVERING(
      "recovering",
      ERROR,
      READINESS,
      "servers",
      is("recovering"),
      Remedy.waitOrSkip(forServer("recover HOST:PORT"))),
  SITE_NOT_ELIGIBLE(
      "site-not-eligible",
      ERROR,
      READINESS,
      "readiness",
      is("not eligible for failover"),
      Remedy.of(mpp("ready --blockers SERVICE SITE"))),
  INDEPENDENT_PATH_DOWN(
      "independent-path-down",
      ERROR,
      READINESS,
      "pair-mode",
      has("no working independent path to its peer"),
      Remedy.of("restore the route, or configure another independent path")),
  NEEDS_ATTENTION(
      "needs-attention",
      ERROR,
      READINESS,
      "servers",
      Remedy.of("follow the message:", mpp("status --all").at(MppCommand.SITE))),

  // Node warnings that make services DEGRADED

  LEASE_STORE_QUORUM_LOST(
      "lease-store-quorum-lost",
      CRITICAL,
      NODE,
      "node-warnings",
      new Condition(
          "reports that too many nodes have lost their lease store",
          "has reported that too many nodes have lost their lease store"),
      Remedy.of("reattach the original disks (never a backup), or bootstrap a new lease store")),
  DATA_ROLLED_BACK(
      "data-rolled-back",
      ERROR,
      NODE,
      "node-warnings",
      has("a data directory that was rolled back"),
      Remedy.of(
          "move DATA-DIR/lease-store away at SITE, start its node with --join, then run",
          mpp("node replace SITE"))),
  TARGET_OUT_OF_DATE(
      "target-out-of-date",
      ERROR,
      NODE,
      "target-out-of-date",
      cannot("update a proxy, key-value store or name server"),
      Remedy.of("check the connection and the credentials of the target")),
  DISK_FAILING(
      "disk-failing",
      ERROR,
      NODE,
      "node-warnings",
      cannot("write to its node's disk"),
      Remedy.of(
          "free space on the disk of MPP's data directory at SITE",
          "if it has space, check dmesg, df -i and the limit on open files")),
  AUTO_REJOIN_REFUSED(
      "auto-rejoin-refused",
      ERROR,
      NODE,
      "node-warnings",
      cannot("rejoin a server automatically"),
      Remedy.of("run", MppCommand.discardErrant(true))),
  DNSSEC_SIGNING_FAILED(
      "dnssec-signing-failed",
      ERROR,
      NODE,
      "node-warnings",
      cannot("sign its DNS zone"),
      Remedy.of("check the clock and the DNSSEC keys")),
  DUPLICATE_SERVER(
      "duplicate-server",
      ERROR,
      NODE,
      "node-warnings",
      has("a server that is also configured at another site"),
      Remedy.of("correct mpp.yml and restart the affected node")),

  // Other node warnings

  AUTO_REJOIN_FAILED(
      "auto-rejoin-failed",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("remove the reported cause, or run", MppCommand.discardErrant(false))),
  CERTIFICATE_EXPIRING(
      "certificate-expiring",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("renew the certificate and replace its files", "no restart is needed")),
  CERTIFICATE_REJECTED(
      "certificate-rejected",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("correct the certificate files before the node restarts")),
  CHECKPOINT_FAILING(
      "checkpoint-failing",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of(
          "repair the network, or replace the target:",
          mpp("list checkpoint").at(MppCommand.SITE))),
  CONFIGURATION_DIFFERS(
      "configuration-differs",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("list the differences:", mpp("config diff"))
          .then("correct mpp.yml, and run", mpp("reload --all"))),
  DISK_NEARLY_FULL(
      "disk-nearly-full",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("free some space on the disk of MPP's data directory")),
  PRIVILEGE_REVOKED(
      "privilege-revoked",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of(
          "reconnect the account's clients",
          "if it is an administrator's, add it to readiness.admin-accounts and grant READ_ONLY ADMIN again")),
  DNS_NOTIFY_FAILING(
      "dns-notify-failing",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("check that the secondary name server accepts NOTIFY from this node")),
  DNS_TRANSFERS_DISABLED(
      "dns-transfers-disabled",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("remove dns.secondaries, or run", mpp("service manage"))),
  DNSSEC_KEYS_INVALID(
      "dnssec-keys-invalid",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("copy the same, valid key directory to every site")),
  DNSSEC_ROLLOVER_ENDING(
      "dnssec-rollover-ending",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("run", mpp("dns keygen ZONE --dir DIR --zsk"))
          .then("copy the new keys to every site")),
  EXTERNAL_REPLICA_DIVERGED(
      "external-replica-diverged",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("reload the data of HOST:PORT, then run", mpp("recover HOST:PORT --reseeded"))),
  EXTERNAL_REPLICA_FAILING(
      "external-replica-failing",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("fix the reported error on HOST:PORT")),
  FAILSAFE_UNAVAILABLE(
      "failsafe-unavailable",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("remove the cause that the message names")),
  HOOK_FAILED(
      "hook-failed",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("run the hook manually, then run", mpp("reload").onHostOf(MppCommand.SITE))),
  INSTANCE_NOT_READY(
      "instance-not-ready",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("start the other instance, or remove the cause that its mpp status --all shows")),
  LEASE_STORE_LOST(
      "lease-store-lost", WARNING, NODE, "node-warnings", Remedy.of(mpp("node replace SITE"))),
  LEASE_STORE_NOT_REPLICATING(
      "lease-store-not-replicating",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("check that ports.lease-store is open between all sites")),
  NODE_NOT_VOTING(
      "node-not-voting",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("follow the warning:", mpp("status").at(MppCommand.SITE))),
  NODE_OUTDATED(
      "node-outdated",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("finish the upgrade on every node")),
  NOTIFICATION_FAILING(
      "notification-failing",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of(
          "remove the reported cause, then run",
          mpp("config test-notify").onHostOf(MppCommand.SITE))),
  RELOAD_REJECTED(
      "reload-rejected",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("correct mpp.yml, and run", mpp("reload").onHostOf(MppCommand.SITE))),
  REPLICATION_SOURCE_WRONG(
      "replication-source-wrong",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("point HOST:PORT at the ACTIVE server")),
  RESTART_PENDING(
      "restart-pending",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("restart MPP, or undo the changes and reload")),
  FAILOVER_BUDGET(
      "failover-budget",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("reduce the write load, or speed up the standby's applier")),
  SLOW_FAILOVER(
      "slow-failover",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("enable parallel apply on HOST:PORT, or check its applier")),
  SLOW_LINK(
      "slow-link",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("check the network, or choose a slower lease.profile at all sites")),
  TARGET_UNSAFE_SETTINGS(
      "target-unsafe-settings",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("change the settings of the proxy that the message names")),
  TARGET_CANNOT_HOLD(
      "target-cannot-hold",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("correct the configuration of the proxy as the message describes")),
  VOTING_NODES_DIFFER(
      "voting-nodes-differ",
      WARNING,
      NODE,
      "node-warnings",
      Remedy.of("finish adding or removing the site:", mpp("node list")));

  /** How urgently a problem needs an operator, in increasing order. */
  public enum Severity {
    /** Needs attention soon. The status of services does not change. */
    WARNING,
    /** The service is DEGRADED, or DOWN if the problem leaves it without a writable server. */
    ERROR,
    /** Writes have stopped, or acknowledged commits are at risk. */
    CRITICAL
  }

  /** What a problem affects. */
  public enum Category {
    /** A whole service, as opposed to one of its servers or sites. */
    SERVICE,
    /** A server or site that has failed. */
    FAILURE,
    /** A server or site that an operator has taken out of service. */
    OPERATION,
    /** A server or site that works only in part. */
    IMPAIRMENT,
    /** A server or site that works, but is not ready for the next failure. */
    READINESS,
    /** An MPP node, which reports the problem as a node warning. */
    NODE
  }

  /**
   * Describes a problem after the name of the affected server, site or node.
   *
   * @param present the wording for a new problem, such as "is down"
   * @param ongoing the wording before a duration, such as "has been down"
   */
  public record Condition(String present, String ongoing) {
    /** Returns the condition "is {@code state}". */
    public static Condition is(String state) {
      return state.startsWith("not ")
          ? new Condition("is " + state, "has not been " + state.substring("not ".length()))
          : new Condition("is " + state, "has been " + state);
    }

    static Condition has(String object) {
      return new Condition("has " + object, "has had " + object);
    }

    static Condition cannot(String action) {
      return new Condition("cannot " + action, "has been unable to " + action);
    }
  }

  private final String externalName;
  private final Severity severity;
  private final Category category;
  private final String page;
  private final Condition condition;
  private final Remedy remedy;

  /** Creates a code whose reporters describe the problem themselves. */
  FaultCode(String externalName, Severity severity, Category category, String page, Remedy remedy) {
    this(
        externalName,
        severity,
        category,
        page,
        new Condition("needs attention", "has needed attention"),
        remedy);
  }

  /**
   * Creates a code.
   *
   * @param page the runbook's file name without extension. Unless it equals the external name, the
   *     page has a section with that name
   */
  FaultCode(
      String externalName,
      Severity severity,
      Category category,
      String page,
      Condition condition,
      Remedy remedy) {
    this.externalName = externalName;
    this.severity = severity;
    this.category = category;
    this.page = page;
    this.condition = condition;
    this.remedy = remedy;
  }

  /** Returns the code with this external name, or empty if this version does not know the name. */
  public static Optional<FaultCode> fromExternalName(String name) {
    return Stream.of(values()).filter(code -> code.externalName.equals(name)).findFirst();
  }

  public String externalName() {
    return externalName;
  }

  public Severity severity() {
    return severity;
  }

  public Category category() {
    return category;
  }

  /** Returns the usual wording. A reporter that knows more can use a more specific wording. */
  public Condition condition() {
    return condition;
  }

  /**
   * Returns the usual remedy, with the placeholders {@code SERVICE}, {@code SITE} and {@code
   * HOST:PORT}. A reporter that knows the cause can give a more specific remedy.
   */
  public Remedy remedy() {
    return remedy;
  }

  /** Returns the usual remedy for a problem of this service. */
  public Remedy remedyFor(ServiceName service) {
    return remedy.forService(service);
  }

  /** Returns the usual remedy for a problem of this site or its node. */
  public Remedy remedyFor(SiteId site) {
    return remedy.forSite(site);
  }

  /** Returns the usual remedy for a problem of this server. */
  public Remedy remedyFor(SiteId site, ServerAddress server) {
    return remedy.forServer(site, server);
  }

  /** Returns whether a node warning with this code makes services DEGRADED at every site. */
  public boolean isNodeFault() {
    return category == NODE && severity != WARNING;
  }

  /**
   * Returns the path of the runbook, relative to the repository root, with any section as an
   * anchor.
   */
  public String runbook() {
    return "docs/runbooks/" + page + ".md" + (page.equals(externalName) ? "" : "#" + externalName);
  }

  /** Appends this code and its runbook to a one-line message. */
  public String appendTo(String message) {
    return message + " " + reference();
  }

  /** Returns this code and its runbook in brackets. */
  public String reference() {
    return "[" + externalName + ", " + runbook() + "]";
  }
}
