package dev.mpp.cli.install;

import dev.mpp.cli.install.InstallPlan.Ownership;
import dev.mpp.cli.install.OptionFiles.Option;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Asks a server's own program how it reads option files, by running it with {@code --verbose
 * --help}. The program runs as the server's user, because that user may be able to replace it or
 * its plugins, and with an empty data directory, so that it does not disturb the running server.
 *
 * @param arguments the server's command line, without the program
 * @param environment the variables that select option files and libraries, as {@code NAME=value}
 */
record ServerProgram(Path path, List<String> arguments, List<String> environment, NodeUser user) {
  private static final String SELECTING_VARIABLES =
      "(HOME|MYSQL_HOME|MARIADB_HOME|MYSQL_GROUP_SUFFIX|LD_LIBRARY_PATH)=.*";

  /** The last argument's value. The output has it only if the program parsed all options. */
  private static final String END_MARKER = "mpp-config-install";

  /** Describes the program of a running server. */
  static ServerProgram of(ServerProcess server) throws IOException {
    Path process = Path.of("/proc", Long.toString(server.pid()));
    List<String> status = Files.readAllLines(process.resolve("status"));
    List<Integer> groups = new ArrayList<>(parseIds(status, "Gid:").subList(0, 1));
    groups.addAll(parseIds(status, "Groups:"));
    String environment =
        new String(Files.readAllBytes(process.resolve("environ")), StandardCharsets.UTF_8);
    // After a package upgrade, the new file at the same path performs the next start.
    String path = Files.readSymbolicLink(process.resolve("exe")).toString();
    return new ServerProgram(
        Path.of(path.replaceFirst(" \\(deleted\\)$", "")),
        server.arguments(),
        Stream.of(environment.split("\0", -1)).filter(v -> v.matches(SELECTING_VARIABLES)).toList(),
        new NodeUser(parseIds(status, "Uid:").getFirst(), groups));
  }

  private static List<Integer> parseIds(List<String> status, String label) {
    return status.stream()
        .filter(line -> line.startsWith(label))
        .flatMap(line -> Stream.of(line.split("\\s+")).skip(1))
        .map(Integer::parseUnsignedInt)
        .toList();
  }

  /** Returns the files and groups that the program reads with the server's command line. */
  OptionFiles.Sources findSources() throws IOException {
    List<String> output;
    try (ScratchDirectory scratch = new ScratchDirectory()) {
      output = run(scratch, arguments.stream().filter(ServerProgram::selectsFiles).toList());
    }
    String groupsLabel = "The following groups are read: ";
    for (int i = 1; i < output.size(); i++) {
      if (output.get(i).startsWith(groupsLabel)) {
        Set<String> groups =
            Set.copyOf(List.of(output.get(i).substring(groupsLabel.length()).split(" ")));
        // Even with one of these arguments, the program lists its default files.
        boolean replacesDefaults =
            arguments.stream().anyMatch(a -> a.matches("--no-defaults|--defaults-file=.*"));
        return new OptionFiles.Sources(
            replacesDefaults
                ? OptionFiles.listTopLevelFiles(arguments)
                : Stream.of(output.get(i - 1).split(" ")).flatMap(this::expandHome).toList(),
            groups::contains);
      }
    }
    throw new IOException(path + " --verbose --help fails as the server's user; run it to see why");
  }

  private Stream<Path> expandHome(String file) {
    return file.startsWith("~/")
        ? environment.stream()
            .filter(variable -> variable.startsWith("HOME="))
            .map(variable -> Path.of(variable.substring("HOME=".length()), file.substring(2)))
        : Stream.of(Path.of(file));
  }

  private static boolean selectsFiles(String argument) {
    return argument.startsWith("--defaults-") || argument.equals("--no-defaults");
  }

