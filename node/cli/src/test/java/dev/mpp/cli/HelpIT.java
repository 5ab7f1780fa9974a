package dev.mpp.cli;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.terminal.Terminal;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Tests the help of {@code mpp}, and that {@code mpp service simulate} behaves as its help
 * describes.
 */
class HelpIT {
  /** The text before a command, as opposed to the account, group or schema named mpp. */
  private static final Pattern COMMAND_INTRODUCTION =
      Pattern.compile("(?i)([`\"(]|\n *|(:|@code|run|see|use|with|until|after) )\\z");

  /** The commands that the launchers pass to the test tools. */
  private static final List<String> TEST_TOOLS =
      List.of("demo", "compatibility", "chaos", "bench", "simulate", "test");

  @TempDir Path dir;

  @Test
  void helpExampleProducesDocumentedOutput() throws Exception {
    String help = mpp("service simulate --help").out();
    String[] parts =
        help.split(
            "A COMPLETE EXAMPLE, failover.txt:\n|mpp service simulate failover.txt prints:\n");
    assertEquals(3, parts.length, help);
    Path script = Files.writeString(dir.resolve("failover.txt"), parts[1].stripIndent());
    CliResult result = mpp("service simulate %s", script).assertExit(0);
    String documented =
        parts[2].substring(0, parts[2].indexOf("For connection options")); // the footer
    assertEquals(documented.stripTrailing().stripIndent().strip(), result.out().strip());
  }

  @Test
  void helpListsEveryCommand() {
    String help = mpp("--help").out();
    for (CommandLine command : Main.commandLine(Terminal.system()).getSubcommands().values()) {
      String name = command.getCommandName();
      boolean unlisted = command.getCommandSpec().usageMessage().hidden() || name.equals("help");
      assertEquals(!unlisted, help.lines().anyMatch(l -> l.startsWith("  " + name + "  ")), name);
    }
    assertEquals(mpp("site drain --help").out(), mpp("help site drain").out());
    mpp("help drian").assertErrContains("unknown command drian");
  }

  /** On-call operators copy commands verbatim from error messages, help and documentation. */
  @Test
  void suggestedCommandsAndOptionsExist() throws Exception {
    Pattern commandPattern =
        Pattern.compile(
            "(?<![\\w/.@:-])mpp(?! login barrier)((?: +(?:[\\w%<{/…'$-][^\\s`),;|\"]*))+)");
    CommandLine mpp = Main.commandLine(Terminal.system());
    List<String> wrong = new ArrayList<>();
    int matchCount = 0;
    for (String folder :
        List.of(
            "core/src/main",
            "view/src/main",
            "node/mysql/src/main",
            "node/admin/src/main",
            "node/config/src/main",
            "node/coordination/src/main",
            "node/daemon/src/main",
            "node/cli/src/main",
            "chaos-tests/lab/src/main/resources/demo",
            "docs",
            "README.md")) {
      try (Stream<Path> files = Files.walk(Path.of("../..", folder))) {
        for (Path file :
            files.filter(f -> f.toString().matches(".*\\.(java|md|sql|js|yml)")).toList()) {
          String text =
              Files.readString(file)
                  .replaceAll("\"\\s*\\+\\s*\"|\\\\\n", "")
                  .replaceAll("\"\\s*\\+[\\w\\s.()]+\\+\\s*\"", "X");
          for (Matcher m = commandPattern.matcher(text); m.find(); matchCount++) {
            // A quoted value may contain the options of another program.
            String arguments = m.group(1).replaceAll(" '[^']*'", " VALUE");
            String[] words = arguments.strip().split(" +");
            String before = text.substring(Math.max(0, m.start() - 10), m.start());
            boolean isCommand = COMMAND_INTRODUCTION.matcher(before).find();
            if (!hasOnlyKnownOptions(mpp, words) || (isCommand && !commandExists(mpp, words))) {
              wrong.add(file.getFileName() + ": " + m.group());
            }
          }
        }
      }
    }
    assertEquals(List.of(), wrong);
    assertTrue(matchCount > 500, "only " + matchCount + " were found");
  }

  @Test
  void configDefaultsToEnvironmentVariable() throws Exception {
    ProcessBuilder rejoin =
        TestProcesses.javaProcess("-Xshare:auto", Main.class, "rejoin", "10.1.0.1:3306");
    rejoin.environment().put("MPP_CONFIG", dir.resolve("other.yml").toString());
    assertContains(TestProcesses.runForOutput(2, rejoin), "other.yml", "there is no such file");
  }

  private static boolean commandExists(CommandLine mpp, String[] words) {
    if (TEST_TOOLS.contains(words[0].replaceFirst("[.:}]+$", ""))) {
      return true;
    }
    CommandLine command = mpp;
    for (String written : words) {
      String word = written.replaceFirst("[.:}]+$", "");
      if (command.getSubcommands().isEmpty() || !word.matches("[a-z][a-z-]*")) {
        break;
      }
      CommandLine subcommand = command.getSubcommands().get(word);
      if (subcommand == null) {
        return false;
      }
      if (!word.equals(written)) {
        break;
      }
      command = subcommand;
    }
    return true;
  }

