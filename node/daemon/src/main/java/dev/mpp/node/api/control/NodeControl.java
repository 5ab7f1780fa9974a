package dev.mpp.node.api.control;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.proto.v1.FeatureGateStatus;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.MeasuredTimingsReply;
import dev.mpp.proto.v1.OperatorNode;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.RaftVoter;
import dev.mpp.proto.v1.StoredServer;
import dev.mpp.proto.v1.TestLoginsReply;
import dev.mpp.proto.v1.TestLoginsRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The operations that the operator API needs from a running node. All methods are thread-safe. */
public interface NodeControl {

  /** Returns the latest snapshot without blocking. */
  NodeSnapshot snapshot();

  /**
   * Submits an operator command to the controller without blocking.
   *
   * @param event one of the operator events
   * @return one result per affected object. For an override, completes once it is on disk or with a
   *     result saying that it could not be stored
   */
  CompletableFuture<List<OperatorResult>> submit(SiteEvent event);

  /**
   * Runs the hooks that may veto a planned switchover, blocking until they finish.
   *
   * @return the reason for a veto; empty if the switchover may start
   */
  Optional<String> runBeforeSwitchoverHooks(SiteEvent.OperatorSwitchover switchover);

  /** Reads matching entries from disk, oldest first. May block. */
  List<JournalEntry> readJournal(JournalQuery query);

  /**
   * Describes, one sentence each, what happens to the application's scheduled events when the role
   * moves.
   */
  List<String> describeScheduledEvents(ServiceName service);

  /** Returns the sequence number of the last journal entry on disk, or 0. Never blocks. */
  long lastJournalSequence();

  /** Returns the configuration that governs the service's failover. */
  FailoverPlan.PlanSettings failoverSettings(ServiceName service);

  /** Returns whether this node's configuration turns on failsafe mode for the service. */
  boolean isFailsafeConfigured(ServiceName service);

  /** Returns how long a site must be ready before a failback; empty without site-failback. */
  Optional<Duration> siteFailbackDelay(ServiceName service);

  /**
   * Inspects the service's servers with MPP's account and returns what prevents managing them.
   * Blocks for several seconds.
   */
  List<String> findManagementBlockers(ServiceName service);

  /** Returns the latest known server profiles of all sites without blocking. */
  StandbyReadiness.ProfileSource serverProfiles();

  /**
   * Has every reachable site inspect its servers now, and updates {@link #serverProfiles}. Blocks
   * for at most {@code timeout}.
   *
   * @return false if a site did not answer in time; its previous results then remain in use
   */
  boolean refreshReadiness(List<ServiceName> services, Duration timeout);

  /**
   * Has every node of a service test its own database login. Blocks until all have answered or
   * timed out.
   */
  TestLoginsReply testNodeLogins(TestLoginsRequest request);

  /** Returns the outages observed by this node without blocking. */
  OutageHistory outageHistory();

  /**
   * Delivers all later snapshots and journal entries to the watcher until the subscription is
   * closed.
   */
  Subscription subscribe(Watcher watcher);

  /**
   * Returns all sites' configured pools and the stored servers that are no longer in a local pool.
   * May block on disk I/O.
   */
  PoolsReply pools();

  /**
   * Deletes the stored state and overrides of removed servers. May block on disk I/O.
   *
   * @param servers entries returned by {@link #pools}
   */
  void forgetServers(List<StoredServer> servers, String user, String reason);

  /**
   * Durably stores an override for a server that is not in its pool yet. The override applies
   * before the server's first poll. May block on disk I/O.
   */
  void storeOverride(SiteEvent.OperatorOverride override);

  CheckpointControl checkpoints();

  /** Returns the stage durations of the most recent role changes. */
  MeasuredTimingsReply measuredTimings();

  /**
   * Callbacks that may run on any thread, including the event loop. They must neither block nor
   * throw.
   */
  interface Watcher {
    default void onSnapshot(NodeSnapshot onSnapshot) {}

    /** Called for a new entry that may not be on disk yet. */
    default void onJournalEntry(JournalEntry entry) {}

    /** Called after further entries have reached the disk. */
    default void onJournalCommitted() {}
  }

  /**
   * Returns node-wide warnings, such as expiring certificates or mismatched membership or
   * configuration. Never blocks.
   */
  List<NodeWarning> warnings();

  /**
   * Describes the updates sent to proxies, key-value stores and name servers, and their
   * confirmation status. Never blocks.
   */
  List<String> publisherStatus();

  ConfigControl configuration();

  /** Returns the operator API addresses of all configured nodes. Never blocks. */
  List<OperatorNode> nodes();

  /** Returns the progress of a rolling upgrade. Never blocks. */
  FeatureGateStatus featureGate();

  /**
   * Sends a test notification, blocking for several seconds.
   *
   * @param target the notification target; an empty string for all
   * @return one result per target
   */
  List<OperatorResult> testNotify(String target, String user);

  /**
   * Reports the start or end of a drill to the journal and notification targets without waiting.
   *
   * @param text a one-line announcement
   */
  void announceDrill(ServiceName service, String text, String reason, String user);

  /** Journals that {@code mpp rejoin} is deleting the server's binary logs. Never blocks. */
  void announceRejoin(ServiceName service, ServerAddress server, String reason, String user);

  /**
   * Starts the lasting warning that an external replica may have discarded rows.
   *
   * @return completes when the warning is on disk
   */
  CompletableFuture<List<OperatorResult>> recordDivergedReplica(
      ServiceName service, ServerAddress replica, String finding);

  /** Ends that warning, except in a dry run, and returns whether there was one. Never blocks. */
  boolean clearDivergedReplica(ServerAddress replica, boolean dryRun, String reason, String user);

  /** Returns the lease store's voters as known locally. Never blocks. */
  List<RaftVoter> voters();

  /**
   * Changes the Raft membership, blocking for up to 25 seconds.
   *
   * @throws IllegalStateException if refused; the message gives the remedy
   */
  OperatorResult changeMember(MemberChange change);

  /**
   * A requested membership change.
   *
   * @param force whether to remove the site even if it holds a lease
   * @param dryRun whether to only validate the change
   */
  record MemberChange(
      Kind kind, SiteId site, boolean force, boolean dryRun, String requestedBy, String reason) {
    /** The operation on the site's voter. */
    public enum Kind {
      ADD,
      REMOVE,
      REPLACE
    }
  }

  /** Ends a subscription; closing twice is harmless. */
  interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  /** Signals that a command was neither refused nor confirmed and may still take effect. */
  final class UnconfirmedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public UnconfirmedException(String message, Throwable cause) {
      super(
          message + ". The command may still take effect: check mpp status before retrying", cause);
    }

    /**
     * For a command that appears to change nothing according to lease state that may be outdated.
     */
    public UnconfirmedException() {
      super(
          "the change appears to be in effect already, but this node has no quorum and"
              + " its state may be stale: try another node");
    }
  }
}
