package dev.mpp.node.mysql.check;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.sql.CheckFinding;
import dev.mpp.node.mysql.sql.CheckFinding.Fix;
import dev.mpp.node.mysql.sql.InitSqlMonitor;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import dev.mpp.node.mysql.statements.SkippedTransactionDetector;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks one server for missing or dangerous configuration, without changing it. Each instance
 * performs one check on the calling thread.
 */
public final class ServerCheck {
  /** MariaDB's ER_STATEMENT_TIMEOUT and MySQL's ER_QUERY_TIMEOUT. */
  private static final Set<Integer> TIMEOUT_ERROR_CODES = Set.of(1969, 3024);

  private static final int MAX_LISTED_TABLES = 5;

  /** Checks that are relevant only to servers that MPP fences. */
  private static final Set<String> FENCE_ONLY_CHECKS = Set.of("BYPASS", "LOCK");

  /** A unique index on NOT NULL columns is as good as a primary key and is also marked PRI. */
  private static final String UNSAFE_TABLES_QUERY =
      """
       CONCAT(t.TABLE_SCHEMA, '.', t.TABLE_NAME) AS name, t.ENGINE AS engine, k.n IS NULL AS bare
      FROM information_schema.TABLES t LEFT JOIN (SELECT TABLE_SCHEMA, TABLE_NAME, 1 AS n
        FROM information_schema.COLUMNS WHERE COLUMN_KEY = 'PRI'
        GROUP BY TABLE_SCHEMA, TABLE_NAME) k
        ON k.TABLE_SCHEMA = t.TABLE_SCHEMA AND k.TABLE_NAME = t.TABLE_NAME
      WHERE t.TABLE_TYPE = 'BASE TABLE' AND t.TABLE_SCHEMA NOT IN
        ('mysql', 'information_schema', 'performance_schema', 'sys', 'mpp')
        AND (k.n IS NULL OR t.ENGINE <> 'InnoDB') ORDER BY 1\
      """;

  private static final long MAX_CONNECT_RETRY_SECONDS = 10;

  /**
   * One hour with {@code SOURCE_CONNECT_RETRY=1}. MySQL 9 gives up after 10 attempts by default.
   */
  private static final long MIN_RETRY_COUNT = 3_600;

  /** Appended to remedies that start replication. */
  private static final String RELAY_LOG_LOSS_WARNING =
      "; do this only while the source is reachable: starting replication may"
          + " delete the relay log, which may hold the only copy of unapplied transactions";

  /**
   * Detects an I/O thread that started automatically at boot: its session is older than every
   * client session.
   */
  private static final String IO_THREAD_SINCE_BOOT_QUERY =
      """
      SELECT COUNT(*) AS n FROM information_schema.PROCESSLIST r
      WHERE r.COMMAND = 'Slave_IO' AND r.ID < (SELECT MIN(s.ID)
          FROM information_schema.PROCESSLIST s
          WHERE s.USER NOT IN ('system user', 'event_scheduler'))
        AND r.TIME + 2 >= (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
          WHERE VARIABLE_NAME = 'UPTIME')\
      """;

  private static final String SKIP_COUNTER_QUERY =
      "SELECT GLOBAL_VALUE_ORIGIN = 'SQL' AS used FROM information_schema.SYSTEM_VARIABLES"
          + " WHERE VARIABLE_NAME = 'SQL_SLAVE_SKIP_COUNTER'";

  /** Lists the errors that stopped the SQL thread, newest first. */
  private static final String APPLIER_ERRORS_QUERY =
      """
      SELECT CONCAT(LOGGED, ' ', DATA) AS stopped FROM performance_schema.error_log
      WHERE SUBSYSTEM = 'Repl' AND PRIO = 'Error' AND DATA LIKE '%Error_code: MY-%'
      ORDER BY LOGGED DESC\
      """;

  private static final String SHARED_DOMAIN_QUERY =
      "SELECT @@global.log_bin AND @@global.gtid_strict_mode AND "
          + ReadOnlyFlag.IS_OFF_SQL
          + " AND"
          + " CONCAT(',', @@global.gtid_slave_pos) LIKE CONCAT('%,', @@global.gtid_domain_id, '-%')";

