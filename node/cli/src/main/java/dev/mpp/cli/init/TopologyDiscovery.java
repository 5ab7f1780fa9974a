package dev.mpp.cli.init;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.mysql.check.DiscoveredServer;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Discovers servers by following replication links to sources and replicas, starting from the given
 * addresses. A server with several names is recorded once. Not thread-safe.
 */
final class TopologyDiscovery implements AutoCloseable {
  private static final CheckId TOO_MANY = new CheckId("TOO_MANY");

  /** More servers indicate a wrong replica list or too much for one configuration. */
  private static final int MAX_SERVERS = 60;

  /** The minimum time between the two samples that detect writes. */
  private static final Duration WRITE_SAMPLE_TIME = Duration.ofMillis(1_500);

  private final TopologySurvey.Opener opener;
  private final InitFindings findings;
  private final List<SiteLayout.Assignment> siteAssignments;
  private final List<String> outsideChannels;
  private final List<SurveyedServer> members = new ArrayList<>();

  /**
   * Creates a discovery.
   *
   * @param findings receives the problems found
   * @param siteAssignments hosts from {@code --site}, which are also tried when locating replicas
   * @param outsideChannels the named channels that are not followed
   */
  TopologyDiscovery(
      TopologySurvey.Opener opener,
      InitFindings findings,
      List<SiteLayout.Assignment> siteAssignments,
      List<String> outsideChannels) {
    this.outsideChannels = outsideChannels;
    this.siteAssignments = siteAssignments;
    this.findings = findings;
    this.opener = opener;
  }

  /** Returns the servers in discovery order, starting with the seeds. */
  List<SurveyedServer> members() {
    return members;
  }

  void discoverFrom(List<ServerAddress> seeds) throws InterruptedException {
    for (ServerAddress address : seeds) {
      visit(address);
    }
    for (int i = 0; i < members.size() && members.size() < MAX_SERVERS; i++) {
      SurveyedServer member = members.get(i);
      member.details.ifPresent(details -> visitSourcesAndReplicas(member, details));
    }
    if (members.size() >= MAX_SERVERS) {
      findings.report(
          List.of(),
          Finding.error(
              TOO_MANY,
              "discovery stopped, because it found more than " + (MAX_SERVERS - 1) + " servers",
              "run mpp init for one service at a time, or write the file manually"));
    }
    members.forEach(this::resolveToIpAddress);
    detectWriters();
  }

  /**
   * Adds the server's IP address for use in the file, so that a DNS failure is not mistaken for a
   * server failure.
   */
  private void resolveToIpAddress(SurveyedServer member) {
    ServerAddress best = member.address();
    if (HostName.isLiteral(best.host()) || AddressSyntax.isLoopback(best.host())) {
      return;
    }
    List<String> addresses = resolve(best.host());
    if (addresses.size() == 1) {
      member.addresses.add(new ServerAddress(addresses.getFirst(), best.port()));
    } else if (addresses.size() > 1) {
      findings.report(
          member,
          Finding.warning(
              CheckId.NAME,
              "the host name resolves to several addresses ("
                  + String.join(", ", addresses)
                  + "), so MPP could connect to the wrong server",
              "use the server's IP address in the file"));
    }
  }

