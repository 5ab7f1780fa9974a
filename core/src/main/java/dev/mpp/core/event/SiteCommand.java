package dev.mpp.core.event;

import dev.mpp.core.Buildable;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.WriteLoss;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An action that the controller asks the daemon to perform. A command with an ID is answered by an
 * event with the same ID. A result for any ID but the latest is late and is ignored.
 */
public sealed interface SiteCommand {

  /**
   * Proposes a lease command. The clock is read beforehand and recorded under the command's origin
   * sequence.
   */
  record Propose(LeaseCommand command) implements SiteCommand {}

  /** Makes a local server read-only and verifies the result. */
  record FenceServer(
      ServiceName service, ServerAddress server, long commandId, long budgetNanos, String reason)
      implements SiteCommand {}

  /**
   * Fences another site's server directly (fence tier 2).
   *
   * @param leaseReleased whether that site has released the lease; a refused connection then counts
   *     as a down server immediately
   */
  record FenceRemoteServer(
      ServiceName service,
      SiteId site,
      ServerAddress server,
      long commandId,
      long budgetNanos,
      boolean leaseReleased,
      String reason)
      implements SiteCommand {}

  /** Reads whether another site's server is writable or has unlogged writes. Changes nothing. */
  record CheckRemoteServer(
      ServiceName service, ServerAddress server, long commandId, long budgetNanos)
      implements SiteCommand {}

  /**
   * Runs the operator's fence hooks (fence tier 4).
   *
   * @param site the server's site
   * @param fenceFailed whether the other tiers ended as FAILED or QUIESCED; if not, only the hooks
   *     for every fence run
   * @param fenceResult the result of the other tiers
   */
  record RunFenceHooks(
      ServiceName service,
      SiteId site,
      ServerAddress server,
      long commandId,
      long epoch,
      boolean fenceFailed,
      FenceOutcome fenceResult)
      implements SiteCommand {}

  /** Has the server apply everything it has received before it is promoted. */
  record PreparePromotion(
      ServiceName service, ServerAddress server, long commandId, long budgetNanos)
      implements SiteCommand {}

  /**
   * Makes the server writable in the given epoch.
   *
   * @param firstActive whether this lease store never had an ACTIVE server; an epoch that an
   *     earlier store left on the server is then ignored
   * @param requiresSemiSync whether the command must fail unless the server waits for semi-sync
   *     ACKs. A restart since the last poll would have disabled semi-sync
   */
  record MakeWritable(
      ServiceName service,
      ServerAddress server,
      long commandId,
      long epoch,
      boolean firstActive,
      boolean requiresSemiSync,
      long budgetNanos)
      implements SiteCommand {}

  /**
   * Adopts a server that is already writable: under the dead-man lock, arms its dead-man switch and
   * commits the epoch. Never makes the server read-only.
   */
  record AdoptServer(
      ServiceName service, ServerAddress server, long commandId, long epoch, long budgetNanos)
      implements SiteCommand {}

  /** Makes a writable replica read-only. It kills no sessions and fails if one blocks it. */
  record SetReadOnly(ServiceName service, ServerAddress server, long commandId)
      implements SiteCommand {}

  /** Disarms the server's dead-man switch and leaves its read-only flags unchanged. */
  record ReleaseServer(ServiceName service, ServerAddress server, long commandId)
      implements SiteCommand {}

  /**
   * Sets whether MPP may change the server. An unmanaged server is left as it is, and MPP's
   * sessions only read from it.
   */
  record SetManaged(ServiceName service, ServerAddress server, boolean managed)
      implements SiteCommand {}

  /**
   * Starts replication from the configured source.
   *
   * @param ackMode whether the replica sends semi-sync ACKs
   * @param activePosition the ACTIVE server's position, if known
   */
  record StartReplication(
      ServiceName service,
      ServerAddress server,
      long commandId,
      SemiSyncAckMode ackMode,
      Optional<GtidSet> activePosition,
      long budgetNanos)
      implements SiteCommand {}

  /**
   * Configures a new source and account and starts both replication threads from the server's
   * executed position. Unapplied relay log events are discarded.
   *
   * @param ackMode whether the replica sends semi-sync ACKs
   * @param activePosition the ACTIVE server's position, if known
   */
  record ChangeSource(
      ServiceName service,
      ServerAddress server,
      long commandId,
      ServerAddress source,
      SemiSyncAckMode ackMode,
      Optional<GtidSet> activePosition,
      long budgetNanos)
      implements SiteCommand {}

