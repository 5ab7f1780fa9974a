package dev.mpp.cli.init;

import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Assigns servers to sites as the operator specified, or otherwise by guessing from their networks.
 *
 * @param servers the servers by site name, in the order of {@code --site} and then of discovery
 * @param guessed whether any server was assigned by its network
 */
record SiteLayout(Map<String, List<SurveyedServer>> servers, boolean guessed) {

  /**
   * A {@code --site NAME=HOST,HOST:PORT} argument.
   *
   * @param servers addresses; a host without a port matches all its servers
   */
  record Assignment(String name, List<String> servers) {
    /** Parses a site assignment of the form {@code NAME=HOST,HOST}. */
    static Assignment parse(String text) {
      int equals = text.indexOf('=');
      if (equals < 1 || equals == text.length() - 1) {
        throw new IllegalArgumentException("invalid --site \"" + text + "\"; use NAME=HOST,HOST");
      }
      String name = text.substring(0, equals);
      List<String> servers = List.of(text.substring(equals + 1).split(",", -1));
      try {
        var unused = new SiteId(name); // Validates the name.
        servers.forEach(Assignment::parseServer);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("--site: " + e.getMessage(), e);
      }
      return new Assignment(name, servers);
    }

    private static ServerAddress parseServer(String text) {
      boolean unbracketedIpv6 = text.indexOf(':') != text.lastIndexOf(':') && !text.startsWith("[");
      return ServerAddress.parse(unbracketedIpv6 ? "[" + text + "]" : text);
    }

    private static boolean hasPort(String text) {
      return text.matches("(\\[.*]|[^:]+):[^:]*");
    }

    /** Returns the hosts listed without a port or with this port. */
    Stream<String> hostsForPort(int port) {
      return servers.stream()
          .filter(s -> !hasPort(s) || parseServer(s).port() == port)
          .map(s -> parseServer(s).host());
    }

    boolean contains(SurveyedServer member) {
      return servers.stream()
          .anyMatch(s -> member.addresses.stream().anyMatch(name -> matches(s, name)));
    }

    /** Returns whether the text names this server. Text without a port matches any port. */
    private static boolean matches(String text, ServerAddress name) {
      return hasPort(text)
          ? parseServer(text).equals(name)
          : parseServer(text).host().equals(name.host());
    }
  }

  /**
   * Assigns the servers to sites, using the explicit assignments first and grouping the remaining
   * servers by network.
   */
  static SiteLayout of(List<SurveyedTopology> topologies, List<Assignment> assignments) {
    Map<String, List<SurveyedServer>> servers = new LinkedHashMap<>();
    Map<String, String> byNetwork = new LinkedHashMap<>();
    List<SurveyedServer> all = topologies.stream().flatMap(t -> t.members().stream()).toList();
    for (SurveyedServer m : all) {
      assignments.stream()
          .filter(s -> s.contains(m))
          .findFirst()
          .ifPresent(s -> byNetwork.putIfAbsent(network(m.host()), s.name()));
    }
    assignments.forEach(site -> servers.putIfAbsent(site.name(), new ArrayList<>()));
    boolean guessed = false;
    for (SurveyedServer m : all) {
      var assignedSite =
          assignments.stream().filter(s -> s.contains(m)).map(Assignment::name).findFirst();
      guessed |= assignedSite.isEmpty();
      String network = network(m.host());
      String name =
          assignedSite.orElseGet(
              () -> byNetwork.computeIfAbsent(network, _ -> nextFreeName(servers, assignments)));
      servers.computeIfAbsent(name, n -> new ArrayList<>()).add(m);
    }
    servers.values().removeIf(List::isEmpty);
    return new SiteLayout(servers, guessed);
  }

  /**
   * Returns a key for the host's /24 (IPv4) or /64 (IPv6) network, which is assumed to be one site.
   */
  private static String network(String host) {
    if (!HostName.isLiteral(host)) {
      return host;
    }
    InetAddress address = InetAddress.ofLiteral(host);
    int octets = address instanceof Inet4Address ? 3 : 8;
    return Arrays.toString(Arrays.copyOf(address.getAddress(), octets));
  }

  /** Returns the first unused name of {@code site1}, {@code site2} and so on. */
  private static String nextFreeName(
      Map<String, List<SurveyedServer>> taken, List<Assignment> assignments) {
    return Stream.iterate(1, i -> i + 1)
        .map(i -> "site" + i)
        .filter(
            n -> !taken.containsKey(n) && assignments.stream().noneMatch(s -> s.name().equals(n)))
        .findFirst()
        .orElseThrow();
  }

  List<String> names() {
    return List.copyOf(servers.keySet());
  }

  /** Returns the site of a pool member or external replica. */
  String siteOf(SurveyedServer server, SurveyedTopology topology) {
    SurveyedServer member = topology.externalReplicas().getOrDefault(server, server);
    return names().stream()
        .filter(s -> serversAt(s, topology).contains(member))
        .findFirst()
        .orElse("");
  }

  /** Returns a service's servers at one site, primary first. */
  List<SurveyedServer> serversAt(String site, SurveyedTopology topology) {
    List<SurveyedServer> siteServers = servers.getOrDefault(site, List.of());
    return topology.members().stream().filter(siteServers::contains).toList();
  }
}
