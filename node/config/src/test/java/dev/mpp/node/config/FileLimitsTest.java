package dev.mpp.node.config;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.access.TokenFile;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tries the limits of docs/reference/limits.md that apply to files, just above their values. */
@Timeout(60)
class FileLimitsTest {
  private static final int MIB = 1 << 20;

  @TempDir private Path dir;

  @Test
  void configurationEndsAtTwoMebibytes() throws Exception {
    String minimal = ConfigFixtures.minimal();
    String full = minimal + "\n".repeat(2 * MIB - minimal.length());
    assertEquals("demo", ConfigFixtures.config(dir, full).deployment());
    assertContains(findProblems(full + "\n"), "larger than 2 MiB");
  }

  @Test
  void nestingEndsAtFiftyLevels() {
    assertNotContains(findProblems("a: " + "[".repeat(50) + "]".repeat(50)), "levels");
    assertContains(findProblems("a: " + "[".repeat(51) + "]".repeat(51)), "more than 50 levels");
  }

  @Test
  void aliasesEndAtTwoMebibytes() {
    String aliases = "a: &a " + "x".repeat(1_023) + "\nb:\n" + "- *a\n".repeat(2_048);
    assertNotContains(findProblems(aliases), "aliases expand");
    assertContains(findProblems(aliases + "- *a\n"), "aliases expand to more than 2 MiB");
  }

  @Test
  void secretAndTokenFilesEndAtOneMebibyte() throws IOException {
    Path file = ConfigFixtures.writeSecret(dir, "p" + "\n".repeat(MIB - 2), "rw-------");
    assertEquals("p", SecretSource.readPassword("--file", file));
    Files.writeString(file, "\n".repeat(MIB + 1));
    assertThrowsWithMessage(
        IOException.class, () -> SecretSource.readPassword("--file", file), "larger than 1 MiB");
    assertThrowsWithMessage(
        IOException.class, () -> new TokenFile(file).read(), "larger than 1 MiB");
  }

  private String findProblems(String text) {
    return assertThrows(ConfigException.class, () -> ConfigFixtures.load(dir, text))
        .problems()
        .toString();
  }

  @Test
  void dnsRecordsEndAtThousandRecordsAndOneMebibyte() throws Exception {
    Path file = dir.resolve("extra.zone");
    String records =
        IntStream.range(0, 1_000)
            .mapToObj("h%d 60 IN A 192.0.2.1\n"::formatted)
            .collect(Collectors.joining());
    Files.writeString(file, records + "\n".repeat(MIB - records.length()));
    var _ = ConfigFixtures.withDns(dir, "records: extra.zone");

    Files.writeString(file, records + "last 60 IN A 192.0.2.1\n");
    assertContains(findDnsProblems(), "limit of 1000");
    Files.writeString(file, "\n".repeat(MIB + 1));
    assertContains(findDnsProblems(), "larger than 1 MiB");
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(3L << 30);
    }
    assertContains(findDnsProblems(), "larger than 1 MiB");
  }

  private String findDnsProblems() {
    return assertThrows(
            ConfigException.class, () -> ConfigFixtures.withDns(dir, "records: extra.zone"))
        .problems()
        .toString();
  }
}
