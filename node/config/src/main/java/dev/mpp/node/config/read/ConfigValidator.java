package dev.mpp.node.config.read;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.node.config.CheckpointSpecResolver;
import dev.mpp.node.config.CheckpointsConfig;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.MppConfig.Mode;
import dev.mpp.node.config.MySqlConfig;
import dev.mpp.node.config.MySqlConfig.MySqlTls;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.OpenIdConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.ServiceConfig.Rpo;
import dev.mpp.node.config.ServiceConfig.ServiceSite;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.config.yaml.Durations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the constraints that involve several configuration keys, and reports each violation with
 * its {@link ConfigRule} message. One instance checks one file, on one thread.
 */
final class ConfigValidator {

  private static final String ADD_WITNESS_REMEDY =
      "add a witness (one small process without MySQL): {name: witness, address: ..., witness:"
          + " true}";

  /** Accounts that the server or the dead-man switch needs. */
  private static final Set<String> PROTECTED_ACCOUNTS =
      Set.of("mppfence", "mysql.session", "mysql.sys", "mysql.infoschema", "mariadb.sys");

  private final MppConfig config;
  private final ConfigBlock root;

  /** The block that first declared each server address. */
  private final Map<ServerAddress, ConfigBlock> blocksByServer = new HashMap<>();

  /** Set once validation has passed and only warnings remain. */
  private boolean reportAsWarnings;

  /**
   * Creates a validator.
   *
   * @param config the parsed values; invalid ones were already reported and are omitted or replaced
   *     by placeholders
   */
  ConfigValidator(MppConfig config, ConfigBlock root) {
    this.config = config;
    this.root = root;
  }

  private ConfigBlock blockOf(Record record) {
    return Objects.requireNonNull(root.context.blocksByRecord.get(record), "read from the file");
  }

  /**
   * Reports the named rule's message if the condition holds.
   *
   * @param values the format arguments for the key, message and remedy
   */
  private void reportIf(boolean violated, ConfigBlock block, ConfigRule rule, Object... values) {
    if (!violated) {
      return;
    }
    Object[] arguments =
        Stream.of(values).map(v -> v instanceof Duration d ? Durations.format(d) : v).toArray();

    String key = rule.formatKey(arguments);
    String message = rule.formatProblem(arguments);
    if (reportAsWarnings) {
      block.reportWarning(key, message, rule.formatRemedy(arguments));
    } else {
      block.reportError(key, message, rule.formatRemedy(arguments));
    }
  }

  /** Reports all errors in the parts of the configuration that could be parsed. */
  void validate() {
    reportIf(config.insecure() && root.has("tls"), root, ConfigRule.INSECURE_WITH_TLS);
    Path data = config.dataDir();
    reportIf(
        Files.exists(data) && !Files.isDirectory(data),
        root,
        ConfigRule.DATA_DIR_NOT_DIRECTORY,
        data);
    for (OpenIdConfig o : config.https().flatMap(h -> h.openid()).stream().toList()) {
      boolean none = Stream.of(o.admin(), o.operator(), o.viewer()).allMatch(List::isEmpty);
      reportIf(none, blockOf(o), ConfigRule.OPENID_WITHOUT_ROLES);
    }
    validateTimings();
    validateMode();
    ConfigBlock ports = root.block("ports");
    validateDistinctPorts(ports, ports.toRecord(SiteConfig.Ports.class).orElseThrow());
    validateSites();
    config.services().forEach(this::validateService);
    config.services().forEach(this::validateExternalReplicas);
    config.profiles().forEach(this::validateProfile);
    config.dns().ifPresent(this::validateDns);
    for (NotifyConfig.Target target : config.messages().targets()) {
      if (target.way() instanceof NotifyConfig.Mail mail) {
        boolean login = !mail.login().user().isEmpty();
        boolean plain = mail.encryption() == NotifyConfig.Encryption.NONE;
        reportIf(login && plain, blockOf(target), ConfigRule.MAIL_PLAIN);
        reportIf(
            !login && mail.login().password().isPresent(), blockOf(target), ConfigRule.MAIL_USER);
      }
    }
  }

