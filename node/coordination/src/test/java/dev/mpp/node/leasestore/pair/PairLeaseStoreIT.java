package dev.mpp.node.leasestore.pair;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.node.leasestore.pair.PairSiteFixture.A;
import static dev.mpp.node.leasestore.pair.PairSiteFixture.B;
import static dev.mpp.node.leasestore.pair.PairSiteFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.TcpProxy;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairInput;
import dev.mpp.node.FreePorts;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.PairStorage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the pair-mode lease store over real sockets. Each direction has two paths through proxies
 * that can drop all traffic.
 */
class PairLeaseStoreIT {
  @TempDir Path dir;

  private final int portA = FreePorts.next();
  private final int portB = FreePorts.next();
  @AutoClose private final CloseableStack resources = new CloseableStack();
  private final List<TcpProxy> toA = new ArrayList<>();
  private final List<TcpProxy> toB = new ArrayList<>();
  private final List<PairSiteFixture> sites = new ArrayList<>();
  private PairSiteFixture a;
  private PairSiteFixture b;

  @BeforeEach
  void createProxies() throws Exception {
    for (int i = 0; i < 2; i++) {
      toA.add(resources.add(new TcpProxy(portA)));
      toB.add(resources.add(new TcpProxy(portB)));
    }
  }

  private List<TcpProxy> allProxies() {
    List<TcpProxy> all = new ArrayList<>(toA);
    all.addAll(toB);
    return all;
  }

  private static List<InetSocketAddress> addresses(List<TcpProxy> proxies) {
    return proxies.stream().map(TcpProxy::address).toList();
  }

  private PairSiteFixture start(SiteId site, boolean bootstrap) {
    boolean first = site.equals(A);
    PairSiteFixture s =
        new PairSiteFixture(
            site,
            first ? portA : portB,
            addresses(first ? toB : toA),
            dir.resolve(site.name()),
            bootstrap);
    sites.add(resources.add(s));
    s.leaseStore.updateReachability(
        // the event loop starts before the lease store
        Map.of(SERVICE, PairInput.ReachUpdate.ALWAYS));
    s.leaseStore.start();
    return s;
  }

  private static void awaitCondition(int seconds, String description, Callable<Boolean> condition)
      throws Exception {
    Awaitility.await(description).atMost(Duration.ofSeconds(seconds)).until(condition);
  }

  private static LeaseCommandResult awaitResult(CompletableFuture<LeaseCommandResult> future)
      throws Exception {
    return future.get(10, TimeUnit.SECONDS);
  }

  private void bootstrapBoth() throws Exception {
    a = start(A, true);
    b = start(B, true);
    awaitAcknowledged(a, b);
  }

  private static void awaitAcknowledged(PairSiteFixture... both) throws Exception {
    for (PairSiteFixture s : both) {
      awaitCondition(15, s.site + " has the other's word", () -> s.snapshot().peerAcknowledging());
    }
  }

  @Test
  void releasesItsPortBeforeCloseReturns() throws Exception {
    for (int i = 0; i < 200; i++) {
      try (PairSiteFixture site =
          new PairSiteFixture(A, portA, List.of(), dir.resolve("a"), i == 0)) {
        site.leaseStore.start();
      }
      assertDoesNotThrow(
          () -> new ServerSocket(portA, 1, InetAddress.getLoopbackAddress()).close(),
          "attempt " + i);
    }
  }

