package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the catalogue with the runbooks. {@code -Dmpp.record=true} updates their index. */
final class FaultCodeTest {
  private static final Path REPOSITORY = Path.of("..");
  private static final String END_OF_INTRODUCTION = "-Dmpp.record=true. -->\n";

  /** A heading that is its own anchor, a paragraph on the meaning and a paragraph on the fix. */
  private static final Pattern WARNING_ENTRY =
      Pattern.compile("(?m)^### ([a-z-]+)\n\n[^#].+\n\n[^#].+");

  @Test
  void everyCodeHasCompleteRunbook() throws IOException {
    for (FaultCode code : FaultCode.values()) {
      String[] pageAndSection = code.runbook().split("#", -1);
      List<String> lines = Files.readAllLines(REPOSITORY.resolve(pageAndSection[0]));
      assertTrue(
          pageAndSection.length > 1
              ? lines.stream().anyMatch(line -> line.matches("###? " + pageAndSection[1]))
              : lines.containsAll(
                  List.of("## Symptom", "## Diagnosis", "## Fix", "## Verification")),
          code.runbook());
    }
  }

  /** The alert MppNodeWarning links to this page, with the code as the anchor. */
  @Test
  void nodeWarningsPageCoversEveryNodeCodeAndNoUnknownCode() throws IOException {
    List<FaultCode> documented =
        WARNING_ENTRY
            .matcher(Files.readString(REPOSITORY.resolve("docs/runbooks/node-warnings.md")))
            .results()
            .map(entry -> entry.group(1))
            .map(
                name ->
                    FaultCode.fromExternalName(name).orElseThrow(() -> new AssertionError(name)))
            .toList();
    assertEquals(
        List.of(),
        Stream.of(FaultCode.values())
            .filter(
                code -> code.category() == FaultCode.Category.NODE && !documented.contains(code))
            .toList());
  }

  @Test
  void indexListsTheCatalogue() throws IOException {
    Path index = REPOSITORY.resolve("docs/runbooks/index.md");
    String text = Files.readString(index);
    String expected =
        text.substring(0, text.indexOf(END_OF_INTRODUCTION) + END_OF_INTRODUCTION.length())
            + "\n| Code | Severity | Usual remedy |\n|---|---|---|\n"
            + Stream.of(FaultCode.values())
                .sorted(Comparator.comparing(FaultCode::externalName))
                .map(FaultCodeTest::formatRow)
                .collect(Collectors.joining());
    if (Boolean.getBoolean("mpp.record")) {
      Files.writeString(index, expected);
    } else {
      assertEquals(expected, text, "regenerate with -Dmpp.record=true");
    }
  }

  private static String formatRow(FaultCode code) {
    return "| [`%s`](%s) | %s | %s |\n"
        .formatted(
            code.externalName(),
            code.runbook().replace("docs/runbooks/", ""),
            code.severity().name().toLowerCase(Locale.ROOT),
            code.remedy());
  }

  @Test
  void externalNamesAreUniqueAndHyphenated() {
    for (FaultCode code : FaultCode.values()) {
      assertTrue(code.externalName().matches("[a-z]+(-[a-z]+)*"), code.externalName());
      assertEquals(Optional.of(code), FaultCode.fromExternalName(code.externalName()));
    }
  }

  /** Other sites see only this wording, and not the message of the warning. */
  @Test
  void nodeFaultsHaveTheirOwnWording() {
    Stream.of(FaultCode.values())
        .filter(FaultCode::isNodeFault)
        .forEach(
            code ->
                assertNotEquals(
                    FaultCode.NEEDS_ATTENTION.condition(), code.condition(), code.name()));
  }
}
