package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerCheck.ServerUsage;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SkippedTransactionDetector;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Checks the server's replication configuration and whether replication is running. */
final class ReplicationCheck implements Check {
  private static final CheckId CONNECT_RETRY = new CheckId("CONNECT_RETRY");
  private static final CheckId RELAY_LOG = new CheckId("RELAY_LOG");
  private static final CheckId RETRY_COUNT = new CheckId("RETRY_COUNT");
  private static final CheckId SKIPPED = new CheckId("SKIPPED");
  private static final CheckId SKIP_SLAVE_START = new CheckId("SKIP_SLAVE_START");

  private static final long MAX_CONNECT_RETRY_SECONDS = 10;

  /**
   * One hour with {@code SOURCE_CONNECT_RETRY=1}. MySQL 9 gives up after 10 attempts by default.
   */
  private static final long MIN_RETRY_COUNT = 3_600;

  private static final String MANAGED_REMEDY =
      "do not change the source manually: MPP sets it when this server has to replicate, and"
          + " mpp status shows what blocks that";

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

  @Override
  public CheckId id() {
    return CheckId.SOURCE;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Connection connection = context.connection();
    Dialect dialect = context.dialect();
    List<String> others =
        requirements.servers().stream()
            .filter(s -> !s.equals(context.address()))
            .map(Object::toString)
            .toList();
    List<ReplicationChannel> channels = ReplicationChannel.readAll(connection, dialect);
    List<String> named =
        channels.stream()
            .filter(ReplicationChannel::isNamed)
            .map(ReplicationChannel::name)
            .filter(
                name -> requirements.outsideChannels().stream().noneMatch(name::equalsIgnoreCase))
            .toList();
    if (!named.isEmpty()) {
      context.add(
          Finding.error(
              CheckId.SOURCE,
              "the server has named %ss %s, which MPP does not manage"
                  .formatted(dialect.choose("connection", "channel"), named),
              "use the default %s within the service, and list the others under outside-channels in mpp.yml (mpp init: --outside-channel NAME)"
                  .formatted(dialect.choose("connection", "channel"))));
    }
    Optional<ReplicationChannel> defaultChannel =
        channels.stream().filter(channel -> !channel.isNamed()).findFirst();
    if (defaultChannel.isPresent()) {
      checkSource(context, requirements, defaultChannel.get(), others);
      checkReplicationThreads(context, defaultChannel.get());
      // Otherwise MPP configures the source.
    } else if (!others.isEmpty() && requirements.replication().isEmpty()) {
      context.add(
          Finding.warning(
              CheckId.SOURCE,
              "no source is configured, so this server cannot replicate when another server"
                  + " is ACTIVE",
              dialect.choose(
                      "CHANGE MASTER TO … MASTER_USE_GTID=slave_pos",
                      "CHANGE REPLICATION SOURCE TO … SOURCE_AUTO_POSITION=1")
                  + ", or mpp rejoin"));
    }
    // skip-slave-start is a startup option, not a variable (assumption A11 of docs/safety.md).
    if (context.isMariaDb()) {
      context.add(
          !StoredProcedures.hasBeenManaged(connection)
              ? Finding.notChecked(
                  SKIP_SLAVE_START,
                  "the server does not expose this setting; until MPP manages the server,"
                      + " replication must start automatically after a restart",
                  "add skip-slave-start to my.cnf once MPP has adopted the primary (not in"
                      + " observe mode)")
              : Rows.number(Rows.queryRow(connection, IO_THREAD_SINCE_BOOT_QUERY), "n") > 0
                  ? SettingCheck.reportStartupOption(
                      context,
                      SKIP_SLAVE_START,
                      "the I/O thread started at boot, before MPP could compare GTIDs; a relay log"
                          + " with acknowledged transactions may have been discarded",
                      "skip-slave-start")
                  : Finding.notChecked(
                      SKIP_SLAVE_START,
                      "the server does not expose this setting; the I/O thread does not appear to"
                          + " have started at boot",
                      "make sure that my.cnf has skip-slave-start"));
    }
  }

