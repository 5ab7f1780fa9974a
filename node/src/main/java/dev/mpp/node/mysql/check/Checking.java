package dev.mpp.node.mysql.check;

import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.Finding.Level;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlText;
import dev.mpp.node.mysql.statements.Channel;
import dev.mpp.node.mysql.statements.CopyingWatch;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.Events;
import dev.mpp.node.mysql.statements.SemiSyncNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * One look at one server: what its family needs for MPP, and where it shows whether it has that.
 *
 * @param findings so far, in the order in which they were made
 */
record Checking(Connection c, Dialect dialect, List<Finding> findings) {
  /**
   * The settings MPP relies on: name | values that are right, the first is the one to set, none
   * means any but the empty | live: SET GLOBAL sets it, without harm to a server that is in use;
   * otherwise only the configuration and a restart do | how bad another value is, see {@link
   * #level} | what would happen, completing "is OFF: " | the line for the configuration file, where
   * it is not name=value.
   */
  private static final String MARIADB =
      """
      log_bin                               | ON         | boot | error     | no server can follow it | log_bin=binlog
      log_slave_updates                     | ON         | boot | error     | who follows it next misses the past
      binlog_format                         | ROW        | live | error     | replicas may come to other rows
      gtid_strict_mode                      | ON         | %s | error     | a server that diverged is merged instead of refused
      event_scheduler                       | ON         | live | error     | the dead-man does not run
      sync_binlog                           | 1          | live | crash     | a crash of the host loses transactions from the binary log
      innodb_flush_log_at_trx_commit        | 3 1        | live | crash     | a crash of the host loses committed transactions
      rpl_semi_sync_slave_enabled           | %s
      rpl_semi_sync_slave_kill_conn_timeout | 1          | live | semi-warn | a takeover from a silent site waits that many seconds longer
      rpl_semi_sync_master_wait_point       | AFTER_SYNC | live | semi-warn | others see rows before they are acknowledged; MPP sets it when it switches waiting on
      relay_log                             |            | boot | warn      | replication breaks when the host's name changes | relay-log=%s
      binlog_annotate_row_events            | ON         | live | warn      | mpp errant cannot show the statements
      """;

  private static final String MYSQL =
      """
      log_bin                        | ON         | boot | error      | no server can follow it | log_bin=binlog
      log_replica_updates            | ON         | boot | error      | who follows it next misses the past
      binlog_format                  | ROW        | live | error      | replicas may come to other rows
      gtid_mode                      | ON         | boot | error      | nothing tells which transactions it has
      enforce_gtid_consistency       | ON         | boot | error      | gtid_mode=ON needs it: statements without a GTID of their own are let in
      event_scheduler                | ON         | live | error      | the dead-man does not run
      skip_replica_start             | ON         | boot | error      | it replicates from the boot on: nothing is compared before, and a diverged server is merged
      sync_binlog                    | 1          | live | crash      | a crash of the host loses transactions that a replica has, and their GTIDs are given again
      innodb_flush_log_at_trx_commit | 1          | live | crash      | a crash of the host loses committed transactions
      relay_log_recovery             | OFF        | boot | semi-crash | a restarted replica throws away what it received and acknowledged
      replica_preserve_commit_order  | ON         | boot | warn       | its GTIDs have holes while it applies: a failover may find it incomplete
      %s_enabled                     | %s
      %s_wait_point                  | AFTER_SYNC | live | %s
      relay_log                      |            | boot | warn       | replication breaks when the host's name changes | relay_log=%s
      binlog_rows_query_log_events   | ON         | live | warn       | mpp errant cannot show the statements, only tables
      """;

  /** Set by MPP itself while it runs: how it came to its value says nothing. */
  private static final Set<String> MPP_SETS =
      Set.of(
          "rpl_semi_sync_slave_kill_conn_timeout",
          "rpl_semi_sync_master_wait_point",
          "rpl_semi_sync_source_wait_point");

  private static final String FLUSH = "innodb_flush_log_at_trx_commit=3";

  Checking(ServerSession server) {
    this(server.connection(), server.dialect(), new ArrayList<>());
  }

