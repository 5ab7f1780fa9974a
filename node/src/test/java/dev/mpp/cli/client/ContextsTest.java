package dev.mpp.cli.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.OperatorBench;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ContextsTest {
  @TempDir private Path dir;

  private Result mpp(String line, Object... values) {
    return Shell.of("--contexts", dir.resolve("contexts.yml").toString()).run(line, values);
  }

  @Test
  void aContextNamesTheNodesAndTheNextCommandsKeepIt() throws Exception {
    try (OperatorBench bench = new OperatorBench()) {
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
                  .formatted(bench.address()));
      assertEquals(3, mpp("list").exit(), "the current one answers to nobody");
      Result named = mpp("--context", "shop", "list");
      assertEquals(0, named.exit(), named.err());
      assertTrue(named.err().contains("; " + bench.address() + " answers instead"), named.err());
      Result used = mpp("context", "shop");
      assertTrue(used.out().contains("shop  *        127.0.0.1:1,"), used.out() + used.err());
      assertEquals(0, mpp("list").exit());
      assertTrue(Files.readString(file).startsWith("# mine\ncurrent: shop\n"));
      Result none = mpp("--context", "shp", "list");
      assertEquals(2, none.exit());
      assertTrue(none.err().contains("there is no context shp"), none.err());
      assertTrue(none.err().contains("there is gone, shop"), none.err());
    }
  }

  @Test
  void aWrongFileSaysWhat() throws Exception {
    Path file = dir.resolve("contexts.yml");
    assertEquals(0, mpp("context").exit());
    Files.writeString(file, "contexts: {shop: {node: [a]}}");
    Result wrong = mpp("context");
    assertEquals(2, wrong.exit());
    assertTrue(wrong.err().contains("shop: node is unknown; there is nodes, tls"), wrong.err());
    Files.writeString(file, "contexts: {shop: [}");
    assertEquals(2, mpp("context").exit());
  }

  @Test
  void whereTheFileIs() {
    assertEquals(
        Path.of("/x/mpp/contexts.yml"), Connection.usualFile(Map.of("XDG_CONFIG_HOME", "/x")));
    assertTrue(Connection.usualFile(Map.of()).endsWith(Path.of(".config", "mpp", "contexts.yml")));
  }
}
