package dev.mpp.checkpoints;

import dev.mpp.checkpoints.mysql.Bounds;
import dev.mpp.checkpoints.mysql.Fingerprint;
import dev.mpp.checkpoints.mysql.GuardedLogin;
import dev.mpp.checkpoints.mysql.ServerIdentity;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.Profile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

/**
 * Logs in and runs the profile's query, on a connection of its own. The answer counts when the
 * query succeeds and, if it is one that returns rows, returns one.
 */
final class MySqlLogin {
  /** Denied, with and without a password; expired (two numbers). */
  private static final Set<Integer> REFUSALS = Set.of(1045, 1698, 1820, 1862);

  /** Many probes run at once; none needs more than a row. */
  private static final int SHARE = 64;

  private static final String UNPROVEN =
      "the target asked for the password itself and has not shown who it is: give its certificate"
          + " in its profile, or tls: true where this host trusts who signed it";

  private final CheckpointSpec spec;
  private final String user;
  private final Password password;
  private volatile String refusal = "the password was refused";

  MySqlLogin(CheckpointSpec spec, String user, Password password) {
    this.spec = spec;
    this.user = user;
    this.password = password;
  }

  /** With one password after the other, while the server refuses them and there are others. */
  String run(Attempt attempt, List<InetAddress> addresses)
      throws IOException, InterruptedException {
    Set<String> sent = new HashSet<>();
    while (true) {
      String next = password.next(sent).orElseThrow(() -> new IOException(refusal));
      try {
        return run(attempt, addresses, next);
      } catch (SQLException e) {
        IOException said = translate(e);
        if (!REFUSALS.contains(e.getErrorCode())) {
          throw said;
        }
        refusal = String.valueOf(said.getMessage());
        sent.add(next);
        password.refused(next);
      }
    }
  }

  private String run(Attempt attempt, List<InetAddress> addresses, String password)
      throws IOException, InterruptedException, SQLException {
    Duration left = Duration.ofMillis(attempt.deadline().remainingMillis());
    GuardedLogin login =
        new GuardedLogin(spec.host(), spec.port(), identity(), new Bounds(left, left, left, SHARE));
    try (Connection connection =
        login.open(attempt.connect(addresses, spec.port()), properties(left, password))) {
      query(connection);
      return "logged in, server version "
          + MySqlGreeting.version(connection.getMetaData().getDatabaseProductVersion());
    }
  }

  private ServerIdentity identity() {
    Profile.MySql profile = spec.profile().mysql();
    if (profile.tls()) {
      return new ServerIdentity.Signed(Optional.empty(), true);
    }
    return profile
        .certificate()
        .flatMap(Fingerprint::parse)
        .<ServerIdentity>map(
            print -> new ServerIdentity.Remembered(Set.of(print), "its profile has the known one"))
        .orElseGet(() -> new ServerIdentity.Anybody(false, UNPROVEN));
  }

  private void query(Connection connection) throws SQLException, IOException {
    try (Statement statement = connection.createStatement()) {
      // One row, and not gathered in memory: a target that pours rows gains nothing.
      statement.setMaxRows(1);
      statement.setFetchSize(Integer.MIN_VALUE);
      if (statement.execute(spec.profile().mysql().query())) {
        try (ResultSet rows = statement.getResultSet()) {
          if (!rows.next()) {
            throw new IOException("the query returned no row");
          }
        }
      }
    }
  }

  private Properties properties(Duration left, String password) {
    Properties p = new Properties();
    p.setProperty("user", user);
    p.setProperty("password", password);
    p.setProperty("connectTimeout", Long.toString(left.toMillis()));
    p.setProperty("socketTimeout", Long.toString(left.toMillis()));
    return p;
  }

  private static IOException translate(SQLException e) {

    for (Throwable t = e; t != null; t = t.getCause()) {

      if (t instanceof SocketTimeoutException timeout) {
        return timeout;
      }
    }
    if (e.getErrorCode() != 0) {
      return new IOException("error " + e.getErrorCode() + ": " + brief(e), e);
    }
    return new IOException(brief(Attempt.root(e)), e);
  }

  private static String brief(Throwable t) {
    String text = t.getMessage() == null ? t.getClass().getSimpleName() : t.getMessage().strip();
    int line = text.indexOf('\n');
    return line < 0 ? text : text.substring(0, line);
  }
}