  /** Adds a finding, written as {@link Finding#of} has it. */
  void say(String text, Object... values) {
    findings.add(Finding.of(text, values));
  }

  interface Part {
    void look() throws SQLException;
  }

  /**
   * Looks at a part that the account may not be allowed to see: a refusal becomes its only finding,
   * with the grant that is missing, and the other parts are looked at.
   *
   * @param check what this part is called when it cannot be seen
   */
  void part(String check, Part part) throws SQLException {
    int before = findings.size();
    try {
      part.look();
    } catch (SQLException e) {
      if (!ServerError.DENIED.is(e)) {
        throw e;
      }
      String said = String.valueOf(e.getMessage());
      findings.subList(before, findings.size()).clear();
      say(
          "UNSEEN %s | this account may not look: %s | GRANT %s TO %s",
          check, said, Privileges.wanted(said), Privileges.account(c));
    }
  }

  /**
   * A setting of a server that MPP relies on.
   *
   * @param name of the variable, in lower case
   */
  record Setting(
      String name, List<String> good, boolean live, String line, Level wrong, String why) {
    boolean right(String value) {
      return good.getFirst().isEmpty()
          ? !value.isEmpty()
          : good.stream().anyMatch(value::equalsIgnoreCase);
    }

    /** Whether it would hurt before MPP manages the server. */
    boolean waits(Checking checking) {
      return !live && checking.atManaged(true).contains(line);
    }

    String set() {
      return "SET GLOBAL " + name + " = " + good.getFirst();
    }

    boolean setByMpp() {
      return MPP_SETS.contains(name) || (name.endsWith("_enabled") && good.contains("OFF"));
    }
  }

  boolean mariaDb() {
    return dialect.mariaDb();
  }

  /** The settings MPP relies on. */
  List<Setting> settings(ServerCheck.Wanted wanted) throws SQLException {
    // Every standby acknowledges where there is one only.
    boolean pair = wanted.servers().size() < 3;
    Map<String, String> replica = replica();
    // The name in use: with another one the server could not go on replicating.
    String file = Rows.text(replica, "Relay_Log_File").replaceFirst("\\.\\d+$", "");
    String relay = file.isEmpty() ? "relay" : file;
    String acknowledges =
        pair
            ? "ON | live | semi | it acknowledges nothing: its site is never in sync"
            : "OFF | boot | semi-warn | of more than two servers only that acknowledges which MPP"
                + " calls; this one would whenever somebody else starts its replication";
    String table;
    if (mariaDb()) {
      table = MARIADB.formatted(aheadOfItsSource(replica) ? "boot" : "live", acknowledges, relay);
    } else {
      // The plugins of today and of before 8.0.26 do the same. One that is missing can be loaded
      // while the server runs, which plugins() does.
      SemiSyncNames names = SemiSyncNames.read(c);
      table =
          MYSQL.formatted(
              names.orMatching().replica(),
              acknowledges,
              names.orMatching().source(),
              names.source().isEmpty()
                  ? "semi | as ACTIVE it cannot wait for acknowledgements"
                  : "semi-warn | others see rows before they are acknowledged; MPP sets it when it"
                      + " switches waiting on",
              relay);
    }
    return table
        .lines()
        .map(line -> line.split(" *\\| *", -1))
        .map(
            f ->
                new Setting(
                    f[0].strip(),
                    List.of(f[1].split(" ", -1)),
                    f[2].equals("live"),
                    f.length > 5 ? f[5] : f[0].strip() + "=" + f[1].split(" ", -1)[0],
                    level(f[3], wanted.semiSync(), wanted.zero()),
                    f[4]))
        .toList();
  }

  private static Level level(String word, boolean semiSync, boolean zero) {
    return word.startsWith("semi") && !semiSync
        ? Level.OK
        : word.endsWith("warn") || (word.endsWith("crash") && !zero) ? Level.WARNING : Level.ERROR;
  }

  private Map<String, String> replica() throws SQLException {
    return Channel.own(c, dialect).map(Channel::row).orElse(Map.of());
  }

