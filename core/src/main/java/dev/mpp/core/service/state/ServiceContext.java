package dev.mpp.core.service.state;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.settings.SiteSettings;

/**
 * The basic state that the components of one service share. Event-loop thread only.
 *
 * <p>The context contains no coordinator: none of its members fences, promotes or changes
 * replication. A component that needs another component names it in its constructor. See
 * docs/architecture.md.
 *
 * <p>The members are mutable but never replaced, not even by a reload, so a component may keep
 * references to them.
 */
public record ServiceContext(
    ServiceTopology topology,
    LeaseClock lease,
    CommandIds commandIds,
    CommandRouter commandRouter,
    SiteMaintenanceRegistry siteMaintenance,
    PersistentServerStates persistentStates,
    ServiceOwnership ownership,
    ServiceJournal journal,
    LocalPoolState localPool,
    ServerDirectory directory,
    LossAcceptance lossAcceptance,
    PromotionFailures promotionFailures) {

  /**
   * Creates the state of a service whose servers have not been polled yet.
   *
   * @param restored the initial state of the local pool
   */
  public static ServiceContext create(
      SiteSettings config,
      SiteSettings.Service service,
      PoolState restored,
      LeaseClock lease,
      CommandIds commandIds,
      SiteMaintenanceRegistry siteMaintenance,
      PersistentServerStates persistentStates) {
    var topology = new ServiceTopology(config, service);
    var ownership = new ServiceOwnership(topology, lease, siteMaintenance);
    var journal = new ServiceJournal(topology, lease);
    var localPool = new LocalPoolState(topology, lease, persistentStates.overrides, restored);
    return new ServiceContext(
        topology,
        lease,
        commandIds,
        new CommandRouter(commandIds),
        siteMaintenance,
        persistentStates,
        ownership,
        journal,
        localPool,
        new ServerDirectory(topology, lease, ownership, localPool),
        new LossAcceptance(topology, ownership, journal),
        new PromotionFailures(topology, lease));
  }
}
