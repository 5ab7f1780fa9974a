package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerCheck.ReplicationLogin;
import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.Channel;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What has to be done to one server before MPP can use it, and the doing. The statements are those
 * of the packaged SQL: all of them where anything that they make is otherwise, or was made by
 * another version; only a password that works is never set again. Nothing is written to the binary
 * log.
 */
public final class Preparation {

  private static final int ATTEMPTS = 10;

  private static final String LEFT_OPEN =
      "administrators may be able to write there until MPP polls it next: SET GLOBAL"
          + " super_read_only = 1, then run it again";

  private static final Pattern ACCOUNT =
      Pattern.compile(
          "(CREATE|ALTER) USER (?:IF NOT EXISTS )?'([^']+)'@'([^']+)'.*", Pattern.DOTALL);

  private final ServerSession server;
  private final Connection c;
  private final Checking checking;
  private final List<String> session = new ArrayList<>();
  private final List<String> opening = new ArrayList<>();
  private final List<Step> made = new ArrayList<>();
  private final List<String> closing = new ArrayList<>();
  private final List<Step> set = new ArrayList<>();
  private final List<Line> lines = new ArrayList<>();
  private String undecided = "";
  private String advice = "";

  /** How far {@link #apply} has come, for its message. */
  private int done;

  private String at = "";

  /**
   * One statement.
   *
   * @param shown as it may be seen: passwords are left out
   */
  public record Step(String shown, String sql) {
    @Override
    public String toString() {
      return shown;
    }
  }

  /**
   * A line for the server's own configuration.
   *
   * @param why what happens without it, completing "without it "; may be empty
   */
  public record Line(When when, String text, String why) {}

  /** When a line of the configuration takes effect, or may. */
  public enum When {
    /** MPP cannot use the server before it was restarted with it. */
    RESTART,
    /** Not needed now; it belongs there before the next restart. */
    NEXT,
    /** Not before MPP manages the server. */
    MANAGED
  }

  /** What the binary log says of it. */
  public record Outcome(int done, String binaryLog) {}

  private Preparation(ServerSession server) {
    this.server = server;
    this.c = server.connection();
    this.checking = new Checking(server);
  }

  /**
   * What an administrator decides.
   *
   * @param hosts from which MPP connects, as in account names; empty: those of the accounts that it
   *     has, or else {@code nodes}
   * @param nodes the hosts of MPP's nodes
   * @param startEvents switch the event scheduler on although events of others would start to run
   * @param switchEvents MySQL: the manager may alter events of others, as no procedure can do it;
   *     empty: where the application has some
   * @param repairLogs MariaDB: the manager may read the binary log, and begin that of a replica
   *     anew
   * @param narrow take away what the manager does not need any more, and its other accounts
   */
  public record Choices(
      List<String> hosts,
      List<String> nodes,
      boolean startEvents,
      Optional<Boolean> switchEvents,
      boolean repairLogs,
      boolean narrow) {
    public Choices {
      hosts = List.copyOf(hosts);
      nodes = List.copyOf(nodes);
    }
  }

  /**
   * Looks what is missing; changes nothing.
   *
   * @param administrator may create accounts and set global variables
   * @param works names of the accounts that can log in with their passwords
   */
  public static Preparation plan(
      ServerSession administrator,
      Credentials manager,
      ServerCheck.Wanted wanted,
      Set<String> works,
      Choices choices)
      throws IOException {
    Preparation p = new Preparation(administrator);
    administrator.tell(c -> p.plan(manager, wanted, works, choices));
    return p;
  }