  /** It wrote on its own while it replicated: in strict mode it would stop at once. */
  private boolean aheadOfItsSource(Map<String, String> replica) throws SQLException {
    Map<String, String> row =
        Rows.row(c, "SELECT @@global.gtid_binlog_state AS log, @@global.gtid_slave_pos AS applied");
    return !replica.isEmpty()
        && GtidSet.parse(Rows.text(row, "log")).advance()
            > GtidSet.parse(Rows.text(row, "applied")).advance();
  }

  /**
   * Statements that load the plugins which are missing, with a SONAME of the server's own. The
   * server notes them, and loads them at every start from then on. MariaDB has them built in.
   */
  List<String> plugins(boolean semiSync) throws SQLException {
    if (mariaDb() || !semiSync) {
      return List.of();
    }
    SemiSyncNames names = SemiSyncNames.read(c);
    return Stream.of(
            names.replica().isEmpty() ? names.orMatching().replica() : "",
            names.source().isEmpty() ? names.orMatching().source() : "")
        .filter(plugin -> !plugin.isEmpty())
        .map(
            plugin ->
                "INSTALL PLUGIN %s SONAME '%s.so'"
                    .formatted(plugin, plugin.replace("rpl_semi_sync", "semisync")))
        .toList();
  }

  /**
   * Lines of the configuration that belong there once MPP manages the server, and would hurt
   * before: a restart would leave a primary read-only and a replica without replication.
   *
   * <p>Without the last two a MariaDB primary that crashes mostly comes back with transactions that
   * nobody acknowledged, and needs a new copy of the data. They go together: see docs/install.md.
   *
   * @param semiSync whether the service waits for acknowledgements
   */
  List<String> atManaged(boolean semiSync) {
    return !mariaDb()
        ? List.of("super_read_only=1", "skip_replica_start=ON")
        : semiSync
            ? List.of("read_only=1", "skip-slave-start", "init-rpl-role=SLAVE", FLUSH)
            : List.of("read_only=1", "skip-slave-start");
  }

  /**
   * A query: {@code name}, {@code value} and {@code origin} of every variable; the origin is {@code
   * SQL} when it was set while the server ran. A relay log with the compiled name follows the
   * host's name.
   */
  String variables() {
    return dialect.either(
        """
        SELECT VARIABLE_NAME AS name, GLOBAL_VALUE AS value, GLOBAL_VALUE_ORIGIN AS origin
        FROM information_schema.SYSTEM_VARIABLES WHERE GLOBAL_VALUE IS NOT NULL\
        """,
        """
        SELECT v.VARIABLE_NAME AS name, IF(v.VARIABLE_NAME = 'relay_log'
            AND i.VARIABLE_SOURCE = 'COMPILED', '', v.VARIABLE_VALUE) AS value,
          IF(i.VARIABLE_SOURCE = 'DYNAMIC', 'SQL', i.VARIABLE_SOURCE) AS origin
        FROM performance_schema.global_variables v
        LEFT JOIN performance_schema.variables_info i ON i.VARIABLE_NAME = v.VARIABLE_NAME\
        """);
  }

  /**
   * By which settings replication leaves out or changes what it receives; empty when by none. A
   * MariaDB server without a source has filters for when it gets one.
   */
  String leavesOut() throws SQLException {
    Map<String, String> filters = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    filters.putAll(replica());
    if (!mariaDb()) {
      return CopyingWatch.leavesOut(
          Rows.row(c, "SELECT " + CopyingWatch.variables(dialect)), filters);
    }
    String copying =
        """
        SELECT LOWER(VARIABLE_NAME) AS name, GLOBAL_VALUE AS value
        FROM information_schema.SYSTEM_VARIABLES
        WHERE VARIABLE_NAME LIKE 'REPLICATE\\_%' OR VARIABLE_NAME LIKE 'SLAVE\\_%'\
        """;
    Map<String, String> variables = new TreeMap<>();
    for (Map<String, String> row : Rows.list(c, copying)) {
      String name = Rows.text(row, "name");
      boolean filter = name.matches("replicate_.*_?(do|ignore|rewrite)_.*");
      (filter ? filters : variables).put(name, Rows.text(row, "value"));
    }
    return CopyingWatch.leavesOut(variables, filters);
  }

