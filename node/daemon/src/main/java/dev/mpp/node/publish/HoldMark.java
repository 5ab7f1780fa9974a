package dev.mpp.node.publish;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A traffic hold, stored at the proxy as {@code held/ID/EPOCH/MILLIS}. After the release, the mark
 * stays and begins with {@code released}, so that a slower node does not place the same hold again.
 *
 * @param epoch the epoch in which the switchover began
 * @param remainingMillis the time until expiry when the mark was written; the nodes share no clock
 */
record HoldMark(boolean active, String id, long epoch, long remainingMillis) {
  private static final Pattern FORMAT =
      Pattern.compile("(held|released)/([\\w.~-]+)/(\\d{1,18})/(\\d{1,12})");

  /** Returns empty if the text is not a valid mark. */
  static Optional<HoldMark> parse(String text) {
    Matcher matcher = FORMAT.matcher(text);
    return matcher.matches()
        ? Optional.of(
            new HoldMark(
                matcher.group(1).equals("held"),
                matcher.group(2),
                Long.parseLong(matcher.group(3)),
                Long.parseLong(matcher.group(4))))
        : Optional.empty();
  }

  HoldMark asReleased() {
    return new HoldMark(false, id, epoch, 0);
  }

  String text() {
    return (active ? "held/" : "released/") + id + "/" + epoch + "/" + remainingMillis;
  }
}
