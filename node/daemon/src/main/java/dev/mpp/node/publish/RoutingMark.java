package dev.mpp.node.publish;

import dev.mpp.core.model.ServerAddress;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A version of a service's routing, stored at the target as {@code
 * EPOCH/SEQUENCE/SITE/WRITER+WRITER}. It keeps a node with old information from overwriting newer
 * routing. The text needs no quoting in SQL or in HAProxy commands.
 *
 * @param author the site whose node wrote the mark
 * @param writers at least one address, with the main writer first
 */
record RoutingMark(long epoch, long sequence, String author, List<ServerAddress> writers) {
  static final int MAX_LENGTH = 8192;

  private static final Pattern FORMAT = Pattern.compile("(\\d{1,18})/(\\d{1,19})/([\\w-]+)/(\\S+)");

  /** Returns empty if the text is not a valid mark. */
  static Optional<RoutingMark> parse(String text) {
    Matcher matcher = FORMAT.matcher(text);
    if (text.length() > MAX_LENGTH || !matcher.matches()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new RoutingMark(
              Long.parseLong(matcher.group(1)),
              Long.parseLong(matcher.group(2)),
              matcher.group(3),
              Stream.of(matcher.group(4).split("\\+", -1)).map(ServerAddress::parse).toList()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Decides which mark the target should hold if this one is desired.
   *
   * <pre>
   * stored mark                    result
   * older epoch or sequence        this mark
   * same epoch, same writers       the stored mark, so that the sequence never decreases
   * same version, other writers    this mark for the lease holder or the stored mark's author
   * otherwise                      empty: this node must not change the target
   * </pre>
   */
  Optional<RoutingMark> resolveAgainst(RoutingMark stored, boolean leaseHolder) {
    if (epoch != stored.epoch) {
      return epoch > stored.epoch ? Optional.of(this) : Optional.empty();
    }
    if (sequence > stored.sequence) {
      return Optional.of(this);
    }
    if (writers.equals(stored.writers)) {
      return Optional.of(stored);
    }
    boolean winsTie = sequence == stored.sequence && (leaseHolder || author.equals(stored.author));
    return winsTie ? Optional.of(this) : Optional.empty();
  }

  String joinWriters(String separator) {
    return writers.stream().map(ServerAddress::toString).collect(Collectors.joining(separator));
  }

  String text() {
    return epoch + "/" + sequence + "/" + author + "/" + joinWriters("+");
  }
}