  /**
   * Returns the values with which the server would start, as the program prints them.
   *
   * @param files the option files, of which the program reads a temporary copy
   * @param lastArguments arguments that override the files and the server's command line
   * @return the values keyed by {@link Option#name}
   * @throws IOException if the program cannot tell
   */
  Map<String, String> readValues(OptionFiles files, List<String> lastArguments) throws IOException {
    List<String> output;
    try (ScratchDirectory scratch = new ScratchDirectory()) {
      List<String> all = new ArrayList<>();
      all.add("--defaults-file=" + copyFiles(files, scratch));
      arguments.stream().filter(a -> a.startsWith("--defaults-group-suffix")).forEach(all::add);
      arguments.stream().filter(argument -> !selectsFiles(argument)).forEach(all::add);
      all.addAll(lastArguments);
      output = run(scratch, all);
    }
    // The exit status says nothing: without its data directory, MariaDB does not know the options
    // of installed plugins, and fails after it has printed the values.
    Map<String, String> values = new HashMap<>();
    output.stream()
        .dropWhile(line -> !line.startsWith("-----"))
        .skip(1)
        .takeWhile(line -> !line.isEmpty())
        .map(line -> line.split(" +", 2))
        .forEach(row -> values.put(Option.parse(row[0], "").name(), row[row.length - 1].strip()));
    if (!END_MARKER.equals(values.get("report_password"))) {
      // The program's message can quote a password.
      throw new IOException(path + " --verbose --help rejects an option; run it to see which");
    }
    return values;
  }

  /** Copies the files that the server reads, and returns the copy that includes the others. */
  private Path copyFiles(OptionFiles files, ScratchDirectory scratch) throws IOException {
    StringBuilder includes = new StringBuilder();
    List<OptionFiles.Part> parts = files.parts();
    for (int i = 0; i < parts.size(); i++) {
      if (isReadByServer(parts.get(i).file(), files)) {
        Path copy = scratch.write(i + ".cnf", parts.get(i).text(), user);
        includes.append("!include ").append(copy).append('\n');
      }
    }
    return scratch.write("my.cnf", includes.toString(), user);
  }

  /**
   * Returns whether the file can affect the server. The servers skip a world-writable file.
   *
   * @throws IOException if the answer depends on whether the server is started as root
   */
  private boolean isReadByServer(Path file, OptionFiles files) throws IOException {
    if (!Files.exists(file)) {
      return true; // The file is only planned.
    }
    if ((Ownership.of(file).mode() & 0002) != 0) {
      return false;
    }
    if (isCurrentUser() || runAsServer(List.of("test", "-r", file.toString())).succeeded()) {
      return true;
    }
    if (files.hasServerOptions(file)) {
      throw new IOException("the server's user cannot read " + file);
    }
    return false;
  }

  private List<String> run(ScratchDirectory scratch, List<String> options) throws IOException {
    List<String> command = new ArrayList<>(List.of(path.toString()));
    command.addAll(options);
    command.addAll(
        List.of(
            "--datadir=" + scratch.emptyDirectory(),
            "--loose-daemonize=0",
            "--report-password=" + END_MARKER,
            "--verbose",
            "--help"));
    return runAsServer(command).output().lines().toList();
  }

  private boolean isCurrentUser() throws IOException {
    return user.uid() == Ownership.ofCurrentUser(0).uid();
  }

  private HostCommand runAsServer(List<String> command) throws IOException {
    List<String> all = new ArrayList<>();
    if (!isCurrentUser()) {
      all.addAll(
          List.of(
              "setpriv",
              "--no-new-privs",
              "--reuid=" + Integer.toUnsignedString(user.uid()),
              "--regid=" + Integer.toUnsignedString(user.groups().getFirst()),
              user.groups().stream()
                  .map(Integer::toUnsignedString)
                  .collect(Collectors.joining(",", "--groups=", "")),
              // Without a session of its own, the program could type into root's terminal.
              "setsid",
              "--wait"));
    }
    // The variables come from the server, so they must not reach a program that runs as root.
    all.addAll(List.of("env", "-i"));
    all.addAll(environment);
    all.addAll(command);
    return HostCommand.runForOutput(all);
  }

  /** A temporary directory in which the server's user can read its own files, but write nothing. */
  private static final class ScratchDirectory implements AutoCloseable {
    private final Path directory = Files.createTempDirectory("mpp-options-");

    ScratchDirectory() throws IOException {
      Files.setAttribute(directory, "unix:mode", 0711);
      Files.setAttribute(Files.createDirectory(emptyDirectory()), "unix:mode", 0555);
    }

    Path emptyDirectory() {
      return directory.resolve("data");
    }

    /** Writes a file that only the user can read. The text has one character for each byte. */
    Path write(String name, String text, NodeUser user) throws IOException {
      Path file = directory.resolve(name);
      InstallPlan.write(
          file,
          text.getBytes(StandardCharsets.ISO_8859_1),
          new Ownership(user.uid(), user.groups().getFirst(), 0400));
      return file;
    }

    @Override
    public void close() throws IOException {
      try (Stream<Path> entries = Files.walk(directory)) {
        for (Path entry : entries.toList().reversed()) {
          Files.delete(entry);
        }
      }
    }
  }
}
