package dev.mpp.cli.router;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * A router's verdict on one version of its file. The router saves it in the data directory, where
 * {@code mpp router install} waits for it.
 *
 * @param checksum identifies the file's text
 * @param problems why the router has refused the file; empty if the file is in use
 */
record ReloadResult(String checksum, String problems) {
  private static final String FILE_NAME = "last-reload";
  private static final int MAX_BYTES = 64 << 10;

  static String checksumOf(String text) {
    CRC32 checksum = new CRC32();
    checksum.update(text.getBytes(UTF_8));
    return Long.toHexString(checksum.getValue());
  }

  static Path locate(Path dataDirectory) {
    return dataDirectory.resolve(FILE_NAME);
  }

  /** Follows no link, because root reads this file from the router's own directory. */
  static Optional<ReloadResult> read(Path dataDirectory) throws IOException {
    try (InputStream in = Files.newInputStream(locate(dataDirectory), LinkOption.NOFOLLOW_LINKS)) {
      String[] parts = new String(in.readNBytes(MAX_BYTES), UTF_8).split("\n", 2);
      return Optional.of(new ReloadResult(parts[0], parts.length > 1 ? parts[1] : ""));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  boolean isAccepted() {
    return problems.isEmpty();
  }

  void save(Path dataDirectory) throws IOException {
    Path partial = Files.createDirectories(dataDirectory).resolve(FILE_NAME + ".part");
    Files.writeString(partial, checksum + "\n" + problems);
    Files.move(partial, locate(dataDirectory), StandardCopyOption.ATOMIC_MOVE);
  }
}
