package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.LabMain;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Isolates the ACTIVE site once, as {@code ./mpp chaos} does. Checks only results that are
 * independent of machine load; timing checks are left to the scripts.
 */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class LabSliceIT {
  private static final String PROBE_NAMESPACE = "mppprobe" + ProcessHandle.current().pid();

  @TempDir private Path folder;

  @Test
  void failsOverExactlyOnceWhenActiveSiteIsIsolated() throws Exception {
    assumeTrue(canCreateNamespaces(), "creating network namespaces requires root");
    JavaProgram.Result result = JavaProgram.run(folder, LabMain.class, "isolate-active", "--json");
    JsonNode run = new ObjectMapper().readTree(result.output()).path("runs").path(0);

    assertEquals(1, run.path("roleChanges").asInt(), result::toString);
    assertEquals(0, run.path("dualWritableMs").asInt(-1), result::toString);
    assertEquals(0, run.path("ackedRowsLost").asInt(-1), result::toString);
    assertTrue(run.path("ackedRows").asInt() > 50, result::toString);
    assertTrue(run.path("leaseStoreCaughtUpMs").isNumber(), result::toString);
    assertEquals(List.of(), removeLeakedNamespaces(), "namespaces are removed");
  }

  static boolean canCreateNamespaces() {
    boolean created = SystemCommands.tryRun("ip", "netns", "add", PROBE_NAMESPACE).isPresent();
    SystemCommands.tryRun("ip", "netns", "delete", PROBE_NAMESPACE);
    return created;
  }

  /** Removes and returns the namespaces whose owning process has exited. */
  private static List<String> removeLeakedNamespaces() {
    return NamespaceNetwork.removeStale();
  }
}
