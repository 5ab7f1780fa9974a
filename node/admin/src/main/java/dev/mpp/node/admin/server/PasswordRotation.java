package dev.mpp.node.admin.server;

import dev.mpp.core.text.Digests;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.SqlStep;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rotates an account's password on one server without locking out clients: the new password is
 * added alongside the old one, which is removed later. Nothing is written to the binary log, and no
 * log contains a password. Not thread-safe.
 */
public record PasswordRotation(ServerSession server, List<Account> accounts) {
  private static final Duration RELAY_LOG_APPLY_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Keeps subsequent statements out of MariaDB's general and slow logs, and enables backslash
   * escapes. MySQL masks passwords itself, except in the general log with {@code log_raw}.
   */
  private static final String SESSION_SETUP_SQL =
      "SET SESSION sql_mode = '' /*M! , sql_log_off = 1, long_query_time = 31536000 */"
          + " /*!80000 , sql_log_off = @@global.log_raw */";

  private static final String STRICT_VALIDATION_QUERY =
      "SELECT 1 FROM information_schema.PLUGINS WHERE PLUGIN_TYPE = 'PASSWORD VALIDATION'"
          + " AND PLUGIN_STATUS = 'ACTIVE' AND @@global.strict_password_validation";

  /** A snapshot of the passwords of one {@code 'user'@'host'}. */
  sealed interface Account {
    /** Returns whether the account also accepts an old password. */
    boolean hasOldPassword();

    /** Returns whether the password is known to be the account's newest. */
    boolean isNewestPassword(String password);

    SqlStep planAdd(String password);

    /**
     * Returns the step that removes all passwords except the given accepted one, or empty if there
     * are no others.
     */
    Optional<SqlStep> planKeepOnly(String password);
  }

  /**
   * Reads the user's accounts without changing them.
   *
   * @param administrator a session that may alter accounts
   * @throws IOException if the account does not exist or is not visible, or MariaDB's strict
   *     password validation is on
   */
  public static PasswordRotation read(ServerSession administrator, String user) throws IOException {
    List<Account> accounts =
        administrator.query(
            connection ->
                administrator.isMariaDb()
                    ? MariaDbAccount.read(connection, user)
                    : MySqlAccount.read(connection, user));
    if (accounts.isEmpty()) {
      throw new IOException(
          administrator.address() + " has no account " + user + ": run mpp mysql prepare first");
    }
    if (administrator.isMariaDb()
        && administrator.query(connection -> Rows.exists(connection, STRICT_VALIDATION_QUERY))) {
      throw new IOException(
          administrator.address()
              + " validates passwords and therefore rejects the hashes that MPP sends: run"
              + " SET GLOBAL strict_password_validation = OFF on it for the duration of the rotation");
    }
    return new PasswordRotation(administrator, accounts);
  }

  /** Returns whether an account still has two passwords from an earlier rotation. */
  public boolean isUnfinished() {
    return accounts.stream().anyMatch(Account::hasOldPassword);
  }

  /** Returns whether adding the password would invalidate another, because MySQL keeps only two. */
  public boolean wouldDisplacePassword(String password) {
    return !server.isMariaDb()
        && accounts.stream()
            .anyMatch(account -> account.hasOldPassword() && !account.isNewestPassword(password));
  }

  /** Returns the steps that add the password, or an empty list if it is already set. */
  public List<SqlStep> planAdd(String password) {
    return accounts.stream()
        .filter(account -> !account.isNewestPassword(password))
        .map(account -> account.planAdd(password))
        .toList();
  }

  /**
   * Returns the steps that remove all other passwords, or an empty list if there are none.
   *
   * @throws IOException if there are two passwords and the given one is not known to be the newer
   */
  public List<SqlStep> planKeepOnly(String password) throws IOException {
    List<SqlStep> steps = new ArrayList<>();
    for (Account account : accounts) {
      if (account.isNewestPassword(password)) {
        account.planKeepOnly(password).ifPresent(steps::add);
      } else if (server.isMariaDb() ? isUnfinished() : account.hasOldPassword()) {
        throw new IOException(
            server.address()
                + " already accepts two passwords, and MPP cannot confirm that this host has"
                + " the new one: copy it from the host where the rotation was started. If MPP"
                + " did not set both passwords, check SHOW CREATE USER and mysql.user on that"
                + " server, and drop the other password");
      }
    }
    return steps;
  }

  /**
   * Runs the steps. Each is atomic, and a rotation can be planned and run again.
   *
   * @throws IOException at the first step that fails
   */
  public void apply(List<SqlStep> steps) throws IOException {
    server.execute(connection -> Rows.query(connection, SESSION_SETUP_SQL));
    for (SqlStep step : steps) {
      try {
        server.runMaintenance(List.of(step.sql()));
      } catch (SQLException e) {
        throw server.wrapFailure(e, " (at: " + step.redactedSql() + ")");
      }
    }
  }

