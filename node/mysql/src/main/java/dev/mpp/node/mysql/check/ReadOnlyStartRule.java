package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Decides whether a server's next start is read-only, which assumption A5 requires. The first
 * available evidence counts:
 *
 * <pre>
 * SET PERSIST turns a flag off                   ERROR
 * the fragment is missing                        ERROR
 * the fragment is installed                      passed
 * the last start was read-only                   passed
 * a flag was set at runtime                      NOT_CHECKED
 * a writable start before the last promotion     NOT_CHECKED
 * a writable start after the last promotion      ERROR
 * </pre>
 *
 * <p>A writable start is only a warning until MPP manages the server.
 */
final class ReadOnlyStartRule {
  private static final CheckId READ_ONLY_AT_BOOT = new CheckId("READ_ONLY_AT_BOOT");

  private ReadOnlyStartRule() {}

  static Finding evaluate(CheckContext context, ServerSettings settings, FragmentState fragment)
      throws SQLException {
    Optional<String> persistedOff =
        settings.unsafePersistedVariables().stream()
            .filter(name -> name.endsWith("read_only"))
            .findFirst();
    if (persistedOff.isPresent()) {
      return new Finding(
          settings.isManaged() ? Severity.ERROR : Severity.WARNING,
          READ_ONLY_AT_BOOT,
          "SET PERSIST disabled a read-only flag and overrides %s in my.cnf: a crash could cause split brain"
              .formatted(context.dialect().readOnlyVariable()),
          "RESET PERSIST " + persistedOff.get());
    }
    return switch (fragment) {
      case MISSING ->
          Finding.error(
              READ_ONLY_AT_BOOT,
              "zz-mpp-after-adoption.cnf is not installed, so the server can restart writable after a failover",
              "run mpp config install on the server's host");
      case INSTALLED -> Finding.passed(READ_ONLY_AT_BOOT, "zz-mpp-after-adoption.cnf is installed");
      case UNKNOWN -> evaluateLastStart(context, settings);
    };
  }

  /**
   * MPP changes the flags at runtime, so their origin matters more than their value. Clearing
   * {@code read_only} also clears {@code super_read_only}, but leaves that variable's origin.
   */
  private static Finding evaluateLastStart(CheckContext context, ServerSettings settings)
      throws SQLException {
    String variable = context.dialect().readOnlyVariable();
    String origin = settings.origin(variable);
    if (!origin.equals("SQL")
        && settings.readOnlyFlag() == ReadOnlyFlag.ON
        && (context.isMariaDb() || settings.value("super_read_only").equals("ON"))) {
      return Finding.passed(READ_ONLY_AT_BOOT, variable + " has been ON since the server started");
    }
    boolean clearedAtRuntime =
        settings.origin("read_only").equals("SQL") && !origin.equals("COMPILED");
    if (origin.equals("SQL") || clearedAtRuntime) {
      return Finding.notChecked(
          READ_ONLY_AT_BOOT,
          variable + " was set at runtime (normally by MPP), so the startup value is unknown",
          "make sure that my.cnf has %s=1, which mpp config install on the server's host adds"
              .formatted(variable));
    }
    return settings.isManaged()
        ? SettingCheck.reportStartupOption(
            context,
            READ_ONLY_AT_BOOT,
            "the server booted writable: a crash could cause split brain",
            variable + "=1")
        : Finding.warning(
            READ_ONLY_AT_BOOT,
            "the server boots writable, which is correct until MPP manages it; after"
                + " that, a crash could cause split brain",
            "set %s=1 in my.cnf once MPP has adopted the primary (not in observe mode)"
                .formatted(variable));
  }
}
