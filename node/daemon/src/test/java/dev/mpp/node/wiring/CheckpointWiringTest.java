package dev.mpp.node.wiring;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.checkpoints.CheckpointRunner;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.MppConfig;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests checkpoints from the configuration file to probes over real sockets. */
class CheckpointWiringTest {
  private static final String FILE =
      """
      deployment: demo
      site: a
      sites: [{name: a, address: 127.0.1.1}, {name: b, address: 127.0.2.1}, {name: w, address: 127.0.3.1, witness: true}]
      services:
        - name: mysql.eraser.test
          mysql: {user: mpp, password-env: PATH}
          sites:
            - {site: a, addresses: [127.0.1.1], pool: "name:pool_a;primary:127.0.1.1:13306"}
            - {site: b, addresses: [127.0.2.1], pool: "name:pool_b;primary:127.0.2.1:13306"}
      checkpoints:
        - {site: a, interval: 200ms, probes: ["external:simple:127.0.0.1:%d", "edge:dns:127.0.0.1:ns", "internal:mysql:127.0.0.1:db"]}
        - {site: b, probes: ["external:simple:127.0.0.1:1"]}
      profiles:
        ns: {port: 1, name: example.com, timeout: 300ms, interval: 5s}
        db: {user: ro, password-env: PATH, timeout: 300ms, port: 1}
      """;

  @TempDir Path dir;

  private CheckpointWiring wiring(int port) throws Exception {
    return new CheckpointWiring(config(port));
  }

  private MppConfig config(int port) throws Exception {
    return ConfigFixtures.config(dir, FILE.formatted(port));
  }

  @Test
  void listsLocalCheckpointsWithDefaultsApplied() throws Exception {
    List<CheckpointSpec> specs = wiring(7).specs();
    assertEquals(
        List.of(
            "external:simple:127.0.0.1:7", "edge:dns:127.0.0.1:ns", "internal:mysql:127.0.0.1:db"),
        specs.stream().map(CheckpointSpec::toString).toList());
    CheckpointSpec simple = specs.get(0);
    assertEquals(7, simple.port());
    assertEquals(Duration.ofSeconds(4), simple.profile().timeout());
    assertEquals(Duration.ofMillis(200), simple.profile().interval());
    CheckpointSpec dns = specs.get(1);
    assertEquals(Duration.ofMillis(300), dns.profile().timeout());
    assertEquals(Duration.ofSeconds(5), dns.profile().interval());
    assertEquals("A", dns.profile().dns().type());
    assertEquals(Duration.ofMillis(200), specs.get(2).profile().interval());
    assertEquals(Optional.of("ro"), specs.get(2).profile().mysql().user());
  }

  @Test
  void probesOnDemandWhetherConfiguredOrNot() throws Exception {
    try (ServerSocket target = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"))) {
      CheckpointWiring checkpoints = wiring(target.getLocalPort());
      String text = "external:simple:127.0.0.1:" + target.getLocalPort();
      assertEquals("connected", checkpoints.probeOnce(text).message());
      assertTrue(checkpoints.probeOnce(text.replace("external", "internal")).ok());
      target.close();
      CheckpointProbeResult refused = checkpoints.probeOnce(text);
      assertFalse(refused.ok());
      assertContains(refused.message(), "refused");
      assertFalse(checkpoints.probeOnce("internal:mysql:127.0.0.1:db").ok());
      assertThrowsWithMessage(
          IllegalArgumentException.class,
          () -> checkpoints.probeOnce("edge:mysql:127.0.0.9:db"),
          "sends a password");
    }
  }

  @Test
  void rejectsInvalidSpec() throws Exception {
    CheckpointWiring checkpoints = wiring(7);
    for (String invalidSpec :
        List.of("", "127.0.0.1", "external:ping:127.0.0.1:7", "external:http:127.0.0.1:db")) {
      assertThrows(
          IllegalArgumentException.class, () -> checkpoints.probeOnce(invalidSpec), invalidSpec);
    }
  }

  @Test
  void probesConfiguredCheckpoints() throws Exception {
    try (ServerSocket target = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"))) {
      CheckpointWiring wiring = wiring(target.getLocalPort());
      BlockingQueue<CheckpointRunner.Result> results = new LinkedBlockingQueue<>();
      try (CheckpointRunner runner = wiring.start(new SplittableRandom(1), results::add)) {
        assertTrue(runner != null);
        CheckpointRunner.Result first = results.poll(10, TimeUnit.SECONDS);
        while (first != null && !first.spec().method().toString().equals("simple")) {
          first = results.poll(10, TimeUnit.SECONDS);
        }
        assertTrue(first != null && first.probeResult().ok(), "" + first);
      }
    }
  }

  @Test
  void tooManyTestsAtOnceAreRefusedInsteadOfQueued() throws Exception {
    String specText = "edge:simple:127.0.0.1:7";
    CountDownLatch release = new CountDownLatch(1);
    CountDownLatch running = new CountDownLatch(8);
    CheckpointWiring checkpoints =
        new CheckpointWiring(
            config(7),
            (spec, password) ->
                () -> {
                  running.countDown();
                  release.await();
                  return new CheckpointProbeResult(true, "connected", 1);
                });
    try (ExecutorService pool = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<CheckpointProbeResult>> tests = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        tests.add(pool.submit(() -> checkpoints.probeOnce(specText)));
      }
      assertTrue(running.await(10, TimeUnit.SECONDS));
      Future<CheckpointProbeResult> ninth = pool.submit(() -> checkpoints.probeOnce(specText));
      ExecutionException busy =
          assertThrows(ExecutionException.class, () -> ninth.get(10, TimeUnit.SECONDS));
      assertTrue(busy.getCause() instanceof IllegalStateException, "" + busy.getCause());
      release.countDown();
      for (Future<CheckpointProbeResult> test : tests) {
        assertTrue(test.get(10, TimeUnit.SECONDS).ok());
      }
    }
  }
}
