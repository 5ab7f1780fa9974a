package dev.mpp.node.wire;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Converts between a domain enum and its protobuf counterpart. Immutable.
 *
 * <p>Constants are paired by name: {@code FAIL} with {@code HEALTH_LEVEL_FAIL}, or with {@code
 * FAIL} in a nested protobuf enum. Only the fallback may lack a protobuf value.
 */
public final class WireEnum<O extends Enum<O>, W extends Enum<W>> {
  private final O fallback;
  private final W unspecified;
  private final Map<O, W> encoded = new HashMap<>();
  private final Map<W, O> decoded = new HashMap<>();

  /**
   * @param fallback the result of decoding an unspecified or unknown protobuf value
   * @param unspecified the protobuf enum's zero value
   * @throws IllegalArgumentException if a constant of either enum has no partner
   */
  public WireEnum(O fallback, W unspecified) {
    this.fallback = fallback;
    this.unspecified = unspecified;
    String prefix = unspecified.name().replace("UNSPECIFIED", "");
    for (W wire : unspecified.getDeclaringClass().getEnumConstants()) {
      if (wire != unspecified && !wire.name().equals("UNRECOGNIZED")) {
        String name = wire.name().substring(wire.name().startsWith(prefix) ? prefix.length() : 0);
        O constant = Enum.valueOf(fallback.getDeclaringClass(), name);
        encoded.put(constant, wire);
        decoded.put(wire, constant);
      }
    }
    for (O constant : fallback.getDeclaringClass().getEnumConstants()) {
      if (constant != fallback && !encoded.containsKey(constant)) {
        throw new IllegalArgumentException(
            unspecified.getDeclaringClass().getName() + " has no value for " + constant);
      }
    }
  }

  /** Returns the matching protobuf constant, or the unspecified value if there is none. */
  public W encode(O constant) {
    return encoded.getOrDefault(constant, unspecified);
  }

  /** Returns the matching domain constant, or the configured fallback for an unknown wire value. */
  O decode(W wire) {
    return decoded.getOrDefault(wire, fallback);
  }

  Optional<O> decodeIfSpecified(W wire) {
    return wire.equals(unspecified) ? Optional.empty() : Optional.of(decode(wire));
  }

  Optional<O> decodeIfKnown(W wire) {
    return Optional.ofNullable(decoded.get(wire));
  }

  /**
   * Decodes a value without the fallback.
   *
   * @param noun names the enum in the exception
   * @throws IllegalArgumentException if the value is unspecified or unknown
   */
  public O decodeKnown(W wire, String noun) {
    return decodeIfKnown(wire).orElseThrow(() -> new IllegalArgumentException("unknown " + noun));
  }
}
