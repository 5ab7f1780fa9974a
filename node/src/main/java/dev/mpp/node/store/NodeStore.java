package dev.mpp.node.store;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.journal.JournalReport;
import dev.mpp.core.journal.Testimony;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * What one node remembers of itself: the last condition of its MySQL servers, its journal and a few
 * values, in one SQLite file ({@code mpp.db}). It holds no role: who is ACTIVE is in the ledger.
 *
 * <p>Writes return at once and are committed in order by one thread, several at a time; their
 * futures complete when they are on disk, and a {@code kill -9} afterwards loses none of them.
 * Reads see what is committed; they block for a disk read and belong on any thread but the loop's.
 */
public final class NodeStore implements AutoCloseable {
  static final String FILE = "mpp.db";
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** Closing it releases the lock; the kernel does however the process ends. */
  private final FileChannel directoryLock;

  private final Database database;
  private final Writer writer;

  private final Optional<String> tampering;
  private long lastSequence;

  /**
   * Where a journal goes on after the start. It goes on behind whatever is missing: a cut-off end
   * stays visible as a hole.
   *
   * @param lastSequence the next entry has the one after it
   * @param chainTo what the next entry is chained to
   * @param tampering one sentence, when the file does not end where MPP had ended it
   */
  private record JournalEnd(long lastSequence, JournalHead chainTo, Optional<String> tampering) {

    static JournalEnd read(Connection connection) throws SQLException {
      List<JournalEntry> newest =
          JournalRows.read(connection, new JournalQuery(0, 0, "", "", 1, true));
      long last = newest.isEmpty() ? 0 : newest.getFirst().sequence();
      Optional<ChainMarks> marks = ChainMarks.read(connection);
      if (marks.isEmpty()) {
        return new JournalEnd(
            last,
            JournalHead.START,
            Optional.of("where the chain of the journal ends is not written any more"));
      }
      JournalHead head = marks.get().head();
      if (last < head.sequence()) {
        return new JournalEnd(
            head.sequence(),
            head,
            Optional.of(
                "the journal ends with #%d, MPP had ended it with #%d"
                    .formatted(last, head.sequence())));
      }
      boolean same =
          last == head.sequence()
              && (newest.isEmpty() || newest.getFirst().hash().equals(head.hash()));
      return new JournalEnd(
          last,
          head,
          same
              ? Optional.empty()
              : Optional.of(
                  last > head.sequence()
                      ? "the journal has entries up to #%d, MPP had ended it with #%d"
                          .formatted(last, head.sequence())
                      : "the last entry of the journal, #%d, was changed".formatted(last)));
    }
  }

  private NodeStore(FileChannel directoryLock, Database database, Writer writer, JournalEnd end) {
    this.directoryLock = directoryLock;
    this.database = database;
    this.writer = writer;
    this.lastSequence = end.lastSequence();
    this.tampering = end.tampering();
  }

  /**
   * Opens the store of a data directory and creates both if necessary.
   *
   * @throws StoreException if another process uses the directory, or the file is damaged, of a
   *     newer version or not writable; nothing was changed then
   */
  public static NodeStore open(Path directory, StoreListener listener) throws StoreException {
    return open(directory, listener, RETRY);
  }

