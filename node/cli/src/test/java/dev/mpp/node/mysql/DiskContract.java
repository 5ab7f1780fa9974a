package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe.Outcome;
import dev.mpp.core.model.Vitals;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real server on a small dedicated file system that fills up or fails. */
abstract class DiskContract extends RealServerTestBase {
  /** Matches both MPP's message and the error of a server that rejects the poll itself. */
  private static final Pattern DISK_FULL_MESSAGE = Pattern.compile("[Dd]isk (is )?full");

  @TempDir private Path dir;

  DiskContract() {
    super(seconds(60));
  }

  /**
   * On MariaDB, the group commit leader waits for disk space and MPP's commit waits for the leader.
   * On MySQL, only the error log shows the cause; no session state does.
   */
  @Test
  void reportsFullDiskAndResumesPollingAfterRestart() throws Exception {
    Path disk = mountTmpfs();
    ServerProcess db = startIn(disk);
    ManagedServerFixture server = wrap(db.manage(seconds(3), millis(500)));
    server.awaitSessions(db);
    closeLater(new DeadManLockRenewer(server));
    server.assertSucceeds(promoteCommand(1), seconds(30));
    server.awaitCommits(Outcome.DONE);
    try (WriteLoad writers = new WriteLoad(db, 4)) {
      Path filler = disk.resolve("filler");
      fillDiskUntilReported(db, server, filler);
      if (server.poll() instanceof PollResult.Answered a
          && DISK_FULL_MESSAGE.matcher(a.facts().vitals().commitProbe().detail()).find()) {
        assertTrue(a.facts().vitals().commitProbe().diskFull(), "the role moves by it");
        assertEquals(
            "the disk is full", a.facts().vitals().unwritableReason(), "and does not come back");
      }
      Files.delete(filler);
      // MariaDB 11.4.5 announces a retry in 60 s but never retries.
      db.restart();
      assertTrue(writers.acknowledgedCount() > 0);
    }
    server.facts();
  }

  /**
   * Also returns if the server dies, since InnoDB may abort when a rollback runs out of space.
   * Refills the disk before each poll because a deleted temporary file frees enough space for MPP's
   * small commits.
   */
  private void fillDiskUntilReported(ServerProcess db, ManagedServerFixture server, Path filler)
      throws Exception {
    long startNanos = System.nanoTime();
    Callable<String> fillAndPoll =
        () -> {
          fillDisk(filler);
          return pollMessage(server, vitals -> vitals.commitProbe().toString());
        };
    String report =
        Awaitility.await("commits fail or hang, and it is said why")
            .atMost(seconds(60))
            .until(
                fillAndPoll, message -> !db.isAlive() || DISK_FULL_MESSAGE.matcher(message).find());
    TestMeasurements.printElapsed("disk full: seen as '" + report + "' after", startNanos);
  }

  /**
   * Covers three obstacles to promotion: a full disk, a lock held by another process and a
   * read-only file system.
   */
  @Test
  void detectsWriteBlockersOnIdleStandby() throws Exception {
    String image = dir.resolve("image").toString();
    assumeTrue(
        run("truncate", "-s", "420M", image)
            && run("mkfs.ext4", "-q", "-F", "-m", "0", "-O", "^has_journal", image),
        "it takes mkfs.ext4");
    Path disk = mount("-o", "loop", image);
    ServerProcess db = startIn(disk);
    String position = db.binlogGtids();
    // With a full disk, MariaDB answers no polls because its dead-man event cannot record its run.
    if (!mariaDb) {
      Path filler = disk.resolve("filler");
      fillDisk(filler);
      assertWriteBlockerReportedThenCleared(db, "the disk is full", () -> Files.delete(filler));
    }
    Connection other = db.connectAs(MANAGER);
    Rows.query(other, "DO GET_LOCK('mpp_lease', 0)");
    assertWriteBlockerReportedThenCleared(db, "holds the lock mpp_lease", other);
    assertEquals(position, db.binlogGtids(), "no transaction was made");

    assertTrue(run("mount", "-o", "remount,abort", disk.toString()));
    ManagedServerFixture server = wrap(db.manage(seconds(3)));
    // InnoDB aborts the server as soon as it writes a page.
    await(
        "seen",
        () ->
            !db.isAlive()
                || pollMessage(server, Vitals::unwritableReason)
                    .contains("file system is read-only"));
  }

