package dev.mpp.router.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the packets in one direction of a connection, however the bytes are fragmented.
 *
 * <p>No byte of a packet is passed on before the inspector has seen the packet's head, so that the
 * packet can still be withheld. The rest of a packet passes without buffering.
 */
final class PacketStream {
  /** The inspector's decision about a packet. */
  enum Verdict {
    PASS,

    /** Pass this packet, and all later bytes without looking for packets. */
    PASS_ALL,

    /** Pass neither this packet nor any later byte. */
    WITHHOLD
  }

  private final Function<Packet, Verdict> inspector;
  private final Packet packet = new Packet();
  private Verdict verdict = Verdict.PASS;
  private byte @Nullable [] incompleteHead;
  private int remainingBytes;
  private boolean continued;

  PacketStream(Function<Packet, Verdict> inspector) {
    this.inspector = inspector;
  }

  /** Takes ownership of the data, and returns the bytes to forward now, which may be none. */
  ByteBuf scan(ByteBuf received) {
    ByteBuf data = prependIncompleteHead(received);
    int index = data.readerIndex();
    int end = data.writerIndex();
    while (verdict == Verdict.PASS) {
      int skipped = Math.min(remainingBytes, end - index);
      remainingBytes -= skipped;
      index += skipped;
      if (index == end) {
        return data;
      }
      int available = end - index - Packet.HEADER_BYTES;
      int length = available < 0 ? 0 : data.getUnsignedMediumLE(index);
      if (available < Math.min(length, Packet.HEAD_BYTES)) {
        incompleteHead = ByteBufUtil.getBytes(data, index, end - index);
        return data.writerIndex(index);
      }
      if (!continued) {
        packet.wrap(data, index, length);
        verdict = inspector.apply(packet);
      }
      continued = length == Packet.MAX_LENGTH;
      remainingBytes = Packet.HEADER_BYTES + length;
    }
    return verdict == Verdict.WITHHOLD ? data.writerIndex(index) : data;
  }

  /** Stops looking for packets. */
  void passAll() {
    if (verdict == Verdict.PASS) {
      verdict = Verdict.PASS_ALL;
    }
  }

  boolean hasWithheld() {
    return verdict == Verdict.WITHHOLD;
  }

  boolean isBetweenPackets() {
    return remainingBytes == 0 && incompleteHead == null && !continued;
  }

  /** Returns the bytes that were waiting for the rest of a head when the sender closed. */
  ByteBuf finish() {
    byte[] rest = incompleteHead;
    incompleteHead = null;
    return rest == null ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(rest);
  }

  private ByteBuf prependIncompleteHead(ByteBuf data) {
    byte[] head = incompleteHead;
    if (head == null) {
      return data;
    }
    incompleteHead = null;
    try {
      return data.alloc()
          .ioBuffer(head.length + data.readableBytes())
          .writeBytes(head)
          .writeBytes(data);
    } finally {
      data.release();
    }
  }
}
