package dev.mpp.cli.mysql;

import dev.mpp.cli.client.Cli;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.config.SecretSource;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.check.PasswordVerification;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.ServiceStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The replication options of a command, and the step that makes a server replicate with them. */
final class ReplicationStarter {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  @Option(
      names = "--replication-user",
      paramLabel = "USER",
      description =
          "Replication account to use if the server (or, after a MySQL CLONE, the"
              + " donor) has none. With replication: managed, the default comes from mpp.yml.")
  private String replicationUser = "";

  @Option(
      names = "--replication-password-file",
      paramLabel = "FILE",
      description = "File with the replication password on the first line.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--no-replication-tls",
      description =
          "Replicate and reseed without TLS, even if the ACTIVE server supports it."
              + " This is the default if mpp.yml has replication-account.tls: false.")
  private boolean noReplicationTls;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "Time to wait for replication to start (default: ${DEFAULT-VALUE}).")
  private int waitSeconds = 90;

  void validate() throws InvalidSelectionException {
    if (!replicationUser.isEmpty() && passwordFile == null) {
      throw new InvalidSelectionException(
          "--replication-user needs --replication-password-file FILE");
    }
  }

  int waitSeconds() {
    return waitSeconds;
  }

  /** Returns whether mpp.yml or the options name a replication account. */
  boolean hasAccount(Server server) {
    return server.replicationAccount().isPresent() || !replicationUser.isEmpty();
  }

  boolean requiresTls(Server server) {
    return !noReplicationTls
        && server.replicationAccount().map(ReplicationAccount::tls).orElse(true);
  }

  /** Rejects a password with which the server could not replicate after its data was replaced. */
  void verifyPassword(Server server, AdminSessionFactory active) throws IOException {
    Credentials login =
        replicationUser.isEmpty()
            ? server.replicationAccount().map(ReplicationAccount::credentials).orElse(null)
            : new Credentials(replicationUser, this::readReplicationPassword);
    if (login == null) {
      return;
    }
    UserAccounts accounts;
    try (ServerSession session = active.open()) {
      accounts =
          UserAccounts.read(
              session, login.user(), UserAccounts.Role.REPLICATION, List.of(server.address()));
    } catch (IOException e) {
      return; // A copy from another donor needs no administrator on the ACTIVE server.
    }
    PasswordVerification result =
        PasswordVerification.of(
            UserAccounts.Role.REPLICATION,
            login.withEncryption(server.connectionSecurity()),
            List.of(accounts));
    Optional<String> problem = result.findAnyMismatch().or(() -> result.findProblem(true));
    if (problem.isPresent()) {
      throw new IOException(
          "%s; nothing was changed. Put the current password of %s into %s"
              .formatted(
                  problem.get(),
                  login.user(),
                  replicationUser.isEmpty()
                      ? login.password().describeOrigin()
                      : "--replication-password-file"));
    }
  }

  /**
   * Points the server at the ACTIVE server if needed, and waits for replication.
   *
   * @param reseeded whether the replication settings came from the donor, which has a different
   *     source
   * @return why the server does not replicate; empty on success
   */
  Optional<String> start(
      Cli cli, Server server, ServerSession session, ServerSession active, boolean reseeded)
      throws IOException {
    var progress = new TerminalProgress(cli.terminal());
    if (ReplicaSetup.initializeBinlogState(session, active, ReplicaSetup.SET_STATE_AS_MANAGER)) {
      progress.report("initialized the GTID state of the restored server");
    }
    ReplicaSetup.ChannelStatus replicaStatus = ReplicaSetup.readStatus(session);
    boolean hasValidSource =
        replicaStatus.replicatesFrom(active.address())
            || replicatesFromManagedPeer(server, replicaStatus);
    boolean sourceOffersTls = active.offersTls();
    ChannelCertificates certificates =
        server
            .replicationAccount()
            .map(ReplicationAccount::certificates)
            .orElse(ChannelCertificates.NONE);
    boolean lacksCertificates =
        session
            .query(_ -> session.defaultChannel())
            .filter(channel -> !channel.hasCertificates(certificates))
            .isPresent();
    if (!hasValidSource
        || lacksCertificates
        || (replicaStatus.hasTlsError() && (noReplicationTls || !sourceOffersTls))
        || (replicaStatus.isAccessDenied() && !replicationUser.isEmpty())) {
      boolean hasAccount = (reseeded || hasValidSource) && !replicaStatus.account().isEmpty();
      Optional<ReplicationAccount> configuredAccount =
          replicationUser.isEmpty() ? server.replicationAccount() : Optional.empty();
      if (!sourceOffersTls && configuredAccount.filter(ReplicationAccount::tls).isPresent()) {
        return Optional.of(
            ("ACTIVE %s has no TLS, but mpp.yml requires it for replication: set tls:"
                    + " false under replication-account, or configure server certificates"
                    + " (ssl_cert, ssl_key)")
                .formatted(active.address()));
      }
      if (replicationUser.isEmpty() && !hasAccount && configuredAccount.isEmpty()) {
        String detail = replicaStatus.source() + (replicaStatus.byGtid() ? "" : ", not by GTID");
        String current =
            replicaStatus.source().isEmpty()
                ? "no replication source is configured"
                : "the configured replication source is " + detail;
        return Optional.of(current + "; give --replication-user and --replication-password-file");
      }
      Optional<Credentials> login =
          replicationUser.isEmpty()
              ? configuredAccount.map(ReplicationAccount::credentials)
              : Optional.of(new Credentials(replicationUser, this::readReplicationPassword));
      boolean tls =
          configuredAccount
              .map(ReplicationAccount::tls)
              .orElse(sourceOffersTls && !noReplicationTls);
      session.execute(
          c -> ReplicationChannel.changeSource(c, active.address(), login, tls, certificates));
      String detail = sourceOffersTls ? "" : ", unencrypted because the source has no TLS";
      progress.report("configured to replicate from " + active.address() + detail);
    }
    return awaitReplication(cli, server, session, active.address(), reseeded);
  }

  /**
   * Returns whether GTID replication is running from another configured server. With {@code
   * replication: managed}, such a source is valid even if it is not the ACTIVE server.
   */
  private static boolean replicatesFromManagedPeer(
      Server server, ReplicaSetup.ChannelStatus replicaStatus) {
    return server.replicationAccount().isPresent()
        && replicaStatus.running()
        && replicaStatus.byGtid()
        && server.otherServers().stream().anyMatch(o -> o.matches(replicaStatus.source()));
  }

  /** Returns the password file's first line, or an empty string if no file was given. */
  private String readReplicationPassword() {
    try {
      return passwordFile == null
          ? ""
          : SecretSource.readPassword("--replication-password-file", passwordFile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Waits for replication to run and returns why it does not. Starts it only in observe mode.
   * Otherwise MPP must start it, because only MPP knows whether another site depends on the
   * transactions that this server has received.
   */
  private Optional<String> awaitReplication(
      Cli cli, Server server, ServerSession session, ServerAddress active, boolean reseeded)
      throws IOException {
    var progress = new TerminalProgress(cli.terminal());
    long deadlineNanos = System.nanoTime() + Duration.ofSeconds(waitSeconds).toNanos();
    ReplicaSetup.ChannelStatus replicaStatus = ReplicaSetup.readStatus(session);
    if (!replicaStatus.running()) {
      Optional<ServiceStatus> serviceStatus =
          StatusLookup.fetchServiceStatus(cli, server.service().name().name());
      if (serviceStatus.filter(ServiceStatus::getObserved).isPresent()) {
        session.execute(c -> ReplicationChannel.start(c, session.dialect()));
        progress.report("starting replication directly, because MPP is in observe mode");
      } else if (serviceStatus.filter(ServiceStatus::hasPaused).isPresent()) {
        progress.report(
            "MPP does not start replication while the service is paused: mpp resume "
                + server.service().name());
      }
      progress.report("waiting up to " + waitSeconds + " s for replication to start");
    }
    while (!replicaStatus.running()
        && !hasPermanentConnectError(replicaStatus)
        && System.nanoTime() < deadlineNanos) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      replicaStatus = ReplicaSetup.readStatus(session);
    }
    if (replicaStatus.running()) {
      String next =
          reseeded
              ? " after the reseed"
              : ". A failed server returns to service after the hold-down period, or"
                  + " immediately if you run mpp recover %1$s. A held server"
                  + " stays out of service; see mpp status";
      progress.report(("%s replicates from %s" + next).formatted(session.address(), active));
      return Optional.empty();
    }
    String reason =
        (replicaStatus.lastError().isEmpty() ? "" : ": " + replicaStatus.lastError())
            + "; "
            + remedy(replicaStatus);
    return Optional.of(session.address() + " is not replicating from " + active + reason);
  }

  /**
   * Returns whether the I/O thread is failing to connect because of an authentication or TLS error.
   */
  private static boolean hasPermanentConnectError(ReplicaSetup.ChannelStatus replicaStatus) {
    return replicaStatus.connecting()
        && (replicaStatus.isAccessDenied() || replicaStatus.hasTlsError());
  }

  /** Returns advice for the operator on why replication has not started and how to fix it. */
  private String remedy(ReplicaSetup.ChannelStatus replicaStatus) {
    if (replicaStatus.needsPurgedBinlogs()) {
      return "add --reseed --admin USER";
    }
    if (replicaStatus.isAccessDenied()) {
      return "specify an account with replication privileges: --replication-user USER"
          + " --replication-password-file FILE";
    }
    if (replicaStatus.hasTlsError()) {
      return "check both servers' certificates (ssl_cert, ssl_ca), or add"
          + " --no-replication-tls. MariaDB 11.4 and later verify the source's"
          + " certificate; for an older source, use CHANGE MASTER TO MASTER_SSL_CA = …,"
          + " or MASTER_SSL_VERIFY_SERVER_CERT = 0";
    }
    return ("MPP did not start replication within %d s. Use mpp status to check that the"
            + " site's node is running and the service is not paused. If a replication"
            + " error persists, add --reseed")
        .formatted(waitSeconds);
  }
}
