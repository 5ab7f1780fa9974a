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
    StringWriter said = new StringWriter();
    PrintWriter both = new PrintWriter(said);
    CommandLine line = new CommandLine(DemoMain.class).setOut(both).setErr(both);
    assertEquals(0, line.execute(command, "--help"), said::toString);
    assertTrue(said.toString().startsWith("Usage: mpp demo " + command), said::toString);
    assertTrue(said.toString().contains("PART SITE"), said::toString);
  }
}
