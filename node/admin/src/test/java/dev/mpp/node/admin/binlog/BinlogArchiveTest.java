package dev.mpp.node.admin.binlog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.DiskReserve;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BinlogArchiveTest {
  private final Instant now = Instant.now();
  @TempDir private Path dataDir;

  private BinlogArchive archive() {
    return BinlogArchive.inDataDirectory(dataDir);
  }

  @Test
  void refusesFilesThatFitOnlyIntoTheReserve() throws Exception {
    var disk = Files.getFileStore(dataDir);
    long bytes = disk.getUsableSpace() - DiskReserve.reserveBytes(disk.getTotalSpace()) / 2;
    IOException refusal = assertThrows(IOException.class, () -> archive().create("a", bytes, now));
    assertTrue(refusal.getMessage().contains("has no room"), refusal::getMessage);
    assertEquals(0, archive().root().toFile().list().length);
  }

  @Test
  void reserveGrowsWithTheDisk() {
    assertEquals(50L << 20, DiskReserve.reserveBytes(100L << 20));
    assertEquals(512L << 20, DiskReserve.reserveBytes(2L << 30));
    assertEquals(2L << 30, DiskReserve.reserveBytes(20L << 30));
    assertEquals(10L << 30, DiskReserve.reserveBytes(2_000L << 30));
  }

  @Test
  void deletesEachFileWhenItsRetentionEnds() throws Exception {
    Path expiring;
    try (var writer = archive().create("a", 0, now)) {
      for (int day = 1; day <= 2; day++) {
        writer.createFile("binlog." + day).close();
        writer.expireAt("binlog." + day, now.plus(Duration.ofDays(day)));
      }
      expiring = writer.commit("expires");
    }
    Path unlimited;
    try (var writer = archive().create("b", 0, now)) {
      writer.createFile("binlog.1").close();
      unlimited = writer.commit("never expires");
    }
    archive().deleteExpired(now.plus(Duration.ofHours(36)));
    assertFalse(Files.exists(expiring.resolve("binlog.1")));
    assertTrue(Files.exists(expiring.resolve("binlog.2")));
    archive().deleteExpired(now.plus(Duration.ofDays(1000)));
    assertFalse(Files.exists(expiring));
    assertTrue(Files.exists(unlimited.resolve("binlog.1")));
  }

  @Test
  void interruptedAttemptIsNoArchiveAndIsDeletedLater() throws Exception {
    archive().create("a", 0, now).createFile("binlog.1").close();
    assertEquals(Optional.empty(), archive().find("a"));
    archive().deleteExpired(now);
    assertEquals(1, archive().root().toFile().list().length, "it may still be written");
    archive().deleteExpired(now.plus(Duration.ofHours(2)));
    assertEquals(0, archive().root().toFile().list().length);
  }
}
