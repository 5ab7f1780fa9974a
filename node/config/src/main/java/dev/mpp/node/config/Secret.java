package dev.mpp.node.config;

import dev.mpp.access.LogSanitizer;
import dev.mpp.node.mysql.account.PasswordSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A secret read from a file, environment variable or command. It is re-read when its file changes
 * or a server rejects it; commands are re-run with exponential backoff. The cached value is kept
 * while the source is unreadable, so replacing a file is safe.
 *
 * <p>The value never appears in {@link #toString}, reports or logs. Thread-safe.
 */
public final class Secret implements PasswordSource {
  private static final Logger LOG = LoggerFactory.getLogger(Secret.class);
  private static final long INITIAL_BACKOFF_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long MAX_BACKOFF_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long REFRESH_INTERVAL_NANOS = Duration.ofMinutes(10).toNanos();

  /** The place from which a secret is read. */
  public interface Source {
    /** Reads the current value without caching. */
    String read() throws IOException;

    /**
     * Returns a token that changes with the value, or null if changes can only be detected by
     * reading.
     */
    default @Nullable Object version() throws IOException {
      return null;
    }

    /** Returns a warning about a newly read value that the configuration's check cannot give. */
    default Optional<String> findWarning(String value) {
      return Optional.empty();
    }

    /** Returns whether reading starts an external process. */
    default boolean runsCommand() {
      return false;
    }
  }

  private record Value(String text, @Nullable Object version) {}

  private final String origin;
  private final Source source;
  private final Optional<Secret> previous;
  private final LongSupplier nanoClock;

  /** Held while reading the source; guards the non-volatile mutable fields. */
  private final ReentrantLock readLock = new ReentrantLock();

  private volatile @Nullable Value value;
  private volatile @Nullable String lastReplacedValue;
  private volatile String problem = "";
  private long lastReadNanos;
  private long backoffNanos = INITIAL_BACKOFF_NANOS;

  /**
   * Creates a lazily read secret.
   *
   * @param origin describes the source, for example {@code file secrets/mpp}
   * @param previous supplies the value from before a rotation
   * @param nanoClock a monotonic clock
   */
  Secret(String origin, Source source, Optional<Secret> previous, LongSupplier nanoClock) {
    this.origin = origin;
    this.source = source;
    this.previous = previous;
    this.nanoClock = nanoClock;
  }

  public Secret(String origin, Source source) {
    this(origin, source, Optional.empty(), System::nanoTime);
  }

  /** Wraps a fixed value, for tests and embedded use. */
  public static Secret of(String value) {
    return new Secret("given", () -> value);
  }

  /** Returns a copy that also offers the previous secret during rotation. */
  public Secret withPrevious(Optional<Secret> previousSecret) {
    return new Secret(origin, source, previousSecret, nanoClock);
  }

  /**
   * Returns the value, re-reading it if its file changed. May block for up to 5 seconds on a
   * command.
   *
   * @throws IOException if no value was ever read and reading fails; the message never contains the
   *     value
   */
  public String reveal() throws IOException {
    Value cached = value;
    if (cached == null) {
      readLock.lock();
    } else if (!readLock.tryLock()) {
      return cached.text();
    }
    try {
      cached = value;
      if (cached == null) {
        return readAndCache();
      }
      if (hasSourceChanged(cached)) {
        boolean unused = tryRefresh();
      }
      Value current = value;
      return current == null ? cached.text() : current.text();
    } finally {
      readLock.unlock();
    }
  }

  /** Like {@link #reveal}, but throws an unchecked exception, for database logins. */
  @Override
  public String get() {
    try {
      return reveal();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the value before the last change seen by this process, followed by the configured
   * previous value.
   */
  @Override
  public List<String> previousPasswords() {
    List<String> candidates = new ArrayList<>(Stream.ofNullable(lastReplacedValue).toList());
    try {
      if (previous.isPresent()) {
        candidates.add(previous.get().reveal());
      }
    } catch (IOException e) {
      // The previous password's file exists only during a rotation.
    }
    return candidates;
  }

  /**
   * Re-reads the source after a rejection, subject to backoff for commands.
   *
   * @return whether {@link #reveal} now returns a different value
   */
  @Override
  public boolean refreshAfterRejection(String text) {
    readLock.lock();
    try {
      Value cached = value;
      if (cached != null && !cached.text().equals(text)) {
        return true;
      }
      if (source.runsCommand() && nanoClock.getAsLong() - lastReadNanos < backoffNanos) {
        return false;
      }
      boolean valueChanged = tryRefresh();
      backoffNanos =
          valueChanged ? INITIAL_BACKOFF_NANOS : Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
      return valueChanged;
    } finally {
      readLock.unlock();
    }
  }

  /**
   * Re-reads the source if it changed or failed, or every ten minutes if changes cannot be
   * detected.
   *
   * @return why the source is unreadable, or an empty string
   */
  @Override
  public String refreshAndGetProblem() {
    readLock.lock();
    try {
      Value cached = value;
      if (cached == null
          || !problem.isEmpty()
          || hasSourceChanged(cached)
          || (cached.version() == null
              && nanoClock.getAsLong() - lastReadNanos >= REFRESH_INTERVAL_NANOS)) {
        boolean unused = tryRefresh();
      }
      return problem;
    } finally {
      readLock.unlock();
    }
  }

  /**
   * Reads the source now, as a restarted process would. May block for up to 5 seconds on a command.
   *
   * @throws IOException if the source is unreadable; the message never contains the value
   */
  public String reread() throws IOException {
    readLock.lock();
    try {
      var _ = tryRefresh();
      if (!problem.isEmpty()) {
        throw new IOException(problem);
      }
      return reveal();
    } finally {
      readLock.unlock();
    }
  }

  /** Returns the source file, or empty for other sources. */
  public Optional<Path> file() {
    return source instanceof SecretSource.FileSource in ? Optional.of(in.path()) : Optional.empty();
  }

  @Override
  public String describeOrigin() {
    return origin;
  }

  /**
   * Returns whether the source's version differs from the cached one or cannot be read. False for a
   * source without versions.
   */
  private boolean hasSourceChanged(Value cached) {
    Object version = cached.version();
    try {
      return version != null && !version.equals(source.version());
    } catch (IOException e) {
      return true; // The following read will report the error.
    }
  }

  /**
   * Re-reads the source and returns whether the value changed. Keeps the cached value on failure.
   */
  private boolean tryRefresh() {
    Value before = value;
    try {
      String current = readAndCache();
      if (before == null || current.equals(before.text())) {
        return before == null;
      }
      lastReplacedValue = before.text();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Reads, caches and returns the secret, and registers it for redaction in logs. A read failure is
   * recorded and rethrown.
   */
  private String readAndCache() throws IOException {
    lastReadNanos = nanoClock.getAsLong();
    try {
      // Read the version first, so that a concurrent change is detected next time.
      Object version = source.version();
      String text = source.read();
      LogSanitizer.registerSecret(this, text);
      Value before = value;
      if (before == null || !before.text().equals(text)) {
        source.findWarning(text).ifPresent(LOG::warn);
      }
      value = new Value(text, version);
      problem = "";
      return text;
    } catch (IOException e) {
      problem = "the password cannot be read from " + origin + ": " + e.getMessage();
      throw e;
    }
  }

  @Override
  public String toString() {
    return "(secret from " + origin + ")";
  }
}
