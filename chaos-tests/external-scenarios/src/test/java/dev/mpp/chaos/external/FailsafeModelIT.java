package dev.mpp.chaos.external;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.mpp.TestProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks {@code chaos-tests/model/failsafe.pml} with the Spin model checker. The verifier is
 * compiled once and reads the number of the variant from its environment.
 */
class FailsafeModelIT {
  private static final Path MODEL = Path.of("../model/failsafe.pml");
  private static final int DESIGN = 0;

  /** The verifier's messages for an incomplete search of the state space. */
  private static final Pattern TRUNCATED =
      Pattern.compile("Search not completed|too small|out of memory|MEMLIM");

  @TempDir static Path directory;

  @BeforeAll
  static void compileVerifier() throws Exception {
    requireProgram("spin");
    requireProgram("gcc");
    Files.copy(MODEL, directory.resolve("failsafe.pml"));
    run(DESIGN, "spin -a failsafe.pml");
    // A breadth-first search finds the shortest counterexample.
    run(DESIGN, "gcc -O1 -w -DBFS -DSAFETY -DNOREDUCE -DMEMLIM=1024 -o pan pan.c");
  }

  @Test
  void designHasSingleWriterAndLosesNoCommit() throws Exception {
    assertNoCounterexample(DESIGN);
  }

  @TestFactory
  Stream<DynamicTest> combinedCommitsAreSafe() throws IOException {
    return variants(4)
        .map(
            variant ->
                DynamicTest.dynamicTest(
                    variant.group(1),
                    () -> assertNoCounterexample(Integer.parseInt(variant.group(2)))));
  }

  @TestFactory
  Stream<DynamicTest> brokenRuleLeadsToSplitBrain() throws IOException {
    return expectCounterexamples(1);
  }

  @TestFactory
  Stream<DynamicTest> brokenRuleLosesCommit() throws IOException {
    return expectCounterexamples(2);
  }

  @TestFactory
  Stream<DynamicTest> designReachesEvent() throws IOException {
    return expectCounterexamples(3);
  }

  private static void assertNoCounterexample(int variant) throws Exception {
    String output = search(variant);
    assertTrue(output.contains("errors: 0"), output + readCounterexample(variant));
    assertFalse(TRUNCATED.matcher(output).find(), output);
  }

  /** Returns the name and number of each variant with this first digit. */
  private static Stream<MatchResult> variants(int group) throws IOException {
    String model = Files.readString(MODEL);
    Pattern definition = Pattern.compile("#define (\\w+) (" + group + "\\d\\d)\\b");
    assertTrue(definition.matcher(model).find(), "the model has no variant " + group + "xx");
    return definition.matcher(model).results();
  }

  /** Tests the variants with this first digit, which selects the only assertion that can fail. */
  private static Stream<DynamicTest> expectCounterexamples(int group) throws IOException {
    return variants(group)
        .map(
            variant ->
                DynamicTest.dynamicTest(
                    variant.group(1),
                    () -> {
                      String output = search(Integer.parseInt(variant.group(2)));
                      assertTrue(
                          output.contains("pan:1: assertion violated"),
                          variant.group(1) + " has no counterexample:\n" + output);
                    }));
  }

  private static String search(int variant) throws Exception {
    Files.deleteIfExists(directory.resolve("failsafe.pml.trail"));
    return run(variant, "./pan -n -w21");
  }

  private static String readCounterexample(int variant) throws Exception {
    return Files.exists(directory.resolve("failsafe.pml.trail")) ? run(variant, "./pan -r -S") : "";
  }

  private static String run(int variant, String command) throws Exception {
    ProcessBuilder program = new ProcessBuilder(command.split(" ")).directory(directory.toFile());
    program.environment().put("VARIANT", Integer.toString(variant));
    return TestProcesses.runForOutput(0, program);
  }

  private static void requireProgram(String name) {
    if (Stream.of(System.getenv().getOrDefault("PATH", "").split(":"))
        .noneMatch(entry -> Files.isExecutable(Path.of(entry, name)))) {
      String message = name + " is not installed; ./mpp test --full installs it";
      assertNotEquals("true", System.getenv("CI"), message);
      abort(message);
    }
  }
}
