package dev.mpp.core.diagnosis;

/**
 * Identifies a problem in status output, the APIs, the journal and notifications. Each code is
 * described by its {@linkplain #runbook runbook}.
 *
 * <p>Operators search for and alert on the external names, so those names must not change.
 */
public enum FaultCode {
  ADDRESS_FAILING("address-failing"),
  ADOPTION_PENDING("adoption-pending", "operations"),
  BINLOG_UNUSABLE("binlog-unusable", "replica-data"),
  CANNOT_PROMOTE("cannot-promote", "servers"),
  CERTIFICATE_PROBLEM("certificate-problem", "nodes"),
  CLUSTER_MISMATCH("cluster-mismatch", "galera"),
  CLUSTER_NOT_PRIMARY("cluster-not-primary", "galera"),
  CLUSTER_NOT_SYNCED("cluster-not-synced", "galera"),
  CLUSTER_NO_WRITER("cluster-no-writer", "galera"),
  CLUSTER_OUTDATED("cluster-outdated", "galera"),
  CLUSTER_STALLED("cluster-stalled", "galera"),
  COMMITS_FAILING("commits-failing", "commits"),
  COMMITS_SLOW("commits-slow", "commits"),
  CONNECTIONS_EXHAUSTED("connections-exhausted", "servers"),
  DATA_INCONSISTENT("data-inconsistent", "replica-data"),
  DATA_LOSS("data-loss"),
  ERRANT_TRANSACTIONS("errant-transactions"),
  FAILOVER_IN_PROGRESS("failover-in-progress", "no-active-site"),
  FAILSAFE_MODE("failsafe-mode"),
  FENCE_FAILED("fence-failed"),
  INDEPENDENT_PATH_DOWN("independent-path-down", "pair-mode"),
  LOGIN_REFUSED("login-refused", "servers"),
  NEEDS_ATTENTION("needs-attention", "servers"),
  NODE_DISK_PROBLEM("node-disk-problem", "nodes"),
  NODE_STALLED("node-stalled", "nodes"),
  NODE_STARTING("node-starting", "nodes"),
  NO_ACTIVE_SITE("no-active-site"),
  NO_DEAD_MAN_SWITCH("no-dead-man-switch", "servers"),
  NO_FAILOVER_TARGET("no-failover-target", "readiness"),
  NO_PRIMARY("no-primary", "operations"),
  PEER_NOT_PROVEN_DOWN("peer-not-proven-down", "pair-mode"),
  POLLS_FAILING("polls-failing", "servers"),
  QUORUM_LOST("quorum-lost"),
  READINESS_CHECK_FAILED("readiness-check-failed", "readiness"),
  RECOVERING("recovering", "servers"),
  RELEASE_IN_PROGRESS("release-in-progress", "operations"),
  REPLICATION_LAG("replication-lag"),
  REPLICATION_STOPPED("replication-stopped"),
  SERVER_DOWN("server-down", "servers"),
  SERVER_FAILED("server-failed", "servers"),
  SERVER_OVERRIDE("server-override", "operations"),
  SERVER_SEEDING("server-seeding", "operations"),
  SERVER_UNREACHABLE("server-unreachable", "servers"),
  SERVICE_PAUSED("service-paused", "operations"),
  SITE_ISOLATED("site-isolated"),
  SITE_MAINTENANCE("site-maintenance", "operations"),
  SITE_NOT_ELIGIBLE("site-not-eligible", "readiness"),
  SITE_UNREACHABLE("site-unreachable", "nodes"),
  SPLIT_BRAIN("split-brain", "pair-mode"),
  SWITCHOVER_IN_PROGRESS("switchover-in-progress", "operations"),
  TARGET_OUT_OF_DATE("target-out-of-date"),
  WAITING_FOR_ACK("waiting-for-ack", "commits"),
  WRITES_SUSPENDED("writes-suspended", "commits");

  private final String externalName;
  private final String page;

  /** Creates a code that has a runbook of its own. */
  FaultCode(String externalName) {
    this(externalName, externalName);
  }

  /** Creates a code that is described in a section of a shared runbook. */
  FaultCode(String externalName, String page) {
    this.externalName = externalName;
    this.page = page;
  }

  public String externalName() {
    return externalName;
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
