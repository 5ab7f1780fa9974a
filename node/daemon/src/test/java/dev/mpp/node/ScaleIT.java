package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.TestMeasurements;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.poll.ServerPollTask;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Polls hundreds of servers once a second from one process over real connections. Two real servers
 * stand in for all addresses. {@code -Dmpp.scale.nodes=3000} is the size stated in
 * docs/concepts/guarantees.md. The test needs an otherwise idle machine, because each of the two
 * servers carries the load of hundreds.
 */
@Tag("benchmark")
class ScaleIT {
  private static final int SERVER_COUNT = Integer.getInteger("mpp.scale.nodes", 600);
  private static final Duration WINDOW = Duration.ofSeconds(10);

  private final PollCountingServer.InFlight inFlight = new PollCountingServer.InFlight();
  private final AtomicLong events = new AtomicLong();
  private final long createdAtNanos = System.nanoTime();

  @Test
  void everyPollCycleRunsOrIsCountedAsSkipped() throws Exception {
    try (MariaDbProcess first = startServer(71);
        MariaDbProcess second = startServer(72)) {
      LargeSiteFixture site = new LargeSiteFixture(first.address().port(), second.address().port());
      List<PollCountingServer> servers = new ArrayList<>();
      List<ServerPollTask> pollers = new ArrayList<>();
      try {
        startPollers(site, servers, pollers);
        measure(servers, pollers);
      } finally {
        pollers.forEach(ServerPollTask::close);
        servers.forEach(PollCountingServer::close);
      }
    }
  }

  private static MariaDbProcess startServer(int id) throws Exception {
    return MariaDbProcess.start(
        id,
        "--bind-address=0.0.0.0",
        "--max-connections=9000",
        "--open-files-limit=20000",
        "--thread-handling=pool-of-threads",
        "--thread-pool-size=2",
        "--net-buffer-length=1024",
        "--back-log=4096",
        // Separate servers would get one login each, but these two each get half of all logins at
        // once.
        "--connect-timeout=60");
  }

  private void startPollers(
      LargeSiteFixture site, List<PollCountingServer> servers, List<ServerPollTask> pollers) {
    LoginLimiter handshakes = LoginLimiter.perCore();
    SplittableRandom random = new SplittableRandom(20261121);
    for (int i = 0; i < SERVER_COUNT; i++) {
      ServerOptions options =
          ServerOptions.of(
              site.address(i),
              LargeSiteFixture.service(i / 3).name(),
              MariaDbProcess.MANAGER.withEncryption(ConnectionSecurity.unencrypted()),
              Duration.ofSeconds(30));
      MySqlServer server = MySqlServers.open(options, handshakes);
      servers.add(new PollCountingServer(server, inFlight));
      pollers.add(
          new ServerPollTask(
              LargeSiteFixture.service(i / 3),
              servers.getLast(),
              LargeSiteFixture.POLL_INTERVAL,
              ServerPollTask.initialDelay(i, SERVER_COUNT),
              PollClock.system(),
              random.split(),
              event -> events.incrementAndGet()));
    }
    pollers.forEach(ServerPollTask::start);
  }

  private void measure(List<PollCountingServer> servers, List<ServerPollTask> pollers)
      throws Exception {
    long waitStartNanos = System.nanoTime();
    Awaitility.await("every node has answered")
        .atMost(Duration.ofSeconds(120))
        .until(() -> servers.stream().allMatch(PollCountingServer::hasAnswered));
    long elapsedNanos = System.nanoTime() - waitStartNanos;
    TestMeasurements.print(
        SERVER_COUNT + " nodes: from the start until all have answered, ms",
        elapsedNanos / 1_000_000);
    TestMeasurements.print(
        SERVER_COUNT + " nodes: most polls at a time meanwhile", inFlight.peak());

    inFlight.reset();
    long[] skipped = pollers.stream().mapToLong(ServerPollTask::skippedCycles).toArray();
    long windowStartNanos = System.nanoTime();
    long cpuBeforeNanos = processCpuNanos();
    long before = events.get();
    Awaitility.await("the window is over")
        .atMost(WINDOW.plusSeconds(5))
        .until(() -> System.nanoTime() - windowStartNanos >= WINDOW.toNanos());
    double seconds = (System.nanoTime() - windowStartNanos) / 1e9;
    long polls = events.get() - before;
    TestMeasurements.print(SERVER_COUNT + " nodes: polls per second", Math.round(polls / seconds));
    TestMeasurements.print(SERVER_COUNT + " nodes: most polls at a time", inFlight.peak());
    TestMeasurements.print(
        SERVER_COUNT + " nodes: processor time of the process per poll, us",
        Math.round((processCpuNanos() - cpuBeforeNanos) / 1e3 / polls));
    TestMeasurements.print(
        SERVER_COUNT + " nodes: heap in use, MB",
        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20);

    long skippedCycles = 0;
    for (int i = 0; i < SERVER_COUNT; i++) {
      PollCountingServer s = servers.get(i);
      assertFalse(s.hasOverlapped(), s.address() + " was polled twice at a time");
      assertEquals(0, s.failures(), s.address() + " failed a poll: " + s.lastError());
      assertFalse(
          s.startsSince(windowStartNanos).isEmpty(), s.address() + " was not polled any more");
      assertCyclesAddUp(s, pollers.get(i));
      skippedCycles += pollers.get(i).skippedCycles() - skipped[i];
    }
    TestMeasurements.print(SERVER_COUNT + " nodes: cycles skipped", skippedCycles);
  }

  /**
   * Asserts that each second since the first poll has exactly one poll or is counted as skipped.
   */
  private void assertCyclesAddUp(PollCountingServer server, ServerPollTask poller) {
    List<Long> starts = server.startsSince(createdAtNanos);
    long skips = poller.skippedCycles();
    double minCycles = (starts.getLast() - starts.getFirst()) / 1e9 - 1.1;
    double maxCycles = (System.nanoTime() - createdAtNanos) / 1e9 + 1.1;
    long cycles = starts.size() - 1 + skips;
    assertTrue(
        minCycles <= cycles && cycles <= maxCycles,
        () ->
            "%s: %d polls and %d skipped cycles, which is not %.1f to %.1f"
                .formatted(server.address(), starts.size(), skips, minCycles, maxCycles));
  }

  private static long processCpuNanos() {
    return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }
}
