package dev.mpp.node.mysql.check;

import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.check.OptionFileLine.Urgency;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the lines that a server's option file appears to lack. Changes nothing. */
public final class OptionFilePlanner {
  private OptionFilePlanner() {}

  /** Returns the missing lines. Works on an unprepared server. */
  public static List<OptionFileLine> readMissingLines(
      ServerSession server, ServerCheck.Requirements requirements) throws IOException {
    return server.query(
        connection -> {
          if (requirements.usage() == ServerCheck.ServerUsage.EXTERNAL_REPLICA) {
            return externalReplicaOptions(connection);
          }
          CheckContext context = new CheckContext(server);
          ServerSettings settings = new ServerSettings(context, requirements);
          return poolMemberOptions(settings, ParallelApplyPlan.of(context, settings), requirements);
        });
  }

  /** Returns the header of the option file section that a server of the flavor reads. */
  public static String sectionOf(boolean mariaDb) {
    return mariaDb ? "[mariadb]" : "[mysqld]";
  }

  /** Returns the lines that make a pool member start read-only and without replication. */
  public static List<String> listLinesOnceManaged(boolean mariaDb, boolean semiSync) {
    return ServerSettings.optionLinesOnceManaged(mariaDb, semiSync);
  }

  /**
   * Returns the line that shortens a managed server's replication timeout, unless it is short
   * enough.
   *
   * @param configured the timeout in the server's own options, or an empty string
   */
  public static Optional<String> findNetTimeoutLine(boolean mariaDb, String configured) {
    return ServerSettings.netTimeoutOptionLine(mariaDb, configured, false);
  }

  static List<OptionFileLine> poolMemberOptions(
      ServerSettings settings,
      ParallelApplyPlan parallelApply,
      ServerCheck.Requirements requirements) {
    List<OptionFileLine> lines = new ArrayList<>();
    for (ServerSettings.Setting setting : settings.missingFromOptionFile()) {
      boolean unusable =
          !setting.isCorrect() && !setting.dynamic() && setting.severity() == Severity.ERROR;
      lines.add(
          new OptionFileLine(
              unusable ? Urgency.RESTART_REQUIRED : Urgency.BEFORE_NEXT_RESTART,
              setting.optionLine(),
              setting.consequence()));
    }
    for (String line : parallelApply.optionLines()) {
      if (lines.stream().noneMatch(existing -> existing.text().equals(line))) {
        lines.add(
            new OptionFileLine(
                Urgency.BEFORE_NEXT_RESTART,
                line,
                "a standby can fall behind under load, which delays a failover"));
      }
    }
    settings
        .optionLinesOnceManaged(requirements.semiSync())
        .forEach(line -> lines.add(new OptionFileLine(Urgency.ONCE_MANAGED, line, "")));
    settings
        .netTimeoutOptionLine()
        .ifPresent(line -> lines.add(new OptionFileLine(Urgency.ONCE_MANAGED, line, "")));
    return lines;
  }

  static List<OptionFileLine> externalReplicaOptions(Connection connection) throws SQLException {
    String line = ExternalReplicaCheck.disableAcksOptionLine(connection);
    return line.isEmpty()
        ? List.of()
        : List.of(
            new OptionFileLine(
                Urgency.BEFORE_NEXT_RESTART,
                line,
                "the replica sends semi-sync ACKs after a restart until MPP disables them"));
  }
}
