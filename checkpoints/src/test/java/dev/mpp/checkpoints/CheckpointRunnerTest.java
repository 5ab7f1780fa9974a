package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.checkpoints.CheckpointRunner.Result;
import dev.mpp.checkpoints.CheckpointRunner.Task;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.Profile;
import dev.mpp.core.reach.Verdict;
import java.time.Duration;
import java.util.ArrayList;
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
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class CheckpointRunnerTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Verdict OK = new Verdict(true, "connected", 1);

  private final BlockingQueue<Result> results = new LinkedBlockingQueue<>();

  private CheckpointRunner start(int atOnce, long seed, List<Task> tasks) {
    return CheckpointRunner.start(
        tasks, atOnce, Pacer.system(), new SplittableRandom(seed), results::add);
  }

  private Result next() throws InterruptedException {
    return Objects.requireNonNull(results.poll(10, TimeUnit.SECONDS), "no result");
  }

  private Result nextOf(String host) throws InterruptedException {
    return Awaitility.await("a result for " + host)
        .pollInterval(Duration.ZERO)
        .until(this::next, result -> result.spec().host().equals(host));
  }

  /** Asked every 100 ms. */
  private static Task task(String host, Probe probe) {
    return new Task(spec(host, Duration.ofMillis(100)), probe);
  }

  private static CheckpointSpec spec(String host, Duration interval) {
    Profile profile = Profile.DEFAULT.withPort(80).withTimes(Duration.ofSeconds(4), interval);
    return CheckpointSpec.parse("edge:simple:" + host + ":p", Map.of("p", profile));
  }

  /** Time that passes only when somebody sleeps: one checkpoint's schedule, without waiting. */
  private static final class Jumping implements Pacer {
    final AtomicLong now = new AtomicLong();
    final List<Long> starts = new ArrayList<>();
    final int cycles;

    Jumping(int cycles) {
      this.cycles = cycles;
    }

    @Override
    public long nanos() {
      return now.get();
    }

    @Override
    public void sleepUntil(long instant) throws InterruptedException {
      if (starts.size() == cycles) {
        new CountDownLatch(1).await();
      }
      now.set(Math.max(now.get(), instant));
      starts.add(now.get());
    }
  }

  /** Runs {@code cycles} cycles of one checkpoint; the probe takes {@code takes} nanoseconds. */
  private List<Result> play(Jumping pacer, long takes, long seed) throws Exception {
    Task task =
        new Task(
            spec("10.0.0.1", Duration.ofSeconds(1)),
            () -> {
              pacer.now.addAndGet(takes);
              return OK;
            });
    List<Result> taken = new ArrayList<>();
    try (var _ =
        CheckpointRunner.start(
            List.of(task), 64, pacer, new SplittableRandom(seed), results::add)) {

      while (taken.size() < pacer.cycles) {
        taken.add(next());
      }
    }
    return taken;
  }

  @Test
  void everyCycleStartsOnTheGridWithinATenth() throws Exception {
    Jumping pacer = new Jumping(50);
    List<Result> results = play(pacer, 1000, 7);
    long first = pacer.starts.getFirst();
    assertTrue(first < SECOND);
    for (int i = 1; i < 50; i++) {
      long off = pacer.starts.get(i) - first - i * SECOND;
      assertTrue(off >= 0 && off < SECOND / 10, "cycle " + i + " is off by " + off);
    }
    assertEquals(0, results.getLast().skipped());
  }

  @Test
  void theSeedDecidesTheSchedule() throws Exception {
    Jumping one = new Jumping(10);
    Jumping same = new Jumping(10);
    Jumping other = new Jumping(10);
    play(one, 1000, 1);
    play(same, 1000, 1);
    play(other, 1000, 2);
    assertEquals(one.starts, same.starts);
    assertNotEquals(one.starts, other.starts);
  }

  @Test
  void aProbeThatOutlastsItsIntervalSkipsCycles() throws Exception {
    Jumping pacer = new Jumping(10);
    List<Result> results = play(pacer, 2 * SECOND + SECOND / 2, 3);
    for (int i = 0; i < 10; i++) {
      assertEquals(2L * (i + 1), results.get(i).skipped(), "cycle " + i);
    }
    long apart = pacer.starts.get(1) - pacer.starts.get(0);
    assertTrue(apart >= 3 * SECOND, "the next start was " + apart + " ns later");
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
        assertEquals("10.0.0.2", next().spec().host());
      }
    }
  }

  @Test
  void aCheckpointNeverOverlapsItself() throws Exception {
    AtomicInteger inside = new AtomicInteger();
    AtomicBoolean overlapped = new AtomicBoolean();
    Task slow =
        task(
            "10.0.0.1",
            () -> {
              overlapped.compareAndSet(false, inside.incrementAndGet() > 1);
              TimeUnit.MILLISECONDS.sleep(250);
              inside.decrementAndGet();
              return OK;
            });
    try (var _ = start(64, 1, List.of(slow))) {

      Result third = List.of(next(), next(), next()).getLast();
      assertTrue(third.skipped() >= 6, "" + third);
    }
    assertFalse(overlapped.get());
  }

  @Test
  void whatBreaksDoesNotStopTheSchedule() throws Exception {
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
            Pacer.system(),
            new SplittableRandom(1),
            result -> {
              results.add(result);
              throw new IllegalStateException("another bug");
            })) {

      assertFalse(next().verdict().ok());
      assertFalse(next().verdict().ok());
    }
  }

  @Test
  void nothingIsDeliveredAfterClose() throws Exception {
    for (int round = 0; round < 50; round++) {
      AtomicBoolean closed = new AtomicBoolean();
      AtomicBoolean late = new AtomicBoolean();
      results.clear();
      Jumping pacer = new Jumping(1_000_000);
      Task task = new Task(spec("10.0.0.1", Duration.ofSeconds(1)), () -> OK);
      CheckpointRunner runner =
          CheckpointRunner.start(
              List.of(task),
              64,
              pacer,
              new SplittableRandom(round),
              result -> {
                late.compareAndSet(false, closed.get());
                results.add(result);
              });
      next();
      runner.close();
      closed.set(true);
      assertFalse(late.get());
    }
  }

  /** Counts who is inside at once; each stays until released. */
  private static final class Gate {
    final AtomicInteger inside = new AtomicInteger();
    final AtomicInteger most = new AtomicInteger();
    final CountDownLatch open = new CountDownLatch(1);

    Verdict pass(Verdict verdict) throws InterruptedException {
      most.accumulateAndGet(inside.incrementAndGet(), Math::max);
      try {
        open.await();
        return verdict;
      } finally {
        inside.decrementAndGet();
      }
    }

    void awaitInside(int count) throws InterruptedException {
      Awaitility.await(count + " running probes").until(() -> inside.get() >= count);
      assertEquals(count, inside.get());
    }
  }

  @Test
  void noMoreThanTheConfiguredNumberRunAtOnceAndNobodyIsLeftOut() throws Exception {
    Gate gate = new Gate();
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      tasks.add(task("host-" + i, () -> gate.pass(OK)));
    }
    try (var _ = start(5, 1, tasks)) {

      gate.awaitInside(5);
      gate.open.countDown();
      Set<String> asked = new HashSet<>();
      while (asked.size() < 1000) {
        asked.add(next().spec().host());
      }
    }
    assertEquals(5, gate.most.get());
  }

  @Test
  void aWaitThatOutlastsTheIntervalIsCountedAsSkipped() throws Exception {
    CountDownLatch released = new CountDownLatch(1);
    CountDownLatch taken = new CountDownLatch(1);
    Task slow =
        task(
            "10.0.0.1",
            () -> {
              taken.countDown();
              released.await();
              return OK;
            });
    Task waits = new Task(spec("10.0.0.2", Duration.ofMillis(500)), () -> OK);
    try (var _ = start(1, 8, List.of(slow, waits))) {

      assertTrue(taken.await(10, TimeUnit.SECONDS));
      results.clear();
      TimeUnit.MILLISECONDS.sleep(1600); // three intervals of the one that waits
      released.countDown();
      Result late = nextOf("10.0.0.2");
      assertTrue(late.skipped() >= 2, "" + late);
    }
  }

  /** Twenty targets that went silent share half of the places; a live one keeps its pace. */
  @Test
  void deadTargetsDoNotStarveLiveOnes() throws Exception {
    Verdict dead = new Verdict(false, "silent", 1);
    Gate gate = new Gate();
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      AtomicBoolean first = new AtomicBoolean(true);
      tasks.add(task("dead-" + i, () -> first.getAndSet(false) ? dead : gate.pass(dead)));
    }
    tasks.add(task("live", () -> OK));
    try (var _ = start(4, 1, tasks)) {

      gate.awaitInside(2); // half of the places, and for as long as the gate is closed
      results.clear();
      for (int i = 0; i < 5; i++) {
        assertTrue(nextOf("live").verdict().ok());
      }
      assertEquals(2, gate.most.get());
    }
  }
}
