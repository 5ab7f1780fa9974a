package dev.mpp.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.client.CliFailure;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mpp status --json} against a port that never answers, as that of a frozen node. */
final class SlowCommandIT {
  @AutoClose
  private final ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

  private final String node = "127.0.0.1:" + frozen.getLocalPort();

  SlowCommandIT() throws IOException {}

  private ProcessBuilder createStatusCommand(int seconds) {
    return TestProcesses.javaProcess(
        "-XX:TieredStopAtLevel=1",
        Main.class,
        "--node=" + node,
        "--timeout=" + seconds,
        "status",
        "--json");
  }

  @Test
  void namesTheNodeOnATerminalAndLeavesStdoutAlone(@TempDir Path folder) throws Exception {
    Path stdout = folder.resolve("stdout");
    String words =
        createStatusCommand(60).command().stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    // script(1) provides the terminal.
    Process script =
        new ProcessBuilder("script", "-qec", words + " >" + stdout, "/dev/null").start();
    try (BufferedReader screen = script.inputReader()) {
      String report = "waiting for the node at " + node + " (after ";
      assertTrue(screen.lines().anyMatch(line -> line.contains(report)));
      frozen.close();
      assertEquals(CliFailure.UNREACHABLE, script.waitFor());
    }
    assertEquals("", Files.readString(stdout));
  }

  @Test
  void printsOnlyTheErrorForAScript() throws Exception {
    String output = TestProcesses.runForOutput(CliFailure.UNREACHABLE, createStatusCommand(4));
    assertTrue(output.contains("no answer within 4 s"), output);
    assertFalse(output.contains("(after "), output);
  }
}
