package dev.mpp.chaos.client;

import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.check.Attempt.Outcome;
import dev.mpp.chaos.process.Repeated;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tries the same at one server again and again, with the application's account, whoever is ACTIVE,
 * and records what came of it. The only opinion about "writable" that counts.
 */
public final class Probe implements AutoCloseable {
  private final String server;
  private final Login login;
  private final Question question;
  private final ConcurrentLinkedQueue<Attempt> attempts = new ConcurrentLinkedQueue<>();
  private final Repeated loop;
  private Optional<Connection> connection = Optional.empty();
  private volatile boolean accepting;

  private interface Question {
    Outcome ask(Connection connection) throws SQLException;
  }

  private Probe(String name, int millis, String server, Login login, Question question) {
    this.server = server;
    this.login = login;
    this.question = question;
    this.loop = new Repeated(name + server, Duration.ofMillis(millis), this::once, this::giveUp);
  }

  /** Writes every 10 ms, to rows in turn: a replica applies changes of one row one at a time. */
  public static Probe writes(String server, Login login) {
    String insert = "INSERT INTO probe VALUES ('%s/%d', 1) ON DUPLICATE KEY UPDATE n = n + 1";
    AtomicInteger turn = new AtomicInteger();
    Question write = c -> write(c, insert.formatted(server, turn.getAndIncrement() % 64));
    return new Probe("probe-", 10, server, login, write);
  }

  private static Outcome write(Connection connection, String insert) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.executeUpdate(insert) > 0 ? Outcome.ACCEPTED : Outcome.UNKNOWN;
    }
  }

  /**
   * Reads {@code read_only} every 20 ms; ACCEPTED: it was off. A server whose commits wait for a
   * replica that cannot answer accepts nothing and is not fenced either: writes alone do not show
   * it.
   */
  public static Probe flag(String server, Login login) {
    Question open = connection -> Look.writable(connection) ? Outcome.ACCEPTED : Outcome.REFUSED;
    return new Probe("flag-", 20, server, login, open);
  }

  private void once() {
    long sent = System.nanoTime();
    Outcome outcome;
    try {
      if (connection.isEmpty()) {
        connection = Optional.of(login.open(server));
        sent = System.nanoTime();
      }
      outcome = question.ask(connection.get());
    } catch (SQLException e) {
      outcome = Login.refused(e) ? Outcome.REFUSED : Outcome.UNKNOWN;
      if (outcome == Outcome.UNKNOWN) {
        giveUp();
      }
    }
    attempts.add(new Attempt(server, sent, System.nanoTime(), outcome));
    accepting = outcome == Outcome.ACCEPTED;
  }

  private void giveUp() {
    connection.ifPresent(Login::abandon);
    connection = Optional.empty();
  }

  /** The most recent attempt was accepted. */
  public boolean accepting() {
    return accepting;
  }

  /** Everything so far, in order. */
  public List<Attempt> attempts() {
    return List.copyOf(attempts);
  }

  @Override
  public void close() {
    loop.close();
  }
}
