package dev.mpp.cli.client;

import dev.mpp.access.OperatorCommand;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.proto.v1.OperatorRequest;
import java.io.IOException;
import java.util.Objects;
import picocli.CommandLine.Option;

/** The user and reason options, which the contacted node records in its journal. */
public final class AuditOptions {
  @Option(names = "--reason", paramLabel = "TEXT", description = "Reason to record in the journal.")
  private String reason = "";

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description =
          "Operator name to record in the journal (default: your login name). A node"
              + " that knows your name from your certificate or its local socket uses that name.")
  private String user = System.getProperty("user.name", "");

  public String reason() {
    return reason;
  }

  /**
   * Returns the reason, prompting for it on an interactive terminal.
   *
   * @throws CliFailure if no reason is given
   */
  public String requireReason(String command, Terminal terminal) {
    if (reason.isBlank() && terminal.interactive()) {
      terminal.print("Reason, for the journal: ");
      try {
        reason = Objects.requireNonNullElse(terminal.in().readLine(), "").strip();
      } catch (IOException e) {
        throw CliFailure.refused("nothing could be read from the terminal: " + e.getMessage());
      }
    }
    if (reason.isBlank()) {
      throw CliFailure.usage(command + " needs --reason \"…\", which is recorded in the journal");
    }
    return reason;
  }

  public String user() {
    return user;
  }

  /**
   * Builds the request with the user and reason, prompting if a required reason is missing.
   *
   * @param command the command name for the error message
   */
  public OperatorRequest withUserAndReason(
      OperatorRequest.Builder request, String command, boolean dryRun, Terminal terminal) {
    boolean reasonRequired = OperatorCommand.of(request).requiresReason() && !dryRun;
    return request
        .setReason(reasonRequired ? requireReason(command, terminal) : reason)
        .setUser(user)
        .build();
  }
}
