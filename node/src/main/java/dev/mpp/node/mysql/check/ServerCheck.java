package dev.mpp.node.mysql.check;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.HiddenSql;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.Events;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What is missing or dangerous on one server. It changes nothing. */
public final class ServerCheck {

  /** ER_STATEMENT_TIMEOUT of MariaDB, ER_QUERY_TIMEOUT of MySQL. */
  private static final Set<Integer> TOOK_TOO_LONG = Set.of(1969, 3024);

  private static final int NAMED = 5;

  /** What matters only where a server is fenced. */
  private static final Set<String> OF_FENCES = Set.of("BYPASS", "LOCK");

  /** A unique index without NULL does as well, and has the same mark. */
  private static final String TABLES =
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

  private ServerCheck() {}

  /** Under which key of {@code mpp.yml} a server stands. */
  public enum Use {
    /** It may become ACTIVE. */
    CANDIDATE,
    READ_ONLY,
    /** Outside of the pools. */
    FOLLOWER
  }

  /**
   * What a server of a service has to be like.
   *
   * @param manager name of the manager's account
   * @param semiSync whether commits wait for acknowledgements
   * @param zero whether no acknowledged write may be lost
   * @param blocking whether a fence locks accounts
   * @param replication with which the servers follow each other where MPP gives them their source
   * @param cluster whether its pool is one whose servers keep themselves in step
   * @param servers all in the pools of the service
   */
  public record Wanted(
      String manager,
      boolean semiSync,
      boolean zero,
      boolean blocking,
      Optional<ReplicationLogin> replication,
      boolean cluster,
      Set<NodeAddress> servers,
      Use use) {
    public Wanted {
      servers = Set.copyOf(servers);
    }

    private Set<NodeAddress> others(NodeAddress self) {
      return servers.stream().filter(s -> !s.equals(self)).collect(Collectors.toSet());
    }

    /** What it would make, whatever the passwords are. */
    PrepareSql sql(boolean mariaDb) {
      return sql(mariaDb, masked(manager), List.of("%"), replication.map(ReplicationLogin::masked));
    }

    PrepareSql sql(
        boolean mariaDb,
        Credentials account,
        List<String> hosts,
        Optional<ReplicationLogin> login) {
      PrepareSql plain = PrepareSql.of(mariaDb, account, hosts).withSources(servers);
      if (use == Use.FOLLOWER) {
        return plain.forFollower();
      }
      PrepareSql sql = blocking ? plain.withAccountBlocking() : plain;
      return login.map(r -> sql.withReplicationAccount(r.account(), r.hosts())).orElse(sql);
    }
  }

  /**
   * An account for replication.
   *
   * @param hosts from which the other servers connect, as in account names
   */
  public record ReplicationLogin(Credentials account, List<String> hosts) {
    public ReplicationLogin {
      hosts = List.copyOf(hosts);
    }

    ReplicationLogin masked() {
      return new ReplicationLogin(ServerCheck.masked(account.user()), hosts);
    }
  }

  /**
   * What identifies a server among the others; ids start at 1.
   *
   * @param domain of MariaDB
   * @param uuid of MySQL, otherwise empty
   */
  public record Identity(long serverId, long domain, String uuid) {
    /** Of a server that was not looked at. */
    public static final Identity NONE = new Identity(0, 0, "");
  }

  /** What was found on one server. */
  public record Report(Identity identity, List<Finding> findings) {
    public Report {
      findings = List.copyOf(findings);
    }
  }

  /**
   * @throws IOException if the server fails on the way; the message names it
   */
  public static Report of(ServerSession server, Wanted wanted) throws IOException {
    return server.ask(c -> report(server, wanted));
  }

  private static Report report(ServerSession session, Wanted wanted) throws SQLException {
    Checking server = new Checking(session);
    if (wanted.use() == Use.FOLLOWER) {
      server.part("SOURCE", new ReplicationCheck(server)::follower);
      objects(server, wanted, Optional.empty());
      server.findings().removeIf(f -> OF_FENCES.contains(f.check()));
      return new Report(server.identity(), server.findings());
    }
    Optional<String> cluster = wanted.cluster() ? Optional.empty() : server.cluster();
    if (cluster.isPresent()) {
      server.say(
          "ERROR CLUSTER | it is a member of %s, whose servers decide among themselves who may write | take it out of mpp.yml; or logic: cluster, with every member in the pool",
          cluster.get());
    }
    new SettingCheck(server).look(server.settings(wanted));
    names(server);
    server.part("EVENTS", () -> events(server, wanted.manager()));
    objects(server, wanted, wanted.replication().map(r -> r.account().user()));
    server.part(
        "SOURCE", () -> new ReplicationCheck(server).look(wanted.others(session.address())));
    server.findings().removeIf(f -> wanted.use() == Use.READ_ONLY && f.check().equals("DELAY"));
    server.findings().addAll(HiddenSql.of(server.c()));
    tables(server);
    server.more(wanted.semiSync());
    if (session.encrypted()) {
      server.say("OK TLS | this session is encrypted");
    } else if (loopback(session.address())) {
      server.say("OK TLS | loopback");
    } else {
      server.say(
          "WARNING TLS | this session is not encrypted, nor are MPP's: passwords and positions can be read | ssl_cert and ssl_key in the configuration");
    }
    return new Report(server.identity(), server.findings());
  }