  /** Stops both replication threads of a server whose data has diverged from its source. */
  record StopReplication(ServiceName service, ServerAddress server, long commandId)
      implements SiteCommand {}

  /** Stops the I/O thread. The applier continues, and the relay log is preserved. */
  record StopIoThread(ServiceName service, ServerAddress server, long commandId)
      implements SiteCommand {}

  /**
   * Single-site mode: lets the server stay writable without this process while one of the given
   * replicas is connected to it, or indefinitely if there are none.
   */
  record KeepWritableUnattended(
      ServiceName service, ServerAddress server, long commandId, List<ServerAddress> replicas)
      implements SiteCommand {
    public KeepWritableUnattended {
      replicas = List.copyOf(replicas);
    }
  }

  /**
   * Has the node remember the server's current replication connections. The next {@link
   * SetFailsafe} enables failsafe mode only if no connection has been added since (R28).
   */
  record PrepareFailsafe(ServiceName service, ServerAddress server, long commandId)
      implements SiteCommand {}

  /**
   * Enables or disables failsafe heartbeats in the session that holds the dead-man lock (R28).
   * Enabling binds the permit to the server's only semi-sync connection, and fails unless there is
   * exactly one, which already existed at the last {@link PrepareFailsafe}. Disabling also voids
   * the current permit.
   */
  record SetFailsafe(ServiceName service, ServerAddress server, long commandId, boolean enabled)
      implements SiteCommand {}

  /**
   * Commits other servers' failsafe heartbeats on the ACTIVE server, which may be read-only.
   *
   * @param gtids single GTIDs, in ascending order per stream; those that the server has are skipped
   */
  record RepeatHeartbeats(
      ServiceName service, ServerAddress server, long commandId, List<String> gtids)
      implements SiteCommand {
    public RepeatHeartbeats {
      gtids = List.copyOf(gtids);
    }
  }

  /**
   * Changes how a source server waits for semi-sync ACKs.
   *
   * @param replicaPosition for {@link Action#UNBLOCK_COMMITS}, what the semi-sync replica has
   *     received
   */
  record SetSemiSync(
      ServiceName service,
      ServerAddress server,
      long commandId,
      Action action,
      Optional<GtidSet> replicaPosition)
      implements SiteCommand {
    public SetSemiSync(ServiceName service, ServerAddress server, long commandId, Action action) {
      this(service, server, commandId, action, Optional.empty());
    }

    public enum Action {
      ON,
      OFF,
      /** Turns semi-sync off and on again, which releases the waiting commits. */
      RESTART,
      /** Leaves the setting unchanged and kills the sessions of all acknowledging replicas. */
      DISCONNECT_REPLICAS,
      /**
       * Leaves the setting unchanged and completes waiting commits that the replica has received
       * (R35).
       */
      UNBLOCK_COMMITS;

      public boolean changesSetting() {
        return this != DISCONNECT_REPLICAS && this != UNBLOCK_COMMITS;
      }
    }

    public boolean isEnabling() {
      return action == Action.ON;
    }
  }

  /** Allows the dead-man lock to be held until the given instant. */
  record HoldDeadManLock(ServiceName service, ServerAddress server, long untilNanos)
      implements SiteCommand {}

  /**
   * Takes the dead-man lock from the site's formerly acting instance, killing its session if
   * necessary. This process then controls the server as if it had promoted it.
   *
   * @param epoch the current epoch; 0 while the service is being released, so that the dead-man
   *     switch is not armed again
   */
  record TakeOverDeadManLock(ServiceName service, ServerAddress server, long untilNanos, long epoch)
      implements SiteCommand {}

  record ReleaseDeadManLock(ServiceName service, ServerAddress server) implements SiteCommand {}

  /**
   * Records that an operator has confirmed the server's data, so that polls stop reporting earlier
   * skipped transactions.
   */
  record MarkRepaired(ServiceName service, ServerAddress server) implements SiteCommand {}

  /**
   * Lets the dead-man switch tolerate a missing lock until the given instant, for a planned
   * restart. A past instant ends the grace period and is sent only once the lock is held again.
   */
  record SetDeadManGrace(ServiceName service, ServerAddress server, long commandId, long untilNanos)
      implements SiteCommand {}

  /**
   * Tells the daemon that it may exit. No further commands follow.
   *
   * @param keptLeases the leases that the next process may resume, to be stored on disk
   * @param unresumedServices services that this process had not yet resumed from its predecessor;
   *     their stored leases pass on to the next process
   */
  record ExitProcess(List<LeaseCommand.HeldLease> keptLeases, List<ServiceName> unresumedServices)
      implements SiteCommand {
    public ExitProcess {
      keptLeases = List.copyOf(keptLeases);
      unresumedServices = List.copyOf(unresumedServices);
    }
  }

