package dev.mpp.cli;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.text.PlainText;
import io.grpc.Server;
import java.io.IOException;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that text supplied by servers, sites and nodes is sanitized before it reaches the terminal.
 */
final class HostileNodeTest {
  private static Server node;

  @BeforeAll
  static void start() throws IOException {
    node = HostileNode.start();
  }

  @AfterAll
  static void stop() {
    node.shutdownNow();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "status --wide",
        "status --short",
        "status --json",
        "status -o yaml",
        "list",
        "list --wide",
        "list --all",
        "ready --blockers mysql.example.com site1",
        "ready",
        "journal",
        "journal --json",
        "recover 10.0.0.1:3306 --reason r",
        "pause --reason r",
        "service prefer mysql.example.com site1",
        "switchover mysql.example.com --to site1 --reason r",
        "site drain site1 --reason r",
        "server is-active mysql.example.com",
        "node list",
        "site checkpoint simple:10.0.0.1:80",
      })
  void stripsTerminalControlSequences(String command) {
    CliRunner plain = CliRunner.forNodes("127.0.0.1:" + node.getPort());
    for (CliRunner shell : List.of(plain, plain.withColour())) {
      CliResult result = shell.run(command);
      int status = result.exitCode();
      String output = result.combinedOutput().replaceAll("\u001b\\[[0-9]+m", "");
      boolean mayReportDown = command.startsWith("status") && !command.endsWith("json");
      assertTrue(
          mayReportDown || status != CliFailure.USAGE && status != CliFailure.UNREACHABLE, output);
      assertFalse(output.isBlank());
      assertEquals(PlainText.sanitizeLines(output), output);
    }
  }

  /** Covers only commands that do not word-wrap their output. */
  @ParameterizedTest
  @ValueSource(strings = {"status --wide", "list", "list --wide", "journal"})
  void preventsForgedOutputLines(String command) {
    CliResult result = CliRunner.forNodes("127.0.0.1:" + node.getPort()).run(command);
    // status reports OBSERVING
    String output = result.assertExit(command.startsWith("status") ? 1 : 0).combinedOutput();
    assertContains(output, "FORGED");
    assertTrue(output.lines().noneMatch(l -> l.startsWith("FORGED")), output);
  }

  /**
   * Text that commands read directly from database servers bypasses the node and needs sanitizing
   * too.
   */
  @Test
  void terminalWriterSanitizesAllOutput() {
    StringWriter out = new StringWriter();
    Terminal terminal = TestTerminals.of(out, new StringWriter(), true);
    terminal.out().println("x " + HostileNode.MALICIOUS_TEXT);
    terminal.out().printf("%d %s%n", 7, HostileNode.MALICIOUS_TEXT);
    terminal.out().print("\u001b[1mbold\u001b[0m \u001b[8mhidden\n");
    terminal.out().write('\u009b');
    String sanitized = "a [2J 2Jb  FORGED FORGED c \n";
    assertEquals(
        "x " + sanitized + "7 " + sanitized + "\u001b[1mbold\u001b[0m  [8mhidden\n ",
        out.toString());
  }
}
