package dev.mpp.node.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.store.StoreWriter.Batch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A node's local persistent state in one SQLite file ({@code mpp.db}): last known server states,
 * the journal and key-value settings. Which site is ACTIVE is recorded in the lease store, not
 * here.
 *
 * <p>Thread-safe. Writes return immediately, and one thread commits them in order and in batches.
 * Once a write's future completes, the write survives {@code kill -9}. Reads see only committed
 * data and block on the disk, so they must not run on the event-loop thread.
 */
public final class NodeStore implements AutoCloseable {
  static final String FILE_NAME = "mpp.db";

  /** The sequence number of the last journal entry that was written before MPP 0.3 first ran. */
  private static final String LAST_OLD_ENTRY_KEY = "last-journal-entry-before-0.3";

  private static final String BY_KEY = "key = ?";
  private static final String BY_PREFIX = "substr(key, 1, length(?1)) = ?1 ORDER BY key";
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** The lock is released when this channel is closed or the process exits for any reason. */
  private final FileChannel directoryLock;

  final SqliteDatabase reader;
  final StoreWriter writer;
  private final Journal journal;
  private final long lastOldEntry;
  private long lastSequence;

  private NodeStore(
      FileChannel directoryLock, SqliteDatabase reader, StoreWriter writer, long lastOldEntry) {
    this.lastOldEntry = lastOldEntry;
    this.directoryLock = directoryLock;
    this.reader = reader;
    this.writer = writer;
    this.journal = new Journal(reader);
    this.lastSequence = writer.lastCommittedSequence();
  }

  /**
   * Opens the store, creating it and the data directory if necessary.
   *
   * @throws StoreException if another process uses the directory, or the file is corrupt, has
   *     another schema version or is not writable; the file is left unchanged
   */
  public static NodeStore open(Path directory, StoreListener listener) throws StoreException {
    return open(directory, listener, RETRY_INTERVAL);
  }

  /**
   * Locks the data directory and opens its SQLite database, creating the database if necessary.
   *
   * @param retryInterval the delay before a failed write is retried
   */
  static NodeStore open(Path directory, StoreListener listener, Duration retryInterval)
      throws StoreException {
    FileChannel lock = lockDirectory(directory);

    List<AutoCloseable> opened = new ArrayList<>(List.of(lock));
    try {
      Path file = directory.resolve(FILE_NAME);
      SqliteNativeLibrary.configureExtractionDirectory(file);
      SqliteDatabase writeConnection = SqliteDatabase.openDurable(file);
      opened.addFirst(writeConnection);
      writeConnection.verifyAndInitialize();
      SqliteDatabase reader = SqliteDatabase.openDurable(file);
      opened.addFirst(reader);
      long lastSequence = new Journal(reader).readLastSequence();
      long lastOldEntry = readOrRecordLastOldEntry(writeConnection, lastSequence);
      return new NodeStore(
          lock,
          reader,
          new StoreWriter(writeConnection, listener, retryInterval, lastSequence),
          lastOldEntry);
    } catch (StoreException e) {
      for (AutoCloseable resource : opened) {
        try {
          resource.close();
        } catch (Exception suppressed) {
          e.addSuppressed(suppressed);
        }
      }
      throw e;
    }
  }

  private static Optional<Long> readLastOldEntry(SqliteDatabase database) throws StoreException {
    Function<byte[], Long> decoder =
        value -> Long.valueOf(new String(value, StandardCharsets.UTF_8));
    return querySettings(database, BY_KEY, LAST_OLD_ENTRY_KEY, decoder).stream().findFirst();
  }

  private static long readOrRecordLastOldEntry(SqliteDatabase database, long lastSequence)
      throws StoreException {
    Optional<Long> recorded = readLastOldEntry(database);
    if (recorded.isPresent()) {
      return recorded.get();
    }
    byte[] value = Long.toString(lastSequence).getBytes(StandardCharsets.UTF_8);
    database.execute("INSERT INTO setting (key, value) VALUES (?, ?)", LAST_OLD_ENTRY_KEY, value);
    return lastSequence;
  }

  /**
   * Reads an existing store as a starting node would, but without a lock and without changing it. A
   * node may use the store meanwhile.
   *
   * @param decoders further records to read, by key; see {@link #get(String, Function)}
   * @param readAllPages whether to run the integrity check, whose duration grows with the journal
   * @throws StoreException if the store has another schema version or is damaged
   */
  public static void verify(
      Path directory, Map<String, Function<byte[], ?>> decoders, boolean readAllPages)
      throws StoreException {
    Path file = directory.resolve(FILE_NAME);
    if (!Files.exists(file)) {
      return;
    }
    SqliteNativeLibrary.configureExtractionDirectory(file);
    try (SqliteDatabase database = SqliteDatabase.openReadOnly(file)) {
      if (database.isNew()) {
        return;
      }
      database.requireCurrentSchema();
      if (readAllPages) {
        database.requireIntact();
      }
      var _ =
          querySettings(
              database, BY_PREFIX, ServerRecord.KEY_PREFIX, StoreRecordCodec::decodeServer);
      var _ =
          querySettings(
              database, BY_PREFIX, OverrideRecord.KEY_PREFIX, StoreRecordCodec::decodeOverride);
      var _ = readLastOldEntry(database);
      for (var record : decoders.entrySet()) {
        var _ = querySettings(database, BY_KEY, record.getKey(), record.getValue());
      }
    }
  }

