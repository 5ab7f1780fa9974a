package dev.mpp.node.leasestore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.SiteId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a cluster of three whose logs end in an entry that lacks its last sector. */
class TornEntryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;
  @AutoClose private RatisCluster cluster;

  @BeforeEach
  void start() {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    cluster.commitNoOp(cluster.leader());
  }

  @Test
  void recoversFromTearOnAllNodes() throws IOException {
    assertRecoversFromTears(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void recoversFromTearOnSomeNodes(int tornNodes) throws IOException {
    assertRecoversFromTears(tornNodes);
  }

  private void assertRecoversFromTears(int tornNodes) throws IOException {
    SiteId holder = cluster.leader();
    cluster.claim(holder);
    cluster.awaitConvergence();
    var state = cluster.member(holder).state();
    cluster.sites().forEach(cluster::stopWithoutSnapshot);
    List<SiteId> torn = cluster.sites().subList(0, tornNodes);
    for (SiteId site : torn) {
      appendFirstSectorOfEntry(site);
      RaftStorageVerifier.verify(cluster.config(site, false));
    }

    cluster.startAll(false);
    cluster.commit(holder, noOp(holder), TIMEOUT);
    cluster.awaitConvergence();
    assertEquals(state, cluster.member(holder).state());
    Awaitility.await("the restrictions end")
        .until(
            () -> torn.stream().allMatch(site -> findFiles(site, VoteRestriction.FILE).isEmpty()));
    cluster.stop(cluster.leader());
    SiteId survivor = cluster.runningSites().getFirst();
    cluster.commit(survivor, noOp(survivor), TIMEOUT);
  }

  /** Only the stopped leader still has the entry, and no running node knows that it existed. */
  @Test
  void electsNoLeaderWithoutCommittedEntryThatOneNodeHasLost() throws IOException {
    SiteId leader = cluster.leader();
    SiteId lagging = cluster.follower();
    cluster.awaitConvergence();
    cluster.stopWithoutSnapshot(lagging);
    SiteId damaged = cluster.follower();
    cluster.claim(leader);
    var state = cluster.member(leader).state();
    cluster.stopWithoutSnapshot(damaged);
    cluster.stopWithoutSnapshot(leader);
    byte[] intact = Files.readAllBytes(openSegment(lagging));
    Files.write(openSegment(damaged), intact);
    appendFirstSectorOfEntry(damaged);
    for (SiteId site : cluster.sites()) {
      for (String evidence : List.of("applied", PeerMarks.FILE)) {
        for (Path file : findFiles(site, evidence)) {
          Files.delete(file);
        }
      }
    }

    // The second start shows that the restriction is stored.
    cluster.start(damaged, false);
    cluster.stopWithoutSnapshot(damaged);
    var running = List.of(cluster.start(damaged, false), cluster.start(lagging, false));
    Awaitility.await("both would otherwise vote")
        .until(
            () ->
                running.stream()
                    .allMatch(m -> m.leaseStore.runningMember().rollbackDetector.canParticipate()));
    Awaitility.await("no leader is elected")
        .during(cluster.electionMax.multipliedBy(4))
        .until(
            () ->
                running.stream()
                    .map(member -> member.leaseStore.health())
                    .map(LeaseStoreHealth::leader)
                    .allMatch(String::isEmpty));

    cluster.start(leader, false);
    cluster.commit(leader, noOp(leader), TIMEOUT);
    cluster.awaitConvergence();
    assertEquals(state, cluster.member(damaged).state());
  }

  private LeaseCommand noOp(SiteId site) {
    return new LeaseCommand.NoOp(cluster.origin(site));
  }

  /** Appends the start of an entry of 1,000 bytes, up to the next sector boundary. */
  private void appendFirstSectorOfEntry(SiteId site) throws IOException {
    Path segment = openSegment(site);
    byte[] bytes = Files.readAllBytes(segment);
    int start = 8;
    while (start < bytes.length && bytes[start] != 0) {
      var entry = CodedInputStream.newInstance(bytes, start, bytes.length - start);
      start += entry.readRawVarint32() + entry.getTotalBytesRead() + 4;
    }
    int boundary = Math.ceilDiv(start + 3, TornEntry.SECTOR_BYTES) * TornEntry.SECTOR_BYTES;
    bytes = Arrays.copyOf(bytes, start + 4096);
    Arrays.fill(bytes, start, boundary, (byte) 7);
    bytes[start] = (byte) 0xe8;
    Files.write(segment, bytes);
  }

  private Path openSegment(SiteId site) {
    return findFiles(site, "log_inprogress").getFirst();
  }

  private List<Path> findFiles(SiteId site, String prefix) {
    try (Stream<Path> tree = Files.walk(cluster.storage(site))) {
      return tree.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
