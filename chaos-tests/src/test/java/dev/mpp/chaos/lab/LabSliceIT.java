package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.LabMain;
import dev.mpp.chaos.process.Tool;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * One isolation of the ACTIVE site, as {@code ./mpp chaos} does it. Judged is what does not depend
 * on how busy the machine is; the times are for the scripts.
 */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class LabSliceIT {
  private static final String PROBE = "mppprobe" + ProcessHandle.current().pid();

  @TempDir private Path folder;

  @Test
  void anIsolatedActiveIsSucceededByExactlyOne() throws Exception {
    assumeTrue(namespaces(), "creating network namespaces requires root");
    JavaProgram.Result result = JavaProgram.run(folder, LabMain.class, "isolate-active", "--json");
    JsonNode run = new ObjectMapper().readTree(result.output()).path("runs").path(0);

    assertEquals(1, run.path("roleChanges").asInt(), result::toString);
    assertEquals(0, run.path("dualWritableMs").asInt(-1), result::toString);
    assertEquals(0, run.path("ackedRowsLost").asInt(-1), result::toString);
    assertTrue(run.path("ackedRows").asInt() > 50, result::toString);
    assertTrue(run.path("ledgerCaughtUpMs").isNumber(), result::toString);
    assertEquals(List.of(), remains(), "namespaces are removed");
  }

  static boolean namespaces() {
    boolean made = Tool.ask("ip", "netns", "add", PROBE).isPresent();
    Tool.ask("ip", "netns", "delete", PROBE);
    return made;
  }

  /** Namespaces whose owner is gone. */
  private static List<String> remains() {
    return Network.removeStale();
  }
}
