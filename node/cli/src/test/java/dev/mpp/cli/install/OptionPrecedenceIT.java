package dev.mpp.cli.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies planned fragments with the programs of running servers of both flavors. */
class OptionPrecedenceIT {
  private static final List<String> OVERRIDING_ON_BOTH_FLAVORS =
      List.of("[mysqld]\nskip-read-only", "[server]\r\ndisable_read_only # für später\r");
  private static final List<String> OVERRIDING_ON_MARIADB =
      List.of("[mysqld]\nread_on=0", "[galera]\nread_only=0", "[mariadb]\nread_only=0");

  @TempDir Path dir;

  private ServerProgram program;
  private String semiSyncOption;
  private OptionFiles.@Nullable Sources sources;

  @Test
  void mariaDbDecidesWhichOptionsOverrideFragment() throws Exception {
    try (var server = MariaDbProcess.startUnprepared(1)) {
      program = ServerProgram.of(ServerProcess.find(server.address()).orElseThrow());
      semiSyncOption = "rpl_semi_sync_slave_enabled";
      assertCommonForms();
      for (String later : OVERRIDING_ON_MARIADB) {
        assertOverridden(later, "zzz.cnf would override read_only=1");
      }
      assertEquals("1", server.queryValue("SELECT 1"));
    }
  }

  @Test
  void mySqlDecidesWhichOptionsOverrideFragment() throws Exception {
    try (var server = MySqlProcess.startUnprepared(1)) {
      program = ServerProgram.of(ServerProcess.find(server.address()).orElseThrow());
      semiSyncOption = "rpl_semi_sync_replica_enabled";
      assertCommonForms();
      assertVerified("[mariadb]\nread_only=0\n[galera]\nread_only=0");
      assertEquals("1", server.queryValue("SELECT 1"));
    }
  }

  private void assertCommonForms() throws IOException {
    for (String later : OVERRIDING_ON_BOTH_FLAVORS) {
      assertOverridden(later, "zzz.cnf would override read_only=1");
    }
    assertOverridden(
        "[mysqld]\nread_only=0\n[mysqld-5.7]\nread_only=1", "zzz.cnf would override read_only=1");
    assertOverridden("[mysqld]\nloose-skip-" + semiSyncOption, "would override loose-rpl_semi");
    assertOverridden("", "command line would override read_only=1", "--skip-read-only");
    assertVerified("[mysqld-5.7]\nread_only=0\n[mysqld]\nsync_binlog='01'\nof_installed_plugin=1");

    Path fragment = dir.resolve("conf.d/zz-mpp.cnf");
    assertFalse(Files.exists(fragment));
    Files.writeString(fragment, "[mysqld]\nsync_binlog = '5' # tuned\n");
    InstallPlan edited = verify("");
    assertEquals(List.of(), edited.problems);
    assertTrue(edited.warnings.getFirst().contains("keeps its value 5"), edited.warnings::toString);
    Files.delete(fragment);

    InstallPlan rejected = verify("[mysqld]\nskip-read-only\nbinlog_format=secret");
    assertTrue(rejected.warnings.getFirst().contains("not verified"), rejected.warnings::toString);
    assertFalse(rejected.warnings.getFirst().contains("secret"));
    assertEquals(1, rejected.problems.size());
  }

  private void assertOverridden(String laterFile, String problem, String... arguments)
      throws IOException {
    InstallPlan plan = verify(laterFile, arguments);
    assertEquals(List.of(), plan.warnings, laterFile);
    assertEquals(1, plan.problems.size(), laterFile + plan.problems);
    assertTrue(plan.problems.getFirst().contains(problem), plan.problems.getFirst());
  }

  private void assertVerified(String laterFile) throws IOException {
    InstallPlan plan = verify(laterFile);
    assertEquals(List.of(), plan.problems, laterFile);
    assertEquals(List.of(), plan.warnings, laterFile);
  }

  private InstallPlan verify(String laterFile, String... extraArguments) throws IOException {
    Path directory = Files.createDirectories(dir.resolve("conf.d")).toRealPath();
    Files.writeString(directory.resolve("zzz.cnf"), laterFile + "\n", StandardCharsets.ISO_8859_1);
    Path file =
        Files.writeString(
            dir.resolve("my.cnf"), "[mysqld]\nread_only=0\n!includedir " + directory + "\n");
    List<String> arguments = new ArrayList<>(List.of("--defaults-file=" + file));
    arguments.addAll(List.of(extraArguments));
    var configured =
        new ServerProgram(program.path(), arguments, program.environment(), program.user());
    if (sources == null) {
      sources = configured.findSources();
    }
    InstallPlan plan = new InstallPlan();
    Map<OptionFileFragment, String> fragments =
        Map.of(
            OptionFileFragment.BASE,
            "[mysqld]\nsync_binlog=1\nloose-" + semiSyncOption + "=ON\n",
            OptionFileFragment.AFTER_ADOPTION,
            "[mysqld]\nread_only=1\nskip-slave-start\n");
    new FragmentInstaller(plan, new ServerAddress("db1", 3306), fragments, directory, "", false)
        .verifyPrecedence(arguments, sources, Optional.of(configured));
    return plan;
  }
}
