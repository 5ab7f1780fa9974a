package dev.mpp.node;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.mysql.server.MySqlServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a node refuses a data directory in another format before it changes anything. */
class DataDirectoryIT extends LoopbackSitesTestBase {
  @ParameterizedTest
  @CsvSource({
    "quorum, ledger/member, old, an older version of MPP",
    "pair, ledger/ledger.pair, old, an older version of MPP",
    "solo, ledger/ledger.pair, old, an older version of MPP",
    "solo, mpp.db, old, an older version of MPP",
    "quorum, format, 999, a newer version of MPP",
    "quorum, format, '', must contain a format number"
  })
  void refusesOtherFormatInEveryStartMode(String mode, String name, String content, String message)
      throws IOException {
    Path config = writeConfig(configYaml(mode));
    Path file = dir.resolve("data/a").resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
    Map<Path, String> before = readData();
    for (NodeProcess.StartMode startMode : NodeProcess.StartMode.values()) {
      assertThrowsWithMessage(
          LeaseStoreStartException.class,
          () ->
              startInProcess(
                      config, Optional.of("a"), MySqlServers::open, violations::add, startMode)
                  .close(),
          dir.resolve("data/a").toString(),
          message);
      assertEquals(before, readData());
    }
  }

  @Test
  void acceptsNewVolumeAndLaterItsOwnData() throws IOException {
    Files.createDirectory(dir.resolve("lost+found"));
    DataDirectory.prepare(dir);
    Files.createFile(dir.resolve("mpp.db"));
    DataDirectory.prepare(dir);
    assertEquals(DataDirectory.FORMAT + "\n", Files.readString(dir.resolve("format")));
  }

  private Map<Path, String> readData() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> tree = Files.walk(dir.resolve("data"))) {
      for (Path path : tree.toList()) {
        contents.put(path, Files.isDirectory(path) ? "" : Files.readString(path));
      }
    }
    return contents;
  }

  private String configYaml(String mode) {
    String firstSite = commonYaml(mode) + "sites:\n" + siteYaml("a", "127.0.1.1", "");
    String service =
        """
        services:
          - name: mysql.eraser.test
            rpo: availability
            mysql: {user: mpp, password-file: secret}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:127.0.1.1:1"}
        """;
    String secondPool =
        "      - {site: b, addresses: [127.0.2.1], pool: 'name:pb;primary:127.0.2.1:1'}\n";
    return switch (mode) {
      case "solo" -> firstSite + service + checkpointsYaml("a");
      case "pair" -> pairYaml(100, 50) + service + secondPool + checkpointsYaml("a", "b");
      default ->
          firstSite
              + siteYaml("b", "127.0.2.1", "")
              + siteYaml("w", "127.0.3.1", ", witness: true")
              + service
              + secondPool
              + checkpointsYaml("a", "b", "w");
    };
  }
}