  /** MySQL: {@code super_read_only} stops administrators too, but they may switch it off. */
  AccountCheck.Names accounts() {
    return mariaDb()
        ? new AccountCheck.Names(
            "mysql.global_priv",
            "COALESCE(JSON_VALUE(Priv, '$.account_locked'), 0)",
            "''",
            List.of("READ ONLY ADMIN"),
            List.of(),
            "write on a fenced server",
            Set.of(
                ("ALL PRIVILEGES,SUPER,BINLOG REPLAY,SELECT,REPLICATION SLAVE,FILE,READ ONLY"
                        + " ADMIN,CONNECTION ADMIN,REPLICATION SLAVE ADMIN,REPLICATION MASTER"
                        + " ADMIN,SLAVE MONITOR,BINLOG MONITOR")
                    .split(",", -1)))
        : new AccountCheck.Names(
            "mysql.user",
            "account_locked = 'Y'",
            "plugin",
            List.of("SYSTEM VARIABLES ADMIN", "SUPER"),
            List.of("root", "mysql.session"),
            "may switch super_read_only off",
            Set.of(
                ("SUPER,SELECT,REPLICATION SLAVE,FILE,CREATE USER,CLONE ADMIN,EVENT,SYSTEM"
                        + " VARIABLES ADMIN,REPLICATION SLAVE ADMIN")
                    .split(",", -1)));
  }

  /**
   * Grants of the manager that depend on the server or on what an administrator decides, as far as
   * they are missing. Where MariaDB's sessions begin with statements of {@code init_connect}, MPP's
   * must not: they fail on a read-only server, or want rights that it has not.
   */
  List<String> grants(String manager, String host, Preparation.Choices choices)
      throws SQLException {
    List<String> wanted = new ArrayList<>();
    if (mariaDb()) {
      if (initConnect()) {
        wanted.add("CONNECTION ADMIN ON *.*");
      }
      if (choices.repairLogs()) {
        wanted.addAll(List.of("BINLOG MONITOR ON *.*", "EXECUTE ON PROCEDURE mpp.forget"));
      }
    } else {
      String privilege = Events.privilege(c);
      boolean switches =
          choices.switchEvents().isEmpty() ? Events.any(c) : choices.switchEvents().get();
      if (switches || Events.has(c, manager, privilege)) {
        wanted.add("EVENT ON *.*");
        wanted.add("SESSION_VARIABLES_ADMIN ON *.*"); // sql_log_bin
        wanted.add(
            privilege
                + (privilege.equals(Events.OLD) ? "" : ", ALLOW_NONEXISTENT_DEFINER")
                + " ON *.*");
      }
    }
    List<String> missing = new ArrayList<>();
    for (String rights : wanted) {
      String grant = "GRANT " + rights + " TO " + SqlText.account(manager, host);
      if (!Privileges.has(c, grant)) {
        missing.add(grant);
      }
    }
    return missing;
  }

  /**
   * How a privilege is written in GRANT and REVOKE: MySQL's dynamic ones with underscores.
   *
   * @param words as in {@link Privileges}
   */
  String privilege(String words) {
    return mariaDb() || Set.of("REPLICATION SLAVE", "CREATE USER", "EVENT").contains(words)
        ? words
        : words.replace(' ', '_');
  }

  /** What the server says of the dead-man's event, for {@link ObjectCheck}; empty without one. */
  Map<String, String> deadMan() throws SQLException {
    return Rows.row(
        c,
        !mariaDb() && Deeds.may(c).contains("look")
            ? "CALL mpp.look('text')"
            : dialect.either(
                """
                SELECT definer, status, body, time_zone AS zone, last_executed IS NOT NULL AS executed,
                  COALESCE(TIMESTAMPDIFF(SECOND, last_executed, UTC_TIMESTAMP()), 0) AS age,
                  TIMESTAMPDIFF(SECOND, modified, UTC_TIMESTAMP()) AS since,
                  @@global.event_scheduler AS scheduler
                FROM mysql.event WHERE db = 'mpp' AND name = 'dead_man'\
                """,
                """
                SELECT DEFINER AS definer, STATUS AS status, EVENT_DEFINITION AS body,
                  TIME_ZONE AS zone, LAST_EXECUTED IS NOT NULL AS executed,
                  COALESCE(TIMESTAMPDIFF(SECOND, LAST_EXECUTED, UTC_TIMESTAMP()), 0) AS age,
                  TIMESTAMPDIFF(SECOND, LAST_ALTERED, UTC_TIMESTAMP()) AS since,
                  @@global.event_scheduler AS scheduler, @@global.super_read_only AS closed
                FROM information_schema.EVENTS
                WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man'\
                """));
  }

