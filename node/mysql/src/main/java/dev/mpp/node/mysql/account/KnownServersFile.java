package dev.mpp.node.mysql.account;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.mysqlguard.Fingerprint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;

/**
 * Stores pinned certificates in a text file, one per line as {@code HOST:PORT FINGERPRINT} followed
 * by an optional note. All sites can use the same file. It is read on every login, so changes take
 * effect without a restart.
 */
public record KnownServersFile(Path path) implements KnownServers {
  private static final String HEADER =
      "# Certificates of the MySQL servers that MPP may send a password to:"
          + " HOST:PORT, SHA-256 fingerprint. Written by mpp mysql trust. Use the same"
          + " file at every site.";

  private record Entry(ServerAddress address, String fingerprint, String text) {}

  @Override
  public Set<String> fingerprintsOf(ServerAddress address) {
    Set<String> fingerprints = new LinkedHashSet<>();
    try {
      for (Entry entry : readEntries()) {
        if (entry.address().equals(address)) {
          fingerprints.add(entry.fingerprint());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return fingerprints;
  }

  /**
   * Pins a certificate. The file is replaced atomically and other lines are preserved.
   *
   * @param note a description of the server for human readers; may be empty
   * @param replaceExisting whether to remove the server's other certificates
   * @throws IOException if the file cannot be read or written; the file is then unchanged
   */
  public void trust(ServerAddress address, String fingerprint, String note, boolean replaceExisting)
      throws IOException {
    List<String> fileLines = new ArrayList<>();
    if (Files.exists(path)) {
      Set<String> replacedLines = new LinkedHashSet<>();
      for (Entry entry : readEntries()) {
        if (entry.address().equals(address)
            && (replaceExisting || entry.fingerprint().equals(fingerprint))) {
          replacedLines.add(entry.text());
        }
      }
      Files.readAllLines(path).stream()
          .filter(line -> !replacedLines.contains(line))
          .forEach(fileLines::add);
    } else {
      fileLines.add(HEADER);
    }
    fileLines.add(address + " " + fingerprint + (note.isEmpty() ? "" : " " + note));
    Path target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
    Path tempFile = Files.createTempFile(target.getParent(), ".known-servers-", "");
    try {
      Files.write(tempFile, fileLines, StandardOpenOption.SYNC);
      // The file holds no secrets, and MPP runs as a different user than the one who writes it.
      Files.setPosixFilePermissions(tempFile, PosixFilePermissions.fromString("rw-r--r--"));
      Path unused = Files.move(tempFile, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(tempFile);
    }
  }

  // The exceptions have no cause because users are shown only the root cause's message.
  private List<Entry> readEntries() throws IOException {
    List<String> fileLines;
    try {
      fileLines = Files.readAllLines(path);
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException e) {
      throw new IOException(path + " cannot be read: " + e);
    }
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < fileLines.size(); i++) {
      String text = fileLines.get(i);
      if (!text.isBlank() && !text.strip().startsWith("#")) {
        entries.add(parseEntry(text, i + 1));
      }
    }
    return entries;
  }

  /** Parses a line that starts with {@code HOST:PORT} and a SHA-256 fingerprint. */
  private Entry parseEntry(String text, int lineNumber) throws IOException {
    String[] fields = text.strip().split("\\s+");
    try {
      return new Entry(
          ServerAddress.parse(fields[0]),
          Fingerprint.parse(fields.length < 2 ? "" : fields[1]).orElseThrow(),
          text);
    } catch (IllegalArgumentException | NoSuchElementException e) {
      throw new IOException(
          path + ":" + lineNumber + " is not HOST:PORT and a SHA-256 fingerprint of 64 digits");
    }
  }
}
