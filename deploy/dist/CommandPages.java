import dev.mpp.cli.CommandTree;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ScopeType;

/**
 * Generates the Bash completion script and a manual page for each command from the command definitions.
 */
class CommandPages {
  /**
 * The parameter labels whose values {@code mpp names} can list.
 */
  private static final Set<String> NAMES = Set.of("SERVICE", "SITE", "POOL", "HOST:PORT");

  /**
 * A shell function that fetches names from the node selected on the command line, or from the default node.
 */
  private static final String ASK =
      """
      function _mpp_names() {
        local IFS=$' \\t\\n' words who=() i
        read -ra words <<<"$COMP_LINE"
        for ((i = 1; i < ${#words[@]} - 1; i++)); do
          [[ ! ${words[i]} =~ ^--(node|context|tls.*)$ ]] || who+=("${words[i]}" "${words[i + 1]}")
        done
        "${words[0]}" "${who[@]}" names "$1" 2>/dev/null
      }
      """;

  /**
 * Writes the files.
 * @param args the completion script's path and the directory for the manual pages
 */
  public static void main(String[] args) throws IOException {
    CommandLine mpp = Main.commandLine(Terminal.system());
    mark(mpp);
    String completion =
        AutoComplete.bash("mpp", mpp)
            // Fetch names at completion time instead of when the script is loaded.
            .replaceAll("(?m)^  local \\w+_args=\\(\"@.*\n", "")
            .replaceAll(
                "\"\\$\\{(SERVICE|SITE|POOL|HOSTPORT)_(pos_param|option)_args\\[@]}\"",
                "\\$(_mpp_names $1)");
    Files.writeString(Path.of(args[0]), ASK + completion);
    Path folder = Path.of(args[1]);
    CommandTree.hideInheritedOptions(mpp);
    write(folder, "mpp", "keeps MySQL alive", mpp.getUsageMessage(Ansi.OFF));
    for (CommandLine command : mpp.getSubcommands().values()) {
      if (!command.getCommandSpec().usageMessage().hidden()) {
        String does = command.getCommandSpec().usageMessage().description()[0];
        write(folder, "mpp-" + command.getCommandName(), does, help(command));
      }
    }
  }

  /**
 * Recursively adds placeholders to the arguments whose completions come from a node.
 */
  private static void mark(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    for (ArgSpec each : List.copyOf(spec.args())) {
      List<String> marked = List.of("@" + each.paramLabel());
      if (NAMES.contains(each.paramLabel()) && each.scopeType() != ScopeType.INHERIT) {
        spec.remove(each);
        spec.add(
            each instanceof OptionSpec o
                ? OptionSpec.builder(o).completionCandidates(marked).build()
                : PositionalParamSpec.builder((PositionalParamSpec) each)
                    .completionCandidates(marked)
                    .build());
      }
    }
    command.getSubcommands().values().forEach(CommandPages::mark);
  }

  /**
 * Returns the help of a command and all of its subcommands.
 */
  private static String help(CommandLine command) {
    StringBuilder text = new StringBuilder(command.getUsageMessage(Ansi.OFF));
    command.getSubcommands().values().forEach(sub -> text.append('\n').append(help(sub)));
    return text.toString();
  }

  private static void write(Path folder, String name, String does, String text) throws IOException {
    // Roff would treat a line starting with a dot or a quote as a request.
    String lines = plain(text).replaceAll("(?m)^", "\\\\&");
    String page = ".TH %s 1\n.SH NAME\n%s \\- %s\n.SH DESCRIPTION\n.nf\n%s\n.fi\n";
    String title = name.toUpperCase(Locale.ROOT);
    Files.writeString(
        folder.resolve(name + ".1"), page.formatted(title, name, plain(does), lines));
  }

  private static String plain(String text) {
    return text.replace("\\", "\\e").replace("-", "\\-");
  }
}
