package dev.mpp.node.config.read;

import dev.mpp.core.lease.LeaseStoreLimits;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.reachability.CheckpointMethod;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.ServiceDefaults;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.dns.zonefile.ZoneFileException;
import dev.mpp.node.config.CheckpointSpecResolver;
import dev.mpp.node.config.CheckpointsConfig;
import dev.mpp.node.config.ConfigKey;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.MySqlConfig;
import dev.mpp.node.config.MySqlConfig.ConfiguredPath;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.config.Utf8Text;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.SpellingSuggestions;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the configuration records for one file. Handles defaults that depend on other keys and
 * values combined from several keys. Single use; not thread-safe.
 */
final class ConfigReader {
  /** The delivery record type for each notification kind. */
  private static final Map<String, Class<? extends Record>> DELIVERY_TYPES =
      Map.of(
          "webhook", NotifyConfig.Webhook.class,
          "slack", NotifyConfig.Slack.class,
          "teams", NotifyConfig.Teams.class,
          "pagerduty", NotifyConfig.PagerDuty.class,
          "email", NotifyConfig.Mail.class);

  private final ConfigBlock root;

  /** This node's site; empty if it could not be determined. */
  private Optional<SiteConfig> localSite = Optional.empty();

  ConfigReader(ConfigBlock root) {
    this.root = root;
  }

  /**
   * Reads and validates the configuration.
   *
   * @param site overrides the file's {@code site:}
   * @param instance overrides the file's {@code instance:}
   * @param findProbeProblem returns why this host cannot probe a checkpoint
   */
  MppConfig read(
      Optional<String> site,
      Optional<String> instance,
      Function<CheckpointSpec, Optional<String>> findProbeProblem)
      throws ConfigException {
    requireAtMost("services", LeaseStoreLimits.MAX_SERVICES);
    List<SiteConfig> sites = readSites();
    int siteCount = root.listSize("sites");
    root.setDefault(
        "mode", ConfigValidator.modeForSiteCount(siteCount).name().toLowerCase(Locale.ROOT));
    Optional<SiteId> id =
        site.isEmpty()
            ? readLocalSite(sites)
            : resolveSite(sites, site.get(), "on the command line");
    localSite = sites.stream().filter(s -> id.filter(s.id()::equals).isPresent()).findFirst();
    root.usedLocally = localSite.isPresent();
    id.ifPresent(siteId -> root.context.site = siteId.name());
    Optional<String> instanceName = localSite.flatMap(s -> resolveInstance(s, instance));
    String directory =
        Stream.concat(id.map(SiteId::name).stream(), instanceName.stream())
            .collect(Collectors.joining("-"));
    root.setDefault("data-dir", root.resolvePath("data/" + directory));

    // With TLS, unauthenticated dashboard access must be enabled explicitly.
    root.setDefault("dashboard", !root.has("tls"));
    root.context.profile = root.block("lease").get(String.class, "profile");
    List<ConfigBlock> services = root.entries("services");
    services.forEach(
        s -> s.find(ServiceName.class, "name").ifPresent(n -> root.context.services.add(n.name())));
    Map<String, CheckpointsConfig.Profile> profiles = readProfiles();
    applyHttpsDefaults();
    Map<String, Object> overrides = new HashMap<>(Map.of("instance", instanceName, "sites", sites));
    overrides.put("deployment", root.find(String.class, "deployment").orElse(""));
    overrides.put("site", id.orElse(new SiteId("unknown")));
    overrides.put(
        "services", services.stream().flatMap(s -> readService(s, siteCount).stream()).toList());
    overrides.put("profiles", profiles);
    overrides.put("checkpoints", readCheckpoints(profiles));
    overrides.put("dns", readDns());
    overrides.put("publish", PublishConfigReader.read(root));
    overrides.put(
        ConfigKey.INLINE,
        root.toRecord(NotifyConfig.class, Map.of("notify", readNotificationTargets()))
            .orElseThrow());
    MppConfig config = root.toRecord(MppConfig.class, overrides).orElseThrow();
    ConfigValidator validator = new ConfigValidator(config, root);
    validator.validate();
    root.context.findings.throwIfErrors();
    validator.collectWarnings(findProbeProblem);
    return config;
  }

