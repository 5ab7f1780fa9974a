package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.check.Checking.Setting;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings of a server, and as far as the server knows it where they come from: a value that
 * was set while the server ran hides what its configuration says.
 */
final class SettingCheck {
  private final Checking server;
  private final Map<String, Variable> variables = new TreeMap<>();

  private final boolean managed;

  private record Variable(String value, String origin) {
    boolean setWhileRunning() {
      return origin.equals("SQL");
    }
  }

  SettingCheck(Checking server) throws SQLException {
    this.server = server;
    this.managed = Deeds.managed(server.c());
    for (Map<String, String> row : Rows.list(server.c(), server.variables())) {
      variables.put(
          Rows.text(row, "name").toLowerCase(Locale.ROOT),
          new Variable(Rows.text(row, "value"), Rows.text(row, "origin")));
    }
  }

  void look(List<Setting> settings) throws SQLException {
    settings.forEach(this::setting);
    bootsReadOnly();
    server.part("BINLOG_FILTER", this::binlogFilters);
    server.part("REPLICATION_FILTER", this::replicationFilters);
  }

  /**
   * A setting that has another value than it should have, or has the right one only until the next
   * restart.
   *
   * @param value that it has
   */
  record Other(Setting setting, String value, boolean wrong) {}

  /** What is not in the configuration as it should be, as far as the server shows it. */
  List<Other> others(List<Setting> settings) {
    return settings.stream()
        .filter(s -> s.wrong() != Finding.Level.OK)
        .map(s -> new Other(s, value(s.name()), !s.right(value(s.name()))))
        .filter(o -> o.wrong() || (setLater(o.setting().name()) && !o.setting().setByMpp()))
        .toList();
  }

  private boolean setLater(String name) {
    Variable v = variables.get(name);
    return v != null && v.setWhileRunning();
  }

  private String value(String name) {
    Variable v = variables.get(name);
    return v == null ? "" : v.value();
  }

  private void setting(Setting s) {
    String value = value(s.name());
    String check = s.name().toUpperCase(Locale.ROOT);
    if (!managed && s.waits(server) && !s.right(value)) {
      server.say(
          "UNSEEN %s | is %s, as it has to be until MPP manages the server: nobody else would start"
              + " its replication after a restart | %s in the configuration, once mpp status names"
              + " an ACTIVE",
          check, value, s.line());
    } else if (s.wrong() == Finding.Level.OK) {
      server.say("OK %s | is %s; this service does not need it", check, value);
    } else if (!s.right(value)) {
      server.say(
          "%s %s | is %s: %s | %s",
          s.wrong(),
          check,
          value.isEmpty() ? "not set" : value,
          s.why(),
          value.isEmpty() && s.name().startsWith("rpl_semi_sync")
              ? "mpp mysql prepare --all: it loads the plugin, without a restart"
              : (s.live() ? s.set() + ", and " : "") + s.line() + " in the configuration");
    } else if (setLater(s.name()) && !s.setByMpp()) {
      server.say(
          "UNSEEN %s | is %s since it was set while the server ran; what the configuration has"
              + " cannot be seen | make sure that the configuration has %s",
          check, value, s.line());
    } else {
      server.say("OK %s | is %s", check, value);
    }
  }

  /**
   * MPP opens and closes the server while it runs: the value of today says nothing then. Opening it
   * takes {@code super_read_only} down with {@code read_only}, so that how that was set counts too.
   */
  private void bootsReadOnly() {
    String name = server.dialect().readOnly();
    Variable v = variables.getOrDefault(name, new Variable("OFF", ""));
    boolean opened = setLater("read_only") && !v.origin().equals("COMPILED");
    if (v.value().equals("ON") && !v.setWhileRunning()) {
      server.say("OK READ_ONLY_AT_BOOT | %s is ON since the server booted", name);
    } else if (v.setWhileRunning()) {
      server.say(
          "UNSEEN READ_ONLY_AT_BOOT | %s was set while the server ran, as MPP does; whether it"
              + " boots read-only cannot be seen | make sure that the configuration has %1$s=1",
          name);
    } else if (opened) {
      server.say(
          "OK READ_ONLY_AT_BOOT | %s is in its configuration; the server was opened since, as MPP"
              + " does",
          name);
    } else if (managed) {
      server.say(
          "ERROR READ_ONLY_AT_BOOT | the server booted writable: after a crash two sites could be |"
              + " %s=1 in the configuration",
          name);
    } else {
      server.say(
          "WARNING READ_ONLY_AT_BOOT | the server boots writable, as it has to until MPP manages"
              + " it; after a crash two sites could be, then | %s=1 in the configuration, once mpp"
              + " status names an ACTIVE",
          name);
    }
  }

  private void binlogFilters() throws SQLException {
    Map<String, String> log =
        server.dialect().binaryLog(server.c(), Deeds.may(server.c()).contains("look"));
    List<String> only = names(Rows.text(log, "Binlog_Do_DB"));
    List<String> without = names(Rows.text(log, "Binlog_Ignore_DB"));
    String remedy = " | remove the filters from the configuration";
    if ((!only.isEmpty() && !only.contains("mpp")) || without.contains("mpp")) {
      server.say(
          "ERROR BINLOG_FILTER | binlog_do_db or binlog_ignore_db leaves the schema mpp out: nothing can be opened"
              + remedy);
    } else if (only.isEmpty() && without.isEmpty()) {
      server.say("OK BINLOG_FILTER | none");
    } else {
      server.say(
          "ERROR BINLOG_FILTER | the binary log leaves schemas out (binlog_do_db %s, binlog_ignore_db %s): no other server has them, and none is in sync with this one"
              + remedy,
          only,
          without);
    }
  }

  private void replicationFilters() throws SQLException {
    String replicate = server.leavesOut();
    if (replicate.isEmpty()) {
      server.say("OK REPLICATION_FILTER | none");
    } else {
      server.say(
          "ERROR REPLICATION_FILTER | it leaves out or changes what it receives: %s. It acknowledges writes that it does not have: its site is not in sync | take these settings away, and give it the data that it lacks (mpp rejoin); or list it under followers: in mpp.yml",
          replicate);
    }
  }

  private static List<String> names(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split(",", -1));
  }
}
