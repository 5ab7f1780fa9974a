package dev.mpp.chaos.check;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * How long a resolver served a lost site's address. Times are milliseconds relative to the end of
 * that site's lease, and empty if the event never occurred.
 *
 * <p>Answers with TTL 0 are not cached and are allowed until another site serves, so they are
 * measured separately.
 *
 * @param keptMs the latest time at which the address could still be cached
 * @param saidMs the last answer with the address, regardless of TTL
 * @param newMs the first answer with the new site's address
 * @param late the number of answers that prove caching beyond the lease
 */
public record StaleAddressResult(
    OptionalLong keptMs, OptionalLong saidMs, OptionalLong newMs, int late) {

  /** Evaluates one resolver's answers, which must start before the fault. */
  public static StaleAddressResult measure(
      List<ResolverAnswer> answers, String lostAddress, String newAddress, long leaseEndNanos) {
    List<ResolverAnswer> staleAnswers =
        answers.stream().filter(answer -> answer.answer().equals(lostAddress)).toList();
    long[] cachedPastLeaseNanos =
        staleAnswers.stream()
            .filter(ResolverAnswer::provesCaching)
            .mapToLong(answer -> answer.usableUntilNanos() - leaseEndNanos)
            .toArray();
    return new StaleAddressResult(
        millis(LongStream.of(cachedPastLeaseNanos).max()),
        millis(
            staleAnswers.stream().mapToLong(answer -> answer.askedNanos() - leaseEndNanos).max()),
        millis(
            answers.stream()
                .filter(answer -> answer.answer().equals(newAddress))
                .mapToLong(answer -> answer.receivedNanos() - leaseEndNanos)
                .min()),
        (int) LongStream.of(cachedPastLeaseNanos).filter(after -> after > 0).count());
  }

  /** Converts nanoseconds to milliseconds, rounding up. */
  private static OptionalLong millis(OptionalLong nanos) {
    return nanos.isPresent() ? OptionalLong.of(Math.ceilDiv(nanos.getAsLong(), 1_000_000L)) : nanos;
  }

  /**
   * Reports a violation if the address was cached beyond the lease, or was never cached at all.
   *
   * @param resolver the resolver's location, for the message
   */
  public Optional<String> violation(String resolver) {
    if (keptMs.isEmpty()) {
      return Optional.of("the resolver %s never had the ACTIVE address".formatted(resolver));
    }
    return late == 0
        ? Optional.empty()
        : Optional.of(
            "the resolver %s: the lost site's address was kept until %d ms after its lease (%d answers)"
                .formatted(resolver, keptMs.getAsLong(), late));
  }
}
