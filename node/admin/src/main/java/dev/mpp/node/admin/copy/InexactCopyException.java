package dev.mpp.node.admin.copy;

import dev.mpp.node.admin.table.TableName;
import java.io.IOException;
import java.util.Collection;
import java.util.stream.Collectors;

/** A logical copy has ended with other values than its donor has, and probably would again. */
final class InexactCopyException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_LISTED_TABLES = 20;

  /**
   * @param mayHaveChanged whether the snapshot covers none of the tables
   */
  InexactCopyException(Collection<TableName> tables, boolean mayHaveChanged) {
    super(
        "the copy differs from the donor in "
            + tables.stream()
                .limit(MAX_LISTED_TABLES)
                .map(TableName::toString)
                .collect(Collectors.joining(", "))
            + (tables.size() > MAX_LISTED_TABLES
                ? " and %d more tables".formatted(tables.size() - MAX_LISTED_TABLES)
                : "")
            + (mayHaveChanged
                ? ", perhaps because non-transactional tables changed during the copy"
                : ""));
  }
}