  /** Refuses an oversized list before its entries are read. */
  private void requireAtMost(String key, int limit) throws ConfigException {
    if (root.listSize(key) > limit) {
      root.reportError(
          key,
          "@ has %d entries, but the limit is %d".formatted(root.listSize(key), limit),
          "divide them among several deployments");
      root.context.findings.throwIfErrors();
    }
  }

  private List<SiteConfig> readSites() {
    SiteConfig.Ports ports = root.block("ports").toRecord(SiteConfig.Ports.class).orElseThrow();
    List<SiteConfig> sites = new ArrayList<>();
    for (ConfigBlock site : root.entries("sites")) {
      site.rawScalars("name").filter(n -> !n.isBlank()).forEach(root.context.sites::add);
      ConfigKeys.valuesByKey(ports).forEach(site.block("ports")::setDefault);
      // The first instance votes. The validator reports an empty list.
      Optional<ConfigBlock> first = site.entries("instances").stream().findFirst();
      String address = first.flatMap(i -> i.find(String.class, "address")).orElse("localhost");
      Map<String, String> overrides = site.has("instances") ? Map.of("address", address) : Map.of();
      site.toRecord(SiteConfig.class, overrides).ifPresent(sites::add);
    }
    return sites;
  }

  /** Reads the {@code site} key or, without that key, the host's site file. */
  private Optional<SiteId> readLocalSite(List<SiteConfig> sites) {
    Path file = root.resolvePath(ConfigFile.SITE_FILE).path();
    if (root.has("site") || !Files.isRegularFile(file)) {
      return root.find(SiteId.class, "site");
    }
    try {
      return resolveSite(sites, Utf8Text.read(file).strip(), "in " + file);
    } catch (IOException e) {
      root.reportError(
          "sites",
          "cannot read this host's site from " + file,
          "the file must be UTF-8 and readable; or pass --site");
      return Optional.empty();
    }
  }

  /** Resolves a site given outside the configuration, reporting an unknown name. */
  private Optional<SiteId> resolveSite(List<SiteConfig> sites, String name, String origin) {
    Collection<String> names = root.context.sites;
    if (!names.contains(name)) {
      root.reportError(
          "sites",
          "@ does not list \"" + name + "\", the site given " + origin,
          SpellingSuggestions.suggestOrList(name, names, "the sites are "));
    }
    return sites.stream().map(SiteConfig::id).filter(s -> s.name().equals(name)).findFirst();
  }

  /** Returns the instance named by the override or the file, reporting an unknown name. */
  private Optional<String> resolveInstance(SiteConfig site, Optional<String> override) {
    List<String> names = site.instances().stream().map(SiteConfig.Instance::name).toList();
    Optional<String> name = override.or(() -> root.find(String.class, "instance"));
    if (name.isPresent() && !names.contains(name.get())) {
      root.reportError(
          override.isEmpty() ? "instance" : "sites",
          "@ is invalid: site %s has no instance \"%s\"".formatted(site.id(), name.get()),
          names.isEmpty()
              ? "remove --instance and the instance key"
              : "use --instance " + String.join(" or --instance ", names));
      return Optional.empty();
    }
    return name;
  }

  /** Defaults the HTTPS certificate and key to the site's. */
  private void applyHttpsDefaults() {
    ConfigBlock https = root.block("https");
    if (root.has("tls") && !https.has("certificate") && !https.has("key")) {
      Optional<TlsFiles> tls = root.block("tls").toRecord(TlsFiles.class);
      https.setDefault("certificate", tls.map(TlsFiles::certificate).orElse(Path.of("")));
      https.setDefault("key", tls.map(TlsFiles::key).orElse(Path.of("")));
    }
  }

