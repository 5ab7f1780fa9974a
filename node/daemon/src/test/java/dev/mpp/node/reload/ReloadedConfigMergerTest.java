package dev.mpp.node.reload;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.ConfigSchema;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig.Rpo;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.proto.v1.ConfigChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which configuration keys take effect on reload and which need a restart. */
final class ReloadedConfigMergerTest {
  private static final String FILE =
      """
      deployment: shop
      site: w
      MORE
      sites:
        - {name: a, address: 127.0.1.1}
        - {name: b, address: 127.0.2.1}
        - {name: w, address: 127.0.3.1, witness: true}
      services:
        - name: db.example.com
          replication: circular
          rpo: availability
          fence: {hooks: [{command: [/bin/power, "-p", hunter2]}]}
          mysql: {user: mpp, password-file: secrets/mpp}
          sites:
            - {site: a, addresses: servers, pool: "name:a;primary:127.0.1.1;secondary:127.0.1.2"}
            - {site: b, addresses: [127.0.2.1], pool: "name:b;primary:127.0.2.1"}
      """;

  @TempDir private Path dir;

  private static MppConfig.Mode otherMode(MppConfig.Mode mode) {
    return mode == MppConfig.Mode.PAIR ? MppConfig.Mode.QUORUM : MppConfig.Mode.PAIR;
  }

  /** Maps every key to whether a change takes effect immediately. */
  private static Map<String, Boolean> reloadableByKey(MppConfig.Mode mode) {
    Map<String, Boolean> reloadable = new TreeMap<>();
    MppConfig first = ConfigVariants.ALL.getFirst();
    MppConfig running = withMode(mode, first);
    for (MppConfig variant : ConfigVariants.ALL.subList(1, ConfigVariants.ALL.size())) {
      MppConfig reloaded =
          withMode(variant.mode() == first.mode() ? mode : otherMode(mode), variant);
      List<ConfigChange> changes =
          ConfigReloader.diff(running, ReloadedConfigMerger.merge(running, reloaded), reloaded);
      assertFalse(changes.isEmpty(), () -> "a change that no key shows: " + variant);
      changes.forEach(
          c -> reloadable.merge(c.getKey(), !c.getRequiresRestart(), Boolean::logicalAnd));
    }
    return reloadable;
  }

  private static MppConfig withMode(MppConfig.Mode mode, MppConfig c) {
    return ConfigKeys.with(c, Map.of("mode", mode));
  }

  @Test
  void schemaMatchesReloadBehaviorOfEveryKey() {
    for (MppConfig.Mode mode : List.of(MppConfig.Mode.QUORUM, MppConfig.Mode.PAIR)) {
      reloadableByKey(mode)
          .forEach(
              (key, immediate) ->
                  assertEquals(
                      !ConfigSchema.requiresRestart(key, mode == MppConfig.Mode.PAIR),
                      immediate,
                      mode + key));
    }
  }

  private MppConfig parse(String text) throws IOException, ConfigException {
    return ConfigFixtures.config(dir, text.replace("MORE\n", ""));
  }

  private List<String> changes(String from, String to) throws IOException, ConfigException {
    assertContains(FILE, from);
    MppConfig running = parse(FILE);
    MppConfig reloaded = parse(FILE.replace(from, to));
    return ConfigReloader.diff(running, ReloadedConfigMerger.merge(running, reloaded), reloaded)
        .stream()
        .map(
            c ->
                "%s %s %s > %s"
                    .formatted(
                        c.getRequiresRestart() ? "later" : "now",
                        c.getKey(),
                        c.getBefore(),
                        c.getAfter()))
        .toList();
  }

  private static final String MANAGED =
      FILE.replace(
          "replication: circular", "replication-account: {user: r, password-file: secrets/mpp}");

  @Test
  void rpoChangeAppliesImmediatelyWithThreeSites() throws Exception {
    String threeSiteYaml =
        MANAGED
                .replace("/bin/power", "/bin/true")
                .replace(", witness: true", "")
                .replace("site: w\n", "site: a\n")
            + "      - {site: w, addresses: [127.0.3.1], pool: \"name:w;primary:127.0.3.1\"}\n";
    Files.createDirectories(dir.resolve("secrets"));
    Files.writeString(dir.resolve("secrets/mpp"), "secret");
    MppConfig availability = parse(threeSiteYaml);
    MppConfig zero = parse(threeSiteYaml.replace("availability", "zero"));
    assertEquals(
        Rpo.ZERO, ReloadedConfigMerger.merge(availability, zero).services().getFirst().rpo());
    assertEquals(
        Rpo.AVAILABILITY,
        ReloadedConfigMerger.merge(zero, availability).services().getFirst().rpo());
  }

