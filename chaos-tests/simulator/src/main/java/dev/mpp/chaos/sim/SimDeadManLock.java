package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;

/**
 * Models how a node holds one server's dead-man lock: a session that is refreshed five times per
 * server timeout for as long as the controller permits.
 *
 * <p>Individual refreshes are not simulated. When they stop, the time of the last one is drawn from
 * the possible range. Simulation thread only.
 */
final class SimDeadManLock {
  private static final int REFRESHES_PER_TIMEOUT = 5;

  private final SimWorld world;
  private final SimRandom random;
  private final SimSite site;
  private final SimServer server;
  private long permittedUntilNanos = Long.MIN_VALUE;
  private boolean wanted;
  private boolean refreshing;
  private boolean acquiring;
  private boolean takingOver;
  private long refreshingSinceNanos;
  private long session;

  SimDeadManLock(SimWorld world, SimSite site, SimServer server) {
    this.world = world;
    this.random = world.randomStream("locks");
    this.site = site;
    this.server = server;
  }

  /** Acquires or keeps the lock until the given time on the site's clock. */
  void holdUntil(long localNanos) {
    permittedUntilNanos = localNanos;
    wanted = true;
    if (!refreshing) {
      acquire(random.nanosBetweenMillis(1, 60));
    } else if (!isPermitted()) {
      stopRefreshing();
    }
  }

  /** Like {@link #holdUntil}, but kills the session of another process that holds the lock. */
  void takeOverUntil(long localNanos) {
    takingOver = true;
    holdUntil(localNanos);
  }

  /** Returns whether the controller still wants the lock held and its deadline has not passed. */
  private boolean isPermitted() {
    return wanted && site.now() < permittedUntilNanos;
  }

  /** Returns whether this process currently holds the lock. */
  boolean isHeld() {
    return isPermitted() && server.isLockedBy(session);
  }

  long permittedUntilNanos() {
    return permittedUntilNanos;
  }

  /** Schedules an attempt to acquire the lock, unless an attempt is already pending. */
  private void acquire(long delayNanos) {
    if (!acquiring) {
      acquiring = true;
      site.after(delayNanos, this::acquireNow);
    }
  }

  private void acquireNow() {
    acquiring = false;
    if (refreshing || site.frozen || !isPermitted()) {
      return;
    }
    if (!server.isResponsive()
        || server.rejectsMpp
        || site.losesPacketsTo(server)
        || (isLockedByOtherSession() && !takingOver)) {
      acquire(random.nanosBetweenMillis(50, 150));
      return;
    }
    if (isLockedByOtherSession() && site.hasStandby()) {
      site.requireInstance().other().executor.lock(server.address).onSessionLost();
    }
    takingOver = false;
    session = world.nextSession();
    startRefreshing();
  }

  private boolean isLockedByOtherSession() {
    return server.isLocked() && !server.isLockedBy(session);
  }

  private void startRefreshing() {
    refreshing = true;
    refreshingSinceNanos = world.time.now();
    server.lock(session, Long.MAX_VALUE);
    scheduleExpiryCheck();
  }

  private void scheduleExpiryCheck() {
    long scheduledSession = session;
    world.time.at(
        site.clock.toTrueTime(permittedUntilNanos),
        () -> {
          if (refreshing && scheduledSession == session) {
            if (isPermitted()) {
              scheduleExpiryCheck();
            } else {
              stopRefreshing();
            }
          }
        });
  }

  /** Stops refreshing. The server's timeout runs from the last refresh. */
  private void stopRefreshing() {
    refreshing = false;
    long timeoutNanos = server.lockTimeoutNanos();
    long sentNanos =
        world.time.now() - (long) (random.nextDouble() * timeoutNanos / REFRESHES_PER_TIMEOUT);
    long lastRefreshNanos =
        Math.max(refreshingSinceNanos, sentNanos) + random.nanosBetweenMillis(0, 20);
    if (server.isLockedBy(session)) {
      server.lock(session, lastRefreshNanos + timeoutNanos);
    }
  }

  /** Releases the lock by closing the session, which the server notices promptly. */
  void drop() {
    wanted = false;
    takingOver = false;
    closeSession();
  }

  private void closeSession() {
    if (refreshing || server.isLockedBy(session)) {
      refreshing = false;
      long closedSession = session;
      world.time.after(
          random.nanosBetweenMillis(0, 30),
          () -> {
            if (server.isLockedBy(closedSession)) {
              server.lock(closedSession, world.time.now());
            }
          });
    }
  }

  void onProcessFrozen() {
    if (refreshing) {
      stopRefreshing();
    }
  }

  /** A firewall breaks the session without telling the server, which waits for its timeout. */
  void onFirewallReject() {
    onProcessFrozen();
    session = world.nextSession();
    onSessionLost();
  }

  void onProcessThawed() {
    if (!isPermitted()) {
      return;
    }
    if (server.isResponsive() && server.isLockedBy(session)) {
      startRefreshing();
    } else {
      acquire(random.nanosBetweenMillis(1, 60));
    }
  }

  /**
   * Reacquires the lock, if permitted, after the server crashed or the session timed out during a
   * freeze.
   */
  void onSessionLost() {
    refreshing = false;
    if (isPermitted()) {
      acquire(random.nanosBetweenMillis(20, 100));
    }
  }

  /**
   * Handles the exit of the MPP process.
   *
   * @param hostLost whether the host failed too, so that the session is not closed
   */
  void onProcessKilled(boolean hostLost) {
    if (hostLost) {
      onProcessFrozen();
    } else {
      closeSession();
    }
    wanted = false;
    takingOver = false;
    refreshing = false;
    acquiring = false;
  }
}