  /** Checks the inequalities on which safety and liveness depend (docs/safety.md). */
  private void validateTimings() {
    Duration lease = config.lease().duration();
    Duration renew = config.lease().renew();
    Duration fence = config.lease().fenceBudget();
    Duration timeout = config.deadMan().timeout();
    Duration period = config.deadMan().period();
    Duration kill = config.deadMan().killBudget();
    Duration min = config.election().min();
    Duration max = config.election().max();
    Stream<String> blocks = Stream.of("lease", "election", "dead-man");
    ConfigBlock block = root.block(blocks.filter(root::has).findFirst().orElse("lease"));
    Duration deadManWorstCase = timeout.plus(period).plus(kill).plus(renew);
    reportIf(
        lease.compareTo(deadManWorstCase) < 0,
        block,
        ConfigRule.DEAD_MAN_EXCEEDS_LEASE,
        lease,
        timeout,
        period,
        kill,
        renew,
        deadManWorstCase);
    Duration leaseSlack = lease.minus(fence).minus(renew);
    Duration leaderChangeTime = max.multipliedBy(3).dividedBy(2);
    reportIf(
        leaseSlack.compareTo(leaderChangeTime) <= 0,
        block,
        ConfigRule.ELECTION_EXCEEDS_LEASE,
        lease,
        fence,
        renew,
        leaseSlack,
        max,
        leaderChangeTime);
    Duration fourRenewals = renew.multipliedBy(4);
    reportIf(
        fourRenewals.compareTo(lease) > 0,
        block,
        ConfigRule.RENEWAL_TOO_RARE,
        renew,
        fourRenewals,
        lease);
    Duration halfLease = lease.dividedBy(2);
    reportIf(
        fence.compareTo(halfLease) >= 0,
        block,
        ConfigRule.FENCE_BUDGET_TOO_LONG,
        fence,
        lease,
        halfLease);
    reportIf(min.compareTo(max) >= 0, root, ConfigRule.ELECTION_RANGE_EMPTY, min, max);
  }

  /**
   * Returns the only valid mode for a number of voters.
   *
   * <pre>
   * voters                   mode omitted           mode given
   * one site                 solo                   solo
   * two sites, no witness    pair, with a warning   pair
   * three or more            quorum                 quorum
   * one site and a witness   error: a witness needs two sites
   * any other given mode     error
   * </pre>
   */
  static Mode modeForSiteCount(int sites) {
    return sites == 1 ? Mode.SOLO : sites == 2 ? Mode.PAIR : Mode.QUORUM;
  }

  private static String modeName(Mode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }

  private void validateMode() {
    int siteCount = root.listSize("sites");
    boolean singleSite = siteCount == 1;
    boolean witness = siteCount <= 2 && config.sites().stream().anyMatch(SiteConfig::witness);
    reportIf(
        witness,
        root,
        ConfigRule.WITNESS_NEEDS_TWO_SITES,
        singleSite ? "only a witness" : "only one site and a witness");
    String impliedMode = modeName(modeForSiteCount(siteCount));
    boolean modeMismatch =
        siteCount > 0 && !witness && config.mode() != modeForSiteCount(siteCount);
    String sites = singleSite ? "site" : "sites";
    String remedy =
        config.mode() == Mode.QUORUM
            ? ADD_WITNESS_REMEDY
            : "set mode: " + impliedMode + ", or remove the key";
    reportIf(
        modeMismatch,
        root,
        ConfigRule.MODE_MISMATCH,
        modeName(config.mode()),
        siteCount,
        sites,
        singleSite ? "s" : "",
        impliedMode,
        remedy);
  }

  private void validateDistinctPorts(ConfigBlock block, SiteConfig.Ports ports) {
    Map<Object, String> users = new HashMap<>();
    for (var port : ConfigKeys.valuesByKey(ports).entrySet()) {
      String name = port.getKey();
      String other = users.putIfAbsent(port.getValue(), name);
      String key = other == null || block.has(name) ? name : other;
      reportIf(
          other != null,
          block,
          ConfigRule.PORT_CONFLICT,
          key,
          String.valueOf(other),
          name,
          port.getValue());
    }
  }

  /** Returns the addresses on which the site's nodes listen. */
  private static List<String> nodeAddresses(SiteConfig site) {
    return site.instances().isEmpty()
        ? site.allAddresses()
        : site.instances().stream().map(SiteConfig.Instance::address).toList();
  }

  private void validateSites() {
    Map<String, SiteConfig> owners = new HashMap<>();
    for (SiteConfig site : config.sites()) {
      ConfigBlock block = blockOf(site);
      if (block.has("ports")) {
        validateDistinctPorts(block.block("ports"), site.ports());
      }
      if (block.has("instances")) {
        validateInstances(site, block);
      }
      validateIndependentPaths(site, block);
      for (String address : nodeAddresses(site)) {
        SiteConfig other = owners.putIfAbsent(address, site);
        reportIf(
            other == site && !block.has("instances"),
            block,
            ConfigRule.ADDRESS_TWICE,
            site.id(),
            address);
        if (other != null && other != site) {
          reportIf(true, block, ConfigRule.ADDRESS_SHARED, other.id(), site.id(), address);
        }
      }
      if (site.id().equals(config.site()) && config.https().isPresent()) {
        int https = config.https().get().port();
        ConfigKeys.valuesByKey(site.ports())
            .forEach(
                (name, p) ->
                    reportIf(
                        p.equals(https),
                        root,
                        ConfigRule.PORT_CONFLICT,
                        "https",
                        "https",
                        name,
                        p));
      }
    }
    List<SiteConfig> exposed =
        config.sites().stream()
            .filter(s -> !nodeAddresses(s).stream().allMatch(AddressSyntax::isLoopback))
            .toList();
    if (!config.insecure() && !root.has("tls") && !exposed.isEmpty()) {
      Stream<String> all = exposed.stream().flatMap(s -> nodeAddresses(s).stream());
      reportIf(
          true,
          blockOf(exposed.getFirst()),
          ConfigRule.PLAINTEXT_BETWEEN_SITES,
          all.collect(Collectors.joining(", ")));
    }
  }

