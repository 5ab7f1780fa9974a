package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerSettings.Setting;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import java.sql.SQLException;
import java.util.Set;

/**
 * Reports durability and binary log settings that are wrong now, or would be after a restart, and a
 * managed server that would not start read-only.
 */
final class DurabilityCheck implements Check {
  /** Excludes the settings that MPP changes with the role, and those that every poll checks. */
  private static final Set<String> READINESS_SETTINGS =
      Set.of(
          "sync_binlog",
          "innodb_flush_log_at_trx_commit",
          "binlog_format",
          "binlog_error_action",
          "gtid_strict_mode",
          "relay_log_recovery",
          "log_slave_updates",
          "log_replica_updates");

  /**
   * Only the persisted values of these settings count. Every poll checks the scheduler, and {@code
   * skip_replica_start} is off until the first restart after the adoption.
   */
  private static final Set<String> STARTUP_SETTINGS =
      Set.of("event_scheduler", "skip_replica_start");

  @Override
  public CheckId id() {
    return CheckId.SETTINGS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    ServerSettings settings = new ServerSettings(context, requirements);
    if (settings.isManaged()) {
      FragmentState fragment = context.requireInspection().expected().fragment();
      context.add(ReadOnlyStartRule.evaluate(context, settings, fragment));
      settings.all().stream()
          .filter(s -> STARTUP_SETTINGS.contains(s.name()) && settings.isOverriddenByPersist(s))
          .forEach(setting -> context.add(describePersisted(setting)));
    }
    // MPP raises MariaDB's 1 to 3 when it enables semi-sync, so a 1 was set afterwards.
    boolean mariaDbSource =
        context.isMariaDb()
            && settings.isManaged()
            && settings.readOnlyFlag() == ReadOnlyFlag.OFF
            && settings.value("rpl_semi_sync_master_enabled").equals("ON");
    for (Setting setting : settings.all()) {
      boolean required =
          setting.severity() == Severity.ERROR
              || (mariaDbSource
                  && requirements.rpoZero()
                  && setting.optionLine().equals(ServerSettings.MARIADB_FLUSH_OPTION));
      if (!required || !READINESS_SETTINGS.contains(setting.name()) || setting.value().isEmpty()) {
        continue;
      }
      CheckId name = new CheckId(setting.name());
      if (!setting.isCorrect()) {
        // A setting that needs a restart must not block the switchover that allows the restart.
        boolean fixedAfterSwitchover =
            !setting.dynamic() && settings.readOnlyFlag() == ReadOnlyFlag.OFF;
        context.add(
            new Finding(
                fixedAfterSwitchover ? Severity.NOTICE : Severity.ERROR,
                name,
                "%s is %s: %s".formatted(setting.name(), setting.value(), setting.consequence()),
                setting.dynamic()
                    ? setting.setGlobalSql()
                    : "set "
                        + setting.optionLine()
                        + " in the option file, and restart the server"));
      } else if (settings.isOverriddenByPersist(setting)) {
        context.add(describePersisted(setting));
      }
    }
  }

  private static Finding describePersisted(Setting setting) {
    return Finding.error(
        new CheckId(setting.name()),
        "SET PERSIST changes %s at the next restart: %s"
            .formatted(setting.name(), setting.consequence()),
        "RESET PERSIST " + setting.name());
  }
}