  /** How a server is used, according to the key under which {@code mpp.yml} lists it. */
  public enum ServerUsage {
    /** The server may become ACTIVE. */
    CANDIDATE,
    READ_ONLY,
    /** A replica outside the pools. */
    EXTERNAL_REPLICA
  }

  /**
   * What a service requires of a server.
   *
   * @param semiSync whether commits wait for semi-sync ACKs
   * @param rpoZero whether no acknowledged commit may be lost
   * @param blocksAccounts whether a fence locks accounts
   * @param replication the replication account, if MPP configures replication
   * @param cluster whether the service is a Galera cluster
   * @param servers all servers in the service's pools
   * @param allowedUntestedSeries the untested release series to accept, such as {@code 12.3}
   */
  public record Requirements(
      String managerUser,
      boolean semiSync,
      boolean rpoZero,
      boolean blocksAccounts,
      Optional<ReplicationLogin> replication,
      boolean cluster,
      Set<ServerAddress> servers,
      ServerUsage usage,
      List<String> allowedUntestedSeries) {
    /** Returns the expected prepare SQL with placeholder passwords. */
    PrepareSql prepareSql(boolean mariaDb) {
      return prepareSql(
          mariaDb, masked(managerUser), List.of("%"), replication.map(ReplicationLogin::masked));
    }

    /**
     * Builds the SQL that prepares a server for these requirements.
     *
     * @param manager MPP's own account
     * @param hosts the hosts from which MPP may log in
     * @param login the replication account to create, if any
     */
    PrepareSql prepareSql(
        boolean mariaDb,
        Credentials manager,
        List<String> hosts,
        Optional<ReplicationLogin> login) {
      PrepareSql base = PrepareSql.of(mariaDb, manager, hosts).withAllowedSources(servers);
      if (usage == ServerUsage.EXTERNAL_REPLICA) {
        return base.forExternalReplica();
      }
      PrepareSql sql = blocksAccounts ? base.withAccountBlocking() : base;
      return login
          .map(
              replicationLogin ->
                  sql.withReplicationAccount(replicationLogin.account(), replicationLogin.hosts()))
          .orElse(sql);
    }
  }

  /**
   * A replication account.
   *
   * @param hosts the account host parts from which the other servers connect
   */
  public record ReplicationLogin(Credentials account, List<String> hosts) {
    /** Returns a copy with a placeholder instead of the password. */
    ReplicationLogin masked() {
      return new ReplicationLogin(ServerCheck.masked(account.user()), hosts);
    }
  }

  /**
   * The identifiers of a server. Server IDs start at 1.
   *
   * @param domain MariaDB's GTID domain
   * @param uuid MySQL's server UUID; empty for MariaDB
   */
  public record Identity(long serverId, long domain, String uuid) {
    /** The identity of a server that was not checked. */
    public static final Identity NONE = new Identity(0, 0, "");
  }

  /** The result of checking one server. */
  public record Report(Identity identity, List<CheckFinding> findings) {}

  private final CheckContext context;
  private final Connection connection;
  private final Dialect dialect;
  private final Requirements requirements;

  private ServerCheck(ServerSession session, Requirements requirements) {
    this.context = new CheckContext(session);
    this.connection = session.connection();
    this.dialect = session.dialect();
    this.requirements = requirements;
  }

  /**
   * Runs all checks that apply to the server.
   *
   * @throws IOException if the server fails; the message names it
   */
  public static Report run(ServerSession session, Requirements requirements) throws IOException {
    ServerCheck check = new ServerCheck(session, requirements);
    try {
      session.execute(
          requirements.usage() == ServerUsage.EXTERNAL_REPLICA
              ? ignored -> check.checkExternalReplica()
              : ignored -> check.checkPoolMember(session));
    } catch (IOException e) {
      String remedy = "; grant that privilege or, for the manager account, run mpp mysql prepare";
      throw e.getCause() instanceof SQLException cause && ServerError.DENIED.matches(cause)
          ? session.wrapFailure(cause, remedy)
          : e;
    }
    return session.query(
        ignored -> new Report(check.context.readIdentity(), check.context.findings()));
  }

