package dev.mpp.node.mysql.check;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Channel;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.SemiSyncNames;
import dev.mpp.node.mysql.statements.SkipWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** How a server is set up to follow another one, and whether it does. */
final class ReplicationCheck {
  private static final long SLOW_RETRY = 10;

  /** With {@code SOURCE_CONNECT_RETRY=1} an hour; MySQL 9 gives up after 10 attempts by default. */
  private static final long FEW_RETRIES = 3_600;

  /** Of every remedy that starts replication. */
  private static final String WHILE_IT_ANSWERS =
      "; only while its source answers: starting may delete the relay log, and with it the last"
          + " copy of what was received and not applied";

  /**
   * A receiver that runs since the boot was not started by anybody: its session is older than every
   * client's. The sessions of clients begin after that.
   */
  private static final String WITH_THE_BOOT =
      """
      SELECT COUNT(*) AS n FROM information_schema.PROCESSLIST r
      WHERE r.COMMAND = 'Slave_IO' AND r.ID < (SELECT MIN(s.ID)
          FROM information_schema.PROCESSLIST s
          WHERE s.USER NOT IN ('system user', 'event_scheduler'))
        AND r.TIME + 2 >= (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
          WHERE VARIABLE_NAME = 'UPTIME')\
      """;

  private static final String SKIP_COUNTER =
      "SELECT GLOBAL_VALUE_ORIGIN = 'SQL' AS used FROM information_schema.SYSTEM_VARIABLES"
          + " WHERE VARIABLE_NAME = 'SQL_SLAVE_SKIP_COUNTER'";

  /** Why the applier stopped, the newest first. */
  private static final String ERRORS =
      """
      SELECT CONCAT(LOGGED, ' ', DATA) AS stopped FROM performance_schema.error_log
      WHERE SUBSYSTEM = 'Repl' AND PRIO = 'Error' AND DATA LIKE '%Error_code: MY-%'
      ORDER BY LOGGED DESC\
      """;

  private static final String SHARED_DOMAIN =
      "SELECT @@global.log_bin AND @@global.gtid_strict_mode AND NOT @@global.read_only AND"
          + " CONCAT(',', @@global.gtid_slave_pos) LIKE CONCAT('%,', @@global.gtid_domain_id, '-%')";

  private final Checking server;
  private final Connection c;
  private final Dialect dialect;

  ReplicationCheck(Checking server) {
    this.server = server;
    this.c = server.c();
    this.dialect = server.dialect();
  }

  /**
   * @param others the service's other servers
   */
  void look(Set<NodeAddress> others) throws SQLException {
    channels(Channel.all(c, dialect), others);
    if (dialect.mariaDb()) {
      boot();
    }
  }

  /** The line that belongs into a follower's own file; empty when it acknowledges nothing. */
  String silence() throws SQLException {
    return SemiSyncNames.acknowledges(c).orElse(false)
        ? SemiSyncNames.read(c).replica() + "_enabled=OFF"
        : "";
  }

  /** All that is asked of the settings and the replication of a follower outside of the pools. */
  void follower() throws SQLException {
    String line = silence();
    if (line.isEmpty()) {
      server.say("OK ACKNOWLEDGES | it acknowledges nothing");
    } else {
      server.say(
          "ERROR ACKNOWLEDGES | after each of its starts it confirms commits, until MPP switches that off; a failover may lose those | %s in the configuration",
          line);
    }
    Channel own = Channel.own(c, dialect).filter(Channel::byGtid).orElse(null);
    if (own == null) {
      server.say(
          "ERROR SOURCE | its default channel has no source by GTID, and MPP only changes one that is there | have it follow the ACTIVE server once, with %s",
          dialect.either("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"));
    } else if (own.applies()) {
      server.say("OK SOURCE | it follows %s by GTID", own.source());
    } else {
      server.say(
          "WARNING REPLICATION | its applier does not run, and MPP leaves it so%s | %s",
          own.error().isEmpty() ? "" : ": " + own.error(), dialect.start());
    }
    if (dialect.mariaDb() && Rows.value(c, SHARED_DOMAIN).equals("1")) {
      server.say(
          "WARNING GTID_DOMAIN_ID | is that of its source: under gtid_strict_mode the first write of its own stops its applier | a gtid_domain_id of its own");
    }
  }

  /** How a setting of it is changed. */
  private String change(String mariaDbs, String mySqls) {
    return dialect.either(
        "STOP SLAVE; CHANGE MASTER TO " + mariaDbs,
        "STOP REPLICA; CHANGE REPLICATION SOURCE TO " + mySqls);
  }

  private void channels(List<Channel> all, Set<NodeAddress> others) throws SQLException {
    List<String> named = all.stream().filter(Channel::foreign).map(Channel::name).toList();
    if (!named.isEmpty()) {
      server.say(
          "ERROR SOURCE | it has named %1$ss %2$s; MPP steers the default one only | use the"
              + " default %1$s",
          dialect.either("connection", "channel"), named);
    }
    Optional<Channel> own = all.stream().filter(channel -> !channel.foreign()).findFirst();
    if (own.isPresent()) {
      source(own.get(), others);
      running(own.get());
    } else if (!others.isEmpty()) {
      server.say(
          "WARNING SOURCE | no source is configured: it cannot follow when another server is ACTIVE"
              + " | %s, or mpp rejoin",
          change("… MASTER_USE_GTID=slave_pos", "… SOURCE_AUTO_POSITION=1"));
    }
  }

