package dev.mpp.cli;

import dev.mpp.access.OperatorCommand;
import dev.mpp.cli.certs.CertsCommands;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.config.ConfigCheckCommand;
import dev.mpp.cli.config.ConfigCommands;
import dev.mpp.cli.dns.DnsCommand;
import dev.mpp.cli.dns.DnsQueryCommands;
import dev.mpp.cli.dns.DnssecKeyCommands;
import dev.mpp.cli.drill.DrillCommand;
import dev.mpp.cli.install.ConfigInstallCommand;
import dev.mpp.cli.journal.JournalCommand;
import dev.mpp.cli.mysql.CompareCommand;
import dev.mpp.cli.mysql.ErrantCommand;
import dev.mpp.cli.mysql.InitCommand;
import dev.mpp.cli.mysql.MySqlCheckCommand;
import dev.mpp.cli.mysql.MySqlPrepareCommand;
import dev.mpp.cli.mysql.MySqlRotatePasswordCommand;
import dev.mpp.cli.mysql.MySqlTrustCommand;
import dev.mpp.cli.mysql.NodeChangeCommand;
import dev.mpp.cli.mysql.RejoinCommand;
import dev.mpp.cli.mysql.ReleaseCommand;
import dev.mpp.cli.mysql.ServerAddCommand;
import dev.mpp.cli.mysql.ServerRemoveCommand;
import dev.mpp.cli.operator.CustomOperatorCommands;
import dev.mpp.cli.operator.GeneratedOperatorCommand;
import dev.mpp.cli.operator.PrepareStopCommand;
import dev.mpp.cli.plan.IntegrationsCommand;
import dev.mpp.cli.plan.SimulatePoolCommand;
import dev.mpp.cli.router.RouterCommand;
import dev.mpp.cli.router.RouterInstallCommands;
import dev.mpp.cli.show.CompletionNamesCommand;
import dev.mpp.cli.show.ReadinessCommands;
import dev.mpp.cli.show.ShowCommands;
import dev.mpp.cli.status.StatusCommand;
import dev.mpp.cli.status.WatchCommand;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.cli.terminal.TextPage;
import dev.mpp.cli.token.TokenCommands;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** Assembles the picocli command tree with its help layout and shared error handling. */
public final class CommandTree {

  /** Help width for simulations, whose per-server lines are wider than other help text. */
  private static final int SIMULATION_COLUMNS = 160;

  /** The top-level commands, grouped by task. */
  private static final String OVERVIEW =
      """
      Incident response:
        status      Show the health of each service and any action needed
        watch       Show the status continuously
        ready       Check whether a failover would succeed, and what blocks a site
        journal     Show MPP's decisions and their reasons
        recover     Clear a server's FAILED state and re-run its health checks
        rejoin      Rejoin a former ACTIVE server as a replica
        failover    Leave a failed or stalled server without data loss
        takeover    Force a failover, accepting possible data loss

      Planned work:
        switchover  Move the ACTIVE role to another site or server without data loss
        pause       Pause automatic failover
        resume      Resume automatic failover
        reload      Reload mpp.yml without a restart
        drill       Run a failover drill on a live service
        compare     Check that the standbys have the ACTIVE server's rows

      Administration:
        list        List sites, pools, servers and checkpoints
        service     Start or stop managing a service, or override its policies
        site        Drain a site, return it to service, or probe a checkpoint
        server      Add, remove or inspect a database server, or override its state
        node        Run, restart, stop, add, remove or replace an MPP node

      Setup:
        init        Generate each host's configuration from running servers
        router      Install or run the router, through which applications connect
        mysql       Prepare and check servers, and rotate passwords
        config      Install, check, explain or compare the configuration; set up integrations
        certs       Create and check TLS certificates
        token       Manage access tokens for the dashboard and HTTP API
        dns         Check name servers, manage DNSSEC keys, or serve a zone
      """;

  private static final Predicate<String> IS_HELP_ARGUMENT = word -> word.matches("--?h(elp)?|help");

  private static final List<String> COMMAND_NAMES =
      Stream.concat(
              OVERVIEW.lines().filter(l -> l.startsWith("  ")).map(l -> l.strip().split(" ")[0]),
              Stream.of("help", "names"))
          .toList();

  /** The launcher {@code bin/mpp} has the same list, to select the JVM options. */
  static final List<String> NODE_SUBCOMMANDS =
      List.of("handover", "stop", "restart", "list", "add", "remove", "replace");

