package dev.mpp.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.LabOptions;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests the demo's command-line parsing and help. */
class DemoMainTest {
  @ParameterizedTest
  @ValueSource(strings = {"isolate", "uplink-down"})
  void acceptsScriptNamedLikeSubcommand(String script) {
    var parsed = LabOptions.commandLine(DemoMain.class, 2).parseArgs("--script", script);
    assertEquals(List.of(script), parsed.matchedOption("--script").stringValues());
  }

  @ParameterizedTest
  @ValueSource(strings = {"kill", "freeze", "thaw", "start"})
  void helpNeedsNoParameters(String command) {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    CommandLine commandLine = new CommandLine(DemoMain.class).setOut(writer).setErr(writer);
    assertEquals(0, commandLine.execute(command, "--help"), output::toString);
    assertTrue(output.toString().startsWith("Usage: mpp demo " + command), output::toString);
    assertTrue(output.toString().contains("PROCESS SITE"), output::toString);
  }
}
