package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** Reports schemas that are excluded from the binary log. */
final class BinlogFilterCheck implements Check {
  @Override
  public CheckId id() {
    return CheckId.BINLOG_FILTER;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Map<String, String> log =
        context
            .dialect()
            .readBinlogStatus(
                context.connection(),
                StoredProcedures.listCallable(context.connection()).contains("show_status"));
    List<String> includedSchemas = splitNames(Rows.text(log, "Binlog_Do_DB"));
    List<String> ignoredSchemas = splitNames(Rows.text(log, "Binlog_Ignore_DB"));
    if ((!includedSchemas.isEmpty() && !includedSchemas.contains("mpp"))
        || ignoredSchemas.contains("mpp")) {
      context.add(
          Finding.error(
              CheckId.BINLOG_FILTER,
              "binlog_do_db or binlog_ignore_db excludes the mpp schema, so the server"
                  + " cannot be promoted",
              "remove the filters from my.cnf"));
    } else if (includedSchemas.isEmpty() && ignoredSchemas.isEmpty()) {
      context.add(Finding.passed(CheckId.BINLOG_FILTER, "none"));
    } else {
      context.add(
          Finding.error(
              CheckId.BINLOG_FILTER,
              ("the binary log excludes schemas (binlog_do_db %s, binlog_ignore_db %s): they"
                      + " are not replicated, so no replica can be in sync")
                  .formatted(includedSchemas, ignoredSchemas),
              "remove the filters from my.cnf"));
    }
  }

  private static List<String> splitNames(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split(",", -1));
  }
}
