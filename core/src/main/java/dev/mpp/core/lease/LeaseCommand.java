package dev.mpp.core.lease;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A command that can be proposed to the lease store. Every command is a compare-and-set, so a
 * duplicate, late or outdated command changes nothing. No command carries a timestamp.
 */
public sealed interface LeaseCommand {
  CommandOrigin origin();

  /** Returns whether accepting this command grants its origin the lease in a new epoch. */
  default boolean requestsNewEpoch() {
    return this instanceof Claim || this instanceof ResumeFromFailsafe;
  }

  /** Returns the stable name under which the journal records this command. */
  default String journalName() {
    return switch (this) {
      case Claim _ -> "Claim";
      case Renew _ -> "Renew";
      case Release _ -> "Release";
      case ConfirmActive _ -> "ConfirmActive";
      case SetInSyncSites _ -> "SetInSyncSites";
      case Pause pause -> pause.paused() ? "Pause" : "Resume";
      case TakeOverInstance _ -> "TakeOverInstance";
      case ExtendForRestart _ -> "ExtendForRestart";
      case ResumeAfterRestart _ -> "ResumeAfterRestart";
      case SetFailsafe _ -> "SetFailsafe";
      case ResumeFromFailsafe _ -> "ResumeFromFailsafe";
      case StartSwitchover _ -> "StartSwitchover";
      case CancelSwitchover _ -> "CancelSwitchover";
      case Handover _ -> "Handover";
      case SetPreferredSite _ -> "SetPreferredSite";
      case SetSiteMaintenance _ -> "SetSiteMaintenance";
      case SetManagementMode _ -> "SetManagementMode";
      case CompleteUnmanage _ -> "CompleteUnmanage";
      case NoOp _ -> "NoOp";
    };
  }

  /** A command that concerns a single service. */
  sealed interface ServiceCommand extends LeaseCommand {
    ServiceName service();
  }

  /**
   * Acquires the lease for the origin's site and increments the epoch. Succeeds only if the entry
   * still has the epoch and renewal count that the claimant saw.
   *
   * @param expectedEpoch 0 if the service has never been claimed
   */
  record Claim(
      CommandOrigin origin, ServiceName service, long expectedEpoch, long expectedRenewalCount)
      implements ServiceCommand {}

  /**
   * Renews each listed lease that the origin still holds in the given epoch.
   *
   * @param seenViews the newest views of other sites that the origin had when it proposed the
   *     renewal. Each of those sites learns that its copy of the store has everything committed
   *     before it sent that view, which saves it a {@link NoOp}
   */
  record Renew(CommandOrigin origin, List<HeldLease> heldLeases, List<SeenView> seenViews)
      implements LeaseCommand {
    public Renew {
      heldLeases = List.copyOf(heldLeases);
      seenViews = List.copyOf(seenViews);
    }

    /** Creates a renewal that references no views. */
    public Renew(CommandOrigin origin, List<HeldLease> heldLeases) {
      this(origin, heldLeases, List.of());
    }
  }

  /** Identifies a site's view by the process that sent it and its sequence number. */
  record SeenView(SiteId site, String incarnation, long sequence) {}

  /** A service and the epoch in which the origin believes it holds the lease. */
  record HeldLease(ServiceName service, long epoch) {}

  /**
   * Gives up the lease after the holder has fenced its servers. The lease becomes vacant
   * immediately.
   */
  record Release(CommandOrigin origin, ServiceName service, long epoch) implements ServiceCommand {}

  /**
   * Confirms that the holder's server is verified writable, so that DNS answers may point to this
   * site.
   *
   * @param writer the writable server; empty keeps the server already in the entry
   */
  record ConfirmActive(
      CommandOrigin origin, ServiceName service, long epoch, Optional<ServerAddress> writer)
      implements ServiceCommand {
    public ConfirmActive(CommandOrigin origin, ServiceName service, long epoch) {
      this(origin, service, epoch, Optional.empty());
    }
  }

  /**
   * Records which sites have every acknowledged commit. Under {@code rpo: zero} only these sites
   * may claim next.
   *
   * <p>The holder commits this command before it makes its server writable (listing only itself)
   * and before it stops waiting for a replica. After a failed promotion it may list the last ACTIVE
   * site and that site's server instead of itself.
   *
   * @param relayLog the relay log of the semi-sync replica
   * @param writer the server that is promoted next, which also removes the failsafe record (R29);
   *     empty keeps the server already in the entry
   */
  record SetInSyncSites(
      CommandOrigin origin,
      ServiceName service,
      long epoch,
      Set<SiteId> sites,
      RelayLogId relayLog,
      Optional<ServerAddress> writer)
      implements ServiceCommand {
    public SetInSyncSites {
      sites = Set.copyOf(sites);
    }

    public SetInSyncSites(
        CommandOrigin origin, ServiceName service, long epoch, Set<SiteId> sites) {
      this(origin, service, epoch, sites, RelayLogId.UNKNOWN);
    }

    /** Creates an update that leaves the writer unchanged. */
    public SetInSyncSites(
        CommandOrigin origin,
        ServiceName service,
        long epoch,
        Set<SiteId> sites,
        RelayLogId relayLog) {
      this(origin, service, epoch, sites, relayLog, Optional.empty());
    }
  }

