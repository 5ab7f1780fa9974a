package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerSettings.Setting;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.SQLException;
import java.util.List;

/** Compares a server's variables with the requirements in {@link ServerSettings}. */
final class SettingCheck implements Check {
  private static final CheckId READ_ONLY_AT_BOOT = new CheckId("READ_ONLY_AT_BOOT");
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
    context.add(checkReadOnlyAtBoot(context, settings));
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
        ? Finding.warning(
            check,
            "the server started without %s, which is normal until its first restart after the adoption"
                .formatted(optionLine),
            "mpp config install on the server's host adds the line to my.cnf if it is missing; no restart is needed")
        : Finding.error(check, problem, "set " + optionLine + " in my.cnf");
  }

  /**
   * Determines whether the server starts read-only. MPP changes the flags at runtime, so their
   * origin matters more than their value. Clearing {@code read_only} also clears {@code
   * super_read_only}, so both origins are considered.
   */
  private static Finding checkReadOnlyAtBoot(CheckContext context, ServerSettings settings)
      throws SQLException {
    String variable = context.dialect().readOnlyVariable();
    String origin = settings.origin(variable);
    List<String> persistedOff =
        settings.unsafePersistedVariables().stream()
            .filter(name -> name.endsWith("read_only"))
            .toList();
    if (!persistedOff.isEmpty()) {
      return new Finding(
          settings.isManaged() ? Severity.ERROR : Severity.WARNING,
          READ_ONLY_AT_BOOT,
          "SET PERSIST disabled a read-only flag and overrides "
              + variable
              + " in my.cnf: a crash could cause split brain",
          "RESET PERSIST " + persistedOff.getFirst());
    } else if (origin.equals("SQL")) {
      return Finding.notChecked(
          READ_ONLY_AT_BOOT,
          variable + " was set at runtime (normally by MPP), so the startup value is unknown",
          "make sure that my.cnf has " + variable + "=1");
    } else if (settings.readOnlyFlag() == ReadOnlyFlag.ON
        && (context.isMariaDb() || settings.value("super_read_only").equals("ON"))) {
      return Finding.passed(READ_ONLY_AT_BOOT, variable + " has been ON since the server started");
    } else if (settings.origin("read_only").equals("SQL") && !origin.equals("COMPILED")) {
      return Finding.passed(
          READ_ONLY_AT_BOOT,
          variable + " is set in my.cnf; the server was made writable later (normally by MPP)");
    }
    return settings.isManaged()
        ? reportStartupOption(
            context,
            READ_ONLY_AT_BOOT,
            "the server booted writable: a crash could cause split brain",
            variable + "=1")
        : Finding.warning(
            READ_ONLY_AT_BOOT,
            "the server boots writable, which is correct until MPP manages it; after"
                + " that, a crash could cause split brain",
            "set "
                + variable
                + "=1 in my.cnf once MPP has adopted the primary (not in observe mode)");
  }
}