  @Test
  void bothSitesApplyProposals() throws Exception {
    bootstrapBoth();
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(a.claim()));
    awaitCondition(5, "b knows the holder", () -> b.holder().equals(Optional.of(A)));
    LeaseCommandResult paused =
        awaitResult(
            b.propose(origin -> new LeaseCommand.Pause(origin, SERVICE, true, "ann", "drill")));
    assertInstanceOf(LeaseCommandResult.Accepted.class, paused);
    awaitCondition(5, "one state", () -> a.state().equals(b.state()));
    assertEquals("drill", a.state().entry(SERVICE).paused().orElseThrow().reason());
    LeaseCommandResult again =
        awaitResult(
            b.propose(origin -> new LeaseCommand.Pause(origin, SERVICE, true, "bob", "again")));
    assertContains(((LeaseCommandResult.Refused) again).reason(), "already paused by ann");
  }

  @Test
  void survivesLossOfOnePath() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    toB.getFirst().stall();
    toA.getLast().stall();
    for (int i = 0; i < 10; i++) {
      assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(a.renew()));
      assertTrue(a.snapshot().peerAcknowledging(), "never without the other's word");
    }
    awaitCondition(5, "one state", () -> a.state().equals(b.state()));
  }

  @Test
  void holderRenewsDuringPartitionAndSitesConverge() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    allProxies().forEach(TcpProxy::stall);
    awaitCondition(5, "a is alone", () -> !a.snapshot().peerAcknowledging());
    long before = a.state().entry(SERVICE).renewalCount();
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(a.renew()));
    assertTrue(a.state().entry(SERVICE).renewalCount() > before);
    ExecutionException failure =
        assertThrows(
            ExecutionException.class, () -> awaitResult(b.claim()), "no proof that a is gone");
    assertContains(failure.getMessage(), "did not agree in time");
    awaitCondition(
        10,
        "b says what it sees",
        () -> b.snapshot().claimBlockers().getOrDefault(SERVICE, "").contains("edge responds"));

    a.leaseStore.updateReachability(Map.of());
    assertThrows(
        ExecutionException.class, () -> awaitResult(a.renew()), "without reach nothing goes on");

    allProxies().forEach(TcpProxy::heal);
    awaitCondition(
        10, "they met", () -> a.state().equals(b.state()) && b.snapshot().peerReachable());
    assertEquals(List.of(), a.overlaps());
  }

  @Test
  void takeoverOnFalseEvidenceReportsLeaseOverlap() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    awaitCondition(5, "b knows the holder", () -> b.holder().equals(Optional.of(A)));
    long epoch = a.state().entry(SERVICE).epoch();
    allProxies().forEach(TcpProxy::stall);
    b.independentPathReachable = false; // false evidence: site a is still running
    awaitCondition(
        30,
        "b takes over",
        () -> {
          awaitResult(a.renew());
          return !b.snapshot().claimBlockers().containsKey(SERVICE)
              && !b.snapshot().peerReachable()
              && awaitResult(b.claim()) instanceof LeaseCommandResult.Accepted;
        });
    assertTrue(b.state().entry(SERVICE).epoch() > epoch);
    awaitResult(a.renew());
    allProxies().forEach(TcpProxy::heal);
    awaitCondition(10, "a gives way", () -> a.holder().equals(Optional.of(B)));
    assertEquals(1, a.overlaps().size());
    assertTrue(a.overlaps().getFirst().startedAgoNanos() > a.overlaps().getFirst().endedAgoNanos());
    awaitCondition(5, "one state", () -> a.state().equals(b.state()));
  }

  /**
   * Otherwise the site would stay reachable, and its peer would wait for as long as the disk hangs.
   */
  @Test
  void hungDiskIsFatal() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    awaitCondition(
        5,
        "b has written",
        () -> b.holder().isPresent() && b.leaseStore.pendingDiskWriteTime().isZero());
    Path tempFile = dir.resolve("b").resolve(PairStorage.FILE + ".new");
    assertEquals(0, new ProcessBuilder("mkfifo", tempFile.toString()).start().waitFor());
    var unused = a.propose(origin -> new LeaseCommand.Pause(origin, SERVICE, true, "ann", "drill"));
    awaitCondition(15, "b ends", () -> !b.fatalErrors().isEmpty());
    assertContains(b.fatalErrors().getFirst(), "are stalled");
    assertEquals(List.of(), a.fatalErrors());
    Files.readAllBytes(tempFile); // unblocks the writer thread
  }

  @Test
  void restoresStateAfterRestart() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    awaitCondition(5, "b knows the holder", () -> b.holder().equals(Optional.of(A)));
    long epoch = b.state().entry(SERVICE).epoch();
    b.close();
    a.close();
    PairSiteFixture restartedB = start(B, false);
    assertEquals(epoch, restartedB.state().entry(SERVICE).epoch());
    assertEquals(Optional.of(A), restartedB.holder());
    PairSiteFixture restartedA = start(A, false);
    awaitAcknowledged(restartedB, restartedA);
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(restartedA.claim()));
    assertTrue(restartedA.state().entry(SERVICE).epoch() > epoch);
  }

  /** The restored site owns the register according to its disk, and claims immediately. */
  @Test
  void siteWithRestoredDiskAdoptsPeersStateBeforeItClaims() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    awaitCondition(5, "b knows the holder", () -> b.holder().equals(Optional.of(A)));
    Path file = dir.resolve("a").resolve(PairStorage.FILE);
    byte[] backup = Files.readAllBytes(file);
    var old = a.state().entry(SERVICE);
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(b.claim()));
    a.close();
    Files.write(file, backup);

    a = start(A, false);
    var outcome =
        a.propose(
            origin -> new LeaseCommand.Claim(origin, SERVICE, old.epoch(), old.renewalCount()));
    assertFalse(outcome.handle((result, _) -> result instanceof LeaseCommandResult.Accepted).get());
    awaitCondition(15, "a knows the holder", () -> a.holder().equals(Optional.of(B)));
    assertEquals(Optional.of(B), b.holder());
    assertEquals(List.of(), a.fatalErrors());
  }

  /** The peer would not repeat the registers that this process has already acknowledged. */
  @Test
  void rollbackWithMemoryIsFatal() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    for (int i = 0; i < 100; i++) {
      awaitResult(a.renew());
    }
    b.close();
    b = resources.add(b.rolledBackToStart(portB, addresses(toA), dir.resolve("b.restored")));
    b.leaseStore.start();
    awaitCondition(15, "b exits", () -> !b.fatalErrors().isEmpty());
    assertContains(b.fatalErrors().getFirst(), "was rolled back");
    assertEquals(List.of(), a.fatalErrors());
  }

  @Test
  void rejectsMissingForeignOrCorruptStorage() throws Exception {
    assertThrowsWithMessage(LeaseStoreStartException.class, () -> start(A, false), "--bootstrap");
    start(A, true).close();
    Path file = dir.resolve("a").resolve(PairStorage.FILE);

    byte[] good = Files.readAllBytes(file);
    byte[] bad = good.clone();
    bad[bad.length - 1] ^= 1;
    Files.write(file, bad);
    assertThrowsWithMessage(
        LeaseStoreStartException.class, () -> start(A, false), "checksum is wrong");

    Files.createDirectories(dir.resolve("b"));
    Files.write(dir.resolve("b").resolve(PairStorage.FILE), good);
    assertThrowsWithMessage(
        LeaseStoreStartException.class, () -> start(B, false), "belongs to another node");
  }

  /**
   * Site b is lost while it holds the lease, site a continues alone with a new lease store, and b
   * later returns with its old disk.
   */
  @Test
  void doesNotAdoptStateOfEarlierPair() throws Exception {
    bootstrapBoth();
    awaitResult(a.claim());
    awaitCondition(5, "b knows the holder", () -> b.holder().equals(Optional.of(A)));
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(b.claim()));
    sites.forEach(PairSiteFixture::close);
    Files.move(dir.resolve("a"), dir.resolve("a.old"));
    PairSiteFixture solo = PairSiteFixture.solo(dir.resolve("a"), true);
    solo.leaseStore.start();
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(solo.claim()));
    solo.close();

    b = start(B, true);
    for (int run = 0; run < 2; run++) {
      a = start(A, false);
      awaitCondition(
          15,
          "a says so",
          () -> a.snapshot().claimBlockers().toString().contains("an outdated lease store"));
      assertEquals(Optional.of(A), a.holder());
      a.close();
    }
    a = start(A, false);
    b.close();
    Files.move(dir.resolve("b"), dir.resolve("b.old"));
    b = start(B, true);
    awaitAcknowledged(a, b);
    awaitCondition(10, "b learns what a had", () -> b.holder().equals(Optional.of(A)));
    assertEquals(Map.of(), a.snapshot().claimBlockers());
  }

  @Test
  void soloSiteCanBecomePair() throws Exception {
    PairSiteFixture solo = PairSiteFixture.solo(dir.resolve("a"), true);
    solo.leaseStore.start();
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(solo.claim()));
    assertInstanceOf(LeaseCommandResult.Accepted.class, awaitResult(solo.renew()));
    assertEquals(
        List.of(
            LeaseCommand.Claim.class.getSimpleName() + " of a",
            LeaseCommand.Renew.class.getSimpleName() + " of a"),
        solo.applied());
    solo.close();

    a = start(A, false);
    assertEquals(1, a.state().entry(SERVICE).epoch());
    b = start(B, true);
    awaitCondition(10, "b learns what a had", () -> b.holder().equals(Optional.of(A)));
    sites.forEach(PairSiteFixture::close);
    PairSiteFixture shrunk = PairSiteFixture.solo(dir.resolve("a"), false);
    assertThrowsWithMessage(
        LeaseStoreStartException.class, shrunk.leaseStore::start, "was paired with b");
    shrunk.close();
  }
}
