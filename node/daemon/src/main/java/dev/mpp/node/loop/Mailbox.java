package dev.mpp.node.loop;

import java.util.ArrayDeque;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The event loop's queue, with two bounded FIFO lanes. A burst of poll results delays a lease
 * renewal, fence result or operator command by at most one poll. Polls, which detect failures, are
 * not starved: one is taken after every {@link #MAX_CONSECUTIVE_PRIORITY} priority messages. A full
 * lane blocks its producers, so nothing is dropped. Thread-safe.
 */
final class Mailbox<T> {
  static final int MAX_CONSECUTIVE_PRIORITY = 8;

  private final int capacity;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition notEmpty = lock.newCondition();
  private final Lane<T> priority = new Lane<>(lock.newCondition());
  private final Lane<T> polls = new Lane<>(lock.newCondition());

  /** The number of priority messages taken since the last poll. */
  private int consecutivePriority;

  private record Lane<T>(ArrayDeque<T> messages, Condition notFull) {
    Lane(Condition notFull) {
      this(new ArrayDeque<>(), notFull);
    }
  }

  /**
   * @param capacity the capacity of each lane
   */
  Mailbox(int capacity) {
    this.capacity = capacity;
  }

  /** Adds a message that takes priority over polls, blocking while the lane is full. */
  void put(T message) throws InterruptedException {
    put(message, priority);
  }

  void putPoll(T message) throws InterruptedException {
    put(message, polls);
  }

  boolean hasWaitingPolls() {
    lock.lock();
    try {
      return !polls.messages().isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Adds the message to the given queue, blocking while that queue is full. */
  private void put(T message, Lane<T> lane) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (lane.messages().size() >= capacity) {
        lane.notFull().await();
      }
      lane.messages().add(message);
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the next message, or null if none arrives within the timeout. */
  @Nullable T take(long timeoutNanos) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      long remainingNanos = timeoutNanos;
      while (priority.messages().isEmpty() && polls.messages().isEmpty()) {
        if (remainingNanos <= 0) {
          return null;
        }
        remainingNanos = notEmpty.awaitNanos(remainingNanos);
      }
      boolean pollIsDue =
          consecutivePriority >= MAX_CONSECUTIVE_PRIORITY && !polls.messages().isEmpty();
      Lane<T> lane = pollIsDue || priority.messages().isEmpty() ? polls : priority;
      consecutivePriority =
          lane == polls ? 0 : Math.min(consecutivePriority + 1, MAX_CONSECUTIVE_PRIORITY);
      lane.notFull().signal();
      return lane.messages().remove();
    } finally {
      lock.unlock();
    }
  }
}
