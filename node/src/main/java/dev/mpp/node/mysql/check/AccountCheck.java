package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The accounts: the manager's and the event's privileges, and who else could undo a fence. */
record AccountCheck(Checking server, Names names, String manager, PrepareSql sql) {
  private static final String PREPARE = "mpp mysql prepare --all";
  private static final String FENCE = "'mppfence'@'localhost'";
  private static final String HOLDER =
      "SELECT ID AS id, USER AS user, HOST AS host FROM information_schema.PROCESSLIST"
          + " WHERE ID = IS_USED_LOCK('mpp_lease')";

  /**
   * How the family keeps its accounts.
   *
   * @param table of accounts
   * @param locked expression: 1 for an account that nobody can log in with
   * @param plugin expression: how an account authenticates, empty where that does not matter
   * @param bypass privileges that undo a fence
   * @param spared accounts that have them on every server
   * @param does what others may do with them
   * @param tooMuch privileges on everything that the manager must not have
   */
  record Names(
      String table,
      String locked,
      String plugin,
      List<String> bypass,
      List<String> spared,
      String does,
      Set<String> tooMuch) {
    String managers() {
      return "SELECT CONCAT('''', User, '''@''', Host, '''') AS account, %s AS plugin FROM %s WHERE User = ? ORDER BY Host"
          .formatted(plugin, table);
    }

    String privileges() {
      return String.join(" or ", bypass);
    }

    String others() {
      return """
      SELECT DISTINCT p.GRANTEE AS account, g.User AS user
      FROM information_schema.USER_PRIVILEGES p LEFT JOIN %s g
        ON p.GRANTEE = CONCAT('''', g.User, '''@''', g.Host, '''')
      WHERE REPLACE(p.PRIVILEGE_TYPE, '_', ' ') IN ('%s') AND NOT (%s)
        AND g.User NOT IN (?, 'mppfence') ORDER BY p.GRANTEE\
      """
          .formatted(table, String.join("', '", bypass), locked);
    }
  }

  /** Without these a server is managed as well as with them; TRAITS says that they are missing. */
  private static boolean forComparing(String grant) {
    return grant.contains(" mpp.traits ")
        || grant.contains(" ON mysql.* TO ")
        || grant.startsWith("GRANT SHOW");
  }

  /**
   * Of a session that may be the manager's or an administrator's.
   *
   * @param replication the account with which servers follow each other, where MPP configures that
   */
  void look(Optional<String> replication) throws SQLException {
    // Whether the session may read the tables of accounts.
    String accounts = "SELECT 1 FROM " + names.table() + " LIMIT 1";
    if (ServerError.DENIED.means(false, () -> Rows.any(server.c(), accounts))) {
      asAdministrator(replication);
    } else {
      String unseen = " is not visible to the manager's account | mpp mysql check --admin USER";
      privileges("", wanted(manager));
      server.say("UNSEEN FENCE_ACCOUNT | the account of the event" + unseen);
      replication.ifPresent(
          user -> server.say("UNSEEN REPLICATION_ACCOUNT | the account '%s'" + unseen, user));
      server.say(
          "UNSEEN BYPASS | which accounts have %s, and so %s," + unseen,
          names.privileges(),
          names.does());
    }
    lock();
  }

  private Privileges wanted(String user) {
    return Privileges.of(
        sql.statements().stream()
            .filter(s -> s.startsWith("GRANT ") && !forComparing(s))
            .filter(g -> Privileges.grantee(g).startsWith("'" + user + "'@"))
            .toList());
  }

  private void asAdministrator(Optional<String> replication) throws SQLException {
    List<Map<String, String>> managers = Rows.list(server.c(), names.managers(), manager);
    if (managers.isEmpty()) {
      server.say("ERROR MANAGER | there is no account '%s'@… | " + PREPARE, manager);
    }
    for (Map<String, String> row : managers) {
      privileges(Rows.text(row, "account"), wanted(manager));
      if (Rows.text(row, "plugin").equals("mysql_native_password")) {
        server.say(
            "WARNING MANAGER | %s logs in with mysql_native_password, which MySQL 8.4 switches off"
                + " and 9 does not have | ALTER USER … IDENTIFIED WITH caching_sha2_password BY …,"
                + " without the binary log",
            Rows.text(row, "account"));
      }
    }
    fenceAccount();
    if (replication.isPresent()) {
      replicationAccount(replication.get());
    }
    Set<String> bypass = new TreeSet<>();
    for (Map<String, String> row : Rows.list(server.c(), names.others(), manager)) {
      if (!names.spared().contains(Rows.text(row, "user"))) {
        bypass.add(Rows.text(row, "account"));
      }
    }
    if (bypass.isEmpty()) {
      server.say("OK BYPASS | no other account has %s", names.privileges());
    } else {
      server.say(
          "WARNING BYPASS | these accounts %s: %s | keep it to administrators: REVOKE %s ON *.*"
              + " FROM …; it counts for new sessions",
          names.does(), String.join(", ", bypass), String.join(", ", names.bypass()));
    }
  }

