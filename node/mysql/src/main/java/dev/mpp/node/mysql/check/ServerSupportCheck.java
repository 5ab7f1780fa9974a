package dev.mpp.node.mysql.check;

import dev.mpp.core.model.ServerVersion;
import dev.mpp.core.readiness.ReadinessFinding;
import dev.mpp.node.mysql.sql.BinlogEngineCheck;
import dev.mpp.node.mysql.sql.CheckFinding;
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
 * readiness checks share these findings (ADR 57).
 */
final class ServerSupportCheck {
  private ServerSupportCheck() {}

  /** Returns the finding about the server's series, followed by any unsupported settings. */
  static List<CheckFinding> run(Connection connection, ServerCheck.Requirements requirements)
      throws SQLException {
    Map<String, String> row =
        Rows.queryRow(connection, "SELECT @@version AS version, @@global.read_only AS read_only");
    ServerVersion version = ServerVersion.parse(Rows.text(row, "version"));
    List<CheckFinding> findings = new ArrayList<>();
    findings.add(checkSeries(version, requirements.allowedUntestedSeries()));
    // Older series lack the variable, and a failed query in every inspection would fill audit logs.
    if (version.mariaDb() && version.major() >= 12) {
      BinlogEngineCheck.findProblem(connection).ifPresent(findings::add);
    }
    if (Rows.text(row, "read_only").equalsIgnoreCase(ReadOnlyFlag.BLOCKS_ADMINISTRATORS)) {
      findings.add(
          CheckFinding.of(
              "ERROR READ_ONLY_MODE | read_only=%s also blocks the writes with which MPP prepares a promotion"
                  + " | run SET GLOBAL read_only = ON, and use that value in my.cnf",
              ReadOnlyFlag.BLOCKS_ADMINISTRATORS));
    }
    return findings;
  }

  /** Returns the errors of {@link #run} as blocking readiness findings. */
  static List<ReadinessFinding> findBlockers(
      Connection connection, ServerCheck.Requirements requirements) throws SQLException {
    return run(connection, requirements).stream()
        .filter(finding -> finding.level() == CheckFinding.Level.ERROR)
        .map(
            finding ->
                ReadinessFinding.blocking(finding.check(), finding.description(), finding.remedy()))
        .toList();
  }

  private static CheckFinding checkSeries(ServerVersion version, List<String> allowed) {
    String name = ReadinessFinding.SERVER_SERIES;
    if (!version.isUntestedSeries()) {
      return CheckFinding.of("OK %s | %s is supported", name, version.describeSeries());
    }
    if (allowed.contains(version.series())) {
      return CheckFinding.of(
          "OK %s | %s is untested, but allow-untested-series accepts it",
          name, version.describeSeries());
    }
    return CheckFinding.of(
        "ERROR %s | %s is newer than every series that this version of MPP was tested with"
            + " | test its binaries with mpp compatibility, then add allow-untested-series: [%s] to the service in mpp.yml"
            + " (docs/how-to/untested-versions.md)",
        name, version.describeSeries(), version.series());
  }
}