  @Test
  void singleSiteUsesRpoZeroWithThreeServersOrWhenConfigured() throws Exception {
    String singleSiteYaml = MANAGED.replaceFirst(" *- \\{site: b.*\n", "");
    String defaultRpoYaml = singleSiteYaml.replace("rpo: availability", "");
    MppConfig pair = parse(defaultRpoYaml);
    MppConfig threeServers =
        parse(defaultRpoYaml.replace("secondary:", "secondary:192.0.2.77;secondary:"));
    assertEquals(Rpo.AVAILABILITY, pair.services().getFirst().rpo());
    assertEquals(Rpo.ZERO, threeServers.services().getFirst().rpo());
    assertEquals(
        Rpo.AVAILABILITY,
        ReloadedConfigMerger.merge(pair, threeServers).services().getFirst().rpo());

    MppConfig explicitZero = parse(singleSiteYaml.replace("availability", "zero"));
    assertEquals(Rpo.ZERO, explicitZero.services().getFirst().rpo());
  }

  @Test
  void appliesInterdependentKeysTogether() throws Exception {
    String service = FILE.substring(FILE.indexOf("rpo:"), FILE.indexOf("- {site: b"));
    String pool = "services[db.example.com].sites[a].pool name:a;primary:127.0.1.1";
    assertEquals(
        List.of(
            "later services[db.example.com].rpo availability > zero",
            "later services[db.example.com].failsafe false > true",
            "now " + pool + ";secondary:127.0.1.2 > name:a;primary:127.0.1.1"),
        changes(
            service, service.replace("availability", "zero").replace(";secondary:127.0.1.2", "")),
        "the server that is taken out may have acknowledged alone until now");
    assertEquals(
        List.of(
            "later services[db.example.com].semi-sync true > false",
            "later " + pool + ";secondary:127.0.1.2 > name:a;primary:127.0.1.1"),
        changes(
            service,
            service
                .replace("availability", "availability\n    semi-sync: false")
                .replace(";secondary:127.0.1.2", "")));
    assertEquals(
        List.of("later lease.duration 6s > 20s", "later dns none > configured"),
        changes(
            "MORE\n",
            """
            lease: {duration: 20s}
            dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}]}
            """));
  }

  @Test
  void serverBecomesExternalReplicaOnlyAfterLeavingPool() throws Exception {
    String service = FILE.substring(FILE.indexOf("rpo:"), FILE.indexOf("- {site: b"));
    String moved = service.replace(";secondary:127.0.1.2\"", "\", external-replicas: [127.0.1.2]");
    String key = "services[db.example.com].sites[a].external-replicas none > 127.0.1.2:3306";
    assertEquals("now " + key, changes(service, moved).getLast());
    assertEquals(
        "later " + key,
        changes(service, moved.replace("availability", "availability\n    semi-sync: false"))
            .getLast());
  }

  @Test
  void theFirstEntryOfAListIsOneChange() throws Exception {
    assertEquals(
        List.of("now checkpoints[a] none > configured"),
        changes("MORE\n", "checkpoints: [{site: a, probes: [\"edge:simple:127.0.9.1:80\"]}]\n"));
  }

  @Test
  void movesOtherSitesButNotTheLocalSite() throws Exception {
    assertEquals(
        List.of("now sites[b].address 127.0.2.1 > 127.0.2.9"),
        changes("address: 127.0.2.1", "address: 127.0.2.9"));
    assertEquals(
        List.of("later sites[w].address 127.0.3.1 > 127.0.3.9"), changes("127.0.3.1", "127.0.3.9"));
    assertFalse(
        changes("MORE\n", "ports: {exchange: 7999}\n").stream()
            .anyMatch(change -> change.startsWith("now")));
  }

  @Test
  void addsAndRemovesSiteTogetherWithItsPool() throws Exception {
    MppConfig three = parse(MANAGED);
    MppConfig four =
        parse(
            MANAGED.replace("services:", "  - {name: c, address: 127.0.4.1}\nservices:")
                + "      - {site: c, addresses: [127.0.4.1], pool: \"name:c;primary:127.0.4.1\"}\n");
    assertEquals(four.configHash(), ReloadedConfigMerger.merge(three, four).configHash());
    assertEquals(three.configHash(), ReloadedConfigMerger.merge(four, three).configHash());
    // A change of the replication mode defers the removal of the pool.
    assertEquals(four.sites(), ReloadedConfigMerger.merge(four, parse(FILE)).sites());
  }

  @Test
  void hidesCommandArguments() throws Exception {
    assertEquals(
        List.of(
            "now services[db.example.com].fence.hooks /bin/power …, deadline 10s, when"
                + " failed > (changed, value hidden)"),
        changes("hunter2", "hunter3"));
  }
}
