package dev.mpp.cli.install;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The options of a server in the order in which it reads them; the last value wins. See "Using
 * Option Files" in the MySQL manual. This class locates options; only {@link ServerProgram} knows
 * their values for certain. Not thread-safe.
 */
final class OptionFiles {
  /** The servers' own limit for nested includes. */
  private static final int MAX_DEPTH = 10;

  private static final String SERVER_GROUPS =
      "(mysqld|server|mariadb|mariadbd|client-server|galera)(-[0-9.]+)?";

  private final String groupSuffix;
  private final Predicate<String> isServerGroup;
  private final List<Part> parts = new ArrayList<>();
  private final Map<Path, String> plannedFiles;
  private final List<Option> options = new ArrayList<>();
  private final List<Path> includedDirectories = new ArrayList<>();

  /**
   * One option.
   *
   * @param name in lower case, with underscores, and without the prefix {@code loose}
   * @param value {@code 1} or {@code 0} for a Boolean value
   * @param origin the file's path, or a description of another source
   */
  record Option(String name, String value, String origin) {
    static Option parse(String line, String origin) {
      String[] parts = line.replaceFirst("\\s*#.*", "").split("=", 2);
      String name =
          parts[0].strip().toLowerCase(Locale.ROOT).replace('-', '_').replaceFirst("^loose_", "");
      String value = parts.length == 1 ? "1" : parts[1].strip().replaceAll("^['\"]|['\"]$", "");
      return new Option(
          name.replace("slave", "replica").replace("master", "source"),
          value.replaceFirst("(?i)^(on|true)$", "1").replaceFirst("(?i)^(off|false)$", "0"),
          origin);
    }

    /** Returns the command-line argument with the same effect as a line of an option file. */
    static String toArgument(String line) {
      return "--"
          + line.replaceFirst("\\s*#.*", "")
              .strip()
              .replaceFirst("\\s*=\\s*(['\"]?)(.*)\\1$", "=$2");
    }
  }

  /**
   * The files that a server reads first, in order, and the groups that it reads in all files.
   *
   * @param isServerGroup tests a group's name in lower case
   */
  record Sources(List<Path> files, Predicate<String> isServerGroup) {
    /** Returns the usual sources of both flavors, for a server whose program cannot be asked. */
    static Sources assume(List<String> arguments) {
      String suffix = findGroupSuffix(arguments).toLowerCase(Locale.ROOT);
      return new Sources(
          listTopLevelFiles(arguments),
          Pattern.compile(SERVER_GROUPS + "(" + Pattern.quote(suffix) + ")?").asMatchPredicate());
    }
  }

  /**
   * The lines of a file between two include directives, starting with the group that is in effect.
   *
   * @param text has one character for each byte, because an option file has no encoding
   */
  record Part(Path file, String text) {}

  private OptionFiles(
      String groupSuffix, Predicate<String> isServerGroup, Map<Path, String> plannedFiles) {
    this.groupSuffix = groupSuffix;
    this.isServerGroup = isServerGroup;
    this.plannedFiles = plannedFiles;
  }

  /**
   * Reads the option files of a server.
   *
   * @param arguments the server's command line, without the program
   * @param plannedFiles texts to use instead of what is on disk, keyed by real path
   */
  static OptionFiles read(List<String> arguments, Sources sources, Map<Path, String> plannedFiles)
      throws IOException {
    OptionFiles files =
        new OptionFiles(findGroupSuffix(arguments), sources.isServerGroup(), plannedFiles);
    for (Path file : sources.files()) {
      files.readFile(file, 0);
    }
    arguments.stream()
        .filter(argument -> argument.startsWith("--"))
        .forEach(
            argument ->
                files.options.add(
                    Option.parse(argument.substring(2), "the server's command line")));
    return files;
  }

  static List<Path> listTopLevelFiles(List<String> arguments) {
    if (arguments.contains("--no-defaults")) {
      return List.of();
    }
    return findArgument(arguments, "--defaults-file")
        .map(Stream::of)
        .orElseGet(
            () ->
                Stream.concat(
                    Stream.of("/etc/my.cnf", "/etc/mysql/my.cnf"),
                    findArgument(arguments, "--defaults-extra-file").stream()))
        .map(Path::of)
        .toList();
  }

