package dev.mpp.cli.client;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.text.DurationSyntax;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.StatusReply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The root {@code mpp} command. Provides subcommands with the node connection and the terminal.
 * {@code CommandTree} registers the subcommands.
 */
@Command(
    name = "mpp",
    description = "Monitor and control MySQL and MariaDB services managed by MPP.",
    mixinStandardHelpOptions = true,
    versionProvider = Cli.Version.class,
    synopsisSubcommandLabel = "COMMAND",
    footer =
        """

        A command contacts the node on this host, or the node of the site that it concerns.
        To find that node through a file other than /etc/mpp/mpp.yml, end with --config FILE.
        To save node addresses and certificates, see mpp config context.
        Exit status: 0 success, 1 refused, 2 usage error, 3 no node reachable or no reply.

        Examples:
          mpp status
          mpp ready --blockers db.example.com site2
          mpp --node 10.1.0.10:7402 --node 10.2.0.10:7402 list
          mpp recover 10.1.0.2:3306 --reason "disk replaced"
          mpp server set 10.1.0.2:3306 --weight 0 --for 2h --reason "slow disk"
          mpp switchover db.example.com --to site2 --reason "rack maintenance"
          mpp pause --reason "switch firmware"
        For help on a command, run mpp COMMAND --help.""")
public final class Cli implements Runnable {

  /** Shown on every screen while the deployment runs without TLS. */
  public static final String INSECURE_WARNING =
      "INSECURE: sites and operators are not authenticated and nothing is encrypted.";

  private final Terminal terminal;

  /** Null if picocli was bypassed. */
  @Spec private @Nullable CommandSpec spec;

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  public Cli(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Executes a request on behalf of the current OS user as one step of a command. Prints nothing.
   */
  public void executeRequest(OperatorRequest.Builder request, String reason) {
    String user = System.getProperty("user.name", "");
    OperatorRequests.execute(client(), request.setReason(reason).setUser(user).build());
  }

  public Terminal terminal() {
    return terminal;
  }

  /** Creates an operator API client from the connection options. */
  public OperatorClient client() {
    return connection.createClient(configFile(), terminal);
  }

  /** Returns a client that prints no diagnostics, which would scroll a full-screen display. */
  public OperatorClient quietClient() {
    return connection.createClient(configFile(), terminal.withoutDiagnostics());
  }

  /**
   * Returns the status of this host's deployment, whatever the saved contexts select. Returns empty
   * if the host has no {@code mpp.yml} or no node answers.
   */
  public Optional<StatusReply> findLocalStatus() {
    try {
      return LocalInstallation.read(configFile())
          .map(local -> connection.createLocalClient(local, terminal.withoutDiagnostics()))
          .map(OperatorClient::status);
    } catch (CliFailure e) {
      return Optional.empty();
    }
  }

  /** Closes the connections that the clients have kept for further calls. */
  public void closeConnections() {
    connection.closeConnections();
  }

  /** Returns the running subcommand's {@code --config} file, or the default file. */
  Path configFile() {
    var parsed = spec == null ? null : spec.commandLine().getParseResult();
    for (; parsed != null; parsed = parsed.subcommand()) {
      Object value = parsed.matchedOptionValue("--config", null);
      if ((value instanceof Optional<?> optional ? optional.orElse(null) : value)
          instanceof Path file) {
        return file;
      }
    }
    String fromEnvironment = System.getenv().getOrDefault("MPP_CONFIG", "");
    return Path.of(fromEnvironment.isEmpty() ? "/etc/mpp/mpp.yml" : fromEnvironment);
  }

  /** Returns the saved, named connection settings. */
  public CliContexts contexts() {
    return connection.contexts();
  }

  /** Prints the insecure-mode warning to stderr, keeping machine-readable output clean. */
  public void warnIfInsecure(StatusReply reply) {
    if (reply.getInsecure()) {
      terminal.err().println("mpp: " + INSECURE_WARNING);
    }
  }

  public static void requirePositive(String option, long value) {
    if (value < 1) {
      throw CliFailure.usage(option + " must be at least 1, not " + value);
    }
  }

  /** Like {@link #parseDuration}, for a duration of at most 30 days. */
  public static long parseDurationSeconds(String option, String text) {
    return parseDuration(option, text, Duration.ofDays(30)).toSeconds();
  }

  /**
   * Parses a duration as in {@code mpp.yml}. Throws {@code CliFailure} if it is malformed or
   * outside 1 second to the maximum.
   *
   * @param option the option's name, for the error message
   */
  public static Duration parseDuration(String option, String text, Duration max) {
    Duration duration =
        DurationSyntax.parse(text)
            .orElseThrow(
                () ->
                    CliFailure.usage(
                        option + " " + text + " is not a duration; write 90s, 30m, 2h or 3d"));
    if (duration.toSeconds() < 1 || duration.compareTo(max) > 0) {
      throw CliFailure.usage(option + " " + text + " is outside 1s to " + max.toDays() + "d");
    }
    return duration;
  }

  @Override
  public void run() {
    throw MissingCommandError.of(Objects.requireNonNull(spec));
  }

  /** A separate class so that {@code mpp status} can run without loading picocli. */
  private static final class MissingCommandError {
    /** Returns the usage error for a missing subcommand. */
    static RuntimeException of(CommandSpec spec) {
      return new ParameterException(spec.commandLine(), "a command is missing");
    }
  }

  /** Reads the version from the JAR manifest. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      String version = Cli.class.getPackage().getImplementationVersion();
      return new String[] {"MPP " + Objects.requireNonNullElse(version, "(not packaged)")};
    }
  }
}
