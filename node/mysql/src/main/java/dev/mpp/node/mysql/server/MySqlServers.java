package dev.mpp.node.mysql.server;

import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.MySqlServer.SessionKillResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Factory methods for {@link MySqlServer} handles. */
public final class MySqlServers {
  private static final Logger log = LoggerFactory.getLogger(MySqlServers.class);
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);

  private MySqlServers() {}

  /** Abstracts {@link #open(ServerOptions, LoginLimiter)} so that benchmarks can replace it. */
  public interface Factory {
    /** Starts managing a server. Returns immediately, even if the server is unreachable. */
    MySqlServer open(ServerOptions options, LoginLimiter loginLimiter);
  }

  /**
   * Starts managing a server and returns immediately. The first {@link MySqlServer#poll} connects,
   * and once it succeeds the other sessions are opened in the background. The flavor is detected
   * from the server's version. For an unsupported version, every poll returns a {@code
   * ConnectFailed} that says so.
   */
  public static MySqlServer open(ServerOptions options) {
    return open(options, LoginLimiter.perCore());
  }

  /**
   * Like {@link #open(ServerOptions)}, with a login limiter shared by all servers of the process.
   */
  public static MySqlServer open(ServerOptions options, LoginLimiter loginLimiter) {
    return new ManagedServer(options, loginLimiter);
  }

  /**
   * Returns a handle that {@link MySqlServer#setManaged} switches between managing and observing,
   * as the sites agree. Each mode has its own sessions, which are closed on a switch.
   *
   * @param managed the initial mode
   */
  public static MySqlServer openSwitchable(
      Factory factory, ServerOptions options, LoginLimiter loginLimiter, boolean managed) {
    return new SwitchableServer(
        manage ->
            manage
                ? factory.open(options, loginLimiter)
                : new ObservedServer(options, loginLimiter),
        managed);
  }

  /** Delegates to a managed or an observed server. Thread-safe. */
  private static final class SwitchableServer implements MySqlServer {
    private final Function<Boolean, MySqlServer> factory;

    /** Held during a poll, so that a mode switch does not look like a server failure. */
    private final Object pollLock = new Object();

    private boolean managed;
    private boolean closed;
    private volatile Runnable connectionLostListener = () -> {};
    private volatile MySqlServer delegate;

    SwitchableServer(Function<Boolean, MySqlServer> factory, boolean managed) {
      this.factory = factory;
      this.managed = managed;
      this.delegate = factory.apply(managed);
    }

    @Override
    public synchronized void setManaged(boolean manage) {
      if (closed || manage == managed) {
        return;
      }
      managed = manage;
      MySqlServer previous = delegate;
      delegate = factory.apply(manage);
      delegate.onConnectionLost(connectionLostListener);
      Thread.ofVirtual().name("mpp-mysql-leave-" + address()).start(() -> retire(previous, manage));
    }

    /**
     * Closes the previous implementation after a switch between managed and observe mode.
     *
     * @param managedNow whether the server is now managed; if not, its dead-man switch is disarmed
     *     first so that losing the lock does not fence it
     */
    private void retire(MySqlServer previous, boolean managedNow) {
      if (!managedNow) {
        CommandResult released = previous.execute(new ServerCommand.Release(), RELEASE_TIMEOUT);
        if (released.isOk()) {
          log.info("{}: released: {}", address(), released.detail());
        } else {
          String remedy =
              "run CALL mpp.disarm() on it, or its dead-man switch may fence it once it is writable";
          log.warn("{}: released, but not disarmed: {}: {}", address(), released.detail(), remedy);
        }
      }
      synchronized (pollLock) {
        previous.close();
      }
    }

    @Override
    public ServerAddress address() {
      return delegate.address();
    }

    @Override
    public PollResult poll() {
      synchronized (pollLock) {
        return delegate.poll();
      }
    }

    @Override
    public CommandResult execute(ServerCommand command, Duration timeout) {
      return delegate.execute(command, timeout);
    }

    @Override
    public Supplier<CommandResult> sequenceCommand(ServerCommand command, Duration timeout) {
      return delegate.sequenceCommand(command, timeout);
    }

    @Override
    public SessionKillResult killIdleClientSessions(long maxSessionId, Duration timeout) {
      return delegate.killIdleClientSessions(maxSessionId, timeout);
    }

    @Override
    public OptionalLong readCommitCount() {
      return delegate.readCommitCount();
    }

    @Override
    public boolean paceCommits(CommitPacing pacing) {
      return delegate.paceCommits(pacing);
    }

    @Override
    public List<String> describeEventsAfterFailover() {
      return delegate.describeEventsAfterFailover();
    }

    @Override
    public Set<String> sourceAccounts(Duration timeout) {
      return delegate.sourceAccounts(timeout);
    }

    @Override
    public void onConnectionLost(Runnable listener) {
      connectionLostListener = listener;
      delegate.onConnectionLost(listener);
    }

    @Override
    public boolean isDeadManLockOverdue() {
      return delegate.isDeadManLockOverdue();
    }

    @Override
    public void holdDeadManUntil(long deadlineNanos) {
      delegate.holdDeadManUntil(deadlineNanos);
    }

    @Override
    public void takeDeadManUntil(long deadlineNanos, ServerCommand.Adopt adoption) {
      delegate.takeDeadManUntil(deadlineNanos, adoption);
    }

    @Override
    public void releaseDeadManLock() {
      delegate.releaseDeadManLock();
    }

    @Override
    public synchronized void close() {
      closed = true;
      delegate.close();
    }
  }
}
