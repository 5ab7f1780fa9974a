package dev.mpp.node.admin.binlog;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes and reads the binary log archive of a frozen data directory. MPP never interprets an
 * archived file, so the files contain only their names.
 */
public final class FrozenArchive {
  private static final String NAME = "127.0.135.1-19306-rejoin";

  private FrozenArchive() {}

  public static void write(Path dataDir) throws IOException {
    BinlogArchive archive = BinlogArchive.inDataDirectory(dataDir);
    try (var writer = archive.create(NAME, 0, Instant.parse("2025-01-01T00:00:00Z"))) {
      addFile(writer, "binlog.000001", Instant.parse("2200-01-01T00:00:00Z"));
      addFile(writer, "binlog.000002", Instant.parse("2300-01-01T00:00:00Z"));
      writer.commit("Binary logs of a test server.");
    }
  }

  /** Lists the files before and after the first of them has expired. Deletes that file. */
  public static List<String> describe(Path dataDir) throws IOException {
    BinlogArchive archive = BinlogArchive.inDataDirectory(dataDir);
    List<String> lines = new ArrayList<>();
    for (String time : List.of("2150-01-01T00:00:00Z", "2250-01-01T00:00:00Z")) {
      archive.deleteExpired(Instant.parse(time));
      for (Path directory : archive.find(NAME).stream().toList()) {
        try (Stream<Path> files = Files.list(directory)) {
          for (Path file : files.sorted().toList()) {
            lines.add(
                "archive at %s: %s, %d bytes"
                    .formatted(time, dataDir.relativize(file), Files.size(file)));
          }
        }
      }
    }
    return lines;
  }

  private static void addFile(BinlogArchive.Writer writer, String name, Instant expiry)
      throws IOException {
    try (OutputStream file = writer.createFile(name)) {
      file.write(name.getBytes(UTF_8));
    }
    writer.expireAt(name, expiry);
  }
}
