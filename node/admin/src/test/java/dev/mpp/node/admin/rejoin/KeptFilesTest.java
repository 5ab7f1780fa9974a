package dev.mpp.node.admin.rejoin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.check.Finding;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.admin.binlog.BinlogArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeptFilesTest {
  private final Instant now = Instant.now();

  @TempDir private Path dataDir;

  @Test
  void listsExportsAndOnlyArchivesWithoutRetention() throws Exception {
    assertEquals(List.of(), describe());
    Path export = createExport("a.sql", Duration.ofDays(40));
    Files.write(export.resolveSibling("a.sql.binlog"), new byte[3 << 20]);
    var archive = BinlogArchive.inDataDirectory(dataDir);
    Path kept;
    try (var unlimited = archive.create("a", 0, now);
        var expiring = archive.create("b", 0, now);
        var unfinished = archive.create("c", 0, now)) {
      for (var writer : List.of(unlimited, expiring, unfinished)) {
        writer.createFile("binlog.1").close();
      }
      expiring.expireAt("binlog.1", now.plus(Duration.ofDays(30)));
      expiring.commit("expires");
      kept = unlimited.commit("never expires");

      assertEquals(
          List.of(
              "rome keeps errant transactions in " + export + " (40 days old, 4 MB)",
              "rome keeps binary logs in " + kept + " (less than 2 h old, 1 kB)"),
          describe());
    }
  }

  @Test
  void summarizesAllButTheOldestFiles() throws Exception {
    for (int i = 0; i < 13; i++) {
      createExport(i + ".sql", Duration.ofDays(i));
    }
    assertEquals(11, describe().size());
    assertEquals("rome keeps 3 newer exports or archives (3 kB)", describe().getLast());
  }

  private Path createExport(String name, Duration age) throws IOException {
    Path file = Files.createDirectories(new KeptFiles(dataDir).exportDirectory()).resolve(name);
    Files.write(file, new byte[1024]);
    return Files.setLastModifiedTime(file, FileTime.from(now.minus(age)));
  }

  private List<String> describe() {
    return new KeptFiles(dataDir)
        .describe(new SiteId("rome"), now).stream().map(Finding::description).toList();
  }
}