  /**
   * Records findings about the channel's source, GTID mode, retry interval and delay.
   *
   * @param others the {@code host:port} addresses of the service's other servers
   */
  private static void checkSource(
      CheckContext context,
      Requirements requirements,
      ReplicationChannel channel,
      List<String> others)
      throws SQLException {
    String source = channel.sourceHostAndPort();
    String using = Rows.text(channel.row(), "Using_Gtid");
    boolean isManaged = requirements.replication().isPresent();
    // Until then, the operator must do what cannot wait.
    boolean isAdopted = isManaged && StoredProcedures.hasBeenManaged(context.connection());
    if (!channel.usesGtid()) {
      context.add(
          Finding.error(
                  CheckId.SOURCE,
                  "replication from " + source + " does not use GTID",
                  isAdopted
                      ? MANAGED_REMEDY
                      : changeSourceRemedy(
                          context, channel, "MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"))
              .withFix(Fix.ENABLE_GTID));
    } else if (context.isMariaDb() && !using.equals("Slave_Pos")) {
      context.add(
          reportChannelOption(
              isManaged,
              CheckId.SOURCE,
              "replication from %s has MASTER_USE_GTID=%s".formatted(source, using),
              changeSourceRemedy(context, channel, "MASTER_USE_GTID=slave_pos", "")));
    } else if (!others.contains(source)) {
      context.add(
          Finding.warning(
              CheckId.SOURCE,
              "replicates from " + source + ", which mpp.yml does not list for this service",
              isAdopted
                  ? MANAGED_REMEDY
                  : changeSourceRemedy(context, channel, "MASTER_HOST=…", "SOURCE_HOST=…")
                      + ", or use the same address in mpp.yml"));
    } else {
      context.add(Finding.passed(CheckId.SOURCE, "replicates from " + source + " using GTID"));
    }
    long retry = Rows.number(channel.row(), "Connect_Retry");
    if (retry > MAX_CONNECT_RETRY_SECONDS) {
      context.add(
          reportChannelOption(
              isManaged,
              CONNECT_RETRY,
              "the replica retries its source connection only every " + retry + " s",
              changeSourceRemedy(
                  context, channel, "MASTER_CONNECT_RETRY=1", "SOURCE_CONNECT_RETRY=1")));
    }
    long retries = Rows.number(channel.row(), "Source_Retry_Count");
    if (retries > 0 && retries < MIN_RETRY_COUNT) {
      context.add(
          reportChannelOption(
              isManaged && !context.isMariaDb(),
              RETRY_COUNT,
              "the replica gives up after " + retries + " attempts to reach its source",
              changeSourceRemedy(
                  context, channel, "MASTER_RETRY_COUNT=86400", "SOURCE_RETRY_COUNT=86400")));
    }
    long delay = Rows.number(channel.row(), "SQL_Delay");
    if (delay > 0 && requirements.usage() != ServerUsage.READ_ONLY) {
      context.add(
          Finding.error(
              CheckId.DELAY,
              "a replication delay of "
                  + delay
                  + " s is configured: the site is not in sync, and a failover would have to wait",
              changeSourceRemedy(context, channel, "MASTER_DELAY=0", "SOURCE_DELAY=0")
                  + ". Or list the server under external-replicas: in mpp.yml"));
    }
  }

  /**
   * Reports a channel option that is not as MPP wants it.
   *
   * @param isSetByMpp whether {@code mpp.change_source} will correct the option
   */
  private static Finding reportChannelOption(
      boolean isSetByMpp, CheckId check, String description, String manualRemedy) {
    return isSetByMpp
        ? new Finding(
            Severity.NOTICE,
            check,
            description,
            "nothing to do: MPP corrects this the next time that it sets the server's source")
        : Finding.warning(check, description, manualRemedy);
  }

