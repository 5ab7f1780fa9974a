package dev.mpp.node.mysql.account;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.ServerAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The settings for managing one server.
 *
 * @param service the server's service; used in thread names and as the key of the canary row
 * @param timing read on each use, so it may change while the server is managed
 * @param lockTimeout how long the server keeps the dead-man lock without a refresh, in whole
 *     seconds (the lock session's {@code wait_timeout}). The dead-man switch then fences the
 *     server; {@code LeaseTiming} has the total time.
 * @param clock monotonic nanoseconds, {@code System::nanoTime} outside simulations
 * @param fence fencing actions in addition to {@code read_only}
 * @param replication the account for replication that MPP configures; empty if an administrator
 *     configures replication
 * @param members all known servers of the service, including this one; read on each use
 * @param outsideChannels read on each use, from any thread; must not block
 * @param loginBarrier read on each use, from any thread; must not block
 */
@Buildable
public record ServerOptions(
    ServerAddress address,
    String service,
    Credentials credentials,
    Supplier<PollTiming> timing,
    Duration lockTimeout,
    LongSupplier clock,
    FenceOptions fence,
    Optional<ReplicationAccount> replication,
    Supplier<Set<ServerAddress>> members,
    Supplier<OutsideChannels> outsideChannels,
    Supplier<LoginBarrierMode> loginBarrier)
    implements ServerOptionsBuilder.With {

  /**
   * The poll timeout and heartbeat interval for a server.
   *
   * @param pollTimeout the limit for one poll and for each step of connecting, 20 ms to 10 min; a
   *     loaded server needs 500 ms or more
   * @param heartbeatInterval the interval between heartbeat commits on the ACTIVE server and
   *     between inspections of its connections; zero disables both and must then stay zero
   */
  public record PollTiming(Duration pollTimeout, Duration heartbeatInterval) {
    public PollTiming {
      if (pollTimeout.toMillis() < 20 || pollTimeout.toMillis() > MAX_POLL_TIMEOUT.toMillis()) {
        throw new IllegalArgumentException(
            "poll time-out " + pollTimeout + " is outside 20 ms-10 min");
      }
    }
  }

  public static final Duration MAX_POLL_TIMEOUT = Duration.ofMinutes(10);

  public static final Duration DEFAULT_LOCK_TIMEOUT = Duration.ofSeconds(2);

  /** How connections are encrypted; the names follow the MySQL client's {@code --ssl-mode}. */
  public enum TlsMode {
    DISABLED,
    PREFERRED,
    REQUIRED,
    VERIFY_CA,
    VERIFY_IDENTITY
  }

  /** Returns the current poll timeout. */
  public Duration pollTimeout() {
    return timing.get().pollTimeout();
  }

  /** Returns the current heartbeat interval. */
  public Duration heartbeatInterval() {
    return timing.get().heartbeatInterval();
  }

  /**
   * Returns options with default dead-man timing, the system clock, no heartbeats, no extra fencing
   * actions and administrator-configured replication.
   */
  public static ServerOptions of(
      ServerAddress address, String service, Credentials credentials, Duration pollTimeout) {
    PollTiming timing = new PollTiming(pollTimeout, Duration.ZERO);
    return new ServerOptions(
        address,
        service,
        credentials,
        () -> timing,
        DEFAULT_LOCK_TIMEOUT,
        System::nanoTime,
        FenceOptions.NONE,
        Optional.empty(),
        Set::of,
        () -> OutsideChannels.NONE,
        () -> LoginBarrierMode.UNCHANGED);
  }

  public ServerOptions withHeartbeat(Duration interval) {
    PollTiming newTiming = new PollTiming(pollTimeout(), interval);
    return withTiming(() -> newTiming);
  }

  /** Returns a copy in which MPP configures replication with the given account. */
  public ServerOptions withReplication(ReplicationAccount account) {
    return withReplication(Optional.of(account));
  }

  /** Returns the service's current servers, including this one. */
  public Set<ServerAddress> servers() {
    return members.get();
  }

  /** Returns whether there is no third server that could need a replica's binary log. */
  public boolean hasAtMostTwoServers() {
    return servers().size() <= 2;
  }

  public String threadName(String role) {
    return "mpp-mysql-" + service + "-" + address + "-" + role;
  }
}
