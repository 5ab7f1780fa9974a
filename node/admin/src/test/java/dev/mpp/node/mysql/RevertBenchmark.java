package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.revert.RevertLimits;
import dev.mpp.node.mysql.sql.Rows;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Measures the export and the revert of large errant transactions. */
@Tag("benchmark")
abstract class RevertBenchmark extends RevertTestBase {
  /** Each row is logged four times, with a little more than 500 bytes. */
  private static final int ROWS_PER_MEGABYTE = 504;

  private static final String INSERT =
      "INSERT INTO t SELECT a.i * 1000 + b.i + %d, a.i, '2026-01-02 03:04:05', b.i / 100,"
          + " LEFT(REPEAT(SHA2(a.i * 1000 + b.i, 256), 8), 500)"
          + " FROM thousand a STRAIGHT_JOIN thousand b WHERE a.i < %d ORDER BY a.i, b.i";

  /** Restores the factory sizes, which other tests reduce. */
  @Override
  String[] serverOptions() {
    return new String[] {
      "--innodb-buffer-pool-size=128M",
      "--innodb-log-buffer-size=16M",
      byFlavor("--innodb-log-file-size=96M", "--innodb-redo-log-capacity=100M")
    };
  }

  /** {@code -Drevert.megabytes} has the sizes, separated by commas. */
  static Stream<Integer> sizes() {
    return Stream.of(System.getProperty("revert.megabytes", "10,100,1024").split(","))
        .map(Integer::valueOf);
  }

  @ParameterizedTest
  @MethodSource("sizes")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void revertsUpdateDeleteAndImport(int megabytes) throws Exception {
    int thousands = Math.ceilDiv(megabytes * ROWS_PER_MEGABYTE, 1000);
    reset(
        List.of(
            THOUSAND,
            "CREATE TABLE t (id INT PRIMARY KEY, owner INT, at DATETIME, price DECIMAL(9,2), note VARCHAR(600), KEY (owner))"));
    strand("SET sql_log_bin = 0", INSERT.formatted(0, thousands));
    String original = checksum();
    strand(
        "UPDATE t SET price = price + 1", "DELETE FROM t", INSERT.formatted(1_000_000, thousands));

    System.gc();
    retainedPools().forEach(MemoryPoolMXBean::resetPeakUsage);
    long startNanos = System.nanoTime();
    long bytes = Files.size(Path.of(export() + ".binlog"));
    long exportedNanos = System.nanoTime();
    assertEquals(Optional.empty(), revert(RevertLimits.DEFAULT));
    System.out.printf(
        "%s: %d MB, export %.1f s, revert %.1f s, peak heap outside eden %d of %d MB%n",
        first.queryValue("SELECT VERSION()"),
        bytes >> 20,
        (exportedNanos - startNanos) / 1e9,
        (System.nanoTime() - exportedNanos) / 1e9,
        retainedPools().mapToLong(pool -> pool.getPeakUsage().getUsed()).sum() >> 20,
        Runtime.getRuntime().maxMemory() >> 20);
    assertTrue(bytes >= (long) megabytes << 20);
    assertEquals(original, checksum());
  }

  /** Eden always fills up, so it says nothing about the memory that is needed. */
  private static Stream<MemoryPoolMXBean> retainedPools() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP && !pool.getName().contains("Eden"));
  }

  private String checksum() throws Exception {
    try (Connection connection = first.connectAsRoot()) {
      connection.setNetworkTimeout(Runnable::run, 600_000);
      return Rows.text(Rows.queryRow(connection, "CHECKSUM TABLE r.t"), "Checksum");
    }
  }
}
