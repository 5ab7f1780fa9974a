package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Injects administrator mistakes and disk faults into otherwise healthy servers. A simulated
 * operator eventually reseeds any server that lacks rows as a result. Simulation thread only.
 */
final class SimServerFaults {
  private static final long MS = SimWorld.MS;

  /**
   * A crash can also lose more recent transactions, so their absence on an ACTIVE server does not
   * indicate a restore.
   */
  private static final long DETECTABLE_BACKUP_AGE_NANOS = 60_000 * MS;

  private static final List<ConsistencyRisk> DAMAGES =
      List.of(
          ConsistencyRisk.FORCED_RECOVERY,
          ConsistencyRisk.GTID_STRICT_MODE_OFF,
          ConsistencyRisk.RECOVERED_XA);

  private final SimWorld world;
  private final SimRandom random;

  /** For each service, the server whose binary log was reset most recently. */
  private final Map<SimService, SimServer> lastResetServers = new HashMap<>();

  /**
   * Each run uses few kinds of fault, so that each occurs often enough to meet its rare
   * preconditions.
   */
  private final Map<Feature, Consumer<SimServer>> enabledFaults = new EnumMap<>(Feature.class);

  /** Set for the final fault, which is not repaired. */
  private boolean repairsDisabled;

  SimServerFaults(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("server faults");
    enabledFaults.put(Feature.HUNG_DISKS, this::hangDisk);
    enabledFaults.put(Feature.SKIPPED_TRANSACTIONS, this::skipTransaction);
    enabledFaults.put(Feature.BINLOG_RESETS, this::resetBinlog);
    enabledFaults.put(Feature.REPLICATION_FILTERS, this::setReplicationFilter);
    enabledFaults.put(Feature.REPLICATION_DELAYS, this::delayReplication);
    enabledFaults.put(Feature.CORRUPT_ROWS, this::corruptRow);
    enabledFaults.put(Feature.RESTORED_BACKUPS, this::restoreBackup);
    enabledFaults.put(Feature.UNKNOWN_REPLICAS, atActive(this::attachUnknownReplica));
    enabledFaults.put(Feature.REVOKED_PRIVILEGES, this::revokePrivileges);
    enabledFaults.put(Feature.REPLICATION_RESTARTS, this::restartReplication);
    enabledFaults.put(Feature.LARGE_TRANSACTIONS, atActive(this::largeTransaction));
    enabledFaults.put(Feature.FAILING_PROMOTIONS, atActive(this::crashActiveWhilePromotionsFail));
    enabledFaults.keySet().retainAll(world.scenario.features());
  }

  /** Returns whether the scenario has any of these faults. */
  boolean isEnabled() {
    return !enabledFaults.isEmpty();
  }

  /** Injects each of the scenario's faults with a probability of one half. */
  void injectRandomFaults() {
    SimService service = random.pick(world.services);
    for (Consumer<SimServer> fault : enabledFaults.values()) {
      if (random.oneIn(2)) {
        fault.accept(random.pick(service.servers));
      }
    }
    world.time.after(random.nanosBetweenMillis(5_000, 60_000), () -> repair(service));
  }

  private static boolean isApplying(SimServer server) {
    return server.isResponsive() && server.readOnly && server.sqlThreadRunning;
  }

  /**
   * Returns the writable server whose site holds the lease. Faults before MPP manages the service
   * would be undetectable.
   */
  Optional<SimServer> findManagedActive(SimService service) {
    return service.servers.stream()
        .filter(a -> a.isWritable() && world.sites[a.site].holdsLease(service.name))
        .findFirst();
  }

  /** Redirects a fault to the ACTIVE server of the chosen server's service, if there is one. */
  private Consumer<SimServer> atActive(Consumer<SimServer> fault) {
    return any -> findManagedActive(any.service).ifPresent(fault);
  }