  private CommandTree() {}

  /**
   * Creates the named top-level picocli command with its subcommands.
   *
   * @param daemon supplies the implementation of {@code mpp node}
   */
  private static Object createCommand(String name, Cli cli, Supplier<Object> daemon) {
    return switch (name) {
      case "status" -> new StatusCommand();
      case "watch" -> new WatchCommand();
      case "journal" -> new JournalCommand();
      case "takeover" -> new CustomOperatorCommands.Takeover();
      case "ready" -> new ReadinessCommands.Ready();
      case "switchover" -> new CustomOperatorCommands.Switchover();
      case "init" -> new InitCommand();
      case "router" ->
          withSubcommands(
              new RouterCommand(),
              new RouterInstallCommands.Install(),
              new RouterInstallCommands.Uninstall());
      case "mysql" ->
          group(
              "Prepare and check database servers, and rotate their passwords. To test a new server"
                  + " version on temporary servers, run mpp compatibility.",
              new MySqlPrepareCommand(),
              new MySqlTrustCommand(),
              new MySqlRotatePasswordCommand(),
              new MySqlCheckCommand());
      case "node" ->
          withSubcommands(daemon.get(), generatedOperatorCommands(name, cli))
              .addSubcommand(new CustomOperatorCommands.RestartNode())
              .addSubcommand(new ShowCommands.ListNodes())
              .addSubcommand(new NodeChangeCommand.Add())
              .addSubcommand(new NodeChangeCommand.Remove())
              .addSubcommand(new NodeChangeCommand.Replace());
      case "list" -> new ShowCommands.ListRows();
      case "service" ->
          group(
                  "Start or stop managing a service, override its policies, or simulate a pool.",
                  generatedOperatorCommands(name, cli))
              .addSubcommand(new ReleaseCommand())
              .addSubcommand(
                  new CommandLine(new SimulatePoolCommand()).setUsageHelpWidth(SIMULATION_COLUMNS));
      case "site" ->
          group(
                  "Drain a site, return it to service, or probe a checkpoint.",
                  generatedOperatorCommands(name, cli))
              .addSubcommand(new ShowCommands.Checkpoint());
      case "drill" -> new DrillCommand();
      case "compare" -> new CompareCommand();
      case "rejoin" -> new RejoinCommand();
      case "server" ->
          group(
                  "Add, remove or inspect a server, or set and clear its manual overrides.",
                  generatedOperatorCommands(name, cli))
              .addSubcommand(new CustomOperatorCommands.SetServer())
              .addSubcommand(new PrepareStopCommand())
              .addSubcommand(new ServerAddCommand())
              .addSubcommand(new ServerRemoveCommand())
              .addSubcommand(new ErrantCommand())
              .addSubcommand(new ShowCommands.IsActive());
      case "certs" ->
          group(
              "Create and check TLS certificates without an existing PKI. Works offline.",
              new CertsCommands.Init(),
              new CertsCommands.Issue(),
              new CertsCommands.Check());
      case "reload" -> new ConfigCommands.Reload();
      case "config" ->
          withSubcommands(
              group(
                  "Install, check, explain or compare the configuration, and set up integrations.",
                  new ConfigCheckCommand(),
                  new ConfigInstallCommand(),
                  new ConfigCommands.Explain(),
                  new ConfigCommands.Diff(),
                  new IntegrationsCommand(),
                  new ShowCommands.ListContexts()),
              generatedOperatorCommands(name, cli));
      case "token" ->
          group(
              "Manage access tokens for a site's dashboard and HTTP API.",
              new TokenCommands.Add(),
              new TokenCommands.Show(),
              new TokenCommands.Remove());
      case "help" -> new HelpCommand();
      case "names" -> new CompletionNamesCommand(cli);
      case "dns" ->
          withSubcommands(
              new DnsCommand(),
              new DnsQueryCommands.Query(),
              new DnsQueryCommands.Check(),
              new DnssecKeyCommands.Generate(),
              new DnssecKeyCommands.Show(),
              new DnssecKeyCommands.PrintDs(),
              new DnssecKeyCommands.Retire());
      default -> generatedOperatorCommands(name, cli)[0];
    };
  }

