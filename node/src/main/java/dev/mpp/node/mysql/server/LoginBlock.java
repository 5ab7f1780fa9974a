package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.account.FenceOptions;
import dev.mpp.node.mysql.account.FenceOptions.Account;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.LinkException;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps applications from logging in at a fenced server, where the configuration asks for it. It is
 * no part of the proof of a fence: what fails here is said in the fence's detail. The server
 * remembers what was locked, in {@code mpp.blocked}, which is in no binary log.
 *
 * <p>MySQL refuses ALTER USER while {@code super_read_only} is on, so there accounts are locked
 * before the flag is set, within a bound: nothing is ever made writable for it.
 */
final class LoginBlock {
  /** What a fence may lose to locking accounts before its flag is set. */
  private static final Duration BEFORE = Duration.ofMillis(100);

  private static final Duration AFTER = Duration.ofMillis(300);

  private static final String NOTED =
      "SELECT GROUP_CONCAT(user, '@', host ORDER BY user, host SEPARATOR ', ') AS accounts"
          + " FROM mpp.blocked";

  private final ServerLinks s;
  private final FenceOptions options;

  /** Held while the server is opened for logins, so that nothing closes it again behind that. */
  private final ReentrantLock opening = new ReentrantLock();

  private volatile boolean unfinished;
  private volatile String closed = "";

  LoginBlock(ServerLinks s) {
    this.s = s;
    this.options = s.options.fence();
  }

  /**
   * Before the flag is set. Takes at most 100 ms.
   *
   * @return what was done, for the operator; empty where nothing was to be done
   */
  String beforeFlag(long deadline) {
    return s.family.mySql() ? lock(deadline, BEFORE) : "";
  }

  /** After the flag was read back. Takes at most 600 ms; otherwise as above. */
  String afterFlag(long deadline) {
    return joined(
        s.family.mySql() ? "" : lock(deadline, AFTER), options.offlineMode() ? offline() : "");
  }

  private static String joined(String... what) {
    return Stream.of(what).filter(w -> !w.isEmpty()).collect(Collectors.joining("; "));
  }

  /** As the server said last, for the operator; empty when applications may log in. */
  String closed() {
    return closed;
  }

  /**
   * Asks the server what keeps applications out, where the configuration asks for anything of it.
   * Takes at most 300 ms.
   */
  void look() {
    if (options.equals(FenceOptions.NONE) || s.prover.busy()) {
      return;
    }
    // Without an answer it stays as it was said last; the poll says that there is none.
    s.glance(AFTER, s.prover, this::look).ifPresent(now -> closed = now);
  }

  private String look(Connection c) throws SQLException {
    boolean prepared = !options.blockAccounts().isEmpty() && prepared(c);
    String accounts = prepared ? Rows.value(c, NOTED) : "";
    return joined(
        accounts.isEmpty() ? "" : "accounts locked: " + accounts,
        options.offlineMode() && s.fencing().offline(c) ? "offline_mode=1" : "");
  }

  private static boolean prepared(Connection c) throws SQLException {
    return Deeds.may(c).contains("unblock_accounts");
  }

  /** Whether {@link #offline} is to be called again: a replica still read here. */
  boolean unfinished() {
    return unfinished;
  }

  /**
   * {@code offline_mode}, unless a replica still reads here: its session would be ended, and it may
   * lack what nobody else has. Takes at most 300 ms; not while the server is being opened.
   */
  String offline() {
    if (!opening.tryLock()) {
      return "offline_mode not set: the server is being opened";
    }
    try {
      Optional<String> set = s.within(AFTER, s.prover, c -> s.fencing().goOffline(c));
      unfinished = set.isEmpty();
      return set.orElse("offline_mode not set yet: a replica reads here");
    } catch (LinkException e) {
      unfinished = true;
      return "offline_mode not set: " + e.getMessage();
    } finally {
      opening.unlock();
    }
  }

  private String lock(long deadline, Duration bound) {
    if (options.blockAccounts().isEmpty()) {
      return "";
    }
    AtomicLong session = new AtomicLong();
    try {
      return s.admin.call(
          Math.min(deadline, s.clock.getAsLong() + bound.toNanos()),
          c -> {
            session.set(s.admin.id());
            return lock(c);
          });
    } catch (LinkException e) {
      if (e.kind() == LinkException.Kind.TIMEOUT && session.get() != 0) {
        s.end(s.prover, session.get(), BEFORE); // behind a lock it would hold up the flag
      }
      return "accounts not locked: " + e.getMessage();
    }
  }

  /** One line for each verdict; the first account that fails ends it. */
  private String lock(Connection c) throws SQLException {
    Map<String, List<String>> verdicts = new TreeMap<>();
    for (Account account : options.blockAccounts()) {
      String verdict;
      try {
        String call = "CALL mpp.block_account(?, ?)";
        verdict = Rows.text(Rows.row(c, call, account.user(), account.host()), "verdict");
      } catch (SQLException e) {
        verdict = refused(e);
      }
      verdicts.computeIfAbsent(verdict, v -> new ArrayList<>()).add(account.toString());
    }
    return verdicts.entrySet().stream()
        .map(e -> e.getKey() + ": " + String.join(", ", e.getValue()))
        .collect(Collectors.joining("; "));
  }

  private static String refused(SQLException e) throws SQLException {
    if (ServerError.NO_PROCEDURE.is(e)) {
      return "accounts not locked (run mpp mysql prepare: " + e.getMessage() + ")";
    }
    if (ServerError.READ_ONLY.is(e)) {
      return "accounts not locked (the server was read-only already)";
    }
    throw e;
  }

  /**
   * Lets applications in again, on a server that was just made writable.
   *
   * @throws LinkException if something stays locked; all of it may be repeated
   */
  void open(long deadline) throws LinkException {
    opening.lock();
    try {
      unfinished = false;
      s.admin.run(deadline, this::open);
      closed = "";
    } finally {
      opening.unlock();
    }
  }

  private void open(Connection c) throws SQLException {
    if (options.offlineMode()) {
      s.fencing().goOnline(c);
    }
    // Also when the option was taken out of the configuration meanwhile.
    if (prepared(c)) {
      Rows.query(c, "CALL mpp.unblock_accounts()");
    }
  }
}
