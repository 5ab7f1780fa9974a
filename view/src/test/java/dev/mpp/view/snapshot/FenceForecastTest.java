package dev.mpp.view.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ActiveBuilder;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.view.snapshot.FenceForecast.Cause;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision table for doubt. An empty cause means that the server stays in {@code serving}. */
final class FenceForecastTest {
  private static final long MS = 1_000_000;

  @ParameterizedTest
  @CsvSource({
    // failure, count, limit, seen serving, permit, silent ms, cause
    "REFUSED,              1,  4, false, true,    10, FAILED_POLLS",
    "SHUTTING_DOWN,        1,  4, false, true,    10, FAILED_POLLS",
    "RESET,                1,  4, false, true,    10,",
    "NO_ANSWER,            1,  4, false, true,  1700,",
    "NO_ANSWER,            1,  2, false, true,  1700, FAILED_POLLS",
    "NO_ANSWER,            2, 10, false, true,  2600, FAILED_POLLS",
    "NO_ANSWER,            3,  4, true,  true,  3500,",
    "NO_ANSWER,            3,  4, true,  false, 3500, FAILED_POLLS",
    "NO_ANSWER,            3,  4, true,  false, 9000,",
    "OVERLOADED,           3,  4, true,  false,    0,",
    "TOO_MANY_CONNECTIONS, 2,  4, false, true,     0, FAILED_POLLS",
    "TOO_MANY_CONNECTIONS, 2, 10, false, true,     0,"
  })
  void failedPolls(
      PollFailure failure,
      int count,
      int limit,
      boolean seenServing,
      boolean hasPermit,
      long silentMillis,
      @Nullable Cause expected) {
    assertCause(
        expected,
        LeaseProfile.DEFAULT,
        healthy()
            .pollFailure(Optional.of(failure))
            .failures(count)
            .failureLimit(limit)
            .seenServing(seenServing)
            .hasPermit(hasPermit)
            .silentNanos(silentMillis * MS));
  }

  @ParameterizedTest
  @CsvSource({
    // profile, lease ms, permit, restarting, wait seen ms, wait ms, cause
    "DEFAULT, 5500, false, false,    0, 5000,",
    "DEFAULT, 5500, false, false, 1000, 1400,",
    "DEFAULT, 5500, true,  false, 1000, 1500, ACK_WAIT",
    "DEFAULT, 3100, false, false,    0,    0,",
    "DEFAULT, 2900, false, false,    0,    0, LEASE",
    "DEFAULT, 2900, false, true,     0,    0,",
    "DEFAULT, 2000, false, true,     0,    0, LEASE",
    "DEFAULT,    0, true,  false,    0,  900,",
    "DEFAULT, 2900, true,  false, 1000, 1000, LEASE",
    "FAST,    3500, false, false,    0,    0,",
    "FAST,    2900, false, false,    0,    0, LEASE",
    "WAN,     5100, false, false,    0,    0,",
    "WAN,     4900, false, false,    0,    0, LEASE"
  })
  void leaseAndAcks(
      LeaseProfile profile,
      long leaseMillis,
      boolean hasPermit,
      boolean restarting,
      long waitSeenMillis,
      long waitMillis,
      @Nullable Cause expected) {
    assertCause(
        expected,
        profile,
        healthy()
            .leaseRemainingNanos(leaseMillis * MS)
            .hasPermit(hasPermit)
            .restarting(restarting)
            .ackWaitSeenNanos(waitSeenMillis * MS)
            .ackWaitNanos(waitMillis * MS));
  }

  @ParameterizedTest
  @CsvSource({"5500, false,", "0, false, ISOLATION", "5500, true, ISOLATION"})
  void failingCheckpointsCountOnlyWithoutOtherSites(
      long leaseMillis, boolean pairPeerUnreachable, @Nullable Cause expected) {
    assertCause(
        expected,
        LeaseProfile.DEFAULT,
        healthy()
            .losingReach(true)
            .hasPermit(true)
            .leaseRemainingNanos(leaseMillis * MS)
            .pairPeerUnreachable(pairPeerUnreachable));
  }

  @ParameterizedTest
  @CsvSource({"false, false, DEAD_MAN_LOCK", "true, false,", "false, true,"})
  void overdueLockCountsUnlessSwitchIsSuspended(
      boolean hasPermit, boolean restarting, @Nullable Cause expected) {
    WriterFacts.Active facts = healthy().hasPermit(hasPermit).restarting(restarting).build();
    assertEquals(
        Optional.ofNullable(expected),
        FenceForecast.findCause(facts, LeaseProfile.DEFAULT.timing(), true));
  }

  private static ActiveBuilder healthy() {
    var writer = new WriterFacts.Writer(7, SnapshotFixtures.SITE1_PRIMARY, true);
    return ActiveBuilder.builder(
        new WriterFacts.Active(
            writer,
            0,
            4,
            Optional.empty(),
            0,
            false,
            false,
            false,
            0,
            0,
            false,
            5_500 * MS,
            false,
            false,
            false,
            false,
            false,
            false));
  }

  private static void assertCause(
      @Nullable Cause expected, LeaseProfile profile, ActiveBuilder facts) {
    assertEquals(
        Optional.ofNullable(expected),
        FenceForecast.findCause(facts.build(), profile.timing(), false));
  }
}
