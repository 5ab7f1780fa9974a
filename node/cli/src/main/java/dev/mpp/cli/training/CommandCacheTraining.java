package dev.mpp.cli.training;

import dev.mpp.access.OperatorSocket;
import dev.mpp.cli.Main;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.Terminal;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The training run of {@code lib/create-command-cache.sh}: runs the most frequent commands against
 * a {@link TrainingDeployment}. The deployment has its own JVM, because every command loads all
 * classes in the cache.
 *
 * <p>The cache contains code that root runs, so it is stored beside the jars, where the user mpp
 * cannot write.
 */
public final class CommandCacheTraining {
  private static final List<String> COMMANDS =
      List.of(
          "status",
          "status --all",
          "status --json",
          "journal",
          "journal --json",
          "ready",
          "reload --dry-run");

  private CommandCacheTraining() {}

  /**
   * Runs the commands, and throws if one cannot reach the node.
   *
   * @param args an empty directory for the deployment. {@code MPP_CONFIG} must name {@code mpp.yml}
   *     in it
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    Main.ensureMinimumCarrierThreads();
    Path directory = Path.of(args[0]).toAbsolutePath();
    Process deployment = startDeployment(directory);
    try (BufferedReader output = deployment.inputReader()) {
      String node =
          output
              .lines()
              .filter(line -> line.startsWith(TrainingDeployment.READY_PREFIX))
              .findFirst()
              .orElseThrow(() -> new IOException("the training node did not start"))
              .substring(TrainingDeployment.READY_PREFIX.length());
      Path contexts = directory.resolve("contexts.yml");
      Files.writeString(contexts, "contexts: {training: {nodes: ['" + node + "']}}");
      for (String command : COMMANDS) {
        run(command, "--contexts=" + contexts, "--context=training", "--tls=" + directory);
      }
      // The owner's own contexts file would lead the commands to a real deployment.
      String noContexts = "--contexts=" + directory.resolve("none");
      runDatabaseCommands(noContexts, directory.resolve("password"));
      DatabaseClasses.load();
      // On a node's host, commands read mpp.yml and use the socket, unless its path is too long.
      if (Files.exists(OperatorSocket.path(directory.resolve("data/a")))) {
        run("status", noContexts);
      }
    } finally {
      var _ = deployment.destroyForcibly().waitFor();
    }
  }

  /** These commands end at their login, because the deployment has no database server. */
  private static void runDatabaseCommands(String contexts, Path password) {
    for (String[] words :
        List.of(
            new String[] {contexts, "mysql", "check"},
            new String[] {
              contexts, "mysql", "prepare", "--all", "--admin-password-file=" + password
            })) {
      var _ = Main.commandLine(Terminal.system(), words).execute(words);
    }
  }

  private static Process startDeployment(Path directory) throws IOException {
    var java =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "-Djava.io.tmpdir=" + directory,
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            TrainingDeployment.class.getName(),
            directory.toString());
    java.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    return java.redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  private static void run(String command, String... options) throws IOException {
    // The training run may be slow.
    String[] words =
        Stream.of(Stream.of("--timeout=60"), Stream.of(options), Stream.of(command.split(" ")))
            .flatMap(part -> part)
            .toArray(String[]::new);
    // Other exit statuses describe the health of the service.
    if (Main.commandLine(Terminal.system(), words).execute(words) == CliFailure.UNREACHABLE) {
      throw new IOException("mpp " + String.join(" ", words) + " failed");
    }
  }
}