  /**
   * Checks the options of a command quoted in prose, stopping where the surrounding sentence seems
   * to resume.
   */
  private static boolean hasOnlyKnownOptions(CommandLine mpp, String[] words) {
    CommandLine command = mpp;
    boolean expectsValue = false;
    for (String written : words) {
      String word = written.replaceFirst("(=.*|[.:}'\\\\]+)$", "");
      if (command.getSubcommands().containsKey(word) && !expectsValue) {
        command = command.getSubcommands().get(word);
      } else if (word.matches("--[a-z-]+")) {
        OptionSpec option = command.getCommandSpec().findOption(word);
        if (option == null) {
          return false;
        }
        expectsValue = option.arity().max() > 0;
      } else if (!expectsValue && (word.matches("[a-z]+") || command.equals(mpp))) {
        break;
      } else {
        expectsValue = false;
      }
      if (written.matches(".*[.:}]") && !written.equals("{}")) {
        break;
      }
    }
    return true;
  }

  /** Users can discover script steps and settings only through the help. */
  @Test
  void helpDocumentsWholeScriptGrammar() throws Exception {
    String help = mpp("service simulate --help").out();
    Path script = Files.writeString(dir.resolve("x"), "pool name:p;primary:1.1.1.1\n?\n");
    String steps = mpp("service simulate %s", script).err();
    String known = steps.substring(steps.lastIndexOf('(') + 1, steps.lastIndexOf(')'));
    assertTrue(known.split(", ").length > 15, steps);
    for (String step : known.split(", ")) {
      assertTrue(
          help.lines().anyMatch(l -> l.strip().startsWith(step) || l.contains(", " + step)), step);
    }
    Files.writeString(script, "pool name:p;primary:1.1.1.1\nset ? 1\n");
    String settings = mpp("service simulate %s", script).err();
    known = settings.substring(settings.lastIndexOf('(') + 1, settings.lastIndexOf(')'));
    for (String setting : known.split(", ")) {
      assertContains(help, "set " + setting + " ");
    }
  }

  @Test
  void reportsErrorsWithFileAndLine() throws Exception {
    Path script = Files.writeString(dir.resolve("bad.txt"), "pool name:p;primary:1.1.1.1\npol\n");
    CliResult bad = mpp("service simulate %s", script).assertExit(2);
    assertEquals(script + ":2: unknown step \"pol\"; did you mean poll?\n", bad.err());
    assertTrue(bad.out().contains("1.1.1.1:3306"), "the lines before it stand");
    CliResult none = mpp("service simulate %s", dir.resolve("none.txt")).assertExit(2);
    assertEquals("mpp: " + dir.resolve("none.txt") + ": there is no such file\n", none.err());
    Path empty = Files.writeString(dir.resolve("empty.txt"), "# nothing\n");
    assertStartsWith(mpp("service simulate %s", empty).err(), empty + ": the script has");
  }

  @Test
  void acceptsBomAndCrlfButRejectsInvalidUtf8() throws Exception {
    Path windows =
        Files.writeString(dir.resolve("w.txt"), "\uFEFFpool name:p;primary:1.1.1.1\r\npoll");
    mpp("service simulate %s", windows).assertExit(0);
    Path binary = Files.write(dir.resolve("b.txt"), new byte[] {(byte) 0xC3, 0x28, '\n'});
    CliResult refused = mpp("service simulate %s", binary).assertExit(2);
    assertEquals("mpp: " + binary + " cannot be read: it is not UTF-8 text\n", refused.err());
  }

  @Test
  void sanitizesAndBoundsOutputOfUntrustedScript() throws Exception {
    Path scriptWithEscapes =
        Files.writeString(
            dir.resolve("p.txt"),
            "pool name:p;primary:1.1.1.1\npoll 1.1.1.1=connect:\"a\u001b[31mb\"\n");
    mpp("service simulate %s", scriptWithEscapes).assertExit(0).assertOutOmits("\u001b");
    Path wide = Files.writeString(dir.resolve("l.txt"), "# ok\n" + "x".repeat(1_000_000));
    CliResult refused = mpp("service simulate %s", wide).assertExit(2);
    assertTrue(refused.err().length() < 3_000, refused.err());
  }

  @Test
  void runsScriptFromStandardInput() {
    InputStream before = System.in;
    System.setIn(
        new ByteArrayInputStream(
            "pool name:p;primary:1.1.1.1\npoll\n".getBytes(StandardCharsets.UTF_8)));
    try {
      CliResult result = mpp("service simulate -").assertExit(0);
      assertEquals(3, result.out().lines().count());
    } finally {
      System.setIn(before);
    }
  }
}