  /**
   * Takes the file lock that allows only one process per data directory, and writes the PID into
   * the lock file.
   */
  private static FileChannel lockDirectory(Path directory) throws StoreException {
    Path file = directory.resolve("mpp.lock");
    try {
      Files.createDirectories(directory);
      FileChannel channel = FileChannel.open(file, CREATE, READ, WRITE);
      if (channel.tryLock() == null) {
        channel.close();
        String owner = Files.readString(file).strip();
        throw directoryInUseError(
            directory, owner.isEmpty() ? "another process" : "process " + owner, null);
      }
      byte[] pid = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
      channel.truncate(0).write(ByteBuffer.wrap(pid), 0);
      return channel;
    } catch (OverlappingFileLockException e) {
      // Left open on purpose: with POSIX locks, closing it would drop the other holder's lock.
      throw directoryInUseError(directory, "this process", e);
    } catch (IOException e) {
      throw new StoreException(
          "the data directory %s is not usable (%s); correct its permissions, or set data-dir in mpp.yml"
              .formatted(directory, e),
          e);
    }
  }

  private static StoreException directoryInUseError(
      Path directory, String owner, @Nullable Throwable cause) {
    return new StoreException(
        "the data directory %s is in use by %s; stop that process, or give this one its own data-dir"
            .formatted(directory, owner),
        cause);
  }

  /**
   * A journal entry that has been assigned a sequence number and queued for writing.
   *
   * @param durable completes on commit, or exceptionally if the entry will never be written
   */
  public record PendingAppend(long sequence, CompletableFuture<Void> durable) {}

  /** Queues a journal entry. Entries are numbered and committed in call order. */
  public PendingAppend append(JournalEvent event) {
    return append(event.sanitized(), Batch::add);
  }

  /**
   * Queues a journal entry under the next sequence number, which is not consumed if the write is
   * rejected immediately.
   *
   * @param write adds the entry to a batch and returns its commit future
   */
  private synchronized PendingAppend append(
      JournalEvent event, BiFunction<Batch, JournalEntry, CompletableFuture<Void>> write) {
    long sequence = lastSequence + 1;
    var durable = writer.enqueue(batch -> write.apply(batch, new JournalEntry(sequence, event)));
    if (!durable.isCompletedExceptionally()) {
      lastSequence = sequence;
    }
    return new PendingAppend(sequence, durable);
  }

  /**
   * Deletes the oldest entries beyond the retention limits, and journals the deletion. Blocks until
   * the deletion is on disk.
   *
   * @return true if entries were deleted and another call may delete more
   */
  public boolean prune(JournalRetention retention, long wallMillis) throws StoreException {

    JournalRetention.PrunePlan plan = retention.planPruning(journal, wallMillis).orElse(null);
    if (plan != null) {
      await(
          append(plan.retentionEvent(), (batch, entry) -> batch.prune(plan.through(), entry))
              .durable());
    }
    return plan != null && plan.hasMore();
  }

  /**
   * Returns the sequence number of the last {@link #append}, committed or not; 0 for an empty
   * journal.
   */
  public synchronized long lastSequence() {
    return lastSequence;
  }

  /** Inserts or replaces a server's record. */
  public CompletableFuture<Void> save(ServerRecord server) {
    return put(
        ServerRecord.key(server.service(), server.pool(), server.address()),
        StoreRecordCodec.encode(server));
  }

  /**
   * Queues the deletion of the server's stored state. The future completes when the deletion is on
   * disk.
   */
  public CompletableFuture<Void> deleteServer(
      ServiceName service, String pool, ServerAddress server) {
    return delete(ServerRecord.key(service, pool, server));
  }

  /** Inserts or replaces a server's override. */
  public CompletableFuture<Void> save(OverrideRecord override) {
    return put(
        OverrideRecord.key(override.service(), override.server()),
        StoreRecordCodec.encode(override));
  }

  /** Deletes a server's override, if any. */
  public CompletableFuture<Void> deleteOverride(ServiceName service, ServerAddress server) {
    return delete(OverrideRecord.key(service, server));
  }