  /** What only this family has. */
  void more(boolean semiSync) throws SQLException {
    if (mariaDb()) {
      if (semiSync) {
        say(
            "UNSEEN INIT_RPL_ROLE | the server does not tell it | make sure that the configuration has init-rpl-role=SLAVE");
      }
    } else if (Dialect.clones(c)) {
      say("OK CLONE | the clone plugin is loaded");
    } else {
      say(
          "WARNING CLONE | the clone plugin is not loaded: mpp rejoin --discard-errant cannot give this server the data of another one, nor this one's to another | plugin-load-add=mysql_clone.so in the configuration");
    }
  }

  /** As far as the family has these. */
  ServerCheck.Identity identity() throws SQLException {
    String more =
        dialect.either(
            "@@global.gtid_domain_id AS domain, '' AS uuid",
            "0 AS domain, @@global.server_uuid AS uuid");
    Map<String, String> row = Rows.row(c, "SELECT @@global.server_id AS id, " + more);
    return new ServerCheck.Identity(
        Rows.number(row, "id"), Rows.number(row, "domain"), Rows.text(row, "uuid"));
  }

  /**
   * Two queries: {@code state}, {@code own} and {@code read_only}; then the state of replication.
   * {@code own} changes when this session writes to the binary log; MySQL's cannot with {@code
   * sql_log_bin=0}, and must have it still.
   */
  String position() {
    return "SELECT %s, %s AS read_only;%s"
        .formatted(
            dialect.either(
                "@@global.gtid_binlog_state AS state, @@session.last_gtid AS own",
                "@@global.gtid_executed AS state, '' AS own"),
            dialect.closed(),
            Channel.statement(dialect, false));
  }

  /** What else it may have on everything, where an administrator or the server wants it. */
  Set<String> excused(Privileges has) throws SQLException {
    Set<String> excused = new TreeSet<>();
    if (has.on().containsKey("PROCEDURE mpp.forget")) {
      excused.add("BINLOG MONITOR");
    }
    if (initConnect()) {
      excused.add("CONNECTION ADMIN");
    }
    Set<String> everywhere = has.everywhere();
    if (everywhere.contains("SET USER ID") || everywhere.contains("SET ANY DEFINER")) {
      excused.add("EVENT");
    }
    return excused;
  }

  /** Whether sessions of lesser accounts begin with somebody's statements. */
  boolean initConnect() throws SQLException {
    return !Rows.value(c, "SELECT @@global.init_connect").isEmpty();
  }

  /** The hosts for which there are accounts of that name; of an administrator's session. */
  List<String> hosts(String user) throws SQLException {
    return Rows.column(
        c,
        "SELECT Host AS host FROM " + accounts().table() + " WHERE User = ? ORDER BY Host",
        user);
  }

  /** What the server is a member of, whose servers decide among themselves who may write. */
  Optional<String> cluster() throws SQLException {
    if (mariaDb()) {
      String galera =
          "SELECT VARIABLE_VALUE AS name FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'wsrep_cluster_status' AND @@global.wsrep_on = 1 AND VARIABLE_VALUE NOT IN ('', 'Disconnected')";
      return Rows.any(c, galera) ? Optional.of("a Galera cluster") : Optional.empty();
    }
    String group =
        "SELECT 1 FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'group_replication' AND PLUGIN_STATUS = 'ACTIVE'";
    String ndb =
        "SELECT 1 FROM information_schema.ENGINES WHERE ENGINE = 'ndbcluster' AND SUPPORT IN ('YES', 'DEFAULT')";
    return Rows.any(c, group)
        ? Optional.of("a Group Replication cluster")
        : Rows.any(c, ndb) ? Optional.of("an NDB cluster") : Optional.empty();
  }
}
