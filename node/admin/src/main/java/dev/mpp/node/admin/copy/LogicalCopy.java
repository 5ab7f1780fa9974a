package dev.mpp.node.admin.copy;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.mysqlguard.Fingerprint;
import dev.mpp.mysqlguard.ServerVerification;
import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.PresentedCertificate;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.statements.FenceStatements;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Copies a MariaDB server with {@code mariadb-dump} and {@code mariadb} on the local host. The dump
 * has the definitions and accounts, and {@link RowCopy} copies the rows. The recipient stays
 * read-only, its binary log is reset, and the load is not logged. Passwords are sent only to
 * authenticated servers. Methods block.
 *
 * <p>Everything that can be tested is tested before the recipient is erased. MPP's procedures are
 * loaded last, when the copy has been compared with the donor's snapshot, so a failed copy can
 * neither replicate nor be promoted.
 */
final class LogicalCopy {
  static final String USE_BACKUP_HINT =
      ": make a physical copy with --seed-command (docs/how-to/rejoin-server.md)";

  /**
   * One named lock for each client that loads rows, by which {@link
   * ServerReseeder#stopAbandonedCopy} finds it. All other clients take the first, as does CLONE.
   */
  static final List<String> LOADER_LOCKS =
      List.of("mpp_clone", "mpp_clone_2", "mpp_clone_3", "mpp_clone_4");