  /** Returns credentials with a placeholder password that is safe to display. */
  static Credentials masked(String user) {
    return new Credentials(user, () -> "***");
  }

  private void checkPoolMember(ServerSession session) throws SQLException {
    Optional<String> cluster = context.findUnsupportedCluster();
    if (cluster.isPresent()) {
      context.addFinding(
          "ERROR CLUSTER | the server is a member of %s, which MPP does not support | remove it from mpp.yml",
          cluster.get());
    }
    if (requirements.cluster()) {
      GaleraCheck.checkAll(context, requirements);
      checkEncryption(session);
      return;
    }
    if (GaleraStatusReader.isMember(connection)) {
      context.addFinding("ERROR CLUSTER | %s", GaleraStatusReader.NEEDS_CLUSTER_LOGIC);
      return;
    }
    context.findings().addAll(ServerSupportCheck.run(connection, requirements));
    new SettingCheck(context, requirements).checkAll();
    checkNameResolution();
    context.runCheck("EVENTS", this::checkApplicationEvents);
    checkInstalledObjects(
        requirements.replication().map(replicationLogin -> replicationLogin.account().user()));
    context.runCheck("SOURCE", () -> checkReplication(session.address()));
    context.findings().addAll(InitSqlMonitor.check(connection));
    checkTables();
    if (!dialect.mariaDb()) {
      if (Dialect.hasClonePlugin(connection)) {
        context.addFinding("OK CLONE | the clone plugin is loaded");
      } else {
        context.addFinding(
            Fix.PREPARE,
            "WARNING CLONE | the clone plugin is not loaded: mpp rejoin --reseed cannot"
                + " use this server as recipient or donor | run mpp mysql prepare to load it");
      }
    } else if (requirements.semiSync()) {
      context.addFinding(
          "UNSEEN INIT_RPL_ROLE | MPP cannot read the server's option file | make sure"
              + " that my.cnf has init-rpl-role=SLAVE, always together with"
              + " innodb_flush_log_at_trx_commit=3");
    }
    checkEncryption(session);
  }

  private void checkEncryption(ServerSession session) throws SQLException {
    String host = session.address().host();
    if (session.isEncrypted()) {
      context.addFinding("OK TLS | this session is encrypted");
    } else if (host.startsWith("127.") || host.equals("::1")) {
      context.addFinding("OK TLS | loopback");
    } else {
      context.addFinding(
          "WARNING TLS | connections from this command and from MPP are not encrypted:"
              + " passwords and GTID positions can be intercepted | set ssl_cert and ssl_key"
              + " in my.cnf");
    }
  }

  private void checkExternalReplica() throws SQLException {
    context.findings().addAll(ServerSupportCheck.run(connection, requirements));
    context.runCheck("SOURCE", this::checkExternalReplicaChannel);
    checkInstalledObjects(Optional.empty());
    context.findings().removeIf(finding -> FENCE_ONLY_CHECKS.contains(finding.check()));
  }

  /** Checks the procedures, dead-man event and accounts that the prepare SQL creates. */
  private void checkInstalledObjects(Optional<String> replication) throws SQLException {
    PrepareSql sql = requirements.prepareSql(dialect.mariaDb());
    context.runCheck("DEAD_MAN", () -> SchemaObjectCheck.of(context, sql).reportFindings(context));
    context.runCheck(
        "ACCOUNTS",
        () -> new AccountCheck(context, requirements.managerUser()).checkAll(sql, replication));
  }

