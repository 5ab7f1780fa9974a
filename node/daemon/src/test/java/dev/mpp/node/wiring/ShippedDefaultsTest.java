package dev.mpp.node.wiring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.settings.SiteSettings.ServiceOptions;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that a minimal {@code mpp.yml} gives the controller the settings from which the tests, the
 * simulator and the benchmarks start: {@link SiteSettings.Service#of} and {@link LeaseProfile}.
 */
class ShippedDefaultsTest {
  /** The account that {@code mpp init} writes for every service with replicas. */
  private static final String ACCOUNT = "replication-account: {user: repl, password-env: PATH}";

  private record Topology(int dataSites, int witnesses, int serversPerSite) {
    static final Topology STANDARD = new Topology(2, 1, 1);

    int nodeCount() {
      return dataSites + witnesses;
    }

    /** Returns the pool of the site with this one-based number. */
    String poolSpec(int site) {
      var spec = new StringBuilder("name:p%d;primary:127.0.%d.1".formatted(site, site));
      for (int server = 2; server <= serversPerSite; server++) {
        spec.append(";secondary:127.0.%d.%d".formatted(site, server));
      }
      return spec.toString();
    }
  }

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    // data sites, witnesses, servers per site, rpo: zero, failsafe
    "1, 0, 1, true, false",
    "1, 0, 2, false, false",
    "1, 0, 3, true, false",
    "2, 0, 1, true, false",
    "2, 1, 1, true, true",
    "2, 1, 2, true, true",
    "3, 0, 1, true, true",
    "4, 1, 1, true, true"
  })
  void minimalFileWiresToDefaultsOfItsTopology(
      int dataSites, int witnesses, int serversPerSite, boolean rpoZero, boolean failsafe)
      throws Exception {
    SiteSettings.Service service =
        assertSameSettings(new Topology(dataSites, witnesses, serversPerSite), ACCOUNT, _ -> {});
    assertEquals(rpoZero, service.rpoZero(), "rpo: zero");
    assertEquals(failsafe, service.failsafe(), "failsafe");
  }

  @Test
  void changedKeyMovesTheSameDependentDefaults() throws Exception {
    Topology standard = Topology.STANDARD;
    assertSameSettings(standard, "", options -> options.managedReplication = false);
    assertSameSettings(
        standard, ACCOUNT + ", rpo: availability", options -> options.rpoZero = false);
    assertSameSettings(
        standard, ACCOUNT + ", failsafe: false", options -> options.failsafe = false);
    assertSameSettings(
        standard,
        ACCOUNT + ", rpo: {bounded: {transactions: 5}}",
        options ->
            options.rpoBound = Optional.of(new RpoBound(OptionalLong.empty(), OptionalLong.of(5))));
    assertSameSettings(
        standard,
        ACCOUNT + ", poll: {interval: 2s}",
        options -> options.pollIntervalNanos = 2_000_000_000L);
    assertSameSettings(
        new Topology(1, 0, 3), ACCOUNT + ", semi-sync: false", options -> options.semiSync = false);
  }

  @Test
  void clusterWiresToItsOwnDefaults() throws Exception {
    var topology = new Topology(3, 0, 1);
    SiteSettings.Service wired = wire(load(topology, "", "logic: cluster")).services().getFirst();
    assertEquals(new RoleRule.Cluster(1, 1), wired.pool().roles());
    assertEquals(
        SiteSettings.Service.of(wired.name(), wired.pool(), wired.pools(), 3, _ -> {}), wired);
  }

  @ParameterizedTest
  @EnumSource
  void leaseProfileWiresToItsPreset(LeaseProfile profile) throws Exception {
    String key =
        profile == LeaseProfile.DEFAULT
            ? ""
            : "lease: {profile: %s}".formatted(profile.name().toLowerCase(Locale.ROOT));
    MppConfig config = load(Topology.STANDARD, key, ACCOUNT);
    assertEquals(profile.timing(), wire(config).timing());
    assertEquals(profile.electionMin(), config.election().min());
    assertEquals(profile.electionMax(), config.election().max());
  }

  /** Compares the service of a file with these keys to the service with these changes. */
  private SiteSettings.Service assertSameSettings(
      Topology topology, String serviceKeys, Consumer<ServiceOptions> changes)
      throws IOException, ConfigException {
    SiteSettings.Service wired = wire(load(topology, "", serviceKeys)).services().getFirst();
    Map<SiteId, List<ServerAddress>> pools = new LinkedHashMap<>();
    for (int site = 1; site <= topology.dataSites(); site++) {
      pools.put(new SiteId("s" + site), PoolConfig.parse(topology.poolSpec(site)).addresses());
    }
    PoolConfig pool = PoolConfig.parse(topology.poolSpec(1));
    assertEquals(
        SiteSettings.Service.of(wired.name(), pool, pools, topology.nodeCount(), changes),
        wired,
        serviceKeys);
    return wired;
  }

  private static SiteSettings wire(MppConfig config) {
    return ServiceWiring.siteSettings(config, "run-1", "test", _ -> false);
  }

  private MppConfig load(Topology topology, String topLevelKey, String serviceKeys)
      throws IOException, ConfigException {
    var sites = new StringBuilder();
    var pools = new StringBuilder();
    for (int site = 1; site <= topology.nodeCount(); site++) {
      boolean witness = site > topology.dataSites();
      sites.append(
          "{name: s%d, address: 127.0.%d.1, witness: %s}, ".formatted(site, site, witness));
      if (!witness) {
        pools.append(
            "{site: s%d, addresses: servers, pool: \"%s\"}, "
                .formatted(site, topology.poolSpec(site)));
      }
    }
    return ConfigFixtures.config(
        directory,
        """
        deployment: demo
        site: s1
        %s
        %s
        sites: [%s]
        services:
          - {name: db.example.com, mysql: {user: mpp, password-env: PATH}, sites: [%s], %s}
        """
            .formatted(
                topology.nodeCount() == 2 ? "mode: pair" : "",
                topLevelKey,
                sites,
                pools,
                serviceKeys));
  }
}