  private void validateIndependentPaths(SiteConfig site, ConfigBlock block) {
    for (int i = 0; i < site.independentPaths().size(); i++) {
      try {
        String host =
            CheckpointSpecResolver.forSite(config, site.id())
                .parseIndependentPath(site.independentPaths().get(i))
                .host();
        reportIf(
            site.allAddresses().equals(List.of(host)),
            block,
            ConfigRule.INDEPENDENT_PATH_LINK,
            i,
            host);
      } catch (IllegalArgumentException e) {
        reportIf(
            true, block, ConfigRule.INDEPENDENT_PATH_SYNTAX, i, String.valueOf(e.getMessage()));
      }
    }
  }

  private void validateInstances(SiteConfig site, ConfigBlock block) {
    reportIf(block.has("address"), block, ConfigRule.INSTANCES_WITH_ADDRESS);
    reportIf(
        block.listSize("instances") != 2,
        block,
        ConfigRule.INSTANCE_COUNT,
        block.listSize("instances"));
    reportIf(site.witness(), block, ConfigRule.INSTANCES_ON_WITNESS);
    reportIf(!site.paths().isEmpty(), block, ConfigRule.INSTANCES_WITH_PATHS);
    // The standby instance needs a Raft log to follow, which pair and solo modes do not have.
    String missingVoters = config.mode() == Mode.SOLO ? "two witnesses" : "a witness";
    reportIf(
        config.mode() != Mode.QUORUM,
        block,
        ConfigRule.INSTANCES_NEED_QUORUM_MODE,
        site.id(),
        modeName(config.mode()),
        missingVoters);
  }

  private void validateAutoRejoin(ServiceConfig service, ServiceConfig.AutoRejoin rejoin) {
    ConfigBlock block = blockOf(service);
    List<String> users = List.of(rejoin.user(), RemoteRejoinUser.nameFor(rejoin.user()));
    reportIf(users.contains(service.mysql().user()), block, ConfigRule.REJOIN_ACCOUNT);
    reportIf(
        users.contains("root")
            || service.replication().filter(account -> users.contains(account.user())).isPresent(),
        block,
        ConfigRule.REJOIN_SHARED_ACCOUNT);
  }

  /** The limits are those of the {@code mpp} schema's columns and procedure parameters. */
  private void validateLengths(ServiceConfig service) {
    if (service.kind().usesFencing()) {
      limitLength(blockOf(service), "name", service.name().name(), 64);
    }
    limitLength(blockOf(service.mysql()), "user", service.mysql().user(), 128);
    service.autoRejoin().ifPresent(a -> limitLength(blockOf(a), "user", a.user(), 128));
    service
        .replication()
        .ifPresent(
            account -> {
              ConfigBlock block = blockOf(account);
              limitLength(block, "tls-ca", account.tlsCa().orElse(""), 511);
              limitLength(block, "tls-cert", account.tlsCert().orElse(""), 511);
              limitLength(block, "tls-key", account.tlsKey().orElse(""), 511);
            });
  }

  private void limitLength(ConfigBlock block, String key, String value, int limit) {
    int length = value.codePointCount(0, value.length());
    reportIf(length > limit, block, ConfigRule.TOO_LONG_FOR_SERVER, key, length, limit);
  }

