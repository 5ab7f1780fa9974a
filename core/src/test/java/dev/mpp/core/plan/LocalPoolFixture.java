package dev.mpp.core.plan;

import static dev.mpp.core.plan.ControllerFixture.MS;
import static dev.mpp.core.plan.ControllerFixture.SERVICE;
import static dev.mpp.core.plan.ControllerFixture.TIMING;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * Simulates one controller with several servers under server crashes, lease store partitions and
 * random operator commands. Single-threaded.
 */
public final class LocalPoolFixture extends SimulatedSiteFixture
    implements SimulatedSiteFixture.ControllerProcess {
  private static final List<String> OVERRIDES =
      List.of(
          "state=ACTIVE",
          "state=ACTIVE",
          "state=STANDBY",
          "state=FAILED_ONLINE",
          "state=FAILED_OFFLINE",
          "status=OK",
          "status=FAIL",
          "type=PRIMARY",
          "type=SECONDARY",
          "weight=0",
          "weight=900");

  public final SiteController controller;
  private final RoleRule rule;
  private final List<SiteEvent> undeliveredEvents = new ArrayList<>();
  private final Map<Server, Long> lockedUntilNanos = new HashMap<>();
  private final Map<Server, Long> deadManFiresAtNanos = new HashMap<>();
  private boolean connected = true;
  private List<ServerAddress> members;

  int acceptedReloads;

  /** Creates a site with random failures and competing claims from the other site enabled. */
  public LocalPoolFixture(long seed, int serverCount, RoleRule rule) {
    super(seed, serverCount);
    this.rule = rule;
    unreliable = true;
    peerClaims = true;
    members = List.copyOf(servers.keySet());
    controller = SiteFixtures.controller(settings(members), nowNanos);
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
  }

  /**
   * Builds the site's settings.
   *
   * @param pool the servers, with the PRIMARY first
   */
  private SiteSettings settings(List<ServerAddress> pool) {
    var config =
        new PoolConfig(
            "p",
            SiteFixtures.members(pool),
            rule,
            FailureThresholds.DEFAULT,
            HealthLevel.FAIL,
            true);
    return settings("a1", config, false, Optional.empty());
  }

  public void run(long millis) {
    long end = nowNanos + millis * MS;
    while (nowNanos < end) {
      advance(1 + random.nextInt(120));
      servers.values().forEach(this::runDeadManSwitch);
      runPeerSite(40);
      for (Server s : servers.values()) {
        if (random.nextInt(4) == 0 && members.contains(s.address)) {
          poll(this, s);
        }
      }
      dispatch(new SiteEvent.Tick());
      checkSafety();
    }
  }

  @Override
  public void dispatch(SiteEvent e) {
    controller.handle(e, nowNanos).forEach(this::perform);
  }

  @Override
  public boolean holdsLock(Server s) {
    return lockedUntilNanos.getOrDefault(s, Long.MIN_VALUE) > nowNanos;
  }

  private void runDeadManSwitch(Server s) {
    long lockExpiryNanos = lockedUntilNanos.getOrDefault(s, Long.MIN_VALUE);
    if (holdsLock(s)) {
      deadManFiresAtNanos.remove(s);
    } else {
      long at =
          deadManFiresAtNanos.computeIfAbsent(
              s, _ -> lockExpiryNanos + random.nextLong(TIMING.deadManWorstCaseNanos()));
      s.readOnly |= at <= nowNanos;
    }
  }

  @Override
  void deliverApplied(SiteEvent e) {
    if (connected) {
      dispatch(e);
    } else {
      undeliveredEvents.add(e);
    }
  }

  public void setLeaseStoreConnected(boolean on) {
    connected = on;
    while (on && !undeliveredEvents.isEmpty()) {
      dispatch(undeliveredEvents.removeFirst());
    }
  }

  private void perform(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose p -> {
        if (connected && !drawFailure(20)) {
          schedule(1, drawFailure(10) ? 4000 : 80, () -> commit(p.command()));
        }
      }
      case SiteCommand.HoldDeadManLock h ->
          lockedUntilNanos.put(server(h.server()), h.untilNanos());
      case SiteCommand.TakeOverDeadManLock t ->
          lockedUntilNanos.put(server(t.server()), t.untilNanos());
      case SiteCommand.ReleaseDeadManLock d ->
          lockedUntilNanos.computeIfPresent(
              server(d.server()), (_, until) -> Math.min(nowNanos, until));
      default -> perform(this, "a", command);
    }
  }

  private void commit(LeaseCommand command) {
    if (connected) {
      apply(command);
    }
  }

  // Faults and operator commands

  void injectFaultOrCommand() {
    Server s = anyServer();
    switch (random.nextInt(12)) {
      case 0 -> s.up = false;
      case 1, 2, 3 -> s.boot();
      case 4 -> setLeaseStoreConnected(!connected);
      case 5 -> setLeaseStoreConnected(true);
      case 6 -> dispatch(new SiteEvent.OperatorClearOverride(SERVICE, s.address, "ann", "done"));
      case 7 -> dispatch(new SiteEvent.OperatorPause(SERVICE, random.nextBoolean(), "ann", "work"));
      case 8 -> dispatch(new SiteEvent.OperatorActivate(SERVICE, Optional.empty(), "ann", "now"));
      case 9 -> {
        Optional<ServerAddress> address =
            random.nextBoolean() ? Optional.of(s.address) : Optional.empty();
        dispatch(new SiteEvent.OperatorRecover(SERVICE, address, true, false, "ann", ""));
      }
      default -> {
        String[] keyAndValue = OVERRIDES.get(random.nextInt(OVERRIDES.size())).split("=", -1);
        ServerOverride override = ServerOverride.parse(keyAndValue[0], keyAndValue[1]);
        long durationNanos = random.nextBoolean() ? 0 : random.nextLong(8000) * MS;
        dispatch(
            new SiteEvent.OperatorOverride(
                SERVICE, s.address, override, durationNanos, 0, "ann", "test"));
      }
    }
    checkSafety();
  }

  /** Reloads the configuration with a random selection and order of servers. */
  void reload() {
    if (servers.size() < 4) {
      addServer();
    }
    List<ServerAddress> next = new ArrayList<>(servers.keySet());
    Collections.shuffle(next, new Random(random.nextLong()));
    var pool = List.copyOf(next.subList(0, random.nextInt(1, next.size() + 1)));
    dispatch(new SiteEvent.SettingsChanged(settings(pool), List.of(), false));
    boolean accepted = !OperatorResult.noneAccepted(lastResults);
    members = accepted ? pool : members;
    acceptedReloads += accepted ? 1 : 0;
    checkSafety();
  }

  /** Ends all faults, overrides and pauses. */
  void heal() {
    unreliable = false;
    peerClaims = false;
    setLeaseStoreConnected(true);
    for (Server s : servers.values()) {
      s.boot();
      dispatch(new SiteEvent.OperatorClearOverride(SERVICE, s.address, "ann", "over"));
    }
    dispatch(new SiteEvent.OperatorPause(SERVICE, false, "ann", "over"));
  }
}
