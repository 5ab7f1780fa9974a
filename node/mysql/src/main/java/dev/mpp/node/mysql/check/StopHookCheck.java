package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Warns if stopping a server's systemd unit would not run MPP's stop hook, or if the hook could not
 * log in. It applies only if the node itself runs under systemd, and sees only the units of the
 * node's host. One instance per server, confined to one thread.
 */
final class StopHookCheck implements Check {
  /** The MySQL account of the stop hook. Only root on the server's host can log in to it. */
  static final String ACCOUNT = "mpp_stop";

  private static final CheckId STOP_HOOK = new CheckId("STOP_HOOK");
  private static final long UNIT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Pattern SERVER_COMMAND =
      Pattern.compile("(?m)^ExecStart=.*\\b(mysqld|mariadbd)\\b");
  private static final Pattern HOOK_COMMAND = Pattern.compile("(?m)^ExecStop=.*/mpp-stop-hook\\b");
  private static final Pattern UNIT_NAME = Pattern.compile("(?m)^Id=(.*)");

  private List<String> unitsWithoutHook = List.of();
  private long unitsReadAtNanos;
  private boolean hasReadUnits;

  @Override
  public CheckId id() {
    return STOP_HOOK;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (System.getenv("NOTIFY_SOCKET") == null) {
      return;
    }
    ServerInspector.Inspection inspection = context.requireInspection();
    if (!hasReadUnits
        || inspection.repeatLogins()
        || inspection.nowNanos() - unitsReadAtNanos >= UNIT_INTERVAL_NANOS) {
      boolean isLocal = !LocalHost.findLocalAddresses(context.address().host()).isEmpty();
      unitsWithoutHook = isLocal ? findUnitsWithoutHook(showUnits()) : List.of();
      unitsReadAtNanos = inspection.nowNanos();
      hasReadUnits = true;
    }
    for (String unit : unitsWithoutHook) {
      context.add(
          Finding.warning(
              STOP_HOOK,
              "%s lacks MPP's drop-in, so a reboot is handled as a crash and can lose acknowledged commits"
                  .formatted(unit),
              "run mpp config install on the server's host"));
    }
    if (!context.isMariaDb() && !hasUsableAccount(context)) {
      context.add(
          Finding.warning(
              STOP_HOOK,
              "the account %s@localhost is missing or locked, so the stop hook has to kill the server if the node is down"
                  .formatted(ACCOUNT),
              CheckContext.PREPARE_REMEDY));
    }
  }

  private static boolean hasUsableAccount(CheckContext context) throws SQLException {
    return StoredProcedures.call(
            context.connection(), "CALL mpp.describe_accounts('" + ACCOUNT + "')")
        .getFirst()
        .stream()
        .anyMatch(
            row -> Rows.text(row, "plugin").equals("auth_socket") && !Rows.isOn(row, "locked"));
  }

  /**
   * Returns the running database units that do not run the hook.
   *
   * @param units the output of {@code systemctl show}, with a blank line between units
   */
  static List<String> findUnitsWithoutHook(String units) {
    return Stream.of(units.split("\n\n", -1))
        .filter(unit -> unit.contains("ActiveState=active"))
        .filter(unit -> SERVER_COMMAND.matcher(unit).find() && !HOOK_COMMAND.matcher(unit).find())
        .map(UNIT_NAME::matcher)
        .filter(Matcher::find)
        .map(name -> PlainText.sanitizeLine(name.group(1), 100))
        .toList();
  }

  /** Returns the properties of all services, or an empty string if systemd does not answer. */
  private static String showUnits() {
    try {
      Process process =
          new ProcessBuilder(
                  "systemctl", "show", "--property=Id,ActiveState,ExecStart,ExecStop", "*.service")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      process.getOutputStream().close();
      var _ =
          process
              .onExit()
              .orTimeout(3, TimeUnit.SECONDS)
              .exceptionally(_ -> process.destroyForcibly());
      try (InputStream output = process.getInputStream()) {
        String units = new String(output.readAllBytes(), StandardCharsets.UTF_8);
        return process.onExit().join().exitValue() == 0 ? units : "";
      }
    } catch (IOException e) {
      return "";
    }
  }
}