  private void plan(
      Credentials manager, ServerCheck.Wanted wanted, Set<String> works, Choices choices)
      throws SQLException {
    requireFit(wanted);
    ManagerAccounts accounts =
        new ManagerAccounts(checking, manager.user(), checking.hosts(manager.user()));
    List<String> hosts = accounts.hosts(choices);
    Optional<ReplicationLogin> login = wanted.replication();
    if (login.isPresent()) {
      // Accounts for replication that are there stay; what they do not cover gets one more.
      Credentials account = login.get().account();
      List<String> from =
          ManagerAccounts.union(checking.hosts(account.user()), List.of(), login.get().hosts());
      login = Optional.of(new ReplicationLogin(account, from));
    }
    boolean mariaDb = server.mariaDb();
    List<String> real = wanted.sql(mariaDb, manager, hosts, login).statements();
    Credentials masked = ServerCheck.masked(manager.user());
    List<String> shown =
        wanted.sql(mariaDb, masked, hosts, login.map(ReplicationLogin::masked)).statements();
    boolean whole = !ObjectCheck.of(checking, wanted.sql(mariaDb)).current();
    boolean begun = false;
    for (int i = 0; i < real.size(); i++) {
      String sql = real.get(i);
      if (sql.startsWith("SET SESSION ") || sql.startsWith("SET NAMES ")) {
        session.add(sql);
      } else if (sql.startsWith("SET ") || sql.startsWith("DO ")) {
        (begun ? closing : opening).add(sql);
      } else {
        begun = true;
        if (needed(shown.get(i), whole, works)) {
          made.add(new Step(shown.get(i), sql));
        }
      }
    }
    if (wanted.use() == ServerCheck.Use.FOLLOWER) {
      accounts(accounts, hosts, choices);
      follower();
      return;
    }
    for (String host : hosts) {
      checking.grants(accounts.user(), host, choices).forEach(this::make);
    }
    accounts(accounts, hosts, choices);
    checking.plugins(wanted.semiSync()).forEach(this::make);
    for (SettingCheck.Other o : new SettingCheck(checking).others(checking.settings(wanted))) {
      setting(o, choices.startEvents());
    }
    reconnect();
    checking.atManaged(wanted.semiSync()).forEach(l -> lines.add(new Line(When.MANAGED, l, "")));
  }

  /**
   * It may have been in a pool, or be a copy of a server that is. No setting is changed: until MPP
   * acts, commits may wait for this very replica.
   */
  private void follower() throws SQLException {
    if (!checking.deadMan().isEmpty()) {
      make("DROP EVENT IF EXISTS mpp.dead_man");
      make("DROP TABLE IF EXISTS mpp.armed");
    }
    String line = new ReplicationCheck(checking).silence();
    if (!line.isEmpty()) {
      lines.add(new Line(When.NEXT, line, "it confirms commits until MPP has seen that it runs"));
    }
  }

  private void make(String sql) {
    made.add(new Step(sql, sql));
  }

  private void accounts(ManagerAccounts accounts, List<String> hosts, Choices choices)
      throws SQLException {
    if (server.encrypted()) {
      accounts.encrypted(hosts, choices.narrow()).forEach(this::make);
    }
    if (choices.narrow()) {
      accounts.narrowing(hosts, choices.repairLogs()).forEach(this::make);
    } else {
      advice = accounts.advice(hosts, choices.repairLogs());
    }
  }

  /** Whether an account of that name could log in from where this session does. */
  public static boolean fromHere(ServerSession administrator, String name) throws IOException {
    return administrator.ask(c -> ManagerAccounts.fromHere(new Checking(administrator), name));
  }

  /** Refuses a server that no statement makes fit. */
  private void requireFit(ServerCheck.Wanted wanted) throws SQLException {
    // With DISABLED a server refuses to make events, and only a restart changes that.
    if (wanted.use() != ServerCheck.Use.FOLLOWER
        && Rows.value(c, "SELECT @@GLOBAL.event_scheduler").equalsIgnoreCase("DISABLED")) {
      throw new SQLException(
          "event_scheduler is DISABLED, and the dead-man is an event: nothing was done here; put event_scheduler=ON into the server's own file, restart it, and run this again");
    }
    // MPP opens and closes servers, and a cluster's do that by themselves.
    Optional<String> cluster = wanted.cluster() ? Optional.empty() : checking.cluster();
    if (cluster.isPresent()) {
      throw new SQLException(
          "it is a member of %s, whose servers decide among themselves who may write: nothing was done here; MPP manages servers with ordinary replication, or with logic: cluster every member of one (docs/configuration.md)"
              .formatted(cluster.get()));
    }
  }

