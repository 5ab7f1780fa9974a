package dev.mpp.cli.init;

import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.mysql.check.DiscoveredServer;
import dev.mpp.node.mysql.check.OptionFileLine;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A server found by {@code mpp init}, either inspected or only known from other servers. Not
 * thread-safe.
 */
final class SurveyedServer {
  /** Prefers non-loopback addresses, then IP literals over host names. */
  private static final Comparator<ServerAddress> ADDRESS_PREFERENCE =
      Comparator.comparingInt(
          a ->
              (AddressSyntax.isLoopback(a.host()) ? 2 : 0)
                  + (HostName.isLiteral(a.host()) ? 0 : 1));

  /** All known addresses in discovery order. */
  final Set<ServerAddress> addresses = new LinkedHashSet<>();

  final Optional<ServerSession> session;
  final Optional<DiscoveredServer> details;

  final long discoveredAtNanos = System.nanoTime();

  /** The error message from the inspection; empty if it succeeded. */
  final String problem;

  /** Whether inspection failed because the server's version is unsupported. */
  boolean unsupported;

  /** Whether the server committed its own transactions during the survey. */
  boolean committedWrites;

  /** The existing accounts of the users that the generated configuration names. */
  final Map<UserAccounts.Role, UserAccounts> accounts = new EnumMap<>(UserAccounts.Role.class);

  /** The lines that the server's option file lacks; empty if the server was not inspected. */
  List<OptionFileLine> optionFileLines = List.of();

  /** The channels given with {@code --outside-channel} that the server has. */
  List<String> outsideChannels = List.of();

  /** On a service's primary: the accounts to list in {@code readiness.admin-accounts}. */
  List<String> adminAccounts = List.of();

  /** Creates an inspected server. */
  SurveyedServer(ServerSession session, DiscoveredServer details) {
    addresses.add(session.address());
    this.session = Optional.of(session);
    this.details = Optional.of(details);
    this.problem = "";
  }

  /** Creates a server that could not be inspected. */
  SurveyedServer(ServerAddress name, IOException failure) {
    addresses.add(name);
    this.session = Optional.empty();
    this.details = Optional.empty();
    this.problem = String.valueOf(failure.getMessage());
    this.unsupported =
        failure.getCause() instanceof ServerCallException e
            && e.failure() == PollFailure.UNSUPPORTED;
  }

  /** Reads a user's accounts from an inspected server, and returns whether there are any. */
  boolean readAccounts(UserAccounts.Role role, String user, Collection<ServerAddress> peers)
      throws IOException {
    UserAccounts found = UserAccounts.read(session.orElseThrow(), user, role, peers);
    accounts.put(role, found);
    return found.exists();
  }

  /** Returns whether the server was found writable. False if it could not be inspected. */
  boolean isWritable() {
    return details.filter(DiscoveredServer::writable).isPresent();
  }

  /** Returns the Galera status, which is DISABLED for an ordinary or uninspected server. */
  GaleraStatus galera() {
    return details.map(DiscoveredServer::galera).orElse(GaleraStatus.DISABLED);
  }

  /** Returns the configured replication sources; empty if the server was not inspected. */
  List<DiscoveredServer.Source> sources() {
    return details.map(DiscoveredServer::sources).orElse(List.of());
  }

  /** Returns the default channel's source, or else the first one. */
  Optional<DiscoveredServer.Source> defaultSource() {
    return sources().stream().findFirst();
  }

  /** Returns the configured replication delay. */
  long delaySeconds() {
    return defaultSource().map(DiscoveredServer.Source::delaySeconds).orElse(0L);
  }

  /** Returns why the replica is evidently not meant for promotion, or an empty string. */
  String notPromotableReason() {
    String filters = defaultSource().map(DiscoveredServer.Source::filters).orElse("");
    String delayReason =
        delaySeconds() > 0 ? "the replica is delayed by " + delaySeconds() + " s" : "";
    return !filters.isEmpty()
        ? "the replica has filters (" + filters + ")"
        : isWritable() ? "the replica is writable" : delayReason;
  }

  /**
   * Returns the best address for {@code mpp.yml}: preferably an IP literal that other hosts can
   * use.
   */
  ServerAddress address() {
    return addresses.stream().min(ADDRESS_PREFERENCE).orElseThrow();
  }

  String host() {
    return address().host();
  }

  /** Returns the server's address as {@code host:port}. */
  String name() {
    return address().toString();
  }
}