  private void validateService(ServiceConfig s) {
    ConfigBlock block = blockOf(s);
    validateLengths(s);
    boolean bounded = s.rpo() == Rpo.BOUNDED;
    boolean managed = block.get(String.class, "replication").equals("managed");
    reportIf(bounded && s.bound().isEmpty(), block, ConfigRule.RPO_BOUND_MISSING);
    switch (s.roles()) {
      case RoleRule.Failover _ -> validateFailover(s, managed);
      case RoleRule.Cluster range -> validateCluster(s, range, managed);
    }
    boolean replicated = s.rpo() == Rpo.ZERO && s.semiSync() && s.servers().size() > 1;
    reportIf(s.semiSyncStrict() && !replicated, block, ConfigRule.STRICT_SEMI_SYNC);
    reportIf(
        s.failsafe() && !(s.rpo() == Rpo.ZERO && s.semiSync()),
        block,
        ConfigRule.FAILSAFE_SEMI_SYNC);
    reportIf(s.autoRejoin().isPresent() && !replicated, block, ConfigRule.REJOIN_SEMI_SYNC);
    s.autoRejoin().ifPresent(rejoin -> validateAutoRejoin(s, rejoin));
    Duration retry = s.poll().retryInterval();
    Duration interval = s.poll().interval();
    reportIf(
        s.failoverBudget()
            .filter(budget -> budget.compareTo(interval.multipliedBy(2)) < 0)
            .isPresent(),
        block,
        ConfigRule.BUDGET_POLL_INTERVAL);
    reportIf(
        s.failoverBudget().filter(budget -> budget.compareTo(s.lagLimit()) > 0).isPresent(),
        block,
        ConfigRule.BUDGET_LAG_LIMIT);
    reportIf(
        retry.compareTo(interval) > 0,
        block.block("poll"),
        ConfigRule.RETRY_INTERVAL_TOO_LONG,
        retry,
        interval);
    Duration heartbeatInterval = s.heartbeat().interval();
    boolean tooFrequent = !heartbeatInterval.isZero() && heartbeatInterval.toMillis() < 500;
    reportIf(
        tooFrequent,
        block.block("heartbeat"),
        ConfigRule.HEARTBEAT_TOO_FREQUENT,
        heartbeatInterval);
    validateMySql(s.mysql());
    s.replication().ifPresent(this::checkChannelTls);
    boolean ignoresBypass =
        s.readiness().ignore().stream()
            .map(CheckId::new)
            .anyMatch(CheckId.READ_ONLY_BYPASS::equals);
    reportIf(ignoresBypass, block.block("readiness"), ConfigRule.IGNORE_BYPASS);
    boolean ignoresSeries =
        s.readiness().ignore().stream().map(CheckId::new).anyMatch(CheckId.SERVER_SERIES::equals);
    reportIf(ignoresSeries, block.block("readiness"), ConfigRule.IGNORE_SERIES);
    reportIf(
        !s.kind().usesBinlogReplication() && !s.outsideChannels().isEmpty(),
        block,
        ConfigRule.OUTSIDE_CHANNELS_IN_CLUSTER);
    validateBlockedAccounts(s);
    validatePools(s);
    String zone = config.dns().map(DnsConfig::zone).orElse(s.name().name());
    reportIf(
        !isWithin(s.name().name(), zone), block, ConfigRule.SERVICE_OUTSIDE_ZONE, s.name(), zone);
  }

  private void validateFailover(ServiceConfig service, boolean managedReplication) {
    ConfigBlock block = blockOf(service);
    reportIf(
        service.rpo() == Rpo.ZERO && !managedReplication && service.servers().size() > 2,
        block,
        ConfigRule.RPO_ZERO_NEEDS_MANAGED_REPLICATION);
    reportIf(block.has("active"), block, ConfigRule.ACTIVE_NEEDS_CLUSTER);
    reportIf(
        managedReplication && !block.has("replication-account"),
        block,
        block.has("replication")
            ? ConfigRule.MANAGED_NEEDS_ACCOUNT
            : ConfigRule.MANY_SERVERS_NEED_ACCOUNT);
  }

  private void validateCluster(
      ServiceConfig service, RoleRule.Cluster range, boolean managedReplication) {
    ConfigBlock block = blockOf(service);
    reportIf(service.rpo() != Rpo.AVAILABILITY, block, ConfigRule.CLUSTER_RPO);
    reportIf(service.observe(), block, ConfigRule.CLUSTER_OBSERVE);
    reportIf(config.mode() == Mode.PAIR, block, ConfigRule.CLUSTER_PAIR);
    long candidates =
        service.sites().stream()
            .flatMap(site -> site.pool().servers().stream())
            .filter(member -> member.type() != ServerType.READ_ONLY)
            .count();
    reportIf(
        block.has("active") && candidates < range.min(),
        block,
        ConfigRule.CLUSTER_TOO_SMALL,
        range.min(),
        candidates);
    reportIf(block.has("server-failback"), block, ConfigRule.FAILBACK_IN_CLUSTER);
    reportIf(service.semiSync(), block, ConfigRule.CLUSTER_SEMI_SYNC);
    reportIf(managedReplication, block, ConfigRule.CLUSTER_MANAGED);
  }

  private static boolean hasMultiServerPool(ServiceConfig s) {
    return s.sites().stream().anyMatch(block -> block.pool().servers().size() > 1);
  }

  /** Returns whether the domain name equals the zone or is a subdomain of it. */
  private static boolean isWithin(String name, String zone) {
    return name.equals(zone) || name.endsWith("." + zone);
  }

  private void checkChannelTls(MySqlConfig.Replication account) {
    ConfigBlock block = blockOf(account);
    reportIf(
        !account.tls() && (block.has("tls-ca") || block.has("tls-cert")),
        block,
        ConfigRule.CHANNEL_TLS_OFF);
    reportIf(
        block.has("tls-verify-identity") && !block.has("tls-ca"), block, ConfigRule.CHANNEL_NO_CA);
    reportIf(block.has("tls-cert") && !block.has("tls-key"), block, ConfigRule.CHANNEL_NO_KEY);
    reportIf(block.has("tls-key") && !block.has("tls-cert"), block, ConfigRule.CHANNEL_NO_CERT);
  }

