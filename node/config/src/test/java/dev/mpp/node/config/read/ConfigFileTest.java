package dev.mpp.node.config.read;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.node.config.ConfigFixtures.edit;
import static dev.mpp.node.config.ConfigFixtures.minimal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.dns.zone.StalePolicy;
import dev.mpp.node.config.CheckpointsConfig;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.FenceConfig;
import dev.mpp.node.config.LeaseConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.config.SiteConfig.Ports;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests loading of configuration files, their defaults, their hash and the validation report. */
class ConfigFileTest {
  @TempDir Path dir;

  private MppConfig loadFullConfig() throws Exception {
    ConfigFixtures.writeSecret(dir, "s3cret", "rw-------");
    ConfigFile.Loaded loaded = ConfigFixtures.load(dir, ConfigFixtures.resource("good.yml"));
    assertEquals(List.of(), loaded.warnings());
    return loaded.config();
  }

  @Test
  void replicationAccountEnablesManagedReplication() throws Exception {
    String pair = minimal();
    String account = "    replication-account: {user: repl, password-env: PATH}\n    mysql: ";
    for (String text : List.of(pair, edit(pair, "    mysql: ", account))) {
      ConfigFile.Loaded loaded = ConfigFixtures.load(dir, text);
      assertEquals(List.of(), loaded.warnings());
      assertEquals(
          !text.equals(pair), loaded.config().services().getFirst().replication().isPresent());
    }
  }

  @Test
  void loadsSiteWithTwoInstances() throws Exception {
    String text =
        minimal()
            .replace(
                "{name: a, address: 127.0.1.1}",
                "{name: a, instances: [{name: x, address: 127.0.1.1}, {name: y, address:"
                    + " 127.0.1.2}]}");
    var file = ConfigFixtures.write(dir, text);
    MppConfig y =
        ConfigFile.load(file, Optional.empty(), Optional.of("y"), spec -> Optional.empty())
            .config();
    assertEquals("127.0.1.2", y.localSite().address());
    assertEquals("127.0.1.1", y.site(y.site()).address());
    assertEquals(Optional.of(new SiteConfig.Instance("x", "127.0.1.1")), y.peerInstance());
    assertEquals(dir.resolve("data/a-y"), y.dataDir());
    assertFalse(y.isVoter());
    MppConfig x =
        ConfigFile.load(file, Optional.empty(), Optional.of("x"), spec -> Optional.empty())
            .config();
    assertTrue(x.isVoter());
    assertEquals(x.configHash(), y.configHash());
    MppConfig b = ConfigFile.load(file, Optional.of("b")).config();
    assertEquals(Optional.empty(), b.peerInstance());
    assertTrue(b.isVoter());
  }

  @Test
  void readsEveryKey() throws Exception {
    MppConfig config = loadFullConfig();
    assertEquals("demo", config.deployment());
    assertEquals(new SiteId("site1"), config.localSite().id());
    assertEquals(200, config.localSite().priority());
    assertEquals(dir.resolve("data/site1"), config.dataDir());
    assertEquals(new Ports(7400, 7401, 7402, 7480, 5353, 7403), config.localSite().ports());
    assertEquals(new Ports(7400, 7401, 7402, 7999, 5353, 7403), config.peers().getFirst().ports());
    assertTrue(config.site(new SiteId("witness")).witness());
    assertEquals(LeaseProfile.DEFAULT, config.lease().profile());
    assertEquals(Duration.ofSeconds(6), config.lease().duration());

    ServiceConfig service = config.services().getFirst();
    assertEquals("db.example.com", service.name().name());
    assertEquals(ServiceConfig.Rpo.AVAILABILITY, service.rpo());
    assertEquals(Duration.ofMillis(250), service.poll().retryInterval());
    assertEquals(HealthLevel.FAIL, service.failAt());
    assertEquals(Reach.GLOBAL, service.requireReachability());
    assertEquals("s3cret", service.mysql().password().reveal());
    assertEquals(
        List.of(ServerAddress.parse("127.0.1.1:13306"), ServerAddress.parse("127.0.1.2:3306")),
        service.findSite(new SiteId("site1")).orElseThrow().pool().servers().stream()
            .map(n -> n.address())
            .toList());
    assertEquals(
        new ServerAddress("2001:db8::3", 3307),
        service.findSite(new SiteId("site2")).orElseThrow().pool().servers().getLast().address());
    assertEquals(Optional.empty(), service.findSite(new SiteId("witness")));

    assertEquals(4, config.checkpointsOf(config.site()).orElseThrow().probes().size());
    CheckpointsConfig.Profile web = config.profiles().get("web");
    assertEquals(Optional.of("/ok"), web == null ? Optional.empty() : web.path());
    DnsConfig dns = config.dns().orElseThrow();
    assertEquals("ns2.example.com", dns.nameServers().getLast().name());
    assertEquals(StalePolicy.SERVFAIL, dns.stale());
  }

