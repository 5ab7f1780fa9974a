package dev.mpp.core.lease;

import dev.mpp.core.lease.ManagementState.Mode;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The immutable state machine of the lease store. Every member computes the same state from the
 * same commands in the same order. It is deterministic and has no notion of time.
 */
public record LeaseStoreState(
    Map<ServiceName, LeaseEntry> entries,
    Map<SiteId, SiteMaintenance> siteMaintenance,
    Map<SiteId, ActingInstance> actingInstances) {
  public static final LeaseStoreState EMPTY = new LeaseStoreState(Map.of(), Map.of(), Map.of());

  public LeaseStoreState {
    entries = sorted(entries);
    siteMaintenance = sorted(siteMaintenance);
    actingInstances = sorted(actingInstances);
  }

  private static <K extends Comparable<K>, V> Map<K, V> sorted(Map<K, V> map) {
    return Collections.unmodifiableSortedMap(new TreeMap<>(map));
  }

  /** The state after a command, and the command's result. */
  public record Applied(LeaseStoreState state, LeaseCommandResult outcome) {}

  /** Returns the service's lease entry, or an unclaimed entry if none is stored. */
  public LeaseEntry entry(ServiceName service) {
    LeaseEntry entry = entries.get(service);
    return entry == null ? LeaseEntry.unclaimed(service) : entry;
  }

  /** Returns the maintenance or drain in force for the site, if any. */
  public Optional<SiteMaintenance> maintenance(SiteId site) {
    return Optional.ofNullable(siteMaintenance.get(site));
  }

  /** Returns which instance acts for a site that has two instances. */
  public ActingInstance actingInstance(SiteId site) {
    return actingInstances.getOrDefault(site, ActingInstance.NONE);
  }

  /** Applies a command. A refused command leaves the state unchanged. */
  public Applied apply(LeaseCommand command) {
    Applied applied =
        LeaseStoreLimits.findViolation(this, command)
            .map(this::refused)
            .orElseGet(() -> dispatch(command));
    assert applied.outcome() instanceof LeaseCommandResult.Accepted || applied.state().equals(this)
        : "a refused command changed the state: " + command;
    assert applied.state().entries().values().stream().allMatch(this::isValidSuccessor)
        : "an epoch went back or has a second holder: " + command;
    return applied;
  }

  /** Epochs never decrease, and each epoch has at most one holding process. */
  private boolean isValidSuccessor(LeaseEntry next) {
    LeaseEntry previous = entry(next.service());
    boolean hasNewHolder =
        next.holder().filter(site -> !previous.isHeldBy(site, next.incarnation())).isPresent();
    return hasNewHolder ? next.epoch() > previous.epoch() : next.epoch() >= previous.epoch();
  }

  private Applied dispatch(LeaseCommand command) {
    return switch (command) {
      case LeaseCommand.Claim claim -> claim(claim);
      case LeaseCommand.Renew renew -> renew(renew);
      case LeaseCommand.Release release ->
          applyIfHolder(
              release,
              release.epoch(),
              entry ->
                  vacate(
                      entry,
                      entry
                          .settings()
                          .withSwitchoverEnded(
                              false, release.origin().site() + " released the role")));
      case LeaseCommand.ConfirmActive confirm ->
          applyIfHolder(confirm, confirm.epoch(), entry -> confirmActive(entry, confirm));
      case LeaseCommand.SetInSyncSites update -> setInSyncSites(update);
      case LeaseCommand.Pause pause -> pause(pause);
      case LeaseCommand.TakeOverInstance takeOver -> takeOverInstance(takeOver);
      case LeaseCommand.ExtendForRestart extend -> extendForRestart(extend);
      case LeaseCommand.ResumeAfterRestart resume -> resumeAfterRestart(resume);
      case LeaseCommand.SetFailsafe update -> setFailsafe(update);
      case LeaseCommand.ResumeFromFailsafe resume -> resumeFromFailsafe(resume);
      case LeaseCommand.StartSwitchover start -> startSwitchover(start);
      case LeaseCommand.CancelSwitchover cancel -> cancelSwitchover(cancel);
      case LeaseCommand.Handover handover -> handover(handover);
      case LeaseCommand.SetPreferredSite prefer -> setPreferredSite(prefer);
      case LeaseCommand.SetSiteMaintenance maintenance -> setSiteMaintenance(maintenance);
      case LeaseCommand.SetManagementMode manage -> setManagementMode(manage);
      case LeaseCommand.CompleteUnmanage unmanage -> completeUnmanage(unmanage);
      case LeaseCommand.NoOp noOp -> new Applied(this, new LeaseCommandResult.Accepted(List.of()));
    };
  }

  /**
   * Pauses or resumes the service, and refuses a request that changes nothing. Pausing cancels a
   * switchover that has not yet transferred the lease.
   */
  private Applied pause(LeaseCommand.Pause command) {
    LeaseEntry entry = entry(command.service());
    if (command.paused() == entry.paused().isPresent()) {
      String stateText =
          entry
              .paused()
              .map(
                  current ->
                      " is already paused by " + current.requestedBy() + ": " + current.reason())
              .orElse(" is not paused");
      return refused(command.service() + stateText);
    }
    Optional<LeaseEntry.Paused> pause =
        Optional.of(new LeaseEntry.Paused(command.requestedBy(), command.reason()));
    OperatorSettings next = entry.settings().withPaused(pause.filter(unused -> command.paused()));
    // A pause cancels a switchover that has not been handed over yet.
    boolean cancelsSwitchover = command.paused() && !next.isHandedOver();
    return accepted(
        cancelsSwitchover
            ? next.withSwitchoverEnded(
                false, "paused by " + command.requestedBy() + ": " + command.reason())
            : next,
        entry);
  }

  private Applied startSwitchover(LeaseCommand.StartSwitchover command) {
    LeaseEntry entry = entry(command.service());
    SiteId target = command.switchover().target();
    ServiceName service = command.service();
    if (entry.holder().isEmpty()) {
      return refused("no site holds the lease for " + service);
    } else if (entry.isHeldBySite(target)) {
      return refused(target + " already holds the lease for " + service);
    } else if (entry.epoch() != command.epoch()) {
      return refused(
          "%s is now in epoch %d, but the command expected epoch %d"
              .formatted(service, entry.epoch(), command.epoch()));
    } else if (entry.paused().isPresent()) {
      return refused(describePause(entry));
    } else if (entry.settings().hasMode(Mode.RELEASING)) {
      return refused(service + " is being released");
    } else if (entry.switchover().isPresent()) {
      return refused(
          "a switchover of "
              + service
              + " to "
              + entry.switchover().get().target()
              + " is already in progress");
    } else if (maintenance(target).isPresent()) {
      return refused(describeMaintenance(target, maintenance(target).get()));
    }
    return accepted(entry.settings().withSwitchover(Optional.of(command.switchover())), entry);
  }

  private Applied cancelSwitchover(LeaseCommand.CancelSwitchover command) {
    LeaseEntry entry = entry(command.service());
    Optional<SwitchoverEntry> switchover =
        entry.switchover().filter(candidate -> candidate.id().equals(command.id()));
    if (switchover.isEmpty()) {
      return refused(command.service() + " has no such switchover");
    }
    return switchover.get().position().isPresent()
        ? refused("the role was already handed over to " + switchover.get().target())
        : accepted(entry.settings().withSwitchoverEnded(false, command.reason()), entry);
  }

  /**
   * Vacates the lease for the switchover's target. A holder updates the in-sync set before it makes
   * its own server writable again, so a handover proposed before that update is refused.
   */
  private Applied handover(LeaseCommand.Handover handover) {
    LeaseEntry current = entry(handover.service());
    if (current.isHeldBy(handover.origin(), handover.epoch())
        && current.inSyncSequence() >= handover.origin().sequence()) {
      return refused("the holder made its server writable again after this hand-over");
    }
    Optional<SwitchoverEntry> handedOver =
        current
            .switchover()
            .filter(switchover -> switchover.id().equals(handover.id()))
            .map(switchover -> switchover.withHandoverPosition(handover.position()));
    return handedOver.isPresent()
        ? applyIfHolder(
            handover,
            handover.epoch(),
            // The holder hands over only after a verified fence.
            entry ->
                vacate(entry, entry.settings().withSwitchover(handedOver))
                    .failsafe(Optional.empty()))
        : refused(handover.service() + " has no such switchover");
  }

  /** Returns a builder for the entry with no holder, the given settings and no pending restart. */
  private static LeaseEntry.Builder vacate(LeaseEntry entry, OperatorSettings next) {
    return entry.toBuilder().vacant().settings(next.withRestart(Optional.empty()));
  }

  private static LeaseEntry.Builder confirmActive(
      LeaseEntry entry, LeaseCommand.ConfirmActive confirm) {
    // A late confirmation may name an earlier server than the latest in-sync set update did.
    boolean outdated = entry.inSyncSequence() > confirm.origin().sequence();
    OperatorSettings current = entry.settings();
    return entry.toBuilder()
        .writer(outdated ? entry.writer() : confirm.writer().or(entry::writer))
        .serving(true)
        .lastActiveSite(entry.holder())
        .promotingSite(Optional.empty())
        .settings(current.isHandedOver() ? current.withSwitchoverEnded(true, "") : current);
  }

  private Applied setPreferredSite(LeaseCommand.SetPreferredSite command) {
    LeaseEntry entry = entry(command.service());
    return entry.settings().preferredSite().equals(command.site())
        ? refused(
            command
                .site()
                .map(site -> site + " is already the preferred site of " + command.service())
                .orElse(command.service() + " has no preferred site"))
        : accepted(entry.settings().withPreferredSite(command.site()), entry);
  }

  private Applied setManagementMode(LeaseCommand.SetManagementMode command) {
    LeaseEntry entry = entry(command.service());
    String refusal = checkManagementTransition(entry, command.management());
    if (!refusal.isEmpty()) {
      return refused(refusal);
    }
    LeaseEntry next = entry.withSettings(entry.settings().withManagement(command.management()));
    // A new epoch signals that DNS answers now point to another site.
    return accepted(
        next.publishedSite().equals(entry.publishedSite())
            ? next.toBuilder()
            : next.toBuilder().incrementEpoch().relayLog(RelayLogId.UNKNOWN));
  }

  private Applied completeUnmanage(LeaseCommand.CompleteUnmanage command) {
    LeaseEntry entry = entry(command.service());
    boolean isLastActiveSite = entry.lastActiveSite().equals(Optional.of(command.origin().site()));
    if (!entry.settings().hasMode(Mode.RELEASING) || entry.epoch() != command.epoch()) {
      return refused(command.service() + " is not being released in epoch " + command.epoch());
    }
    if (!command.forced() && (!isLastActiveSite || isSupersededInstance(command.origin()))) {
      return refused(
          command.origin().site() + " was not the last ACTIVE site of " + command.service());
    }
    // MPP no longer manages the servers: reset the entry to an observed service that was never
    // ACTIVE.
    OperatorSettings settings = entry.settings();
    ManagementState previous = settings.management().orElseThrow();
    Optional<ManagementState> observed =
        Optional.of(
            new ManagementState(
                Mode.OBSERVED, entry.lastActiveSite(), previous.requestedBy(), previous.reason()));
    OperatorSettings remainingSettings =
        new OperatorSettings(
            Optional.empty(),
            settings.preferredSite(),
            Optional.empty(),
            settings.lastSwitchover(),
            observed,
            Optional.empty());
    LeaseEntry.Builder unclaimed = LeaseEntry.unclaimed(entry.service()).toBuilder();
    return accepted(
        unclaimed
            .epoch(entry.epoch() + 1)
            .renewalCount(entry.renewalCount() + 1)
            .settings(remainingSettings));
  }

  private Applied setSiteMaintenance(LeaseCommand.SetSiteMaintenance command) {
    if (maintenance(command.site())
        .map(SiteMaintenance::mode)
        .equals(command.maintenance().map(SiteMaintenance::mode))) {
      return refused(
          maintenance(command.site())
              .map(current -> "no change: " + describeMaintenance(command.site(), current))
              .orElse(command.site() + " is not drained or in maintenance"));
    }
    return new Applied(
        withMaintenance(command.site(), command.maintenance()),
        new LeaseCommandResult.Accepted(List.of()));
  }

  /** Returns a copy with the site's maintenance or drain replaced. Empty ends it. */
  public LeaseStoreState withMaintenance(SiteId site, Optional<SiteMaintenance> maintenance) {
    Map<SiteId, SiteMaintenance> next = new TreeMap<>(siteMaintenance);
    maintenance.ifPresentOrElse(value -> next.put(site, value), () -> next.remove(site));
    return new LeaseStoreState(entries, next, actingInstances);
  }

  private static String describeMaintenance(SiteId site, SiteMaintenance maintenance) {
    return "%s is in %s mode, set by %s: %s"
        .formatted(
            site,
            maintenance.mode().name().toLowerCase(Locale.ROOT),
            maintenance.requestedBy(),
            maintenance.reason());
  }

  private static String describePause(LeaseEntry entry) {
    LeaseEntry.Paused pause = entry.paused().orElseThrow();
    return "%s is paused by %s: %s".formatted(entry.service(), pause.requestedBy(), pause.reason());
  }

  /** Transfers a site's leases to its other instance. No lease leaves the site. */
  private Applied takeOverInstance(LeaseCommand.TakeOverInstance takeOver) {
    SiteId site = takeOver.origin().site();
    String incarnation = takeOver.origin().incarnation();
    ActingInstance current = actingInstance(site);
    if (current.term() != takeOver.expectedTerm() || current.incarnation().equals(incarnation)) {
      return refused(
          "%s of %s is acting in term %d, but the takeover expected term %d"
              .formatted(current.incarnation(), site, current.term(), takeOver.expectedTerm()));
    }
    Map<SiteId, ActingInstance> next = new TreeMap<>(actingInstances);
    next.put(site, new ActingInstance(incarnation, current.term() + 1));
    List<LeaseEntry> transferred =
        entries.values().stream()
            .filter(entry -> entry.isHeldBySite(site) && !entry.incarnation().equals(incarnation))
            .map(entry -> transferToProcess(entry, takeOver.origin()).build())
            .toList();
    return new LeaseStoreState(entries, siteMaintenance, next).accepted(transferred);
  }

  /**
   * Passes the lease to another process of the same site in a new epoch. Clients are not affected.
   */
  private static LeaseEntry.Builder transferToProcess(LeaseEntry entry, CommandOrigin successor) {
    return entry.toBuilder()
        .incrementEpoch()
        .holder(entry.holder(), successor.incarnation())
        .inSyncSequence(0)
        .settings(
            entry
                .settings()
                .withRestart(entry.settings().restart().map(RestartGrace::inheritedBySuccessor)));
  }

  /**
   * Sets or ends the restart grace period. Commands of one process apply only in sequence order: a
   * late "restart finished" must not cancel the next restart's grace period, on which the server
   * relies.
   */
  private Applied extendForRestart(LeaseCommand.ExtendForRestart extend) {
    LeaseEntry entry = entry(extend.service());
    Optional<RestartGrace> current = entry.settings().restart();
    return entry.isHeldBy(extend.origin(), extend.epoch())
            && current
                .filter(restart -> restart.sequence() >= extend.origin().sequence())
                .isPresent()
        ? refused("a newer restart was already announced")
        : applyIfHolder(
            extend,
            extend.epoch(),
            held ->
                held.toBuilder()
                    .incrementRenewalCount()
                    .settings(held.settings().withRestart(extend.restart())));
  }

  private Applied resumeAfterRestart(LeaseCommand.ResumeAfterRestart resume) {
    LeaseEntry entry = entry(resume.service());
    return entry.epoch() == resume.epoch()
            && entry.isHeldBySite(resume.origin().site())
            && !entry.incarnation().equals(resume.origin().incarnation())
            && entry.settings().restart().isPresent()
        ? accepted(transferToProcess(entry, resume.origin()))
        : refused(
            "epoch %d of %s is not kept for a restarted process of %s"
                .formatted(resume.epoch(), resume.service(), resume.origin().site()));
  }

  private Applied setFailsafe(LeaseCommand.SetFailsafe update) {
    LeaseEntry current = entry(update.service());
    if (current.isHeldBy(update.origin(), update.epoch())
        && current.inSyncSequence() >= update.origin().sequence()) {
      return refused("a newer update of the in-sync set or of failsafe mode was already applied");
    }
    return applyIfHolder(
        update,
        update.epoch(),
        entry ->
            entry.toBuilder().inSyncSequence(update.origin().sequence()).failsafe(update.grant()));
  }

  /**
   * Cancels a switchover and a planned restart, because the holder was not there to finish them.
   */
  private Applied resumeFromFailsafe(LeaseCommand.ResumeFromFailsafe resume) {
    LeaseEntry entry = entry(resume.service());
    SiteId site = resume.origin().site();
    if (entry.epoch() != resume.expectedEpoch()
        || entry.renewalCount() != resume.expectedRenewalCount()
        || !entry.isHeldBySite(site)
        || !entry.serving()
        || entry.failsafe().isEmpty()
        || isSupersededInstance(resume.origin())) {
      return refused(
          "%s is not in failsafe mode at %s in epoch %d renewal %d"
              .formatted(
                  entry.service(), site, resume.expectedEpoch(), resume.expectedRenewalCount()));
    }
    OperatorSettings settings =
        entry.settings().withSwitchoverEnded(false, site + " was running in failsafe mode");
    return accepted(
        transferToProcess(entry, resume.origin()).settings(settings.withRestart(Optional.empty())));
  }

  /** Returns whether another instance than the origin acts for the origin's site. */
  private boolean isSupersededInstance(CommandOrigin origin) {
    ActingInstance current = actingInstance(origin.site());
    return current.term() > 0 && !current.incarnation().equals(origin.incarnation());
  }

  /**
   * Updates the in-sync set. Within an epoch, an update that was overtaken by a later one is
   * refused.
   */
  private Applied setInSyncSites(LeaseCommand.SetInSyncSites update) {
    LeaseEntry current = entry(update.service());
    boolean restoresLastActiveSite =
        update.writer().isPresent()
            && current.lastActiveSite().map(Set::of).equals(Optional.of(update.sites()));
    if (!restoresLastActiveSite && !update.sites().contains(update.origin().site())) {
      return refused("the in-sync sites must contain the holder");
    }
    return current.inSyncSequence() >= update.origin().sequence()
            && current.isHeldBy(update.origin(), update.epoch())
        ? refused("a newer update of the in-sync set was already applied")
        : applyIfHolder(update, update.epoch(), entry -> recordInSyncSet(entry, update));
  }

  /**
   * Stores the in-sync set and increments the renewal count, which invalidates claims based on the
   * old set.
   */
  private static LeaseEntry.Builder recordInSyncSet(
      LeaseEntry entry, LeaseCommand.SetInSyncSites update) {
    // Record the site before promotion: if other sites stay in sync, clients can write before the
    // next entry is committed.
    boolean promotesNewSite = !entry.serving() && !entry.holder().equals(entry.lastActiveSite());
    boolean singleSite = update.sites().size() < 2;
    return entry.toBuilder()
        .incrementRenewalCount()
        .inSyncSites(update.sites())
        .inSyncSequence(update.origin().sequence())
        .promotingSite(
            singleSite
                ? Optional.empty()
                : promotesNewSite ? entry.holder() : entry.promotingSite())
        .relayLog(update.relayLog())
        .failsafe(entry.failsafe().filter(_ -> update.writer().isEmpty()))
        .writer(update.writer().or(entry::writer));
  }

  /**
   * Grants the lease to the claimant in a new epoch. Refuses if the lease has changed since the
   * claimant read it, or if a restriction such as a pause or observe mode applies.
   */
  private Applied claim(LeaseCommand.Claim claim) {
    LeaseEntry entry = entry(claim.service());
    if (entry.epoch() != claim.expectedEpoch()
        || entry.renewalCount() != claim.expectedRenewalCount()) {
      return refused(
          ("%s changed concurrently: it is at epoch %d renewal %d, but the claim"
                  + " expected %d and %d")
              .formatted(
                  entry.service(),
                  entry.epoch(),
                  entry.renewalCount(),
                  claim.expectedEpoch(),
                  claim.expectedRenewalCount()));
    }
    SiteId site = claim.origin().site();
    boolean isLastActiveSite = entry.lastActiveSite().equals(Optional.of(site));
    OperatorSettings settings = entry.settings();
    if (entry.paused().isPresent() && !isLastActiveSite) {
      return refused(describePause(entry));
    }
    // An observed service cannot be claimed. Only its last ACTIVE site may claim a service that is
    // being released.
    if (settings.hasMode(Mode.OBSERVED)
        || (settings.hasMode(Mode.RELEASING) && !isLastActiveSite)) {
      return refused(
          entry.service() + " is " + entry.settings().management().orElseThrow().describe());
    }
    if (isSupersededInstance(claim.origin())) {
      return refused("another instance of " + site + " is acting");
    }
    Optional<SiteMaintenance> blockingMaintenance =
        maintenance(site).filter(maintenance -> maintenance.blocksClaim(site, entry));
    if (blockingMaintenance.isPresent()) {
      return refused(describeMaintenance(site, blockingMaintenance.get()));
    }
    // Any claim ends a switchover, except the target's claim after the handover.
    boolean isSwitchoverTarget =
        settings.isHandedOver() && settings.switchover().orElseThrow().target().equals(site);
    OperatorSettings next =
        isSwitchoverTarget
            ? settings
            : settings.withSwitchoverEnded(false, site + " took over first");
    return accepted(
        vacate(entry, next)
            .incrementEpoch()
            .holder(site, claim.origin().incarnation())
            .inSyncSequence(0));
  }

  /**
   * Renews the listed leases that the proposer still holds in the stated epochs. Refuses the
   * command if there are none.
   */
  private Applied renew(LeaseCommand.Renew renew) {
    List<LeaseEntry> next = new ArrayList<>();
    for (LeaseCommand.HeldLease lease : renew.heldLeases()) {
      LeaseEntry entry = entry(lease.service());
      if (entry.isHeldBy(renew.origin(), lease.epoch())) {
        next.add(entry.toBuilder().incrementRenewalCount().build());
      }
    }
    return next.isEmpty()
        ? refused(renew.origin().site() + " holds none of the leases it tried to renew")
        : accepted(next);
  }

  /**
   * Applies the change if the command's origin holds the lease in that epoch, and refuses the
   * command otherwise.
   */
  private Applied applyIfHolder(
      LeaseCommand.ServiceCommand command,
      long epoch,
      Function<LeaseEntry, LeaseEntry.Builder> change) {
    LeaseEntry entry = entry(command.service());
    String holder = entry.holder().map(Object::toString).orElse("none");
    return entry.isHeldBy(command.origin(), epoch)
        ? accepted(change.apply(entry))
        : refused(
            "%s does not hold %s in epoch %d (holder %s, epoch %d)"
                .formatted(command.origin().site(), entry.service(), epoch, holder, entry.epoch()));
  }

  /** Returns a successful result in which the entry has the given operator settings. */
  private Applied accepted(OperatorSettings next, LeaseEntry entry) {
    return accepted(entry.toBuilder().settings(next));
  }

  private Applied accepted(LeaseEntry.Builder changed) {
    return accepted(List.of(changed.build()));
  }

  /** Returns a successful result whose state includes the changed entries. */
  private Applied accepted(List<LeaseEntry> changed) {
    return new Applied(
        withEntries(changed),
        new LeaseCommandResult.Accepted(changed.stream().map(LeaseEntry::service).toList()));
  }

  /** Returns a copy in which the given entries replace those of the same services. */
  public LeaseStoreState withEntries(List<LeaseEntry> changed) {
    if (changed.isEmpty()) {
      return this;
    }
    Map<ServiceName, LeaseEntry> next = new TreeMap<>(entries);
    changed.forEach(entry -> next.put(entry.service(), entry));
    return new LeaseStoreState(next, siteMaintenance, actingInstances);
  }

  private Applied refused(String reason) {
    return new Applied(this, new LeaseCommandResult.Refused(reason));
  }

  /**
   * Returns why the management mode cannot change, or an empty string if it can.
   *
   * <pre>
   * current         requested  refused when
   * --------------  ---------  ------------------------------------------------------------
   * none, MANAGED   OBSERVED   there is or was an ACTIVE server, which must be released first
   * OBSERVED        OBSERVED   the writable site is unchanged
   * none, MANAGED   RELEASING  there never was an ACTIVE server, or the holder is changing
   * none, OBSERVED  MANAGED    never
   * RELEASING       any        always, because the servers may already be disarmed;
   *                            only CompleteUnmanage ends this mode
   * </pre>
   */
  private static String checkManagementTransition(LeaseEntry entry, ManagementState next) {
    Optional<ManagementState> current = entry.settings().management();
    boolean hasOrHadActive = entry.holder().isPresent() || entry.lastActiveSite().isPresent();
    if (entry.settings().hasMode(Mode.RELEASING)) {
      return entry.service() + " is " + current.orElseThrow().describe();
    }
    if (entry.settings().hasMode(next.mode())
        && current.orElseThrow().writableSite().equals(next.writableSite())) {
      return entry.service() + " is already " + current.orElseThrow().describe();
    }
    return switch (next.mode()) {
      case OBSERVED ->
          hasOrHadActive
              ? entry.service() + " has an ACTIVE server: release it first (mpp service release)"
              : "";
      case RELEASING ->
          !hasOrHadActive
              ? entry.service() + " has no ACTIVE server that could be released"
              : entry.isChangingHolder()
                  ? "a failover or switchover of "
                      + entry.service()
                      + " is in progress: wait for it to finish"
                  : "";
      case MANAGED -> "";
    };
  }
}
