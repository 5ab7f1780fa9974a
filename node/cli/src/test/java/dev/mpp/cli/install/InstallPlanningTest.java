package dev.mpp.cli.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.cli.install.FragmentInstaller.Mode;
import dev.mpp.cli.install.InstallPlan.Ownership;
import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the file handling of {@code mpp config install}. The onboarding test runs the command. */
class InstallPlanningTest {
  private static final Map<OptionFileFragment, String> FRAGMENTS =
      Map.of(
          OptionFileFragment.BASE,
              "[mariadb]\nsync_binlog=1\nloose-rpl_semi_sync_slave_enabled=ON\n",
          OptionFileFragment.AFTER_ADOPTION, "[mariadb]\nread_only=1\n");

  @TempDir Path dir;

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(dir.resolve(name).resolve("..").normalize());
    return Files.writeString(dir.resolve(name), text);
  }

  private InstallPlan installPassword(String password, boolean force) throws IOException {
    InstallPlan plan = new InstallPlan();
    Ownership own = Ownership.ofCurrentUser(0);
    new ConfigDirectory(dir.resolve("etc"), new NodeUser(own.uid(), List.of(own.gid())), plan)
        .planFiles(Map.of("secrets/mpp", write("bundle/password", password)), force);
    if (plan.problems.isEmpty()) {
      plan.apply();
    }
    return plan;
  }

  @Test
  void installsCorrectedFileButNeverUndoesLaterChange() throws IOException {
    Path file = dir.resolve("etc/secrets/mpp");
    assertEquals(List.of("install " + file), installPassword("mistyped", false).changes());
    assertEquals(0600, Ownership.of(file).mode());
    assertEquals(List.of("update " + file), installPassword("right", false).changes());
    assertEquals(List.of(), installPassword("right", false).changes());
    assertEquals(List.of(file), installPassword("mistyped", false).keptFiles);

    Files.writeString(file, "rotated");
    assertEquals(List.of(file), installPassword("right", false).keptFiles);
    assertEquals(1, installPassword("another", false).problems.size());
    assertEquals("rotated", Files.readString(file));
    assertEquals(List.of("update " + file), installPassword("another", true).changes());
  }

  private InstallPlan installFragments(Mode mode, String suffix, boolean hasThreeServers)
      throws IOException {
    Path directory = Files.createDirectories(dir.resolve("conf.d")).toRealPath();
    InstallPlan plan = new InstallPlan();
    var installer =
        new FragmentInstaller(
            plan, new ServerAddress("db1", 3306), FRAGMENTS, directory, suffix, hasThreeServers);
    List<String> arguments =
        List.of("--defaults-file=" + dir.resolve("my.cnf"), "--defaults-group-suffix=" + suffix);
    installer.verifyPrecedence(arguments, OptionFiles.Sources.assume(arguments), Optional.empty());
    var _ = installer.planFiles(mode);
    if (plan.problems.isEmpty()) {
      plan.apply();
    }
    return plan;
  }

  @Test
  void recognizesLinesThatOptionFilesAlreadyHave() throws IOException {
    Path file =
        write(
            "my.cnf",
            "[mysqld]\nskip_slave_start\nread-only=ON\nsync_binlog=1\nsync_binlog=0\n[client]\nlog_bin\n");
    var options = InstalledOptions.read(List.of("--defaults-file=" + file)).orElseThrow();
    assertEquals(
        List.of("skip-slave-start", "read_only=1"),
        Stream.of("skip-slave-start", "read_only=1", "sync_binlog=1", "log_bin")
            .filter(options::contains)
            .toList());
  }

  @Test
  void serverStartsReadOnlyOnlyWhileManaged() throws IOException {
    Path file = dir.resolve("conf.d/zz-mpp-after-adoption.cnf");
    installFragments(Mode.UNKNOWN, "", false);
    assertFalse(Files.exists(file));
    installFragments(Mode.MANAGED, "", false);
    assertEquals(List.of(), installFragments(Mode.UNKNOWN, "", false).changes());
    assertTrue(Files.exists(file));
    installFragments(Mode.OBSERVED, "", false);
    assertFalse(Files.exists(file));
  }

  @Test
  void refusesFragmentThatLaterFileOverrides() throws IOException {
    write("my.cnf", "[mysqld]\nsync_binlog=0\n!includedir " + dir.resolve("conf.d") + "\n");
    write("conf.d/zzz.cnf", "[client]\nsync_binlog=0\n[mariadbd]\nread-only = OFF # primary\n");
    List<String> problems = installFragments(Mode.OBSERVED, "", false).problems;
    assertEquals(1, problems.size(), problems.toString());
    assertTrue(problems.getFirst().contains("zzz.cnf would override read_only=1"));
  }

  @Test
  void keepsInstalledOptionsAndSeparatesServersBySuffix() throws IOException {
    Path file =
        write("conf.d/zz-mpp.a.cnf", "[mariadb.a]\nlog_bin=x\nrpl_semi_sync_slave_enabled=1\n");
    installFragments(Mode.MANAGED, ".a", true);
    assertEquals("[mariadb.a]\nlog_bin=x\nsync_binlog=1\n", Files.readString(file));
    assertEquals(
        "[mariadb.a]\nread_only=1\n",
        Files.readString(dir.resolve("conf.d/zz-mpp-after-adoption.a.cnf")));
  }
}
