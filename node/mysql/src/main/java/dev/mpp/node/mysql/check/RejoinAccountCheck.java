package dev.mpp.node.mysql.check;

import static dev.mpp.core.check.CheckId.REJOIN_ACCOUNT;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerCheck.RejoinLogin;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.ConnectionControl;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Warns if the account of automatic rejoin would not work, for example after a restore has brought
 * the accounts of another site's server. A node tests both logins with a guarded procedure, and an
 * administrator's session compares the accounts of all sites. One instance per server, confined to
 * one thread.
 */
final class RejoinAccountCheck implements Check {
  private static final long LOGIN_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final String CONSEQUENCE = "so a rejoin after a failover would need an operator";

  /** Restoring a dump drops the procedures, and with them the grants. */
  private static final String LIMITED_ACCOUNTS_QUERY =
      """
      SELECT EXISTS (SELECT 1 FROM mysql.procs_priv AS p
        WHERE p.User = u.User AND p.Host = u.Host AND p.Db = 'mpp') AS has_grant
      FROM mysql.user AS u WHERE User = ? AND Super_priv = 'N'\
      """;

  private Optional<Long> passedAtNanos = Optional.empty();

  private final FailedLoginBackoff failedLogins = new FailedLoginBackoff(Duration.ofMinutes(1));

  @Override
  public CheckId id() {
    return REJOIN_ACCOUNT;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    RejoinLogin rejoin = requirements.rejoinAccount().orElse(null);
    if (rejoin == null) {
      return;
    }
    String user = rejoin.account().user();
    if (context.inspection().isPresent()) {
      testLogin(context, rejoin.account(), context.requireInspection());
    } else if (new ServerAccounts(context, user).canListAccounts()) {
      context.add(
          new RejoinAccountPlanner(context.session(), rejoin)
                  .plan(List.of(), false, false)
                  .isEmpty()
              ? Finding.passed(REJOIN_ACCOUNT, user + " can write only from the server's own site")
              : Finding.warning(
                  REJOIN_ACCOUNT,
                  "the accounts of %s for automatic rejoin are missing, or have the wrong password or privileges"
                      .formatted(user),
                  CheckContext.PREPARE_REMEDY));
    }
  }

  private void testLogin(
      CheckContext context, Credentials account, ServerInspector.Inspection inspection)
      throws SQLException {
    if (!inspection.repeatLogins()
        && passedAtNanos
            .filter(at -> inspection.nowNanos() - at < LOGIN_INTERVAL_NANOS)
            .isPresent()) {
      return;
    }
    passedAtNanos = Optional.empty();
    boolean isCostly =
        ConnectionControl.isActive(context.connection())
            || context.dialect().hasAccountLockout(context.connection());
    int loginHash = isCostly ? hashLogin(context, account) : 0;
    if (isCostly && !failedLogins.isRetryDue(loginHash, inspection.nowNanos())) {
      context.add(loginWarning(account));
      return;
    }
    try {
      Optional<Finding> problem = findProblem(context, account);
      failedLogins.reset();
      problem.ifPresentOrElse(
          context::add, () -> passedAtNanos = Optional.of(inspection.nowNanos()));
    } catch (IOException e) {
      // The polls report an unreachable server.
      if (ServerSession.isRejectedByServer(e) || (isCostly && failedLogins.hasFailures())) {
        failedLogins.recordFailure(loginHash, inspection.nowNanos());
        context.add(loginWarning(account));
      }
    }
  }

  private static Optional<Finding> findProblem(CheckContext context, Credentials account)
      throws IOException {
    Credentials remote = account.forRemoteRejoin();
    List<Map<String, String>> limited;
    try (ServerSession session = open(context, account)) {
      Privileges granted = session.query(connection -> Privileges.readGranted(connection, ""));
      if (!granted.missing(RejoinAccountPlanner.FULL_PRIVILEGES).isEmpty()) {
        return Optional.of(warning(account.user() + " lacks privileges from this site's node"));
      }
      if (!canCall(session, "CALL mpp.show_status('log')", "CALL mpp.show_status('dead man')")) {
        return Optional.of(refusalWarning(account));
      }
      limited = session.query(c -> Rows.queryRows(c, LIMITED_ACCOUNTS_QUERY, remote.user()));
    }
    if (limited.isEmpty() || !limited.stream().allMatch(row -> Rows.isOn(row, "has_grant"))) {
      return Optional.of(warning(remote.user() + " lacks privileges from another site's node"));
    }
    try (ServerSession session = open(context, remote)) {
      // Neither call uses up a GTID.
      return canCall(session, "CALL mpp.skip_gtids(0, 0)", "CALL mpp.reserve_gtids('', 1, 0)")
          ? Optional.empty()
          : Optional.of(refusalWarning(remote));
    }
  }

  private static ServerSession open(CheckContext context, Credentials account) throws IOException {
    return ServerSession.open(context.address(), account, RejoinAccountPlanner.LOGIN_TIMEOUT);
  }

  /** The procedures check their caller themselves, so privileges alone prove nothing. */
  private static boolean canCall(ServerSession session, String onMariaDb, String onMySql)
      throws IOException {
    String call = session.dialect().choose(onMariaDb, onMySql);
    return session.query(
        connection ->
            ServerError.DENIED.defaultOnError(
                false,
                () -> {
                  Rows.query(connection, call);
                  return true;
                }));
  }

  /** Returns a hash of what decides the login, so that a repair ends the back-off. */
  private static int hashLogin(CheckContext context, Credentials account) throws SQLException {
    List<String> accounts = new ArrayList<>();
    for (String user : List.of(account.user(), RemoteRejoinUser.nameFor(account.user()))) {
      for (var row : Rows.queryRows(context.connection(), "CALL mpp.describe_accounts(?)", user)) {
        Stream.of("host", "digest", "locked", "expired")
            .forEach(column -> accounts.add(Rows.text(row, column)));
      }
    }
    try {
      return Objects.hash(accounts, account.password().get());
    } catch (UncheckedIOException e) {
      return 0; // The login reports the unreadable password.
    }
  }

  private static Finding loginWarning(Credentials account) {
    return warning(
        "%s or %s cannot log in from this site's node"
            .formatted(account.user(), RemoteRejoinUser.nameFor(account.user())));
  }

  private static Finding refusalWarning(Credentials account) {
    return Finding.warning(
        REJOIN_ACCOUNT,
        "MPP's procedures refuse %s, because an account without its privileges also matches this site's node, %s"
            .formatted(account.user(), CONSEQUENCE),
        "%s; if this persists, drop that account, or add skip-name-resolve to my.cnf and restart"
            .formatted(CheckContext.PREPARE_REMEDY));
  }

  private static Finding warning(String problem) {
    return Finding.warning(
        REJOIN_ACCOUNT, problem + ", " + CONSEQUENCE, CheckContext.PREPARE_REMEDY);
  }
}
