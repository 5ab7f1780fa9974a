package dev.mpp.node.mysql.check;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.readiness.ChannelOptions;
import dev.mpp.core.readiness.ReadinessFinding;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the readiness checks of one server with MPP's own account. It changes nothing on the server.
 * One instance per server, confined to one thread. See docs/concepts/readiness.md.
 */
public final class ServerInspector {
  private final InstalledSchemaCheck schema = new InstalledSchemaCheck();
  private final ReadOnlyBypassCheck bypass = new ReadOnlyBypassCheck();
  private final ReplicationLoginCheck logins = new ReplicationLoginCheck();

  /**
   * What the server is checked against.
   *
   * @param replication empty if the operator configures the replication channels
   * @param replicas the other servers of the service, with the options they would replicate with
   * @param adminAccounts accounts that may bypass {@code read_only}, as {@code user@host}
   */
  public record Expectations(
      ServerCheck.Requirements requirements,
      Credentials manager,
      Optional<ReplicationAccount> replication,
      Map<ServerAddress, ChannelOptions> replicas,
      List<String> adminAccounts) {}

  /** Makes the next inspection repeat the test logins that succeeded before. */
  public void repeatLogins() {
    logins.forgetSuccesses();
  }

  /**
   * Returns {@code traits} with the findings and the server's own channel options. A check that the
   * server refuses is reported as unchecked. Blocks.
   *
   * @param nowNanos monotonic time
   * @throws IOException if the connection fails
   */
  public ServerProfile inspect(
      ServerSession session, ServerProfile traits, Expectations expected, long nowNanos)
      throws IOException {
    CheckContext context = new CheckContext(session);
    List<ReadinessFinding> findings =
        new ArrayList<>(
            runCheck(
                session,
                ReadinessFinding.MPP_SCHEMA,
                _ -> schema.check(context, expected.requirements())));
    findings.addAll(
        runCheck(
            session,
            ReadinessFinding.SERVER_SERIES,
            c -> ServerSupportCheck.findBlockers(c, expected.requirements())));
    if (session.isMariaDb()) {
      findings.addAll(
          runCheck(
              session,
              ReadinessFinding.READ_ONLY_BYPASS,
              c -> bypass.check(c, expected.adminAccounts(), nowNanos)));
    }
    findings.addAll(
        runCheck(
            session,
            "SETTINGS",
            _ -> new SettingCheck(context, expected.requirements()).findUnsafeSettings()));
    findings.addAll(
        runCheck(
            session, ReadinessFinding.REPLICATION, _ -> logins.check(session, expected, nowNanos)));

    Optional<ReplicationChannel> channel = session.query(_ -> session.defaultChannel());
    ChannelCertificates requiredCertificates =
        expected
            .replication()
            .map(ReplicationAccount::certificates)
            .orElse(ChannelCertificates.NONE);
    if (channel
        .filter(c -> c.isIoThreadStarted() && !c.hasCertificates(requiredCertificates))
        .isPresent()) {
      findings.add(
          new ReadinessFinding(
              ReadinessFinding.Severity.DIFFERS,
              ReadinessFinding.REPLICATION_TLS,
              "the running replication channel lacks the certificate options in mpp.yml",
              "run STOP REPLICA IO_THREAD there; MPP restarts the channel with these options"));
    }
    Map<String, String> options =
        effectiveOptions(channel, expected.replication())
            .map(ChannelOptions::toProfileSection)
            .orElse(Map.of());
    return traits.withSection(ServerProfile.Kind.CHANNEL_OPTIONS, options).withFindings(findings);
  }

  private static Optional<ChannelOptions> effectiveOptions(
      Optional<ReplicationChannel> channel, Optional<ReplicationAccount> managed) {
    ChannelCertificates current =
        channel.map(ReplicationChannel::certificates).orElse(ChannelCertificates.NONE);
    return managed
        .map(
            account ->
                toOptions(
                    account.credentials().user(),
                    account.tls(),
                    account.certificates().applyTo(current)))
        .or(() -> channel.map(c -> toOptions(c.sourceField("User"), c.usesTls(), current)));
  }

  private static ChannelOptions toOptions(
      String user, boolean tls, ChannelCertificates certificates) {
    return new ChannelOptions(
        user,
        tls,
        certificates.caFile(),
        certificates.verifyIdentity(),
        !certificates.certFile().isEmpty());
  }

  /**
   * Runs a readiness check and returns its findings. An SQL error yields an unchecked finding under
   * the given name, whereas a connection failure is thrown.
   */
  private static List<ReadinessFinding> runCheck(
      ServerSession session, String name, ServerSession.Query<List<ReadinessFinding>> check)
      throws IOException {
    try {
      return check.run(session.connection());
    } catch (SQLException e) {
      ServerCallException failure = ServerCallException.of(e);
      if (failure.kind() != ServerCallException.Kind.SQL) {
        throw session.wrapFailure(e);
      }
      return List.of(
          ReadinessFinding.unchecked(
              name,
              "this check could not run: " + failure.getMessage(),
              "mpp mysql check " + session.address() + " --admin USER"));
    }
  }
}
