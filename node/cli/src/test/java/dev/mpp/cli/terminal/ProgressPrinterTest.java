package dev.mpp.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests when progress is reported, with a manual clock. */
final class ProgressPrinterTest {
  private final StringWriter err = new StringWriter();
  private final AtomicLong nanos = new AtomicLong();
  private ProgressPrinter progress = new ProgressPrinter(new PrintWriter(err), true, nanos::get);

  private void assertPrintsAfter(long millis, String expected) {
    nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
    progress.printIfDue();
    assertEquals(expected, err.toString().strip());
    err.getBuffer().setLength(0);
  }

  @Test
  void reportsAfterTwoSecondsAndThenEveryTenUntilTheEnd() {
    try (var _ = progress.startHint("checking")) {
      assertPrintsAfter(1_999, "");
      assertPrintsAfter(1, "checking (after 2 s)");
      assertPrintsAfter(9_999, "");
      assertPrintsAfter(1, "checking (after 12 s)");
    }
    assertPrintsAfter(60_000, "");
  }

  @Test
  void prefersAStepAndThenTheInnermostHint() {
    try (var _ = progress.startHint("adding")) {
      try (var _ = progress.startStep(() -> "copying");
          var _ = progress.startHint("asking")) {
        assertPrintsAfter(2_000, "copying (after 2 s)");
      }
      try (var _ = progress.startHint("asking")) {
        assertPrintsAfter(10_000, "asking (after 10 s)");
      }
      assertPrintsAfter(10_000, "adding (after 22 s)");
    }
  }

  @Test
  void reportsOnlyStepsWithoutATerminal() {
    progress = new ProgressPrinter(new PrintWriter(err), false, nanos::get);
    try (var _ = progress.startHint("adding")) {
      assertPrintsAfter(60_000, "");
      try (var _ = progress.startStep(() -> "copying")) {
        assertPrintsAfter(2_000, "copying (after 2 s)");
      }
    }
  }

  @Test
  void outputPostponesTheReport() throws IOException {
    try (var _ = progress.startHint("checking");
        OutputStream out = PausingStreams.wrap(OutputStream.nullOutputStream(), progress)) {
      assertPrintsAfter(1_500, "");
      out.write('\n');
      assertPrintsAfter(1_500, "");
      assertPrintsAfter(500, "checking (after 3 s)");
    }
  }

  @Test
  void staysSilentWhileTheOperatorTypes() throws IOException {
    Reader slowOperator =
        new StringReader("yes") {
          @Override
          public int read(char[] text, int from, int length) throws IOException {
            assertPrintsAfter(60_000, "");
            return super.read(text, from, length);
          }
        };
    try (var _ = progress.startHint("rejoining");
        Reader in = PausingStreams.wrap(slowOperator, progress)) {
      assertEquals(3, in.read(new char[8]));
      assertPrintsAfter(2_000, "rejoining (after 62 s)");
    }
  }
}