  /**
   * Warns if the server resolves each client's host name on login. While DNS is unresponsive, no
   * client can log in, including MPP.
   */
  private void checkNameResolution() throws SQLException {
    if (Rows.isGlobalOn(connection, "skip_name_resolve")) {
      context.addFinding("OK SKIP_NAME_RESOLVE | is ON");
      return;
    }
    String warning =
        "WARNING SKIP_NAME_RESOLVE | is OFF: logins, including MPP's, wait for"
            + " reverse DNS, so a DNS outage blocks logins and can stall a failover";
    String line = "add skip-name-resolve to my.cnf and restart when convenient";
    // Only IPv6 addresses contain letters, and they also contain colons.
    String byName =
        "SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) AS account FROM "
            + new AccountCheck(context, requirements.managerUser()).accountTable
            + " WHERE Host REGEXP '[a-zA-Z]' AND Host NOT LIKE '%:%' AND Host <> 'localhost' ORDER BY User, Host";
    Optional<List<String>> hostNameAccounts =
        ServerError.DENIED.defaultOnError(
            Optional.empty(), () -> Optional.of(Rows.queryColumn(connection, byName)));
    if (hostNameAccounts.isEmpty()) {
      context.addFinding(
          warning + " | %s, unless accounts are defined by host name (--admin USER lists them)",
          line);
    } else if (hostNameAccounts.get().isEmpty()) {
      context.addFinding(
          warning + " | %s; 'localhost' accounts can then log in only through the socket", line);
    } else {
      List<String> named = hostNameAccounts.get();
      context.addFinding(
          warning
              + ". Enabling it now would lock out these accounts, which are defined by host"
              + " name: %s%s | change these accounts to IP addresses (RENAME USER … TO"
              + " 'user'@'10.0.0.%%'), then %s",
          named.stream().limit(10).collect(Collectors.joining(", ")),
          named.size() > 10 ? " and " + (named.size() - 10) + " more" : "",
          line);
    }
  }

  /** Checks that the application's events run on the writable server and nowhere else. */
  private void checkApplicationEvents() throws SQLException {
    ScheduledEventStatements events = new ScheduledEventStatements(dialect);
    Optional<String> switchBlocker =
        events.findSwitchBlocker(connection, requirements.managerUser());
    List<Map<String, String>> eventRows = events.listEvents(connection, false);
    String replicaDisabled = eventNamesWithStatus(eventRows, "SIDE_DISABLED");
    String running = eventNamesWithStatus(eventRows, "ENABLED");
    boolean readOnly = ReadOnlyFlag.isOn(connection);
    if (replicaDisabled.isEmpty() && running.isEmpty()) {
      context.addFinding("OK EVENTS | no application events are enabled");
    } else if (switchBlocker.isPresent()) {
      context.addFinding(
          Fix.PREPARE,
          "WARNING EVENTS | these events would stop running after a failover, because"
              + " %s: %s | mpp mysql prepare --all --switch-events",
          switchBlocker.get(),
          running.isEmpty() ? replicaDisabled : running);
    } else if (readOnly && !running.isEmpty()) {
      context.addFinding(
          "WARNING EVENTS | these events are enabled on a read-only server, where they"
              + " fail or bypass read_only: %s | MPP disables them within a minute on a"
              + " managed server; or run ALTER DEFINER = … EVENT … DISABLE ON SLAVE with"
              + " sql_log_bin=0",
          running);
    } else if (!readOnly && !replicaDisabled.isEmpty()) {
      context.addFinding(
          "WARNING EVENTS | these events are replica-side disabled, so they do not run"
              + " on any server: %s | ALTER DEFINER = … EVENT … ENABLE, with sql_log_bin=0",
          replicaDisabled);
    } else {
      context.addFinding(
          "OK EVENTS | these events run on this server%s",
          readOnly ? " after promotion: " + replicaDisabled : ": " + running);
    }
  }

  /**
   * Returns the comma-separated names of the scheduled events with a matching status.
   *
   * @param statusSuffix the end of the status, because versions report either SLAVESIDE_DISABLED or
   *     REPLICA_SIDE_DISABLED
   */
  private static String eventNamesWithStatus(
      List<Map<String, String>> events, String statusSuffix) {
    return events.stream()
        .filter(row -> Rows.text(row, "status").endsWith(statusSuffix))
        .map(row -> Rows.text(row, "name"))
        .collect(Collectors.joining(", "));
  }

