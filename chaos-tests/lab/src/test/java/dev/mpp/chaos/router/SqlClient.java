package dev.mpp.chaos.router;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.process.SqlScripts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.function.Executable;

/** One connection of a driver or client program. Used by one thread at a time. */
sealed interface SqlClient extends AutoCloseable {
  /** Runs one statement, and returns its rows as lines of text. */
  String execute(String sql) throws SQLException;

  /** Requires the call to fail with a lost connection, and not with an error from the server. */
  static void assertLosesConnection(Executable call) {
    SQLException error = assertThrows(SQLException.class, call);
    assertTrue(isLostConnection(error), () -> error.getErrorCode() + ": " + error);
  }

  static boolean isLostConnection(SQLException error) {
    int code = error.getErrorCode();
    // Connector/C and PyMySQL number their own errors, and the JDBC drivers do not.
    return code == 2006
        || code == 2013
        || (code <= 0 && Objects.requireNonNullElse(error.getSQLState(), "").startsWith("08"));
  }

  /** A JDBC connection. */
  record Jdbc(Connection connection) implements SqlClient {
    @Override
    public String execute(String sql) throws SQLException {
      return SqlScripts.run(connection, sql);
    }

    @Override
    public void close() throws SQLException {
      connection.abort(Runnable::run);
    }
  }

  /** A program that reads statements and prints errors as the command-line clients do. */
  final class Program implements SqlClient {
    private static final String END = "end-of-output";
    private static final Pattern ERROR = Pattern.compile("^ERROR (\\d+).*", Pattern.MULTILINE);

    private final Process process;
    private final Writer input;
    private final BufferedReader output;

    Program(List<String> command, Endpoint endpoint) throws IOException {
      ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
      builder.environment().putAll(endpoint.environment());
      process = builder.start();
      input = process.outputWriter();
      output = process.inputReader();
    }

    @Override
    public String execute(String sql) throws SQLException {
      return send(sql + ";");
    }

    /** Sends one line, and returns the output. The marker of its end causes no request. */
    String send(String line) throws SQLException {
      StringBuilder text = new StringBuilder();
      try {
        input.write(line + "\n\\! echo " + END + "\n");
        input.flush();
        for (String next = output.readLine(); !END.equals(next); next = output.readLine()) {
          if (next == null) {
            throw new IllegalStateException("the client has exited: " + text);
          }
          text.append(next).append('\n');
        }
      } catch (IOException e) {
        throw new IllegalStateException("the client has exited: " + text, e);
      }
      Matcher error = ERROR.matcher(text);
      if (error.find()) {
        throw new SQLException(error.group(), "HY000", Integer.parseInt(error.group(1)));
      }
      return text.toString();
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
