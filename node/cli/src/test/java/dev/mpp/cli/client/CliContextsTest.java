package dev.mpp.cli.client;

import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.Main;
import dev.mpp.cli.OperatorServerFixture;
import dev.mpp.cli.terminal.Terminal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests named CLI contexts and the file that stores them. */
final class CliContextsTest {
  @TempDir private Path dir;

  private CliResult mpp(String line, Object... values) {
    return CliRunner.of("--contexts", dir.resolve("contexts.yml").toString()).run(line, values);
  }

  @Test
  void selectedContextAppliesToLaterCommands() throws Exception {
    try (OperatorServerFixture fixture = new OperatorServerFixture()) {
      Path file =
          Files.writeString(
              dir.resolve("contexts.yml"),
              """
              # mine
              current: gone
              contexts:
                gone: {nodes: ["127.0.0.1:1"]}
                shop: {nodes: ["127.0.0.1:1", "%s"]}
              """
                  .formatted(fixture.address()));
      assertEquals(3, mpp("list").exitCode(), "the current context does not respond");
      mpp("--context shop list")
          .assertExit(0)
          .assertErrContains("; using " + fixture.address() + " instead");
      mpp("config context shop").assertOutContains("shop  *        127.0.0.1:1,");
      mpp("list").assertExit(0);
      assertStartsWith(Files.readString(file), "# mine\ncurrent: shop\n");
      mpp("--context shp list")
          .assertExit(2)
          .assertErrContains("there is no context shp", "available contexts: gone, shop");
    }
  }

  @Test
  void reportsInvalidContextsFile() throws Exception {
    Path file = dir.resolve("contexts.yml");
    mpp("config context").assertExit(0);
    Files.writeString(file, "contexts: {shop: {node: [a]}}");
    mpp("config context")
        .assertExit(2)
        .assertErrContains("shop: unknown key node; valid keys: nodes, tls");
    Files.writeString(file, "contexts: {shop: [}");
    mpp("config context").assertExit(2);
  }

  @Test
  void locatesFileInXdgConfigDirectory() {
    assertEquals(
        Path.of("/x/mpp/contexts.yml"),
        ConnectionOptions.defaultContextsFile(Map.of("XDG_CONFIG_HOME", "/x")));
    assertTrue(
        ConnectionOptions.defaultContextsFile(Map.of())
            .endsWith(Path.of(".config", "mpp", "contexts.yml")));
  }

  @Test
  void expandsHomeDirectoryInTlsPath() throws Exception {
    Path file =
        Files.writeString(dir.resolve("contexts.yml"), "contexts: {shop: {nodes: [a], tls: ~/x}}");
    assertEquals(
        Path.of(System.getenv().getOrDefault("HOME", System.getProperty("user.home")), "x"),
        CliContexts.read(file).getByName("shop").tls().orElseThrow());
  }

  @Test
  void commandWithoutOwnConfigOptionLooksForItsNodeInThatFile() {
    Path file = dir.resolve("mpp.yml");
    String[] args = {"server", "unset", "db:3306", "--config", file.toString()};
    var root = Main.commandLine(Terminal.system(), args);
    root.parseArgs(args);
    assertEquals(file, root.<Cli>getCommand().configFile());
  }

  @Test
  void findsLocalNodeInConfigurationWithAliases() throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("mpp.yml"),
            """
            sites:
              - {name: a, address: 192.0.2.1, ports: &ports {operator: 7502}}
              - {name: &own b, address: "[::1]", ports: {<<: *ports}}
            site: *own
            ---
            """);
    assertEquals(
        new OperatorClient.Address("::1", 7502),
        LocalInstallation.read(file).orElseThrow().operatorAddress().orElseThrow());
  }
}