  /**
   * Updates the password of the server's replication channel if the channel uses this account. Call
   * it while the source accepts both passwords. The update is skipped if received transactions
   * could be lost; MPP then sets the new password once the source rejects the old one.
   *
   * @return the outcome, as the rest of a sentence that starts with the server's name
   */
  public String updateSourcePassword(String user, String password) throws IOException {
    ReplicationChannel channel = server.query(this::readChannel);
    if (!channel.sourceField("User").equals(user)) {
      return "does not replicate with this account";
    }
    server.execute(connection -> Rows.query(connection, SESSION_SETUP_SQL));
    String skipReason =
        server.query(
            connection ->
                channel.mariaDb()
                    ? updateMariaDbChannel(connection, channel, password)
                    : updateMySqlChannel(connection, channel, password));
    return skipReason.isEmpty()
        ? "now replicates with the new password"
        : "keeps the old replication password" + skipReason;
  }

  private ReplicationChannel readChannel(Connection connection) throws SQLException {
    return server.isMariaDb()
        ? new ReplicationChannel(true, Rows.queryRow(connection, "SHOW SLAVE STATUS"))
        : server.defaultChannel().orElse(new ReplicationChannel(false, Map.of()));
  }

  /**
   * Sets the channel's password while the SQL thread runs, which makes MySQL keep the relay log.
   *
   * @return an empty string on success, otherwise why the update was skipped
   */
  private static String updateMySqlChannel(
      Connection connection, ReplicationChannel channel, String password) throws SQLException {
    if (!channel.isSqlThreadRunning()) {
      return ", because its SQL thread is not running";
    }
    if (channel.isIoThreadStarted()) {
      Rows.query(connection, "STOP REPLICA IO_THREAD FOR CHANNEL ''");
    }
    try {
      Rows.query(
          connection, "CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD = ? FOR CHANNEL ''", password);
    } finally {
      if (channel.isIoThreadStarted()) {
        Rows.query(connection, "START REPLICA IO_THREAD FOR CHANNEL ''");
      }
    }
    return "";
  }

  /**
   * Applies the relay log and then sets the channel's password, because CHANGE MASTER discards the
   * relay log.
   *
   * @return an empty string on success, otherwise why the update was skipped
   */
  private String updateMariaDbChannel(
      Connection connection, ReplicationChannel channel, String password) throws SQLException {
    if (!channel.isSqlThreadRunning() || !channel.ioThreadState().equals("Yes")) {
      return ", because its replication is not running";
    }
    Rows.query(connection, "STOP SLAVE IO_THREAD");
    if (!server
        .dialect()
        .awaitGtids(
            connection,
            readChannel(connection).receivedGtids(),
            (double) RELAY_LOG_APPLY_TIMEOUT.toSeconds())) {
      Rows.query(connection, "START SLAVE IO_THREAD");
      return ", because it did not apply its relay log within "
          + RELAY_LOG_APPLY_TIMEOUT.toSeconds()
          + " s";
    }
    Rows.query(connection, "STOP SLAVE");
    try {
      Rows.query(connection, "CHANGE MASTER TO MASTER_PASSWORD = ?", password);
    } finally {
      Rows.query(connection, "START SLAVE");
    }
    return "";
  }

  /**
   * MariaDB has no dual passwords, but an account can have several authentication methods joined by
   * OR, even with the same plugin. Only hashes are sent, so no password appears in the general log
   * or process list.
   */
  public record MariaDbAccount(String name, List<AuthMethod> authMethods) implements Account {
    private static final String NATIVE_PLUGIN = "mysql_native_password";

    private static final List<String> PASSWORD_PLUGINS =
        List.of(NATIVE_PLUGIN, "ed25519", "parsec");

    private static final Pattern IDENTIFIED_BY_PASSWORD =
        Pattern.compile(" IDENTIFIED BY PASSWORD '([^']*)'");

    private static final Pattern IDENTIFIED_VIA = Pattern.compile(" IDENTIFIED VIA ");

    private static final Pattern AUTH_METHOD =
        Pattern.compile("\\G(?: OR )?(\\w+)(?: USING '([^']*)')?");

    /** One alternative of an IDENTIFIED VIA clause. */
    public record AuthMethod(String plugin, String authString) {
      String toSql(boolean redacted) {
        return plugin
            + (authString.isEmpty() ? "" : " USING '" + (redacted ? "***" : authString) + "'");
      }

      boolean isPasswordBased() {
        return PASSWORD_PLUGINS.contains(plugin);
      }
    }

    static List<Account> read(Connection connection, String user) throws SQLException {
      List<Account> accounts = new ArrayList<>();
      for (String host :
          Rows.queryColumn(
              connection, "SELECT Host AS host FROM mysql.user WHERE User = ?", user)) {
        String name = SqlQuoting.account(user, host);
        accounts.add(
            new MariaDbAccount(
                name, parseAuthMethods(Rows.queryValue(connection, "SHOW CREATE USER " + name))));
      }
      return accounts;
    }

