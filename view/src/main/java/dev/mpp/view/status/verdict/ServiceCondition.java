package dev.mpp.view.status.verdict;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.FailsafeWriter;

/**
 * The state that a service's status is about, without any wording. {@link ConditionClassifier}
 * chooses the condition, and {@link VerdictEvaluator} turns it into a verdict.
 */
sealed interface ServiceCondition {
  /** The queried node's event loop has stalled, so its snapshot is out of date. */
  record NodeStalled() implements ServiceCondition {}

  /** The service is a Galera cluster, to which MPP only routes clients. */
  record GaleraCluster() implements ServiceCondition {}

  /** MPP only observes the service, or has released it. */
  record ObserveMode() implements ServiceCondition {}

  /** A server is writable, but MPP has never promoted or adopted a server. */
  record AdoptionPending(ServerAddress writer) implements ServiceCondition {}

  /** The writer stays writable without a lease. */
  record FailsafeRunning(FailsafeWriter writer) implements ServiceCondition {}

  /** Heartbeats show that the writer is writable, but the queried node knows no valid lease. */
  record FailsafeLeaseUnconfirmed(FailsafeWriter writer) implements ServiceCondition {}

  /** The writer may be running in failsafe mode, but the queried node cannot see it. */
  record FailsafeUnknown(FailsafeWriter writer) implements ServiceCondition {}

  /** In pair mode, the other site is unreachable and may still be ACTIVE. */
  record PeerNotProvenDown() implements ServiceCondition {}

  /** The queried node knows no ACTIVE site, and its copy of the lease store is out of date. */
  record QuorumLost() implements ServiceCondition {}

  /** The queried node has not yet seen the reachable lease holder renew its lease. */
  record NodeStarting(SiteId holder) implements ServiceCondition {}

  /** The current lease store shows no ACTIVE site. */
  record NoActiveSite() implements ServiceCondition {}

  /** The ACTIVE site cannot fence a server. */
  record FenceFailed(SiteId site, PromotionBlocker blocker) implements ServiceCondition {}

  /** A site holds the lease, but has not confirmed a writable server yet. */
  record TakingOver(SiteId site) implements ServiceCondition {}

  /** The ACTIVE site may be down, or only the link to it. */
  record ActiveSiteUnreachable(SiteId site) implements ServiceCondition {}

  /** Strict semi-sync keeps the ACTIVE server read-only. */
  record WritesSuspended(PromotionBlocker blocker) implements ServiceCondition {}

  /** The ACTIVE server fails its polls or cannot commit, or its site is promoting another one. */
  record NoWritableServer(SiteId site) implements ServiceCondition {}

  /** The ACTIVE server accepts writes. */
  record Writable(SiteId site) implements ServiceCondition {}
}