  /**
   * Reports non-InnoDB tables and tables without a primary key, which are risky in a failover.
   * Reads only metadata, for at most 10 s.
   */
  private void checkTables() throws SQLException {
    if (!Privileges.currentUserHasAny(connection, "SELECT")) {
      context.addFinding(
          "UNSEEN TABLES | this account cannot check whether all tables use InnoDB and"
              + " have a primary key | mpp mysql check --admin USER, with SELECT ON *.*");
      return;
    }
    String select =
        dialect.choose(
            "SET STATEMENT max_statement_time = 10 FOR SELECT",
            "SELECT /*+ MAX_EXECUTION_TIME(10000) */");
    List<String> nonInnoDb = new ArrayList<>();
    List<String> withoutPrimaryKey = new ArrayList<>();
    try {
      for (Map<String, String> row : Rows.queryRows(connection, select + UNSAFE_TABLES_QUERY)) {
        if (!Rows.text(row, "engine").equalsIgnoreCase("InnoDB")) {
          nonInnoDb.add(Rows.text(row, "name") + " (" + Rows.text(row, "engine") + ")");
        }
        if (Rows.isOn(row, "bare")) {
          withoutPrimaryKey.add(Rows.text(row, "name"));
        }
      }
    } catch (SQLException e) {
      if (!TIMEOUT_ERROR_CODES.contains(e.getErrorCode())) {
        throw e;
      }
      context.addFinding(
          "UNSEEN TABLES | there are too many tables to check within 10 s | make sure"
              + " that all tables use InnoDB and have a primary key");
      return;
    }
    context.addFinding(
        nonInnoDb.isEmpty()
            ? "OK TABLE_ENGINE | all tables are InnoDB"
            : "WARNING TABLE_ENGINE | %s not InnoDB: a statement interrupted by a fence is"
                + " not rolled back, so the servers diverge: %s | ALTER TABLE … ENGINE=InnoDB",
        nonInnoDb.size() == 1 ? "1 table is" : nonInnoDb.size() + " tables are",
        abbreviate(nonInnoDb));
    context.addFinding(
        withoutPrimaryKey.isEmpty()
            ? "OK PRIMARY_KEY | all tables have a primary key"
            : "WARNING PRIMARY_KEY | %s no primary key: a replica scans the whole table"
                + " for each changed row, and the resulting lag delays a failover: %s | ALTER"
                + " TABLE … ADD PRIMARY KEY",
        withoutPrimaryKey.size() == 1 ? "1 table has" : withoutPrimaryKey.size() + " tables have",
        abbreviate(withoutPrimaryKey));
  }

  /** Joins a limited number of names with commas, adding an ellipsis if some are omitted. */
  private static String abbreviate(List<String> names) {
    return names.stream().limit(MAX_LISTED_TABLES).collect(Collectors.joining(", "))
        + (names.size() > MAX_LISTED_TABLES ? ", …" : "");
  }

  /**
   * Returns the option file line that disables semi-sync on an external replica, or an empty string
   * if it is already disabled.
   */
  static String disableAcksOptionLine(Connection connection) throws SQLException {
    boolean acknowledges = SemiSyncVariables.readReplicaEnabled(connection).orElse(false);
    return acknowledges ? SemiSyncVariables.read(connection).replicaPrefix() + "_enabled=OFF" : "";
  }

