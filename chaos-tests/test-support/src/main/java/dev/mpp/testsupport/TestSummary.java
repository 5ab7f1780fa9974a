package dev.mpp.testsupport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Summarises the Surefire and Failsafe reports of all modules, and decides whether a run passed.
 *
 * <p>{@code ./mpp test} runs this file from source, even after a failed build, so the class may use
 * only the JDK. Not thread-safe.
 */
final class TestSummary {
  private static final int MAX_REPORT_DEPTH = 6;
  private static final int SLOWEST_CLASSES = 10;
  private static final int MAX_MESSAGE_LENGTH = 160;

  /** Matches the path of a report, relative to the checkout. The group is the module. */
  private static final Pattern REPORT =
      Pattern.compile("(.+)/target/(?:surefire|failsafe)-reports/.*TEST-.*\\.xml");

  private static final class Counts {
    private int passed;
    private int failed;
    private int skipped;
  }

  private final Map<String, Counts> modules = new TreeMap<>();
  private final Map<String, Double> secondsByClass = new TreeMap<>();

  /** For each reason, the class name of every test that was skipped. */
  private final Map<String, List<String>> skipped = new TreeMap<>();

  private final List<String> rerun = new ArrayList<>();

  /** The failed tests and build steps. */
  private final List<String> failures = new ArrayList<>();

  private TestSummary() {}

  /**
   * Prints the summary, and exits with 1 if anything failed.
   *
   * @param args the checkout's directory, followed by the names of the build steps that failed
   */
  public static void main(String[] args) throws IOException {
    TestSummary summary = read(Path.of(args[0]), List.of(args).subList(1, args.length));
    System.out.print("\n" + summary.format());
    System.exit(summary.hasFailures() ? 1 : 0);
  }

  /** Reads all reports under the checkout's directory. */
  static TestSummary read(Path checkout, List<String> failedSteps) throws IOException {
    TestSummary summary = new TestSummary();
    try (Stream<Path> files = Files.walk(checkout, MAX_REPORT_DEPTH)) {
      for (Path file : files.sorted().toList()) {
        Matcher report = REPORT.matcher(checkout.relativize(file).toString());
        if (report.matches()) {
          summary.addReport(report.group(1), file);
        }
      }
    }
    failedSteps.forEach(step -> summary.failures.add("step " + step + "; see the output above"));
    return summary;
  }

  boolean hasFailures() {
    return !failures.isEmpty();
  }

  private void addReport(String module, Path report) throws IOException {
    Element suite;
    try {
      suite =
          DocumentBuilderFactory.newInstance()
              .newDocumentBuilder()
              .parse(report.toFile())
              .getDocumentElement();
    } catch (ParserConfigurationException | SAXException e) {
      failures.add(report + " cannot be read: " + e.getMessage());
      return;
    }
    // The time of the suite includes the class's set-up, such as the start of its servers.
    String seconds = suite.getAttribute("time").replace(",", "");
    if (!seconds.isEmpty()) {
      secondsByClass.merge(
          simpleName(suite.getAttribute("name")), Double.parseDouble(seconds), Double::sum);
    }
    NodeList tests = suite.getElementsByTagName("testcase");
    for (int i = 0; i < tests.getLength(); i++) {
      addTest(modules.computeIfAbsent(module, _ -> new Counts()), (Element) tests.item(i));
    }
  }

  private void addTest(Counts counts, Element test) {
    String className = simpleName(test.getAttribute("classname"));
    String name = className + "." + test.getAttribute("name");
    List<Element> problems = children(test, "failure", "error");
    List<Element> skips = children(test, "skipped");
    if (!problems.isEmpty()) {
      counts.failed++;
      String message = firstLine(problems.getFirst());
      failures.add(
          name + ": " + message.substring(0, Math.min(message.length(), MAX_MESSAGE_LENGTH)));
    } else if (!skips.isEmpty()) {
      counts.skipped++;
      String reason =
          firstLine(skips.getFirst()).replaceFirst("^(\\S+Exception: )?(Assumption failed: )?", "");
      skipped.computeIfAbsent(reason, _ -> new ArrayList<>()).add(className);
    } else {
      counts.passed++;
      if (!children(test, "flakyFailure", "flakyError").isEmpty()) {
        rerun.add(name);
      }
    }
  }

  private static String simpleName(String className) {
    return className.replaceFirst(".*\\.", "");
  }

  /** Returns the first child element with each of the tags. */
  private static List<Element> children(Element test, String... tags) {
    return Stream.of(tags)
        .map(test::getElementsByTagName)
        .filter(found -> found.getLength() > 0)
        .map(found -> (Element) found.item(0))
        .toList();
  }

  /** The message is in an attribute, or else at the start of a stack trace. */
  private static String firstLine(Element outcome) {
    String text = outcome.getAttribute("message") + "\n" + outcome.getTextContent();
    return text.strip().lines().findFirst().orElse("no reason given");
  }

  /** Returns the summary. The failures come last, just before the totals. */
  String format() {
    StringBuilder text = new StringBuilder();
    String row = "%-32s %7s %7s %8s\n";
    text.append(row.formatted("Module", "Passed", "Failed", "Skipped"));
    modules.forEach(
        (module, counts) ->
            text.append(row.formatted(module, counts.passed, counts.failed, counts.skipped)));

    text.append("\nSlowest classes:\n");
    secondsByClass.entrySet().stream()
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .limit(SLOWEST_CLASSES)
        .forEach(
            entry ->
                text.append(
                    String.format(Locale.ROOT, "%7.1f s  %s\n", entry.getValue(), entry.getKey())));

    text.append(skipped.isEmpty() ? "\nNo tests were skipped.\n" : "\nSkipped tests by reason:\n");
    skipped.forEach(
        (reason, classes) ->
            text.append(
                "%5d  %s (%s)\n"
                    .formatted(classes.size(), reason, String.join(", ", new TreeSet<>(classes)))));
    rerun.forEach(test -> text.append("Passed only when rerun: ").append(test).append('\n'));
    failures.forEach(failure -> text.append("Failed: ").append(failure).append('\n'));
    return text
        + "%d passed, %d failed, %d skipped\n"
            .formatted(
                modules.values().stream().mapToInt(counts -> counts.passed).sum(),
                failures.size(),
                modules.values().stream().mapToInt(counts -> counts.skipped).sum());
  }
}
