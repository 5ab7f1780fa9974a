package dev.mpp.testsupport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Answers the questions of {@code scripts/test.sh} about the {@link TestParts}. The script runs
 * this file from source before the build, so the class may use only the JDK.
 */
final class TestPartsCommand {
  private static final int LINE_WIDTH = 120;
  private static final String ROW = "%-22s %-9s %7s  %s";

  private final Path checkout;
  private final TestParts parts;

  TestPartsCommand(Path checkout) throws IOException {
    this.checkout = checkout;
    parts = TestParts.read(checkout);
  }

  /**
   * Prints the answer, or exits with 2 after a wrong name or definition.
   *
   * @param args the checkout's directory, followed by the arguments of {@link #answer}
   */
  public static void main(String[] args) throws IOException {
    try {
      new TestPartsCommand(Path.of(args[0]))
          .answer(args[1], List.of(args).subList(2, args.length))
          .forEach(System.out::println);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(2);
    }
  }

  /**
   * Returns the lines of the answer.
   *
   * <ul>
   *   <li>{@code list}: the listing of all parts.
   *   <li>{@code affected FILE…}: the table of the parts to run after these files have changed.
   *   <li>{@code names SCHEDULE…}: the names of the parts with these schedules.
   *   <li>{@code needs PART…}: the prerequisites of these parts.
   *   <li>{@code plan PART}: its shell command, which may be empty, and then its Maven options.
   *   <li>{@code record PART SECONDS}: stores the part's duration, and returns nothing.
   * </ul>
   */
  List<String> answer(String question, List<String> arguments) throws IOException {
    return switch (question) {
      case "list" -> formatListing();
      case "affected" -> formatTable(parts.findAffected(arguments));
      case "names" ->
          parts.all().stream()
              .filter(part -> arguments.contains(part.schedule().toString()))
              .map(TestPart::name)
              .toList();
      case "needs" ->
          arguments.stream().flatMap(name -> parts.find(name).needs().stream()).distinct().toList();
      case "plan" -> plan(parts.find(arguments.getFirst()));
      case "record" -> {
        recordDuration(parts.find(arguments.getFirst()), Integer.parseInt(arguments.getLast()));
        yield List.of();
      }
      default -> throw new IllegalArgumentException("unknown question: " + question);
    };
  }

  private List<String> plan(TestPart part) {
    List<String> lines = new ArrayList<>(List.of(part.command()));
    List<String> classes = parts.listClasses(part);
    if (!part.tag().isEmpty()) {
      lines.add("-Dtest.tags=" + part.tag());
    } else if (!classes.isEmpty()) {
      lines.add(selectClasses(classes, "Test", "-Dtest=", "-Dskip.unit.tests"));
      lines.add(selectClasses(classes, "IT", "-Dit.test=", "-DskipITs"));
    }
    lines.addAll(part.options());
    return lines;
  }

  private static String selectClasses(
      List<String> classes, String suffix, String selectOption, String skipOption) {
    List<String> selected = classes.stream().filter(name -> name.endsWith(suffix)).toList();
    return selected.isEmpty() ? skipOption : selectOption + String.join(",", selected);
  }

  private void recordDuration(TestPart part, int seconds) throws IOException {
    Path file = checkout.resolve(TestParts.DIRECTORY).resolve(part.name() + TestPart.EXTENSION);
    String line = "minutes = " + Math.ceilDiv(seconds, 60);
    Files.writeString(file, Files.readString(file).replaceFirst("(?m)^minutes\\b.*", line));
  }

  /** The table comes last, so that it stays on the screen. */
  private List<String> formatListing() {
    List<String> lines = new ArrayList<>();
    for (TestPart part : parts.all()) {
      lines.add("%s (%s min): %s".formatted(part.name(), part.minutes(), part.subject()));
      lines.addAll(wrap("  covers:  ", part.covers().stream()));
      lines.addAll(wrap("  classes: ", parts.listClasses(part).stream()));
      if (!part.tag().isEmpty()) {
        lines.add("  methods: all that are tagged " + part.tag());
      }
      lines.addAll(wrap("  command: ", Stream.of(part.command().split(" +"))));
      lines.add("");
    }
    lines.addAll(formatTable(parts.all()));
    return lines;
  }

  private static List<String> formatTable(List<TestPart> rows) {
    List<String> lines = new ArrayList<>();
    lines.add(ROW.formatted("PART", "SCHEDULE", "MINUTES", "SUBJECT"));
    rows.forEach(
        part ->
            lines.add(ROW.formatted(part.name(), part.schedule(), part.minutes(), part.subject())));
    if (rows.stream().anyMatch(part -> part.minutes().startsWith("~"))) {
      lines.add("~ marks an estimate. ./mpp test --part NAME --record stores the measured time.");
    }
    return lines;
  }

  private static List<String> wrap(String label, Stream<String> words) {
    List<String> lines = new ArrayList<>();
    for (String word : words.filter(text -> !text.isEmpty()).toList()) {
      if (lines.isEmpty()) {
        lines.add(label + word);
      } else if (lines.getLast().length() + word.length() >= LINE_WIDTH) {
        lines.add(" ".repeat(label.length()) + word);
      } else {
        lines.add(lines.removeLast() + " " + word);
      }
    }
    return lines;
  }
}
