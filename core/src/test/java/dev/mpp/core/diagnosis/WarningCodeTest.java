package dev.mpp.core.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class WarningCodeTest {
  private static final String PAGE = "docs/runbooks/node-warnings.md";

  /** A heading that is its own anchor, a paragraph on the meaning and a paragraph on the fix. */
  private static final Pattern ENTRY = Pattern.compile("(?m)^### ([a-z-]+)\n\n[^#].+\n\n[^#].+");

  @Test
  void runbookHasExactlyOneEntryPerCode() throws IOException {
    assertEquals(
        Stream.of(WarningCode.values()).map(WarningCode::runbook).sorted().toList(),
        ENTRY
            .matcher(Files.readString(Path.of("..", PAGE)))
            .results()
            .map(entry -> PAGE + "#" + entry.group(1))
            .distinct()
            .sorted()
            .toList());
  }
}