  private void validateMySql(MySqlConfig m) {
    ConfigBlock block = blockOf(m);
    boolean verifies = m.tls().verifiesCertificate();
    reportIf(verifies && !block.has("ca"), block, ConfigRule.CA_MISSING);
    reportIf(block.has("ca") && !verifies, block, ConfigRule.CA_UNUSED);
    boolean hasServerKey = block.has("server-public-key-file");
    String conflict = hasServerKey ? "\"server-public-key-file\" is given" : "tls is required";
    boolean needless = hasServerKey || m.tls() == MySqlTls.REQUIRED || verifies;
    reportIf(
        m.insecureServerKey() && needless, block, ConfigRule.INSECURE_SERVER_KEY_UNUSED, conflict);
  }

  private void validateBlockedAccounts(ServiceConfig s) {
    ConfigBlock block = blockOf(s.fence());
    Set<String> seen = new HashSet<>();
    List<String> accounts = s.fence().blockAccounts();
    for (int i = 0; i < accounts.size(); i++) {
      String account = accounts.get(i);
      String user = account.substring(0, account.lastIndexOf('@'));
      boolean isProtected = PROTECTED_ACCOUNTS.contains(user) || user.equals(s.mysql().user());
      reportIf(isProtected, block, ConfigRule.REQUIRED_ACCOUNT_BLOCKED, i, account);
      reportIf(!seen.add(account), block, ConfigRule.DUPLICATE_BLOCKED_ACCOUNT, i, account);
    }
  }

  /**
   * Checks that each server is in only one pool and that each site has distinct service addresses.
   */
  private void validatePools(ServiceConfig s) {
    Map<String, ConfigBlock> owners = new HashMap<>();
    for (ServiceSite serviceSite : s.sites()) {
      ConfigBlock block = blockOf(serviceSite);
      for (SiteConfig site : config.sites()) {
        if (site.id().equals(serviceSite.site())) {
          reportIf(site.witness(), block, ConfigRule.WITNESS_POOL, site.id());
          serviceSite.servers().forEach(server -> validateServerPort(block, server, site));
        }
      }
      for (ServerAddress server : serviceSite.servers()) {
        // A pair node would find its own server read-only and mistake that for proof that the other
        // site has stopped.
        reportIf(
            config.mode() == Mode.PAIR && isAmbiguousLoopback(s, server),
            block,
            ConfigRule.SERVER_LOOPBACK,
            server);
        ConfigBlock other = blocksByServer.putIfAbsent(server, block);
        reportIf(
            other != null, block, ConfigRule.SERVER_TWICE, server, other == null ? "" : other.name);
      }
      List<String> configuredAddresses = block.getStrings("addresses");
      reportIf(
          serviceSite.usesServerAddresses() && configuredAddresses.size() > 1,
          block,
          ConfigRule.SERVERS_MIXED_WITH_ADDRESSES);
      String names =
          serviceSite.servers().stream()
              .map(ServerAddress::host)
              .filter(h -> AddressSyntax.parseIpLiteral(h).isEmpty())
              .collect(Collectors.joining(", "));
      reportIf(
          configuredAddresses.contains("servers") && !names.isEmpty(),
          block,
          ConfigRule.SERVERS_NEED_IP_ADDRESSES,
          names);
      for (String address : serviceSite.addresses()) {
        reportIf(
            bypassesPromotableServer(s, serviceSite, address),
            block,
            ConfigRule.ADDRESS_OF_ONE_POOL_MEMBER,
            address);
        ConfigBlock other = owners.putIfAbsent(address, block);
        reportIf(
            other != null,
            block,
            ConfigRule.SERVICE_ADDRESS,
            address,
            other == null ? "" : other.name);
      }
    }
  }

  /**
   * Returns whether the address leads directly to one server although another can become ACTIVE.
   */
  private static boolean bypassesPromotableServer(
      ServiceConfig service, ServiceSite site, String address) {
    List<String> promotableHosts =
        site.pool().servers().stream()
            .filter(member -> member.type() != ServerType.READ_ONLY)
            .map(member -> member.address().host())
            .toList();
    return !service.loadBalancerAddresses(site).contains(address)
        && !promotableHosts.equals(List.of(HostName.canonical(address)));
  }

  /** Returns whether a loopback address would refer to a different server at each site. */
  private boolean isAmbiguousLoopback(ServiceConfig s, ServerAddress server) {
    return s.sites().size() > 1
        && AddressSyntax.isLoopback(server.host())
        && !config.sites().stream()
            .flatMap(c -> nodeAddresses(c).stream())
            .allMatch(AddressSyntax::isLoopback);
  }

