package dev.mpp.router.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;

/**
 * Supplies the read buffers of all sessions, and bounds their memory. Event-loop thread only.
 *
 * <p>Most reads are forwarded at once, so one buffer serves them all. A session that cannot pass on
 * a read keeps that buffer and stops reading. Once such bytes exceed the budget, reads become
 * small, so that each further stalled session adds only a few kilobytes.
 */
public final class Buffers extends DefaultMaxMessagesRecvByteBufAllocator {
  /** One arena of direct memory, which grows by 1 MiB at a time. */
  public static final ByteBufAllocator ALLOCATOR =
      new PooledByteBufAllocator(true, 0, 1, 8_192, 7, 0, 0, false);

  static final int LARGE_READ_BYTES = 64 * 1_024;

  private static final int SMALL_READ_BYTES = 2 * 1_024;
  private static final long BUDGET_BYTES = 8 * 1_024 * 1_024;
  private static final int MAX_READS_PER_TURN = 16;

  private ByteBuf shared = ALLOCATOR.directBuffer(LARGE_READ_BYTES, LARGE_READ_BYTES);
  private long keptBytes;

  public Buffers() {
    super(MAX_READS_PER_TURN);
  }

  /** Returns the bytes that sessions keep because they are held or their receiver is slow. */
  public long keptBytes() {
    return keptBytes;
  }

  void addKeptBytes(long bytes) {
    keptBytes += bytes;
  }

  boolean isOverBudget() {
    return keptBytes > BUDGET_BYTES;
  }

  public void close() {
    shared.release();
  }

  @Override
  public ExtendedHandle newHandle() {
    return new MaxMessageHandle() {
      @Override
      public int guess() {
        return isOverBudget() ? SMALL_READ_BYTES : LARGE_READ_BYTES;
      }

      @Override
      public ByteBuf allocate(ByteBufAllocator unused) {
        int size = guess();
        if (shared.refCnt() > 1 || shared.capacity() != size) {
          ByteBuf next = ALLOCATOR.directBuffer(size, size);
          shared.release();
          shared = next;
        }
        return shared.clear().retain();
      }
    };
  }
}
