package dev.mpp.chaos.external;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two sites and a witness under load, with Toxiproxy on every link between the sites. */
class ToxiproxyIT {
  @Test
  void losesNoAcknowledgedCommitWhenTrafficToTheStandbyIsDropped(@TempDir Path home)
      throws Exception {
    assumeTrue(
        SystemCommands.onPath("toxiproxy-server").isPresent(),
        "toxiproxy-server is not on the PATH");
    assumeTrue(
        SystemCommands.tryRun("unshare", "--net", "true").isPresent(),
        "creating network namespaces requires root");

    JavaProgram.Result result =
        JavaProgram.run(home, ExternalScenariosMain.class, "links", "silence", "--json");

    assertEquals(0, result.status(), result::toString);
    JsonNode run = new ObjectMapper().readTree(result.output()).path("runs").path(0);
    assertEquals(0, run.path("dualWritableMs").asInt(-1), result::toString);
    assertEquals(0, run.path("ackedRowsLost").asInt(-1), result::toString);
    assertTrue(run.path("ackedRows").asInt() > 0, result::toString);
  }
}