  /** Stores a text setting. The future completes when the value is on disk. */
  public CompletableFuture<Void> put(String key, String value) {
    return put(key, value.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Stores an encoded record. The future completes when the value is on disk.
   *
   * @param value must not be modified afterwards
   */
  public CompletableFuture<Void> put(String key, byte[] value) {
    return writer.enqueue(batch -> batch.add(key, Optional.of(value)));
  }

  /** Queues the deletion of the key. The future completes when the deletion is on disk. */
  public CompletableFuture<Void> delete(String key) {
    return writer.enqueue(batch -> batch.add(key, Optional.empty()));
  }

  /**
   * Increments a persistent counter, such as the process incarnation, and waits until it is on
   * disk. Must not be called concurrently for the same key.
   *
   * @return the new value; 1 for a new key
   */
  public long increment(String key) throws StoreException {
    long next = get(key).map(Long::parseLong).orElse(0L) + 1;
    await(put(key, Long.toString(next)));
    return next;
  }

  /** Returns a future that completes when all earlier writes are on disk. */
  public CompletableFuture<Void> flushAsync() {
    return writer.enqueue(Batch::newCommitFuture);
  }

  /** Waits until every write before this call is on disk. */
  public void flush() throws StoreException {
    await(flushAsync());
  }

  /** Returns the sequence number of the last journal entry on disk, or 0. Never blocks. */
  public long lastCommittedSequence() {
    return writer.lastCommittedSequence();
  }

  /**
   * Returns journal entries, oldest first.
   *
   * @param afterSequence exclusive lower bound; 0 reads from the beginning
   */
  public List<JournalEntry> readJournal(long afterSequence, int maxEntries) throws StoreException {
    return readJournal(JournalQuery.after(afterSequence, maxEntries));
  }

  /**
   * Returns the matching journal entries, oldest first. Entries of earlier releases lose any
   * application data, but stay unchanged in the file.
   */
  public List<JournalEntry> readJournal(JournalQuery query) throws StoreException {
    return journal.read(query).stream()
        .map(
            entry ->
                entry.sequence() > lastOldEntry
                    ? entry
                    : new JournalEntry(entry.sequence(), entry.event().redacted()))
        .toList();
  }

  /** Returns all server records, sorted by service, pool and address. */
  public List<ServerRecord> readServers() throws StoreException {
    return readByPrefix(ServerRecord.KEY_PREFIX, StoreRecordCodec::decodeServer);
  }

  /** Returns all stored overrides, including expired ones, sorted by service and address. */
  public List<OverrideRecord> readOverrides() throws StoreException {
    return readByPrefix(OverrideRecord.KEY_PREFIX, StoreRecordCodec::decodeOverride);
  }

  /** Returns the committed value of a text setting. */
  public Optional<String> get(String key) throws StoreException {
    return get(key, value -> new String(value, StandardCharsets.UTF_8));
  }

  /**
   * Returns the committed record with that key.
   *
   * @param decoder throws {@link IllegalArgumentException} if the record is damaged
   * @throws StoreException if the file cannot be read or the record is damaged
   */
  public <T> Optional<T> get(String key, Function<byte[], T> decoder) throws StoreException {
    return querySettings(reader, BY_KEY, key, decoder).stream().findFirst();
  }

  /** Commits pending writes and unlocks the data directory. */
  @Override
  public void close() throws StoreException {
    writer.close();

    try (directoryLock;
        reader) {
      // The reader and then the lock are closed even if this throws.
      writer.database.close();
    } catch (IOException e) {
      throw new StoreException("the lock of the data directory cannot be released", e);
    }
  }

  /** Returns the stored settings whose keys start with the prefix, in key order. */
  private <T> List<T> readByPrefix(String keyPrefix, Function<byte[], T> decoder)
      throws StoreException {
    return querySettings(reader, BY_PREFIX, keyPrefix, decoder);
  }

  /**
   * Decodes the stored settings that match the SQL condition.
   *
   * @param key the value bound to the condition's parameter
   */
  private static <T> List<T> querySettings(
      SqliteDatabase reader, String whereClause, String key, Function<byte[], T> decoder)
      throws StoreException {
    String sql = "SELECT key, value FROM setting WHERE " + whereClause;
    List<T> decoded = new ArrayList<>();
    for (Setting setting : reader.query(sql, Setting::read, key)) {
      try {
        decoded.add(decoder.apply(setting.value));
      } catch (IllegalArgumentException e) {
        String detail =
            "the record \"%s\" cannot be read: %s".formatted(setting.key, e.getMessage());
        throw reader.corruptionError(PlainText.sanitizeLine(detail), e);
      }
    }
    return decoded;
  }

  /** A row of the table {@code setting}. */
  private record Setting(String key, byte[] value) {
    static Setting read(ResultSet row) throws SQLException {
      return new Setting(
          SqliteDatabase.stringOrEmpty(row, 1),
          Objects.requireNonNullElse(row.getBytes(2), new byte[0]));
    }
  }

  private static void await(CompletableFuture<Void> write) throws StoreException {
    try {
      write.get();
    } catch (ExecutionException e) {
      throw new StoreException("not written: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StoreException("interrupted before the write was on disk", e);
    }
  }
}
