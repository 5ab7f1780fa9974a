package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.LabMain;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the fleet benchmark with real servers and enough services for selective evaluation. Does not
 * check performance.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Tag("safety-deadline")
class FleetIT {
  @TempDir private Path folder;

  @Test
  void everyServiceKeepsItsCommitsAfterSiteLoss() throws Exception {
    assumeTrue(LabSliceIT.canCreateNamespaces(), "creating network namespaces requires root");
    JavaProgram.Result result =
        JavaProgram.run(
            folder, LabMain.class, "fleet", "--services=9", "--warm-up=5", "--seconds=2", "--json");
    assertEquals(0, result.status(), result::toString);
    JsonNode fleet = new ObjectMapper().readTree(result.output());
    assertTrue(fleet.path("failovers").asInt() >= 5, result::toString);
    assertTrue(fleet.at("/nodes/0/databaseConnections").asInt() >= 9, result::toString);
  }
}
