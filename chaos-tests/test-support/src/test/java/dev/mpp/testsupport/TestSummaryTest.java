package dev.mpp.testsupport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the summary generated from JUnit XML reports. */
class TestSummaryTest {
  @TempDir private Path checkout;

  private void writeReport(String directory, String className, double seconds, String tests)
      throws IOException {
    Files.writeString(
        Files.createDirectories(checkout.resolve(directory)).resolve("TEST-" + className + ".xml"),
        "<testsuite name=\"a.%s\" time=\"%s\">%s</testsuite>".formatted(className, seconds, tests));
  }

  private void writePassingReport(String className, double seconds) throws IOException {
    String test = "<testcase classname=\"a.%s\" name=\"passes\"/>".formatted(className);
    writeReport("core/target/surefire-reports", className, seconds, test);
  }

  @Test
  void reportsModulesSkippedTestsRerunsAndFailures() throws IOException {
    writePassingReport("CoreTest", 0.5);
    writeReport(
        "node/mysql/target/failsafe-reports/parallel",
        "OneIT",
        12,
        """
        <testcase classname="a.OneIT" name="passes"/>
        <testcase classname="a.OneIT" name="flakes"><flakyFailure/></testcase>
        <testcase classname="a.OneIT" name="fails"><error message="no route"/></testcase>
        <testcase classname="a.OneIT" name="disabled"><skipped message="no MySQL"/></testcase>
        <testcase classname="a.TwoIT" name="aborted">
          <skipped>org.opentest4j.TestAbortedException: Assumption failed: no MySQL
            at a.TwoIT.aborted</skipped>
        </testcase>
        """);
    TestSummary summary = TestSummary.read(checkout, List.of());
    assertTrue(summary.hasFailures());
    assertEquals(
        """
        Module                            Passed  Failed  Skipped
        core                                   1       0        0
        node/mysql                             2       1        2

        Slowest classes:
           12.0 s  OneIT
            0.5 s  CoreTest

        Skipped tests by reason:
            2  no MySQL (OneIT, TwoIT)
        Passed only when rerun: OneIT.flakes
        Failed: OneIT.fails: no route
        3 passed, 1 failed, 2 skipped
        """,
        summary.format());
  }

  @Test
  void listsOnlyTheTenSlowestClasses() throws IOException {
    for (int i = 1; i <= 12; i++) {
      writePassingReport("Test" + i, i);
    }
    assertEquals(
        IntStream.range(0, 10).mapToObj(i -> "Test" + (12 - i)).toList(),
        TestSummary.read(checkout, List.of())
            .format()
            .lines()
            .filter(line -> line.contains(" s  "))
            .map(line -> line.replaceFirst(".* ", ""))
            .toList());
  }

  @Test
  void failsForAFailedStepAlthoughAllTestsPassed() throws IOException {
    writePassingReport("CoreTest", 1);
    assertFalse(TestSummary.read(checkout, List.of()).hasFailures());

    TestSummary summary = TestSummary.read(checkout, List.of("check in mpp-core"));
    assertTrue(summary.hasFailures());
    assertTrue(summary.format().contains("Failed: step check in mpp-core"), summary::format);
  }

  @Test
  void failsForATruncatedReport() throws IOException {
    writeReport("core/target/surefire-reports", "CoreTest", 1, "<testcase");
    assertTrue(TestSummary.read(checkout, List.of()).hasFailures());
  }
}