  /**
   * Uses a new manager, which probes immediately and afterwards only once a minute.
   *
   * @param cause removes the obstacle when closed
   */
  private void assertWriteBlockerReportedThenCleared(
      ServerProcess db, String expectedMessage, AutoCloseable cause) throws Exception {
    try (ManagedServerFixture server = wrap(db.manage(seconds(3)))) {
      long startNanos = System.nanoTime();
      Callable<String> writeBlocker = () -> pollMessage(server, Vitals::unwritableReason);
      Awaitility.await(expectedMessage)
          .atMost(seconds(60))
          .until(writeBlocker, message -> message.contains(expectedMessage));
      TestMeasurements.printElapsed("standby: '" + expectedMessage + "' seen after", startNanos);
      cause.close();
      Awaitility.await("it is over").atMost(seconds(60)).until(writeBlocker, String::isEmpty);
    }
  }

  private static String pollMessage(
      ManagedServerFixture server, Function<Vitals, String> extractMessage) {
    return switch (server.poll()) {
      case PollResult.Answered a -> extractMessage.apply(a.facts().vitals());
      case PollResult.ConnectFailed f -> f.error();
    };
  }

  @Test
  void reportsFrozenDiskUntilItThaws() throws Exception {
    String image = dir.resolve("image").toString();
    assumeTrue(
        run("truncate", "-s", "600M", image) && run("mkfs.ext4", "-q", "-F", image),
        "it takes mkfs.ext4");
    Path disk = mount("-o", "loop", image);
    ServerProcess db = startIn(disk);
    ManagedServerFixture server = wrap(db.manage(seconds(3), millis(500)));
    server.awaitSessions(db);
    closeLater(new DeadManLockRenewer(server));
    server.assertSucceeds(promoteCommand(1), seconds(30));
    server.awaitCommits(Outcome.DONE);
    assertTrue(run("fsfreeze", "-f", disk.toString()));
    try {
      server.awaitFacts(
          "the hung disk is proven",
          facts -> facts.commitProbe().delay() == CommitDelay.DATA_VOLUME_HUNG);
      server.releaseDeadManLock();
      CommandResult fence = server.perform(new ServerCommand.Fence("stalled", false), seconds(3));
      assertNotEquals(CommandResult.Outcome.FENCED, fence.outcome(), fence.detail());
      assertEquals(Outcome.STALLED, server.vitals().commitProbe().outcome());
    } finally {
      assertTrue(run("fsfreeze", "-u", disk.toString()));
    }
    server.fence(seconds(30));
    server.awaitFacts("the stall has ended", facts -> !facts.commitProbe().isStalledOrFailed());
  }

  Path mountTmpfs() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "mounting a file system takes root");
    return mount("-t", "tmpfs", "-o", byFlavor("size=200m", "size=240m"), "tmpfs");
  }

  private Path mount(String... mountArguments) throws Exception {
    String mountPoint = Files.createDirectory(dir.resolve("disk")).toString();
    assumeTrue(
        run(
            MppCliFixture.appendArgs(
                MppCliFixture.appendArgs(new String[] {"mount"}, mountArguments), mountPoint)),
        "mounting takes root");
    closeLater(() -> assertTrue(run("umount", "-l", mountPoint)));
    return Path.of(mountPoint);
  }

  ServerProcess startIn(Path disk) throws Exception {
    ServerProcess db = mariaDb ? MariaDbProcess.startIn(disk, 73) : MySqlProcess.startIn(disk, 73);
    closeLater(
        () -> {
          try {
            db.close();
          } catch (UncheckedIOException e) {
            // The server's files are removed with the file system.
          }
        });
    return db;
  }

  /**
   * Appends to the file with large and then small writes, because file systems may allocate partial
   * blocks.
   */
  static void fillDisk(Path file) throws Exception {
    String[] dd = {"dd", "if=/dev/zero", "of=" + file, "oflag=append", "conv=notrunc"};
    assertFalse(run(MppCliFixture.appendArgs(dd, "bs=64k")), "the disk is not full");
    run(MppCliFixture.appendArgs(dd, "bs=512"));
  }

  private static boolean run(String... command) throws Exception {
    return new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }
}
