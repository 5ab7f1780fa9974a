package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests detection of addresses cached beyond the lease. The lease ends at 6000 ms and each answer
 * takes 2 ms.
 */
class StaleAddressResultTest {
  private static final String OLD_ADDRESS = "198.51.100.1";
  private static final String NEW_ADDRESS = "198.51.100.2";
  private static final long LEASE_END_NANOS = nanosAt(6_000);

  @Test
  void allowsLateAnswerWithZeroTtl() {
    StaleAddressResult result =
        measure(
            cachedAnswer(OLD_ADDRESS, 1, 4_800),
            cachedAnswer("NOERROR", 0, 5_900),
            recursiveAnswer(OLD_ADDRESS, 0, 6_300),
            recursiveAnswer(NEW_ADDRESS, 1, 6_500));
    assertEquals(OptionalLong.of(-200), result.keptMs());
    assertEquals(OptionalLong.of(300), result.saidMs());
    assertEquals(OptionalLong.of(502), result.newMs());
    assertEquals(Optional.empty(), result.violation("here"));
  }

  @Test
  void detectsAddressCachedAfterLease() {
    StaleAddressResult result =
        measure(
            cachedAnswer(OLD_ADDRESS, 0, 5_990),
            cachedAnswer(OLD_ADDRESS, 0, 6_010),
            cachedAnswer(OLD_ADDRESS, 0, 6_020));
    assertEquals(2, result.late());
    assertTrue(result.violation("here").orElse("").contains("20 ms after its lease (2 answers)"));
  }

  @Test
  void detectsTtlThatOutlivesLease() {
    assertEquals(1, measure(recursiveAnswer(OLD_ADDRESS, 2, 4_001)).late());
    assertEquals(0, measure(recursiveAnswer(OLD_ADDRESS, 2, 4_000)).late());
  }

  @Test
  void failsWhenResolverNeverCachedAddress() {
    assertTrue(measure(recursiveAnswer(OLD_ADDRESS, 0, 10)).violation("here").isPresent());
  }

  private static StaleAddressResult measure(ResolverAnswer... answers) {
    return StaleAddressResult.measure(List.of(answers), OLD_ADDRESS, NEW_ADDRESS, LEASE_END_NANOS);
  }

  private static ResolverAnswer cachedAnswer(String answer, long ttlSeconds, long millis) {
    return new ResolverAnswer(true, answer, ttlSeconds, nanosAt(millis), nanosAt(millis + 2));
  }

  private static ResolverAnswer recursiveAnswer(String answer, long ttlSeconds, long millis) {
    return new ResolverAnswer(false, answer, ttlSeconds, nanosAt(millis), nanosAt(millis + 2));
  }

  /** Converts to a nanosecond clock that overflows during the test, as System.nanoTime may. */
  private static long nanosAt(long millis) {
    return Long.MAX_VALUE - 3_000_000_000L + millis * 1_000_000L;
  }
}
