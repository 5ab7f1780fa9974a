package dev.mpp.node.admin.server;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The servers that take part in a rejoin or reseed, and the accounts with which to log in.
 *
 * @param server the server to repair
 * @param all the service's pool servers, including {@code server}
 * @param observer an account that may compare GTID sets; a reseed needs MPP's own account
 * @param administrator an account that may read the binary log and change every table
 * @param connector opens the sessions of both accounts
 * @param connectTimeout the limit for each step of connecting
 */
public record RepairServers(
    ServerAddress server,
    List<ServerAddress> all,
    Credentials observer,
    Optional<Account> administrator,
    Connector connector,
    Duration connectTimeout,
    DivergedReplicaCheck externalReplicas) {

  /** Provides credentials when they are first needed, possibly by asking for a password. */
  public interface Account {
    Credentials credentials() throws IOException;
  }

  /** Logs in to a server, as {@link ServerSession#openProtected} does. */
  public interface Connector {
    ServerSession open(ServerAddress server, Credentials account, Duration timeout)
        throws IOException;
  }

  public Credentials privilegedAccount() throws IOException {
    return administrator.isPresent() ? administrator.get().credentials() : observer;
  }

  /** Opens sessions of the administrator, or of the observer if there is no administrator. */
  public AdminSessionFactory privilegedSessions(ServerAddress address) {
    return () -> connector.open(address, privilegedAccount(), connectTimeout);
  }

  public AdminSessionFactory observerSessions(ServerAddress address) {
    return () -> connector.open(address, observer, connectTimeout);
  }

  /** Returns the sessions of each server other than the repaired one and the ACTIVE one. */
  public Map<ServerAddress, AdminSessionFactory> remainingServers(
      ServerAddress active, Function<ServerAddress, AdminSessionFactory> sessions) {
    Map<ServerAddress, AdminSessionFactory> remaining = new LinkedHashMap<>();
    all.stream()
        .filter(address -> !address.equals(server) && !address.equals(active))
        .forEach(address -> remaining.put(address, sessions.apply(address)));
    return remaining;
  }
}
