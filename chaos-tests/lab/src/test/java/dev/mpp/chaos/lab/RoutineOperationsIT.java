package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.chaos.LabMain;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ./mpp chaos operations} on each flavor. */
@Tag("safety-deadline")
@Timeout(600)
class RoutineOperationsIT {
  @TempDir private Path folder;

  @Test
  void routineOperationsCauseNoOutageOnMariaDb() throws Exception {
    assertPasses("operations", "--docs=../../docs");
  }

  @Test
  void routineOperationsCauseNoOutageOnMySql() throws Exception {
    String installation = System.getProperty("mpp.mysql.base", "");
    assumeFalse(installation.isEmpty(), "-Dmpp.mysql.base is not set");
    assertPasses("operations", "--docs=../../docs", "--server=" + installation);
  }

  private void assertPasses(String... arguments) throws Exception {
    assumeTrue(LabSliceIT.canCreateNamespaces(), "creating network namespaces requires root");
    JavaProgram.Result result = JavaProgram.run(folder, LabMain.class, arguments);
    assertEquals(0, result.status(), result::toString);
  }
}
