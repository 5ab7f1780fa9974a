package dev.mpp.node.admin.table;

import dev.mpp.node.admin.table.TableDefinition.Column;
import java.util.Optional;

/** The column types that a revert can restore and compare, grouped by how it compares them. */
public enum ValueKind {
  INTEGER,
  /** Displayed as text or bits, but logged as an unsigned number. */
  ORDINAL,
  DECIMAL,
  FLOATING_POINT,
  TEMPORAL,
  /** Compared as the bytes that are stored, although the server would convert them for a client. */
  ENCODED,
  BINARY,
  /** MySQL's binary JSON. MariaDB stores JSON as text. */
  JSON;

  /** Returns empty for a type that is not known to be safe. */
  public static Optional<ValueKind> of(Column column) {
    return Optional.ofNullable(
        switch (column.type()) {
          case "tinyint", "smallint", "mediumint", "int", "bigint" -> INTEGER;
          case "bit", "enum", "set", "year" -> ORDINAL;
          case "decimal" -> DECIMAL;
          case "float", "double" -> FLOATING_POINT;
          // A comment marks the old storage formats, whose size the binary log does not always
          // state.
          case "date", "time", "datetime", "timestamp" ->
              column.fullType().contains("/*") ? null : TEMPORAL;
          case "char",
              "varchar",
              "tinytext",
              "text",
              "mediumtext",
              "longtext",
              "uuid",
              "inet4",
              "inet6" ->
              ENCODED;
          case "binary",
              "varbinary",
              "tinyblob",
              "blob",
              "mediumblob",
              "longblob",
              "vector",
              "geometry",
              "point",
              "linestring",
              "polygon",
              "multipoint",
              "multilinestring",
              "multipolygon",
              "geometrycollection",
              "geomcollection" ->
              BINARY;
          case "json" -> JSON;
          default -> null;
        });
  }
}