  /** What the prepare SQL makes: procedures, the dead-man, accounts. */
  private static void objects(Checking server, Wanted wanted, Optional<String> replication)
      throws SQLException {
    PrepareSql sql = wanted.sql(server.mariaDb());
    server.part("DEAD_MAN", () -> ObjectCheck.of(server, sql).tell(server));
    AccountCheck accounts = new AccountCheck(server, server.accounts(), wanted.manager(), sql);
    server.part("ACCOUNTS", () -> accounts.look(replication));
  }

  /** With a password that may be seen. */
  static Credentials masked(String user) {
    return new Credentials(user, () -> "***");
  }

  /**
   * Whether a server asks a resolver for the name of every client before it lets him in. While that
   * does not answer nobody gets in, MPP neither.
   */
  private static void names(Checking server) throws SQLException {
    if (Rows.isSet(server.c(), "skip_name_resolve")) {
      server.say("OK SKIP_NAME_RESOLVE | is ON");
      return;
    }
    String off =
        "WARNING SKIP_NAME_RESOLVE | is OFF: every login waits for a resolver, MPP's too; while that does not answer, nobody logs in and a takeover may hang";
    String line = "skip-name-resolve in the configuration, and a restart at your leisure";
    // Of an address only IPv6 has letters, and then colons.
    String byName =
        "SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) AS account FROM "
            + server.accounts().table()
            + " WHERE Host REGEXP '[a-zA-Z]' AND Host NOT LIKE '%:%' AND Host <> 'localhost' ORDER BY User, Host";
    Optional<List<String>> seen =
        ServerError.DENIED.means(
            Optional.empty(), () -> Optional.of(Rows.column(server.c(), byName)));
    if (seen.isEmpty()) {
      server.say(
          off + " | %s; but not while accounts are defined by host names: --admin USER lists them",
          line);
    } else if (seen.get().isEmpty()) {
      server.say(off + " | %s; accounts of 'localhost' log in through the socket only, then", line);
    } else {
      List<String> named = seen.get();
      server.say(
          off
              + ". It cannot be switched on yet: by host name, and so not any more, log in %s%s | give these accounts addresses (RENAME USER … TO 'user'@'10.0.0.%%'), then %s",
          named.stream().limit(10).collect(Collectors.joining(", ")),
          named.size() > 10 ? " and " + (named.size() - 10) + " more" : "",
          line);
    }
  }

  /** The application's events: whether they run where it writes, and only there. */
  private static void events(Checking server, String manager) throws SQLException {
    Events events = new Events(server.dialect());
    Optional<String> cannot = events.leaves(server.c(), manager);
    List<Map<String, String>> all = events.all(server.c(), false);
    String resting = names(all, "SIDE_DISABLED");
    String running = names(all, "ENABLED");
    boolean closed = Rows.isSet(server.c(), "read_only");
    if (resting.isEmpty() && running.isEmpty()) {
      server.say("OK EVENTS | the application has none that are enabled");
    } else if (cannot.isPresent()) {
      server.say(
          "WARNING EVENTS | after a failover these run nowhere, as %s: %s | mpp mysql prepare --all --switch-events",
          cannot.get(), running.isEmpty() ? resting : running);
    } else if (closed && !running.isEmpty()) {
      server.say(
          "WARNING EVENTS | enabled on a read-only server, where they fail or write past the flag: %s | MPP disables them within a minute while it manages the server; or ALTER DEFINER = … EVENT … DISABLE ON SLAVE, without the binary log",
          running);
    } else if (!closed && !resting.isEmpty()) {
      server.say(
          "WARNING EVENTS | disabled as on a replica, and so run nowhere: %s | ALTER DEFINER = … EVENT … ENABLE, without the binary log",
          resting);
    } else {
      server.say(
          "OK EVENTS | run here%s", closed ? " after an opening: " + resting : ": " + running);
    }
  }

