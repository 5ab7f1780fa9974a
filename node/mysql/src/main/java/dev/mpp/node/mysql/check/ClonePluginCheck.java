package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.statements.Dialect;
import java.sql.SQLException;

/** Checks that a MySQL server can take part in a reseed. */
final class ClonePluginCheck implements Check {
  private static final CheckId CLONE = new CheckId("CLONE");

  @Override
  public CheckId id() {
    return CLONE;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (context.isMariaDb()) {
      return;
    }
    if (Dialect.hasClonePlugin(context.connection())) {
      context.add(Finding.passed(CLONE, "the clone plugin is loaded"));
    } else {
      context.add(
          Finding.warning(
                  CLONE,
                  "the clone plugin is not loaded: mpp rejoin --reseed cannot use this server"
                      + " as recipient or donor",
                  "run mpp mysql prepare to load it")
              .withFix(Fix.PREPARE));
    }
  }
}
