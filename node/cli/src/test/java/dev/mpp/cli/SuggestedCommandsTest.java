package dev.mpp.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Passes every {@code mpp} command that a message or help text suggests to the CLI's parser. */
final class SuggestedCommandsTest {
  /** Matches the start of a command. The first group shows that the reader is told to run it. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(\\b[Rr]un:? |(?<!default): |(?m:^) +)?(?<![\\w./-])mpp (?=([a-z][^\\n;,()`\"']*))");

  /** A word that stands for an argument, as opposed to the sentence going on. */
  private static final Pattern ARGUMENT = Pattern.compile(".*(%|\\{\\}|[0-9/.]).*|[A-Z][A-Z:_-]+");

  /** Words that follow "mpp" where it is the name of a schema, a user or the like. */
  private static final Set<String> NO_COMMANDS =
      Set.of("schema", "client", "login", "retries", "epoch=", "epoch=%s");

  /** The launcher script runs these itself. */
  private static final Set<String> LAUNCHER_COMMANDS = Set.of("compatibility", "demo");

  /** Help sentences that refer the reader to another command, whose help lists its arguments. */
  private static final String HELP_REFERENCES =
      "(?<=--for expires or you )run (?=mpp server unset)|(?<=Before a long stop, )run ";

  private final CommandLine root = Main.commandLine(Terminal.system());

  @Test
  void everySuggestedCommandParses() throws IOException {
    List<Path> modules = Stream.of("core", "view", "node").map(m -> Path.of("../..", m)).toList();
    Set<String> problems = new TreeSet<>();
    List<SourceTexts.Text> texts = SourceTexts.findContaining("mpp ", modules);
    for (SourceTexts.Text text : texts) {
      findProblems(text.value()).forEach(problem -> problems.add(text.file() + ": " + problem));
    }
    assertTrue(texts.size() > 300, "found only " + texts.size() + " texts");
    assertEquals("", String.join("\n", problems));
  }

  @Test
  void everyUsualRemedyAcceptsTheOptionsOfItsContext() {
    var context =
        new CommandContext("a", true, Map.of("a", "/srv/a/mpp.yml", "b", "/srv/b/mpp.yml"));
    Stream.of(FaultCode.values())
        .map(code -> code.remedyFor(new SiteId("b"), ServerAddress.parse("db:3306")))
        .flatMap(remedy -> remedy.steps().stream())
        .flatMap(step -> step.command().stream())
        .map(context::render)
        .forEach(
            line -> {
              ParseResult parsed = root.parseArgs(line.substring("mpp ".length()).split(" "));
              checkValues(parsed);
              assertTrue(
                  parsed
                      .asCommandLineList()
                      .getLast()
                      .getParseResult()
                      .hasMatchedOption("--config"),
                  line);
            });
  }

  @Test
  void detectsUnknownCommandsAndOptionsAndMissingArguments() {
    assertEquals(List.of(), findProblems("run mpp recover %s --data-complete, or wait"));
    assertEquals(List.of(), findProblems("it is repaired as mpp rejoin would repair it"));
    for (String wrong :
        List.of(
            "run mpp repair %s",
            "see mpp server delete %s",
            "then mpp status --everything",
            "see mpp journal --kind nonsense",
            "to retry, run mpp rejoin --reseed",
            "if this persists, run mpp mysql prepare",
            "run mpp site return %s %s")) {
      assertEquals(1, findProblems(wrong).size(), wrong);
    }
  }

  private List<String> findProblems(String text) {
    String unquoted =
        text.replaceAll(HELP_REFERENCES, "")
            .replaceAll("(--[a-z-]+) (\"[^\"]*\"|'[^']*')", "$1 TEXT");
    return COMMAND
        .matcher(unquoted)
        .results()
        .flatMap(match -> findProblem(match).stream())
        .toList();
  }

  private Optional<String> findProblem(MatchResult match) {
    String sentence = match.group(2).replaceFirst("((?<! )[.:](\\s|$)| #| [&|>]|  ).*", "").strip();
    List<String> words = List.of(sentence.split(" "));
    if (NO_COMMANDS.contains(words.getFirst()) || LAUNCHER_COMMANDS.contains(words.getFirst())) {
      return Optional.empty();
    }
    List<String> arguments = selectArguments(words);
    // "run mpp rejoin for each server" leaves the arguments to the reader.
    boolean mustBeComplete = match.group(1) != null && arguments.size() == words.size();
    try {
      checkValues(root.parseArgs(arguments.toArray(String[]::new)));
      return Optional.empty();
    } catch (ParameterException e) {
      return e instanceof MissingParameterException && !mustBeComplete
          ? Optional.empty()
          : Optional.of("mpp " + sentence + " -> " + e.getMessage());
    }
  }

  /** Repeats the checks that commands make only after parsing. */
  private static void checkValues(ParseResult parsed) {
    CommandLine command = parsed.asCommandLineList().getLast();
    ParseResult result = command.getParseResult();
    String name = command.getCommandSpec().qualifiedName();
    if (name.matches("mpp mysql (prepare|trust)")
        && result.matchedPositionals().isEmpty()
        && !result.hasMatchedOption("--all")) {
      throw new MissingParameterException(command, List.of(), "needs SERVER or --all");
    }
    if (result.hasMatchedOption("--blockers") && result.matchedPositionals().isEmpty()) {
      throw new MissingParameterException(command, List.of(), "needs SERVICE if there are several");
    }
    if (name.equals("mpp journal") && result.hasMatchedOption("--kind")) {
      String kind = result.matchedOptionValue("--kind", "");
      if (JournalKind.ofStoredName(kind).isEmpty()) {
        throw new ParameterException(command, "unknown kind " + kind);
      }
    }
  }

  /** Returns the words that belong to the command, with sample values for the placeholders. */
  private List<String> selectArguments(List<String> words) {
    List<String> arguments = new ArrayList<>();
    CommandLine command = root;
    for (int i = 0; i < words.size(); i++) {
      String word = words.get(i).replaceFirst("(?<=[a-z])%s$", "");
      CommandLine subcommand = command.getSubcommands().get(word);
      OptionSpec option = command.getCommandSpec().findOption(word);
      if (subcommand != null) {
        command = subcommand;
        arguments.add(word);
      } else if (word.startsWith("-")) {
        arguments.add(word);
        if (option != null && option.arity().min() > 0 && i + 1 < words.size()) {
          arguments.add(fillPlaceholder(words.get(++i), option));
        }
      } else if (ARGUMENT.matcher(word).matches()
          || (needsSubcommand(command) && !word.equals("command"))) {
        arguments.add(word);
      } else {
        break;
      }
    }
    return arguments;
  }

  private static boolean needsSubcommand(CommandLine command) {
    return !command.getSubcommands().isEmpty()
        && !Set.of("node", "dns", "router").contains(command.getCommandName());
  }

  private static String fillPlaceholder(String word, ArgSpec option) {
    Object[] constants = option.auxiliaryTypes()[0].getEnumConstants();
    if (!word.matches("%.*|[A-Z]+")) {
      return word;
    }
    return constants == null ? "1" : constants[0].toString();
  }
}
