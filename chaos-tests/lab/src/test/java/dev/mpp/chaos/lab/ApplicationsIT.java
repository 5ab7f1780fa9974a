package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.LabMain;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code ./mpp chaos applications} on each flavor, with Zabbix where it is installed. Pauses
 * depend on the machine's load, so only the violations count, and not the exit status.
 */
@Tag("safety-deadline")
@Timeout(600)
class ApplicationsIT {
  private static final List<String> FAULTS = List.of("switchover", "partition", "lost-site");

  @TempDir private Path folder;

  @Test
  void applicationsBehindRouterSurviveRoleChangesOnMariaDb() throws Exception {
    assertSurvive(List.of());
  }

  @Test
  void applicationsBehindRouterSurviveRoleChangesOnMySql() throws Exception {
    String installation = System.getProperty("mpp.mysql.base", "");
    assumeFalse(installation.isEmpty(), "-Dmpp.mysql.base is not set");
    assertSurvive(List.of("--server=" + installation));
  }

  private void assertSurvive(List<String> serverOption) throws Exception {
    assumeTrue(LabSliceIT.canCreateNamespaces(), "creating network namespaces requires root");
    Files.createSymbolicLink(folder.resolve("deploy"), Path.of("../../deploy").toRealPath());
    String zabbix = SystemCommands.onPath("zabbix_server").isPresent() ? "zabbix," : "";
    List<String> arguments = new ArrayList<>(List.of("applications", "--json"));
    arguments.addAll(serverOption);
    arguments.add("--routes=router,router-tls");
    arguments.add("--clients=" + zabbix + "sqlalchemy,php-request");
    arguments.add("--faults=" + String.join(",", FAULTS));
    JavaProgram.Result result =
        JavaProgram.run(folder, LabMain.class, arguments.toArray(String[]::new));

    List<String> reports = result.output().lines().toList();
    assertEquals(FAULTS.size(), reports.size(), result::toString);
    for (String report : reports) {
      JsonNode run = new ObjectMapper().readTree(report).path("runs").path(0);
      assertEquals("[]", run.path("violations").toString(), result::toString);
      assertEquals(1, run.path("roleChanges").asInt(), result::toString);
      assertTrue(run.path("router-tls.sqlalchemy pause (ms)").asInt() > 0, result::toString);
    }
  }
}