  /**
   * @param status or its end: SLAVESIDE_DISABLED or REPLICA_SIDE_DISABLED, by version
   */
  private static String names(List<Map<String, String>> events, String status) {
    return events.stream()
        .filter(row -> Rows.text(row, "status").endsWith(status))
        .map(row -> Rows.text(row, "name"))
        .collect(Collectors.joining(", "));
  }

  /**
   * Tables that do not survive a failover well. Looks at the names of tables and columns only, for
   * at most 10 s.
   */
  private static void tables(Checking server) throws SQLException {
    if (!Privileges.may(server.c(), "SELECT")) {
      server.say(
          "UNSEEN TABLES | this account may not see whether all tables are InnoDB and have a primary key | mpp mysql check --admin USER, with SELECT ON *.*");
      return;
    }
    String select =
        server
            .dialect()
            .either(
                "SET STATEMENT max_statement_time = 10 FOR SELECT",
                "SELECT /*+ MAX_EXECUTION_TIME(10000) */");
    List<String> foreign = new ArrayList<>();
    List<String> bare = new ArrayList<>();
    try {
      for (Map<String, String> row : Rows.list(server.c(), select + TABLES)) {
        if (!Rows.text(row, "engine").equalsIgnoreCase("InnoDB")) {
          foreign.add(Rows.text(row, "name") + " (" + Rows.text(row, "engine") + ")");
        }
        if (Rows.on(row, "bare")) {
          bare.add(Rows.text(row, "name"));
        }
      }
    } catch (SQLException e) {
      if (!TOOK_TOO_LONG.contains(e.getErrorCode())) {
        throw e;
      }
      server.say(
          "UNSEEN TABLES | there are so many tables that a look at them takes longer than 10 s | make sure that all are InnoDB and have a primary key");
      return;
    }
    server.say(
        foreign.isEmpty()
            ? "OK TABLE_ENGINE | all tables are InnoDB"
            : "WARNING TABLE_ENGINE | %s not InnoDB: a statement that a fence ends halfway stays half done there, and the servers differ: %s | ALTER TABLE … ENGINE=InnoDB",
        foreign.size() == 1 ? "1 table is" : foreign.size() + " tables are",
        first(foreign));
    server.say(
        bare.isEmpty()
            ? "OK PRIMARY_KEY | all tables have one"
            : "WARNING PRIMARY_KEY | %s no primary key: a replica looks through the whole table for each changed row, and a takeover waits until it has applied everything: %s | ALTER TABLE … ADD PRIMARY KEY",
        bare.size() == 1 ? "1 table has" : bare.size() + " tables have",
        first(bare));
  }

  private static String first(List<String> names) {
    return names.stream().limit(NAMED).collect(Collectors.joining(", "))
        + (names.size() > NAMED ? ", …" : "");
  }

  private static boolean loopback(NodeAddress address) {
    return address.host().startsWith("127.") || address.host().equals("::1");
  }

  /**
   * What several servers of one service have in common and must not, or the other way round.
   *
   * @param followers those outside of the pools, which may write in a domain of their own
   */
  public static List<Finding> among(
      NodeAddress self, Map<NodeAddress, Identity> servers, List<NodeAddress> followers) {
    Identity own = servers.get(self);
    if (own == null) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    for (Map.Entry<NodeAddress, Identity> entry : servers.entrySet()) {
      NodeAddress other = entry.getKey();
      Identity identity = entry.getValue();
      if (other.equals(self)) {
        continue;
      }
      if (identity.serverId() == own.serverId()) {
        findings.add(
            Finding.of(
                "ERROR SERVER_ID | server_id %d is that of %s, too: they cannot follow each"
                    + " other, and their GTIDs are mixed up | another server_id in the"
                    + " configuration",
                own.serverId(), other));
      }
      if (!own.uuid().isEmpty() && identity.uuid().equals(own.uuid())) {
        findings.add(
            Finding.of(
                "ERROR SERVER_UUID | server_uuid is that of %s, too: their GTIDs are mixed up |"
                    + " the data directory was copied: remove auto.cnf from it and restart",
                other));
      }
      if (identity.domain() != own.domain()
          && !followers.contains(self)
          && !followers.contains(other)) {
        findings.add(
            Finding.of(
                "WARNING GTID_DOMAIN_ID | is %d, and %d on %s: only servers of one domain are"
                    + " tested | the same gtid_domain_id everywhere",
                own.domain(), identity.domain(), other));
      }
    }
    return List.copyOf(findings);
  }
}