  private void hangDisk(SimServer server) {
    if (world.allowsServerHangs() && server.isResponsive()) {
      world.exercised.add(Feature.HUNG_DISKS);
      logFault("the disk hangs at", server);
      server.hangDisk(random.nanosBetweenMillis(500, world.faultsEnded ? 60_000 : 35_000));
      if (!world.faultsEnded && random.oneIn(3)) {
        world.time.after(random.nanosBetweenMillis(0, 10_000), server::requestFailover);
      }
    }
  }

  private void skipTransaction(SimServer server) {
    if (isApplying(server)) {
      world.exercised.add(Feature.SKIPPED_TRANSACTIONS);
      logFault("a transaction is skipped at", server);
      server.skipNextTransaction();
    }
  }

  /**
   * Resets or temporarily disables the ACTIVE server's binary log. By assumption A13, its site
   * observes this and can reach the lease store.
   */
  private void resetBinlog(SimServer any) {
    advanceMillis(1_000); // Let the previous fault take effect.
    SimServer active =
        findManagedActive(any.service).filter(this::isReachableFromAllSites).orElse(null);
    if (active == null) {
      return;
    }
    boolean disableBinlog = random.oneIn(2);
    SimSite stoppedSite = world.sites[random.pick(any.service.servers).site];
    if (stoppedSite.index != active.site && world.faultsEnded) {
      stoppedSite.kill(false);
      advanceMillis(10_000);
      world.time.after(20_000 * MS, () -> world.faults.restart(stoppedSite));
    }
    world.exercised.add(Feature.BINLOG_RESETS);
    logFault(disableBinlog ? "the binary log is off at" : "RESET MASTER at", active);
    active.resetBinlog(disableBinlog);
    lastResetServers.put(any.service, active);
    world.sites[active.site].pollers.forEach(poller -> poller.pollWithin(0));
    advanceMillis(2_000);
    if (disableBinlog) {
      world.faults.crash(active);
      world.faults.boot(active);
    }
    advanceMillis(stoppedSite.running ? 0 : 20_000);
  }

  private boolean isReachableFromAllSites(SimServer active) {
    return !active.dropsMpp
        && world
            .leaseStore
            .replicaState(world.sites[active.site])
            .entry(active.service.name)
            .serving()
        && world.sitesWith(active.service).stream()
            .flatMap(site -> world.nodesAt(site).stream())
            .allMatch(
                site ->
                    site.isAlive()
                        && !(site.hasStandby() && site.requireInstance().isPartitioned())
                        && world.net.canConnect(site.index, active.site));
  }

  private void setReplicationFilter(SimServer server) {
    if (isApplying(server)) {
      world.exercised.add(Feature.REPLICATION_FILTERS);
      logFault("a filter is set at", server);
      server.setFilterEnabled(true);
      endFaultOnceDetected(
          server, "the filter is removed at", () -> server.setFilterEnabled(false));
    }
  }

  /** Corrupts a row on a replica, unless that replica holds the only copy. */
  private void corruptRow(SimServer server) {
    if (isApplying(server) && findManagedActive(server.service).isPresent()) {
      ConsistencyRisk risk = DAMAGES.get((int) (server.applied % DAMAGES.size()));
      world.exercised.add(Feature.CORRUPT_ROWS);
      logFault("a row differs, and polls show " + risk + " at", server);
      server.crashAndCorruptRow(risk);
      // The other risks are settings, whereas this one remains with the data.
      if (risk != ConsistencyRisk.RECOVERED_XA) {
        endFaultOnceDetected(
            server, "polls no longer show the risk at", () -> server.crashAndCorruptRow(null));
      }
    }
  }

  /** Ends a fault only after a poll has detected it (assumption A13). */
  private void endFaultOnceDetected(SimServer server, String description, Runnable endFault) {
    world.time.after(
        1_000 * MS,
        () -> {
          if (world.sites[server.site].hasConsistencyRisk(server.address)) {
            logFault(description, server);
            endFault.run();
          } else if (server.readOnly) {
            endFaultOnceDetected(server, description, endFault);
          }
        });
  }

