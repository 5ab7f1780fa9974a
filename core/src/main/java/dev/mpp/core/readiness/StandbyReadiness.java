package dev.mpp.core.readiness;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The readiness of one server that is not ACTIVE.
 *
 * @param compared whether current profiles of this server and the ACTIVE server were compared
 * @param findings most severe first
 */
public record StandbyReadiness(
    SiteId site, ServerView server, boolean compared, List<Finding> findings) {
  public StandbyReadiness {
    findings = List.copyOf(findings);
  }

  /** Supplies the server profiles that this node has inspected or received. */
  public interface ProfileSource {
    Optional<ServerProfile> findProfile(SiteId site, ServiceName service, ServerAddress server);

    /** Compares two servers. An implementation may cache, and omit changes still replicating. */
    default List<Finding> compare(ServerProfile active, ServerProfile standby) {
      return ServerProfileComparator.compare(active, standby);
    }

    /** Whether the operator has accepted findings of this check ({@code readiness.ignore}). */
    default boolean isIgnored(ServiceName service, CheckId check) {
      return false;
    }

    /** Returns a NOT_CHECKED finding for each check that the service's configuration turns off. */
    default List<Finding> listDisabledChecks(ServiceName service) {
      return List.of();
    }

    /** A source without any profiles. */
    ProfileSource NONE = (site, service, server) -> Optional.empty();
  }

  /** The ACTIVE server and its site. */
  public record ActiveServer(SiteId site, ServerAddress server) {}

  /**
   * Returns the ACTIVE server according to the latest views.
   *
   * @param holder the site that holds the lease; if present, ACTIVE servers reported by other sites
   *     are ignored
   */
  public static Optional<ActiveServer> findActive(
      ServiceName service, Collection<SiteView> views, Optional<SiteId> holder) {
    return views.stream()
        .filter(view -> holder.orElse(view.site()).equals(view.site()))
        .flatMap(
            view ->
                serversOf(service, view).stream()
                    .filter(server -> server.state() == ServerState.ACTIVE)
                    .map(server -> new ActiveServer(view.site(), server.address())))
        .findFirst();
  }

  static List<ServerView> serversOf(ServiceName service, SiteView view) {
    return view.pool(service).map(SiteView.PoolView::servers).orElse(List.of());
  }

  /** Whether a switchover or failover could select this server. */
  public boolean isCandidate() {
    return (server.state() == ServerState.STANDBY || server.admitted()) && server.isPromotable();
  }

  /** Whether MPP's own schema is damaged, so that a promotion of this server may fail. */
  public boolean hasDamagedSchema() {
    return findings.stream()
        .anyMatch(finding -> finding.isError() && finding.check().equals(CheckId.MPP_SCHEMA));
  }

  /** Returns the number of findings, excluding checks that could not run. */
  public long findingCount() {
    return findings.stream().filter(Finding::hasFailed).count();
  }

  /**
   * Names the most severe finding of the standbys and counts the others, or returns an empty string
   * if there are none.
   */
  public static String summary(Collection<StandbyReadiness> standbys) {
    long others = standbys.stream().mapToLong(StandbyReadiness::findingCount).sum() - 1;
    return standbys.stream()
        .filter(standby -> standby.findingCount() > 0)
        .min(Comparator.comparing(standby -> standby.findings().getFirst().severity()))
        .map(
            worst ->
                worst.server().address()
                    + ": "
                    + worst.findings().getFirst().description()
                    + (others > 0 ? ", and " + others + " more" : ""))
        .orElse("");
  }
}
