package dev.mpp.testsupport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TestPartsTest {
  private static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();
  private static final String MAIN = "node/src/main/java/dev/mpp/";
  private static final String TESTS = "node/src/test/java/dev/mpp/";

  @TempDir private Path checkout;

  @BeforeEach
  void createCheckout() throws IOException {
    writePart("default", "schedule = ci\nminutes = 9\nclasses = StoryIT\ncovers = core");
    writePart("rejoin", "minutes = ~20\nclasses = RevertIT \\\n  SlowTest\ncovers = node.admin");
    writePart("packages", "minutes = 5\nrun = scripts/try.sh\ncovers = scripts/");
    write(MAIN + "core/package-info.java", "");
    write(MAIN + "node/admin/revert/package-info.java", "");
    write("scripts/try.sh", "");
    for (String name : List.of("StoryIT", "QuickTest", "SlowTest", "Tables")) {
      write(TESTS + name + ".java", "/** See Tables. */");
    }
    write(TESTS + "RevertContract.java", "Tables.create();");
    write(TESTS + "RevertIT.java", "class RevertIT extends RevertContract {}");
  }

  private void writePart(String name, String text) throws IOException {
    write(TestParts.DIRECTORY + "/" + name + ".properties", text + "\n");
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(checkout.resolve(file).getParent());
    Files.writeString(checkout.resolve(file), text);
  }

  private List<String> ask(String question, String... arguments) throws IOException {
    return new TestPartsCommand(checkout).answer(question, List.of(arguments));
  }

  private List<String> findAffected(String file) throws IOException {
    return TestParts.read(checkout).findAffected(List.of(file)).stream()
        .map(TestPart::name)
        .toList();
  }

  @Test
  void everyTestOfThisRepositoryIsInExactlyOnePart() throws IOException {
    assertEquals(List.of(), TestParts.read(REPOSITORY).findProblems());
  }

  /** A nightly part selects its tests by their tag, and all other parts exclude that tag. */
  @Test
  void classesWithTheTagOfNightlyPartAreListedThere() throws IOException {
    TestParts parts = TestParts.read(REPOSITORY);
    for (TestPart part : parts.all()) {
      if (!part.tag().isEmpty()) {
        assertEquals(parts.listClasses(part), parts.listClassesTagged(part.tag()));
      }
    }
  }

  @Test
  void defaultPartRunsTheUnitTestsThatNoPartNames() throws IOException {
    assertEquals(List.of(), TestParts.read(checkout).findProblems());
    assertEquals(List.of("", "-Dtest=QuickTest", "-Dit.test=StoryIT"), ask("plan", "default"));
    assertEquals(List.of("", "-Dtest=SlowTest", "-Dit.test=RevertIT"), ask("plan", "rejoin"));
    assertEquals(List.of("scripts/try.sh"), ask("plan", "packages"));
    assertEquals(List.of("packages", "rejoin"), ask("names", "push"));
  }

  @Test
  void reportsMissingRepeatedAndStaleEntries() throws IOException {
    write(TESTS + "NewIT.java", "");
    write(MAIN + "router/package-info.java", "");
    writePart("other", "classes = RevertIT GoneIT\ncovers = node.adm");
    assertEquals(
        List.of(
            "NewIT is in no part: add it to a file in chaos-tests/parts",
            "RevertIT is in several parts: other, rejoin",
            "other names GoneIT, which is no test",
            "other covers node.adm, which is missing",
            "other has no minutes: add an estimate, such as minutes = ~20",
            "no part covers the package of " + MAIN + "router/package-info.java"),
        TestParts.read(checkout).findProblems());
  }

  @Test
  void findsThePartsThatChangedFilesAffect() throws IOException {
    assertEquals(List.of("rejoin"), findAffected(MAIN + "node/admin/revert/Reverter.java"));
    assertEquals(List.of("rejoin"), findAffected(TESTS + "Tables.java"));
    assertEquals(List.of("packages"), findAffected("scripts/try.sh"));
    assertEquals(List.of(), findAffected("README.md"));
  }

  @Test
  void recordedTimeReplacesTheEstimate() throws IOException {
    ask("record", "rejoin", "1001");
    assertTrue(ask("list").contains("rejoin (17 min): "));
    assertTrue(ask("list").contains("  classes: RevertIT SlowTest"));
  }

  @Test
  void refusesUnknownPartAndKey() throws IOException {
    assertEquals(
        "There is no test part named 'rejon'. The parts are: default, packages, rejoin",
        assertThrows(IllegalArgumentException.class, () -> ask("needs", "rejon")).getMessage());
    writePart("other", "class = RevertIT");
    var error = assertThrows(IllegalArgumentException.class, () -> ask("list"));
    assertTrue(error.getMessage().endsWith("other.properties has the unknown key class"));
  }
}
