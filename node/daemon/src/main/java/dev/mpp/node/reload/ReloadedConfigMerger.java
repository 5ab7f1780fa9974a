package dev.mpp.node.reload;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.ConfigSchema;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.ServiceConfig.Heartbeat;
import dev.mpp.node.config.ServiceConfig.ServiceSite;
import dev.mpp.node.config.SiteConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Computes the configuration that a running process uses after a reload. {@link ConfigSchema}
 * defines which keys take effect immediately; this class adds the rules that depend on more than
 * the key.
 *
 * <p>Lease, dead-man and lease store settings never change at runtime. Every site and server keeps
 * the timings it started with, and split-brain safety requires them to be equal. In pair mode the
 * same applies to the checkpoints and {@code rpo}.
 */
record ReloadedConfigMerger(MppConfig running, MppConfig fromFile, boolean pairMode) {
  /** Returns the running configuration with those changes from the file that need no restart. */
  static MppConfig merge(MppConfig running, MppConfig fromFile) {
    return new ReloadedConfigMerger(running, fromFile, running.mode() == MppConfig.Mode.PAIR)
        .merge();
  }

  /**
   * Returns the running configuration updated with those changes from the file that need no
   * restart.
   */
  private MppConfig merge() {
    List<ServiceConfig> services = mergeServices();
    Optional<DnsConfig> dns = running.dns().map(this::mergeDns);
    return ConfigKeys.with(
        mergeRecord("", running, fromFile),
        Map.of("sites", mergeSites(services), "services", services, "dns", dns));
  }

  /** Returns the old record with the new values of the components that need no restart. */
  private <R extends Record> R mergeRecord(String key, R old, R updated) {
    Map<String, Object> values = new HashMap<>();
    for (var component : ConfigKeys.components(old.getClass())) {
      String componentKey = ConfigKeys.keyPath(key, component);
      values.put(
          ConfigKeys.keyName(component),
          mergeValue(
              componentKey,
              ConfigKeys.componentValue(old, component),
              ConfigKeys.componentValue(updated, component)));
    }
    return ConfigKeys.with(old, values);
  }

  /**
   * Returns the updated value if the key can be reloaded, otherwise the old value. Nested blocks
   * are merged key by key.
   */
  private Object mergeValue(String key, Object old, Object updated) {
    if (old instanceof Optional<?> oldOptional
        && oldOptional.isPresent()
        && ConfigKeys.isBlock(oldOptional.get())) {
      return updated instanceof Optional<?> newOptional && newOptional.isPresent()
          ? Optional.of(mergeValue(key, oldOptional.get(), newOptional.get()))
          : old; // Adding or removing a block requires a restart.
    }
    return ConfigKeys.isBlock(old)
        ? mergeRecord(key, (Record) old, (Record) updated)
        : ConfigSchema.requiresRestart(key, pairMode) ? old : updated;
  }

  /**
   * Returns whether other sites can be added, moved and removed now. If this site's own endpoints
   * change too, as with new top-level ports, all such changes wait for the restart.
   */
  private boolean canChangeOtherSites() {
    return running.mode() == MppConfig.Mode.QUORUM
        && fromFile.mode() == MppConfig.Mode.QUORUM
        && running.deployment().equals(fromFile.deployment())
        && fromFile.sites().contains(mergeSite(running.site(running.site())));
  }

  private List<SiteConfig> mergeSites(List<ServiceConfig> services) {
    if (!canChangeOtherSites()) {
      return running.sites().stream().map(this::mergeSite).toList();
    }
    Map<SiteId, SiteConfig> sites = new LinkedHashMap<>();
    fromFile.sites().forEach(site -> sites.put(site.id(), site));
    for (SiteConfig old : running.sites()) {
      SiteConfig updated = sites.get(old.id());
      // A removed site remains while the removal of its pool waits for a restart.
      boolean needsRestart =
          updated == null
              ? services.stream().anyMatch(service -> service.siteIds().contains(old.id()))
              : updated.witness() != old.witness();
      if (needsRestart) {
        sites.put(old.id(), mergeSite(old));
      }
    }
    return List.copyOf(sites.values());
  }

  private SiteConfig mergeSite(SiteConfig old) {
    return fromFile.sites().stream()
        .filter(updated -> updated.id().equals(old.id()))
        .findFirst()
        .map(updated -> mergeRecord("sites[]", old, updated))
        .orElse(old);
  }

  private List<ServiceConfig> mergeServices() {
    return pairMode
        ? running.services().stream()
            .map(
                old ->
                    fromFile
                        .service(old.name())
                        .map(updated -> mergeService(old, updated))
                        .orElse(old))
            .toList()
        : fromFile.services().stream()
            .filter(
                updated ->
                    running.service(updated.name()).isPresent() || usesOnlyAvailableSites(updated))
            .map(
                updated ->
                    running
                        .service(updated.name())
                        .map(old -> mergeService(old, updated))
                        .orElse(updated))
            .toList();
  }

