package dev.mpp.cli.config;

import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code mpp config check}, which needs no running node. */
final class ConfigCheckCommandTest {
  @Test
  void validatesWithoutCreatingFiles(@TempDir Path dir) throws IOException {
    Path file = dir.resolve("mpp.yml");
    mpp("config check --config %s", file).assertExit(2);
    Files.writeString(
        file,
        """
        deployment: demo
        sites: [{name: a, address: 127.0.1.1}]
        services:
          - name: db.example.com
            mysql: {user: mpp, password-env: PATH}
            sites: [{site: a, addresses: [127.0.1.1], pool: "name:a;primary:127.0.1.1:13306"}]
        """);
    mpp("config check --config %s --site a", file).assertExit(0);
    mpp("config check --config %s --site b", file).assertExit(2);
    try (var files = Files.list(dir)) {
      assertEquals(List.of(file), files.toList());
    }
  }
}
