package dev.mpp.node.probe;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A load balancer's address, and the ports on which it may serve a service.
 *
 * @param candidates the ports to try, in order; the probes keep to the first pair that answers
 */
record AddressProbeTarget(SiteId site, String host, List<Ports> candidates) {
  /**
   * The distance between the ports of two services in the files of {@code mpp config integrations}.
   */
  private static final int GENERATED_PORT_STEP = 10;

  private static final int MAX_PORT = 65_535;

  record Ports(int write, int read) {}

  /** Returns the targets of each service that has any. */
  static Map<ServiceName, List<AddressProbeTarget>> of(MppConfig config) {
    Map<String, Integer> servicesByHost = new HashMap<>();
    config.services().stream()
        .flatMap(service -> service.sites().stream())
        .flatMap(site -> site.addresses().stream())
        .forEach(host -> servicesByHost.merge(host, 1, Integer::sum));
    Map<ServiceName, List<AddressProbeTarget>> targets = new LinkedHashMap<>();
    for (int i = 0; i < config.services().size(); i++) {
      ServiceConfig service = config.services().get(i);
      if (service.addressProbe().interval().isZero()) {
        continue;
      }
      int generatedPort = Math.min(ServerAddress.DEFAULT_PORT + GENERATED_PORT_STEP * i, MAX_PORT);
      for (ServiceConfig.ServiceSite site : service.sites()) {
        for (String host : service.loadBalancerAddresses(site)) {
          // At a shared address, the other ports may belong to another service.
          List<Integer> usualPorts =
              servicesByHost.getOrDefault(host, 0) > 1
                  ? List.of(generatedPort)
                  : List.of(
                      generatedPort, site.servers().getFirst().port(), ServerAddress.DEFAULT_PORT);
          targets
              .computeIfAbsent(service.name(), _ -> new ArrayList<>())
              .add(
                  new AddressProbeTarget(
                      site.site(), host, candidatePorts(service.addressProbe(), usualPorts)));
        }
      }
    }
    return targets;
  }

  private static List<Ports> candidatePorts(
      ServiceConfig.AddressProbe settings, List<Integer> usualPorts) {
    return settings.writePort().map(List::of).orElse(usualPorts).stream()
        .distinct()
        .map(write -> new Ports(write, settings.readPort().orElse(Math.min(write + 1, MAX_PORT))))
        .toList();
  }
}
