package dev.mpp.chaos.process;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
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
  private static final Duration RELOADED = Duration.ofSeconds(60);

  private final Place place;
  private final String node;
  private final Children children;
  private final Program program;
  private volatile String configuration = "";
  private volatile boolean bootstrap;

  /**
   * What starts a node.
   *
   * @param words before {@code node --config}
   */
  public record Program(List<String> words, Map<String, String> environment) {
    public Program {
      words = List.copyOf(words);
      environment = Map.copyOf(environment);
    }

    /** A node by this class, with this process's class path. */
    public static Program of(String main, List<String> options) {
      return new Program(
          java(options, main), Map.of("CLASSPATH", classPath(), "MALLOC_ARENA_MAX", "2"));
    }

    /** With the priority that the package's unit gives it; that takes root. */
    public Program favoured() {
      return new Program(
          Stream.concat(Stream.of("nice", "-n", "-10"), words.stream()).toList(), environment);
    }

    /** With few resources, for a machine that has them all. */
    public static Program small() {
      return of(MAIN, SMALL);
    }

    /** As the installation around this process starts it, with its own options of Java. */
    public static Program installed(List<String> options) {
      String launcher = System.getProperty("mpp.launcher", "");
      return launcher.isEmpty()
          ? of(MAIN, options)
          : new Program(
              List.of(launcher),
              Map.of(
                  "JAVA_HOME", System.getProperty("java.home"),
                  "MPP_JAVA_OPTS", String.join(" ", options)));
    }
  }

  /**
   * @param node {@code address:port} that its commands ask
   */
  public Mpp(Place place, String node, Program program, Children children) {
    this.place = place;
    this.node = node;
    this.program = program;
    this.children = children;
  }

  private static List<String> java(List<String> options, String main) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError"));
    command.addAll(options);
    command.add(main);
    return command;
  }

  /** This process's own; absolute, because the others run in other folders. */
  public static String classPath() {
    return Stream.of(System.getProperty("java.class.path").split(":"))
        .map(entry -> Path.of(entry).toAbsolutePath().toString())
        .collect(Collectors.joining(":"));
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
    bootstrap = true;
    try {
      return start();
    } finally {
      bootstrap = false;
    }
  }

  @Override
  Child launch() {
    Folder.write(file(), configuration);
    List<String> command = new ArrayList<>(place.entrance().words());
    command.addAll(program.words());
    command.addAll(List.of("node", "--config", file().toString()));
    if (bootstrap) {
      command.add("--bootstrap");
    }
    return children.start(
        "node-" + place.label(), command, program.environment(), place.folder(), log());
  }

  /**
   * Gives it another mpp.yml while it runs, and has it read that.
   *
   * @return the line of its log that says what came of it
   */
  public String reload(String text) {
    long before = Io.get(() -> Files.size(log()));
    Folder.write(file(), text);
    running().orElseThrow().hangUp();
    if (!Deadline.await(RELOADED, () -> !readAnew(before).isEmpty())) {
      throw new Trouble(place.label() + " did not read its configuration anew", text);
    }
    return readAnew(before);
  }

  private String readAnew(long position) {
    return Io.get(
        () -> {
          try (InputStream in = Files.newInputStream(log())) {
            in.skipNBytes(position);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains(" - read anew: "))
                .findFirst()
                .orElse("");
          }
        });
  }

  /**
   * What a command answered.
   *
   * @param status its exit status
   * @param text all that it printed
   */
  public record Answer(int status, String text) {}

  /** Runs one command to its end, which has to come within some minutes. */
  public Answer order(String... arguments) {
    return order(Duration.ofMinutes(3), arguments);
  }

  public Answer order(Duration limit, String... arguments) {
    Path log = place.folder().resolve("order-" + Long.toString(System.nanoTime(), 36) + ".log");
    Child child = start(log, arguments);
    if (!Deadline.await(limit, () -> !child.alive())) {
      child.kill();
      String what = "mpp " + String.join(" ", arguments);
      throw new Trouble(
          "%s did not end within %d s".formatted(what, limit.toSeconds()), Folder.tail(log, 12));
    }
    String text = Io.get(() -> Files.readString(log));
    Io.get(() -> Files.deleteIfExists(log));
    return new Answer(child.exitCode(), text);
  }

  /** Starts one command; the log gets all of its output. */
  public Child start(Path log, String... arguments) {
    return children.start(
        "order-" + place.label(), command(arguments), environment(), place.folder(), log);
  }

  /** One that asks something; fails with what it said unless it succeeds. */
  public String typing(String input, String... arguments) {
    String what = "mpp " + String.join(" ", arguments);
    return children.run(what, command(arguments), environment(), place.folder(), input);
  }

  private List<String> command(String... arguments) {
    List<String> command = new ArrayList<>(place.entrance().words());
    command.addAll(java(List.of("-XX:TieredStopAtLevel=1", "-Xmx128m"), MAIN));
    command.addAll(Arrays.asList(arguments));
    return command;
  }

  private Map<String, String> environment() {
    Map<String, String> environment = new HashMap<>(Map.of("CLASSPATH", classPath()));
    environment.put("MPP_NODE", node);
    return environment;
  }
}
