package dev.mpp.node.dns;

import static dev.mpp.node.dns.SharedRecords.SRV_PREFIX;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.TrafficView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.xbill.DNS.Type;

/** Checks the static records of a configuration against the records that MPP generates. */
public final class StaticRecordValidator {
  /** Record types reserved for the node at service names, even while it publishes none. */
  private static final Set<Integer> GENERATED_TYPES =
      Set.of(Type.A, Type.AAAA, Type.SRV, Type.TXT, Type.CNAME);

  private StaticRecordValidator() {}

  /**
   * Builds the live and transfer zones as if each service's first site were ACTIVE.
   *
   * @param self this node's site
   * @throws IllegalArgumentException if static records conflict with generated ones
   */
  public static void validate(
      DnsTables tables, SiteId self, Map<ServiceName, List<SiteAddress>> addresses) {
    DnsTables.Settings settings = tables.settings();
    List<Service> services = new ArrayList<>();
    addresses.forEach((name, sites) -> services.add(syntheticActiveService(name, sites)));
    Set<String> serviceNames =
        addresses.keySet().stream().map(ServiceName::name).collect(Collectors.toSet());
    Set<String> names = new HashSet<>();
    for (Service s : services) {
      for (String name : List.of(s.name() + ".", settings.readOnlyLabel() + "." + s.name() + ".")) {
        names.addAll(List.of(name, SRV_PREFIX + name));
      }
      for (SiteAddress site : s.addresses()) {
        names.addAll(new StableNames(s.name(), site, serviceNames).addressesByName().keySet());
      }
    }
    for (String name : names) {
      Optional<String> location = settings.extra().findLocation(name, GENERATED_TYPES);
      if (location.isPresent()) {
        throw new IllegalArgumentException(
            "%s: MPP manages the A, AAAA, SRV, TXT and CNAME records of %s; remove the record"
                .formatted(location.get(), name));
      }
    }
    SiteView view =
        new SiteView(
            self,
            "",
            0,
            false,
            "",
            "",
            Reach.GLOBAL,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Optional.empty(),
            "",
            false,
            TrafficView.NONE,
            List.of(),
            "");
    LeaseStoreHealth storeHealth =
        new LeaseStoreHealth("", "", 0, 0, "", LeaseStoreHealth.Participation.RAFT_VOTER);
    NodeSnapshot trial =
        NodeSnapshotBuilder.builder()
            .takenAtNanos(0)
            .localView(view)
            .peers(List.of())
            .services(services)
            .leaseStoreHealth(storeHealth)
            .leaseStoreFreshAtNanos(0)
            .insecure(false)
            .lastEventSequence(0)
            .build();
    var _ = tables.buildAnswerTable(trial);
    var _ = tables.buildTransferZone(trial);
  }

  private static Service syntheticActiveService(ServiceName name, List<SiteAddress> sites) {
    Optional<SiteId> first = sites.stream().map(SiteAddress::site).findFirst();
    var held =
        LeaseEntry.unclaimed(name).toBuilder().epoch(1).holder(first, "trial").renewalCount(1);
    return ServiceBuilder.builder()
        .name(name)
        .entry(held.serving(true).lastActiveSite(first).build())
        .leaseEndNanos(1)
        .holdsLease(false)
        .validUntilNanos(1)
        .summary("")
        .addresses(sites)
        .build();
  }
}
