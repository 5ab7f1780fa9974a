package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.checkpoints.CheckpointRunner.Result;
import dev.mpp.checkpoints.CheckpointRunner.Task;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.CheckpointSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests the scheduling and concurrency limits of checkpoint probes. */
class CheckpointRunnerTest {

  private static final CheckpointProbeResult OK = new CheckpointProbeResult(true, "connected", 1);

  /** The first failure means FAIL, after which there are no retries. */
  private static final FailureThresholds NO_RETRIES = new FailureThresholds(1, 1, 1, 1);

  private final BlockingQueue<Result> results = new LinkedBlockingQueue<>();

  private CheckpointRunner start(int maxConcurrent, long seed, List<Task> tasks) {
    return CheckpointRunner.start(tasks, maxConcurrent, new SplittableRandom(seed), results::add);
  }

  private Result nextResult() throws InterruptedException {
    return Objects.requireNonNull(results.poll(10, TimeUnit.SECONDS), "no result");
  }

  private Result nextResultFor(String host) throws InterruptedException {
    return Awaitility.await("a result for " + host)
        .pollInterval(Duration.ZERO)
        .until(this::nextResult, result -> result.spec().host().equals(host));
  }

  /** Returns a task that probes every 100 ms. */
  private static Task task(String host, Probe probe) {
    return new Task(spec(host, Duration.ofMillis(100), FailureThresholds.DEFAULT), probe);
  }

  private static CheckpointSpec spec(String host, Duration interval, FailureThresholds thresholds) {
    CheckpointProfile profile =
        CheckpointProfile.DEFAULT
            .withPort(80)
            .withTimes(Duration.ofSeconds(4), interval)
            .withThresholds(thresholds);
    return CheckpointSpec.parse("edge:simple:" + host + ":p", Map.of("p", profile));
  }

  @Test
  void checkpointsDoNotWaitForEachOther() throws Exception {
    CountDownLatch never = new CountDownLatch(1);
    Task stuck =
        task(
            "10.0.0.1",
            () -> {
              never.await();
              return OK;
            });
    Task quick = task("10.0.0.2", () -> OK);
    try (var _ = start(64, 1, List.of(stuck, quick))) {

      for (int i = 0; i < 3; i++) {
        assertEquals("10.0.0.2", nextResult().spec().host());
      }
    }
  }

  @Test
  void retriesWhileProbeIsOverdueAndReportsRetrySuccess() throws Exception {
    AtomicInteger probes = new AtomicInteger();
    CountDownLatch never = new CountDownLatch(1);
    CheckpointProbeResult refused = new CheckpointProbeResult(false, "refused", 1);
    Task task =
        task(
            "10.0.0.1",
            () ->
                switch (probes.incrementAndGet()) {
                  case 1 -> refused;
                  case 2 -> {
                    never.await();
                    yield refused;
                  }
                  default -> OK;
                });
    try (var _ = start(1, 1, List.of(task))) {

      assertFalse(nextResult().probeResult().ok());
      assertTrue(nextResult().probeResult().ok());
    }
  }

  @Test
  void continuesWhenProbeOrListenerThrows() throws Exception {
    Task broken =
        task(
            "10.0.0.1",
            () -> {
              throw new IllegalStateException("bug");
            });
    try (var _ =
        CheckpointRunner.start(
            List.of(broken),
            64,
            new SplittableRandom(1),
            result -> {
              results.add(result);
              throw new IllegalStateException("another bug");
            })) {

      assertFalse(nextResult().probeResult().ok());
      assertFalse(nextResult().probeResult().ok());
    }
  }

  @Test
  void nothingIsDeliveredAfterClose() throws Exception {
    for (int round = 0; round < 50; round++) {
      AtomicBoolean closed = new AtomicBoolean();
      AtomicBoolean late = new AtomicBoolean();
      results.clear();
      List<Task> tasks = Collections.nCopies(50, task("10.0.0.1", () -> OK));
      CheckpointRunner runner =
          CheckpointRunner.start(
              tasks,
              64,
              new SplittableRandom(round),
              result -> {
                late.compareAndSet(false, closed.get());
                results.add(result);
              });
      nextResult();
      runner.close();
      closed.set(true);
      assertFalse(late.get());
    }
  }

  /** Blocks probes until opened and records how many run concurrently. */
  private static final class Gate {
    final AtomicInteger running = new AtomicInteger();
    final AtomicInteger maxRunning = new AtomicInteger();
    final CountDownLatch open = new CountDownLatch(1);

    CheckpointProbeResult pass(CheckpointProbeResult verdict) throws InterruptedException {
      maxRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
      try {
        open.await();
        return verdict;
      } finally {
        running.decrementAndGet();
      }
    }

    void awaitRunning(int count) throws InterruptedException {
      Awaitility.await(count + " running probes").until(() -> running.get() >= count);
      assertEquals(count, running.get());
    }
  }

  @Test
  void limitsConcurrencyWithoutStarvation() throws Exception {
    Gate gate = new Gate();
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      tasks.add(task("host-" + i, () -> gate.pass(OK)));
    }
    try (var _ = start(5, 1, tasks)) {

      gate.awaitRunning(5);
      gate.open.countDown();
      Set<String> probedHosts = new HashSet<>();
      while (probedHosts.size() < 1000) {
        probedHosts.add(nextResult().spec().host());
      }
    }
    assertEquals(5, gate.maxRunning.get());
  }

  /** Twenty unresponsive targets share half of the slots, so a live target keeps its schedule. */
  @Test
  void deadTargetsDoNotStarveLiveOnes() throws Exception {
    CheckpointProbeResult dead = new CheckpointProbeResult(false, "silent", 1);
    Gate gate = new Gate();
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      AtomicBoolean first = new AtomicBoolean(true);
      CheckpointSpec spec = spec("dead-" + i, Duration.ofMillis(100), NO_RETRIES);
      tasks.add(new Task(spec, () -> first.getAndSet(false) ? dead : gate.pass(dead)));
    }
    tasks.add(task("live", () -> OK));
    try (var _ = start(4, 1, tasks)) {

      gate.awaitRunning(2); // They occupy half of the slots while the gate is closed.
      results.clear();
      for (int i = 0; i < 5; i++) {
        assertTrue(nextResultFor("live").probeResult().ok());
      }
      assertEquals(2, gate.maxRunning.get());
    }
  }
}
