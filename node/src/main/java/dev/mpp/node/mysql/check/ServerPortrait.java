package dev.mpp.node.mysql.check;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Channel;
import dev.mpp.node.mysql.statements.CopyingWatch;
import dev.mpp.node.mysql.statements.Dialect;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Looks at one running server, changes nothing, and needs no more than the account may see. */
public final class ServerPortrait {
  private static final String RECEIVERS =
      "SELECT HOST AS host FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'";

  /** What clients wrote since the start; rows that a replica applies are not counted. */
  private static final String STATEMENTS =
      "SHOW GLOBAL STATUS WHERE Variable_name IN"
          + " ('Com_insert', 'Com_update', 'Com_delete', 'Com_replace', 'Com_load')";

  private final Connection c;
  private final boolean mariaDb;
  private final Checking checking;

  private ServerPortrait(ServerSession server) {
    this.c = server.connection();
    this.mariaDb = server.mariaDb();
    this.checking = new Checking(server);
  }

  /**
   * @throws IOException if the server fails on the way; the message names it
   */
  public static Portrait of(ServerSession server) throws IOException {
    return server.ask(c -> new ServerPortrait(server).portrait(server));
  }

  /** {@link Portrait#written} again. */
  public static String written(ServerSession server) throws IOException {
    return server.ask(c -> new ServerPortrait(server).written());
  }

  /**
   * Whether two sessions ended at one server, by whatever names: the one sees the other's in its
   * list. Every account sees its own sessions.
   */
  public static boolean same(ServerSession one, ServerSession other) throws IOException {
    String own =
        "SELECT ID AS id, HOST AS host FROM information_schema.PROCESSLIST"
            + " WHERE ID = CONNECTION_ID()";
    Map<String, String> session = other.ask(c -> Rows.row(c, own));
    String listed = "SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ? AND HOST = ?";
    return one.ask(
        c -> Rows.any(c, listed, Rows.number(session, "id"), Rows.text(session, "host")));
  }

  private Portrait portrait(ServerSession server) throws SQLException, IOException {
    Map<String, String> row =
        Rows.row(c, "SELECT @@global.hostname AS host, @@global.read_only AS read_only");

    // MariaDB 11.4 asks for TLS where nobody said so, and goes on without it where there is none.
    boolean tls = !mariaDb || server.offersTls();
    List<Portrait.Source> sources = new ArrayList<>();
    checking.part("SOURCE", () -> sources(sources, tls));
    List<Portrait.Replica> replicas = new ArrayList<>();
    checking.part("REPLICAS", () -> replicas(replicas));
    Set<String> receivers = new TreeSet<>();
    receivers(receivers);
    return new Portrait(
        server.version(),
        mariaDb,
        Rows.text(row, "host"),
        checking.identity(),
        !Rows.on(row, "read_only"),
        written(),
        mariaDb ? "ON" : Rows.value(c, "SELECT @@global.gtid_mode"),
        sources,
        replicas,
        receivers,
        semiSync(),
        checking.cluster(),
        checking.findings());
  }

  private void sources(List<Portrait.Source> found, boolean tls) throws SQLException {
    for (Channel channel : Channel.all(c, Dialect.of(mariaDb))) {
      if (!channel.source("Host").isEmpty() && !channel.name().startsWith("group_replication_")) {
        found.add(
            new Portrait.Source(
                channel.name(),
                channel.address(),
                Rows.number(channel.row(), (mariaDb ? "Master" : "Source") + "_Server_Id"),
                channel.source("UUID"),
                channel.source("User"),
                channel.source("SSL_Allowed").equals("Yes") && tls,
                channel.byGtid(),
                channel.receives(),
                CopyingWatch.leavesOut(Map.of(), channel.row()),
                Rows.number(channel.row(), "SQL_Delay")));
      }
    }
    found.sort(Comparator.comparing(Portrait.Source::channel));
  }

  private void replicas(List<Portrait.Replica> found) throws SQLException {
    String sql = mariaDb ? "SHOW SLAVE HOSTS" : "SHOW REPLICAS";
    for (Map<String, String> row : Rows.list(c, sql)) {
      found.add(
          new Portrait.Replica(
              Rows.number(row, "Server_id"),
              Rows.text(row, "Host"),
              (int) Rows.number(row, "Port")));
    }
  }

  /** Without PROCESS the list is short, and no error says so. */
  private void receivers(Set<String> found) throws SQLException {
    if (!Privileges.may(c, "PROCESS")) {
      checking.say(
          "UNSEEN RECEIVERS | this account may not see from where the binary log is read: a replica without report_host may be missing here | GRANT PROCESS ON *.* TO %s",
          Privileges.account(c));
    }
    for (String host : Rows.column(c, RECEIVERS)) {
      int port = host.lastIndexOf(':');
      found.add((port < 0 ? host : host.substring(0, port)).replaceAll("[\\[\\]]", ""));
    }
  }

  private String written() throws SQLException {
    if (mariaDb) {
      long own = checking.identity().serverId();
      String state = Rows.value(c, "SELECT @@global.gtid_binlog_state");
      return GtidSet.parse(state) instanceof MariaDbGtidSet set
          ? set.last().entrySet().stream()
              .filter(e -> e.getKey().server() == own)
              .map(e -> e.getKey().domain() + "-" + e.getValue())
              .sorted()
              .toList()
              .toString()
          : "";
    }
    Map<String, String> gtids =
        Rows.row(
            c,
            "SELECT @@global.gtid_mode AS mode, @@global.server_uuid AS uuid,"
                + " @@global.gtid_executed AS executed");
    if (Rows.on(gtids, "mode")) {
      return Stream.of(Rows.text(gtids, "executed").split(",\\s*", -1))
          .filter(part -> part.startsWith(Rows.text(gtids, "uuid")))
          .findFirst()
          .orElse("");
    }
    return Rows.list(c, STATEMENTS).stream().map(r -> Rows.text(r, "Value")).toList().toString();
  }

  private boolean semiSync() throws SQLException {
    String sql =
        mariaDb
            ? "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_%'"
            : "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%'";
    boolean waits = false;
    boolean heard = false;
    for (Map<String, String> row : Rows.list(c, sql)) {
      String name = Rows.text(row, "Variable_name");
      waits |= name.matches("(?i)rpl_semi_sync_(master|source)_status") && Rows.on(row, "Value");
      heard |=
          name.matches("(?i)rpl_semi_sync_(master|source)_clients")
              && Rows.number(row, "Value") > 0;
    }
    return waits && heard;
  }
}
