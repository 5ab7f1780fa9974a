package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.SQLException;
import java.util.List;

/**
 * Warns about MariaDB procedures whose definer has {@code READ_ONLY ADMIN}. Any account that may
 * call such a procedure can write on a fenced server, and those commits are lost.
 */
final class DefinerCheck implements Check {
  private static final CheckId DEFINERS = new CheckId("DEFINERS");

  @Override
  public CheckId id() {
    return DEFINERS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    List<String> procedures =
        context.isMariaDb() ? listProcedures(context, requirements) : List.of();
    if (!procedures.isEmpty()) {
      context.add(
          Finding.warning(
              DEFINERS,
              "these procedures can write on a fenced server with their definers' privileges: "
                  + PlainText.sanitizeLine(String.join(", ", procedures), 400),
              "ALTER PROCEDURE … SQL SECURITY INVOKER, use a definer without READ ONLY"
                  + " ADMIN, or list the calling accounts in fence.block-accounts"));
    }
  }

  /** Other checks report an outdated schema, and an account that cannot read the grant tables. */
  private static List<String> listProcedures(CheckContext context, Requirements requirements)
      throws SQLException {
    if (context.inspection().isPresent()) {
      return ServerError.UNKNOWN_PROCEDURE.defaultOnError(
          List.of(),
          () -> Rows.queryColumn(context.connection(), "CALL mpp.describe_bypassing_procedures()"));
    }
    return new ServerAccounts(context, requirements.managerUser()).canListAccounts()
        ? Rows.queryColumn(context.connection(), PrepareSql.bypassingProceduresQuery())
        : List.of();
  }
}
