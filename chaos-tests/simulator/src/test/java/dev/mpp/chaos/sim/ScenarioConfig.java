package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.wiring.ServiceWiring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;

/**
 * The {@code mpp.yml} of a scenario, as each site has loaded it. Like the file that {@code mpp
 * init} writes, it has only the topology and the accounts, so that every other key has its default.
 *
 * @param bySite in the order of the simulator's site indexes
 */
record ScenarioConfig(List<MppConfig> bySite, int dataSites, int serversPerSite) {
  private static final String TEMPLATE =
      """
      deployment: demo
      data-dir: data
      insecure: true
      mode: %s
      sites: [%s]
      checkpoints: [%s]
      notify: [{name: pager, kind: pagerduty, key-file: secret}]
      services:
        - name: db0.eraser.test
          mysql: {user: mpp, password-file: secret}
          replication-account: {user: repl, password-file: secret}
          auto-rejoin: {user: mpp_rejoin, password-file: secret}
          sites: [%s]
      """;

  /**
   * Writes and loads the file.
   *
   * @param options {@code KEY=VALUE} for {@code sites}, {@code servers}, {@code mode}, {@code
   *     paths}, or a key of the service
   */
  static ScenarioConfig load(Path directory, List<String> options)
      throws IOException, ConfigException {
    Map<String, String> keys = new LinkedHashMap<>(Map.of("sites", "2", "servers", "1"));
    for (String option : options) {
      String[] parts = option.split("=", 2);
      keys.put(parts[0], parts.length == 2 ? parts[1] : "");
    }
    int dataSites = Integer.parseInt(keys.remove("sites"));
    int servers = Integer.parseInt(keys.remove("servers"));
    String mode =
        Objects.requireNonNullElse(keys.remove("mode"), dataSites == 1 ? "solo" : "quorum");

    boolean hasPaths = mode.equals("pair") && !"none".equals(keys.remove("paths"));

    List<String> names = new ArrayList<>();
    var sites = new StringJoiner(", ");
    var checkpoints = new StringJoiner(", ");
    var pools = new StringJoiner(", ");
    for (int n = 1; n <= dataSites; n++) {
      names.add("site" + n);
      int priority = n == 1 || dataSites > 2 ? 100 : 50;
      String paths = hasPaths ? ", independent-paths: [\"simple:198.51.100." + n + ":443\"]" : "";
      sites.add(
          "{name: site%d, address: 127.0.%1$d.1, priority: %d%s}".formatted(n, priority, paths));
      checkpoints.add("{site: site%d, probes: [\"%s\"]}".formatted(n, SimUplinks.EXTERNAL));
      pools.add(
          "{site: site%d, addresses: servers, pool: \"%s\"}"
              .formatted(n, describePool(n, servers)));
    }
    if (dataSites % 2 == 0 && !mode.equals("pair")) {
      names.add("witness1");
      sites.add("{name: witness1, address: 127.0.9.1, witness: true}");
    }
    var text = new StringBuilder(TEMPLATE.formatted(mode, sites, checkpoints, pools));
    keys.forEach((key, value) -> text.append("    " + key + ": " + value + "\n"));

    Files.writeString(directory.resolve("secret"), "unused\n");
    Path file = Files.writeString(directory.resolve("mpp.yml"), text);
    List<MppConfig> bySite = new ArrayList<>();
    for (String name : names) {
      bySite.add(ConfigFile.load(file, Optional.of(name)).config());
    }
    return new ScenarioConfig(bySite, dataSites, servers);
  }

  private static String describePool(int site, int servers) {
    var pool = new StringJoiner(";").add("name:site" + site);
    for (int n = 1; n <= servers; n++) {
      pool.add("%s:10.0.%d.%d:3306".formatted(n == 1 ? "primary" : "secondary", site, n));
    }
    return pool.toString();
  }

  /** Returns the servers and networks that match this configuration, without random failures. */
  SimDeployment toDeployment() {
    MppConfig config = bySite.getFirst();
    SiteSettings settings = ServiceWiring.siteSettings(config, "", "", _ -> false);
    ServiceConfig service = config.services().getFirst();
    CheckpointProfile probes = SimUplinks.EXTERNAL.profile();
    return new SimDeployment(
        dataSites,
        bySite.size() - dataSites,
        1,
        serversPerSite,
        true,
        service.rpo() == ServiceConfig.Rpo.ZERO,
        true,
        service.bound(),
        settings.timing(),
        0,
        service.poll().interval().toNanos(),
        service.holdDown().toNanos(),
        20 * SimWorld.MS,
        0,
        0,
        false,
        service.siteFailback() == ServiceConfig.SiteFailback.AUTO,
        1,
        probes.interval().toNanos(),
        probes.timeout().toNanos());
  }

  Scenario toScenario() {
    boolean failsafe = bySite.getFirst().services().getFirst().failsafe();
    return new Scenario(1, bySite.size(), failsafe ? Set.of(Feature.FAILSAFE) : Set.of());
  }
}