  /** Generates the subcommands for operator commands that start with the given word. */
  private static Object[] generatedOperatorCommands(String word, Cli cli) {
    return Stream.of(OperatorCommand.values())
        .filter(kind -> kind.cliWords().indexOf(word) == 0)
        .map(kind -> new GeneratedOperatorCommand(kind, cli).toCommandLine())
        .toArray();
  }

  private static CommandLine withSubcommands(Object command, Object... subcommands) {
    CommandLine commandLine =
        command instanceof CommandLine existing ? existing : new CommandLine(command);
    for (Object subcommand : subcommands) {
      commandLine.addSubcommand(subcommand);
    }
    return commandLine;
  }

  /** Creates a command that only groups subcommands. */
  private static CommandLine group(String description, Object... subcommands) {
    CommandLine[] self = new CommandLine[1];
    Runnable missing =
        () -> {
          throw new ParameterException(self[0], "a subcommand is missing");
        };
    CommandSpec spec = CommandSpec.wrapWithoutInspection(missing).mixinStandardHelpOptions(true);
    spec.usageMessage().description(description).synopsisSubcommandLabel("COMMAND");
    self[0] = new CommandLine(spec);
    return withSubcommands(self[0], subcommands);
  }

  /**
   * Builds the root command and its subcommands.
   *
   * @param daemon creates the command that runs a node
   * @param args the command-line arguments. Each subcommand takes milliseconds to build, so only
   *     those mentioned are built. All are built for top-level help or if none is mentioned
   */
  public static CommandLine commandLine(
      Terminal terminal, Supplier<Object> daemon, String... args) {
    Cli cli = new Cli(terminal);

    CommandLine commandLine = new CommandLine(cli);
    if (isDaemonStart(List.of(args))) {
      commandLine.addSubcommand("node", daemon.get());
    } else {
      Set<String> commandsToLoad = commandsToLoad(List.of(args));
      COMMAND_NAMES.stream()
          .filter(name -> commandsToLoad.isEmpty() || commandsToLoad.contains(name))
          .forEach(name -> commandLine.addSubcommand(name, createCommand(name, cli, daemon)));
    }
    applyMinimumHelpWidth(commandLine);
    addConfigOption(commandLine);
    UsageMessageSpec help = commandLine.getCommandSpec().usageMessage();
    help.abbreviateSynopsis(true);
    help.optionListHeading("%nGlobal options:%n");
    List<String> sectionOrder = new ArrayList<>(help.sectionKeys());
    sectionOrder.remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
    sectionOrder.remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST);
    sectionOrder.add(
        sectionOrder.indexOf(UsageMessageSpec.SECTION_KEY_PARAMETER_LIST_HEADING),
        UsageMessageSpec.SECTION_KEY_COMMAND_LIST);
    help.sectionKeys(sectionOrder);
    help.sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, h -> "\n" + OVERVIEW);
    if (Stream.of(args).anyMatch(IS_HELP_ARGUMENT)) {
      hideInheritedOptions(commandLine);
    }
    return commandLine
        .setOut(terminal.out())
        .setErr(terminal.err())
        .setColorScheme(CommandLine.Help.defaultColorScheme(terminal.colour() ? Ansi.ON : Ansi.OFF))
        .setUsageHelpAutoWidth(false)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionStrategy(parsed -> execute(parsed, cli))
        .setParameterExceptionHandler(CommandTree::reportUsageError)
        .setExecutionExceptionHandler((e, command, parsed) -> CliFailure.report(e, terminal.err()));
  }

  @Command(name = "help", description = "Show help for a command, as in mpp help site drain.")
  private static final class HelpCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "COMMAND", arity = "0..*")
    private List<String> args = List.of();

    @Override
    public void run() {
      CommandLine target = spec.commandLine().getParent();
      for (String word : args) {
        CommandLine next = target.getSubcommands().get(word);
        if (next == null) {
          throw new UnmatchedArgumentException(target, List.of(word));
        }
        target = next;
      }
      target.usage(target.getOut());
    }
  }

  /** Hides the connection options from subcommand help and refers to {@code mpp --help} instead. */
  public static void hideInheritedOptions(CommandLine command) {
    for (CommandLine subcommand : command.getSubcommands().values()) {
      CommandSpec spec = subcommand.getCommandSpec();
      for (OptionSpec option : List.copyOf(spec.options())) {
        if (option.inherited()) {
          spec.remove(option);
          spec.addOption(
              OptionSpec.builder(option).hidden(true).scopeType(ScopeType.LOCAL).build());
        }
      }
      if (subcommand.getSubcommands().isEmpty()) {
        List<String> footer = new ArrayList<>(List.of(spec.usageMessage().footer()));
        footer.add("");
        footer.add("For connection options (--at, --node, --context, --tls), see mpp --help.");
        spec.usageMessage().footer(footer.toArray(String[]::new));
      }
      hideInheritedOptions(subcommand);
    }
  }

  /**
   * Adds {@code --config} to each command that has no such option of its own, so that any
   * recommended command can name the file that leads to its node. Picocli cannot override an
   * inherited option.
   */
  private static void addConfigOption(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    if (command.getSubcommands().isEmpty() && spec.findOption("--config") == null) {
      spec.addOption(OptionSpec.builder("--config").type(Path.class).hidden(true).build());
    }
    command.getSubcommands().values().forEach(CommandTree::addConfigOption);
  }

  /** Recursively widens help output to at least 100 columns. */
  private static void applyMinimumHelpWidth(CommandLine command) {
    var usage = command.getCommandSpec().usageMessage();
    usage.width(Math.max(TextPage.COLUMNS, usage.width()));
    command.getSubcommands().values().forEach(CommandTree::applyMinimumHelpWidth);
  }

  /**
   * Returns whether the arguments run a node. The subcommands of {@code mpp node} are then not
   * built, because a restart must fit into {@code lease.restart-grace}.
   */
  private static boolean isDaemonStart(List<String> args) {
    return args.size() > 1
        && args.subList(0, 2).equals(List.of("node", "--config"))
        && args.stream().noneMatch(IS_HELP_ARGUMENT.or(NODE_SUBCOMMANDS::contains));
  }

  /**
   * Returns the command names found anywhere in the arguments, possibly including option values. An
   * empty set means that all commands are needed, because none is named or top-level help is
   * requested.
   */
  private static Set<String> commandsToLoad(List<String> args) {
    Set<String> names = new HashSet<>(COMMAND_NAMES);
    names.retainAll(args);
    boolean help =
        args.stream()
            .takeWhile(w -> w.equals("help") || !names.contains(w))
            .anyMatch(IS_HELP_ARGUMENT);
    return help ? Set.of() : names;
  }

  /**
   * Runs the selected subcommand and returns its exit status. Rejects an unknown subcommand even
   * with {@code --help}.
   */
  private static int execute(ParseResult parsed, Cli cli) {
    ParseResult last = parsed;
    while (last.hasSubcommand()) {
      last = last.subcommand();
    }
    CommandSpec spec = last.commandSpec();
    if (isUnknownSubcommand(spec, last.unmatched())) { // picocli ignores this error with --help.
      throw new UnmatchedArgumentException(spec.commandLine(), last.unmatched());
    }
    Optional<String> hint = CommandHints.find(spec.qualifiedName());
    try (var _ = hint.map(cli.terminal().progress()::startHint).orElse(() -> {})) {
      return new CommandLine.RunLast().execute(parsed);
    } finally {
      cli.closeConnections();
    }
  }

  /** Returns whether the first unmatched argument is in the position of a subcommand. */
  private static boolean isUnknownSubcommand(CommandSpec spec, List<String> args) {
    return !args.isEmpty()
        && !args.getFirst().startsWith("-")
        && !spec.subcommands().isEmpty()
        && spec.positionalParameters().isEmpty();
  }

  /**
   * Prints the argument error, with a suggestion if available, and returns the exit status for
   * usage errors.
   */
  private static int reportUsageError(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    String name = command.getCommandSpec().qualifiedName();
    String message = String.valueOf(e.getMessage());
    String suggestion = "";
    if (e instanceof UnmatchedArgumentException unmatched) {
      if (unmatched.getUnmatched().contains("--dry-run")) {
        command.getErr().println(name + ": --dry-run is not supported; nothing was done");
        return CliFailure.USAGE;
      }
      if (isUnknownSubcommand(command.getCommandSpec(), unmatched.getUnmatched())) {
        message = "unknown command " + unmatched.getUnmatched().getFirst();
      }
      suggestion =
          unmatched.getSuggestions().stream()
              .findFirst()
              .map(s -> " (did you mean " + s + "?)")
              .orElse("");
    }
    command
        .getErr()
        .println(
            "%s: %s%s; see %1$s --help".formatted(name, CliText.sanitize(message), suggestion));
    return CliFailure.USAGE;
  }
}
