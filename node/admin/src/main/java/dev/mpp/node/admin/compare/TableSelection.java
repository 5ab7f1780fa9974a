package dev.mpp.node.admin.compare;

import dev.mpp.node.admin.table.TableName;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects tables by patterns of the form {@code SCHEMA} or {@code SCHEMA.TABLE}, in which {@code *}
 * stands for any text. Patterns are case-sensitive. A table also matches as messages quote it.
 *
 * @param included empty for all tables
 */
public record TableSelection(List<String> included, List<String> excluded) {
  boolean contains(TableName table) {
    return (included.isEmpty() || included.stream().anyMatch(pattern -> matches(pattern, table)))
        && excluded.stream().noneMatch(pattern -> matches(pattern, table));
  }

  /** Returns the patterns of {@link #included} that match none of the tables. */
  List<String> findUnmatched(Collection<TableName> tables) {
    return included.stream()
        .filter(pattern -> tables.stream().noneMatch(table -> matches(pattern, table)))
        .toList();
  }

  private static boolean matches(String pattern, TableName table) {
    String regex =
        Stream.of(pattern.split("\\*+", -1)).map(Pattern::quote).collect(Collectors.joining(".*"));
    return Stream.of(table.schema(), table.schema() + "." + table.name(), table.sql())
        .anyMatch(Pattern.compile(regex, Pattern.DOTALL).asMatchPredicate());
  }
}
