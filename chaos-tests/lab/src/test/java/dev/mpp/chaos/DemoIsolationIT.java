package dev.mpp.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the demo's network faults through its relays, with the demo's independent checker. */
@Tag("safety-deadline")
class DemoIsolationIT {
  @ParameterizedTest
  @ValueSource(strings = {"uplink-down", "isolate"})
  void isolatedSiteGivesUpActiveWithoutLosingCommits(String script, @TempDir Path home)
      throws Exception {
    JavaProgram.Result result =
        JavaProgram.run(home, DemoMain.class, "--script", script, "--port-offset", "900", "--json");
    assertEquals(0, result.status(), result::toString);
    JsonNode run = new ObjectMapper().readTree(result.output()).path("runs").path(0);
    assertEquals(1, run.path("roleChanges").asInt(), result::toString);
    assertEquals(0, run.path("dualWritableMs").asInt(-1), result::toString);
    assertEquals(0, run.path("ackedRowsLost").asInt(-1), result::toString);
  }
}