  /** Must run after the pools of all services have been validated. */
  private void validateExternalReplicas(ServiceConfig s) {
    for (ServiceSite serviceSite : s.sites()) {
      ConfigBlock block = blockOf(serviceSite);
      reportIf(
          !s.kind().usesBinlogReplication() && block.has("external-replicas"),
          block,
          ConfigRule.EXTERNAL_REPLICAS_IN_CLUSTER);
      for (ServerAddress f : serviceSite.externalReplicas()) {
        reportIf(
            blocksByServer.putIfAbsent(f, block) != null,
            block,
            ConfigRule.DUPLICATE_EXTERNAL_REPLICA,
            f);
      }
    }
  }

  /** Reports a server whose address and port collide with one of MPP's listeners. */
  private void validateServerPort(ConfigBlock block, ServerAddress server, SiteConfig site) {
    if (nodeAddresses(site).contains(server.host())) {
      ConfigKeys.valuesByKey(site.ports())
          .forEach(
              (n, p) ->
                  reportIf(
                      p.equals(server.port()),
                      block,
                      ConfigRule.SERVER_PORT,
                      server,
                      n,
                      site.id()));
    }
  }

  private void validateProfile(String name, CheckpointsConfig.Profile p) {
    ConfigBlock block = blockOf(p);
    boolean valid = name.matches("[a-z][a-z0-9-]{0,62}") && !name.equals("default");
    reportIf(!valid, block, ConfigRule.PROFILE_NAME, block.name);
    reportIf(p.tls() && p.certificate().isPresent(), block, ConfigRule.PROFILE_TRUST);
    Stream.of("certificate", "password", "query")
        .forEach(
            key ->
                reportIf(
                    block.has(key) && !block.has("user"), block, ConfigRule.PROFILE_USER, key));
  }

  private void validateDns(DnsConfig dns) {
    ConfigBlock block = blockOf(dns);
    Duration lease = config.lease().duration();
    reportIf(dns.ttl().compareTo(lease) > 0, block, ConfigRule.TTL_EXCEEDS_LEASE, dns.ttl(), lease);
    // A disconnected secondary keeps serving its existing signatures. They must stay valid until it
    // expires the zone, and must match the keys published by other servers, which can change within
    // a day.
    Duration day = Duration.ofDays(1);
    Optional<Duration> signatureMargin =
        dns.dnssec().map(d -> d.validity().dividedBy(4)).map(q -> q.compareTo(day) < 0 ? q : day);
    if (dns.secondaries().isPresent()) {
      Duration expire = dns.secondaries().get().expire();
      Duration maxExpire = signatureMargin.orElse(expire);
      reportIf(
          expire.compareTo(maxExpire) > 0,
          block,
          ConfigRule.EXPIRE_EXCEEDS_SIGNATURES,
          expire.toHours(),
          maxExpire.toHours());
      for (DnsConfig.Secondary secondary : dns.secondaries().get().servers()) {
        ConfigBlock server = blockOf(secondary);
        reportIf(
            !server.has("networks") && !server.has("key"),
            server,
            ConfigRule.SECONDARY_UNRESTRICTED,
            server.name);
      }
    }
    Set<String> pushed = new HashSet<>();
    for (DnsConfig.Push p : dns.push()) {
      reportIf(!isWithin(p.name(), p.zone()), blockOf(p), ConfigRule.PUSH_ZONE, p.zone(), p.name());
      reportIf(
          !pushed.add(p.server() + " " + p.name()), blockOf(p), ConfigRule.PUSH_TWICE, p.name());
    }
  }

  /** Reports questionable settings. Call only if validation found no errors. */
  void collectWarnings(Function<CheckpointSpec, Optional<String>> findProbeProblem) {
    reportAsWarnings = true;
    reportIf(
        config.mode() == Mode.PAIR && !root.has("mode"),
        root,
        ConfigRule.IMPLICIT_PAIR_MODE,
        ADD_WITNESS_REMEDY);
    config.tls().ifPresent(tls -> warnIfKeyExposed(root.block("tls"), tls.key()));
    config
        .https()
        .filter(h -> blockOf(h).has("key"))
        .ifPresent(h -> warnIfKeyExposed(blockOf(h), h.key()));
    config.sites().forEach(this::warnAboutSite);
    config.sites().stream()
        .flatMap(site -> site.region().stream())
        .distinct()
        .forEach(this::warnAboutRegion);
    config.sites().forEach(site -> warnAboutIndependentPaths(site, findProbeProblem));
    config.services().forEach(this::warnAboutService);
    config.checkpoints().forEach(c -> warnAboutCheckpoints(c, findProbeProblem));
    List<String> witnesses =
        config.sites().stream().filter(SiteConfig::witness).map(SiteConfig::address).toList();
    for (DnsConfig.NameServer s : config.dns().map(DnsConfig::nameServers).orElse(List.of())) {
      reportIf(witnesses.contains(s.address()), blockOf(s), ConfigRule.DNS_WITNESS, s.address());
    }
    config
        .dns()
        .filter(d -> d.nameServers().size() == 1 && d.push().isEmpty() && d.listen().isEmpty())
        .ifPresent(
            d ->
                reportIf(
                    config.sites().size() - witnesses.size() > 1,
                    blockOf(d),
                    ConfigRule.SINGLE_NAME_SERVER));
  }