  @Test
  void readsBoundedRpoAndFenceHooks() throws Exception {
    String text =
        minimal()
            .replace(
                "mysql: {user",
                """
                rpo: {bounded: {seconds: 7, transactions: 1000}}
                    fence: {hooks: [{command: [/bin/echo, off], when: always, deadline: 3s},
                      {command: [/bin/true], unreachable-is-fenced: true}]}
                    mysql: {user\
                """
                    .stripIndent());
    var loaded = ConfigFixtures.load(dir, text);
    ServiceConfig service = loaded.config().services().getFirst();
    assertEquals(ServiceConfig.Rpo.BOUNDED, service.rpo());
    assertEquals("{seconds: 7, transactions: 1000}", service.bound().orElseThrow().toString());
    assertEquals(
        List.of(
            new FenceConfig.Hook(
                List.of("/bin/echo", "off"),
                Duration.ofSeconds(3),
                FenceConfig.HookWhen.ALWAYS,
                false),
            new FenceConfig.Hook(
                List.of("/bin/true"), Duration.ofSeconds(10), FenceConfig.HookWhen.FAILED, true)),
        service.fence().hooks());
    assertEquals(new dev.mpp.core.settings.FenceHookPolicy(true, true), service.fence().policy());
    assertEquals(1, loaded.warnings().size(), loaded.warnings().toString());
    assertContains(
        loaded.warnings().getFirst().toString(),
        "less than lease.duration + poll.interval + 1s = 8s");
  }

  @Test
  void appliesDefaults() throws Exception {
    var loaded = ConfigFixtures.load(dir, minimal());
    MppConfig config = loaded.config();
    assertEquals(List.of(), loaded.warnings());
    assertEquals(dir.resolve("data/a"), config.dataDir());
    assertEquals(new Ports(7400, 7401, 7402, 7480, 53, 7403), config.localSite().ports());
    Duration second = Duration.ofSeconds(1);
    assertEquals(new LeaseConfig.Election(second, second.multipliedBy(2)), config.election());
    assertEquals(new LeaseConfig.DeadMan(second.multipliedBy(2), second, second), config.deadMan());
    ServiceConfig service = config.services().getFirst();
    assertEquals(Duration.ofMillis(250), service.poll().retryInterval());
    assertEquals(Duration.ofMillis(700), service.poll().timeout());
    assertEquals(ServiceConfig.Recovery.PROVEN, service.recovery());
    assertEquals("mpp", service.mysql().schema());
    assertTrue(service.semiSync());
    assertEquals(Optional.empty(), config.dns());
    assertEquals(System.getenv("PATH"), service.mysql().password().reveal());
  }

  @Test
  void everyLeaseProfilePassesValidation() throws Exception {
    Map<String, Integer> durations = Map.of("default", 6000, "fast", 4500, "wan", 12_000);
    for (String profile : durations.keySet()) {
      MppConfig config =
          ConfigFixtures.config(dir, minimal() + "lease: {profile: " + profile + "}");
      assertEquals(profile, config.lease().profile().name().toLowerCase(Locale.ROOT));
      assertEquals(durations.get(profile), (int) config.lease().duration().toMillis());
    }
  }

  @Test
  void commandLineOverridesSite() throws Exception {
    Path file = ConfigFixtures.write(dir, minimal());
    MppConfig b = ConfigFile.load(file, Optional.of("b")).config();
    assertEquals(new SiteId("b"), b.site());
    assertEquals(dir.resolve("data/b"), b.dataDir());
    assertEquals(ConfigFile.load(file, Optional.empty()).config().configHash(), b.configHash());

    assertThrowsWithMessage(
        ConfigException.class, () -> ConfigFile.load(file, Optional.of("c")), "command line");
  }