  /** What is to be run, in order; empty when everything is there. */
  public List<Step> steps() {
    List<Step> steps = new ArrayList<>(made);
    steps.addAll(set);
    return List.copyOf(steps);
  }

  /** All that {@link #apply} runs, in order, as it may be seen. */
  public List<String> script() {
    List<String> script = new ArrayList<>(session);
    if (!made.isEmpty()) {
      script.addAll(opening);
      made.forEach(s -> script.add(s.shown()));
      script.addAll(closing);
    }
    set.forEach(s -> script.add(s.shown()));
    return List.copyOf(script);
  }

  /** What belongs into the configuration, as far as the server shows that it is not there. */
  public List<Line> lines() {
    return List.copyOf(lines);
  }

  /** What MPP's accounts have and do not need, with the remedy; empty when nothing. */
  public String advice() {
    return advice;
  }

  /** What was not done because somebody has to decide; empty when nothing. */
  public String undecided() {
    return undecided;
  }

  private void setting(SettingCheck.Other o, boolean startEvents) throws SQLException {
    Checking.Setting s = o.setting();
    if (s.waits(checking)) {
      return;
    }
    if (o.wrong() && s.live()) {
      if (s.name().equals("event_scheduler") && !startEvents) {
        String events = events();
        if (!events.isEmpty()) {
          undecided =
              "event_scheduler is off, which the dead-man needs, and these events would begin to"
                  + " run with it: "
                  + events
                  + "; disable them (ALTER EVENT … DISABLE), or say --start-events";
          return;
        }
      }
      set.add(
          new Step(
              s.set() + " /* was " + (o.value().isEmpty() ? "not set" : o.value()) + " */",
              s.set()));
    }
    boolean unusable = o.wrong() && !s.live() && s.wrong() == Finding.Level.ERROR;
    lines.add(new Line(unusable ? When.RESTART : When.NEXT, s.line(), s.why()));
  }

  private String events() throws SQLException {
    return Rows.value(
        c,
        "SELECT GROUP_CONCAT(EVENT_SCHEMA, '.', EVENT_NAME ORDER BY 1 SEPARATOR ', ') AS names FROM information_schema.EVENTS WHERE STATUS = 'ENABLED' AND NOT (EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man')");
  }

  /** A receiver that runs learns only when it logs in again that it is to acknowledge. */
  private void reconnect() throws SQLException {
    boolean acknowledges =
        set.stream().anyMatch(s -> s.sql().matches(".*_(replica|slave)_enabled = ON"));
    if (acknowledges
        && Channel.all(c, server.dialect()).stream().anyMatch(r -> r.receiver().equals("Yes"))) {
      // In one text: the server starts it again whatever becomes of this session.
      String stop =
          server.mariaDb() ? "STOP SLAVE IO_THREAD" : "STOP REPLICA IO_THREAD FOR CHANNEL ''";
      String again = stop + ";" + stop.replaceFirst("STOP", "START");
      set.add(new Step(again, again));
    }
  }

  private boolean needed(String sql, boolean whole, Set<String> works) throws SQLException {
    Matcher account = ACCOUNT.matcher(sql);
    if (account.matches()) {
      String exists =
          "SELECT 1 FROM " + checking.accounts().table() + " WHERE User = ? AND Host = ?";
      boolean none = !Rows.any(c, exists, account.group(2), account.group(3));
      // A login that works may be that of an account for another host.
      return none || (account.group(1).equals("ALTER") && !works.contains(account.group(2)));
    }
    return whole || (sql.startsWith("GRANT ") && !Privileges.has(c, sql));
  }

