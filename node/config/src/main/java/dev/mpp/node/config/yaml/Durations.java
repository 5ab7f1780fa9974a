package dev.mpp.node.config.yaml;

import dev.mpp.core.text.DurationSyntax;
import java.time.Duration;

/**
 * Parses and formats durations such as {@code 500ms}, {@code 2s}, {@code 1m}, {@code 1h} and {@code
 * 90d}.
 */
public final class Durations {
  private Durations() {}

  /** Parses a value of {@link DurationSyntax}. */
  public static Duration parse(String text) {
    if (text.matches("[0-9]+")) {
      throw new InvalidValueException(
          "is " + text + " without a unit", "write " + text + "ms or " + text + "s");
    }
    return DurationSyntax.parse(text)
        .orElseThrow(
            () ->
                new InvalidValueException(
                    "is \"" + text + "\", which is not a duration",
                    "write a number and ms, s, m, h or d, for example 500ms or 1m30s"));
  }

  /** Formats a duration compactly. {@link #parse} restores it exactly to the millisecond. */
  public static String format(Duration value) {
    long millis = value.toMillis();
    if (millis % 1000 != 0 || millis == 0) {
      return millis + "ms";
    }
    long seconds = millis / 1000;
    if (seconds % 86_400 == 0 && seconds >= 172_800) {
      return seconds / 86_400 + "d";
    }
    if (seconds % 3600 == 0) {
      return seconds / 3600 + "h";
    }
    return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
  }
}
