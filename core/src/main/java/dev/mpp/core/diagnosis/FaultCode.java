package dev.mpp.core.diagnosis;

/**
 * Identifies a problem in status output, the APIs, the journal and notifications. Each code is
 * described by its {@linkplain #runbook runbook}.
 *
 * <p>Operators search for and alert on the external names, so those names must not change.
 */
public enum FaultCode {
  ADDRESS_FAILING("address-failing"),
  ADOPTION_PENDING("adoption-pending"),
  BINLOG_UNUSABLE("binlog-unusable"),
  CANNOT_PROMOTE("cannot-promote"),
  CERTIFICATE_PROBLEM("certificate-problem"),
  CLUSTER_MISMATCH("cluster-mismatch"),
  CLUSTER_NOT_PRIMARY("cluster-not-primary"),
  CLUSTER_NOT_SYNCED("cluster-not-synced"),
  CLUSTER_NO_WRITER("cluster-no-writer"),
  CLUSTER_OUTDATED("cluster-outdated"),
  CLUSTER_STALLED("cluster-stalled"),
  COMMITS_FAILING("commits-failing"),
  COMMITS_SLOW("commits-slow"),
  CONNECTIONS_EXHAUSTED("connections-exhausted"),
  DATA_INCONSISTENT("data-inconsistent"),
  DATA_LOSS("data-loss"),
  ERRANT_TRANSACTIONS("errant-transactions"),
  FAILOVER_IN_PROGRESS("failover-in-progress"),
  FAILSAFE_MODE("failsafe-mode"),
  FENCE_FAILED("fence-failed"),
  INDEPENDENT_PATH_DOWN("independent-path-down"),
  LOGIN_REFUSED("login-refused"),
  NEEDS_ATTENTION("needs-attention"),
  NODE_DISK_PROBLEM("node-disk-problem"),
  NODE_STALLED("node-stalled"),
  NODE_STARTING("node-starting"),
  NO_ACTIVE_SITE("no-active-site"),
  NO_DEAD_MAN_SWITCH("no-dead-man-switch"),
  NO_FAILOVER_TARGET("no-failover-target"),
  NO_PRIMARY("no-primary"),
  PEER_NOT_PROVEN_DOWN("peer-not-proven-down"),
  POLLS_FAILING("polls-failing"),
  QUORUM_LOST("quorum-lost"),
  READINESS_CHECK_FAILED("readiness-check-failed"),
  RECOVERING("recovering"),
  RELEASE_IN_PROGRESS("release-in-progress"),
  REPLICATION_LAG("replication-lag"),
  REPLICATION_STOPPED("replication-stopped"),
  SERVER_DOWN("server-down"),
  SERVER_FAILED("server-failed"),
  SERVER_OVERRIDE("server-override"),
  SERVER_SEEDING("server-seeding"),
  SERVER_UNREACHABLE("server-unreachable"),
  SERVICE_PAUSED("service-paused"),
  SITE_ISOLATED("site-isolated"),
  SITE_MAINTENANCE("site-maintenance"),
  SITE_NOT_ELIGIBLE("site-not-eligible"),
  SITE_UNREACHABLE("site-unreachable"),
  SPLIT_BRAIN("split-brain"),
  SWITCHOVER_IN_PROGRESS("switchover-in-progress"),
  TARGET_OUT_OF_DATE("target-out-of-date"),
  WAITING_FOR_ACK("waiting-for-ack"),
  WRITES_SUSPENDED("writes-suspended");

  private final String externalName;

  FaultCode(String externalName) {
    this.externalName = externalName;
  }

  public String externalName() {
    return externalName;
  }

  /** Returns the path of the runbook, relative to the repository root. */
  public String runbook() {
    return "docs/runbooks/" + externalName + ".md";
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
