package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.readiness.ChannelOptions;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.PasswordSource;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.ConnectionControl;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Checks whether the other servers could open a new replication connection to this server. A
 * running connection proves nothing, because it survives changes of passwords and TLS requirements.
 *
 * <p>The account that each replica would use is checked against that replica's channel options, and
 * its password hash against the configured password. MPP also logs in if its own address maps to
 * the same account. One instance per server, confined to one thread.
 */
final class ReplicationLoginCheck implements Check {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** Refused logins can lock an account, so an unchanged login is repeated rarely. */
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final int ER_ACCESS_DENIED_ERROR = 1045;

  private static final String INACTIVE_PLUGIN_QUERY =
      "SELECT 1 FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM information_schema.PLUGINS"
          + " WHERE PLUGIN_NAME = ? AND PLUGIN_STATUS = 'ACTIVE')";

  private record Attempt(Optional<ServerCallException> refusal, long atNanos) {}

  /** Test logins, keyed by everything that their outcome is known to depend on. */
  private final Map<List<Object>, Attempt> attempts = new HashMap<>();

  private final FailedLoginBackoff failedLogins = new FailedLoginBackoff(Duration.ofMinutes(1));
  private Optional<ServerCallException> lastFailure = Optional.empty();

  @Override
  public CheckId id() {
    return CheckId.REPLICATION;
  }

  @Override
  public void run(CheckContext context, Requirements requirements)
      throws SQLException, IOException {
    ServerInspector.Inspection inspection = context.requireInspection();
    ServerInspector.Expectations expected = inspection.expected();
    long nowNanos = inspection.nowNanos();
    if (inspection.repeatLogins()) {
      attempts.values().removeIf(attempt -> attempt.refusal().isEmpty());
    }
    attempts.values().removeIf(attempt -> nowNanos - attempt.atNanos() > RETRY_NANOS);
    Set<Finding> findings = new LinkedHashSet<>();
    for (var replica : expected.replicas().entrySet()) {
      ReplicaCheck check =
          new ReplicaCheck(context.session(), expected, replica.getValue(), nowNanos);
      check.checkTransport().ifPresent(findings::add);
      check.checkAccount(replica.getKey().host()).ifPresent(findings::add);
    }
    findings.forEach(context::add);
  }

  /** Returns a finding that a replication login would fail. Never empty. */
  private static Optional<Finding> blocked(String reason, String remedy) {
    return Optional.of(
        Finding.error(
            CheckId.REPLICATION,
            "a new replication connection to this server would fail: " + reason,
            remedy));
  }

  /** Returns a finding that the replication login could not be fully tested. Never empty. */
  private static Optional<Finding> unchecked(String reason) {
    return unchecked(reason, "to test it, log in from the other database hosts");
  }

  private static Optional<Finding> unchecked(String reason, String remedy) {
    return Optional.of(
        Finding.notChecked(
            CheckId.REPLICATION,
            "the replication login cannot be fully tested from MPP's host: " + reason,
            remedy));
  }

  /** The checks for one replica's channel options. */
  private final class ReplicaCheck {
    private final ServerSession source;
    private final ServerInspector.Expectations expected;
    private final ChannelOptions channel;
    private final long nowNanos;
    private final boolean encrypted;
    private final List<Map<String, String>> accounts;

    ReplicaCheck(
        ServerSession source,
        ServerInspector.Expectations expected,
        ChannelOptions channel,
        long nowNanos)
        throws SQLException, IOException {
      this.source = source;
      this.expected = expected;
      this.channel = channel;
      this.nowNanos = nowNanos;
      this.encrypted = channel.tls() && source.offersTls();
      this.accounts =
          Rows.queryRows(source.connection(), "CALL mpp.describe_accounts(?)", channel.user());
    }

    private String enableTlsRemedy() {
      return expected.replication().isPresent()
          ? "set replication-account.tls: true in mpp.yml"
          : "set "
              + source.dialect().choose("MASTER_SSL", "SOURCE_SSL")
              + "=1 on every server's channel";
    }

    Optional<Finding> checkTransport() throws SQLException {
      boolean verifies = channel.verification() != ChannelOptions.Verification.NONE;
      // A MariaDB replica that verifies nothing falls back to an unencrypted connection.
      if (channel.tls() && !encrypted && (verifies || !source.isMariaDb())) {
        return blocked(
            "the channel requires TLS, which this server does not offer",
            "configure ssl_cert and ssl_key on this server");
      }
      if (!encrypted && Rows.isGlobalOn(source.connection(), "require_secure_transport")) {
        return blocked(
            "require_secure_transport is ON, and the channel does not use TLS", enableTlsRemedy());
      }
      return verifies ? checkServerCertificate() : Optional.empty();
    }

