package dev.mpp.router.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;

/**
 * A reusable view of the start of one packet's payload. Bytes beyond that start read as 0, so that
 * a malformed packet causes no exception. Valid only during the callback that receives it.
 */
final class Packet {
  static final int HEADER_BYTES = 4;

  /** A payload of this length continues in the next packet. */
  static final int MAX_LENGTH = 0xffffff;

  /** Covers the greeting, the name of the option in an error message, and a statement's verb. */
  static final int HEAD_BYTES = 512;

  static final int OK = 0x00;
  static final int UPLOAD_REQUEST = 0xfb;
  static final int END = 0xfe;
  static final int ERROR = 0xff;

  private ByteBuf buffer = Unpooled.EMPTY_BUFFER;
  private int payloadIndex;
  private int length;

  /** Requires the header and the head of the payload in the buffer. */
  void wrap(ByteBuf data, int headerIndex, int payloadLength) {
    buffer = data;
    payloadIndex = headerIndex + HEADER_BYTES;
    length = payloadLength;
  }

  int length() {
    return length;
  }

  int sequence() {
    return buffer.getUnsignedByte(payloadIndex - 1);
  }

  /** Returns the first byte, or -1 for an empty packet. */
  int type() {
    return length == 0 ? -1 : buffer.getUnsignedByte(payloadIndex);
  }

  int byteAt(int offset) {
    return offset < Math.min(length, HEAD_BYTES)
        ? buffer.getUnsignedByte(payloadIndex + offset)
        : 0;
  }

  int shortAt(int offset) {
    return byteAt(offset) | byteAt(offset + 1) << 8;
  }

  /** Returns the offset after the length-encoded integer at the given offset. */
  int skipNumber(int offset) {
    return offset
        + switch (byteAt(offset)) {
          case 0xfc -> 3;
          case 0xfd -> 4;
          case 0xfe -> 9;
          default -> 1;
        };
  }

  /** Returns the head with one character per byte, which keeps ASCII in every client charset. */
  String text() {
    return buffer.toString(payloadIndex, Math.min(length, HEAD_BYTES), StandardCharsets.ISO_8859_1);
  }
}
