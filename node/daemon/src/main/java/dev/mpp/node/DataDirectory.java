package dev.mpp.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.node.config.MppConfig;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.node.loop.ServerStatePersistence;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The layout and format version of a node's {@code data-dir}, in every mode. Stateless.
 *
 * <p>The file {@code format} is written before any other data. MPP must not mistake data in another
 * format for an empty directory: with {@code --bootstrap}, the node would forget its votes and
 * epochs.
 */
public final class DataDirectory {
  /** Covers the layout, and the files that have no format number of their own. */
  public static final int FORMAT = 2;

  private static final String FORMAT_FILE = "format";
  private static final String LEASE_STORE = "lease-store";

  /** The files that a node opens for writing. It only reads, creates or replaces the others. */
  private static final Pattern WRITTEN_IN_PLACE =
      Pattern.compile("mpp\\.db(-wal|-shm)?|(mpp|in_use)\\.lock|log_inprogress_\\d+");

  private DataDirectory() {}

  /** Returns whether a node has run with this directory. */
  public static boolean hasData(Path dataDir) {
    return Files.exists(dataDir.resolve(FORMAT_FILE));
  }

  static Path leaseStore(Path dataDir) {
    return dataDir.resolve(LEASE_STORE);
  }

  /**
   * Checks the format, and creates the directory and its format file if there is no data yet.
   *
   * @throws LeaseStoreStartException if the directory has another format or is not usable
   */
  static void prepare(Path dataDir) {
    requireCurrentFormat(dataDir);
    Path file = dataDir.resolve(FORMAT_FILE);
    if (Files.exists(file)) {
      return;
    }
    try {
      Path temporary = Files.createDirectories(dataDir).resolve(FORMAT_FILE + ".tmp");
      RaftStorageDirectory.writeAndSync(temporary, (FORMAT + "\n").getBytes(UTF_8));
      RaftStorageDirectory.renameAndSync(temporary, file);
    } catch (IOException e) {
      throw unusable(dataDir, e);
    }
  }

  /**
   * Accepts a directory whose data the node can open, and a directory without data. Takes no lock
   * and changes nothing, so another node may be using the directory.
   *
   * @param readJournal whether to also read the whole journal, which can take seconds
   * @throws LeaseStoreStartException if the directory or the lease store is not usable
   * @throws StoreException if {@code mpp.db} is not usable
   */
  static void verify(MppConfig config, boolean readJournal) throws StoreException {
    requireAccess(config.dataDir());
    requireCurrentFormat(config.dataDir());
    PeerWiring.verifyLeaseStore(config);
    NodeStore.verify(config.dataDir(), ServerStatePersistence.recordDecoders(config), readJournal);
  }

  /** Requires the permissions that a node needs for its existing files. */
  private static void requireAccess(Path dataDir) {
    if (!Files.exists(dataDir)) {
      return;
    }
    try {
      if (!Files.isDirectory(dataDir)) {
        throw new NotDirectoryException(dataDir.toString());
      }
      requireAccess(dataDir, entry -> entry.equals(leaseStore(dataDir)));
    } catch (IOException e) {
      throw unusable(dataDir, e);
    }
  }

  private static void requireAccess(Path directory, Predicate<Path> isUsed) throws IOException {
    requireWritable(directory);
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        if (WRITTEN_IN_PLACE.matcher(entry.getFileName().toString()).matches()) {
          requireWritable(entry);
        } else if (isUsed.test(entry) && Files.isDirectory(entry)) {
          requireAccess(entry, _ -> true);
        }
      }
    } catch (NoSuchFileException e) {
      // The running node has removed a temporary directory.
    }
  }

  private static void requireWritable(Path path) throws AccessDeniedException {
    if (!Files.isWritable(path) && Files.exists(path)) {
      throw new AccessDeniedException(
          path.toString(),
          null,
          "the user " + System.getProperty("user.name") + " cannot write it");
    }
  }

  private static void requireCurrentFormat(Path dataDir) {
    int found = readFormat(dataDir);
    String formats = "format %d; this version reads format %d".formatted(found, FORMAT);
    if (found > FORMAT) {
      throw LeaseStoreStartException.writtenByNewerVersion(dataDir, formats);
    }
    if (found < FORMAT) {
      throw new LeaseStoreStartException(
          "the data directory %s was not written by any release of MPP (%s) and was not changed"
              .formatted(dataDir, formats));
    }
  }

  private static int readFormat(Path dataDir) {
    Path file = dataDir.resolve(FORMAT_FILE);
    if (!Files.exists(file)) {
      if (Stream.of("mpp.db", LEASE_STORE).map(dataDir::resolve).anyMatch(Files::exists)) {
        throw new LeaseStoreStartException(
            ("%s contains data, but %s is missing: the file was deleted or the directory was only"
                    + " partly copied. Copy the file from a node that runs the same version")
                .formatted(dataDir, file));
      }
      return FORMAT;
    }
    try {
      return Integer.parseInt(new String(Files.readAllBytes(file), UTF_8).strip());
    } catch (NumberFormatException e) {
      throw new LeaseStoreStartException(
          file
              + " is damaged: it must contain a format number. See docs/runbooks/nodes.md#node-data-lost",
          e);
    } catch (IOException e) {
      throw unusable(dataDir, e);
    }
  }

  private static LeaseStoreStartException unusable(Path dataDir, IOException cause) {
    return new LeaseStoreStartException(
        "the data directory %s is not usable (%s); correct its permissions, or set data-dir in mpp.yml"
            .formatted(dataDir, cause),
        cause);
  }
}