    /**
     * Extracts the authentication plugins and their stored credentials from MariaDB's {@code SHOW
     * CREATE USER} output.
     */
    public static List<AuthMethod> parseAuthMethods(String createUserSql) {
      Matcher byPassword = IDENTIFIED_BY_PASSWORD.matcher(createUserSql);
      if (byPassword.find()) {
        return List.of(new AuthMethod(NATIVE_PLUGIN, byPassword.group(1)));
      }
      Matcher via = IDENTIFIED_VIA.matcher(createUserSql);
      List<AuthMethod> authMethods = new ArrayList<>();
      if (via.find()) {
        Matcher method =
            AUTH_METHOD.matcher(createUserSql).region(via.end(), createUserSql.length());
        while (method.find()) {
          authMethods.add(
              new AuthMethod(method.group(1), method.group(2) == null ? "" : method.group(2)));
        }
      }
      return authMethods;
    }

    /** Hashes the password as the server's PASSWORD() function does. */
    private static AuthMethod nativePasswordMethod(String password) {
      MessageDigest sha1 = Digests.newDigest("SHA-1");
      byte[] doubleSha1 = sha1.digest(sha1.digest(password.getBytes(StandardCharsets.UTF_8)));
      return new AuthMethod(
          NATIVE_PLUGIN, "*" + HexFormat.of().withUpperCase().formatHex(doubleSha1));
    }

    @Override
    public boolean hasOldPassword() {
      return authMethods.stream().filter(AuthMethod::isPasswordBased).count() > 1;
    }

    @Override
    public boolean isNewestPassword(String password) {
      return authMethods.stream()
          .filter(AuthMethod::isPasswordBased)
          .limit(1)
          .anyMatch(nativePasswordMethod(password)::equals);
    }

    @Override
    public SqlStep planAdd(String password) {
      return alterUserStep(
          Stream.concat(Stream.of(nativePasswordMethod(password)), authMethods.stream())
              .distinct()
              .toList());
    }

    @Override
    public Optional<SqlStep> planKeepOnly(String password) {
      AuthMethod kept = nativePasswordMethod(password);
      List<AuthMethod> remaining =
          authMethods.stream()
              .filter(method -> method.equals(kept) || !method.isPasswordBased())
              .toList();
      return remaining.equals(authMethods)
          ? Optional.empty()
          : Optional.of(alterUserStep(remaining));
    }

    private SqlStep alterUserStep(List<AuthMethod> methods) {
      String prefix = "ALTER USER " + name + " IDENTIFIED VIA ";
      return new SqlStep(
          prefix + String.join(" OR ", methods.stream().map(method -> method.toSql(true)).toList()),
          prefix
              + String.join(" OR ", methods.stream().map(method -> method.toSql(false)).toList()));
    }
  }

  /**
   * Uses MySQL's dual passwords. Running RETAIN CURRENT PASSWORD twice would discard the old
   * password, so the same statement tags the account with the password it received. The server
   * itself keeps passwords out of its logs and process list.
   *
   * @param passwordTag identifies the new password; empty if MPP has not set one
   */
  record MySqlAccount(String name, String plugin, boolean hasOldPassword, String passwordTag)
      implements Account {

    private static final String ACCOUNTS_QUERY =
        "SELECT Host AS host, plugin,"
            + " COALESCE(JSON_CONTAINS_PATH(User_attributes, 'one', '$.additional_password'), 0)"
            + " AS two, COALESCE(User_attributes ->> '$.metadata.mpp_password', '') AS mark FROM mysql.user WHERE User = ?";

    static List<Account> read(Connection connection, String user) throws SQLException {
      List<Account> accounts = new ArrayList<>();
      for (Map<String, String> row : Rows.queryRows(connection, ACCOUNTS_QUERY, user)) {
        String name = SqlQuoting.account(user, Rows.text(row, "host"));
        accounts.add(
            new MySqlAccount(
                name, Rows.text(row, "plugin"), Rows.isOn(row, "two"), Rows.text(row, "mark")));
      }
      return accounts;
    }

    /**
     * Returns a 24-bit hash that distinguishes passwords while revealing almost nothing about them.
     */
    private static String tagOf(String password) {
      byte[] digest = Digests.sha256("mpp:" + password);
      return HexFormat.of().formatHex(digest, 0, 3);
    }

    @Override
    public boolean isNewestPassword(String password) {
      return passwordTag.equals(tagOf(password));
    }

    @Override
    public SqlStep planAdd(String password) {
      String prefix = "ALTER USER " + name + " IDENTIFIED WITH " + plugin + " BY ";
      String suffix = " RETAIN CURRENT PASSWORD ATTRIBUTE '{\"mpp_password\": \"%s\"}'";
      return new SqlStep(
          prefix + "'***'" + suffix.formatted("***"),
          prefix + SqlQuoting.literal(password) + suffix.formatted(tagOf(password)));
    }

    @Override
    public Optional<SqlStep> planKeepOnly(String password) {
      String sql =
          "ALTER USER " + name + " DISCARD OLD PASSWORD ATTRIBUTE '{\"mpp_password\": null}'";
      return hasOldPassword ? Optional.of(new SqlStep(sql, sql)) : Optional.empty();
    }
  }
}
