package dev.mpp.node.store;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The node store's single writer thread, with group commit: writes that arrive during a commit form
 * the next batch. A failed batch is retained and retried. Thread-safe.
 */
final class StoreWriter implements AutoCloseable {
  /** Limits the journal entries buffered while the disk is failing. Further writes are rejected. */
  static final int MAX_PENDING_ENTRIES = 100_000;

  /** Writes that are committed in one transaction. The last value for a key wins. */
  static final class Batch {
    private final Map<String, Optional<byte[]>> values = new LinkedHashMap<>();
    private final List<JournalEntry> entries = new ArrayList<>();
    final List<CompletableFuture<Void>> commitFutures = new ArrayList<>();

    /** Entries up to and including this sequence number are deleted; 0 for none. */
    private long pruneThrough;

    /**
     * Shared by all value writes to bound memory, because states may keep changing during hours of
     * disk failure.
     */
    private @Nullable CompletableFuture<Void> valuesFuture;

    /** Sets a value, or deletes the key if {@code value} is empty. */
    CompletableFuture<Void> add(String key, Optional<byte[]> value) {
      values.put(key, value);
      valuesFuture = Objects.requireNonNullElseGet(valuesFuture, this::newCommitFuture);
      return valuesFuture;
    }

    /** Adds the entry to this batch and returns a future that completes when the batch commits. */
    CompletableFuture<Void> add(JournalEntry entry) {
      entries.add(entry);
      return newCommitFuture();
    }

    /** Deletes the entries through {@code last} and appends the entry that records the deletion. */
    CompletableFuture<Void> prune(long last, JournalEntry retentionEntry) {
      pruneThrough = last;
      return add(retentionEntry);
    }

    CompletableFuture<Void> newCommitFuture() {
      commitFutures.add(new CompletableFuture<>());
      return commitFutures.getLast();
    }

    private void failAll(StoreException cause) {
      commitFutures.forEach(t -> t.completeExceptionally(cause));
    }
  }

  final SqliteDatabase database;
  private final StoreListener listener;
  private final Duration retryInterval;
  private final Thread thread = Thread.ofPlatform().name("mpp-store").daemon().unstarted(this::run);
  private Batch pendingBatch = new Batch();
  private boolean closing;
  private volatile long lastCommittedSequence;

  /**
   * Starts the writer thread.
   *
   * @param database a connection for that thread's exclusive use
   * @param lastSequence the sequence number of the last journal entry in the file, or 0
   */
  StoreWriter(
      SqliteDatabase database, StoreListener listener, Duration retryInterval, long lastSequence) {
    this.lastCommittedSequence = lastSequence;
    this.database = database;
    this.listener = listener;
    this.retryInterval = retryInterval;
    thread.start();
  }

  long lastCommittedSequence() {
    return lastCommittedSequence;
  }

  /**
   * Adds a write to the pending batch.
   *
   * @return a future that completes on commit, or exceptionally if the write will never be
   *     committed
   */
  synchronized CompletableFuture<Void> enqueue(Function<Batch, CompletableFuture<Void>> write) {
    if (closing) {
      return CompletableFuture.failedFuture(new StoreException("the store is closed"));
    }
    if (pendingBatch.entries.size() >= MAX_PENDING_ENTRIES) {
      return CompletableFuture.failedFuture(
          new StoreException(
              "journal writes are not reaching the disk, and the write queue is full"));
    }
    CompletableFuture<Void> future = write.apply(pendingBatch);
    notifyAll();
    return future;
  }

  /**
   * Commits queued batches, retrying failures, until the writer closes. Rejects all later writes.
   */
  private void run() {
    Batch batch = new Batch();
    try {
      for (batch = takeBatch(); !batch.commitFutures.isEmpty(); batch = takeBatch()) {
        commitWithRetry(batch);
      }
    } catch (InterruptedException e) {
      // Not expected: no other code has a reference to this thread.
    } catch (RuntimeException e) {
      batch.failAll(new StoreException("the writer failed: " + e, e));
      throw e;
    } finally {
      rejectFurtherWrites();
    }
  }

  /** Fails pending and future writes so that no caller waits for a thread that has exited. */
  private synchronized void rejectFurtherWrites() {
    closing = true;
    pendingBatch.failAll(new StoreException("the store is closed"));
  }

  /** Waits for the next batch. An empty batch signals shutdown. */
  private synchronized Batch takeBatch() throws InterruptedException {
    while (pendingBatch.commitFutures.isEmpty() && !closing) {
      wait();
    }
    Batch batch = pendingBatch;
    pendingBatch = new Batch();
    return batch;
  }

  private void commitWithRetry(Batch batch) {
    for (int attempts = 1; ; attempts++) {
      try {
        database.inTransaction(() -> write(batch));
        if (!batch.entries.isEmpty()) {
          lastCommittedSequence = batch.entries.getLast().sequence();
        }
        batch.commitFutures.forEach(t -> t.complete(null));
        if (attempts > 1) {
          listener.onWriteRecovered();
        }
        return;
      } catch (StoreException failure) {
        listener.onWriteFailed(failure, attempts);
        if (!awaitRetry()) {
          batch.failAll(failure);
          return;
        }
      }
    }
  }

  /** Executes the batch's statements. Safe to repeat after a failure. */
  private void write(Batch batch) throws StoreException {
    List<List<?>> upserts = new ArrayList<>();
    List<List<?>> deletes = new ArrayList<>();
    batch.values.forEach(
        (key, value) ->
            value.ifPresentOrElse(
                v -> upserts.add(List.of(key, v)), () -> deletes.add(List.of(key))));
    database.executeBatch("INSERT OR REPLACE INTO setting VALUES (?,?)", upserts);
    database.executeBatch("DELETE FROM setting WHERE key = ?", deletes);
    Journal journal = new Journal(database);
    if (batch.pruneThrough > 0) {
      journal.removeThrough(batch.pruneThrough);
    }
    journal.append(batch.entries);
  }

  /**
   * Waits for the retry interval. Returns false if the store is closing or the thread is
   * interrupted.
   */
  private synchronized boolean awaitRetry() {
    long deadlineNanos = System.nanoTime() + retryInterval.toNanos();
    try {
      for (long remainingNanos = retryInterval.toNanos();
          remainingNanos > 0 && !closing;
          remainingNanos = deadlineNanos - System.nanoTime()) {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      }
      return !closing;
    } catch (InterruptedException e) {
      return false;
    }
  }

  /** Stops the writer, waiting up to 10 seconds for pending writes. */
  @Override
  public void close() {
    synchronized (this) {
      closing = true;
      notifyAll();
    }
    try {
      thread.join(TimeUnit.SECONDS.toMillis(10));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