  private void delayReplication(SimServer server) {
    if (isApplying(server)) {
      world.exercised.add(Feature.REPLICATION_DELAYS);
      logFault("a delay is set at", server);
      server.setDelayed(true);
    }
  }

  /**
   * Keeps the replicas busy with one transaction. In half of the cases the ACTIVE server crashes
   * and restarts meanwhile.
   */
  private void largeTransaction(SimServer active) {
    world.exercised.add(Feature.LARGE_TRANSACTIONS);
    logFault("a transaction that takes long to apply is written at", active);
    active.service.servers.stream()
        .filter(SimServerFaults::isApplying)
        .forEach(server -> server.startLargeTransaction(random.nanosBetweenMillis(5_000, 60_000)));
    if (random.oneIn(2)) {
      advanceMillis(500);
      world.faults.crashFor(active, () -> random.nanosBetweenMillis(1_000, 15_000));
    }
  }

  /** Crashes the ACTIVE server briefly while every other server's promotion fails. */
  private void crashActiveWhilePromotionsFail(SimServer active) {
    world.exercised.add(Feature.FAILING_PROMOTIONS);
    logFault("promotion fails on every server except", active);
    for (SimServer server : active.service.servers) {
      server.promotionFailsEarly = server != active && random.oneIn(2);
      server.promotionFailsLate = server != active;
      world.time.after(
          random.nanosBetweenMillis(5_000, 30_000),
          () -> server.promotionFailsEarly = server.promotionFailsLate = false);
    }
    world.faults.crashFor(active, () -> random.nanosBetweenMillis(500, 8_000));
  }

  /** Replaces the data of the ACTIVE server or a standby with an older backup. */
  private void restoreBackup(SimServer any) {
    SimServer active = findManagedActive(any.service).orElse(null);
    if (active == null || lastResetServers.containsKey(any.service)) {
      return; // GTIDs cannot be compared after a binary log reset.
    }
    SimServer server = random.oneIn(2) ? any : active;
    long ageNanos =
        server == active ? DETECTABLE_BACKUP_AGE_NANOS : random.nanosBetweenMillis(0, 60_000);
    if (server.up
        && (server != active
            || world.sites[server.site].hasObservedAsActiveFor(
                server, DETECTABLE_BACKUP_AGE_NANOS + 10_000 * MS))) {
      world.exercised.add(Feature.RESTORED_BACKUPS);
      logFault("a backup is restored at", server);
      server.restoreBackup(ageNanos / world.deployment.writeIntervalNanos());
      server.notifyLockLost();
    }
  }

  private void attachUnknownReplica(SimServer server) {
    world.exercised.add(Feature.UNKNOWN_REPLICAS);
    logFault("an unknown replica sends ACKs to", server);
    server.setUnknownReplica(true);
    world.time.after(
        random.nanosBetweenMillis(1_000, 90_000), () -> server.setUnknownReplica(false));
  }

  private void revokePrivileges(SimServer server) {
    world.exercised.add(Feature.REVOKED_PRIVILEGES);
    logFault("MPP's privileges are revoked at", server);
    server.setAccessDenied(true);
    world.time.after(random.nanosBetweenMillis(500, 30_000), () -> server.setAccessDenied(false));
  }

  private void restartReplication(SimServer server) {
    if (isApplying(server)) {
      world.exercised.add(Feature.REPLICATION_RESTARTS);
      logFault("replication is restarted at", server);
      server.stopReplication();
      server.startReplication();
    }
  }