  private static String findGroupSuffix(List<String> arguments) {
    return findArgument(arguments, "--defaults-group-suffix").orElse("");
  }

  private static Optional<String> findArgument(List<String> arguments, String name) {
    return arguments.stream()
        .filter(argument -> argument.startsWith(name + "="))
        .map(argument -> argument.substring(name.length() + 1))
        .findFirst();
  }

  private void readFile(Path file, int depth) throws IOException {
    // A planned file can also be included by name, through a symbolic link.
    String planned = plannedFiles.get(Files.exists(file) ? file.toRealPath() : file);
    if (depth > MAX_DEPTH || (planned == null && !Files.isRegularFile(file))) {
      return;
    }
    byte[] bytes =
        planned != null ? planned.getBytes(StandardCharsets.UTF_8) : Files.readAllBytes(file);
    String groupLine = "";
    StringBuilder part = new StringBuilder();
    for (String rawLine : new String(bytes, StandardCharsets.ISO_8859_1).split("\n", -1)) {
      String line = rawLine.strip();
      if (line.startsWith("!") || line.startsWith("?includedir")) {
        parts.add(new Part(file, part.toString()));
        part = new StringBuilder(groupLine + "\n");
        followDirective(line.substring(1).strip(), depth + 1);
        continue;
      }
      part.append(rawLine).append('\n');
      if (line.startsWith("[")) {
        groupLine = line;
      } else if (line.matches("[A-Za-z].*")
          && isServerGroup.test(
              groupLine.replaceAll("^\\[\\s*|\\s*].*", "").toLowerCase(Locale.ROOT))) {
        options.add(Option.parse(line, file.toString()));
      }
    }
    parts.add(new Part(file, part.toString()));
  }

  private void followDirective(String directive, int depth) throws IOException {
    if (directive.matches("includedir\\s.*")) {
      readDirectory(Path.of(directive.substring("includedir".length()).strip()), depth);
    } else if (directive.matches("include\\s.*")) {
      readFile(Path.of(directive.substring("include".length()).strip()), depth);
    }
  }

  private void readDirectory(Path path, int depth) throws IOException {
    if (!Files.isDirectory(path)) {
      return;
    }
    Path directory = path.toRealPath();
    includedDirectories.add(directory);
    Set<Path> files = new TreeSet<>();
    try (Stream<Path> entries = Files.list(directory)) {
      Stream.concat(entries, plannedFiles.keySet().stream())
          .filter(file -> directory.equals(file.getParent()) && file.toString().endsWith(".cnf"))
          .forEach(files::add);
    }
    for (Path file : files) {
      readFile(file, depth);
    }
  }

  /** Returns the real paths of the {@code !includedir} directories, in reading order. */
  List<Path> includedDirectories() {
    return List.copyOf(includedDirectories);
  }

  /** Returns the value of {@code --defaults-group-suffix}, or an empty string. */
  String groupSuffix() {
    return groupSuffix;
  }

  /** Returns the texts of all files in reading order, without their include directives. */
  List<Part> parts() {
    return parts.stream().filter(part -> !part.text().isBlank()).toList();
  }

  boolean hasServerOptions(Path file) {
    return options.stream().anyMatch(option -> option.origin().equals(file.toString()));
  }

  /** Returns the occurrence of an option that takes effect, unless an abbreviation follows it. */
  Optional<Option> findEffective(String name) {
    return options.reversed().stream()
        .filter(option -> option.name().matches("(skip_|disable_|enable_)?" + Pattern.quote(name)))
        .map(
            option ->
                option.name().equals(name) || option.name().startsWith("enable_")
                    ? option
                    : new Option(name, option.value().equals("0") ? "1" : "0", option.origin()))
        .findFirst();
  }

  /** Returns the last occurrence of an option or of something that may be its abbreviation. */
  Optional<Option> findLastMention(String name) {
    return options.reversed().stream()
        .filter(
            option ->
                name.startsWith(option.name())
                    || name.startsWith(option.name().replaceFirst("^(skip|disable|enable)_", "")))
        .findFirst();
  }
}
