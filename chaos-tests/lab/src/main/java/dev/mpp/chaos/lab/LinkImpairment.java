package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;
import java.util.List;
import java.util.stream.Stream;

/**
 * A degradation of the links between sites, which {@code chaos-tests/external-scenarios/run links}
 * injects with Toxiproxy.
 *
 * @param amount the severity, in the unit that {@code kind} defines
 */
public record LinkImpairment(Kind kind, long amount) {
  /** The type of degradation, with its maximum and default amounts. */
  public enum Kind {
    /** No degradation. The baseline for effects of the test machine itself. */
    GOOD("good", 0, 0L),
    /** Round-trip time in milliseconds. */
    LATENCY("round trip %d ms", 10_000, 1L, 10L, 50L, 100L, 200L, 300L),
    /** Variable latency: each direction takes between zero and twice its mean delay. */
    JITTER("round trip 0 to %d ms", 10_000, 200L, 600L),
    /** Kilobytes a second, in each direction of each connection. */
    BANDWIDTH("%d KB/s", 1_000_000, 64L, 16L, 4L),
    /** Pieces of 64 bytes with pauses; the amount is the pause in microseconds. */
    SLICES("fragments of about 64 bytes, %d µs apart", 10_000, 200L),
    /** The percentage of seconds in which each link resets its connections. */
    RESETS("reset in %d %% of all seconds", 100, 1L, 5L, 10L, 20L),
    /** Data from the ACTIVE site to the standby is dropped, while connections stay open. */
    SILENCE("ACTIVE to standby: all traffic dropped", 1, 1L),
    /** Data from the standby to the ACTIVE site is dropped, while connections stay open. */
    DEAFNESS("standby to ACTIVE: all traffic dropped", 1, 1L);

    private final String format;
    private final long maxAmount;
    private final List<Long> defaultAmounts;

    Kind(String format, long maxAmount, Long... defaultAmounts) {
      this.format = format;
      this.maxAmount = maxAmount;
      this.defaultAmounts = List.of(defaultAmounts);
    }

    public String label() {
      return switch (this) {
        case GOOD -> "good";
        case LATENCY -> "latency";
        case JITTER -> "jitter";
        case BANDWIDTH -> "bandwidth";
        case SLICES -> "slices";
        case RESETS -> "resets";
        case SILENCE -> "silence";
        case DEAFNESS -> "deafness";
      };
    }
  }

  public LinkImpairment {
    if (amount < Math.min(1, kind.maxAmount) || amount > kind.maxAmount) {
      throw new LabException("%s:%d is out of range".formatted(kind.label(), amount));
    }
  }

  /** Returns every kind with each of its default amounts. */
  public static List<LinkImpairment> defaults() {
    return Stream.of(Kind.values()).flatMap(kind -> parse(kind.label()).stream()).toList();
  }

  /** Parses {@code latency}, meaning all default amounts, or {@code latency:80}. */
  public static List<LinkImpairment> parse(String text) {
    String[] parts = text.split(":", 2);
    List<Kind> all = List.of(Kind.values());
    Kind kind = LabException.requireByLabel("link impairment", all, Kind::label, parts[0]);
    try {
      List<Long> amounts =
          parts.length == 1 ? kind.defaultAmounts : List.of(Long.valueOf(parts[1]));
      return amounts.stream().map(amount -> new LinkImpairment(kind, amount)).toList();
    } catch (NumberFormatException e) {
      throw new LabException(text + ": the amount must be an integer", "for example latency:80");
    }
  }

  public String describe() {
    return kind.format.formatted(amount);
  }

  /**
   * Returns a case without a fault yet, long enough for any profile's lease to expire and a
   * failover to finish.
   */
  public ChaosCase asCase() {
    return new ChaosCase(kind.label() + ":" + amount, describe()).lastingSeconds(25);
  }
}
