package dev.mpp.core.text;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The syntax of durations in configuration files and on the command line. */
public final class DurationSyntax {
  private record Unit(String spellings, long millis) {}

  /** In descending order. There is no upper-case M, which often means months. */
  private static final List<Unit> UNITS =
      List.of(
          new Unit("(?i)d|days?", 86_400_000),
          new Unit("(?i)h|hours?", 3_600_000),
          new Unit("m|(?i)mins?|minutes?", 60_000),
          new Unit("(?i)s|secs?|seconds?", 1_000),
          new Unit("(?i)ms", 1));

  private static final Pattern PART =
      Pattern.compile("\\G *([0-9]{1,9}(?:\\.[0-9]{1,9})?) *([A-Za-z]+)");

  private DurationSyntax() {}

  /**
   * Parses numbers with descending units, such as {@code 500ms}, {@code 90 s}, {@code 1.5h} or
   * {@code 1m30s}. Returns empty for other text, and for a fraction of a millisecond.
   */
  public static Optional<Duration> parse(String text) {
    Matcher part = PART.matcher(text);
    BigDecimal millis = BigDecimal.ZERO;
    int end = 0;
    boolean hasPart = part.find();
    for (Unit unit : UNITS) {
      if (hasPart && part.group(2).matches(unit.spellings())) {
        millis = millis.add(new BigDecimal(part.group(1)).multiply(new BigDecimal(unit.millis())));
        end = part.end();
        hasPart = part.find();
      }
    }
    return end == 0 || end < text.length() || millis.stripTrailingZeros().scale() > 0
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(millis.longValueExact()));
  }
}