  /** Returns false if a pool is at a site that can have servers only after a restart. */
  private boolean usesOnlyAvailableSites(ServiceConfig service) {
    return service.siteIds().stream()
        .allMatch(
            id ->
                running.sites().stream()
                    .filter(site -> site.id().equals(id))
                    .findFirst()
                    .map(site -> !site.witness())
                    .orElseGet(this::canChangeOtherSites));
  }

  private ServiceConfig mergeService(ServiceConfig old, ServiceConfig updated) {
    // The RPO and the number of ACTIVE servers were validated together with the server list.
    boolean serversChanged = !serversBySite(old).equals(serversBySite(updated));
    boolean compatible =
        topologySettings(old).equals(topologySettings(updated))
            && arePoolsReloadable(old, updated)
            && !(pairMode && serversChanged);
    // The remaining servers may lack commits that another server acknowledged until just now.
    boolean rpoTightened = serversChanged && updated.rpo().compareTo(old.rpo()) < 0;
    ServiceConfig rpoSource = compatible && !rpoTightened ? updated : old;
    // Failsafe mode waits for the restart together with the settings that it requires.
    boolean canEnableFailsafe = compatible && !rpoTightened && running.mode() == fromFile.mode();
    boolean sameHeartbeatMode =
        old.heartbeat().interval().isZero() == updated.heartbeat().interval().isZero();
    Duration interval = (sameHeartbeatMode ? updated : old).heartbeat().interval();
    ServiceConfig applicable =
        ConfigKeys.with(
            updated,
            Map.ofEntries(
                Map.entry("rpo", rpoSource.rpo()),
                Map.entry("rpo.bounded", rpoSource.bound()),
                Map.entry("failsafe", updated.failsafe() && (old.failsafe() || canEnableFailsafe)),
                Map.entry("server-failback", (compatible ? updated : old).roles()),
                Map.entry("heartbeat", new Heartbeat(interval, updated.heartbeat().onStall()))));
    return ConfigKeys.with(
        mergeRecord("services[]", old, applicable),
        Map.of(
            "sites",
            (compatible && canChangeOtherSites() ? updated : old)
                .sites().stream()
                    .map(site -> old.findSite(site.site()).orElse(site))
                    .map(site -> mergeServiceSite(site, updated, compatible))
                    .toList()));
  }

  /**
   * Returns the settings that define how the servers cooperate, independent of which servers there
   * are.
   */
  private static List<Object> topologySettings(ServiceConfig service) {
    return List.of(
        service.roles().getClass(), service.semiSync(), service.replication().isPresent());
  }

  /** Returns whether pools keep their names, and are added or removed only at other sites. */
  private boolean arePoolsReloadable(ServiceConfig old, ServiceConfig updated) {
    boolean sameNames =
        old.sites().stream()
            .allMatch(
                site ->
                    site.pool()
                        .name()
                        .equals(updated.findSite(site.site()).orElse(site).pool().name()));
    boolean keepsLocalPool =
        old.siteIds().contains(running.site()) == updated.siteIds().contains(running.site());
    return sameNames
        && (old.siteIds().equals(updated.siteIds())
            || (keepsLocalPool && canChangeOtherSites() && usesOnlyAvailableSites(updated)));
  }

  private static Map<SiteId, List<PoolConfig.Member>> serversBySite(ServiceConfig service) {
    return service.sites().stream()
        .collect(Collectors.toMap(ServiceSite::site, serviceSite -> serviceSite.pool().servers()));
  }

  /**
   * Applies the reloadable changes to a site's pool.
   *
   * @param service the service's new configuration
   * @param compatible whether changes to pool membership and role rules can be applied without a
   *     restart
   */
  private ServiceSite mergeServiceSite(ServiceSite old, ServiceConfig service, boolean compatible) {
    ServiceSite updated = service.findSite(old.site()).orElse(old);
    PoolConfig pool = updated.pool();
    PoolConfig memberSource = compatible ? pool : old.pool();
    return new ServiceSite(
        old.site(),
        compatible && !pairMode ? updated.addresses() : old.addresses(),
        new PoolConfig(
            old.pool().name(),
            memberSource.servers(),
            memberSource.roles(),
            pool.thresholds(),
            pool.failAt(),
            pool.autoRecovery()),
        // A server becomes an external replica only once it has left its pool.
        updated.externalReplicas().stream()
            .filter(replica -> compatible || !isInPool(replica))
            .toList());
  }

  private boolean isInPool(ServerAddress server) {
    return running.services().stream().anyMatch(s -> s.servers().contains(server));
  }

  private DnsConfig mergeDns(DnsConfig old) {
    DnsConfig updated = fromFile.dns().filter(d -> d.zone().equals(old.zone())).orElse(null);
    if (updated == null) {
      return old;
    }
    // Clients must not cache an address for longer than the running lease duration.
    boolean ttlWithinLease = updated.ttl().compareTo(running.lease().duration()) <= 0;
    boolean listenReloadable =
        canChangeOtherSites()
            && old.listenAddressesOf(running.site())
                .equals(updated.listenAddressesOf(running.site()));
    return ConfigKeys.with(
        mergeRecord("dns", old, updated),
        Map.of(
            "ttl",
            ttlWithinLease ? updated.ttl() : old.ttl(),
            "listen",
            (listenReloadable ? updated : old).listen()));
  }
}
