package dev.mpp.core.settings;

import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServiceKind;
import java.time.Duration;

/**
 * The defaults of the service settings that the controller uses. The schema and the reader of
 * {@code mpp.yml} take them from here, and so does {@link SiteSettings.Service#of}, with which
 * tests and the simulator build their settings. The methods give the defaults that depend on the
 * topology or on other settings.
 *
 * @param nodeCount the number of sites in the deployment, including witnesses
 * @param poolCount the number of sites at which the service has servers
 * @param serverCount the number of servers in all pools of the service
 */
public record ServiceDefaults(ServiceKind kind, int nodeCount, int poolCount, int serverCount) {
  public static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  public static final boolean FAST_CRASH_DETECTION = true;
  public static final Duration HOLD_DOWN = Duration.ofSeconds(60);
  public static final boolean SITE_FAILBACK = false;
  public static final Duration SWITCHOVER_PAUSE = Duration.ofSeconds(3);
  public static final Duration SWITCHOVER_DRAIN = Duration.ofSeconds(3);
  public static final Duration LAG_LIMIT = Duration.ofSeconds(30);
  public static final StallPolicy STALL_POLICY = StallPolicy.AUTO;
  public static final Reach REQUIRED_REACH = Reach.GLOBAL;
  public static final boolean CLASSIC_CHECKPOINT_POLICY = false;
  public static final boolean SEMI_SYNC_STRICT = false;
  public static final Duration FAILSAFE_TAKEOVER_DELAY = Duration.ofSeconds(60);

  /** Returns the poll interval after a failed poll. */
  public static Duration retryInterval(Duration pollInterval) {
    return pollInterval.dividedBy(4);
  }

  public boolean usesSemiSync() {
    return kind.usesBinlogReplication();
  }

  /**
   * Returns whether MPP manages replication. Two servers in circular replication need neither
   * reconfiguration nor a replication account.
   */
  public boolean managesReplication(boolean hasReplicationAccount) {
    return kind.usesBinlogReplication() && (serverCount > 2 || hasReplicationAccount);
  }

  /**
   * Returns whether the service has {@code rpo: zero}. Within a single pool, MPP must be able to
   * choose among several semi-sync replicas: if MPP stops, the dead-man switch kills the only
   * replica's session, and commits would block.
   */
  public boolean hasRpoZero(boolean semiSync, boolean managedReplication) {
    boolean replicatesOnlyLocally = poolCount == 1 && serverCount > 1;
    return kind.usesBinlogReplication()
        && (!replicatesOnlyLocally || (serverCount > 2 && semiSync && managedReplication));
  }

  /**
   * Returns whether failsafe mode is on. A permit needs the ACKs of another site, and a lease store
   * with a quorum (R28).
   */
  public boolean usesFailsafe(boolean rpoZero, boolean semiSync) {
    return kind.usesFencing() && nodeCount >= 3 && poolCount >= 2 && rpoZero && semiSync;
  }
}
