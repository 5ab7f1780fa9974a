package dev.mpp.node.http;

import dev.mpp.core.model.ServiceName;
import dev.mpp.proto.v1.History;
import dev.mpp.proto.v1.NameServers;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Dashboard data beyond the operator API. Registered as a bean together with {@link
 * OperatorGateway}.
 *
 * @param history returns at most the given number of seconds of a service's history; all of it for
 *     0
 * @param nameServers blocks while querying the name servers
 * @param peerHttpUrls other sites' dashboards as {@code http://host:port}, by site name
 * @param peerHttpsUrls the HTTPS equivalents; empty if this site has no HTTPS
 */
public record DashboardData(
    BiFunction<ServiceName, Integer, History> history,
    Supplier<NameServers> nameServers,
    Supplier<Map<String, String>> peerHttpUrls,
    Supplier<Map<String, String>> peerHttpsUrls) {

  /**
   * Returns the other sites' dashboard URLs.
   *
   * @param secure whether the browser uses HTTPS and must therefore use it for other sites too
   */
  Map<String, String> peerUrls(boolean secure) {
    return (secure ? peerHttpsUrls : peerHttpUrls).get();
  }
}
