package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests when the server of a single-site deployment stays writable without MPP, depending on its
 * replica.
 */
abstract class SingleSiteContinuityContract extends RealServerTestBase {

  /** Covers two replica checks by the dead-man switch plus the time it needs to fence. */
  private static final Duration OBSERVATION_PERIOD = seconds(15);

  private ServerProcess source;
  private ServerProcess replica;
  private ManagedServerFixture server;
  private long epoch;

  SingleSiteContinuityContract() {
    super(seconds(90));
  }

  @BeforeAll
  void start() throws Exception {
    source = startPrepared(41);
    replica = startPrepared(42);
  }

  @BeforeEach
  void promote() throws Exception {
    // A run that still waits for the previous test's replica would fence this test's promotion.
    AtomicLong newestId = new AtomicLong();
    await(
        "the server accepts a session",
        () -> {
          try {
            newestId.set(Long.parseLong(source.queryValue("SELECT CONNECTION_ID()")));
            return true;
          } catch (SQLException e) {
            return false; // The previous test's fence may still be killing clients.
          }
        });
    server = manage(source).awaitReachable();
    await(
        "earlier runs of the dead-man event have ended",
        () -> {
          server.poll(); // A run that has fenced the server stays until a node polls it.
          return source.evaluatesTrue(
              "NOT EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE USER = 'mppfence'"
                  + " AND COMMAND NOT IN ('Query', 'Sleep') AND ID < "
                  + newestId.get()
                  + ")");
        });
    server.promote(++epoch);
  }

  private void startReplica() throws Exception {
    replica.executeInDialect("STOP SLAVE");
    replica.configureSource(source);
    // This is the default. The first reconnect after a lost connection does not wait for this
    // interval.
    replica.executeInDialect("CHANGE MASTER TO MASTER_CONNECT_RETRY = 60");
    replica.executeInDialect("START SLAVE");
    await("it follows", () -> !replica.runningSource().isEmpty());
  }

  private void leaveWritable(String... replicas) {
    server.assertSucceeds(new ServerCommand.StayWritableUnmanaged(List.of(replicas)));
  }

  private void assertStaysWritableWithoutManager() throws Exception {
    try (WriteLoad writer = WriteLoad.throttled(source, 1)) {
      server.close();
      sleep(OBSERVATION_PERIOD);
      writer.awaitWrites(20);
    }
  }

  private void awaitFenced(String reason) throws Exception {
    TestMeasurements.print("closed by itself, us", await(reason, source::isFenced) / 1000);
  }

  @Test
  void staysWritableWithoutManagerWhileReplicaIsConnected() throws Exception {
    startReplica();
    leaveWritable("127.0.0.1");
    assertStaysWritableWithoutManager();
    assertFalse(replica.runningSource().isEmpty(), "it receives after it was asked");
    replica.executeInDialect("STOP SLAVE");
    awaitFenced("no replica receives any more: it may have been replaced");
  }

  /** The kernel keeps the connection open, so the source keeps the session for minutes. */
  @Test
  void fencesWhenReplicaIsFrozen() throws Exception {
    startReplica();
    leaveWritable("127.0.0.1");
    replica.freeze();
    try {
      server.close();
      awaitFenced("the session of a frozen replica lingers");
    } finally {
      replica.thaw();
    }
  }

  @Test
  void fencesWhenOnlyUnlistedReplicaIsConnected() throws Exception {
    startReplica();
    leaveWritable("192.0.2.1", "backup@127.0.0.1");
    server.close();
    awaitFenced("who receives is no server of the pool");
  }

  @Test
  void recognizesReplicaByAccount() throws Exception {
    startReplica();
    try (ManagedServerFixture other = manage(replica)) {
      await(
          "its account",
          () -> other.delegate.sourceAccounts(DEFAULT_TIMEOUT).equals(Set.of("repl")));
    }
    leaveWritable("repl@127.0.0.1");
    assertStaysWritableWithoutManager();
  }

  @Test
  void serverRestartRestoresDeadManFencing() throws Exception {
    leaveWritable();
    server.close();
    sleep(seconds(5)); // Let the server accumulate some uptime.
    source.restart();
    source.execute("SET GLOBAL read_only = 0");
    awaitFenced("it was made writable externally and is unmanaged");
  }

  @Test
  void soleServerStaysWritable() throws Exception {
    leaveWritable();
    assertStaysWritableWithoutManager();
  }

  @Test
  void promotionRestoresDeadManFencing() throws Exception {
    leaveWritable();
    server.assertSucceeds(promoteCommand(++epoch));
    server.close();
    awaitFenced("it is as strict as everywhere");
  }
}
