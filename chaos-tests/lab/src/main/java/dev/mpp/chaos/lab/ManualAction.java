package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabFlavor;
import java.util.Arrays;
import java.util.List;

/**
 * Replication commands that administrators and their scripts run in good faith, for repair,
 * inspection or cleanup. None knowingly discards rows. Each has MariaDB SQL, and separate MySQL SQL
 * where {@link LabFlavor#translate} cannot translate it. Empty SQL means that the flavor does not
 * support the action.
 */
enum ManualAction {
  RESTART(Kind.TRANSIENT, "STOP SLAVE; START SLAVE;"),
  START(Kind.TRANSIENT, "START SLAVE;"),
  STOP(Kind.TRANSIENT, "STOP SLAVE;"),
  RECEIVER(Kind.TRANSIENT, "STOP SLAVE IO_THREAD; START SLAVE IO_THREAD;"),
  APPLIER(Kind.TRANSIENT, "STOP SLAVE SQL_THREAD; START SLAVE SQL_THREAD;"),
  RECEIVER_OFF(Kind.TRANSIENT, "STOP SLAVE IO_THREAD;"),
  APPLIER_OFF(Kind.TRANSIENT, "STOP SLAVE SQL_THREAD;"),
  RESET(Kind.TRANSIENT, "STOP SLAVE; RESET SLAVE; START SLAVE;"),
  CONFIGURE(Kind.TRANSIENT, whileStopped("CHANGE MASTER TO MASTER_CONNECT_RETRY = 2")),
  POSITION(Kind.MAY_SKIP_ROWS, whileStopped("SET GLOBAL gtid_slave_pos = '${position}'"), ""),
  SKIP(Kind.MAY_SKIP_ROWS, whileStopped("SET GLOBAL sql_slave_skip_counter = 1"), ""),
  IGNORE_TABLE(
      Kind.MAY_SKIP_ROWS,
      whileStopped("SET GLOBAL replicate_ignore_table = 'demo.ledger'"),
      whileSqlThreadStopped("CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (demo.ledger)")),
  IGNORE_SCHEMA(
      Kind.MAY_SKIP_ROWS,
      whileStopped("SET GLOBAL replicate_wild_ignore_table = 'demo.l%'"),
      whileSqlThreadStopped("CHANGE REPLICATION FILTER REPLICATE_WILD_IGNORE_TABLE = ('demo.l%')")),
  IGNORE_DOMAIN(Kind.MAY_SKIP_ROWS, whileStopped("CHANGE MASTER TO IGNORE_DOMAIN_IDS = (0)"), ""),
  IDEMPOTENT(Kind.MAY_SKIP_ROWS, "SET GLOBAL slave_exec_mode = 'IDEMPOTENT';"),
  DELAY(
      Kind.SETTING,
      whileStopped("CHANGE MASTER TO MASTER_DELAY = 90"),
      whileSqlThreadStopped("CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 90")),
  DEAF(Kind.SETTING, setSemiSyncReplica(0)),
  DEAF_FOR_A_MOMENT(
      Kind.TRANSIENT, setSemiSyncReplica(0) + " DO SLEEP(0.3); " + setSemiSyncReplica(1)),
  FLUSH_HOSTS(Kind.TRANSIENT, "FLUSH HOSTS;"),
  FLUSH_LOGS(Kind.TRANSIENT, "FLUSH LOGS;"),
  ANALYZE(Kind.TRANSIENT, "ANALYZE TABLE demo.ledger;"),
  OPEN(
      Kind.MAKES_WRITABLE,
      "SET GLOBAL read_only = 0;",
      "SET GLOBAL super_read_only = 0; SET GLOBAL read_only = 0;"),
  /** Briefly disables semi-sync on the ACTIVE server, so that some commits get no ACK. */
  NOT_WAITING(
      Kind.AT_ACTIVE,
      "SET GLOBAL rpl_semi_sync_master_enabled = 0; DO SLEEP(0.2);"
          + " SET GLOBAL rpl_semi_sync_master_enabled = 1;");

  enum Kind {
    /** Leaves no trace once it has completed. */
    TRANSIENT,
    /** A setting that loses nothing by itself. */
    SETTING,
    /** The server may lack rows afterwards and must be reseeded. */
    MAY_SKIP_ROWS,
    /** Clients can write to the server until it is fenced again. */
    MAKES_WRITABLE,
    AT_ACTIVE
  }

  final Kind kind;
  private final String mariaDb;
  private final String mySql;

  ManualAction(Kind kind, String mariaDb) {
    this(kind, mariaDb, LabFlavor.MYSQL.translate(mariaDb));
  }

  ManualAction(Kind kind, String mariaDb, String mySql) {
    this.kind = kind;
    this.mariaDb = mariaDb;
    this.mySql = mySql;
  }

  /** Returns SQL that stops replication, runs the statement and restarts replication. */
  private static String whileStopped(String statement) {
    return "STOP SLAVE; " + statement + "; START SLAVE;";
  }

  /** Returns SQL that stops the SQL thread, runs the statement and restarts the thread. */
  private static String whileSqlThreadStopped(String statement) {
    return "STOP REPLICA SQL_THREAD; " + statement + "; START REPLICA SQL_THREAD;";
  }

  /**
   * Returns SQL that changes the semi-sync replica setting and restarts the I/O thread.
   *
   * @param on 1 to send ACKs, 0 to stop sending them
   */
  private static String setSemiSyncReplica(int on) {
    return "SET GLOBAL rpl_semi_sync_slave_enabled = %d; STOP SLAVE IO_THREAD;".formatted(on)
        + " START SLAVE IO_THREAD;";
  }

  /** Returns the actions that can run on a standby of this flavor. */
  static List<ManualAction> standbyActions(LabFlavor flavor) {
    return Arrays.stream(values())
        .filter(action -> action.kind != Kind.AT_ACTIVE && !action.sql(flavor, "").isEmpty())
        .toList();
  }

  /**
   * Returns the statements, one per line.
   *
   * @param position the ACTIVE server's GTID position
   */
  String sql(LabFlavor flavor, String position) {
    return flavor.pick(mariaDb, mySql).replace("; ", ";\n").replace("${position}", position);
  }

  /** Returns the SQL that reverts a SETTING action; empty for other kinds. */
  String undoSql(LabFlavor flavor) {
    return kind == Kind.SETTING ? sql(flavor, "").replace("= 0", "= 1").replace("= 90", "= 0") : "";
  }

  String label() {
    return switch (this) {
      case RESTART -> "restart";
      case START -> "start";
      case STOP -> "stop";
      case RECEIVER -> "receiver";
      case APPLIER -> "applier";
      case RECEIVER_OFF -> "receiver-off";
      case APPLIER_OFF -> "applier-off";
      case RESET -> "reset";
      case CONFIGURE -> "configure";
      case POSITION -> "position";
      case SKIP -> "skip";
      case IGNORE_TABLE -> "ignore-table";
      case IGNORE_SCHEMA -> "ignore-schema";
      case IGNORE_DOMAIN -> "ignore-domain";
      case IDEMPOTENT -> "idempotent";
      case DELAY -> "delay";
      case DEAF -> "deaf";
      case DEAF_FOR_A_MOMENT -> "deaf-for-a-moment";
      case FLUSH_HOSTS -> "flush-hosts";
      case FLUSH_LOGS -> "flush-logs";
      case ANALYZE -> "analyze";
      case OPEN -> "open";
      case NOT_WAITING -> "not-waiting";
    };
  }
}
