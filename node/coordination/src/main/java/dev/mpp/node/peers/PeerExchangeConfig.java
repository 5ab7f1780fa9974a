package dev.mpp.node.peers;

import dev.mpp.core.model.SiteId;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The identity of this node and of the peers with which it exchanges views.
 *
 * @param instance which of the site's two instances this is; empty if there is only one
 * @param incarnation identifies this run of the process
 * @param deployment peers of other deployments are rejected
 * @param configuration sent to peers and read on each use; differences are logged but accepted
 * @param announcement sent to peers and read for each new stream
 * @param bind the listen address; port 0 selects a free port
 * @param peers the peers at startup
 */
public record PeerExchangeConfig(
    SiteId self,
    String instance,
    String incarnation,
    String deployment,
    Supplier<SharedConfiguration> configuration,
    Supplier<Announcement> announcement,
    InetSocketAddress bind,
    List<Peer> peers) {

  public PeerExchangeConfig {
    peers = List.copyOf(peers);
    if (peers.stream().anyMatch(peer -> peer.site().equals(self))) {
      throw new IllegalArgumentException("site " + self + " is listed among its own peers");
    }
    if (peers.stream().map(Peer::name).distinct().count() < peers.size()) {
      throw new IllegalArgumentException("a peer is listed twice");
    }
  }

  /**
   * A site's configuration without site-specific values and secrets.
   *
   * @param keys the keys and values in documentation order, computed on demand
   */
  public record SharedConfiguration(String hash, Supplier<Map<String, String>> keys) {}

  /**
   * What a node tells its peers about its version and storage.
   *
   * @param memberId the ID under which the node's storage votes or will vote; empty if it has none
   * @param supportedFeatureLevel the highest feature level of the node's version
   * @param activeFeatureLevel the feature level that is active at the node
   */
  public record Announcement(String memberId, int supportedFeatureLevel, int activeFeatureLevel) {}

  /**
   * A node at another site, or a witness.
   *
   * @param instance which of the site's two instances it is; empty if there is only one
   * @param addresses its listen addresses, tried in turn; unresolved ones are resolved on each
   *     attempt
   */
  public record Peer(SiteId site, String instance, List<InetSocketAddress> addresses) {
    /** Creates the peer for a site with a single instance. */
    public Peer(SiteId site, List<InetSocketAddress> addresses) {
      this(site, "", addresses);
    }

    /** Returns the site name, or {@code site.instance}. */
    public String name() {
      return name(site.name(), instance);
    }

    /** Returns the site name if the instance is empty, otherwise {@code site.instance}. */
    public static String name(String site, String instance) {
      return instance.isEmpty() ? site : site + "." + instance;
    }

    public Peer {
      addresses = List.copyOf(addresses);
      if (addresses.isEmpty()) {
        throw new IllegalArgumentException("peer " + site + " has no address");
      }
    }
  }
}
