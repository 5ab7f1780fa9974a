package dev.mpp.core.reachability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.reachability.CheckpointSchedule.StartedProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs schedules against scripted targets in virtual time. Times are in milliseconds. */
class CheckpointScheduleTest {
  private static final long MS = 1_000_000L;
  private static final CheckpointProfile DEFAULTS = profile(2_000, 4_000);
  private static final Answer FAST = new Answer(true, 20);
  private static final Answer TIMEOUT = new Answer(false, 4_000);
  private static final long OUTAGE_START = 10_000;

  private record Answer(boolean ok, long afterMillis) {}

  private record RunningProbe(StartedProbe probe, boolean ok, long endMillis) {}

  /** The result of one run. {@code failMillis} is when the checkpoint became FAIL, or -1. */
  private record Trace(List<Long> starts, List<Long> reportedStarts, long failMillis) {}

  private static CheckpointProfile profile(long intervalMillis, long timeoutMillis) {
    return CheckpointProfile.DEFAULT.withTimes(
        Duration.ofMillis(timeoutMillis), Duration.ofMillis(intervalMillis));
  }

  /**
   * Runs a schedule for a minute.
   *
   * @param target the answer to a probe that starts at the given time
   */
  private static Trace run(CheckpointProfile profile, long seed, LongFunction<Answer> target) {
    var schedule = new CheckpointSchedule(profile, new SplittableRandom(seed)::nextDouble, 0);
    List<RunningProbe> running = new ArrayList<>();
    List<Long> starts = new ArrayList<>();
    List<Long> reportedStarts = new ArrayList<>();
    CheckpointState state = CheckpointState.INITIAL;
    long failMillis = -1;
    for (long now = 0; now < 60_000; now++) {
      boolean due = now * MS >= schedule.nextDeadlineNanos();
      for (int i = running.size() - 1; i >= 0; i--) {
        if (running.get(i).endMillis() == now) {
          RunningProbe finished = running.remove(i);
          schedule.recordResult(finished.probe(), new CheckpointProbeResult(finished.ok(), "x", 0));
          due = true;
        }
      }
      if (!due) {
        continue;
      }
      for (CheckpointSchedule.Report report : schedule.takeReports(now * MS)) {
        reportedStarts.add(report.startedAtNanos() / MS);
        state = state.afterProbe(report.result(), profile.thresholds());
        failMillis = failMillis < 0 && state.isFailed() ? now : failMillis;
      }
      if (now * MS >= schedule.nextProbeAtNanos()) {
        Answer answer = target.apply(now);
        starts.add(now);
        running.add(
            new RunningProbe(
                schedule.startProbe(now * MS), answer.ok(), now + answer.afterMillis()));
      }
    }
    return new Trace(starts, reportedStarts, failMillis);
  }

  @Test
  void probesHealthyTargetAtFixedRateWithJitter() {
    List<Long> starts = run(DEFAULTS, 7, _ -> FAST).starts();
    assertTrue(starts.getFirst() <= 2_000);
    for (int i = 1; i < starts.size(); i++) {
      long offset = starts.get(i) - starts.getFirst() - i * 2_000L;
      assertTrue(offset >= 0 && offset <= 200, "cycle " + i + " is off by " + offset);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {400, 900, 1_700, 3_900})
  void sendsNoRetriesToSlowButHealthyTarget(long responseMillis) {
    List<Long> starts = run(DEFAULTS, 1, _ -> new Answer(true, responseMillis)).starts();
    for (int i = 1; i < starts.size(); i++) {
      assertTrue(starts.get(i) - starts.get(i - 1) >= Math.max(1_800, responseMillis), "" + starts);
    }
  }

  @ParameterizedTest
  @CsvSource({"2000, 4000, 7700", "1000, 500, 2350", "100, 4000, 5610", "5000, 1000, 21500"})
  void failsUnresponsiveTargetWithinDetectionTime(long interval, long timeout, long detection) {
    CheckpointProfile profile = profile(interval, timeout);
    assertEquals(detection * MS, CheckpointTiming.of(profile).detectionNanos());
    for (long seed = 0; seed < 20; seed++) {
      Trace trace = run(profile, seed, at -> at < OUTAGE_START ? FAST : new Answer(false, timeout));
      long lastSuccess = trace.starts().stream().filter(at -> at < OUTAGE_START).toList().getLast();
      // Without retries, the last probe's jitter may differ from the first one's.
      long slack = interval >= 4 * timeout ? interval / 10 : 1;
      assertTrue(
          trace.failMillis() > 0 && trace.failMillis() <= lastSuccess + detection + slack,
          "" + trace);
      assertEquals(trace.reportedStarts().stream().sorted().toList(), trace.reportedStarts());
    }
  }

  @Test
  void stopsRetriesOnceCheckpointIsFail() {
    Trace trace = run(DEFAULTS, 1, at -> at < OUTAGE_START ? FAST : TIMEOUT);
    List<Long> later = trace.starts().stream().filter(at -> at > trace.failMillis()).toList();
    assertFalse(later.isEmpty());
    for (int i = 1; i < later.size(); i++) {
      assertTrue(later.get(i) - later.get(i - 1) >= 4_000, "" + later);
    }
  }

  /** The probes time out, are rejected at once, or are all rejected when ARP gives up. */
  @ParameterizedTest
  @ValueSource(strings = {"dropped", "rejected", "queued"})
  void survivesOutageOfFourSeconds(String kind) {
    long end = OUTAGE_START + 4_000;
    LongFunction<Answer> duringOutage =
        switch (kind) {
          case "dropped" -> _ -> TIMEOUT;
          case "rejected" -> _ -> new Answer(false, 1);
          default -> at -> new Answer(false, end - at);
        };
    for (long seed = 0; seed < 20; seed++) {
      Trace trace =
          run(DEFAULTS, seed, at -> at < OUTAGE_START || at >= end ? FAST : duringOutage.apply(at));
      assertEquals(-1, trace.failMillis(), "" + trace);
    }
  }

  @Test
  void toleratesSuddenLatencyWithinTimeout() {
    Trace trace = run(DEFAULTS, 1, at -> at < OUTAGE_START ? FAST : new Answer(true, 3_900));
    assertEquals(-1, trace.failMillis());
  }

  @Test
  void probesRejectingTargetAtRegularRate() {
    Trace trace = run(DEFAULTS, 1, _ -> new Answer(false, 1));
    assertEquals(trace.starts().get(3) + 1, trace.failMillis());
    assertEquals(30, trace.starts().size());
  }
}