  @Test
  void hashDependsOnValuesNotFormatting() throws Exception {
    String minimal = minimal();
    String hash = ConfigFixtures.config(dir, minimal).configHash();
    String sameMeaning = "# comment\ndata-dir: elsewhere\nlease: {duration: 6000ms}\n" + minimal;
    assertEquals(hash, ConfigFixtures.config(dir, sameMeaning).configHash());
    String otherMeaning = "lease: {duration: 7s}\n" + minimal;
    assertNotEquals(hash, ConfigFixtures.config(dir, otherMeaning).configHash());
    assertEquals("e3b0c44298fc1c14".length(), hash.length());
  }

  @Test
  void reportsAllProblemsAtOnce() throws Exception {
    Path file = ConfigFixtures.write(dir, ConfigFixtures.resource("horrible.yml"));
    ConfigException failure =
        assertThrows(ConfigException.class, () -> ConfigFile.load(file, Optional.empty()));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ConfigReport.print(new PrintStream(out, true, StandardCharsets.UTF_8), failure);
    String report = out.toString(StandardCharsets.UTF_8).replace(file.toString(), "mpp.yml");
    assertNotContains(report, "hunter2");
    assertTrue(failure.problems().size() >= 15, report);
    if (Boolean.getBoolean("mpp.record")) {
      Files.writeString(Path.of("src/test/resources/config/horrible.report.txt"), report);
    }
    assertEquals(ConfigFixtures.resource("horrible.report.txt"), report);
  }

  @Test
  void summarisesValidFile() throws Exception {
    var loaded = ConfigFixtures.load(dir, minimal());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ConfigReport.printSummary(
        new PrintStream(out, true, StandardCharsets.UTF_8),
        loaded,
        List.of("warning: of a certificate"));
    assertEquals(
        "warning: of a certificate"
            + System.lineSeparator()
            + "The configuration is valid, 1 warning."
            + System.lineSeparator()
            + "deployment demo, quorum mode, site a (3 in total), 1 service, configuration "
            + loaded.config().configHash()
            + System.lineSeparator(),
        out.toString(StandardCharsets.UTF_8));
  }

  @Test
  void toStringHidesSecrets() throws Exception {
    MppConfig config = loadFullConfig();
    config.services().getFirst().mysql().password().reveal();
    assertNotContains(config.toString(), "s3cret");
    assertContains(config.toString(), "(secret from file secrets/mpp)");
  }

  @Test
  void enablesFailsafeModeByDefaultOnlyWhereItApplies() throws Exception {
    assertTrue(ConfigFixtures.load(dir, minimal()).config().services().getFirst().failsafe());
    for (String text :
        List.of(
            edit(minimal(), "    mysql: ", "    failsafe: false\n    mysql: "),
            edit(minimal(), "    mysql: ", "    rpo: availability\n    mysql: "),
            minimal().replaceFirst(",\\s*\\{[^{}]*witness: true[^{}]*}", ""))) {
      var loaded = ConfigFixtures.load(dir, text);
      assertFalse(loaded.config().services().getFirst().failsafe(), text);
      assertNotContains(loaded.warnings().toString(), "failsafe");
    }
  }

  @Test
  void needsLoginBarrierByDefaultOnlyWithRpoZero() throws Exception {
    assertTrue(
        ConfigFixtures.load(dir, minimal()).config().services().getFirst().needsLoginBarrier());
    for (String key : List.of("login-barrier: false", "rpo: availability")) {
      String text = edit(minimal(), "    mysql: ", "    " + key + "\n    mysql: ");
      assertFalse(
          ConfigFixtures.load(dir, text).config().services().getFirst().needsLoginBarrier(), key);
    }
  }

  @Test
  void hasNoFailoverBudgetByDefault() throws Exception {
    assertEquals(
        Optional.empty(),
        ConfigFixtures.load(dir, minimal()).config().services().getFirst().failoverBudget());
  }

  @Test
  void warnsThatFailsafeModeNeedsWitness() throws Exception {
    String text = edit(minimal(), "    mysql: ", "    failsafe: true\n    mysql: ");
    assertEquals(List.of(), ConfigFixtures.load(dir, text).warnings());
    String withoutWitness = text.replaceFirst(",\\s*\\{[^{}]*witness: true[^{}]*}", "");
    assertContains(
        ConfigFixtures.load(dir, withoutWitness).warnings().toString(),
        "services[0].failsafe has no effect");
  }
}
