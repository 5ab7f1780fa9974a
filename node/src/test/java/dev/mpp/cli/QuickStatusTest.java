package dev.mpp.cli;

import static dev.mpp.Texts.assertLacks;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.Programs;
import io.grpc.Server;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mpp status} as the launcher starts it. */
final class QuickStatusTest {

  @TempDir private Path folder;

  @Test
  void onlyTheBareCommandIsQuick() throws Exception {
    assertEquals("dev.mpp.cli.QuickStatus", started("status", Map.of("MPP_NODE", "h:1")));
    assertEquals("dev.mpp.cli.QuickStatus", started("names SITE", Map.of()));
    assertEquals("dev.mpp.node.Main", started("status --json", Map.of()));
    assertEquals("dev.mpp.node.Main", started("list", Map.of()));
    assertEquals("dev.mpp.node.Main", started("status", Map.of("MPP_TLS_CERT", "f")));
    assertEquals("dev.mpp.node.Main", started("status", Map.of("MPP_CONTEXT", "c")));
    Path contexts = folder.resolve("mpp").resolve("contexts.yml");
    Files.createDirectories(contexts.getParent());
    Files.writeString(contexts, "");
    assertEquals("dev.mpp.node.Main", started("status", Map.of()));
  }

  /** The class that the launcher starts for this command line. */
  private String started(String words, Map<String, String> environment) throws Exception {
    Map<String, String> all = new HashMap<>(environment);
    all.put("XDG_CONFIG_HOME", folder.toString());
    Result chosen =
        run(
            List.of(
                "bash",
                "-c",
                "source \"$0\"; java_options " + words + "; echo $main",
                Programs.JAVA_OPTIONS),
            all);
    assertEquals("", chosen.err());
    return chosen.out().strip();
  }

  /** The answer has every field there is, so that everything is printed that can be. */
  @Test
  void theJarsThatTheLauncherGivesItAreEnough() throws Exception {
    Server node = HostileNode.start();
    try {
      Result result = status("127.0.0.1:" + node.getPort(), Map.of());
      // Without an archive of classes a busy machine may need longer than a node is waited for.
      for (int i = 0; i < 3 && result.exit() == 3; i++) {
        result = status("127.0.0.1:" + node.getPort(), Map.of());
      }
      assertEquals("", result.err());
      assertTrue(result.out().lines().count() > 5, result.out());
      String loaded = Files.readString(folder.resolve("loaded"));
      assertLacks(loaded, "picocli", "com.fasterxml", "org.slf4j");
    } finally {
      node.shutdownNow();
    }
  }

  @Test
  void itSaysThatNobodyAnswers() throws Exception {
    Result result = status("127.0.0.1:1", Map.of()).exits(3);
    assertEquals(
        "mpp: cannot reach 127.0.0.1:1 (connection refused) (set --node or MPP_NODE)\n",
        result.err());
    String withDemo = status("127.0.0.1:1", Map.of("MPP_DEMO", "./mpp demo")).err();
    assertTrue(withDemo.endsWith("; for the demo: ./mpp demo)\n"), withDemo);
  }

  private Result status(String node, Map<String, String> more)
      throws IOException, InterruptedException {
    Map<String, String> environment = new HashMap<>(more);
    environment.putAll(Map.of("CLASSPATH", classPath(), "MPP_NODE", node));
    List<String> java =
        List.of(
            Programs.JAVA,
            "-XX:TieredStopAtLevel=1",
            "-Xlog:class+load:file=" + folder.resolve("loaded"),
            "dev.mpp.cli.QuickStatus");
    return run(java, environment);
  }

  /** The launcher's choice among this test's jars; the project's own are folders here. */
  private static String classPath() throws IOException, InterruptedException {
    String[] all = System.getProperty("java.class.path").split(File.pathSeparator);
    List<String> choose =
        new ArrayList<>(
            List.of(
                "bash",
                "-c",
                "source \"$0\"; java_options status; class_path \"$@\"; echo \"$CLASSPATH\"",
                Programs.JAVA_OPTIONS));
    choose.addAll(List.of(all));
    Result chosen = run(choose, Map.of());
    assertEquals("", chosen.err());
    return String.join(
        File.pathSeparator,
        Stream.concat(
                Stream.of(all).filter(e -> e.endsWith(Path.of("target", "classes").toString())),
                Stream.of(chosen.out().strip()))
            .toList());
  }

  private static Result run(List<String> command, Map<String, String> environment)
      throws IOException, InterruptedException {
    Path err = Files.createTempFile("quick", "err");
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(err.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("MPP_"));
    builder.environment().putAll(environment);
    Process process = builder.start();
    String out = new String(process.getInputStream().readAllBytes(), UTF_8);
    Result result = new Result(process.waitFor(), out, Files.readString(err));
    Files.delete(err);
    return result;
  }
}