  private static final int TABLE_SCAN_TIMEOUT_MILLIS = 6 * 3_600_000;
  private static final int MAX_LISTED_REASONS = 5;
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);

  private static final String DUMP_TABLES_OPTIONS = "--no-data --skip-triggers";

  private static final String DUMP_ACCOUNTS_OPTIONS =
      "--flush-privileges --skip-add-locks --ignore-table=mysql.proc --ignore-table=mysql.event";

  private static final String DUMP_TRIGGERS_OPTIONS =
      "--no-data --no-create-db --no-create-info --triggers";

  private static final String DUMP_ROUTINES_OPTIONS =
      "--no-data --no-create-db --no-create-info --skip-triggers --routines";

  /** Accepts the definitions and rows that the donor has, whatever the recipient's defaults are. */
  private static final String LOAD_SESSION_SETTINGS =
      "sql_log_bin = 0, foreign_key_checks = 0, check_constraint_checks = 0, innodb_strict_mode = 0,"
          + " explicit_defaults_for_timestamp = 1, enforce_storage_engine = NULL";

  /**
   * Finds settings that truncate a dump ({@code sql_select_limit} does so silently). The dump tool
   * has no option to override them.
   */
  private static final String ROW_LIMITS_QUERY =
      "SELECT LOWER(VARIABLE_NAME) FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME IN"
          + " ('SQL_SELECT_LIMIT', 'MAX_JOIN_SIZE') AND GLOBAL_VALUE <> DEFAULT_VALUE";

  private static final String NON_TRANSACTIONAL_TABLES_QUERY =
      """
      SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES
      WHERE TABLE_TYPE <> 'SEQUENCE' AND ENGINE IN ('MyISAM', 'Aria', 'MEMORY', 'CSV', 'ARCHIVE')
        AND TABLE_SCHEMA LIKE ? AND TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema', 'sys')
        AND NOT (TABLE_SCHEMA = 'mysql' AND TABLE_NAME REGEXP '^event$|_stats$|_log$|^gtid_')
      """;

  /**
   * Sets the variables that could reject a dump's tables, rows or functions or revoke its grants.
   * They are relaxed during the load.
   */
  private static final String SET_LOAD_SETTINGS_SQL =
      "SET GLOBAL automatic_sp_privileges = %s, GLOBAL innodb_force_primary_key = %s, GLOBAL max_allowed_packet = %s,"
          + " GLOBAL log_bin_trust_function_creators = %s";

  private static final String LOAD_SETTINGS_QUERY =
      "SELECT CONCAT_WS(' ', @@automatic_sp_privileges + 0, @@innodb_force_primary_key + 0, @@GLOBAL.max_allowed_packet,"
          + " @@log_bin_trust_function_creators + 0)";

  private final ServerReseeder reseeder;
  private final ServerAddress server;
  private final ServerAddress donor;

  LogicalCopy(ServerReseeder reseeder) {
    this.reseeder = reseeder;
    server = reseeder.server();
    donor = reseeder.donor();
  }

  /** Runs the checks that write nothing. */
  void checkPreconditions(ServerSession recipient) throws IOException {
    for (String tool : List.of("mariadb-dump", "mariadb")) {
      if (!CopyPrograms.isInstalled(tool)) {
        throw new IOException(
            tool
                + " is not on the PATH. Install the MariaDB client programs (mariadb-client); otherwise"
                + USE_BACKUP_HINT);
      }
    }
    var _ = tlsClientOptions(server, "") + tlsClientOptions(donor, "");
    for (String privilege :
        List.of(
            "INSERT",
            "DROP",
            "CREATE VIEW",
            "CREATE ROUTINE",
            "TRIGGER",
            "EVENT",
            "RELOAD",
            "READ ONLY ADMIN",
            "SET USER")) {
      ServerReseeder.requirePrivilege(recipient, privilege);
    }
    try (ServerSession donorSession = reseeder.openAdminSession(donor)) {
      // Without these privileges, the server silently hides objects and sessions.
      for (String privilege : List.of("SELECT", "SHOW VIEW", "TRIGGER", "EVENT", "PROCESS")) {
        ServerReseeder.requirePrivilege(donorSession, privilege);
      }
      SystemTables.requireNoDowngrade(donorSession, recipient);
      ServerReseeder.requirePrivilege(donorSession, "RELOAD");
      ServerReseeder.requireSameSetting(recipient, donorSession, "lower_case_table_names");
      String limitVariable =
          donorSession.query(connection -> Rows.queryValue(connection, ROW_LIMITS_QUERY));
      if (!limitVariable.isEmpty()) {
        throw new IOException(
            ("%s would return incomplete results to mariadb-dump: run SET GLOBAL %s ="
                    + " DEFAULT on it")
                .formatted(donor, limitVariable));
      }
      donorSession.execute(LogicalCopy::requireNoPreparedXa);
      new CopyCompleteness(reseeder, CopyMethod.LOGICAL).checkBeforeErase();
      requireLoadableHistory(donorSession, recipient);
      var detector = new DdlDetector(donorSession);
      try (ServerSession reader = openReader(detector);
          var monitor = DonorMonitor.start(donorSession, detector)) {
        try {
          requireExactLoad(reader, detector, recipient);
        } catch (IOException e) {
          throw new IOException(monitor.explain(e), e);
        }
      }
    }
  }

  private void requireLoadableHistory(ServerSession donorSession, ServerSession recipient)
      throws IOException {
    // Since MariaDB 11.5, current rows end in 2106, so a row that ends in 2038 would be loaded as
    // history.
    String has2038LimitQuery = "SELECT FROM_UNIXTIME(1 << 31) IS NULL";
    String canLoadHistoryQuery =
        "SELECT @@secure_timestamp <> 'YES' AND (" + has2038LimitQuery + ") = ?";
    String donorHas2038Limit =
        donorSession.query(connection -> Rows.queryValue(connection, has2038LimitQuery));
    if (hasSystemVersionedTables(donorSession)
        && !recipient
            .query(
                connection -> Rows.queryValue(connection, canLoadHistoryQuery, donorHas2038Limit))
            .equals("1")) {
      throw new IOException(
          server
              + " cannot load the history of system-versioned tables: it has secure_timestamp=YES, or only one of the two is older than 11.5"
              + describeAlternative(donorSession, recipient));
    }
  }

  /** Refuses the copy if a table has values that the loaders would change or reject. */
  private void requireExactLoad(ServerSession reader, DdlDetector detector, ServerSession recipient)
      throws IOException {
    var computedColumns = new ComputedColumns(reader, recipient);
    String probeSettings = LOAD_SESSION_SETTINGS + ", " + detector.markSessionSql();
    List<String> reasons = new ArrayList<>();
    for (CopiedTable table : CopiedTable.list(reader, DonorSchema.listCopiedSchemas(reader))) {
      Optional<String> reason = UnloadableValues.find(reader, table);
      if (reason.isEmpty()) {
        reason = computedColumns.findDifference(table, () -> openSession(donor, probeSettings));
      }
      reason.ifPresent(reasons::add);
      if (reasons.size() == MAX_LISTED_REASONS) {
        break;
      }
    }
    if (!reasons.isEmpty()) {
      throw new IOException(
          "a logical copy of %s would not be exact, so nothing was erased (%s)%s"
              .formatted(
                  donor, String.join("; ", reasons), describeAlternative(reader, recipient)));
    }
  }

  /** Names the method that works where a logical copy does not, as the end of a sentence. */
  private String describeAlternative(ServerSession donorSession, ServerSession recipient) {
    return USE_BACKUP_HINT
        + (ServerReseeder.isSameSeries(donorSession, recipient)
            ? ""
            : ". That needs %s on %s, which you can upgrade afterwards"
                .formatted(ServerVersion.parse(donorSession.version()).describeSeries(), server));
  }

  /**
   * Replaces the recipient's data.
   *
   * @param beforeErase runs after the last check, before any data is changed
   * @throws IOException if the copy fails; the message says whether the recipient was erased
   */
  void run(Duration timeout, Runnable beforeErase) throws IOException {
    try (ServerSession monitorSession = reseeder.openAdminSession(donor)) {
      var detector = new DdlDetector(monitorSession);
      try (ServerSession reader = openReader(detector);
          var monitor = DonorMonitor.start(monitorSession, detector);
          var programs = new CopyPrograms(timeout)) {
        boolean isErased = false;
        try {
          var transfer = new Transfer(reader, detector, monitor, programs);
          transfer.testSchema();
          beforeErase.run();
          isErased = true;
          transfer.replaceData();
        } catch (IOException e) {
          throw new IOException(
              "%s: reseeding from %s failed: %s; %s"
                  .formatted(
                      server,
                      donor,
                      monitor.explain(e),
                      isErased ? describeErasedServer(e) : "nothing was erased"),
              e);
        }
      }
    }
  }

  private static String describeErasedServer(IOException failure) {
    return "the server is left out of service with incomplete data, some limits lifted and"
        + " event_scheduler=OFF"
        + (failure instanceof InexactCopyException
            ? ""
            : ": run the command again with --reseed. If it fails in the same way")
        + USE_BACKUP_HINT;
  }

  /** The steps of one copy, all of which run while the donor is monitored. */
  private final class Transfer {
    private final ServerSession reader;
    private final DonorMonitor monitor;
    private final CopyPrograms programs;
    private final DonorSchema schema;
    private final RowCopy rows;

    /** Empty within one release series, where the recipient gets the donor's definitions. */
    private final Optional<SystemTables> keptSystemTables;

    private final Map<String, String> checksumsBefore;
    private final Path donorOptions;
    private final List<Path> loaderOptions = new ArrayList<>();

    Transfer(
        ServerSession reader, DdlDetector detector, DonorMonitor monitor, CopyPrograms programs)
        throws IOException {
      this.reader = reader;
      this.monitor = monitor;
      this.programs = programs;
      checksumsBefore = checksumNonTransactionalTables(reader, "%");
      schema = new DonorSchema(reader);
      try (ServerSession recipient = reseeder.openAdminSession(server)) {
        rows = new RowCopy(reader, schema.schemas(), new ComputedColumns(reader, recipient));
        keptSystemTables =
            ServerReseeder.isSameSeries(reader, recipient)
                ? Optional.empty()
                : Optional.of(new SystemTables(reader, recipient));
      }
      donorOptions =
          programs.writeFile(
              "from",
              clientOptionFile(donor, "net_write_timeout = 3600, " + detector.markSessionSql()));
      for (String lock : LOADER_LOCKS) {
        String settings = "@mpp_copy = GET_LOCK('" + lock + "', 5)";
        loaderOptions.add(programs.writeFile(lock, clientOptionFile(server, settings)));
      }
    }

    /** Tests the tools' logins, and that the recipient accepts the donor's definitions. */
    void testSchema() throws IOException {
      testLogin(donor, donorOptions);
      testLogin(server, loaderOptions.getFirst());
      programs.run(
          "mariadb-dump",
          monitor,
          dump(schema.schemas(), "--no-data --routines --events")
              .redirectOutput(ProcessBuilder.Redirect.DISCARD));
      try (ServerSession recipient = openWriter()) {
        String restoreSql = readLoadSettingsSql(recipient);
        relaxLoadSettings(recipient);
        try {
          schema.testOn(recipient);
        } finally {
          recipient.execute(connection -> Rows.query(connection, restoreSql));
        }
      }
      requireConsistentSnapshot("%"); // Busy tables would make the copy fail later.
    }

    private void testLogin(ServerAddress address, Path optionFile) throws IOException {
      try {
        programs.run("mariadb", monitor, client(optionFile, ""));
      } catch (IOException e) {
        if (!reseeder.requireTls() || !hasGeneratedCertificate(address)) {
          throw e;
        }
        throw new IOException(
            ("%s. %s generates its own certificate, which only the client programs of MariaDB 11.4"
                    + " and later can verify. Install those, or set ssl_cert and ssl_key on the"
                    + " server and run mpp mysql trust %2$s")
                .formatted(e.getMessage(), address),
            e);
      }
    }

    void replaceData() throws IOException {
      try (ServerSession recipient = openWriter()) {
        erase(recipient);
        schema.createOn(recipient);
      }
      // Views may call functions.
      pipe(schema.keepThoseWithRoutines(schema.applicationSchemas()), DUMP_ROUTINES_OPTIONS);
      List<String> withoutMySql = without(schema.schemas(), "mysql");
      pipe(withoutMySql, DUMP_TABLES_OPTIONS);
      if (keptSystemTables.isPresent()) {
        fillSystemTables(keptSystemTables.get());
      } else {
        pipe(List.of("mysql"), DUMP_ACCOUNTS_OPTIONS);
      }
      reader.execute(LogicalCopy::requireNoPreparedXa); // As close to the snapshot as possible.
      copyRows();
      pipe(schema.keepThoseWithTriggers(withoutMySql), DUMP_TRIGGERS_OPTIONS);
      pipe(
          schema.keepThoseWithRoutines(without(schema.schemas(), "mpp")),
          DUMP_ROUTINES_OPTIONS + " --events");
      rows.requirePrintableMembers(); // Covers rows written since the first check.
      try (ServerSession recipient = openWriter()) {
        String position = rows.verify(recipient);
        new CopyCompleteness(reseeder, CopyMethod.LOGICAL).checkAfterCopy(recipient, reader);
        recipient.execute(
            connection -> Rows.query(connection, "SET GLOBAL gtid_slave_pos = ?", position));
        schema.copySequenceStates(recipient);
        var _ =
            ReplicaSetup.initializeBinlogState(recipient, reader, ReplicaSetup.SET_STATE_AS_ADMIN);
        // Use the donor's values, because an interrupted copy leaves the recipient's values
        // relaxed.
        String restoreSql = readLoadSettingsSql(reader);
        requireConsistentSnapshot("mysql");
        monitor.close();
        monitor.requireNotCancelled();
        pipe(List.of("mpp"), DUMP_ROUTINES_OPTIONS + " --events");
        // The application's events were copied in the donor's enabled state.
        recipient.execute(
            connection ->
                Rows.query(
                    connection,
                    restoreSql + ";CALL mpp.switch_events(0);SET GLOBAL event_scheduler = ON"));
        IncompleteCopyMarker.clear(recipient);
      }
    }

    private void fillSystemTables(SystemTables tables) throws IOException {
      List<String> mysql = List.of(SystemTables.SCHEMA);
      programs.run(
          "mariadb-dump | mariadb",
          monitor,
          dump(mysql, DUMP_TABLES_OPTIONS, tables.userTablesOptions()),
          loadClient(loaderOptions.getFirst()));
      // With a pipe, a failure of the donor could leave the recipient without any account.
      File script = programs.writeFile("accounts.sql", tables.deleteScript()).toFile();
      programs.run(
          "mariadb-dump",
          monitor,
          dump(mysql, "--skip-add-locks", tables.rowsOptions())
              .redirectOutput(ProcessBuilder.Redirect.appendTo(script)));
      programs.run("mariadb", monitor, loadClient(loaderOptions.getFirst()).redirectInput(script));
      try (ServerSession recipient = openWriter()) {
        tables.upgradeRows(recipient);
      }
    }

    private void copyRows() throws IOException {
      // To find the snapshot's GTID position, the donor reads its current binary log, and gives up
      // at an event above max_allowed_packet. An update of a large row logs such an event.
      reader.execute(connection -> Rows.query(connection, "FLUSH LOCAL BINARY LOGS"));
      ProcessBuilder read = client(donorOptions, "");
      read.command().addAll(List.of("--batch", "--quick", "--skip-column-names"));
      read.redirectInput(programs.writeFile("read.sql", rows.readScript()).toFile());
      List<ProcessBuilder> loaders = loaderOptions.stream().map(this::loadClient).toList();
      programs.runFiltered("the copy of the rows", monitor, read, rows::convert, loaders);
    }

    /**
     * Fails if anything has changed that the snapshot does not cover.
     *
     * @param schemaPattern a LIKE pattern for the schemas whose non-transactional tables are
     *     checked
     */
    private void requireConsistentSnapshot(String schemaPattern) throws IOException {
      Map<String, String> changed = checksumNonTransactionalTables(reader, schemaPattern);
      changed.entrySet().removeAll(checksumsBefore.entrySet());
      if (!changed.isEmpty()) {
        throw nonTransactionalChange(changed.keySet());
      }
      // An XA transaction that the snapshot missed is either still prepared or will stop
      // replication when it ends.
      reader.execute(LogicalCopy::requireNoPreparedXa);
      monitor.checkNow();
    }

    private ProcessBuilder dump(List<String> schemas, String options) {
      return dump(schemas, options, List.of());
    }

    private ProcessBuilder dump(List<String> schemas, String options, List<String> tableOptions) {
      // Without --single-transaction, even a dump of definitions locks all tables of a schema.
      var dump =
          new ProcessBuilder(
              "mariadb-dump", "--defaults-file=" + donorOptions, "--single-transaction");
      dump.command().addAll(schema.ignoreOptions());
      dump.command().addAll(rows.ignoreOptions());
      dump.command().addAll(tableOptions);
      dump.command().addAll(List.of((options + " --databases --").split(" ", -1)));
      dump.command().addAll(schemas);
      return dump;
    }

    private void pipe(List<String> schemas, String options) throws IOException {
      if (!schemas.isEmpty()) {
        programs.run(
            "mariadb-dump | mariadb",
            monitor,
            dump(schemas, options),
            loadClient(loaderOptions.getFirst()));
      }
    }

    private ProcessBuilder loadClient(Path optionFile) {
      return client(optionFile, ", " + LOAD_SESSION_SETTINGS);
    }

    private ProcessBuilder client(Path optionFile, String extraSettings) {
      // A failed statement may contain rows or password hashes, so it is not printed.
      return new ProcessBuilder(
          "mariadb",
          "--defaults-file=" + optionFile,
          "--default-character-set=utf8mb4",
          "--comments",
          "--binary-mode",
          "--skip-reconnect",
          "--loose-skip-print-query-on-error",
          "--init-command=" + reader.dialect().initCommandSql(extraSettings));
    }
  }

  private static List<String> without(List<String> schemas, String omitted) {
    return schemas.stream().filter(name -> !name.equals(omitted)).toList();
  }

  static IOException nonTransactionalChange(Collection<String> tables) {
    return new IOException(
        "non-transactional tables changed during the copy (%s). Retry when they are idle, or convert them to InnoDB; otherwise%s"
            .formatted(String.join(", ", tables), USE_BACKUP_HINT));
  }

  private ServerSession openReader(DdlDetector detector) throws IOException {
    return openSession(donor, "sql_quote_show_create = 1, " + detector.markSessionSql());
  }

  private ServerSession openWriter() throws IOException {
    return openSession(
        server,
        LOAD_SESSION_SETTINGS
            + ", sql_mode = 'NO_ENGINE_SUBSTITUTION', "
            + RowCopy.TIME_ZONE_SETTING);
  }

  private ServerSession openSession(ServerAddress address, String settings) throws IOException {
    ServerSession session = reseeder.openAdminSession(address);
    try {
      session.connection().setNetworkTimeout(Runnable::run, TABLE_SCAN_TIMEOUT_MILLIS);
      Rows.query(session.connection(), "SET SESSION " + settings);
      return session;
    } catch (SQLException e) {
      session.close();
      throw session.wrapFailure(e);
    }
  }

  /** Drops all schemas except {@code mysql}, and deletes the binary logs and the GTID state. */
  private static void erase(ServerSession recipient) throws IOException {
    if (recipient.isWritable()) {
      throw new IOException(recipient.address() + " is writable");
    }
    IncompleteCopyMarker.set(recipient);
    List<String> schemas = DonorSchema.listSchemas(recipient);
    recipient.execute(
        connection -> {
          Rows.query(
              connection,
              "SET GLOBAL event_scheduler = OFF;DROP DATABASE IF EXISTS mpp;STOP SLAVE");
          ServerReseeder.rollBackPreparedXa(connection);
          for (String name : schemas) {
            if (!name.equals("mysql")) {
              Rows.query(connection, "DROP DATABASE IF EXISTS " + SqlQuoting.identifier(name));
            }
          }
          Rows.query(connection, "RESET MASTER;SET GLOBAL gtid_slave_pos = ''");
        });
    relaxLoadSettings(recipient);
  }

  private static void relaxLoadSettings(ServerSession recipient) throws IOException {
    recipient.execute(
        connection -> Rows.query(connection, SET_LOAD_SETTINGS_SQL.formatted(0, 0, 1 << 30, 1)));
  }

  /** Returns the statement that sets the load settings to this server's current values. */
  private static String readLoadSettingsSql(ServerSession session) throws IOException {
    String values = session.query(connection -> Rows.queryValue(connection, LOAD_SETTINGS_QUERY));
    return SET_LOAD_SETTINGS_SQL.formatted((Object[]) values.split(" ", -1));
  }

  /**
   * Fails if an XA transaction is prepared, because a dump's GTID position includes it but the
   * dumped data does not.
   */
  private static void requireNoPreparedXa(Connection connection) throws SQLException {
    Optional<String> xid = FenceStatements.listPreparedXids(connection).stream().findFirst();
    if (xid.isPresent()) {
      throw new SQLException(
          ("mariadb-dump omits prepared XA transactions (%s). Run the command again"
                  + " with --reseed when there are none; otherwise%s")
              .formatted(xid.get(), USE_BACKUP_HINT));
    }
  }

  private static boolean hasSystemVersionedTables(ServerSession session) throws IOException {
    String sql = "SELECT 1 FROM information_schema.TABLES WHERE TABLE_TYPE = 'SYSTEM VERSIONED'";
    return session.query(connection -> Rows.exists(connection, sql));
  }

  /** Returns checksums, by table name, of the tables that the dump's snapshot does not cover. */
  private static Map<String, String> checksumNonTransactionalTables(
      ServerSession donor, String schemaPattern) throws IOException {
    Map<String, String> checksums = new TreeMap<>();
    for (Map<String, String> row :
        donor.query(
            connection ->
                Rows.queryRows(connection, NON_TRANSACTIONAL_TABLES_QUERY, schemaPattern))) {
      String table = qualifiedTableName(row);
      Map<String, String> result =
          donor.query(connection -> Rows.queryRow(connection, "CHECKSUM TABLE " + table));
      checksums.put(table, Rows.text(result, "Checksum"));
    }
    return checksums;
  }

  private static String qualifiedTableName(Map<String, String> row) {
    return SqlQuoting.identifier(Rows.text(row, "TABLE_SCHEMA"))
        + "."
        + SqlQuoting.identifier(Rows.text(row, "TABLE_NAME"));
  }

  /**
   * Returns a client option file, including the administrator's password. The session takes the
   * lock of {@link ServerSession#openProtected}, so that MPP does not mistake it for an
   * application.
   *
   * @param settings further SET assignments for the session
   */
  private String clientOptionFile(ServerAddress address, String settings) throws IOException {
    // mariadb-dump has no such option, but accepts a Connector/C connection string as the host.
    String connectionString =
        "host=%s;init-command={SET @mpp_command = GET_LOCK(CONCAT('mpp_command_', CONNECTION_ID()), 0), %s}"
            .formatted(address.host(), settings);
    Credentials account = reseeder.adminAccount();
    return "[client]\nhost=\"%s\"\nport=%s\nprotocol=tcp\nmax-allowed-packet=1G\nuser=\"%s\"\npassword=\"%s\"\n%s"
        .formatted(
            connectionString,
            address.port(),
            escapeOptionValue(account.user()),
            escapeOptionValue(account.password().get()),
            tlsClientOptions(address, connectionString));
  }

  /** Returns the option file lines with which the client tools authenticate the server. */
  private String tlsClientOptions(ServerAddress address, String connectionString)
      throws IOException {
    return switch (reseeder.adminAccount().encryption().requiredIdentity(address)) {
      case ServerVerification.Plain _ -> "skip-ssl\n";
      case ServerVerification.Unverified _ when !reseeder.requireTls() -> "skip-ssl\n";
      // Such a certificate cannot be pinned, but tools of 11.4 and later verify it by the password.
      case ServerVerification.Unverified _ when hasGeneratedCertificate(address) ->
          "ssl-verify-server-cert\n";
      case ServerVerification.Unverified unverified ->
          throw new IOException(
              ("the identity of %s is unverified, so MPP will not let client tools send it"
                      + " a password. If the servers do not use TLS, add --no-replication-tls; otherwise: %s")
                  .formatted(address, unverified.remedy()));
      case ServerVerification.Pinned pinned -> {
        X509Certificate certificate =
            PresentedCertificate.fetchX509(address, HANDSHAKE_TIMEOUT)
                .filter(presented -> pinned.fingerprints().contains(Fingerprint.of(presented)))
                .orElseThrow(
                    () ->
                        new IOException(
                            address + " presented a different certificate; " + pinned.remedy()));
        // The 10.11 tools accept ssl-fp only inside the host option, and only with SHA-1.
        yield "host=\"%s;ssl-fp=%s\"\n".formatted(connectionString, Fingerprint.sha1(certificate));
      }
      case ServerVerification.CaSigned signed ->
          signed.caFile().map(file -> "ssl-ca=" + file.toAbsolutePath() + "\n").orElse("")
              + "ssl-verify-server-cert\n";
    };
  }

  private static boolean hasGeneratedCertificate(ServerAddress address) throws IOException {
    return PresentedCertificate.fetch(address, HANDSHAKE_TIMEOUT)
        .filter(certificate -> !certificate.survivesRestart())
        .isPresent();
  }

  /** Escapes a value for use inside double quotes in an option file. */
  private static String escapeOptionValue(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"");
  }
}