  /**
   * Pauses or resumes a service. While it is paused, only the last ACTIVE site may claim it and its
   * servers keep their roles. Any node may propose this command; it moves no lease.
   *
   * @param requestedBy the operator's name as reported by the client
   */
  record Pause(
      CommandOrigin origin, ServiceName service, boolean paused, String requestedBy, String reason)
      implements ServiceCommand {}

  /**
   * Makes the origin the acting instance of a site with two instances and transfers all of the
   * site's leases to it. The site stays ACTIVE. The previous instance holds nothing and can claim
   * nothing.
   *
   * <p>Succeeds only if the term is unchanged. The epoch of every transferred lease increases by
   * one. The transfer is atomic, so the two instances never hold leases at the same time.
   *
   * @param expectedTerm 0 if no instance has ever acted
   */
  record TakeOverInstance(CommandOrigin origin, long expectedTerm) implements LeaseCommand {}

  /**
   * Renews the lease and sets the grace period for a planned restart of the holder's process,
   * during which its server stays writable. Until the next such command, all other nodes wait that
   * much longer after every renewal. A command that was overtaken by a later one changes nothing.
   *
   * @param restart empty ends the grace period because the process is back or was not restarted
   */
  record ExtendForRestart(
      CommandOrigin origin, ServiceName service, long epoch, Optional<RestartGrace> restart)
      implements ServiceCommand {}

  /**
   * Transfers the lease, in the next epoch, to the successor of a process that shut down cleanly
   * after an {@link ExtendForRestart}. Only the process to which the predecessor passed the epoch
   * may propose this command.
   */
  record ResumeAfterRestart(CommandOrigin origin, ServiceName service, long epoch)
      implements ServiceCommand {}

  /**
   * Records failsafe mode before the holder enables it on the server, or removes the record after
   * the holder has disabled it there (R28). Ordered with {@link SetInSyncSites}: a command that was
   * overtaken by a later one changes nothing.
   *
   * @param grant empty removes the record
   */
  record SetFailsafe(
      CommandOrigin origin, ServiceName service, long epoch, Optional<FailsafeGrant> grant)
      implements ServiceCommand {}

  /**
   * Grants an expired lease, in the next epoch, to the site whose server has stayed writable in
   * failsafe mode (R30). Unlike {@link Claim}, it keeps the confirmation, so clients are not
   * affected. Succeeds only if the entry still has the epoch and renewal count that the site saw.
   */
  record ResumeFromFailsafe(
      CommandOrigin origin, ServiceName service, long expectedEpoch, long expectedRenewalCount)
      implements ServiceCommand {}

  /**
   * Requests a planned switchover, which the holder's site performs. Any node may propose it. It is
   * refused if the service is paused, vacant or already switching over, or if the target is the
   * holder or is in maintenance or drained.
   *
   * @param epoch the epoch that the requester saw
   * @param switchover must not have a position yet
   */
  record StartSwitchover(
      CommandOrigin origin, ServiceName service, long epoch, SwitchoverEntry switchover)
      implements ServiceCommand {}

  /**
   * Cancels a switchover before its handover, so that the holder keeps the lease. Any node may
   * propose it.
   */
  record CancelSwitchover(CommandOrigin origin, ServiceName service, String id, String reason)
      implements ServiceCommand {}

  /**
   * Passes the ACTIVE role from the fenced holder to the switchover's target.
   *
   * @param position everything that the holder's server executed
   */
  record Handover(
      CommandOrigin origin, ServiceName service, long epoch, String id, GtidSet position)
      implements ServiceCommand {}

  /**
   * Sets the site that wins among equally up-to-date sites. This command does not move the ACTIVE
   * role by itself.
   *
   * @param site empty clears the preference
   */
  record SetPreferredSite(
      CommandOrigin origin,
      ServiceName service,
      Optional<SiteId> site,
      String requestedBy,
      String reason)
      implements ServiceCommand {}

  /**
   * Starts or ends the maintenance or drain of a site, during which the site cannot claim leases.
   * Any node may propose it.
   *
   * @param maintenance empty ends the current maintenance or drain
   * @param requestedBy the operator who started or ended it
   */
  record SetSiteMaintenance(
      CommandOrigin origin,
      SiteId site,
      Optional<SiteMaintenance> maintenance,
      String requestedBy,
      String reason)
      implements LeaseCommand {}

  /**
   * Changes whether MPP manages or only observes the service's servers. Any node may propose it.
   * {@link LeaseStoreState} has the table of allowed transitions.
   */
  record SetManagementMode(CommandOrigin origin, ServiceName service, ManagementState management)
      implements ServiceCommand {}

  /**
   * Completes {@code mpp service release} after the last ACTIVE site has disarmed its servers and
   * left them unchanged. The entry is reset to that of an observed service that never had an ACTIVE
   * server.
   *
   * @param epoch the epoch in which the origin holds or last held the lease
   * @param forced whether an operator has given up on that site, in which case any site may propose
   *     the command
   */
  record CompleteUnmanage(CommandOrigin origin, ServiceName service, long epoch, boolean forced)
      implements ServiceCommand {}

  /**
   * Changes nothing. When it is applied, the proposer knows that its copy of the store is current
   * and that all later entries were committed after the proposal.
   */
  record NoOp(CommandOrigin origin) implements LeaseCommand {}
}
