package dev.mpp.node.admin.binlog;

import java.util.Arrays;

/**
 * The binary log events that MPP knows, numbered as in {@code log_event.h} of both flavors. Any
 * other event prevents a revert.
 */
public enum EventType {
  FORMAT_DESCRIPTION(15),
  /** Stop, Rotate, Previous_gtids, Binlog_checkpoint, Gtid_list and Start_encryption. */
  FILE_METADATA(3, 4, 35, 161, 163, 164),
  MYSQL_GTID(33),
  ANONYMOUS_GTID(34),
  TAGGED_GTID(42),
  MARIADB_GTID(162),
  QUERY(2),
  COMPRESSED_QUERY(165),
  /** Intvar, Rand, User_var, heartbeats, Transaction_context and View_change. */
  CONTEXT(5, 13, 14, 27, 36, 37, 41),
  /** Rows_query and Annotate_rows: the statement behind the following row events. */
  ANNOTATION(29, 160),
  TABLE_MAP(19),
  /** Write, update and delete, in versions 1 and 2, and compressed by MariaDB. */
  ROWS(23, 24, 25, 30, 31, 32, 166, 167, 168),
  PARTIAL_JSON_ROWS(39),
  XID(16),
  XA_PREPARE(38),
  COMPRESSED_TRANSACTION(40),
  UNKNOWN();

  private static final EventType[] BY_CODE = new EventType[256];

  static {
    Arrays.fill(BY_CODE, UNKNOWN);
    for (EventType type : values()) {
      Arrays.stream(type.codes).forEach(code -> BY_CODE[code] = type);
    }
  }

  private final int[] codes;

  EventType(int... codes) {
    this.codes = codes;
  }

  /** Returns the type with a code from 0 to 255. */
  static EventType of(int code) {
    return BY_CODE[code];
  }

  boolean startsTransaction() {
    return this == MYSQL_GTID
        || this == ANONYMOUS_GTID
        || this == TAGGED_GTID
        || this == MARIADB_GTID;
  }

  /** Returns whether the event is never part of a transaction. */
  boolean describesFile() {
    return this == FORMAT_DESCRIPTION || this == FILE_METADATA;
  }
}
