package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.admin.compare.TableSelection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Measures the rate of {@code mpp compare}, and of pt-table-checksum if it is installed. */
@Tag("benchmark")
abstract class ComparisonBenchmark extends ComparisonTestBase {
  private static final int THOUSANDS = Integer.getInteger("compare.thousands", 1000);
  private static final Path TOOLKIT = Path.of("/usr/bin/pt-table-checksum");

  @Override
  String bufferPoolSize() {
    return "512M";
  }

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void comparesTableInMemory() throws Throwable {
    write(
        RevertTestBase.THOUSAND,
        "CREATE TABLE big (id INT PRIMARY KEY, k INT, c CHAR(120), pad CHAR(60), f FLOAT, at TIMESTAMP(6) NULL)",
        "INSERT INTO big SELECT n, n, LEFT(SHA2(n, 512), 120), LEFT(SHA2(n, 256), 60), 1234.5678, '2020-01-01'"
            + numbers(THOUSANDS));
    var selection = new TableSelection(List.of("r.big"), List.of());
    for (int round = 0; round < 3; round++) {
      measure("mpp compare", () -> assertEquals(Map.of(), compare(selection, seconds(60))));
      assertEquals(THOUSANDS * 1000L, results.getFirst().rows());
      if (Files.exists(TOOLKIT)) {
        measure("pt-table-checksum", this::runToolkit);
      }
    }
  }

  /** The tool is fastest without a search for replicas. Its result exists once it is replicated. */
  private void runToolkit() throws Exception {
    String command =
        "%s h=127.0.0.1,P=%d,u=root --no-version-check --no-check-binlog-format --recursion-method none --tables r.big --quiet"
            .formatted(TOOLKIT, active.address().port());
    assertEquals(0, new ProcessBuilder(command.split(" ")).inheritIO().start().waitFor());
    awaitStandby();
    assertEquals(
        THOUSANDS + "000", standby.queryValue("SELECT SUM(this_cnt) FROM percona.checksums"));
  }

  private void measure(String name, Executable work) throws Throwable {
    Duration startCpu = readActiveCpu();
    long startNanos = System.nanoTime();
    work.execute();
    System.out.printf(
        "%s: %s: %,.0f rows/s, %,.0f rows per CPU second of the ACTIVE server%n",
        active.queryValue("SELECT VERSION()"),
        name,
        THOUSANDS * 1e12 / (System.nanoTime() - startNanos),
        THOUSANDS * 1e12 / readActiveCpu().minus(startCpu).toNanos());
  }

  private Duration readActiveCpu() {
    return ProcessHandle.of(active.pid()).flatMap(p -> p.info().totalCpuDuration()).orElseThrow();
  }
}
