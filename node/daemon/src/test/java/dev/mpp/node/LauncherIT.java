package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the distribution's {@code bin/mpp} launcher in various directories, using a fake Java
 * executable.
 */
final class LauncherIT {
  private static final Path SOURCES = Path.of("../..").toAbsolutePath().normalize();

  @TempDir private Path folder;

  /** The fake executable prints its class path and arguments. */
  @BeforeEach
  void installFakeJava() throws IOException {

    Files.createDirectories(folder.resolve("java/lib"));
    Files.writeString(folder.resolve("java/lib/modules"), "25");
    Files.writeString(folder.resolve("java/release"), "JAVA_VERSION=\"25\"\n");
    TestProcesses.writeScript(
        folder.resolve("java/bin/java"), "printf '%s\\n' \"$CLASSPATH\" \"$@\"\n");
  }

  private Path installDistribution(String name) throws IOException {
    Path home = folder.resolve(name);
    Files.createDirectories(home.resolve("bin"));
    Files.createDirectories(home.resolve("lib"));
    Files.copy(SOURCES.resolve("deploy/dist/mpp"), home.resolve("bin/mpp"));
    Files.copy(SOURCES.resolve("deploy/dist/java-options.sh"), home.resolve("lib/java-options.sh"));
    Files.copy(SOURCES.resolve(".mvn/wrapper/find-jdk.sh"), home.resolve("lib/find-jdk.sh"));
    Files.writeString(home.resolve("lib/mpp-cli-1.jar"), "");
    return home;
  }

  private String launchStatus(int expectedExitCode, Path home, Map<String, String> environment)
      throws Exception {
    return launch(expectedExitCode, home, environment, "status", "--all");
  }

  private String launch(
      int expectedExitCode, Path home, Map<String, String> environment, String... arguments)
      throws Exception {
    ProcessBuilder mpp = new ProcessBuilder("bash", home.resolve("bin/mpp").toString());
    mpp.command().addAll(List.of(arguments));
    mpp.environment().keySet().removeIf(name -> !name.equals("PATH"));
    mpp.environment().put("JAVA_HOME", folder.resolve("java").toString());
    mpp.environment().putAll(environment);
    return TestProcesses.runForOutput(expectedExitCode, mpp);
  }

  @Test
  void startsFromPathWithSpace() throws Exception {
    Path home = installDistribution("my programs");
    String out = launchStatus(0, home, Map.of("MPP_CACHE", ""));
    assertEquals(home + "/lib/mpp-cli-1.jar", out.lines().findFirst().orElseThrow());
    assertTrue(out.endsWith("dev.mpp.cli.Main\nstatus\n--all\n"), out);
  }

  @Test
  void usesTheBundledRuntimeUnlessMppJavaHomeIsSet() throws Exception {
    Path home = installDistribution("mpp");
    TestProcesses.writeScript(home.resolve("runtime/bin/java"), "echo bundled\n");
    assertEquals("bundled\n", launchStatus(0, home, Map.of("MPP_CACHE", "")));

    var override = Map.of("MPP_CACHE", "", "MPP_JAVA_HOME", folder.resolve("java").toString());
    assertTrue(launchStatus(0, home, override).contains("dev.mpp.cli.Main"));
  }

  @Test
  void rejectsMppJavaHomeWithoutJava() throws Exception {
    String out =
        launchStatus(1, installDistribution("mpp"), Map.of("MPP_JAVA_HOME", folder.toString()));
    assertTrue(out.contains("Correct or unset MPP_JAVA_HOME"), out);
  }

  /** A path through the link would lead to the next version's jars after an upgrade. */
  @Test
  void runsFromTheRealPathOfTheCurrentSnapshot() throws Exception {
    Path home = installDistribution("mpp");
    Path snapshot = installDistribution("mpp/snapshots/first");
    assertTrue(snapshot.resolve("bin/mpp").toFile().setExecutable(true));
    Files.createSymbolicLink(home.resolve("current"), snapshot);

    String out = launchStatus(0, home, Map.of("MPP_CACHE", ""));
    assertEquals(snapshot + "/lib/mpp-cli-1.jar", out.lines().findFirst().orElseThrow());
  }

  /** Java would split the class path at the colon and report a missing class. */
  @Test
  void rejectsPathWithColon() throws Exception {
    Path home = installDistribution("09:30");
    assertEquals(
        ("mpp: Java cannot read %s/lib because the path contains a colon. Move MPP to"
                + " another directory.\n")
            .formatted(home),
        launchStatus(1, home, Map.of()));
  }

  @Test
  void createsNoCacheDirectoryWhenHomeIsMissing() throws Exception {
    Path home = installDistribution("mpp");
    Path missing = folder.resolve("nonexistent");
    launch(0, home, Map.of("HOME", missing.toString()), "node");
    assertFalse(Files.exists(missing));
    Path existing = Files.createDirectory(folder.resolve("there"));
    launch(0, home, Map.of("HOME", existing.toString()), "node");
    assertTrue(Files.isDirectory(existing.resolve(".cache/mpp")));
  }

