package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.Sources;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the prepare SQL makes on a server: the dead-man's event, the procedures, and the version by
 * which all of it was made.
 *
 * @param sql what it would make now
 * @param outdated why it has to run again, by that version; empty when it has not
 * @param sources the servers that this one may be told to follow
 * @param event what the server says of the dead-man; empty when there is none
 * @param changed procedures that are not as it would make them, as far as the account may see that
 */
record ObjectCheck(
    PrepareSql sql,
    String outdated,
    String sources,
    Map<String, String> event,
    List<String> changed) {
  private static final String PREPARE = " | mpp mysql prepare --all";
  private static final String DEFINER = "mppfence@localhost";
  private static final String EVENT = "mpp.dead_man";

  /** No clock of a place jumps by it. */
  private static final String ZONE = "+00:00";

  private static final String PROCEDURES =
      "SELECT CONCAT('mpp.', ROUTINE_NAME) AS name, DEFINER AS definer, SECURITY_TYPE AS security,"
          + " ROUTINE_DEFINITION AS body FROM information_schema.ROUTINES"
          + " WHERE ROUTINE_SCHEMA = 'mpp' AND ROUTINE_TYPE = 'PROCEDURE'";

  static ObjectCheck of(Checking server, PrepareSql sql) throws SQLException {
    Connection c = server.c();
    return new ObjectCheck(
        sql,
        PrepareSql.outdated(c),
        Sources.noted(c).orElse(""),
        server.deadMan(),
        changed(Rows.list(c, PROCEDURES), sql.bodies()));
  }

  /** To an account that may only call them the server shows no bodies, and not all of them. */
  private static List<String> changed(
      List<Map<String, String>> procedures, Map<String, String> wanted) {
    Map<String, Map<String, String>> there = new TreeMap<>();
    procedures.forEach(row -> there.put(Rows.text(row, "name"), row));
    return procedures.stream().allMatch(row -> Rows.text(row, "body").isEmpty())
        ? List.of()
        : wanted.entrySet().stream()
            .filter(e -> !e.getKey().equals(EVENT))
            .filter(e -> !made(there.getOrDefault(e.getKey(), Map.of()), e.getValue()))
            .map(Map.Entry::getKey)
            .toList();
  }

  private static boolean made(Map<String, String> row, String body) {
    return Rows.text(row, "definer").equals(DEFINER)
        && Rows.text(row, "security").equals("DEFINER")
        && PrepareSql.same(Rows.text(row, "body"), body);
  }

  private boolean deadMan() {
    return PrepareSql.same(Rows.text(event, "body"), sql.bodies().getOrDefault(EVENT, ""));
  }

  /** A follower outside of the pools has none. */
  private boolean guarded() {
    return sql.bodies().containsKey(EVENT);
  }

  /** Whether the prepare SQL would make nothing otherwise than it is. */
  boolean current() {
    return outdated.isEmpty()
        && sources.equals(sql.sources())
        && changed.isEmpty()
        && (!guarded()
            || (deadMan()
                && Rows.text(event, "definer").equals(DEFINER)
                && Rows.text(event, "zone").equals(ZONE)
                && Rows.text(event, "status").equals("ENABLED")));
  }

  void tell(Checking server) {
    server.say(
        outdated.isEmpty()
            ? "OK PREPARED | by this version of MPP"
            : "ERROR PREPARED | it was not prepared by this version of MPP" + PREPARE);
    if (guarded()) {
      server.findings().add(guard());
    } else if (event.isEmpty()) {
      server.say("OK DEAD_MAN | a follower has none");
    } else {
      server.say(
          "ERROR DEAD_MAN | a follower has mpp.dead_man, which may make it read-only" + PREPARE);
    }
    if (!changed.isEmpty()) {
      server.say(
          "ERROR PROCEDURES | %s missing, or not of this version of MPP" + PREPARE,
          String.join(", ", changed));
    }
    if (sources.equals(Sources.ANY)) {
      server.say(
          "WARNING SOURCES | whoever has MPP's password may have it follow any server" + PREPARE);
    } else if (sources.equals(sql.sources())) {
      server.say("OK SOURCES | it may be told to follow the other servers of its service");
    } else {
      server.say(
          "ERROR SOURCES | it may be told to follow %s, and its service has %s" + PREPARE,
          sources.isEmpty() ? "nobody" : sources,
          sql.sources());
    }
  }

  private Finding guard() {
    String wrong = wrong();
    return wrong.isEmpty()
        ? Finding.of(
            "OK DEAD_MAN | mpp.dead_man is %s",
            !Rows.on(event, "scheduler")
                ? "as it should be; see EVENT_SCHEDULER"
                : Rows.on(event, "closed")
                    ? "enabled; it sleeps while super_read_only is on"
                    : "enabled and runs")
        : Finding.of(
            "ERROR DEAD_MAN | %s: MPP makes no such server writable | %s",
            wrong,
            wrong.endsWith("not run for 5 s")
                ? "look at the server's error log for messages of the event scheduler"
                : "mpp mysql prepare --all");
  }

  /** What is the matter with the dead-man; empty when nothing is. */
  private String wrong() {
    String status = Rows.text(event, "status");
    if (event.isEmpty()) {
      return "there is no event mpp.dead_man";
    }
    if (!status.equals("ENABLED")) {
      return "mpp.dead_man is "
          + status
          + (status.endsWith("SIDE_DISABLED")
              ? ": it came by replication or with a copy, and does not run here"
              : "");
    }
    if (!Rows.text(event, "definer").equals(DEFINER)) {
      return "mpp.dead_man runs as " + Rows.text(event, "definer") + ", not as " + DEFINER;
    }
    if (!deadMan()) {
      return "mpp.dead_man is not the one of this version of MPP";
    }
    if (!Rows.text(event, "zone").equals(ZONE)) {
      return "mpp.dead_man goes by the clock of the zone %s, and sleeps for an hour when summer time ends there"
          .formatted(Rows.text(event, "zone"));
    }
    // MySQL's scheduler sleeps while super_read_only is on, and wakes up by itself. A clock that
    // was
    // set back has its last run in the future.
    return Rows.on(event, "scheduler")
            && !Rows.on(event, "closed")
            && Math.abs(Rows.number(event, Rows.on(event, "executed") ? "age" : "since")) >= 5
        ? "mpp.dead_man is enabled and has not run for 5 s"
        : "";
  }
}
