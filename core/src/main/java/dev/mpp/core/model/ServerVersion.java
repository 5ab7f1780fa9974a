package dev.mpp.core.model;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The flavor and version of a database server, and its place in the range that MPP supports. Keep
 * the limits consistent with docs/reference/supported-versions.md. Immutable.
 */
public record ServerVersion(boolean mariaDb, int major, int minor, int patch) {
  /** Orders the versions of one flavor. */
  public static final Comparator<ServerVersion> OLDEST_FIRST =
      Comparator.comparingInt(ServerVersion::major)
          .thenComparingInt(ServerVersion::minor)
          .thenComparingInt(ServerVersion::patch);

  /**
   * Before 11.0, MariaDB's greeting has the prefix 5.5.5. Distributions append their own numbers.
   */
  private static final Pattern NUMBER =
      Pattern.compile("(?:5\\.5\\.5-)?(\\d{1,6})\\.(\\d{1,6})\\.(\\d{1,6})");

  /**
   * Parses a version such as {@code 8.0.33} or {@code 5.5.5-10.11.6-MariaDB-log}. Text without a
   * version number yields 0.0.0, which is {@linkplain #isTooOld too old}.
   */
  public static ServerVersion parse(String text) {
    boolean mariaDb = text.contains("MariaDB");
    Matcher number = NUMBER.matcher(text);
    return number.find()
        ? new ServerVersion(
            mariaDb,
            Integer.parseInt(number.group(1)),
            Integer.parseInt(number.group(2)),
            Integer.parseInt(number.group(3)))
        : new ServerVersion(mariaDb, 0, 0, 0);
  }

  /**
   * Returns whether the server lacks SQL that MPP needs. MySQL 8.0.26 introduced the current names
   * of the semi-sync plugins.
   */
  public boolean isTooOld() {
    return !(mariaDb ? isAtLeast(10, 11, 0) : isAtLeast(8, 0, 26));
  }

  /**
   * Returns whether the series is newer than MariaDB 11.8 or MySQL 9.7, the newest tested series.
   */
  public boolean isUntestedSeries() {
    return mariaDb ? isAtLeast(11, 9, 0) : isAtLeast(9, 8, 0);
  }

  /**
   * Returns whether this MariaDB version lacks the change MDEV-33465 of August 2024. Its crash
   * recovery truncates the binary log according to {@code rpl_semi_sync_slave_enabled} instead of
   * {@code init-rpl-role}. The series 11.0 and 11.3 had ended by then.
   */
  public boolean ignoresInitRplRoleInRecovery() {
    return mariaDb
        && switch (series()) {
          case "10.11" -> patch < 9;
          case "11.1" -> patch < 6;
          case "11.2" -> patch < 5;
          case "11.4" -> patch < 3;
          case "11.5" -> patch < 2;
          default -> !isAtLeast(11, 6, 1);
        };
  }

  /**
   * Returns the release series as written in {@code allow-untested-series}, for example {@code
   * 12.3}.
   */
  public String series() {
    return major + "." + minor;
  }

  /** Returns the flavor and series for messages, for example {@code MariaDB 12.3}. */
  public String describeSeries() {
    return (mariaDb ? "MariaDB " : "MySQL ") + series();
  }

  /** Returns the version as such a server announces it to clients, without a vendor's suffix. */
  public String greetingText() {
    String number = series() + "." + patch;
    return mariaDb ? (major < 11 ? "5.5.5-" : "") + number + "-MariaDB" : number;
  }

  private boolean isAtLeast(int otherMajor, int otherMinor, int otherPatch) {
    if (major != otherMajor) {
      return major > otherMajor;
    }
    return minor != otherMinor ? minor > otherMinor : patch >= otherPatch;
  }
}