  /**
   * Runs the steps. Whatever is interrupted may be run again.
   *
   * @throws IOException at the first one that fails, with its text and how many were done; or if
   *     the binary log shows that something of it was logged
   */
  public Outcome apply() throws IOException {

    try {
      List<List<Map<String, String>>> before = Rows.query(c, checking.position());
      for (String sql : session) {
        at = sql;
        Rows.verbatim(c, List.of(sql));
      }
      if (!made.isEmpty()) {
        makeAll();
      }
      for (Step step : set) {
        at = step.shown();
        Rows.verbatim(c, List.of(step.sql()));
        done++;
      }
      return new Outcome(done, binaryLog(before, Rows.query(c, checking.position())));
    } catch (SQLException e) {
      throw new IOException(
          "%s: %s (after %d of %d steps; at: %s)%s"
              .formatted(
                  server.address(),
                  e.getMessage(),
                  done,
                  steps().size(),
                  at.lines().findFirst().orElse(""),
                  ServerError.READ_ONLY.is(e)
                      ? "; MPP closes or opens this server just now: run it again"
                      : ""),
          e);
    }
  }

  /** Whatever happens, the server is as closed afterwards as it was before. */
  private void makeAll() throws SQLException {
    int attempts = 0;
    int i = 0;
    while (i < made.size()) {
      Sent sent = send(made.subList(i, made.size()));
      i += sent.done();
      done += sent.done();
      SQLException e = sent.problem();
      if (e == null) {
        return;
      }
      at = i < made.size() ? made.get(i).shown() : "";
      // A node of MPP that polls while the flag is down closes the server again.
      if (!ServerError.READ_ONLY.is(e) || opening.isEmpty() || ++attempts >= ATTEMPTS) {
        closeAfter(e);
        throw e;
      }
    }
    // MariaDB lets administrators write at any time: there is nothing to close.
    Rows.verbatim(c, closing);
  }

  private record Sent(int done, @Nullable SQLException problem) {}

  /**
   * All steps with what opens the server for them and closes it again, in one text: the server goes
   * on to its end when this process dies.
   */
  private Sent send(List<Step> steps) {
    List<String> all = new ArrayList<>(opening);
    steps.forEach(step -> all.add(step.sql()));
    all.addAll(closing);
    int answered = 0;
    try (var s = c.createStatement()) {
      s.setEscapeProcessing(false);
      boolean rows = s.execute(String.join(";\n", all));
      while (rows || s.getUpdateCount() != -1) {
        answered++;
        rows = s.getMoreResults();
      }
      return new Sent(steps.size(), null);
    } catch (SQLException e) {
      return new Sent(Math.clamp(answered - opening.size(), 0, steps.size()), e);
    }
  }

  private void closeAfter(SQLException e) throws SQLException {
    try {
      Rows.verbatim(c, closing);
    } catch (SQLException unclosed) {
      SQLException left =
          new SQLException(e.getMessage() + "; " + LEFT_OPEN, e.getSQLState(), e.getErrorCode(), e);
      left.addSuppressed(unclosed);
      throw left;
    }
  }

  private String binaryLog(
      List<List<Map<String, String>>> before, List<List<Map<String, String>>> after)
      throws IOException {
    Map<String, String> then = before.getFirst().getFirst();
    Map<String, String> now = after.getFirst().getFirst();
    String was = Rows.text(then, "state");
    String is = Rows.text(now, "state");
    if (!Rows.text(now, "own").equals(Rows.text(then, "own"))) {
      throw new IOException(
          "%s: this session wrote %s to the binary log; look at what it is (mpp errant)"
              .formatted(server.address(), Rows.text(now, "own")));
    }
    if (was.equals(is)) {
      return "GTID " + (is.isEmpty() ? "(empty)" : is) + " before and after";
    }
    boolean replicates =
        after.get(1).stream().anyMatch(r -> new Channel(server.mariaDb(), r).applies());
    if (Rows.on(now, "read_only") && !replicates) {
      throw new IOException(
          "%s: the binary log moved from %s to %s though the server is read-only and nothing"
                  .formatted(server.address(), was, is)
              + " replicates");
    }
    return "GTID " + was + " to " + is + " by others; this session wrote none";
  }
}