  private Optional<ServiceConfig> readService(ConfigBlock service, int siteCount) {
    Map<String, Object> overrides = new HashMap<>(readRpo(service));
    ConfigBlock poll = service.block("poll");
    Duration interval = poll.get(Duration.class, "interval");
    Duration maxTimeout = Duration.ofSeconds(4);
    Duration scaledTimeout = interval.multipliedBy(7).dividedBy(10);
    poll.setDefault("retry-interval", ServiceDefaults.retryInterval(interval));
    poll.setDefault(
        "timeout", scaledTimeout.compareTo(maxTimeout) < 0 ? scaledTimeout : maxTimeout);

    boolean cluster = service.get(String.class, "logic").equals("cluster");
    Optional<RoleRule> active = service.find(RoleRule.class, "active");
    RoleRule roles =
        cluster
            ? active.orElse(new RoleRule.Cluster(1, 1))
            : new RoleRule.Failover(service.get(Failback.class, "server-failback"));
    List<ServiceConfig.ServiceSite> sites =
        service.entries("sites").stream()
            .flatMap(entry -> readServiceSite(entry, service, roles).stream())
            .toList();
    service.usedLocally = sites.stream().anyMatch(entry -> isLocalSite(entry.site().name()));

    int serverCount = sites.stream().mapToInt(entry -> entry.pool().servers().size()).sum();
    applyTopologyDefaults(
        service, new ServiceDefaults(roles.kind(), siteCount, sites.size(), serverCount));
    boolean managed = service.get(String.class, "replication").equals("managed");
    Optional<MySqlConfig.Replication> account = Optional.empty();
    if (service.has("replication-account")) {
      ConfigBlock block = service.block("replication-account");
      block.usedLocally = service.usedLocally && managed;
      account = block.toRecord(MySqlConfig.Replication.class).filter(a -> managed);
    }
    overrides.put("server-failback", roles);
    overrides.put("sites", sites);
    overrides.put("replication-account", account);
    return service.toRecord(ServiceConfig.class, overrides);
  }

  /** Sets the defaults that depend on the topology. Each may also depend on the keys before it. */
  private static void applyTopologyDefaults(ConfigBlock service, ServiceDefaults defaults) {
    service.setDefault("semi-sync", defaults.usesSemiSync());
    boolean semiSync = service.get(Boolean.class, "semi-sync");
    service.setDefault(
        "replication",
        defaults.managesReplication(service.has("replication-account")) ? "managed" : "circular");
    boolean managed = service.get(String.class, "replication").equals("managed");
    service.setDefault(
        "rpo",
        defaults.hasRpoZero(semiSync, managed)
            ? ServiceConfig.Rpo.ZERO
            : ServiceConfig.Rpo.AVAILABILITY);
    boolean rpoZero =
        !service.isBlock("rpo")
            && service.get(ServiceConfig.Rpo.class, "rpo") == ServiceConfig.Rpo.ZERO;
    service.setDefault("failsafe", defaults.usesFailsafe(rpoZero, semiSync));
  }

  private boolean isLocalSite(String site) {
    return localSite.filter(s -> s.id().name().equals(site)).isPresent();
  }

  /**
   * Returns the component overrides for {@code rpo}, which is a keyword or {@code {bounded:
   * {seconds: N, transactions: M}}}.
   */
  private static Map<String, Object> readRpo(ConfigBlock service) {
    if (!service.isBlock("rpo")) {
      return Map.of("rpo.bounded", Optional.empty());
    }
    ConfigBlock rpo = service.block("rpo");
    ConfigBlock bounded = rpo.block("bounded");
    rpo.reportUnknownKeys();
    bounded.reportUnknownKeys();
    Optional<Integer> seconds = bounded.find(Integer.class, "seconds");
    Optional<Integer> transactions = bounded.find(Integer.class, "transactions");
    boolean given = bounded.has("seconds") || bounded.has("transactions");
    RpoBound bound =
        new RpoBound(
            seconds.stream().mapToLong(s -> s * 1_000_000_000L).findFirst(),
            seconds.isPresent() && transactions.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(transactions.orElse(0)));
    return Map.of(
        "rpo",
        ServiceConfig.Rpo.BOUNDED,
        "rpo.bounded",
        given ? Optional.of(bound) : Optional.empty());
  }

  private static Optional<ServiceConfig.ServiceSite> readServiceSite(
      ConfigBlock entry, ConfigBlock service, RoleRule roles) {
    Optional<PoolConfig> pool = readPool(entry, service, roles);
    List<String> addresses = entry.getStrings("addresses");
    if (pool.isEmpty()) {
      var unused = entry.find(SiteId.class, "site");
      entry.reportUnknownKeys();
      return Optional.empty();
    }
    List<String> serviceAddresses = addresses.contains("servers") ? List.of() : addresses;
    return entry.toRecord(
        ServiceConfig.ServiceSite.class, Map.of("addresses", serviceAddresses, "pool", pool.get()));
  }

