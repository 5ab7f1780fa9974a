package dev.mpp.core.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FaultCodeTest {
  private static final Path REPOSITORY = Path.of("..");

  @Test
  void everyCodeHasCompleteRunbookListedInIndex() throws IOException {
    String index = Files.readString(REPOSITORY.resolve("docs/runbooks/index.md"));
    for (FaultCode code : FaultCode.values()) {
      String[] pageAndSection = code.runbook().split("#", -1);
      List<String> headings =
          pageAndSection.length > 1
              ? List.of("## " + pageAndSection[1])
              : List.of("## Symptom", "## Diagnosis", "## Fix", "## Verification");
      assertTrue(
          Files.readAllLines(REPOSITORY.resolve(pageAndSection[0])).containsAll(headings),
          code.runbook());
      String link =
          "[`%s`](%s)".formatted(code.externalName(), code.runbook().replace("docs/runbooks/", ""));
      assertTrue(index.contains(link), link);
    }
  }

  @Test
  void externalNamesAreUniqueAndHyphenated() {
    assertEquals(
        FaultCode.values().length,
        Stream.of(FaultCode.values())
            .map(FaultCode::externalName)
            .filter(name -> name.matches("[a-z]+(-[a-z]+)*"))
            .distinct()
            .count());
  }
}