  /** Checks the semi-sync, channel and GTID settings of an external replica. */
  private void checkExternalReplicaChannel() throws SQLException {
    String line = disableAcksOptionLine(connection);
    context.addFinding(
        line.isEmpty()
            ? "OK ACKNOWLEDGES | the replica sends no semi-sync ACKs"
            : "ERROR ACKNOWLEDGES | after every restart the replica sends semi-sync ACKs"
                + " until MPP disables them; a failover may lose those commits | %s in my.cnf",
        line);
    ReplicationChannel channel =
        ReplicationChannel.readDefault(connection, dialect)
            .filter(ReplicationChannel::usesGtid)
            .orElse(null);
    if (channel == null) {
      context.addFinding(
          "ERROR SOURCE | the default channel is not configured for GTID replication,"
              + " and MPP only repoints an existing channel | set up replication from the"
              + " ACTIVE server once, with %s",
          dialect.choose("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"));
    } else if (channel.isSqlThreadRunning()) {
      context.addFinding("OK SOURCE | replicates from %s using GTID", channel.sourceHostAndPort());
    } else {
      context.addFinding(
          "WARNING REPLICATION | the SQL thread is not running, and MPP will not start"
              + " it%s | %s",
          channel.lastError().isEmpty() ? "" : ": " + channel.lastError(),
          dialect.startReplicaStatement());
    }
    if (dialect.mariaDb() && !Rows.isGlobalOn(connection, "gtid_strict_mode")) {
      context.addFinding(
          "WARNING GTID_STRICT_MODE | is OFF: the replica may silently keep"
              + " transactions that the ACTIVE server lost in a crash | gtid_strict_mode=ON");
    }
    if (dialect.mariaDb() && Rows.queryValue(connection, SHARED_DOMAIN_QUERY).equals("1")) {
      context.addFinding(
          "WARNING GTID_DOMAIN_ID | is the same as on the source: with"
              + " gtid_strict_mode, the first local write stops the SQL thread | set a"
              + " unique gtid_domain_id");
    }
  }

  /**
   * Returns the statements that change a channel option. A stopped channel is left stopped, because
   * it may belong to the ACTIVE server.
   */
  private String changeSourceRemedy(
      ReplicationChannel channel, String mariaDbOption, String mySqlOption) {
    return dialect.choose(
            "STOP SLAVE; CHANGE MASTER TO " + mariaDbOption,
            "STOP REPLICA; CHANGE REPLICATION SOURCE TO " + mySqlOption)
        + (channel.isIoThreadStarted() ? "; " + dialect.startReplicaStatement() : "")
        + (channel.isConnected() ? "" : RELAY_LOG_LOSS_WARNING);
  }

  /** Checks the server's replication configuration and whether replication is running. */
  private void checkReplication(ServerAddress self) throws SQLException {
    List<String> others =
        requirements.servers().stream().filter(s -> !s.equals(self)).map(Object::toString).toList();
    List<ReplicationChannel> channels = ReplicationChannel.readAll(connection, dialect);
    List<String> named =
        channels.stream()
            .filter(ReplicationChannel::isNamed)
            .map(ReplicationChannel::name)
            .toList();
    if (!named.isEmpty()) {
      context.addFinding(
          "ERROR SOURCE | the server has named %1$ss %2$s; MPP manages only the"
              + " default one | use the default %1$s",
          dialect.choose("connection", "channel"), named);
    }
    Optional<ReplicationChannel> defaultChannel =
        channels.stream().filter(channel -> !channel.isNamed()).findFirst();
    if (defaultChannel.isPresent()) {
      checkSource(defaultChannel.get(), others);
      checkReplicationThreads(defaultChannel.get());
      // Otherwise MPP configures the source.
    } else if (!others.isEmpty() && requirements.replication().isEmpty()) {
      context.addFinding(
          "WARNING SOURCE | no source is configured, so this server cannot replicate"
              + " when another server is ACTIVE | %s, or mpp rejoin",
          dialect.choose(
              "CHANGE MASTER TO … MASTER_USE_GTID=slave_pos",
              "CHANGE REPLICATION SOURCE TO … SOURCE_AUTO_POSITION=1"));
    }
    // skip-slave-start is a startup option, not a variable (assumption A11 of docs/safety.md).
    if (dialect.mariaDb()) {
      context.addFinding(
          !StoredProcedures.hasBeenManaged(connection)
              ? "UNSEEN SKIP_SLAVE_START | the server does not expose this setting; until"
                  + " MPP manages the server, replication must start automatically after a"
                  + " restart | add skip-slave-start to my.cnf once MPP has adopted the primary"
                  + " (not in observe mode)"
              : Rows.number(Rows.queryRow(connection, IO_THREAD_SINCE_BOOT_QUERY), "n") > 0
                  ? "ERROR SKIP_SLAVE_START | the I/O thread started at boot, before MPP could"
                      + " compare GTIDs; a relay log with acknowledged transactions may have been"
                      + " discarded | add skip-slave-start to my.cnf"
                  : "UNSEEN SKIP_SLAVE_START | the server does not expose this setting; the I/O"
                      + " thread does not appear to have started at boot | make sure that my.cnf has"
                      + " skip-slave-start");
    }
  }

