package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.servers.DatabaseInstance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs MariaDB's client programs through a test server's socket, and fails if they do.
 *
 * @param dir receives the programs' output
 */
public record MariaDbClient(ServerProcess server, Path dir) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Runs a program such as {@code mariadb-dump} as the database's root. */
  public void runAsRoot(String program, String... arguments) throws Exception {
    run(command(program, "root", arguments));
  }

  /** Adds a password to {@code mysql@localhost} if the test cannot become the user mysql. */
  public void ensureMySqlUserCanLogIn() throws Exception {
    if (!canBecomeMySqlUser()) {
      server.executeUnlogged(
          "ALTER USER mysql@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('x')");
    }
  }

  /** Does what {@code sudo -u mysql mariadb} does, after {@link #ensureMySqlUserCanLogIn}. */
  public void executeAsMySqlUser(String sql) throws Exception {
    List<String> command = command("mariadb", "mysql", "--execute=" + sql);
    if (canBecomeMySqlUser()) {
      command.addAll(0, List.of("setpriv", "--reuid=mysql"));
    } else {
      command.add("--password=x");
    }
    run(command);
  }

  private static boolean canBecomeMySqlUser() throws IOException {
    return "root".equals(System.getProperty("user.name"))
        && Files.readString(Path.of("/etc/passwd")).contains("\nmysql:");
  }

  private List<String> command(String program, String user, String... arguments) throws Exception {
    Path file = Path.of(server.queryValue("SELECT @@basedir"), "bin", program);
    if (!Files.isExecutable(file) && program.equals("mariadb")) {
      file = Path.of("/usr/bin/mariadb"); // The plain client works with every release series.
    }
    assumeTrue(Files.isExecutable(file), file + " is not installed");
    // An unpacked distribution's programs may need a newer C library.
    Process probe = new ProcessBuilder(file.toString(), "--no-defaults", "--version").start();
    assumeTrue(probe.getInputStream().readAllBytes().length > 0, file + " cannot run here");
    String socket = "--socket=" + server.queryValue("SELECT @@socket");
    List<String> command =
        new ArrayList<>(List.of(file.toString(), "--no-defaults", socket, "--user=" + user));
    command.addAll(List.of(arguments));
    return command;
  }

  private void run(List<String> command) throws Exception {
    DatabaseInstance.runToCompletion(
        new ProcessBuilder(command), dir.resolve("client.log"), TIMEOUT);
  }
}