  /** Cancels a requested restart because it would interrupt writes. */
  record CancelRestart(String reason) implements SiteCommand {}

  /** Polls the server again after at most the given delay. */
  record PollWithin(ServiceName service, ServerAddress server, long delayNanos)
      implements SiteCommand {}

  /**
   * Publishes the snapshot and the view immediately because a reader or peer is waiting for them.
   */
  record PublishSnapshot() implements SiteCommand {}

  /** Requests that this member become the Raft leader. */
  record PreferLeadership() implements SiteCommand {}

  /** Transfers Raft leadership to the given member. */
  record YieldLeadership(SiteId member) implements SiteCommand {}

  /**
   * Pair mode: reports the services for which this site's reach would suffice without the peer,
   * each with the start time of the latest checkpoint probe that proves it. Sent on every change.
   */
  record ReportReach(Map<ServiceName, Long> confirmedAtNanos) implements SiteCommand {
    public ReportReach {
      confirmedAtNanos = Map.copyOf(confirmedAtNanos);
    }
  }

  /**
   * Pair mode: an operator has confirmed that the peer is down, so this site may claim without it
   * for one minute.
   */
  record ForceTakeover(ServiceName service, String requestedBy, String reason)
      implements SiteCommand {}

  /**
   * Appends an entry to the journal.
   *
   * @param message the explanation, without the values in {@code detail}
   * @param requestedBy the operator who requested it; empty for an automatic action
   * @param durationNanos how long the condition that ends with this entry lasted; otherwise 0
   * @param writeLoss the loss of acknowledged commits; empty if the entry is not about data
   */
  @Buildable
  record AppendJournal(
      String service,
      JournalKind type,
      String subject,
      @Initializer(source = Buildable.class, value = "EMPTY") String from,
      @Initializer(source = Buildable.class, value = "EMPTY") String to,
      long epoch,
      String message,
      @Initializer(source = Buildable.class, value = "EMPTY") String requestedBy,
      @Initializer(source = Buildable.class, value = "ZERO_LONG") long durationNanos,
      Optional<WriteLoss> writeLoss,
      @Initializer("NO_DETAIL") JournalDetail detail)
      implements SiteCommand, AppendJournalBuilder.With {
    public static final JournalDetail NO_DETAIL = new JournalDetail.None();

    /** The {@code to} value of an entry that reports a server as writable. */
    public static final String WRITABLE = "WRITABLE";

    /** The {@code to} value of an entry that reports the start of a fault. */
    public static final String FAULT_BEGINS = "BEGINS";

    /** The {@code to} value of an entry that reports the end of a fault. */
    public static final String FAULT_ENDS = "ENDS";

    /** Creates the entry for an operator command and its output, which may be empty. */
    public static AppendJournal ofCommand(
        String service,
        String subject,
        long epoch,
        JournalDetail.Command command,
        String output,
        String requestedBy) {
      return AppendJournalBuilder.builder()
          .service(service)
          .type(JournalKind.OPERATOR)
          .subject(subject)
          .epoch(epoch)
          .message(output)
          .to(command.name())
          .requestedBy(requestedBy)
          .build()
          .withDetail(command);
    }

    /** Renders the journal's {@code kind} column. Decisions use {@link #type}. */
    public String kind() {
      return type.storedName();
    }

    /** Renders the journal's {@code reason} column from the message and the detail. */
    public String reason() {
      return detail.describe(message);
    }

    public AppendJournal withWriteLoss(WriteLoss loss) {
      return withWriteLoss(Optional.of(loss));
    }
  }

  /** Stores an override on disk so that it survives a restart. An empty override deletes it. */
  record PersistOverride(ServiceName service, ServerAddress server, Optional<OverrideView> override)
      implements SiteCommand {}

  /** Stores the positions of a Galera cluster's members on disk. */
  record PersistClusterHistory(ServiceName service, ClusterHistory history)
      implements SiteCommand {}

  /** Stores a server's persistent state on disk. {@link PersistentServerState#EMPTY} deletes it. */
  record PersistServerState(ServiceName service, ServerAddress server, PersistentServerState state)
      implements SiteCommand {}

  /** Replies to an operator command with one result per target. */
  record ReplyToOperator(List<OperatorResult> results) implements SiteCommand {
    public ReplyToOperator {
      results = List.copyOf(results);
    }

    public ReplyToOperator(OperatorResult result) {
      this(List.of(result));
    }
  }
}
