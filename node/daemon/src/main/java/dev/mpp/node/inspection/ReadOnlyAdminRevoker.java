package dev.mpp.node.inspection;

import static java.util.stream.Collectors.toMap;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants.Grantee;
import dev.mpp.node.mysql.check.ReadOnlyBypassCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Revokes {@code READ_ONLY ADMIN} from application accounts on this site's MariaDB servers. A fence
 * would be too late: after a crash, such an account can write as soon as the server has started.
 *
 * <p>The revocation is not replicated. Instead, each profile lists the accounts that were reported
 * on any server of the service, and every node revokes on its own servers. Inspection thread only,
 * except for {@link #warnings}.
 */
final class ReadOnlyAdminRevoker {
  private static final Logger LOG = LoggerFactory.getLogger(ReadOnlyAdminRevoker.class);

  private static final long WARNING_NANOS = Duration.ofHours(1).toNanos();

  private record Revocation(String message, long atNanos) {}

  private final RunningNode node;
  private final ServerProfileRegistry profiles;
  private final Map<ServerAddress, Revocation> lastRevocations = new ConcurrentHashMap<>();

  ReadOnlyAdminRevoker(RunningNode node, ServerProfileRegistry profiles) {
    this.node = node;
    this.profiles = profiles;
  }

  /** Runs {@code check} without the rest of an inspection, and then calls {@link #revoke}. */
  ServerProfile checkAndRevoke(
      ServerSession session, ServerProfile profile, ReadOnlyBypassCheck check) throws IOException {
    if (!session.dialect().mariaDb()) {
      return profile;
    }
    ServiceConfig service = node.config().service(profile.service()).orElseThrow();
    session.query(
        connection ->
            check.check(connection, service.accountsAllowedToBypassReadOnly(), node.nanos()));
    return revoke(session, profile, check);
  }

  /**
   * Revokes the privilege on a server that {@code check} has just inspected.
   *
   * @return the profile with the service's application accounts
   */
  ServerProfile revoke(ServerSession session, ServerProfile profile, ReadOnlyBypassCheck check) {
    NodeSnapshot snapshot = node.requireSnapshot();
    var lease = snapshot.service(profile.service()).entry();
    ServiceConfig service = node.config().service(profile.service()).orElseThrow();
    List<String> adminAccounts = service.accountsAllowedToBypassReadOnly();
    Set<String> accounts = findPublishedAccounts(service);
    // Before the adoption, the operator decides: MPP refuses to adopt the server.
    boolean managed = lease.lastActiveSite().isPresent() && lease.paused().isEmpty();
    if (managed) {
      accounts.addAll(check.reportedAccounts());
    }
    accounts.removeIf(account -> ReadOnlyBypassCheck.isExempt(account, adminAccounts));
    if (accounts.isEmpty()) {
      return profile;
    }
    if (managed && !snapshot.localView().passive()) {
      List<Grantee> revoked = new ArrayList<>();
      try {
        Connection connection = session.connection();
        for (Grantee grantee :
            ReadOnlyAdminGrants.read(connection).selectRevocable(accounts, adminAccounts)) {
          grantee.revoke(connection);
          revoked.add(grantee);
        }
        if (!revoked.isEmpty()) {
          check.killSessionsIfReadOnly(session, accounts);
        }
      } catch (SQLException e) {
        // The readiness checks keep reporting the account, and the next inspection tries again.
        LOG.warn("cannot revoke READ_ONLY ADMIN on {}: {}", profile.address(), e.getMessage());
      }
      if (!revoked.isEmpty()) {
        report(profile, revoked, lease.epoch());
      }
    }
    return profile.withSection(
        ServerProfile.Kind.APPLICATION_ACCOUNT,
        accounts.stream().collect(toMap(account -> account, _ -> "")));
  }

  private Set<String> findPublishedAccounts(ServiceConfig service) {
    Set<String> accounts = new TreeSet<>();
    for (ServiceConfig.ServiceSite site : service.sites()) {
      for (ServerAddress server : site.servers()) {
        profiles
            .findProfile(site.site(), service.name(), server)
            .map(profile -> profile.section(ServerProfile.Kind.APPLICATION_ACCOUNT).keySet())
            .ifPresent(accounts::addAll);
      }
    }
    return accounts;
  }

  private void report(ServerProfile profile, List<Grantee> revoked, long epoch) {
    String names = revoked.stream().map(Grantee::toString).collect(Collectors.joining(", "));
    String message =
        "MPP revoked READ_ONLY ADMIN from %s on %s, because an application could write on a fenced server with it"
            .formatted(PlainText.sanitizeLine(names, 400), profile.address());
    lastRevocations.put(profile.address(), new Revocation(message, node.nanos()));
    node.journal(
        AppendJournalBuilder.builder()
            .service(profile.service().toString())
            .type(JournalKind.PRIVILEGE)
            .subject(profile.address().toString())
            .epoch(epoch)
            .message(message)
            .to("REVOKED")
            .build());
  }

  /** Returns one warning for each server with a recent revocation. Thread-safe. */
  List<NodeWarning> warnings() {
    return lastRevocations.entrySet().stream()
        .filter(entry -> node.nanos() - entry.getValue().atNanos() < WARNING_NANOS)
        .map(
            entry ->
                new NodeWarning(
                    FaultCode.PRIVILEGE_REVOKED,
                    entry.getKey().toString(),
                    entry.getValue().message() + "."))
        .toList();
  }
}
