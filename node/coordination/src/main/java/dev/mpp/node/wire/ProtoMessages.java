package dev.mpp.node.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.util.Collection;
import java.util.stream.Stream;

/** Helpers for codecs that must not skip a part of a message. Stateless. */
public final class ProtoMessages {
  private ProtoMessages() {}

  /**
   * Parses a message, which may have unknown fields.
   *
   * @throws IllegalArgumentException if the bytes are malformed
   */
  public static <M extends Message> M parse(Parser<M> parser, byte[] bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("it is not a valid protobuf message", e);
    }
  }

  /**
   * Parses a message whose fields must all be known.
   *
   * @throws IllegalArgumentException if the bytes are malformed or have an unknown field
   */
  public static <M extends Message> M parseKnownFields(Parser<M> parser, byte[] bytes) {
    M message = parse(parser, bytes);
    if (!hasOnlyKnownFields(message)) {
      throw new IllegalArgumentException("it has fields that this version of MPP does not know");
    }
    return message;
  }

  /** Returns whether this version knows every field of the message, at any depth. */
  public static boolean hasOnlyKnownFields(Message message) {
    return message.getUnknownFields().asMap().isEmpty()
        && message.getAllFields().values().stream()
            .flatMap(v -> v instanceof Collection<?> c ? c.stream() : Stream.of(v))
            .allMatch(v -> !(v instanceof Message m) || hasOnlyKnownFields(m));
  }
}