  /**
   * Injects one last fault into a healthy deployment just before the ACTIVE site is lost.
   *
   * @return whether a site in the in-sync set must then be able to take over
   */
  boolean injectFinalFault(SimServer active) {
    repairsDisabled = true;
    List<SimServer> others =
        active.service.servers.stream().filter(server -> server != active).toList();
    switch (random.pick(List.copyOf(enabledFaults.keySet()))) {
      case SKIPPED_TRANSACTIONS -> others.forEach(this::skipTransaction);
      case CORRUPT_ROWS -> others.forEach(this::corruptRow);
      case REPLICATION_DELAYS -> others.forEach(this::delayReplication);
      case REPLICATION_FILTERS -> {
        others.forEach(this::setReplicationFilter);
        advanceMillis(5_000);
        // Also restart the ACTIVE site's node, which would otherwise remind its peers.
        List<SimSite> nodes =
            world.nodes.stream().filter(n -> n.hasPoolFor(active.service)).toList();
        nodes.forEach(node -> node.kill(false));
        nodes.forEach(world.faults::restart);
        advanceMillis(20_000);
        return active.isWritable();
      }
      case UNKNOWN_REPLICAS -> {
        findManagedActive(active.service).ifPresent(this::attachUnknownReplica);
        advanceMillis(5_000);
        world.net.degrade(active.site, 6_000, 0);
        advanceMillis(2_000);
        return true;
      }
      case BINLOG_RESETS -> resetBinlog(active);
      case REPLICATION_RESTARTS -> {
        advanceMillis(15_000);
        others.forEach(this::restartReplication);
        return false;
      }
      case HUNG_DISKS -> {
        advanceMillis(15_000);
        hangDisk(active);
        return true;
      }
      default -> {}
    }
    advanceMillis(15_000);
    return true;
  }

  /**
   * Partitions a pair, which then cannot shrink its in-sync set, while an unknown replica sends
   * ACKs. The ACTIVE server crashes before the partition heals.
   */
  void attachUnknownReplicaDuringPartition(SimServer active) {
    logFault("an unknown replica permanently sends ACKs to", active);
    active.setUnknownReplica(true);
    world.faults.changeLinks(() -> world.net.isolate(1 - active.site, true));
    advanceMillis(9_000);
    world.faults.crash(active);
    advanceMillis(2_000);
    world.faults.changeLinks(() -> world.net.isolate(1 - active.site, false));
    advanceMillis(10_000);
  }

  private void advanceMillis(long millis) {
    world.advance(millis * MS);
  }

  /**
   * Acts as an operator who undoes any restore that the node had not yet recorded or forgot when it
   * lost its disk. Called when a process takes control of a site.
   */
  void onNodeRestarted(SimSite site) {
    world.serversAt(site).stream()
        .filter(server -> !site.hasConsistencyRisk(server.address))
        .forEach(SimServer::undoRestore);
  }

  private void logFault(String description, SimServer server) {
    world.log("FAULT " + description + " " + server.address);
  }

  /**
   * Forces a takeover by a server whose binary log was reset just before it failed, because it
   * looks like an older backup. The checker still requires every acknowledged write on that server.
   */
  void forceTakeoverAfterBinlogReset(SimService service) {
    SimServer reset = lastResetServers.get(service);
    if (reset != null && reset.up && service.writer().isEmpty()) {
      reset.requestTakeover();
    }
  }

  /**
   * Simulates {@code mpp rejoin --reseed} followed by {@code mpp recover} at sites with a running
   * node. Repeats the latter while the status reports missing rows.
   */
  void repair(SimService service) {
    if (repairsDisabled) {
      return;
    }
    Optional<SimServer> active = findManagedActive(service);
    for (SimServer server : service.servers) {
      server.setDelayed(false);
      if (service.writer().isEmpty()) {
        server.undoRestore();
      }
      SimSite site = world.sites[server.site];
      if (active.isEmpty() || server == active.get() || server.isWritable() || !site.running) {
        continue;
      }
      boolean reseeded = server.lacksRows();
      if (reseeded) {
        logFault("reseed of", server);
        server.reseedFrom(active.get());
      }
      if (reseeded || site.hasConsistencyRisk(server.address)) {
        site.dispatch(
            new SiteEvent.OperatorRecover(
                service.name,
                Optional.of(server.address),
                true,
                DataDeclaration.RESEEDED,
                "ann",
                "reseeded"));
      }
    }
  }
}
