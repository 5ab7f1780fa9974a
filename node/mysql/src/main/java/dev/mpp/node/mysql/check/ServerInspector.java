package dev.mpp.node.mysql.check;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.Finding;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.readiness.ChannelOptions;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.OutsideChannelRules;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs the readiness checks of one server with MPP's own account. It changes nothing on the server.
 * One instance per server, confined to one thread. See docs/concepts/status.md.
 */
public final class ServerInspector {
  private final List<Check> checks = CheckRegistry.createChecks(CheckRegistry.Scope.READINESS);
  private boolean repeatLogins;

  /**
   * What the server is checked against.
   *
   * @param replication empty if the operator configures the replication channels
   * @param replicas the other servers of the service, with the options they would replicate with
   * @param lease returns the current lease; empty if the node has no quorum, or if the service has
   *     never had an ACTIVE server
   * @param fragment the state of the option file that makes the server start read-only
   */
  public record Expectations(
      ServerCheck.Requirements requirements,
      Credentials manager,
      Optional<ReplicationAccount> replication,
      Map<ServerAddress, ChannelOptions> replicas,
      Supplier<Optional<LeaseSummary>> lease,
      FragmentState fragment) {}

  /**
   * What the contents of MPP's tables must agree with.
   *
   * @param service the key of the service's row in {@code mpp.canary}
   * @param singleSite whether the deployment has only one node that votes
   */
  public record LeaseSummary(String service, long epoch, boolean singleSite) {}

  /**
   * The input of one inspection.
   *
   * @param nowNanos monotonic time
   * @param repeatLogins whether test logins that succeeded before must be repeated
   */
  record Inspection(Expectations expected, long nowNanos, boolean repeatLogins) {}

  /** Returns the check that knows this server's application accounts and their sessions. */
  public ReadOnlyBypassCheck bypassCheck() {
    return checks.stream()
        .filter(ReadOnlyBypassCheck.class::isInstance)
        .map(ReadOnlyBypassCheck.class::cast)
        .findFirst()
        .orElseThrow();
  }

  /** Makes the next inspection repeat the test logins that succeeded before. */
  public void repeatLogins() {
    repeatLogins = true;
  }

  /**
   * Returns {@code traits} with the findings and the server's own channel options. A check that the
   * server refuses is reported as not checked. Blocks.
   *
   * @param nowNanos monotonic time
   * @throws IOException if the connection fails
   */
  public ServerProfile inspect(
      ServerSession session, ServerProfile traits, Expectations expected, long nowNanos)
      throws IOException {
    Inspection inspection = new Inspection(expected, nowNanos, repeatLogins);
    List<Finding> findings = new ArrayList<>();
    for (Check check : checks) {
      findings.addAll(runCheck(check, session, inspection));
    }
    repeatLogins = false;

    Optional<ReplicationChannel> channel = session.query(_ -> session.defaultChannel());
    Map<String, String> options =
        effectiveOptions(channel, expected.replication())
            .map(ChannelOptions::toProfileSection)
            .orElse(Map.of());
    ServerProfile profile =
        expected
            .replication()
            .map(account -> withoutSaltedPasswords(traits, account.credentials().user()))
            .orElse(traits);
    return withOutsideChannels(session, profile, expected.requirements().outsideChannels())
        .withSection(ServerProfile.Kind.CHANNEL_OPTIONS, options)
        .withFindings(findings);
  }

  /**
   * Omits the salted password hashes of the replication user. They differ between servers that were
   * prepared separately, and {@link ReplicationLoginCheck} verifies the password itself.
   */
  private static ServerProfile withoutSaltedPasswords(ServerProfile traits, String user) {
    if (!traits.sections().containsKey(ServerProfile.Kind.ACCOUNT)) {
      return traits;
    }
    Map<String, String> accounts = new HashMap<>(traits.section(ServerProfile.Kind.ACCOUNT));
    accounts.replaceAll(
        (name, fields) ->
            name.startsWith("'" + user + "'@") ? fields.replaceFirst(";salted=[^;]*", "") : fields);
    return traits.withSection(ServerProfile.Kind.ACCOUNT, accounts);
  }

  /** Moves the channels that follow the ACTIVE role to their own section of the profile. */
  private static ServerProfile withOutsideChannels(
      ServerSession session, ServerProfile traits, List<String> names) throws IOException {
    if (names.isEmpty()) {
      return traits;
    }
    ServerProfile profile = traits;
    for (var kind : List.of(ServerProfile.Kind.CHANNEL, ServerProfile.Kind.STOPPED_CHANNEL)) {
      Map<String, String> others = new HashMap<>(traits.section(kind));
      others.keySet().removeIf(name -> names.stream().anyMatch(name::equalsIgnoreCase));
      profile = profile.withSection(kind, others);
    }
    List<ReplicationChannel> channels =
        session.query(connection -> ReplicationChannel.readAll(connection, session.dialect()));
    Map<String, String> filters = new HashMap<>();
    for (String name : names) {
      OutsideChannelRules.find(channels, name)
          .ifPresent(
              channel -> filters.put(name, OutsideChannelRules.describeFilters(channel, true)));
    }
    return profile.withSection(ServerProfile.Kind.OUTSIDE_CHANNEL, filters);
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
   * Runs a readiness check and returns the findings that did not pass. An SQL error yields a
   * NOT_CHECKED finding, whereas a connection failure is thrown.
   */
  private static List<Finding> runCheck(Check check, ServerSession session, Inspection inspection)
      throws IOException {
    try {
      CheckContext context = new CheckContext(session, Optional.of(inspection), new ArrayList<>());
      check.run(context, inspection.expected().requirements());
      return context.findings().stream().filter(finding -> !finding.hasPassed()).toList();
    } catch (SQLException e) {
      ServerCallException failure = ServerCallException.of(e);
      if (failure.kind() != ServerCallException.Kind.SQL) {
        throw session.wrapFailure(e);
      }
      return List.of(
          Finding.notChecked(
              check.id(),
              "this check could not run: " + failure.getMessage(),
              Remedy.of(mpp("mysql check", session.address(), "--admin", "USER"))));
    }
  }
}