  /**
   * Records findings about the channel's source, GTID mode, retry interval and delay.
   *
   * @param others the {@code host:port} addresses of the service's other servers
   */
  private void checkSource(ReplicationChannel channel, List<String> others) {
    String source = channel.sourceHostAndPort();
    String using = Rows.text(channel.row(), "Using_Gtid");
    if (!channel.usesGtid()) {
      context.addFinding(
          Fix.ENABLE_GTID,
          "ERROR SOURCE | replication from %s does not use GTID | %s",
          source,
          changeSourceRemedy(channel, "MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"));
    } else if (dialect.mariaDb() && !using.equals("Slave_Pos")) {
      context.addFinding(
          "WARNING SOURCE | replication from %s has MASTER_USE_GTID=%s | %s",
          source, using, changeSourceRemedy(channel, "MASTER_USE_GTID=slave_pos", ""));
    } else if (!others.contains(source)) {
      context.addFinding(
          "WARNING SOURCE | replicates from %s, which mpp.yml does not list for this"
              + " service | %s, or use the same address in mpp.yml",
          source, changeSourceRemedy(channel, "MASTER_HOST=…", "SOURCE_HOST=…"));
    } else {
      context.addFinding("OK SOURCE | replicates from %s using GTID", source);
    }
    long retry = Rows.number(channel.row(), "Connect_Retry");
    if (retry > MAX_CONNECT_RETRY_SECONDS) {
      context.addFinding(
          "WARNING CONNECT_RETRY | the replica retries its source connection only"
              + " every %d s | %s",
          retry, changeSourceRemedy(channel, "MASTER_CONNECT_RETRY=1", "SOURCE_CONNECT_RETRY=1"));
    }
    long retries = Rows.number(channel.row(), "Source_Retry_Count");
    if (retries > 0 && retries < MIN_RETRY_COUNT) {
      context.addFinding(
          "WARNING RETRY_COUNT | the replica gives up after %d attempts to reach its"
              + " source | %s",
          retries, changeSourceRemedy(channel, "", "SOURCE_RETRY_COUNT=86400"));
    }
    long delay = Rows.number(channel.row(), "SQL_Delay");
    if (delay > 0 && requirements.usage() != ServerUsage.READ_ONLY) {
      context.addFinding(
          "ERROR DELAY | a replication delay of %d s is configured: the site is not in"
              + " sync, and a failover would have to wait | %s. Or list the server under"
              + " external-replicas: in mpp.yml",
          delay, changeSourceRemedy(channel, "MASTER_DELAY=0", "SOURCE_DELAY=0"));
    }
  }

  private void checkReplicationThreads(ReplicationChannel channel) throws SQLException {
    Optional<String> skipped = findSkipEvidence();
    if (skipped.isPresent()) {
      context.addFinding(
          "WARNING SKIPPED | %s: a transaction may be missing even though the GTID"
              + " positions match | compare the tables with the source, or reseed the server",
          skipped.get());
    }
    if (!channel.isIoThreadStarted() || !channel.isSqlThreadRunning()) {
      reportStoppedReplication(channel);
    }
    String file = SettingCheck.relayLogBaseName(channel.row());
    String path =
        Rows.queryValue(
            connection, "SELECT @@global." + dialect.choose("relay_log", "relay_log_basename"));
    String name = path.substring(path.lastIndexOf('/') + 1);
    boolean running = channel.isIoThreadStarted() || channel.isSqlThreadRunning();
    if (!running && !file.isEmpty() && !name.isEmpty() && !file.equals(name)) {
      context.addFinding(
          "ERROR RELAY_LOG | the existing relay log is %1$s, but %2$s is configured:"
              + " replication cannot start | set relay-log=%1$s in my.cnf and restart; or"
              + " wait for MPP to reset the relay log once the ACTIVE server has all its transactions",
          file, name);
    }
  }

