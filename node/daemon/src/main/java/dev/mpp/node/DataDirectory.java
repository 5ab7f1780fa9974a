package dev.mpp.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The layout and format version of a node's {@code data-dir}, in every mode. Stateless.
 *
 * <p>The file {@code format} is written before any other data. MPP converts nothing, and must not
 * mistake data in another format for an empty directory: with {@code --bootstrap}, the node would
 * forget its votes and epochs.
 */
public final class DataDirectory {
  /** Increase when this version cannot use the files that the previous version wrote. */
  public static final int FORMAT = 2;

  private static final String FORMAT_FILE = "format";
  private static final String LEASE_STORE = "lease-store";

  /** Without a format file, these names identify a directory from before format 1. */
  private static final List<String> DATA_NAMES = List.of("mpp.db", "ledger", LEASE_STORE);

  private DataDirectory() {}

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
   * Accepts a directory that has the current format or no data. Changes nothing.
   *
   * @throws LeaseStoreStartException with the remedy otherwise
   */
  static void requireCurrentFormat(Path dataDir) {
    int found = readFormat(dataDir);
    if (found == FORMAT) {
      return;
    }
    throw new LeaseStoreStartException(
        ("the data directory %s was written by %s version of MPP (format %d; this version reads"
                + " format %d) and was not changed. Run that version again, or start all sites with"
                + " empty data directories: see \"Incompatible data directory\" in"
                + " docs/how-to/upgrade.md")
            .formatted(dataDir, found < FORMAT ? "an older" : "a newer", found, FORMAT));
  }

  private static int readFormat(Path dataDir) {
    Path file = dataDir.resolve(FORMAT_FILE);
    if (!Files.exists(file)) {
      return DATA_NAMES.stream().map(dataDir::resolve).anyMatch(Files::exists) ? 0 : FORMAT;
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
