package dev.mpp.chaos.process;

import dev.mpp.chaos.process.SystemCommands.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A site's MPP node in a lab. Also runs CLI commands on that site's host. */
public final class LabNode extends RestartableProcess {
  /**
   * Several nodes share this machine: no time for the optimising compiler, or for full collections
   * while classes are loaded.
   */
  public static final List<String> SMALL_JVM_OPTIONS =
      List.of("-XX:TieredStopAtLevel=1", "-Xmx256m", "-XX:MetaspaceSize=128m");

  private static final String MAIN = "dev.mpp.cli.Main";
  private static final Program CLI =
      Program.of(MAIN, List.of("-XX:TieredStopAtLevel=1", "-Xmx128m"));

  private final Map<String, String> cliEnvironment;
  private final Program program;
  private volatile String configuration = "";
  private volatile Path configFile;

  /**
   * How to launch a node.
   *
   * @param command the command line before {@code node --config}
   */
  public record Program(List<String> command, Map<String, String> environment) {
    /** Launches the given main class with this process's class path. */
    public static Program of(String main, List<String> options) {
      List<String> command =
          new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
      command.add("--enable-native-access=ALL-UNNAMED");
      command.add("--sun-misc-unsafe-memory-access=allow");
      command.add("-Dio.netty.transport.noNative=true");
      command.addAll(List.of("-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError"));
      command.addAll(options);
      command.add(main);
      // Absolute, because the others run in other folders.
      String classPath =
          Stream.of(System.getProperty("java.class.path").split(":"))
              .map(entry -> Path.of(entry).toAbsolutePath().toString())
              .collect(Collectors.joining(":"));
      return new Program(command, Map.of("CLASSPATH", classPath, "MALLOC_ARENA_MAX", "2"));
    }

    /**
     * Returns a copy with the nice level of the packaged systemd unit. Requires root.
     *
     * <p>With autogroup scheduling, a nice level has an effect only within a session (see
     * sched(7)). A node that leads its own session therefore also sets the nice level of its
     * autogroup.
     */
    public Program withHighPriority() {
      String script =
          """
          read -r _ _ _ _ _ session _ </proc/self/stat
          if [ "$session" = $$ ] && [ -w /proc/self/autogroup ]; then
            echo -10 >/proc/self/autogroup
          fi
          exec nice -n -10 "$@"
          """;
      Stream<String> nice = Stream.of("sh", "-c", script, "sh");
      return new Program(Stream.concat(nice, command.stream()).toList(), environment);
    }

    /** Launches a node with few resources, so that many fit on one machine. */
    public static Program small() {
      return of(MAIN, SMALL_JVM_OPTIONS);
    }

    /** Launches through the installation's launcher script and its JVM options, if there is one. */
    public static Program installed(List<String> options) {
      String launcher = System.getProperty("mpp.launcher", "");
      String java = System.getProperty("java.home");
      var environment = Map.of("JAVA_HOME", java, "MPP_JAVA_OPTS", String.join(" ", options));
      return launcher.isEmpty() ? of(MAIN, options) : new Program(List.of(launcher), environment);
    }

    /**
     * Like {@link #installed}, but runs another main class with this process's class path. The
     * launcher still appends the name of MPP's own main class, so {@code main} receives that name
     * as its first argument.
     */
    public static Program installedWithMain(Class<?> main, List<String> options) {
      String classPath = Objects.requireNonNull(CLI.environment.get("CLASSPATH"));
      return installed(
          Stream.concat(options.stream(), Stream.of("-cp", classPath, main.getName())).toList());
    }

    private List<String> withArguments(String... arguments) {
      return Stream.concat(command.stream(), Stream.of(arguments)).toList();
    }
  }

  /**
   * Defines the node.
   *
   * @param operatorAddress the {@code address:port} to which CLI commands connect
   */
  public LabNode(LabHost host, String operatorAddress, Program program, ProcessLauncher launcher) {
    super(host, launcher);
    this.program = program;
    configFile = host.folder().resolve("mpp.yml");
    cliEnvironment = new HashMap<>(CLI.environment);
    cliEnvironment.put("MPP_NODE", operatorAddress);
  }

  /** Returns the environment with which a CLI command finds its classes and this node. */
  public Map<String, String> cliEnvironment() {
    return new HashMap<>(cliEnvironment);
  }

  /** Makes later CLI commands prefer the programs in the directory. */
  public void prependToCliPath(Path directory) {
    cliEnvironment.put(
        "PATH", directory + ":" + System.getenv().getOrDefault("PATH", "/usr/bin:/bin"));
  }

  @Override
  public Path log() {
    return host.folder().resolve("node.log");
  }

  public Path configFile() {
    return configFile;
  }

  /** From its next start, the node uses this file, which {@code mpp config install} has written. */
  public void useInstalledConfig(Path file) {
    configFile = file;
    configuration = UncheckedIo.read(file);
  }

  /** Sets the content of mpp.yml, which is written now and at every start. */
  public void configure(String text) {
    configuration = text;
    LabDirectory.write(configFile(), text);
  }

  /** Returns the text last passed to {@link #configure}. */
  public String configuration() {
    return configuration;
  }

  /** Deletes the node's data and starts it with {@code --bootstrap}. */
  public ChildProcess bootstrap() {
    LabDirectory.deleteRecursively(host.folder().resolve("data"));
    return adopt(launch("node", "--config", configFile().toString(), "--bootstrap"));
  }

  @Override
  ChildProcess launch() {
    return launch("node", "--config", configFile().toString());
  }

  /** Writes the node's configuration file and starts MPP with the arguments. */
  private ChildProcess launch(String... arguments) {
    LabDirectory.write(configFile(), configuration);
    List<String> command = new ArrayList<>(program.withArguments(arguments));
    backendAddress.ifPresent(address -> command.add("--listen-peer-address=" + address));
    return spawn("node", command, program.environment, log());
  }

  /** Runs an {@code mpp} command, waiting up to three minutes. */
  public Result runCli(String... arguments) {
    return runCli(Duration.ofMinutes(3), arguments);
  }

  /**
   * Runs an {@code mpp} command and returns its exit status and output. Kills the command and
   * throws if it exceeds the time limit.
   */
  public Result runCli(Duration limit, String... arguments) {
    Path log = host.folder().resolve("order-" + Long.toString(System.nanoTime(), 36) + ".log");
    ChildProcess child = startCli(log, arguments);
    if (!child.awaitExit(limit)) {
      child.kill();
      String message =
          "mpp %s did not exit within %d s"
              .formatted(String.join(" ", arguments), limit.toSeconds());
      throw new LabException(message, LabDirectory.tail(log, 12));
    }
    Result result = new Result(child.exitCode(), UncheckedIo.read(log));
    LabDirectory.deleteRecursively(log);
    return result;
  }

  /** Starts an {@code mpp} command that writes all output to the log. */
  public ChildProcess startCli(Path log, String... arguments) {
    return spawn("order", CLI.withArguments(arguments), cliEnvironment, log);
  }

  /**
   * Runs an {@code mpp} command with the given standard input and returns its output.
   *
   * @throws LabException with the output if it fails
   */
  public String runCliWithInput(String input, String... arguments) {
    List<String> command = host.network().wrapCommand(CLI.withArguments(arguments));
    return SystemCommands.execute(command, cliEnvironment, host.folder(), input)
        .orFail("mpp " + String.join(" ", arguments));
  }
}