  /**
   * Returns evidence that a transaction may have been skipped since startup. Empty if the account
   * cannot read MySQL's error log.
   */
  private Optional<String> findSkipEvidence() throws SQLException {
    if (dialect.mariaDb()) {
      return Rows.isOn(Rows.queryRow(connection, SKIP_COUNTER_QUERY), "used")
          ? Optional.of("sql_slave_skip_counter was set manually since the server started")
          : Optional.empty();
    }
    try {
      return Rows.queryColumn(connection, APPLIER_ERRORS_QUERY).stream()
          .map(SkippedTransactionDetector.OfMySql::describeConflict)
          .filter(text -> !text.isEmpty())
          .map(text -> "since the server was started, " + text)
          .findFirst();
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  /**
   * Reports stopped replication threads, which are otherwise easy to miss: the server responds
   * without errors while its data becomes stale. This is the normal state after a restart with
   * {@code skip-slave-start} until MPP starts the threads.
   */
  private void reportStoppedReplication(ReplicationChannel channel) throws SQLException {
    String error = channel.lastError();
    String receiver = channel.isIoThreadStarted() ? "is running" : "is stopped";
    String applier = channel.isSqlThreadRunning() ? "is running" : "is stopped";
    String description =
        "not replicating from %s: the I/O thread %s, the SQL thread %s%s"
            .formatted(
                channel.sourceHostAndPort(),
                receiver,
                applier,
                error.isEmpty() ? "" : "; " + error);
    if (!StoredProcedures.hasBeenManaged(connection)) {
      String repairHint = error.isEmpty() ? "" : "fix the reported error, then ";
      context.addFinding(
          "ERROR REPLICATION | %s. The server is silently falling behind | %s%s,"
              + " unless this is the primary%s",
          description, repairHint, dialect.startReplicaStatement(), RELAY_LOG_LOSS_WARNING);
    } else if (ReadOnlyFlag.isOn(connection)) {
      context.addFinding(
          "WARNING REPLICATION | %s | do not start replication manually: MPP starts it"
              + " once the data is consistent with the ACTIVE server, and mpp status shows"
              + " what blocks that",
          description);
    }
  }

  /**
   * Reports servers that share a server ID or UUID with {@code self}, or use a different GTID
   * domain.
   *
   * @param externalReplicas replicas outside the pools, which may have their own domain
   */
  public static List<CheckFinding> checkIdentityConflicts(
      ServerAddress self,
      Map<ServerAddress, Identity> servers,
      List<ServerAddress> externalReplicas) {
    Identity identity = servers.get(self);
    List<CheckFinding> findings = new ArrayList<>();
    for (Map.Entry<ServerAddress, Identity> entry : servers.entrySet()) {
      ServerAddress other = entry.getKey();
      Identity otherIdentity = entry.getValue();
      if (identity == null || other.equals(self)) {
        continue;
      }
      if (otherIdentity.serverId() == identity.serverId()) {
        String text =
            "ERROR SERVER_ID | server_id %d is also used by %s: the servers cannot"
                + " replicate from each other, and their GTIDs collide | set a unique"
                + " server_id in my.cnf";
        findings.add(CheckFinding.of(text, identity.serverId(), other));
      }
      if (!identity.uuid().isEmpty() && otherIdentity.uuid().equals(identity.uuid())) {
        String text =
            "ERROR SERVER_UUID | server_uuid is also used by %s: their GTIDs collide |"
                + " remove auto.cnf from the copied data directory and restart";
        findings.add(CheckFinding.of(text, other));
      }
      if (otherIdentity.domain() != identity.domain()
          && !externalReplicas.contains(self)
          && !externalReplicas.contains(other)) {
        String text =
            "WARNING GTID_DOMAIN_ID | is %d, but %d on %s: MPP is tested only with a"
                + " single domain | use the same gtid_domain_id on all servers";
        findings.add(CheckFinding.of(text, identity.domain(), otherIdentity.domain(), other));
      }
    }
    return findings;
  }
}