  @Test
  void commandsUseTheCacheOfTheInstallationAndWriteNone() throws Exception {
    Path home = installDistribution("mpp");
    var environment = Map.of("MPP_CACHE", folder.resolve("cache").toString());
    String withoutCache = launchStatus(0, home, environment);
    assertFalse(withoutCache.contains("AOTCache") || withoutCache.contains("SharedArchive"));

    String option = "-XX:AOTCache=" + Files.createFile(home.resolve("lib/commands.aot"));
    assertTrue(launchStatus(0, home, environment).contains(option));
    assertFalse(launch(0, home, environment, "node", "--config=x").contains(option));
    assertFalse(launchStatus(0, home, Map.of("MPP_CACHE", "")).contains(option));
  }

  @Test
  void onlyCommandsThatMoveDataUseTheOptimizingCompiler() throws Exception {
    Path home = installDistribution("mpp");
    var environment = Map.of("MPP_CACHE", "");
    String option = "-XX:TieredStopAtLevel=1";
    assertTrue(launchStatus(0, home, environment).contains(option));
    assertTrue(launch(0, home, environment, "server", "is-active").contains(option));
    assertTrue(launch(0, home, environment, "router", "install").contains(option));
    assertFalse(launch(0, home, environment, "router", "--config=x").contains(option));
    assertFalse(launch(0, home, environment, "rejoin", "db1:3306").contains(option));
    assertFalse(launch(0, home, environment, "server", "add", "db1:3306").contains(option));
    assertFalse(launch(0, home, environment, "server", "errant", "db1:3306").contains(option));
  }

  private void createNodeCache(Path home, Map<String, String> environment) throws Exception {
    var createCache =
        new ProcessBuilder(
            "bash", "-c", "source $0/java-options.sh; touch $(cache_prefix $0).aot", home + "/lib");
    createCache.environment().putAll(environment);
    createCache.environment().put("JAVA_HOME", folder.resolve("java").toString());
    TestProcesses.runForOutput(0, createCache);
  }

  @Test
  void nodeKeepsItsCacheInACopyOfTheInstallation() throws Exception {
    Path home = installDistribution("mpp");
    var environment = Map.of("MPP_CACHE", folder.resolve("cache").toString());
    createNodeCache(home, environment);
    Path copy = folder.resolve("copy");
    TestProcesses.runForOutput(0, new ProcessBuilder("cp", "-a", home.toString(), copy.toString()));
    assertTrue(launch(0, copy, environment, "node").contains("AOTCache"));
  }

  @Test
  void nodeReportsACacheOfOtherCodeWithTheSameSizeAndTime() throws Exception {
    Path home = installDistribution("mpp");
    Path jar = Files.writeString(home.resolve("lib/mpp-cli-1.jar"), "old");
    var modified = Files.getLastModifiedTime(jar);
    var environment = Map.of("MPP_CACHE", folder.resolve("cache").toString());
    assertFalse(launch(0, home, environment, "node").contains("create-aot-cache.sh"));
    createNodeCache(home, environment);

    Files.setLastModifiedTime(Files.writeString(jar, "new"), modified);
    String out = launch(0, home, environment, "node");
    assertFalse(out.contains("AOTCache"), out);
    assertTrue(out.contains("Run " + home + "/lib/create-aot-cache.sh"), out);
  }

  @Test
  void nodeIgnoresACacheThatIsOutdatedOrThatOtherUsersCanWrite() throws Exception {
    Path home = installDistribution("mpp");
    Path cache = folder.resolve("cache");
    var environment = Map.of("MPP_CACHE", cache.toString());
    createNodeCache(home, environment);
    assertTrue(launch(0, home, environment, "node").contains("AOTCache"));

    Files.setPosixFilePermissions(cache, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertFalse(launch(0, home, environment, "node").contains("AOTCache"));

    Files.setPosixFilePermissions(cache, PosixFilePermissions.fromString("rwx------"));
    Files.writeString(home.resolve("lib/mpp-cli-1.jar"), "upgraded");
    assertFalse(launch(0, home, environment, "node").contains("AOTCache"));
  }

  /** A translated "connection refused" would not be recognized, which delays a failover. */
  @Test
  void overridesTheLocaleOfTheHost() throws Exception {
    TestProcesses.writeScript(folder.resolve("java/bin/java"), "printenv LC_ALL LANGUAGE\n");
    assertEquals(
        "C.UTF-8\nC\n",
        launchStatus(0, installDistribution("mpp"), Map.of("LANGUAGE", "de", "MPP_CACHE", "")));
  }
}
