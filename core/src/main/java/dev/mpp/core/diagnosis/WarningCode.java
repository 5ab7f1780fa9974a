package dev.mpp.core.diagnosis;

/**
 * Identifies a {@link NodeWarning} in status output, the APIs, metrics and notifications. Each code
 * is described by its {@linkplain #runbook runbook entry}.
 *
 * <p>Operators search for and alert on the external names, so those names must not change.
 */
public enum WarningCode {
  AUTO_REJOIN_FAILED("auto-rejoin-failed"),
  CERTIFICATE_EXPIRING("certificate-expiring"),
  CERTIFICATE_REJECTED("certificate-rejected"),
  CHECKPOINT_FAILING("checkpoint-failing"),
  CONFIGURATION_DIFFERS("configuration-differs"),
  DISK_FAILING("disk-failing"),
  DISK_NEARLY_FULL("disk-nearly-full"),
  DISK_STALLED("disk-stalled"),
  DNS_NOTIFY_FAILING("dns-notify-failing"),
  DNS_TRANSFERS_DISABLED("dns-transfers-disabled"),
  DNSSEC_CLOCK_WRONG("dnssec-clock-wrong"),
  DNSSEC_KEYS_DIFFER("dnssec-keys-differ"),
  DNSSEC_KEYS_REJECTED("dnssec-keys-rejected"),
  DNSSEC_ROLLOVER_ENDING("dnssec-rollover-ending"),
  DNSSEC_SIGNING_FAILED("dnssec-signing-failed"),
  DUPLICATE_SERVER("duplicate-server"),
  EXTERNAL_REPLICA_FAILING("external-replica-failing"),
  HOOK_FAILED("hook-failed"),
  HTTPS_CERTIFICATE_EXPIRING("https-certificate-expiring"),
  HTTPS_CERTIFICATE_REJECTED("https-certificate-rejected"),
  INSTANCE_NOT_READY("instance-not-ready"),
  INSTANCE_UNREACHABLE("instance-unreachable"),
  JOURNAL_UNWRITABLE("journal-unwritable"),
  LEASE_STORE_LOST("lease-store-lost"),
  LEASE_STORE_NOT_REPLICATING("lease-store-not-replicating"),
  LEASE_STORE_QUORUM_LOST("lease-store-quorum-lost"),
  LOSS_NOT_REVIEWED("loss-not-reviewed"),
  MAINTENANCE_BLOCKS_FAILOVER("maintenance-blocks-failover"),
  NODE_NOT_VOTING("node-not-voting"),
  NODE_OUTDATED("node-outdated"),
  NO_DEAD_MAN_SWITCH("no-dead-man-switch"),
  NOTIFICATION_FAILING("notification-failing"),
  RELOAD_REJECTED("reload-rejected"),
  REPLICATION_SOURCE_WRONG("replication-source-wrong"),
  RESTART_PENDING("restart-pending"),
  SLOW_FAILOVER("slow-failover"),
  TARGET_CANNOT_HOLD("target-cannot-hold"),
  TARGET_OUT_OF_DATE("target-out-of-date"),
  VOTING_NODES_DIFFER("voting-nodes-differ");

  private final String externalName;

  WarningCode(String externalName) {
    this.externalName = externalName;
  }

  public String externalName() {
    return externalName;
  }

  /** Returns the path and anchor of the runbook entry, relative to the repository root. */
  public String runbook() {
    return "docs/runbooks/node-warnings.md#" + externalName;
  }
}