    /** Only a path from mpp.yml is opened, never one that a server or another site reported. */
    private Optional<Finding> checkServerCertificate() {
      Optional<Path> caFile =
          expected
              .replication()
              .map(account -> Path.of(account.certificates().caFile()))
              .filter(path -> path.isAbsolute() && Files.isReadable(path));
      if (caFile.isEmpty()) {
        return unchecked(
            "MPP has no copy of the CA file " + channel.caFile(),
            "set replication-account.tls-ca in mpp.yml, and copy that file to the same path on MPP's hosts");
      }
      var mode =
          channel.verifyIdentity()
              ? ServerOptions.TlsMode.VERIFY_IDENTITY
              : ServerOptions.TlsMode.VERIFY_CA;
      ConnectionSecurity verifying =
          new ConnectionSecurity(mode, Optional.empty(), false, caFile, KnownServers.NONE);
      return tryLogin(expected.manager().withEncryption(verifying))
          .filter(failure -> failure.failure() == PollFailure.TLS)
          .flatMap(
              failure ->
                  blocked(
                      failure.getMessage(),
                      "give this server a certificate for its address, signed by " + caFile.get()));
    }

    /**
     * Returns a finding if the replication account for this host is unusable or cannot be verified,
     * otherwise empty.
     */
    Optional<Finding> checkAccount(String replicaHost) throws SQLException {
      Map<String, String> account = findAccount(replicaHost).orElse(null);
      if (account == null) {
        // Behind NAT, or with host names, mpp.yml does not tell where the replicas connect from.
        boolean accountsUseTheseAddresses =
            HostName.isLiteral(replicaHost)
                && expected.requirements().servers().stream()
                    .anyMatch(server -> findAccount(server.host()).isPresent());
        String reason = "user %s has no account for %s".formatted(channel.user(), replicaHost);
        return accounts.isEmpty() || accountsUseTheseAddresses
            ? blocked(
                reason,
                expected.replication().isPresent()
                    ? "mpp mysql prepare --all"
                    : "create the account, with REPLICATION SLAVE")
            : unchecked(reason);
      }
      String name = SqlQuoting.account(channel.user(), Rows.text(account, "host"));
      String tlsRequirement = Rows.text(account, "ssl_type");
      long lifetimeSeconds = TimeUnit.DAYS.toSeconds(Rows.number(account, "lifetime_days"));
      String plugin = Rows.text(account, "plugin");
      // An account without a digest may be able to use another plugin.
      if (!plugin.isEmpty()
          && !Rows.text(account, "digest").isEmpty()
          && Rows.exists(source.connection(), INACTIVE_PLUGIN_QUERY, plugin)) {
        return blocked(
            "%s uses the authentication plugin %s, which is not loaded".formatted(name, plugin),
            "load the plugin on this server, or select another one with ALTER USER " + name);
      }
      if (Rows.isOn(account, "locked")) {
        return blocked(name + " is locked", "ALTER USER " + name + " ACCOUNT UNLOCK");
      }
      if (Rows.isOn(account, "expired")
          || (lifetimeSeconds > 0 && Rows.number(account, "password_age") > lifetimeSeconds)) {
        return blocked(
            "the password of " + name + " has expired",
            "ALTER USER " + name + " IDENTIFIED BY … PASSWORD EXPIRE NEVER");
      }
      if (!Rows.isOn(account, "may_replicate")) {
        return blocked(
            name + " lacks REPLICATION SLAVE", "GRANT REPLICATION SLAVE ON *.* TO " + name);
      }
      if (!tlsRequirement.isEmpty() && !encrypted) {
        return blocked(name + " requires TLS, and the channel does not use it", enableTlsRemedy());
      }
      if (Rows.isOn(account, "needs_certificate") && !channel.hasClientCertificate()) {
        return blocked(
            name + " requires a client certificate, and the channel has none",
            "set replication-account.tls-cert and tls-key in mpp.yml");
      }
      Optional<Credentials> configured =
          expected
              .replication()
              .map(ReplicationAccount::credentials)
              .filter(login -> login.user().equals(channel.user()));
      return configured.isPresent()
          ? checkConfiguredPassword(account, name, configured.get())
          : checkStoredPassword(account, name, replicaHost);
    }

    /** A server on any loopback address connects from 127.0.0.1. */
    private Optional<Map<String, String>> findAccount(String host) {
      return ServerAccounts.findAccountFor(accounts, host.startsWith("127.") ? "127.0.0.1" : host)
          .or(() -> ServerAccounts.findAccountFor(accounts, host));
    }

