package dev.mpp.node.admin.compare;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * The ACTIVE server and one standby of a comparison, and the waits for replication between them.
 * Methods block. Confined to one thread, except for {@link #isWaiting}.
 */
final class ComparedPair {
  /** The number of samples in which a difference must persist; see {@link SuspectRows}. */
  static final int SAMPLES = 20;

  /** Enough to rule out lag. Used once so much differs that the verdict is certain. */
  static final int FEW_SAMPLES = 2;

  private static final Duration MAX_LAG = Duration.ofSeconds(1);

  /** Random pauses keep the samples out of step with periodic writes. */
  private static final Duration MAX_SAMPLE_PAUSE = Duration.ofMillis(30);

  /** MPP restarts stopped replication within this time, if it can. */
  private static final int MAX_INTERRUPTED_SECONDS = 10;

  /** The results of the same read on both servers. */
  record Both<T>(T active, T standby) {
    boolean areEqual() {
      return active.equals(standby);
    }
  }

  interface Read<T> {
    T from(ComparedServer server) throws IOException;
  }

  final ComparedServer active;
  final ComparedServer standby;
  private final Duration catchUpTimeout;
  private final boolean wasActiveWritable;
  private String checkpoint = "";
  private long checkpointNanos = System.nanoTime();
  private volatile boolean isWaiting;

  /**
   * @throws IOException if the standby cannot catch up
   */
  ComparedPair(ComparedServer active, ComparedServer standby, Duration catchUpTimeout)
      throws IOException {
    this.active = active;
    this.standby = standby;
    this.catchUpTimeout = catchUpTimeout;
    wasActiveWritable = active.session().isWritable();
    long delaySeconds = Rows.number(readChannel().row(), "SQL_Delay");
    if (delaySeconds >= catchUpTimeout.toSeconds()) {
      throw new IOException(
          "%s delays replication by %d s, which is not less than --wait"
              .formatted(standby.address(), delaySeconds));
    }
    catchUp();
  }

  /** Reads both servers at the same time. */
  <T> Both<T> readBoth(Read<T> read) throws IOException {
    var task = new FutureTask<>(() -> read.from(standby));
    Thread thread = Thread.ofVirtual().name("compare-standby").start(task);
    try {
      return new Both<>(
          read.from(active), requireNonNull(Uninterruptibles.getUninterruptibly(task)));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    } finally {
      Uninterruptibles.joinUninterruptibly(thread);
    }
  }

  /** Waits while the standby lags by more than about a second. Call this between reads. */
  void pauseUnderLag() throws IOException {
    if (System.nanoTime() - checkpointNanos > MAX_LAG.toNanos()) {
      await(checkpoint);
      checkpoint = readActivePosition();
      checkpointNanos = System.nanoTime();
    }
  }

  /** Waits until the standby has applied what the ACTIVE server has committed by now. */
  void catchUp() throws IOException {
    await(readActivePosition());
  }

  /** Like {@link #catchUp}, after a random pause. */
  void awaitNextSample() throws IOException {
    LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(MAX_SAMPLE_PAUSE.toNanos()));
    catchUp();
  }

  /** Call this before reporting a difference, which may only be lag if the roles have changed. */
  void requireSameRoles() throws IOException {
    if (standby.session().isWritable()) {
      throw new IOException(standby.address() + " is writable");
    }
    if (wasActiveWritable && !active.session().isWritable()) {
      throw new IOException(active.address() + " is no longer writable; run the command again");
    }
  }

  /** Returns whether the comparison has been waiting for the standby for at least a second. */
  boolean isWaiting() {
    return isWaiting;
  }

  private String readActivePosition() throws IOException {
    ServerSession session = active.session();
    String sql = "SELECT @@global." + session.dialect().choose("gtid_binlog_pos", "gtid_executed");
    return session.query(connection -> Rows.queryValue(connection, sql));
  }

  private void await(String position) throws IOException {
    ServerSession session = standby.session();
    int interruptedSeconds = 0;
    for (int seconds = 1;
        !position.isEmpty()
            && !session.query(connection -> session.dialect().awaitGtids(connection, position, 1));
        seconds++) {
      isWaiting = true;
      requireSameRoles();
      ReplicationChannel channel = readChannel();
      boolean hasTimedOut = seconds >= catchUpTimeout.toSeconds();
      interruptedSeconds = channel.isReplicating() ? 0 : interruptedSeconds + 1;
      if (interruptedSeconds >= (hasTimedOut ? 1 : MAX_INTERRUPTED_SECONDS)) {
        throw new IOException(
            "replication on %s %s; repair that first (mpp status)"
                .formatted(standby.address(), channel.describeInterruption()));
      }
      if (hasTimedOut) {
        throw new IOException(
            "%s has not caught up within %d s; run the command later, or with a longer --wait"
                .formatted(standby.address(), seconds));
      }
    }
    isWaiting = false;
  }

  private ReplicationChannel readChannel() throws IOException {
    ServerSession session = standby.session();
    Optional<ReplicationChannel> channel = session.query(_ -> session.defaultChannel());
    return channel.orElseThrow(
        () -> new IOException(standby.address() + " is not a replica; see mpp status"));
  }
}
