package dev.mpp.router.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.EventLoop;
import java.lang.System.Logger.Level;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a service's write port or read port. The owner says where new sessions go, and
 * which sessions must end. Event-loop thread only.
 *
 * <p>A server is dialled only for a client that is being released, because a server counts logins
 * that it has begun in vain against the client's host ({@code max_connect_errors}).
 */
public final class Port {
  private static final System.Logger LOG = System.getLogger(Port.class.getName());
  private static final long MAX_WAIT_NANOS = SECONDS.toNanos(60);
  private static final long RETRY_NANOS = MILLISECONDS.toNanos(100);
  private static final long WARNING_INTERVAL_NANOS = SECONDS.toNanos(10);

  /** After a read-only error, the nodes get this long to report the fence or the next writer. */
  private static final long SUSPICION_NANOS = SECONDS.toNanos(1);

  private final String name;
  private final boolean hidesRefusals;
  private final Buffers buffers;
  private final Dialer dialer;
  private final PortStatistics statistics = new PortStatistics();
  private final SequencedSet<Session> waiting = new LinkedHashSet<>();
  private final Set<Session> attached = new HashSet<>();

  private @Nullable String target;
  private boolean paused;
  private long generation;

  /** Whether the last attempt at the target failed. One client at a time then tries again. */
  private boolean failing;

  private long nextDialNanos = System.nanoTime();
  private long nextWarningNanos = System.nanoTime();

  /**
   * Starts without a target.
   *
   * @param name the start of log messages
   * @param hidesRefusals whether a read-only error and a refusal by the login barrier become a lost
   *     connection
   */
  public Port(
      String name, boolean hidesRefusals, EventLoop loop, Executor blockingTasks, Buffers buffers) {
    this.name = name;
    this.hidesRefusals = hidesRefusals;
    this.buffers = buffers;
    this.dialer = new Dialer(loop, blockingTasks, buffers);
  }

  public PortStatistics statistics() {
    return statistics;
  }

  public int countWaiting() {
    return waiting.size();
  }

  public int countAttached() {
    return attached.size();
  }

  public Optional<String> target() {
    return Optional.ofNullable(target);
  }

  /** Returns whether the last attempt to reach the target has failed. */
  public boolean isFailing() {
    return failing;
  }

  public void accept(Channel client) {
    var session = new Session(this, buffers, client, generation);
    waiting.add(session);
    if (target != null && !failing && System.nanoTime() - nextDialNanos >= 0) {
      dial(session, target);
    }
  }

  /**
   * Sets the server for new sessions, and retries and expires the waiting ones. Call it regularly.
   *
   * @param server null to let new sessions wait
   */
  public void routeTo(@Nullable String server, long nowNanos) {
    if (!Objects.equals(server, target)) {
      target = server;
      failing = false;
      nextDialNanos = nowNanos;
      waiting.forEach(Session::cancelDial);
    }
    while (!waiting.isEmpty()
        && nowNanos - waiting.getFirst().acceptedAtNanos() >= MAX_WAIT_NANOS) {
      waiting.getFirst().reset(CloseReason.NO_SERVER);
    }
    releaseWaiting(nowNanos);
  }

  /** Lets the requests of attached sessions wait, or forwards them again. */
  public void setPaused(boolean pause) {
    if (paused != pause) {
      paused = pause;
      List.copyOf(attached).forEach(Session::resumeRequests);
    }
  }

  /** Records that connection IDs from before now mean nothing to the next server. */
  public void markServerChange() {
    generation++;
  }

  /** Closes the matching sessions as they become idle, and keeps the others. Call it regularly. */
  public void drain(Predicate<Session> leaving, long nowNanos) {
    for (Session session : List.copyOf(attached)) {
      if (leaving.test(session)) {
        session.drain(nowNanos);
      } else {
        session.cancelDrain();
      }
    }
  }

  /** Closes the matching attached sessions at once. */
  public void reset(Predicate<Session> leaving) {
    List<Session> sessions = attached.stream().filter(leaving).toList();
    if (!sessions.isEmpty()) {
      LOG.log(Level.INFO, "{0}: resetting connections: {1}", name, sessions.size());
      sessions.forEach(session -> session.reset(CloseReason.RESET));
    }
  }

  public void close() {
    List.copyOf(waiting).forEach(session -> session.reset(CloseReason.RESET));
    reset(_ -> true);
  }

  boolean isPaused() {
    return paused;
  }

  boolean hidesRefusals() {
    return hidesRefusals;
  }

  boolean mayKillOnOtherServer(Session killer) {
    return killer.generation() != generation
        || attached.stream()
            .anyMatch(other -> !other.serverAddress().equals(killer.serverAddress()));
  }

  void countRequestBytes(int count) {
    statistics.addRequestBytes(count);
  }

  void countResponseBytes(int count) {
    statistics.addResponseBytes(count);
  }

  void onAttached(Session session, long nowNanos) {
    waiting.remove(session);
    attached.add(session);
    statistics.addLogin(nowNanos - session.acceptedAtNanos());
    if (failing) {
      failing = false;
      nextDialNanos = nowNanos;
      releaseWaiting(nowNanos);
    }
  }

  void onDialFailed(String server, Throwable cause) {
    failing = true;
    statistics.addConnectFailure();
    String reason =
        cause instanceof UnknownHostException ? "the name does not resolve" : cause.getMessage();
    warn("cannot connect to " + server + ", so new connections wait: " + reason);
  }

  void onClosed(Session session, CloseReason reason) {
    waiting.remove(session);
    attached.remove(session);
    statistics.addClose(reason);
    String server = session.serverAddress();
    switch (reason) {
      case READ_ONLY -> {
        warn("closed a connection because " + server + " answered with a read-only error");
        if (server.equals(target)) {
          nextDialNanos = System.nanoTime() + SUSPICION_NANOS;
        }
      }
      case LOGIN_BARRIER ->
          warn(
              "closed a connection because init_connect refused it; see the error log of "
                  + server);
      case LATE_KILL ->
          warn("closed a connection whose KILL may have been meant for another server");
      case NO_SERVER -> warn("closed a connection that found no server for 60 s; run mpp status");
      case CLIENT, SERVER, DRAINED, RESET -> {}
    }
  }

  private void releaseWaiting(long nowNanos) {
    String server = target;
    if (server == null || waiting.isEmpty() || nowNanos - nextDialNanos < 0) {
      return;
    }
    if (!failing) {
      waiting.stream()
          .filter(session -> !session.isDialling())
          .forEach(session -> dial(session, server));
    } else if (waiting.stream().noneMatch(Session::isDialling)) {
      nextDialNanos = nowNanos + RETRY_NANOS;
      dial(waiting.getFirst(), server);
    }
  }

  private void dial(Session session, String server) {
    try {
      session.dial(dialer, server);
    } catch (ChannelException noSocket) {
      onDialFailed(server, noSocket);
    }
  }

  /** Logs at most one warning per interval, because clients retry in tight loops. */
  private void warn(String message) {
    long nowNanos = System.nanoTime();
    if (nowNanos - nextWarningNanos >= 0) {
      nextWarningNanos = nowNanos + WARNING_INTERVAL_NANOS;
      LOG.log(Level.WARNING, "{0}: {1}", name, message);
    }
  }
}
