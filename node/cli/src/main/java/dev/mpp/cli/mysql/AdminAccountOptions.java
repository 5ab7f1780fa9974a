package dev.mpp.cli.mysql;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.node.config.SecretSource;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Options for the database administrator account used by one command. The password is never stored
 * or printed.
 */
final class AdminAccountOptions {
  @Option(
      names = "--admin",
      paramLabel = "USER",
      description = "Database administrator account. Used only for this command and never stored.")
  private Optional<String> user = Optional.empty();

  @Option(
      names = "--admin-password-file",
      paramLabel = "FILE",
      description = "File with the administrator's password on the first line.")
  private Optional<Path> passwordFile = Optional.empty();

  @Option(
      names = "--admin-password-env",
      paramLabel = "VARIABLE",
      description =
          "Environment variable with the administrator's password. Without a file or"
              + " variable, you are prompted.")
  private Optional<String> passwordVariable = Optional.empty();

  private @Nullable String password;

  /** Returns whether an administrator user name was given. */
  boolean isSpecified() {
    return user.isPresent();
  }

  /**
   * Returns the credentials, reading or prompting for the password on first use.
   *
   * @throws IOException if the password cannot be read; the message never contains the password
   */
  synchronized Credentials credentials(Terminal terminal) throws IOException {
    String resolved = password == null ? readPassword(terminal) : password;
    password = resolved;
    try {
      return new Credentials(user.orElse("root"), () -> resolved);
    } catch (IllegalArgumentException e) {
      throw new IOException("--admin: " + e.getMessage(), e);
    }
  }

  /** Returns the credentials with the TLS settings of the server's service. */
  Credentials credentialsFor(Server server, Terminal terminal) throws IOException {
    return credentials(terminal).withEncryption(server.connectionSecurity());
  }

  /** Returns the administrator's credentials if {@code --admin} is set, and MPP's otherwise. */
  Credentials credentialsOrMppAccount(Server server, Terminal terminal) throws IOException {
    return isSpecified() ? credentialsFor(server, terminal) : server.mppCredentials();
  }

  /**
   * Reads the password from the configured file or environment variable, or prompts for it. Returns
   * an empty string at the end of input.
   */
  private String readPassword(Terminal terminal) throws IOException {
    if (passwordFile.isPresent()) {
      return SecretSource.readPlainPassword("--admin-password-file", passwordFile.get());
    }
    if (passwordVariable.isPresent()) {
      return SecretSource.readEnvironment(passwordVariable.get());
    }
    Console console = System.console();
    if (console != null && console.isTerminal()) {
      try (var _ = terminal.progress().pause()) {
        char[] typed = console.readPassword("Password of %s: ", user.orElse("root"));
        return typed == null ? "" : new String(typed);
      }
    }
    terminal.err().append("Password: ").flush();
    String line = terminal.in().readLine();
    terminal.err().println(); // Piped input is not echoed, and an error must start its own line.
    return line == null ? "" : line;
  }
}