  private void warnIfKeyExposed(ConfigBlock block, Path key) {
    reportIf(
        ValueParsers.hasAnyPermission(key, "---rw-rw-"),
        block,
        ConfigRule.PRIVATE_KEY_EXPOSED,
        key);
  }

  /** Returns whether any checkpoint definition of the site starts with {@code kind}. */
  private boolean hasProbeWithPrefix(SiteId site, String kind) {
    return config.checkpointsOf(site).stream()
        .flatMap(c -> c.probes().stream())
        .anyMatch(p -> p.startsWith(kind));
  }

  /** Returns whether the host is neither an IP literal nor {@code localhost}. */
  private static boolean isHostName(String host) {
    return AddressSyntax.parseIpLiteral(host).isEmpty() && !host.equals("localhost");
  }

  private void warnAboutRegion(String region) {
    List<SiteConfig> others =
        config.sites().stream().filter(s -> !s.region().equals(Optional.of(region))).toList();
    int voters = config.sites().size();
    reportIf(
        config.mode() == Mode.QUORUM
            && others.stream().anyMatch(site -> !site.witness())
            && 2 * others.size() <= voters,
        root,
        ConfigRule.REGION_HOLDS_QUORUM,
        region,
        voters - others.size(),
        voters);
  }

  private void warnAboutSite(SiteConfig site) {
    SiteId id = site.id();
    ConfigBlock block = blockOf(site);
    reportIf(isHostName(site.address()), block, ConfigRule.SITE_USES_HOST_NAME, site.address());
    boolean hasPool = config.services().stream().anyMatch(s -> s.findSite(id).isPresent());
    reportIf(!site.witness() && !hasPool, block, ConfigRule.NO_POOL, id);
    // Without an external checkpoint, a site cannot distinguish its own isolation from the loss of
    // its peers.
    boolean usesCheckpoints =
        config.mode() == Mode.PAIR || (config.sites().size() > 1 && hasProbeWithPrefix(id, ""));
    reportIf(
        hasPool && usesCheckpoints && !hasProbeWithPrefix(id, "external:"),
        root,
        ConfigRule.NO_EXTERNAL_CHECKPOINT,
        id);
  }

  /**
   * Records warnings about the probes that check a site over an independent network path in pair
   * mode.
   *
   * @param findProbeProblem returns why a probe cannot run on this host, or empty
   */
  private void warnAboutIndependentPaths(
      SiteConfig site, Function<CheckpointSpec, Optional<String>> findProbeProblem) {
    ConfigBlock block = blockOf(site);
    List<CheckpointSpec> paths = CheckpointSpecResolver.independentPaths(config, site);
    if (config.mode() != Mode.PAIR) {
      reportIf(!paths.isEmpty(), block, ConfigRule.INDEPENDENT_PATH_MODE, modeName(config.mode()));
      return;
    }
    reportIf(paths.isEmpty(), block, ConfigRule.NO_INDEPENDENT_PATH, site.id());
    reportIf(!paths.isEmpty(), block, ConfigRule.INDEPENDENT_PATH_TRUST, site.id());
    // This node probes only the other site's paths.
    for (int i = 0; i < paths.size() && !site.id().equals(config.site()); i++) {
      String problem = findProbeProblem.apply(paths.get(i)).orElse("");
      reportIf(!problem.isEmpty(), block, ConfigRule.INDEPENDENT_PATH_CANNOT_RUN, i, problem);
    }
  }

