package dev.mpp.node.wire;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * An enum of ours and its counterpart on the wire, whose constants have the same names behind a
 * prefix: {@code OK_WARN} is {@code HEALTH_OK_WARN}.
 */
final class WireEnum<O extends Enum<O>, W extends Enum<W>> {
  private final O otherwise;
  private final W unspecified;
  private final Map<O, W> encoded = new HashMap<>();
  private final Map<W, O> decoded = new HashMap<>();

  /**
   * @param otherwise what a constant that is not known here is taken for; it alone needs no
   *     counterpart
   * @param unspecified {@code PREFIX_UNSPECIFIED}
   */
  WireEnum(O otherwise, W unspecified) {
    this.otherwise = otherwise;
    this.unspecified = unspecified;

    for (O own : otherwise.getDeclaringClass().getEnumConstants()) {
      String name = unspecified.name().replace("UNSPECIFIED", own.name());
      try {
        W wire = Enum.valueOf(unspecified.getDeclaringClass(), name);
        encoded.put(own, wire);
        decoded.put(wire, own);
      } catch (IllegalArgumentException missing) {
        if (!own.equals(otherwise)) {
          throw missing;
        }
      }
    }
  }

  W encode(O own) {
    return encoded.getOrDefault(own, unspecified);
  }

  O decode(W wire) {
    return decoded.getOrDefault(wire, otherwise);
  }

  /** Empty where none is specified. */
  Optional<O> given(W wire) {
    return wire.equals(unspecified) ? Optional.empty() : Optional.of(decode(wire));
  }

  /** Empty for a constant that is not known here. */
  Optional<O> known(W wire) {
    return Optional.ofNullable(decoded.get(wire));
  }
}
