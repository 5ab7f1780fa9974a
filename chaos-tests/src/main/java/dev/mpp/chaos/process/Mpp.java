package dev.mpp.chaos.process;

import dev.mpp.chaos.process.Tool.Answer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** MPP at one site: its node, and the commands of whoever is logged in there. */
public final class Mpp extends Daemon {
  /** Several nodes share this machine: no time for the optimising compiler. */
  public static final List<String> SMALL = List.of("-XX:TieredStopAtLevel=1", "-Xmx256m");

  private static final String MAIN = "dev.mpp.node.Main";
  private static final Program COMMANDS =
      Program.of(MAIN, List.of("-XX:TieredStopAtLevel=1", "-Xmx128m"));

  private final Map<String, String> asking;
  private final Program program;
  private volatile String configuration = "";

  /**
   * What starts a node.
   *
   * @param words before {@code node --config}
   */
  public record Program(List<String> words, Map<String, String> environment) {
    /** A node by this class, with this process's class path. */
    public static Program of(String main, List<String> options) {
      List<String> words = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
      words.add("--enable-native-access=ALL-UNNAMED");
      words.add("--sun-misc-unsafe-memory-access=allow");
      words.addAll(List.of("-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError"));
      words.addAll(options);
      words.add(main);
      // Absolute, because the others run in other folders.
      String classPath =
          Stream.of(System.getProperty("java.class.path").split(":"))
              .map(entry -> Path.of(entry).toAbsolutePath().toString())
              .collect(Collectors.joining(":"));
      return new Program(words, Map.of("CLASSPATH", classPath, "MALLOC_ARENA_MAX", "2"));
    }

    /** With the priority that the package's unit gives it; that takes root. */
    public Program favoured() {
      Stream<String> nice = Stream.of("nice", "-n", "-10");
      return new Program(Stream.concat(nice, words.stream()).toList(), environment);
    }

    /** With few resources, for a machine that has them all. */
    public static Program small() {
      return of(MAIN, SMALL);
    }

    /** As the installation around this process starts it, with its own options of Java. */
    public static Program installed(List<String> options) {
      String launcher = System.getProperty("mpp.launcher", "");
      String java = System.getProperty("java.home");
      var environment = Map.of("JAVA_HOME", java, "MPP_JAVA_OPTS", String.join(" ", options));
      return launcher.isEmpty() ? of(MAIN, options) : new Program(List.of(launcher), environment);
    }

    private List<String> with(String... arguments) {
      return Stream.concat(words.stream(), Stream.of(arguments)).toList();
    }
  }

  /**
   * @param node {@code address:port} that its commands ask
   */
  public Mpp(Place place, String node, Program program, Children children) {
    super(place, children);
    this.program = program;
    asking = new HashMap<>(COMMANDS.environment);
    asking.put("MPP_NODE", node);
  }

  /** Variables with which a command finds its classes, and this node. */
  public Map<String, String> environment() {
    return new HashMap<>(asking);
  }

  @Override
  public Path log() {
    return place.folder().resolve("node.log");
  }

  public Path file() {
    return place.folder().resolve("mpp.yml");
  }

  /** Content of its mpp.yml, which is written now and at each start. */
  public void configure(String text) {
    configuration = text;
    Folder.write(file(), text);
  }

  /** As {@link #configure} had it. */
  public String configuration() {
    return configuration;
  }

  /** For the first time: the ledger does not exist anywhere yet. */
  public Child bootstrap() {
    Folder.wipe(place.folder().resolve("data"));
    return adopt(launch("node", "--config", file().toString(), "--bootstrap"));
  }

  @Override
  Child launch() {
    return launch("node", "--config", file().toString());
  }

  private Child launch(String... arguments) {
    Folder.write(file(), configuration);
    List<String> command = new ArrayList<>(program.with(arguments));
    backendAddress.ifPresent(address -> command.add("--listen-peer-address=" + address));
    return spawn("node", command, program.environment, log());
  }

  /** Runs one command to its end, which has to come within some minutes. */
  public Answer order(String... arguments) {
    return order(Duration.ofMinutes(3), arguments);
  }

  public Answer order(Duration limit, String... arguments) {
    Path log = place.folder().resolve("order-" + Long.toString(System.nanoTime(), 36) + ".log");
    Child child = start(log, arguments);
    if (!child.await(limit)) {
      child.kill();
      String what =
          "mpp %s did not end within %d s"
              .formatted(String.join(" ", arguments), limit.toSeconds());
      throw new Trouble(what, Folder.tail(log, 12));
    }
    Answer answer = new Answer(child.exitCode(), Io.read(log));
    Folder.wipe(log);
    return answer;
  }

  /** Starts one command; the log gets all of its output. */
  public Child start(Path log, String... arguments) {
    return spawn("order", COMMANDS.with(arguments), asking, log);
  }

  /** One that asks something; fails with what it said unless it succeeds. */
  public String typing(String input, String... arguments) {
    List<String> command = place.entrance().before(COMMANDS.with(arguments));
    return Tool.answer(command, asking, place.folder(), input)
        .orFail("mpp " + String.join(" ", arguments));
  }
}