  private void privileges(String account, Privileges wanted) throws SQLException {
    Privileges has = Privileges.granted(server.c(), account);
    String name = account.isEmpty() ? "the manager's account" : account;
    List<String> missing = has.missing(wanted);
    Set<String> excused = server.excused(has);
    List<String> more =
        has.everywhere().stream()
            .filter(p -> names.tooMuch().contains(p) && !excused.contains(p))
            .toList();
    if (!missing.isEmpty()) {
      server.say("ERROR MANAGER | %s lacks %s | " + PREPARE, name, String.join(", ", missing));
    } else if (!more.isEmpty()) {
      server.say(
          "WARNING MANAGER | %s has more than it needs: %s ON *.* | mpp mysql prepare --all"
              + " --narrow",
          name, String.join(", ", more));
    } else {
      server.say("OK MANAGER | %s has what it needs", name);
    }
  }

  /** What it may read is all data: it should have nothing else. */
  private void replicationAccount(String user) throws SQLException {
    String check = " REPLICATION_ACCOUNT | ";
    List<Map<String, String>> accounts = Rows.list(server.c(), names.managers(), user);
    if (accounts.isEmpty()) {
      server.say("ERROR" + check + "there is no account '%s'@… | " + PREPARE, user);
    }
    for (Map<String, String> row : accounts) {
      String account = Rows.text(row, "account");
      Privileges has = Privileges.granted(server.c(), account);
      List<String> missing = has.missing(wanted(user));
      Set<String> more = new TreeSet<>(has.everywhere());
      more.removeAll(Set.of("REPLICATION SLAVE", "USAGE"));
      if (!missing.isEmpty()) {
        server.say(
            "ERROR" + check + "%s lacks %s | " + PREPARE, account, String.join(", ", missing));
      } else if (more.isEmpty()) {
        server.say("OK" + check + "%s has what it needs", account);
      } else {
        server.say(
            "WARNING" + check + "%s has more than it needs: %s ON *.* | REVOKE %2$s ON *.* FROM it",
            account,
            String.join(", ", more));
      }
    }
  }

  private void fenceAccount() throws SQLException {
    String locked = "SELECT %s AS locked FROM %s WHERE User = 'mppfence' AND Host = 'localhost'";
    Map<String, String> row = Rows.row(server.c(), locked.formatted(names.locked(), names.table()));
    if (row.isEmpty()) {
      server.say("ERROR FENCE_ACCOUNT | there is no account " + FENCE + " | " + PREPARE);
      return;
    }
    List<String> missing = Privileges.granted(server.c(), FENCE).missing(wanted("mppfence"));
    if (!missing.isEmpty()) {
      server.say(
          "ERROR FENCE_ACCOUNT | " + FENCE + " lacks %s | " + PREPARE, String.join(", ", missing));
    } else if (Rows.text(row, "locked").equals("0")) {
      server.say(
          "ERROR FENCE_ACCOUNT | %1$s is not locked: whoever logs in with it passes the fence |"
              + " ALTER USER %1$s ACCOUNT LOCK",
          FENCE);
    } else {
      server.say("OK FENCE_ACCOUNT | %s is locked and has what it needs", FENCE);
    }
  }

  private void lock() throws SQLException {
    Map<String, String> row = Rows.row(server.c(), HOLDER);
    String user = Rows.text(row, "user");
    if (row.isEmpty() || user.equals(manager) || user.equals("mppfence")) {
      server.say("OK LOCK | %s mpp_lease", row.isEmpty() ? "nobody holds" : user + " holds");
    } else {
      server.say(
          "ERROR LOCK | session %s of %s@%s holds mpp_lease, which is MPP's; the dead-man ends such"
              + " sessions | find out who takes that lock, and why",
          Rows.text(row, "id"), user, Rows.text(row, "host"));
    }
  }
}
