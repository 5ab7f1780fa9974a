package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.LeaseStoreMember;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a Raft member handles empty, foreign and damaged storage. */
class RatisStorageIT {
  private static final SiteId SITE = new SiteId("site1");
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir Path directory;
  @AutoClose private RatisCluster cluster;

  @BeforeEach
  void createCluster() {
    cluster = new RatisCluster(directory, 1, 2000);
  }

  @Test
  void rejectsEmptyStorageWithoutBootstrap() {
    assertRefused(false, "--bootstrap");
    assertFalse(Files.exists(storage().resolve("member")));
  }

  @Test
  void bootstrapRecoversExistingStorage() throws Exception {
    // Avoid retries, because a command retried after a late reply appears in the log twice.
    cluster.proposeTimeout = Duration.ofSeconds(30);
    List<String> expectedApplied = new ArrayList<>();
    for (int run = 1; run <= 2; run++) {
      RatisCluster.RunningMember replica = cluster.start(SITE, true);
      LeaseCommand noOp = new LeaseCommand.NoOp(cluster.origin(SITE));
      expectedApplied.add(
          noOp + " -> " + replica.leaseStore.propose(noOp).get(30, TimeUnit.SECONDS));
      assertEquals(expectedApplied, replica.applied());
      cluster.stopWithoutSnapshot(SITE);
    }
  }

  @Test
  void replaysNothingAfterPlannedStop() {
    RatisCluster.RunningMember stopped = cluster.start(SITE, true);
    cluster.claim(SITE);
    cluster.stop(SITE);
    RatisCluster.RunningMember restarted = cluster.start(SITE, false);
    assertEquals(List.of(stopped.state()), restarted.restored());
    cluster.commitNoOp(SITE);
    assertFalse(restarted.applied().stream().anyMatch(command -> command.startsWith("Claim")));
  }

  @Test
  void onlyBootstrapRedoesInterruptedFormat() throws IOException {
    cluster.start(SITE, true);
    cluster.commitNoOp(SITE);
    cluster.stopWithoutSnapshot(SITE);
    Files.delete(storage().resolve("member"));
    assertRefused(true, "contains a Raft log, but");
    delete("log_");
    assertRefused(true, "contains a Raft log, but");

    // Simulate a crash during formatting, which leaves neither a log nor a vote.
    delete("raft-meta");
    assertRefused(false, "--bootstrap");
    cluster.start(SITE, true);
    cluster.commitNoOp(SITE);
  }

  @Test
  void rejectsMissingLogEvenWithBootstrap() throws IOException {
    cluster.start(SITE, true);
    cluster.stopWithoutSnapshot(SITE);
    Files.move(storage().resolve("raft"), directory.resolve("lost"));
    assertRefused(true, "is gone");
  }

  @Test
  void rejectsStorageOfOtherDeployment() {
    cluster.start(SITE, true);
    cluster.stopWithoutSnapshot(SITE);
    LeaseStoreConfig config = cluster.config(SITE, true);
    LeaseStoreConfig other =
        RatisCluster.config("other", SITE, config.members(), config.storageDirectory(), true);
    assertThrowsWithMessage(
        LeaseStoreStartException.class,
        () -> new RatisCluster.RunningMember(other).leaseStore.start(),
        "another deployment");
  }

  @Test
  void rejectsCorruptLogWithRemedy() throws IOException {
    cluster.start(SITE, true);
    for (int i = 0; i < 5; i++) {
      cluster.commitNoOp(SITE);
    }
    cluster.stopWithoutSnapshot(SITE);
    Path log = files("log_").getFirst();
    byte[] bytes = Files.readAllBytes(log);
    bytes[bytes.length / 2] ^= 0x40;
    Files.write(log, bytes);
    assertRefused(false, "is damaged");
    assertRefused(true, "mpp node replace");
  }

  /** A power failure loses whole sectors, and this log is shorter than one. */
  @Test
  void rejectsLastEntryThatIsZeroFromWithinSector() throws IOException {
    cluster.start(SITE, true);
    cluster.commitNoOp(SITE);
    cluster.stopWithoutSnapshot(SITE);
    Files.deleteIfExists(files("current").getFirst().resolveSibling("applied"));
    Path log = files("log_").getFirst();
    byte[] bytes = Files.readAllBytes(log);
    Arrays.fill(bytes, RatisCluster.lengthWithoutPadding(bytes) - 8, bytes.length, (byte) 0);
    Files.write(log, bytes);
    assertRefused(false, "mpp node replace");
  }

  /**
   * The member could otherwise vote for a candidate that lacks entries the member has acknowledged.
   */
  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 150})
  void rejectsTruncatedLog(int remainingBytes) throws Exception {
    cluster.start(SITE, true);
    for (int i = 0; i < 5; i++) {
      cluster.commitNoOp(SITE);
    }
    Path appliedIndexFile = files("current").getFirst().resolveSibling("applied");
    Awaitility.await("it is noted")
        .atMost(TIMEOUT)
        .until(
            () -> assertDoesNotThrow(() -> Files.readString(appliedIndexFile)).matches("[5-9]\n"));
    cluster.stopWithoutSnapshot(SITE);
    Path log = files("log_").getFirst();
    Files.write(log, Arrays.copyOf(Files.readAllBytes(log), Math.max(0, remainingBytes)));
    if (remainingBytes < 0) {
      Files.delete(log);
    }
    assertRefused(true, "mpp node replace");
  }

  @Test
  void reportsUnwritableStorage() throws Exception {
    var leaseStore = cluster.start(SITE, true).leaseStore;
    Path tempFile = files("current").getFirst().resolveSibling("applied.tmp");
    Awaitility.await("it is in the way").atMost(TIMEOUT).until(() -> tempFile.toFile().mkdir());
    Awaitility.await("it says so")
        .atMost(TIMEOUT)
        .until(() -> leaseStore.health().diskProblem().startsWith("cannot write"));
    Files.delete(tempFile);
    Awaitility.await("it is well again")
        .atMost(TIMEOUT)
        .until(() -> leaseStore.health().diskProblem().isEmpty());
  }

  @Test
  void portInUseFailsStartWithoutExitingJvm() throws IOException {
    LeaseStoreMember member = cluster.config(SITE, true).localMember();
    try (ServerSocket taken =
        new ServerSocket(member.port(), 1, InetAddress.getByName(member.address()))) {
      assertEquals(member.port(), taken.getLocalPort());
      assertRefused(true, "cannot listen on port " + member.port());
    }
    cluster.start(SITE, false);
    cluster.commitNoOp(SITE);
  }

  private Path storage() {
    return directory.resolve("site1");
  }

  private void assertRefused(boolean bootstrap, String expected) {
    assertThrowsWithMessage(
        LeaseStoreStartException.class, () -> cluster.start(SITE, bootstrap), expected);
  }

  private List<Path> files(String prefix) {
    return walk(storage().toFile())
        .filter(file -> file.getName().startsWith(prefix))
        .map(File::toPath)
        .toList();
  }

  /** Unlike {@code Files.walk}, tolerates a file that a running store has just renamed. */
  private static Stream<File> walk(File file) {
    return Stream.concat(
        Stream.of(file),
        Stream.ofNullable(file.listFiles()).flatMap(Arrays::stream).flatMap(RatisStorageIT::walk));
  }

  private void delete(String prefix) throws IOException {
    for (Path p : files(prefix)) {
      Files.delete(p);
    }
  }
}