  static NodeStore open(Path directory, StoreListener listener, Duration retry)
      throws StoreException {
    FileChannel lock = lock(directory);
    try {
      Database database = Database.open(directory.resolve(FILE));
      JournalEnd end = end(database);
      NodeStore store =
          new NodeStore(lock, database, new Writer(database, listener, retry, end.chainTo()), end);
      store.writer.start();
      return store;
    } catch (StoreException e) {
      try {
        lock.close();
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  private static JournalEnd end(Database database) throws StoreException {
    try {
      return database.read(JournalEnd::read);
    } catch (StoreException e) {
      database.close();
      throw e;
    }
  }

  /** One process per data directory. */
  private static FileChannel lock(Path directory) throws StoreException {
    try {
      Files.createDirectories(directory);
      return taken(directory);
    } catch (IOException e) {
      throw new StoreException(
          "the data directory " + directory + " is not usable (" + e + "); check its permissions",
          e);
    }
  }

  private static FileChannel taken(Path directory) throws IOException, StoreException {
    Path file = directory.resolve("mpp.lock");
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    @Nullable FileLock lock;
    try {
      lock = channel.tryLock();
    } catch (OverlappingFileLockException e) {
      // Left open on purpose: with POSIX locks, closing it would drop the other holder's lock.
      throw refusal(directory, "this process", e);
    }
    if (lock == null) {
      channel.close();
      String owner = Files.readString(file).strip();
      throw refusal(directory, owner.isEmpty() ? "another process" : "process " + owner, null);
    }
    byte[] pid = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
    channel.truncate(0);
    channel.write(ByteBuffer.wrap(pid), 0);
    return channel;
  }

  private static StoreException refusal(Path directory, String owner, @Nullable Throwable cause) {
    return new StoreException(
        "the data directory %s is in use by %s; stop that process, or give this one its own data-dir"
            .formatted(directory, owner),
        cause);
  }

  /**
   * An entry that has its sequence and is on its way to the disk.
   *
   * @param durable completes when it is committed; exceptionally if it never will be
   */
  public record Appended(long sequence, CompletableFuture<Void> durable) {}

  /** Appends to the journal. The order of calls is the order of sequences and of commits. */
  public Appended append(JournalEvent event) {
    return append(event.plain(), Batch::add);
  }

  private synchronized Appended append(
      JournalEvent event, BiFunction<Batch, JournalEntry, CompletableFuture<Void>> write) {
    long sequence = lastSequence + 1;
    var durable = writer.add(batch -> write.apply(batch, new JournalEntry(sequence, event)));
    if (!durable.isCompletedExceptionally()) {
      lastSequence = sequence;
    }
    return new Appended(sequence, durable);
  }

  /**
   * Removes the oldest entries if they are too old or too many, and says so in the journal, whose
   * chain stays verifiable. Blocks while it checks them.
   *
   * @return whether some were removed and there may be more
   */
  public boolean prune(Retention retention, long wallMillis) throws StoreException {
    Optional<Retention.Cut> cut = database.read(c -> retention.cut(c, wallMillis));
    if (cut.isEmpty()) {
      return false;
    }
    Retention.Cut c = cut.get();
    JournalEvent saying =
        c.event(wallMillis, JournalCheck.oldest(c.base(), c.last(), this::journal));
    await(append(saying, (batch, entry) -> batch.remove(c.last(), entry)).durable());
    return c.more();
  }

  /** Sequence of the last {@link #append}, committed or not; 0 for an empty journal. */
  public synchronized long lastSequence() {
    return lastSequence;
  }

  /** Replaces the record of a node. */
  public CompletableFuture<Void> save(NodeRecord node) {
    return put(NodeRecord.key(node.service(), node.pool(), node.address()), node.text());
  }

  /** Forgets a node. */
  public CompletableFuture<Void> forgetNode(ServiceName service, String pool, NodeAddress node) {
    return forget(NodeRecord.key(service, pool, node));
  }

  /** Replaces the override of a node. */
  public CompletableFuture<Void> save(OverrideRecord override) {
    return put(OverrideRecord.key(override.service(), override.node()), override.text());
  }

  /** Forgets the override of a node; harmless without one. */
  public CompletableFuture<Void> forgetOverride(ServiceName service, NodeAddress node) {
    return forget(OverrideRecord.key(service, node));
  }

  /** Sets a value. */
  public CompletableFuture<Void> put(String key, String value) {
    return writer.add(batch -> batch.add(key, Optional.of(value)));
  }

  private CompletableFuture<Void> forget(String key) {
    return writer.add(batch -> batch.add(key, Optional.empty()));
  }

  /**
   * Counts up and waits until the new count is on disk: the number of this start of the process,
   * for example. Not for concurrent use with one key.
   *
   * @return 1 for a new key
   */
  public long increment(String key) throws StoreException {
    long next = get(key).map(Long::parseLong).orElse(0L) + 1;
    await(put(key, Long.toString(next)));
    return next;
  }

  /** Completes when every write before this call is on disk. */
  public CompletableFuture<Void> written() {
    return writer.add(Batch::ticket);
  }

  /** Waits until every write before this call is on disk. */
  public void flush() throws StoreException {
    await(written());
  }

  /** The end of the journal on disk. */
  public JournalHead head() {
    return writer.head();
  }

  /** One sentence when the journal did not end, at the start, where MPP had ended it. */
  public Optional<String> tampering() {
    return tampering;
  }

  /**
   * Journal entries after {@code since}, oldest first.
   *
   * @param since sequence of the last entry that is known; 0 for the beginning
   * @param max at most so many
   */
  public List<JournalEntry> journal(long since, int max) throws StoreException {
    return journal(JournalQuery.after(since, max));
  }

  /** The journal entries that are asked for, oldest first. */
  public List<JournalEntry> journal(JournalQuery q) throws StoreException {
    return database.read(c -> JournalRows.read(c, q));
  }

  /**
   * Checks the whole journal on disk: tens of thousands of entries a second. Blocks, and holds
   * nobody up.
   *
   * @param testimonies what others saw of it
   */
  public JournalReport verify(List<Testimony> testimonies) throws StoreException {
    List<Testimony> all = new ArrayList<>(testimonies);
    all.add(new Testimony("this process wrote", writer.head()));
    return steady(database, all);
  }

  /**
   * Checks the journal of a file without changing anything; a node may be using it.
   *
   * @throws StoreException if it cannot be read, or is no store of this version
   */
  public static JournalReport verify(Path file, List<Testimony> testimonies) throws StoreException {
    if (!Files.isRegularFile(file)) {
      throw new StoreException("there is no file " + file, null);
    }
    try (Database database = Database.readOnly(file)) {
      long version = database.read(Schema::version);
      if (version != Schema.VERSION) {
        throw Schema.refused(file, version);
      }
      return steady(database, testimonies);
    }
  }

  /** Again when the oldest entries were removed for their age while they were read. */
  private static JournalReport steady(Database database, List<Testimony> testimonies)
      throws StoreException {
    JournalCheck.Pages pages =
        (after, max) -> database.read(c -> JournalRows.read(c, JournalQuery.after(after, max)));
    Optional<ChainMarks> now = database.read(ChainMarks::read);
    while (true) {
      JournalReport report = JournalCheck.run(now, testimonies, pages);
      Optional<ChainMarks> after = database.read(ChainMarks::read);
      if (after.map(ChainMarks::base).equals(now.map(ChainMarks::base))) {
        return report;
      }
      now = after;
    }
  }

  /** Every node record, by service, pool and address. */
  public List<NodeRecord> nodes() throws StoreException {
    return kept(NodeRecord.KIND, NodeRecord::parse);
  }

  /** Every override that is kept, by service and address, whether its time is over or not. */
  public List<OverrideRecord> overrides() throws StoreException {
    return kept(OverrideRecord.KIND, OverrideRecord::parse);
  }

  /** A committed value. */
  public Optional<String> get(String key) throws StoreException {
    return query("key = ?", key, (name, value) -> value).stream().findFirst();
  }

  /** Commits what is left and gives the directory back. */
  @Override
  public void close() throws StoreException {
    writer.close();
    try (directoryLock;
        database) {
      // Both close, in reverse order, whatever the other does.
    } catch (IOException e) {
      throw new StoreException("the lock of the data directory cannot be released", e);
    }
  }

  Database database() {
    return database;
  }

  private <T> List<T> kept(String kind, BiFunction<String, String, T> row) throws StoreException {
    return query("substr(key, 1, length(?1)) = ?1 ORDER BY key", kind, row);
  }

  private <T> List<T> query(String which, String key, BiFunction<String, String, T> parse)
      throws StoreException {
    String sql = "SELECT key, value FROM setting WHERE " + which;
    Database.Reading<ResultSet, T> row = r -> parse.apply(Database.text(r, 1), Database.text(r, 2));
    try {
      return database.read(c -> Database.rows(c, sql, row, key));
    } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
      throw database.translate(new SQLException("a row is damaged: " + e.getMessage(), e));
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