  /** Reads a pool written as one line or as a block. Returns empty after reporting an error. */
  private static Optional<PoolConfig> readPool(
      ConfigBlock entry, ConfigBlock service, RoleRule roles) {
    String text =
        entry.isBlock("pool")
            ? toPoolSpec(entry.block("pool"))
            : entry.find(String.class, "pool").orElse("");
    if (text.isEmpty()) {
      return Optional.empty(); // Already reported.
    }
    try {
      PoolConfig pool = PoolConfig.parse(text);
      return Optional.of(
          new PoolConfig(
              pool.name(),
              pool.servers(),
              roles,
              service.get(FailureThresholds.class, "failure-thresholds"),
              service.get(HealthLevel.class, "fail-at"),
              service.get(String.class, "recovery").equals("proven")));
    } catch (IllegalArgumentException e) {
      String form = "name:N;primary:HOST[:PORT];secondary:HOST[:PORT]";
      String remedy = "use " + form + ", with exactly one primary and no duplicate addresses";
      entry.reportError("pool", "@ is not a valid pool: " + e.getMessage(), remedy);
      return Optional.empty();
    }
  }

  /**
   * Converts a YAML pool block to the form {@code name:N;primary:H;secondary:H}. Returns an empty
   * string if the name or primary is missing.
   */
  private static String toPoolSpec(ConfigBlock pool) {
    pool.reportUnknownKeys();
    String name = pool.find(String.class, "name").orElse("");
    String primary = pool.find(String.class, "primary").orElse("");
    StringBuilder line = new StringBuilder("name:" + name + ";primary:" + primary);
    for (String serverType : List.of("secondary", "read-only")) {
      pool.getStrings(serverType)
          .forEach(s -> line.append(';').append(serverType).append(':').append(s));
    }
    return name.isEmpty() || primary.isEmpty() ? "" : line.toString();
  }

  /** Reads the probe profiles. Their secrets must exist only if this site's probes use them. */
  private Map<String, CheckpointsConfig.Profile> readProfiles() {
    Set<String> used =
        root.entries("checkpoints").stream()
            .filter(c -> c.rawScalars("site").anyMatch(this::isLocalSite))
            .flatMap(c -> c.rawScalars("probes"))
            .map(probe -> probe.substring(probe.lastIndexOf(':') + 1))
            .collect(Collectors.toSet());
    Map<String, CheckpointsConfig.Profile> profiles = new LinkedHashMap<>();
    for (var named : root.block("profiles").namedBlocks("<name>").entrySet()) {
      ConfigBlock block = named.getValue();
      block.usedLocally = used.contains(named.getKey());
      requirePasswordWithUser(block);
      block
          .toRecord(CheckpointsConfig.Profile.class)
          .ifPresent(p -> profiles.put(named.getKey(), p));
    }
    return profiles;
  }

  private static void requirePasswordWithUser(ConfigBlock entry) {
    if (entry.has("user") && !entry.has("password")) {
      entry.reportMissing("password");
    }
  }

  private List<CheckpointsConfig> readCheckpoints(Map<String, CheckpointsConfig.Profile> profiles) {
    List<CheckpointsConfig> result = new ArrayList<>();
    for (ConfigBlock entry : root.entries("checkpoints")) {
      CheckpointSpecResolver specs =
          new CheckpointSpecResolver(profiles, entry.get(Duration.class, "interval"));
      Set<String> probes = new LinkedHashSet<>();
      List<String> configuredProbes = entry.getStrings("probes");
      for (int i = 0; i < configuredProbes.size(); i++) {
        String key = "probes[" + i + "]";
        try {
          CheckpointSpec probe = specs.parse(configuredProbes.get(i));
          if (!probes.add(probe.toString())) {
            entry.reportError(
                key,
                "@ is \"" + probe + "\", which duplicates an earlier checkpoint",
                "remove the duplicate");
          }
        } catch (IllegalArgumentException e) {
          entry.reportError(
              key,
              "@ is not a valid checkpoint: " + e.getMessage(),
              suggestCheckpointFix(specs, configuredProbes.get(i)));
        }
      }
      entry
          .toRecord(CheckpointsConfig.class, Map.of("probes", List.copyOf(probes)))
          .ifPresent(result::add);
    }
    return result;
  }