  private void source(Channel channel, Set<NodeAddress> others) {
    String source = channel.source();
    String using = Rows.text(channel.row(), "Using_Gtid");
    if (!channel.byGtid()) {
      server.say(
          "ERROR SOURCE | replication from %s does not use GTID | %s",
          source, change("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"));
    } else if (dialect.mariaDb() && !using.equals("Slave_Pos")) {
      server.say(
          "WARNING SOURCE | replication from %s has MASTER_USE_GTID=%s | %s",
          source, using, change("MASTER_USE_GTID=slave_pos", ""));
    } else if (others.stream().noneMatch(o -> o.toString().equals(source))) {
      server.say(
          "WARNING SOURCE | it follows %s, which is not a server of this service by mpp.yml | %s,"
              + " or use the same address in mpp.yml",
          source, change("MASTER_HOST=…", "SOURCE_HOST=…"));
    } else {
      server.say("OK SOURCE | it follows %s by GTID", source);
    }
    long retry = Rows.number(channel.row(), "Connect_Retry");
    if (retry > SLOW_RETRY) {
      server.say(
          "WARNING CONNECT_RETRY | it tries to reach its source every %d s only | %s",
          retry, change("MASTER_CONNECT_RETRY=1", "SOURCE_CONNECT_RETRY=1"));
    }
    long retries = Rows.number(channel.row(), "Source_Retry_Count");
    if (retries > 0 && retries < FEW_RETRIES) {
      server.say(
          "WARNING RETRY_COUNT | it gives up after %d attempts to reach its source | %s",
          retries, change("", "SOURCE_RETRY_COUNT=86400"));
    }
    long delay = Rows.number(channel.row(), "SQL_Delay");
    if (delay > 0) {
      server.say(
          "ERROR DELAY | it applies what it receives %d s late on purpose: its site is not in sync,"
              + " and a takeover would wait | %s%s%s. Or list it under followers: in mpp.yml",
          delay, change("MASTER_DELAY=0; ", "SOURCE_DELAY=0; "), dialect.start(), WHILE_IT_ANSWERS);
    }
  }

  private void running(Channel channel) throws SQLException {
    String skipped = skipped();
    if (!skipped.isEmpty()) {
      server.say(
          "WARNING SKIPPED | %s: a transaction of its source may be missing here, and no position"
              + " shows it | compare its tables with those of its source, or copy the data anew",
          skipped);
    }
    if (!channel.receives() || !channel.applies()) {
      stopped(channel);
    }
    String file = Rows.text(channel.row(), "Relay_Log_File").replaceFirst("\\.\\d+$", "");
    String configured =
        Rows.value(c, "SELECT @@global." + dialect.either("relay_log", "relay_log_basename"));
    String wanted = configured.substring(configured.lastIndexOf('/') + 1);
    boolean running = channel.receives() || channel.applies();
    if (!running && !file.isEmpty() && !wanted.isEmpty() && !file.equals(wanted)) {
      server.say(
          "ERROR RELAY_LOG | its relay log is %1$s, and the configuration says %2$s: replication"
              + " cannot start | relay-log=%1$s in the configuration and a restart; or leave it to"
              + " MPP, which has it begin a new one when the ACTIVE has all that it received",
          file, wanted);
    }
  }

  /**
   * By what the server shows that a transaction may have been skipped since it was started. Who may
   * not read MySQL's error log learns nothing.
   */
  private String skipped() throws SQLException {
    if (dialect.mariaDb()) {
      return Rows.on(Rows.row(c, SKIP_COUNTER), "used")
          ? "sql_slave_skip_counter was set by hand since the server was started"
          : "";
    }
    try {
      return Rows.column(c, ERRORS).stream()
          .map(SkipWatch.OfMySql::conflict)
          .filter(text -> !text.isEmpty())
          .map(text -> "since the server was started, " + text)
          .findFirst()
          .orElse("");
    } catch (SQLException e) {
      return "";
    }
  }

  /**
   * A replica whose threads do not run says so nowhere by itself: it answers, has no error, and
   * gets older and older. After a restart with {@code skip-slave-start} that is the rule, as long
   * as no MPP starts them.
   */
  private void stopped(Channel channel) throws SQLException {
    String error = channel.error();
    String what =
        "it does not replicate from %s: the receiver %s, the applier %s%s"
            .formatted(
                channel.source(),
                channel.receives() ? "runs" : "is stopped",
                channel.applies() ? "runs" : "is stopped",
                error.isEmpty() ? "" : "; " + error);
    if (!Deeds.managed(c)) {
      server.say(
          "ERROR REPLICATION | %s. It gets older, and nothing else says so | %s%s, unless this is"
              + " the primary%s",
          what,
          error.isEmpty() ? "" : "repair what the error says, then ",
          dialect.start(),
          WHILE_IT_ANSWERS);
    } else if (Rows.isSet(c, "read_only")) {
      server.say(
          "WARNING REPLICATION | %s | MPP starts it when its data are those of the ACTIVE: mpp"
              + " status says what keeps it from that; do not start it by hand",
          what);
    }
  }

  /** {@code skip-slave-start} is an option and no variable (assumption A11 of docs/safety.md). */
  private void boot() throws SQLException {
    server.say(
        !Deeds.managed(c)
            ? "UNSEEN SKIP_SLAVE_START | the server does not tell it; until MPP manages the server"
                + " nobody else starts its replication after a restart | skip-slave-start in the"
                + " configuration, once mpp status names an ACTIVE"
            : Rows.number(Rows.row(c, WITH_THE_BOOT), "n") > 0
                ? "ERROR SKIP_SLAVE_START | its receiver has run since the boot: nothing was"
                    + " compared, and a relay log with acknowledged transactions may have been"
                    + " thrown away | skip-slave-start in the configuration"
                : "UNSEEN SKIP_SLAVE_START | the server does not tell it; its receiver was not"
                    + " started with the boot, as far as that shows | make sure that the"
                    + " configuration has skip-slave-start");
  }
}
