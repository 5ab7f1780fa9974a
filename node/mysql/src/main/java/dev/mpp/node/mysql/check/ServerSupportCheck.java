package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.BinlogEngineCheck;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Applies the policy for untested release series, and finds features of those series that MPP
 * cannot work with. {@code mpp init}, {@code mpp mysql check}, {@code mpp mysql prepare} and the
 * readiness checks share these findings.
 *
 * <p>A series that was not accepted is still polled, fenced and promoted, because a refusal would
 * turn an unattended package upgrade into an outage.
 */
final class ServerSupportCheck implements Check {
  private static final CheckId READ_ONLY_MODE = new CheckId("READ_ONLY_MODE");

  @Override
  public CheckId id() {
    return CheckId.SERVER_SERIES;
  }

  @Override
  public boolean isEssential() {
    return true;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    evaluate(context.connection(), requirements).forEach(context::add);
  }

  /** Returns the finding about the server's series, followed by any unsupported settings. */
  private static List<Finding> evaluate(
      Connection connection, ServerCheck.Requirements requirements) throws SQLException {
    Map<String, String> row =
        Rows.queryRow(connection, "SELECT @@version AS version, @@global.read_only AS read_only");
    ServerVersion version = ServerVersion.parse(Rows.text(row, "version"));
    List<Finding> findings = new ArrayList<>();
    findings.add(checkSeries(version, requirements.allowedUntestedSeries()));
    // Older series lack the variable, and a failed query in every inspection would fill audit logs.
    if (version.mariaDb() && version.major() >= 12) {
      BinlogEngineCheck.findProblem(connection).ifPresent(findings::add);
    }
    if (Rows.text(row, "read_only").equalsIgnoreCase(ReadOnlyFlag.BLOCKS_ADMINISTRATORS)) {
      findings.add(
          Finding.error(
              READ_ONLY_MODE,
              "read_only="
                  + ReadOnlyFlag.BLOCKS_ADMINISTRATORS
                  + " also blocks the writes with which MPP prepares a promotion",
              "run SET GLOBAL read_only = ON, and use that value in my.cnf"));
    }
    return findings;
  }

  /** Returns the errors that rule out the server. */
  static List<Finding> findBlockers(Connection connection, ServerCheck.Requirements requirements)
      throws SQLException {
    return evaluate(connection, requirements).stream().filter(Finding::isError).toList();
  }

  private static Finding checkSeries(ServerVersion version, List<String> allowed) {

    if (!version.isUntestedSeries()) {
      return Finding.passed(CheckId.SERVER_SERIES, version.describeSeries() + " is supported");
    }
    if (allowed.contains(version.series())) {
      return Finding.passed(
          CheckId.SERVER_SERIES,
          version.describeSeries() + " is untested, but allow-untested-series accepts it");
    }
    return Finding.error(
        CheckId.SERVER_SERIES,
        version.describeSeries()
            + " is newer than every series that this version of MPP was tested with",
        "test its binaries with mpp compatibility, then add allow-untested-series: ["
            + version.series()
            + "] to the service in mpp.yml (docs/how-to/upgrade.md#test-and-accept-a-newer-server-version)");
  }
}