    /**
     * Checks the configured replication password against the stored hash and, if possible, with a
     * test login.
     *
     * @param account the account's row from the server
     * @param name the quoted account name
     * @return empty if the password works, otherwise a blocking or unchecked finding
     */
    private Optional<Finding> checkConfiguredPassword(
        Map<String, String> account, String name, Credentials login) throws SQLException {
      PasswordSource password = login.password();
      String remedy =
          "put the current password into %s, or restore it with ALTER USER %s"
              .formatted(password.describeOrigin(), name);
      PasswordDigest.Match match = PasswordDigest.compare(account, password.get());
      if (match == PasswordDigest.Match.DIFFERENT
          && password.refreshAfterRejection(password.get())) {
        match = PasswordDigest.compare(account, password.get());
      }
      if (match == PasswordDigest.Match.DIFFERENT) {
        return blocked("the password of " + name + " is not the configured one", remedy);
      }
      String tlsRequirement = Rows.text(account, "ssl_type");
      // Only a login can show that a certificate or a cipher satisfies the account.
      boolean verified =
          match == PasswordDigest.Match.SAME
              && (tlsRequirement.isEmpty() || tlsRequirement.equals("ANY"));
      String ownHost =
          Rows.queryValue(source.connection(), "SELECT SUBSTRING_INDEX(USER(), '@', -1)");
      if (!ServerAccounts.findAccountFor(accounts, ownHost).equals(Optional.of(account))) {
        return verified
            ? Optional.empty()
            : unchecked(
                name
                    + " does not apply to MPP's address, and only a login can verify its "
                    + (match == PasswordDigest.Match.SAME ? "TLS requirements" : "password"));
      }
      if (Rows.isOn(account, "needs_certificate")
          || (!tlsRequirement.isEmpty() && !source.isEncrypted())) {
        return verified
            ? Optional.empty()
            : unchecked("MPP's connection does not meet the TLS requirements of " + name);
      }

      Map<String, String> definition = new HashMap<>(account);
      definition.remove("password_age");
      List<Object> key = List.of(definition, password.get());
      Attempt attempt = attempts.get(key);
      if (attempt == null) {
        Optional<ServerCallException> failure = tryReplicationLogin(login, key.hashCode());
        if (failure.isPresent() && failure.get().failure() != PollFailure.AUTHENTICATION) {
          return unchecked(failure.get().failure().description());
        }
        attempt = new Attempt(failure, nowNanos);
        attempts.put(key, attempt);
      }
      // Without an error number it was MPP's driver that lacked the authentication plugin.
      return attempt
          .refusal()
          .flatMap(
              refusal ->
                  refusal.errorCode() == 0
                      ? unchecked(refusal.getMessage())
                      : blocked(
                          refusal.getMessage(),
                          refusal.errorCode() == ER_ACCESS_DENIED_ERROR
                              ? remedy
                              : "check SHOW CREATE USER " + name + " and this server's error log"));
    }

    /** Returns the last failure instead while a server that delays failed logins needs a pause. */
    private Optional<ServerCallException> tryReplicationLogin(Credentials login, int loginHash)
        throws SQLException {
      if (failedLogins.isRetryDue(loginHash, nowNanos)
          || !ConnectionControl.isActive(source.connection())) {
        lastFailure =
            tryLogin(
                login.withCurrentPasswordOnly().withEncryption(expected.manager().encryption()));
        lastFailure.ifPresentOrElse(
            _ -> failedLogins.recordFailure(loginHash, nowNanos), failedLogins::reset);
      }
      return lastFailure;
    }

    /** MPP cannot read the password that a channel stores, but changing it requires a reconnect. */
    private Optional<Finding> checkStoredPassword(
        Map<String, String> account, String name, String replicaHost) throws SQLException {
      String sql =
          "SELECT MIN(TIME) AS age FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%' AND USER = ? AND (HOST LIKE ? OR HOST LIKE '127.%')";
      long connectionAge =
          Rows.number(
              Rows.queryRow(source.connection(), sql, channel.user(), replicaHost + ":%"), "age");
      boolean hasSinglePassword =
          !Rows.text(account, "digest").isEmpty() && !Rows.text(account, "password_age").isEmpty();
      // Both ages are in whole seconds, and were not read at the same instant. A negative age
      // means that the clock was set back, so the order of the two events is unknown.
      long passwordAge = Rows.number(account, "password_age");
      return hasSinglePassword && passwordAge >= 0 && connectionAge > passwordAge + 2
          ? blocked(
              "the password of " + name + " was changed after the replica connected",
              "store the new password in the channel of every server, including the ACTIVE server, and restart the replica's I/O thread")
          : unchecked("MPP does not know the password of " + name);
    }

    /** Returns the failure, or empty if the login succeeded. */
    private Optional<ServerCallException> tryLogin(Credentials login) {
      try {
        ServerSession.open(source.address(), login, CONNECT_TIMEOUT).session().quit();
        return Optional.empty();
      } catch (IOException e) {
        return Optional.of(ServerCallException.of(Objects.requireNonNullElse(e.getCause(), e)));
      }
    }
  }
}
