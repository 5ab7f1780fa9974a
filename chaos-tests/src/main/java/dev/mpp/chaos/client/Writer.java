package dev.mpp.chaos.client;

import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.process.Repeated;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * One application: inserts numbered rows one after the other. When anything goes wrong it drops the
 * connection, asks anew where to write, and goes on with the next number; a row whose outcome it
 * does not know is never written again and never counted as acknowledged.
 */
public final class Writer implements AutoCloseable {

  private final long run;
  private final int number;
  private final Supplier<Optional<String>> where;
  private final boolean stays;
  private final Login login;
  private final Random random;
  private volatile long pause;
  private final ConcurrentLinkedQueue<Failed> failed = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Ack> acks = new ConcurrentLinkedQueue<>();
  private final Repeated loop;
  private volatile long lastAck = Long.MIN_VALUE;
  private volatile long lastTrouble = System.nanoTime();
  private volatile String trouble = "not connected yet";
  private long seq;
  private String server = "";
  private Optional<Connection> connection = Optional.empty();

  /**
   * A write that was not acknowledged, or a login that failed.
   *
   * @param sent monotonic, before it left the client
   */
  public record Failed(long sent, String why) {}

  /**
   * @param run distinguishes the rows of this run
   * @param where asked whenever it connects anew
   * @param stays as a connection pool has it: the connection is kept until it is lost, also while
   *     its server refuses writes
   * @param random paces this writer
   * @param pauseMillis between two writes, and up to 20 more
   */
  public Writer(
      long run,
      int number,
      Supplier<Optional<String>> where,
      boolean stays,
      Login login,
      Random random,
      int pauseMillis) {
    this.run = run;
    this.number = number;
    this.where = where;
    this.stays = stays;
    this.login = login;
    this.random = random;
    pause(pauseMillis);
    this.loop = new Repeated("writer-" + number, Duration.ZERO, this::once, this::giveUp);
  }

  /** Between two writes from now on, and up to 20 more. */
  public void pause(int millis) {
    pause = millis * 1_000_000L;
  }

  /** Acknowledged rows so far, in order. */
  public List<Ack> acks() {
    return List.copyOf(acks);
  }

  /** Everything that went wrong so far, in order. */
  public List<Failed> failed() {
    return List.copyOf(failed);
  }

  /** It was acknowledged a row after {@code instant} (monotonic). */
  public boolean ackedSince(long instant) {
    return lastAck != Long.MIN_VALUE && lastAck - instant >= 0;
  }

  /** It had no trouble since {@code instant} (monotonic). */
  public boolean smoothSince(long instant) {
    return lastTrouble - instant < 0;
  }

  /** The last thing that went wrong. */
  public String trouble() {
    return trouble;
  }

  private void once() {
    long sent = System.nanoTime();
    try {
      if (connection.isEmpty()) {
        server = where.get().orElse("");
        if (server.isEmpty()) {
          troubled(sent, "DNS gives no address");
          LockSupport.parkNanos(20_000_000L);
          return;
        }
        connection = Optional.of(login.openAsApplication(server));
      }
      seq++;
      sent = System.nanoTime();
      try (Statement insert = connection.get().createStatement()) {
        insert.executeUpdate(
            "INSERT INTO ledger (run, writer, seq) VALUES (%d, %d, %d)"
                .formatted(run, number, seq));
      }
      long done = System.nanoTime();
      acks.add(new Ack(new Row(number, seq), server, sent, done));
      lastAck = done;
      LockSupport.parkNanos(random.nextLong(pause, pause + 20_000_000L));
    } catch (SQLException e) {
      troubled(sent, String.valueOf(e.getMessage()));
      if (!stays || !Login.refused(e)) {
        giveUp();
      }
      LockSupport.parkNanos(random.nextLong(10_000_000L, 40_000_000L));
    }
  }

  private void troubled(long sent, String what) {
    trouble = server + ": " + what;
    lastTrouble = System.nanoTime();
    failed.add(new Failed(sent, what));
  }

  private void giveUp() {
    connection.ifPresent(Login::abandon);
    connection = Optional.empty();
  }

  @Override
  public void close() {
    loop.close();
  }
}