  /**
   * Returns a spelling suggestion for an invalid checkpoint, or otherwise a description of the
   * syntax.
   */
  private static String suggestCheckpointFix(CheckpointSpecResolver specs, String text) {
    List<String> parts = List.of(text.split(":"));
    List<List<String>> validParts =
        List.of(
            Stream.of(CheckpointClass.values())
                .map(c -> c.name().toLowerCase(Locale.ROOT))
                .toList(),
            Stream.of(CheckpointMethod.values()).map(CheckpointMethod::toString).toList(),
            List.of(),
            List.copyOf(specs.profileNames()));
    for (int i = 0; i < Math.min(parts.size(), validParts.size()); i++) {
      Optional<String> suggestion =
          SpellingSuggestions.suggestNearest(parts.get(i), validParts.get(i));
      if (!validParts.get(i).contains(parts.get(i)) && suggestion.isPresent()) {
        return suggestion.get();
      }
    }
    return "write class:method:target:profile, for example external:http:192.0.2.1:80";
  }

  /** Reads the DNS section. Keys need not exist on a witness, which serves no DNS. */
  private Optional<DnsConfig> readDns() {
    if (!root.has("dns")) {
      return Optional.empty();
    }
    ConfigBlock dns = root.block("dns");
    dns.usedLocally = localSite.filter(s -> !s.witness()).isPresent();
    String zone = dns.find(String.class, "zone").orElse("");
    dns.setDefault("contact", "hostmaster." + zone);
    for (ConfigBlock push : dns.entries("push")) {
      push.setDefault("ttl", dns.get(Duration.class, "ttl"));
      push.setDefault(
          "name", push.find(ServiceName.class, "service").map(ServiceName::name).orElse(zone));
    }
    return dns.toRecord(
        DnsConfig.class, Map.of("records", zone.isEmpty() ? "" : readStaticRecords(dns, zone)));
  }

  /** Returns the validated file contents, so that differing files change the configuration hash. */
  private static String readStaticRecords(ConfigBlock dns, String zone) {
    Path file = dns.find(ConfiguredPath.class, "records").map(ConfiguredPath::path).orElse(null);
    if (file == null) {
      return "";
    }
    try {
      // The parser counts characters, which have up to three bytes each.
      if (Files.size(file) > 3L * ZoneFile.MAX_EXTRA_BYTES) {
        dns.reportError(
            "records",
            "@ is " + file + ", which is larger than 1 MiB",
            "move the records to a separate delegated zone");
        return "";
      }
      String text = Utf8Text.read(file);
      var unused = ZoneFile.parseExtraRecords(file.toString(), text, zone + ".");
      return text;
    } catch (IOException e) {
      dns.reportError(
          "records",
          "@ is " + file + ", which cannot be read",
          "specify a readable UTF-8 text file");
    } catch (ZoneFileException e) {
      e.problems()
          .forEach(
              p -> dns.reportError("records", "@ cannot be served: " + p, "correct the zone file"));
    }
    return "";
  }

  private List<NotifyConfig.Target> readNotificationTargets() {
    List<NotifyConfig.Target> result = new ArrayList<>();
    for (ConfigBlock target : root.entries("notify")) {
      String kind = target.find(String.class, "kind").orElse("");
      target.kind = kind;
      // By default, do not page anyone for a planned switchover or a node warning.
      target.setDefault(
          "events",
          Stream.of(NotifyConfig.Event.values())
              .filter(
                  e ->
                      !kind.equals("pagerduty")
                          || (e != NotifyConfig.Event.SWITCHOVER
                              && e != NotifyConfig.Event.WARNING))
              .toList());
      if (kind.equals("email")) {
        String encryption = target.get(String.class, "encryption");
        target.setDefault(
            "port", encryption.equals("tls") ? 465 : encryption.equals("none") ? 25 : 587);
        requirePasswordWithUser(target);
      }
      Class<? extends Record> type = DELIVERY_TYPES.get(kind);
      // If the delivery settings are invalid, still validate the rest of the target.
      Optional<NotifyConfig.DeliveryMethod> delivery =
          type == null
              ? Optional.empty()
              : target.toRecord(type).map(NotifyConfig.DeliveryMethod.class::cast);
      List<String> command = kind.equals("command") ? target.getStrings("command") : List.of();
      Map<String, ?> overrides =
          Map.of("way", delivery.orElseGet(() -> new NotifyConfig.Command(command)));
      target.toRecord(NotifyConfig.Target.class, overrides).ifPresent(result::add);
    }
    return result;
  }
}