  private void warnAboutService(ServiceConfig s) {
    ConfigBlock block = blockOf(s);
    boolean singleSite = s.sites().size() == 1;
    reportIf(
        s.failsafe() && (singleSite || config.sites().size() < 3),
        block,
        ConfigRule.FAILSAFE_TOPOLOGY);
    List<String> unusedKeys =
        switch (s.kind()) {
          case FAILOVER -> List.of();
          case CLUSTER ->
              List.of(
                  "fence",
                  "heartbeat",
                  "readiness",
                  "lag-limit",
                  "site-failback",
                  "failover-budget",
                  "switchover-pause",
                  "switchover-drain");
        };
    for (String key : unusedKeys) {
      reportIf(block.has(key), block, ConfigRule.CLUSTER_UNUSED_KEY, key);
    }
    reportIf(singleSite, block, ConfigRule.ONE_SITE);
    reportIf(
        s.rpo() == Rpo.ZERO && !s.semiSync() && (!singleSite || hasMultiServerPool(s)),
        block,
        ConfigRule.NO_SEMI_SYNC);
    boolean circular = s.kind().usesBinlogReplication() && s.replication().isEmpty();
    reportIf(
        s.rpo() == Rpo.BOUNDED && circular && hasMultiServerPool(s),
        block,
        ConfigRule.BOUNDED_SERVERS);
    boolean chain = s.sites().size() > 2 || hasMultiServerPool(s);
    reportIf(s.fence().offlineMode() && chain, block, ConfigRule.OFFLINE_SERVERS);
    // When a lost site's lease expires, its last known position is already one lease old.
    Duration minimumBound = config.lease().duration().plus(s.poll().interval()).plusSeconds(1);
    OptionalLong nanos = s.bound().map(b -> b.maxWindowNanos()).orElse(OptionalLong.empty());
    Duration bound = Duration.ofNanos(nanos.orElse(minimumBound.toNanos()));
    long minimumSeconds = (minimumBound.toMillis() + 999) / 1000;
    reportIf(
        bound.compareTo(minimumBound) < 0,
        block,
        ConfigRule.BOUNDED_SHORT,
        bound,
        minimumBound,
        minimumSeconds);
    Duration timeout = s.poll().timeout();
    Duration interval = s.poll().interval();
    reportIf(
        timeout.compareTo(interval) > 0,
        block.block("poll"),
        ConfigRule.POLL_TIMEOUT,
        timeout,
        interval);
    reportIf(s.mysql().insecureServerKey(), blockOf(s.mysql()), ConfigRule.INSECURE_SERVER_KEY);
    reportIf(
        s.replication().isEmpty() && block.has("replication-account"),
        block,
        ConfigRule.UNUSED_ACCOUNT);
    s.sites().forEach(serviceSite -> warnAboutAddresses(s, serviceSite));
  }

  /**
   * Warns about server addresses that depend on DNS or are misplaced, and service addresses that
   * may lead to a read-only server.
   */
  private void warnAboutAddresses(ServiceConfig s, ServiceSite serviceSite) {
    ConfigBlock block = blockOf(serviceSite);
    for (ServerAddress server : serviceSite.servers()) {
      reportIf(
          AddressSyntax.parseIpLiteral(server.host()).isEmpty(),
          block,
          ConfigRule.SERVER_USES_HOST_NAME,
          server.host());
      reportIf(isAmbiguousLoopback(s, server), block, ConfigRule.SERVER_LOOPBACK, server);
      boolean multiSite = s.sites().size() > 1 && !AddressSyntax.isLoopback(server.host());
      for (SiteConfig site : config.sites()) {
        boolean onOtherSiteHost =
            !site.id().equals(serviceSite.site())
                && nodeAddresses(site).stream().anyMatch(server::hasHost);
        reportIf(
            multiSite && onOtherSiteHost,
            block,
            ConfigRule.SERVER_ON_OTHER_SITE,
            server,
            site.id());
      }
    }
    for (String address : serviceSite.addresses()) {
      for (ServiceSite other : s.sites()) {
        PoolConfig pool = other.pool();
        boolean isPoolServer =
            pool.servers().stream().anyMatch(m -> m.address().host().equals(address));

        reportIf(
            isPoolServer && other != serviceSite,
            block,
            ConfigRule.ADDRESS_OF_OTHER_SITE,
            address,
            other.site(),
            serviceSite.site());
      }
    }
  }

  /**
   * Records warnings about insufficient probe concurrency and local probes that cannot run.
   *
   * @param findProbeProblem returns why a probe cannot run on this host, or empty
   */
  private void warnAboutCheckpoints(
      CheckpointsConfig c, Function<CheckpointSpec, Optional<String>> findProbeProblem) {
    List<CheckpointSpec> probes = CheckpointSpecResolver.resolveAll(config, c.site());
    // An unreachable target occupies a slot until its timeout, and failing probes get half of the
    // slots.
    double requiredSlots =
        probes.stream()
            .map(CheckpointSpec::profile)
            .mapToDouble(
                p -> Math.min(1, (double) p.timeout().toMillis() / p.interval().toMillis()))
            .sum();
    int availableSlots = Math.max(1, c.concurrency() / 2);
    reportIf(
        requiredSlots > availableSlots,
        blockOf(c),
        ConfigRule.PROBE_CONCURRENCY_TOO_LOW,
        (long) Math.ceil(requiredSlots),
        availableSlots);
    // Other sites' probes run on other hosts.
    for (int i = 0; i < probes.size() && c.site().equals(config.site()); i++) {
      String problem = findProbeProblem.apply(probes.get(i)).orElse("");
      reportIf(
          !problem.isEmpty(), blockOf(c), ConfigRule.PROBE_CANNOT_RUN, i, probes.get(i), problem);
    }
  }
}
