package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerSettings.Setting;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.SQLException;

/** Compares a server's variables with the requirements in {@link ServerSettings}. */
final class SettingCheck implements Check {
  private static final CheckId THREAD_POOL = new CheckId("THREAD_POOL");

  @Override
  public CheckId id() {
    return CheckId.SETTINGS;
  }

  @Override
  public boolean isEssential() {
    return true;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    ServerSettings settings = new ServerSettings(context, requirements);
    for (Setting setting : settings.all()) {
      checkSetting(context, settings, setting);
    }
    context.add(ReadOnlyStartRule.evaluate(context, settings, FragmentState.UNKNOWN));
    BinlogRetention.findWarnings(settings).forEach(context::add);
    if (requirements.semiSync()
        && settings.value("thread_handling").equals("pool-of-threads")
        && !settings.value("thread_pool_stall_limit").equals("10")) {
      context.add(
          Finding.warning(
              THREAD_POOL,
              "commits waiting for an unreachable standby occupy the thread pool and block"
                  + " MPP's sessions for many seconds",
              "thread_pool_stall_limit=10, or thread_handling=one-thread-per-connection"));
    }
  }

  private static void checkSetting(CheckContext context, ServerSettings settings, Setting setting)
      throws SQLException {
    CheckId check = new CheckId(setting.name());
    if (!settings.isManaged() && settings.isDeferredUntilManaged(setting) && !setting.isCorrect()) {
      context.add(
          Finding.notChecked(
              check,
              "is "
                  + setting.value()
                  + ", which is correct until MPP manages the server, because replication must"
                  + " start automatically after a restart",
              "set "
                  + setting.optionLine()
                  + " in my.cnf once MPP has adopted the primary (not in observe mode)"));
    } else if (setting.severity() == Severity.PASSED) {
      context.add(
          Finding.passed(check, "is " + setting.value() + "; this service does not need it"));
    } else if (settings.isOverriddenByPersist(setting)) {
      context.add(
          new Finding(
              setting.severity(),
              check,
              "is %s after every restart because of SET PERSIST: %s"
                  .formatted(settings.persistedValue(setting.name()), setting.consequence()),
              "RESET PERSIST %s (or run mpp mysql prepare --all), and set %s in my.cnf"
                  .formatted(setting.name(), setting.optionLine())));
    } else if (!setting.isCorrect() && settings.isDeferredUntilManaged(setting)) {
      context.add(
          reportStartupOption(
              context,
              check,
              "is %s: %s".formatted(setting.displayValue(), setting.consequence()),
              setting.optionLine()));
    } else if (!setting.isCorrect()) {
      boolean pluginMissing =
          setting.value().isEmpty() && setting.name().startsWith("rpl_semi_sync");
      String remedy =
          pluginMissing
              ? "run mpp mysql prepare --all to load the plugin (no restart required)"
              : (setting.dynamic() ? setting.setGlobalSql() + ", and " : "")
                  + setting.optionLine()
                  + " in my.cnf";
      context.add(
          new Finding(
                  setting.severity(),
                  check,
                  "is %s: %s".formatted(setting.displayValue(), setting.consequence()),
                  remedy)
              .withFix(pluginMissing ? Fix.PREPARE : Fix.OTHER));
    } else if (settings.wasSetAtRuntime(setting)) {
      context.add(
          Finding.notChecked(
              check,
              "was set to " + setting.value() + " at runtime; MPP cannot see the startup value",
              "make sure that my.cnf has %s, unless that is the server's default"
                  .formatted(setting.optionLine())));
    } else {
      context.add(Finding.passed(check, "is " + setting.value()));
    }
  }

  /**
   * Reports that a managed server started without an option that is added after the adoption. The
   * adoption needs no restart, so the option file may be correct by now. The finding is therefore
   * an error only if the server is known to have started under MPP's management.
   */
  static Finding reportStartupOption(
      CheckContext context, CheckId check, String problem, String optionLine) throws SQLException {
    return StoredProcedures.hasRunSinceLastPromotion(context.connection(), context.isMariaDb())
        ? Finding.notChecked(
            check,
            "the server started without %s, which is normal until its first restart after the adoption"
                .formatted(optionLine),
            "mpp config install on the server's host adds the line to my.cnf if it is missing; no restart is needed")
        : Finding.error(check, problem, "set " + optionLine + " in my.cnf");
  }
}
