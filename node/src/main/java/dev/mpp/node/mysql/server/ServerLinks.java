package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.Connector;
import dev.mpp.node.mysql.connection.Link;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.connection.Session;
import dev.mpp.node.mysql.connection.Tripwire;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.LinkException;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.Family;
import dev.mpp.node.mysql.statements.Fencing;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sessions of one controlled server, each with one job and kept open, so that a fence never
 * needs a login: poll, tripwire, the dead-man's lock, the fence's two, and one for everything else.
 */
final class ServerLinks implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ServerLinks.class);
  private static final int READ_MILLIS = 300_000;
  private static final long ROOM = Duration.ofMillis(300).toNanos();

  final ServerOptions options;
  final LongSupplier clock;
  final LoginLimiter logins;
  final Family family = new Family();
  final Connector connector;
  final Link poll;
  final Link setter;
  final Link prover;
  final Link admin;

  /** Opened when a promotion is held up: a fence must not have to wait for it. */
  final Link helper;

  final Link events;
  final DeadManLock lock;
  final Tripwire tripwire;

  ServerLinks(ServerOptions options, LoginLimiter logins) {
    this.options = options;
    this.clock = options.clock();
    this.logins = logins;
    this.connector = new Connector(options, family);
    poll = polling(options, connector, logins, "poll");
    setter = link("fence-set", (int) ServerFence.PENDING.toMillis() + 10_000);
    prover = link("fence-prove", READ_MILLIS);
    admin = link("admin", READ_MILLIS);
    helper = link("helper", READ_MILLIS);
    events = link("events", READ_MILLIS);
    lock = new DeadManLock(options, connector);
    tripwire = new Tripwire(connector, options.threadName("tripwire"), logins, lock::look, clock);
    connector.room(this::makeRoom);
  }

  static Link polling(ServerOptions o, Connector connector, LoginLimiter logins, String role) {
    return new Link(
        connector,
        o.threadName(role),
        (int) ServerOptions.LONGEST_POLL.toMillis(),
        o.clock(),
        () -> logins.forPoll(o.clock()));
  }

  private Link link(String role, int readMillis) {
    return new Link(
        connector, options.threadName(role), readMillis, clock, LoginLimiter.Permit::unlimited);
  }

  Dialect dialect() {
    return family.get();
  }

  Fencing fencing() {
    return new Fencing(family.get());
  }

  String manager() {
    return options.credentials().user();
  }

  /** Who is spared when clients are ended. */
  Fencing.Sessions sessions(long flagSetter, long doubtful) {
    List<Long> own =
        List.of(poll.id(), setter.id(), prover.id(), admin.id(), tripwire.id(), lock.id());
    return new Fencing.Sessions(flagSetter, doubtful, own, manager());
  }

  /** It has a session, and nobody needs it at the moment. */
  static boolean idle(Link link) {
    return link.id() != 0 && !link.busy();
  }

  /** A question that may take that long from now. */
  <T> T within(Duration budget, Link link, Session.Work<T> work) throws LinkException {
    return link.call(clock.getAsLong() + budget.toNanos(), work);
  }

  /** The same for what one can do without: empty when it fails, for whatever reason. */
  <T> Optional<T> glance(Duration budget, Link link, Session.Work<T> work) {
    try {
      return Optional.of(within(budget, link, work));
    } catch (LinkException e) {
      return Optional.empty();
    }
  }

  /** A question that may take as long as a poll; no attempt to log in is repeated for it. */
  <T> T briefly(Link link, Session.Work<T> work) throws LinkException {
    long now = clock.getAsLong();
    return link.call(now + options.pollTimeout().toNanos(), now, work);
  }

  /** Ends a session of ours whose statement would be in the way; it may be gone already. */
  void end(Link over, long session, Duration within) {
    // Where that fails it ended by itself, or the server does not answer: the fence kills it.
    glance(within, over, c -> Deeds.end(c, List.of(session)));
  }

  /**
   * Every connection is taken, and one of ours was lost: those clients go that have been idle for
   * the longest time. A server that nobody can fence is worse than a client that connects again.
   */
  private boolean makeRoom() {
    for (Link link : List.of(prover, setter, admin)) {
      if (idle(link)) {
        long now = clock.getAsLong();
        try {
          long ended = link.call(now + ROOM, now, c -> Deeds.end(c, idlest(c)));
          log.warn(
              "{}: every connection was taken; idle clients ended: {}", options.address(), ended);
          return ended > 0;
        } catch (LinkException e) {
          log.debug("{}: no room: {}", options.address(), e.getMessage());
        }
      }
    }
    return false;
  }

  private List<Long> idlest(Connection c) throws SQLException {
    String clients =
        "SELECT ID%s AND COMMAND = 'Sleep' ORDER BY TIME DESC, ID LIMIT 3"
            .formatted(sessions(0, 0).clients());
    return Rows.column(c, clients).stream().map(Long::valueOf).toList();
  }

  /** Breaks all of them. A dead-man lock that was held is gone with its own. */
  @Override
  public void close() {
    lock.close();
    tripwire.close();
    List.of(poll, setter, prover, admin, helper, events).forEach(Link::close);
  }
}
