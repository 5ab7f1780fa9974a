package dev.mpp.node.admin.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.mpp.node.admin.compare.TableLayout.Part;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Builds conditions that divide a table along an index, using the leading columns whose values can
 * be written as exact literals. A <em>key</em> is a list of such literals.
 */
final class KeyOrder {
  /** No index stores more characters of a value. */
  private static final int MAX_PREFIX_LENGTH = 3072;

  private enum Notation {
    NUMBER,
    /** The server can search an index for a list of members, but not for an inequality. */
    ENUM,
    QUOTED,
    BYTES
  }

  private record KeyColumn(Column column, Part part, Notation notation) {
    String name() {
      return SqlQuoting.identifier(column.name());
    }

    String select() {
      return switch (notation) {
        case NUMBER, ENUM -> "CONCAT(" + name() + " + 0)";
        case QUOTED -> "CONCAT(" + name() + ")";
        case BYTES -> "HEX(LEFT(" + name() + ", " + MAX_PREFIX_LENGTH + "))";
      };
    }

    String toLiteral(String selected) {
      return switch (notation) {
        case NUMBER, ENUM -> new BigDecimal(selected).toPlainString();
        case QUOTED -> SqlQuoting.literal(selected);
        case BYTES -> toStringLiteral(HexFormat.of().parseHex(selected));
      };
    }

    /** Keeps plain text readable, because operators see the keys of differing rows. */
    private String toStringLiteral(byte[] bytes) {
      String charset = column.charset();
      String text = new String(bytes, ISO_8859_1);
      if (charset.matches("utf8.*|latin1|ascii") && text.matches("[\\w @.:/+-]*")) {
        return SqlQuoting.literal(text);
      }
      return (charset.isEmpty() ? "" : "_" + charset.replaceAll("\\W", "") + " ")
          + ("x'" + HexFormat.of().formatHex(bytes) + "'");
    }

    String isBeyond(String literal, boolean isAfter) {
      boolean isGreater = isAfter != part.isDescending();
      if (notation != Notation.ENUM) {
        return name() + (isGreater ? " > " : " < ") + literal;
      }
      int member = Integer.parseInt(literal);
      int maxMember = column.fullType().split("','", -1).length;
      String members =
          (isGreater ? IntStream.rangeClosed(member + 1, maxMember) : IntStream.range(0, member))
              .mapToObj(Integer::toString)
              .collect(Collectors.joining(", "));
      return members.isEmpty() ? "FALSE" : name() + " IN (" + members + ")";
    }
  }

  private final List<KeyColumn> columns = new ArrayList<>();
  private final boolean isComplete;

  /**
   * @param parts of a unique index without NULL; empty if the table has none
   */
  KeyOrder(TableLayout layout, List<Part> parts) {
    for (Part part : parts) {
      Column column = layout.findColumn(part.column()).orElseThrow();
      Optional<Notation> notation = findNotation(column);
      if (notation.isEmpty()) {
        break;
      }
      columns.add(new KeyColumn(column, part, notation.get()));
    }
    isComplete = !columns.isEmpty() && columns.size() == parts.size() && !hasPrefix();
  }

  private static Optional<Notation> findNotation(Column column) {
    if (column.isRowEnd() || column.fullType().startsWith("year(2)")) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        switch (column.type()) {
          case "tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "year" ->
              Notation.NUMBER;
          case "enum" -> Notation.ENUM;
          case "date", "time", "datetime", "timestamp", "uuid", "inet4", "inet6" -> Notation.QUOTED;
          default -> column.type().matches(".*(char|text|binary|blob)") ? Notation.BYTES : null;
        });
  }

  private boolean hasPrefix() {
    return columns.stream().anyMatch(column -> column.part().isPrefix());
  }

  boolean isEmpty() {
    return columns.isEmpty();
  }

  /** Returns whether {@link #isAt} selects the row of a key and no other. */
  boolean isComplete() {
    return isComplete;
  }

  /** Returns the expressions for {@link #readKey}, each with a leading comma. */
  String selectList() {
    return IntStream.range(0, columns.size())
        .mapToObj(i -> ", " + columns.get(i).select() + " AS mpp_key_" + i)
        .collect(Collectors.joining());
  }

  List<String> readKey(Map<String, String> row) {
    return IntStream.range(0, columns.size())
        .mapToObj(i -> columns.get(i).toLiteral(Rows.text(row, "mpp_key_" + i)))
        .toList();
  }

  /**
   * Returns an ORDER BY clause with a leading space. An index on a prefix gets none, because the
   * server would sort the whole table. The order affects only the size of the ranges.
   */
  String orderBy() {
    return hasPrefix()
        ? ""
        : columns.stream()
            .map(column -> column.name() + (column.part().isDescending() ? " DESC" : ""))
            .collect(Collectors.joining(", ", " ORDER BY ", ""));
  }

  String isAt(List<String> key) {
    return IntStream.range(0, columns.size())
        .mapToObj(i -> columns.get(i).name() + " = " + key.get(i))
        .collect(Collectors.joining(" AND "));
  }

  /** Returns a condition for the rows after the key. */
  String isAfter(List<String> key) {
    return compare(key, true);
  }

  /** Returns the opposite of {@link #isAfter}. */
  String isUpTo(List<String> key) {
    return compare(key, false);
  }

  private String compare(List<String> key, boolean isAfter) {
    String condition = isAfter ? "FALSE" : "TRUE";
    for (int i = columns.size() - 1; i >= 0; i--) {
      KeyColumn column = columns.get(i);
      condition =
          "(%s OR %s = %s AND %s)"
              .formatted(
                  column.isBeyond(key.get(i), isAfter), column.name(), key.get(i), condition);
    }
    return condition;
  }
}