  /** Resolves a host name, returning an empty list if it is unknown. May block. */
  private static List<String> resolve(String host) {
    try {
      return Arrays.stream(InetAddress.getAllByName(host))
          .map(InetAddress::getHostAddress)
          .distinct()
          .toList();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  private void visitSourcesAndReplicas(SurveyedServer member, DiscoveredServer details) {
    details.deniedChecks().forEach(f -> findings.add(List.of(member), f, List.of()));
    GaleraSurvey.announcedMembers(member).forEach(this::visit);
    for (DiscoveredServer.Source source : details.sources()) {
      if (!usesRemoteLoopback(member, source)) {
        visit(source.address());
      } else if (findByIdentity(source).isEmpty()) {
        findings.report(
            member,
            Finding.error(
                CheckId.NAME,
                "the replication source "
                    + source.address()
                    + " is reachable only from the replica's host and was not inspected",
                "run mpp init again with --force, and add the source's address: --from HOST:PORT"));
      }
    }
    for (DiscoveredServer.Replica replica : details.replicas()) {
      locateReplica(member, details, replica);
    }
    if (details.replicas().isEmpty()) {
      // An account that cannot list replicas can still see their sessions.
      for (String host : details.binlogReaderHosts()) {
        locateReplica(member, details, new DiscoveredServer.Replica(0, host, 0));
      }
    }
  }

  /** Inspects an address not seen before. An already known server gains it as an alias. */
  private void visit(ServerAddress address) {
    try {
      if (members.size() < MAX_SERVERS && findByAddress(address).isEmpty()) {
        SurveyedServer unused = inspect(address);
      }
    } catch (IOException e) {
      members.add(new SurveyedServer(address, e));
    }
  }

  /**
   * Connects to the address and registers the server, keeping its session open. If the server is
   * already known under another address, adds this alias and returns the existing entry.
   */
  private SurveyedServer inspect(ServerAddress address) throws IOException {
    ServerSession session = opener.open(address);
    try {
      DiscoveredServer details = DiscoveredServer.discover(session);
      for (SurveyedServer m : members) {
        if (m.details.filter(p -> p.identity().equals(details.identity())).isPresent()
            && DiscoveredServer.isSameServer(m.session.orElseThrow(), session)) {
          m.addresses.add(address);
          session.close();
          return m;
        }
      }
      SurveyedServer found = new SurveyedServer(session, details.withoutChannels(outsideChannels));
      found.outsideChannels =
          outsideChannels.stream()
              .filter(
                  name ->
                      details.sources().stream().anyMatch(s -> s.channel().equalsIgnoreCase(name)))
              .toList();
      members.add(found);
      return found;
    } catch (IOException e) {
      session.close();
      throw e;
    }
  }

  /**
   * Finds and inspects a replica. Replicas report their ID and port, but their host only if {@code
   * report_host} is set, so the hosts reading the binary log are also tried.
   */
  private void locateReplica(
      SurveyedServer source, DiscoveredServer details, DiscoveredServer.Replica replica) {
    if (members.size() >= MAX_SERVERS
        || members.stream().anyMatch(m -> isReplica(m, source, replica))) {
      return;
    }
    int port = replica.port() == 0 ? source.address().port() : replica.port();
    Set<String> hosts = new LinkedHashSet<>();
    if (!replica.host().isEmpty()) {
      hosts.add(replica.host());
    }
    hosts.addAll(details.binlogReaderHosts());
    // A replica may connect from a different address than it listens on.
    siteAssignments.forEach(site -> site.hostsForPort(port).forEach(hosts::add));
    List<String> failures = new ArrayList<>();
    for (String host : hosts) {
      ServerAddress address;
      try {
        address = new ServerAddress(host, port);
      } catch (IllegalArgumentException e) {
        continue; // The replica reported an invalid host name.
      }
      if (findByAddress(address).isPresent()) {
        continue;
      }
      try {
        SurveyedServer found = inspect(address);
        if (isReplica(found, source, replica)) {
          return;
        }
      } catch (IOException e) {
        if (ServerSession.isRejectedByServer(e)) {
          // A server exists there, so list it as uninspected instead of omitting it.
          members.add(new SurveyedServer(address, e));
          return;
        }
        failures.add(String.valueOf(e.getMessage()));
      }
    }
    findings.report(
        source,
        Finding.error(
            CheckId.UNREACHABLE,
            "a connected replica%s could not be located%s and is not in the file"
                .formatted(
                    replica.serverId() == 0 ? "" : " with server_id " + replica.serverId(),
                    failures.isEmpty() ? "" : " (" + String.join("; ", failures) + ")"),
            "run mpp init again with --force, and add the replica's address: --from HOST:PORT"));
  }

  /**
   * Returns whether {@code m} replicates from {@code source} and has the reported replica's server
   * ID, if that ID is known.
   */
  private boolean isReplica(
      SurveyedServer m, SurveyedServer source, DiscoveredServer.Replica replica) {
    long id = replica.serverId();
    return m.details.filter(p -> id == 0 || p.identity().serverId() == id).isPresent()
        && m.sources().stream().anyMatch(s -> sourceOf(m, s).equals(Optional.of(source)));
  }

  Optional<SurveyedServer> findByAddress(ServerAddress address) {
    return members.stream().filter(m -> m.addresses.contains(address)).findFirst();
  }

  /** Finds a source by UUID or server ID, because its name may resolve differently on this host. */
  private Optional<SurveyedServer> findByIdentity(DiscoveredServer.Source source) {
    return members.stream()
        .filter(m -> m.details.filter(p -> matches(p, source)).isPresent())
        .findFirst();
  }

  /**
   * Returns whether the candidate is this replication source, comparing UUIDs if available and
   * server IDs otherwise.
   */
  private static boolean matches(DiscoveredServer candidate, DiscoveredServer.Source source) {
    return source.uuid().isEmpty()
        ? source.serverId() != 0 && candidate.identity().serverId() == source.serverId()
        : candidate.identity().uuid().equals(source.uuid());
  }

  /**
   * Returns the member's source on this channel. If the address leads to a different server from
   * this host, matches by identity instead.
   */
  Optional<SurveyedServer> sourceOf(SurveyedServer member, DiscoveredServer.Source source) {
    Optional<SurveyedServer> byAddress =
        usesRemoteLoopback(member, source) ? Optional.empty() : findByAddress(source.address());
    Optional<DiscoveredServer> candidate = byAddress.flatMap(m -> m.details);
    boolean identityDiffers =
        source.serverId() != 0 && candidate.isPresent() && !matches(candidate.get(), source);
    return byAddress.isEmpty() || identityDiffers ? findByIdentity(source) : byAddress;
  }

  /**
   * Returns whether a remote server's source is a loopback address, which is unusable from this
   * host.
   */
  private static boolean usesRemoteLoopback(SurveyedServer member, DiscoveredServer.Source source) {
    return AddressSyntax.isLoopback(source.address().host())
        && member.addresses.stream().noneMatch(a -> AddressSyntax.isLoopback(a.host()));
  }

  /**
   * Marks the writable servers that have committed their own transactions since their discovery.
   */
  private void detectWriters() throws InterruptedException {
    for (SurveyedServer m : members) {
      if (m.isWritable() && !m.galera().isEnabled()) {
        try {
          m.committedWrites = hasNewLocalWrites(m);
        } catch (IOException e) {
          findings.report(
              m,
              Finding.warning(
                  CheckId.UNREACHABLE,
                  "the server stopped responding during discovery: " + e.getMessage(),
                  ""));
        }
      }
    }
  }

  /** Waits only if the server has committed nothing so far. */
  private static boolean hasNewLocalWrites(SurveyedServer m)
      throws IOException, InterruptedException {
    DiscoveredServer details = m.details.orElseThrow();
    if (details.hasNewLocalWrites(m.session.orElseThrow())) {
      return true;
    }
    Thread.sleep(WRITE_SAMPLE_TIME.minusNanos(System.nanoTime() - m.discoveredAtNanos));
    return details.hasNewLocalWrites(m.session.orElseThrow());
  }

  @Override
  public void close() {
    members.forEach(m -> m.session.ifPresent(ServerSession::close));
  }
}
