package dev.mpp.node.config;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.SiteId;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A site or witness, which has one vote.
 *
 * @param address the IP literal or host name at which other sites reach it
 * @param region the name that the site shares with the sites near it
 * @param priority 0 to 1000; the higher wins among equally advanced candidates
 * @param witness whether it only votes and has no database servers
 * @param paths additional addresses on other networks, for pair lease replication and view exchange
 * @param independentPaths in pair mode, probes ({@code method:target:profile}) that reach this site
 *     from the other without the inter-site link; may be empty
 * @param instances empty, or the site's two nodes; the first votes and provides the site's address
 */
@Buildable
public record SiteConfig(
    @ConfigKey("name") SiteId id,
    @ConfigKey("address") String address,
    @ConfigKey("region") Optional<String> region,
    @ConfigKey("priority") int priority,
    @ConfigKey("witness") boolean witness,
    @ConfigKey("ports") Ports ports,
    @ConfigKey("paths") List<String> paths,
    @ConfigKey("independent-paths") List<String> independentPaths,
    @ConfigKey("instances") List<Instance> instances)
    implements SiteConfigBuilder.With {
  /** Returns the main address followed by the additional paths. */
  public List<String> allAddresses() {
    return Stream.concat(Stream.of(address), paths.stream()).toList();
  }

  /**
   * Returns the site's instance with the given name.
   *
   * @throws java.util.NoSuchElementException if the site has no such instance
   */
  public Instance instance(String name) {
    return instances.stream().filter(i -> i.name().equals(name)).findFirst().orElseThrow();
  }

  /** Resolves the site's address with the given port. */
  public InetSocketAddress listenAddress(int port) {
    return new InetSocketAddress(address, port);
  }

  public SiteConfig withInstanceAddress(Instance instance) {
    return withAddress(instance.address());
  }

  /**
   * One of a site's two nodes, which run on the same LAN.
   *
   * @param address the IP literal or host name at which all other nodes reach it
   */
  public record Instance(@ConfigKey("name") String name, @ConfigKey("address") String address) {}

  /**
   * A site's listening ports, 1 to 65535.
   *
   * @param leaseStore the lease store's port
   * @param dns used for UDP and TCP; the other ports are TCP only
   * @param instance connects the two instances of a site
   */
  public record Ports(
      @ConfigKey("exchange") int exchange,
      @ConfigKey("lease-store") int leaseStore,
      @ConfigKey("operator") int operator,
      @ConfigKey("http") int http,
      @ConfigKey("dns") int dns,
      @ConfigKey("instance") int instance) {}
}