  /**
   * Returns the statements that change a channel option. A stopped channel is left stopped, because
   * it may belong to the ACTIVE server.
   */
  private static String changeSourceRemedy(
      CheckContext context, ReplicationChannel channel, String mariaDbOption, String mySqlOption) {
    return context
            .dialect()
            .choose(
                "STOP SLAVE; CHANGE MASTER TO " + mariaDbOption,
                "STOP REPLICA; CHANGE REPLICATION SOURCE TO " + mySqlOption)
        + (channel.isIoThreadStarted() ? "; " + context.dialect().startReplicaStatement() : "")
        + (channel.isConnected() ? "" : RELAY_LOG_LOSS_WARNING);
  }

  private static void checkReplicationThreads(CheckContext context, ReplicationChannel channel)
      throws SQLException {
    Optional<String> skipped = findSkipEvidence(context);
    if (skipped.isPresent()) {
      context.add(
          Finding.warning(
              SKIPPED,
              skipped.get() + ": a transaction may be missing even though the GTID positions match",
              "compare the tables with the source, or reseed the server"));
    }
    if (!channel.isIoThreadStarted() || !channel.isSqlThreadRunning()) {
      reportStoppedReplication(context, channel);
    }
    String file = ServerSettings.relayLogBaseName(channel.row());
    String path =
        Rows.queryValue(
            context.connection(),
            "SELECT @@global." + context.dialect().choose("relay_log", "relay_log_basename"));
    String name = path.substring(path.lastIndexOf('/') + 1);
    boolean running = channel.isIoThreadStarted() || channel.isSqlThreadRunning();
    if (!running && !file.isEmpty() && !name.isEmpty() && !file.equals(name)) {
      context.add(
          Finding.error(
              RELAY_LOG,
              "the existing relay log is %s, but %s is configured: replication cannot start"
                  .formatted(file, name),
              "set relay-log="
                  + file
                  + " in my.cnf and restart; or wait for MPP to reset the relay log once the"
                  + " ACTIVE server has all its transactions"));
    }
  }

  /**
   * Returns evidence that a transaction may have been skipped since startup. Adds a NOT_CHECKED
   * finding and returns empty if the account cannot read MySQL's error log.
   */
  private static Optional<String> findSkipEvidence(CheckContext context) throws SQLException {
    if (context.isMariaDb()) {
      return Rows.isOn(Rows.queryRow(context.connection(), SKIP_COUNTER_QUERY), "used")
          ? Optional.of(
              "since the server started, sql_slave_skip_counter was set, or an attempt to set it was refused")
          : Optional.empty();
    }
    try {
      return Rows.queryColumn(context.connection(), APPLIER_ERRORS_QUERY).stream()
          .map(SkippedTransactionDetector.OfMySql::describeConflict)
          .filter(text -> !text.isEmpty())
          .map(text -> "since the server was started, " + text)
          .findFirst();
    } catch (SQLException e) {
      context.add(
          Finding.notChecked(
              SKIPPED,
              "the error log could not be searched for skipped transactions: " + e.getMessage(),
              CheckContext.ADMIN_REMEDY));
      return Optional.empty();
    }
  }

  /**
   * Reports stopped replication threads, which are otherwise easy to miss: the server responds
   * without errors while its data becomes stale. This is the normal state after a restart with
   * {@code skip-slave-start} until MPP starts the threads.
   */
  private static void reportStoppedReplication(CheckContext context, ReplicationChannel channel)
      throws SQLException {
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
    if (!StoredProcedures.hasBeenManaged(context.connection())) {
      String repairHint = error.isEmpty() ? "" : "fix the reported error, then ";
      context.add(
          Finding.error(
              CheckId.REPLICATION,
              description + ". The server is silently falling behind",
              "%s%s, unless this is the primary%s"
                  .formatted(
                      repairHint,
                      context.dialect().startReplicaStatement(),
                      RELAY_LOG_LOSS_WARNING)));
    } else if (ReadOnlyFlag.isOn(context.connection())) {
      context.add(
          Finding.warning(
              CheckId.REPLICATION,
              description,
              "do not start replication manually: MPP starts it once the data is consistent"
                  + " with the ACTIVE server, and mpp status shows what blocks that"));
    }
  }
}
