package dev.mpp.node.config;

import dev.mpp.access.AccessToken;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.node.config.DefaultValue.Literal;
import dev.mpp.node.config.yaml.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Computes the hash by which nodes compare their configurations. A file keeps its hash in later
 * releases, so that nodes of different versions agree during an upgrade. Immutable.
 *
 * <p>The keys of MPP 0.1.0 always enter the hash, in a fixed order. Every other key enters it by
 * name, and only if its value differs from the default in {@link SchemaKeys}. If a new key's
 * default is derived from other keys, its component must be an {@code Optional} that is empty by
 * default.
 */
final class ConfigHash {
  /** The keys that MPP 0.1.0 hashes, in its order; * is an inline block. Never add a key. */
  private static final Map<Class<?>, List<String>> ORIGINAL_KEYS =
      Map.ofEntries(
          entry(
              MppConfig.class,
              "deployment insecure denied-operators mode sites lease election dead-man"
                  + " services checkpoints profiles read-lag-limit dns"),
          entry(MppConfig.DeniedOperator.class, "name serial"),
          entry(
              SiteConfig.class,
              "name address priority witness ports paths independent-paths instances"),
          entry(SiteConfig.Instance.class, "name address"),
          entry(SiteConfig.Ports.class, "exchange lease-store operator http dns instance"),
          entry(
              LeaseConfig.class, "profile duration renew fence-budget drift stagger restart-grace"),
          entry(LeaseConfig.Election.class, "min max"),
          entry(LeaseConfig.DeadMan.class, "timeout period kill-budget"),
          entry(
              ServiceConfig.class,
              "name rpo rpo.bounded poll recovery hold-down server-failback"
                  + " failure-thresholds fail-at lag-limit require-reachability checkpoint-policy"
                  + " mysql semi-sync semi-sync-strict failsafe failsafe-takeover-delay"
                  + " site-failback switchover-pause switchover-drain failover-budget heartbeat"
                  + " address-probe fence readiness allow-untested-series replication-account"
                  + " auto-rejoin outside-channels observe sites"),
          entry(ServiceConfig.ReadinessConfig.class, "admin-accounts ignore"),
          entry(ServiceConfig.Poll.class, "interval retry-interval timeout fast-crash-detection"),
          entry(ServiceConfig.AutoRejoin.class, "user password"),
          entry(ServiceConfig.AddressProbe.class, "interval write-port read-port"),
          entry(ServiceConfig.Heartbeat.class, "interval on-stall"),
          entry(ServiceConfig.ServiceSite.class, "site addresses pool external-replicas"),
          entry(
              MySqlConfig.class,
              "user password schema tls server-public-key-file insecure-server-key ca"
                  + " known-servers"),
          entry(
              MySqlConfig.Replication.class,
              "user password tls tls-ca tls-verify-identity tls-cert tls-key"),
          entry(FenceConfig.class, "block-accounts offline-mode hooks"),
          entry(FenceConfig.Hook.class, "command deadline when unreachable-is-fenced"),
          entry(CheckpointsConfig.class, "site interval concurrency probes"),
          entry(
              CheckpointsConfig.Profile.class,
              "port path expect timeout interval failure-thresholds user password query"
                  + " name type service tls certificate"),
          entry(
              DnsConfig.class,
              "zone ttl name-servers stale contact read-only state-readers records listen *"
                  + " dnssec secondaries push"),
          entry(DnsConfig.NameServer.class, "name address"),
          entry(DnsConfig.ReadOnlyName.class, "label near"),
          entry(DnsConfig.NearSite.class, "site networks"),
          entry(DnsConfig.DnsListen.class, "site addresses"),
          entry(DnsConfig.DnsLimits.class, "rate-limit rate-limit-exempt identify version"),
          entry(DnsConfig.Dnssec.class, "keys validity"),
          entry(DnsConfig.Secondaries.class, "expire serial-offset transfers servers"),
          entry(DnsConfig.Secondary.class, "networks notify key"),
          entry(DnsConfig.Push.class, "server zone service name ttl withdraw key"));

  private final Map<Class<?>, List<String>> originalKeys;
  private final String leaseProfile;

  ConfigHash(Map<Class<?>, List<String>> originalKeys, LeaseProfile leaseProfile) {
    this.originalKeys = originalKeys;
    this.leaseProfile = toText(leaseProfile);
  }

  ConfigHash(MppConfig config) {
    this(ORIGINAL_KEYS, config.lease().profile());
  }

  private static Map.Entry<Class<?>, List<String>> entry(Class<?> type, String keys) {
    return Map.entry(type, List.of(keys.replace("*", ConfigKey.INLINE).split(" ", -1)));
  }

  /**
   * Returns 16 hexadecimal digits.
   *
   * @param path the block's dotted path; empty for the whole configuration
   */
  String hash(String path, Record block) {
    return AccessToken.hashSecret(ConfigKeys.canonicalForm(selectValues(path, block)))
        .substring(0, 16);
  }

  /**
   * Returns whether a key that all sites share is newer than MPP 0.1.0 and has its default value.
   *
   * @param blockPath the dotted path of the block that contains the key
   */
  boolean isAddedWithDefault(String blockPath, Record block, String key, Object value) {
    String path = childPath(blockPath, key);
    return !originalKeysOf(block).contains(key)
        && ConfigKeys.isShared(path)
        && isDefault(path, value);
  }

  private List<String> originalKeysOf(Record block) {
    return originalKeys.getOrDefault(block.getClass(), List.of());
  }

  /** Replaces each block within the value by the list of its hashed values. */
  private Object selectValues(String path, Object value) {
    return switch (value) {
      case Optional<?> optional -> optional.map(item -> selectValues(path, item));
      case List<?> list -> list.stream().map(item -> selectValues(path + "[]", item)).toList();
      case Map<?, ?> map -> {
        Map<Object, Object> selected = new LinkedHashMap<>();
        map.forEach((name, item) -> selected.put(name, selectValues(path + ".<name>", item)));
        yield selected;
      }
      case Record block when ConfigKeys.isBlock(block) -> selectBlockValues(path, block);
      default -> value;
    };
  }

  private List<Object> selectBlockValues(String path, Record block) {
    Map<String, Object> values = new TreeMap<>(ConfigKeys.valuesByKey(block));
    List<Object> selected = new ArrayList<>();
    for (String key : originalKeysOf(block)) {
      Object value = Objects.requireNonNull(values.remove(key), key);
      selected.add(selectValues(childPath(path, key), value));
    }
    values.forEach(
        (key, value) -> {
          String keyPath = childPath(path, key);
          if (ConfigKeys.isShared(keyPath) && !isDefault(keyPath, value)) {
            selected.add(List.of(key, selectValues(keyPath, value)));
          }
        });
    return selected;
  }

  /** Returns whether omitting the key yields this value. False if the default is derived. */
  boolean isDefault(String path, Object value) {
    Optional<DefaultValue> declared =
        ConfigSchema.findDeclaration(path).map(ConfigSchema.Key::defaultSpec);
    if (value instanceof Optional<?> optional) {
      return optional.isEmpty()
          || (declared.orElse(null) instanceof Literal && isDefault(path, optional.get()));
    }
    if (value instanceof Record block && ConfigKeys.isBlock(block)) {
      return ConfigKeys.valuesByKey(block).entrySet().stream()
          .allMatch(child -> isDefault(childPath(path, child.getKey()), child.getValue()));
    }
    return switch (declared.orElse(DefaultValue.NoDefault.OPTIONAL)) {
      case Literal literal -> matches(literal.forProfile(leaseProfile), value);
      case DefaultValue.Derived _ -> false;
      case DefaultValue.NoDefault _ ->
          value.equals("")
              || value.equals(Map.of())
              || (value instanceof Collection<?> items && items.isEmpty());
    };
  }

  /** Returns whether a default, in the syntax of {@code mpp.yml}, denotes the value. */
  private static boolean matches(String literal, Object value) {
    return switch (value) {
      case Duration duration -> duration.equals(Durations.parse(literal));
      case Long size when literal.endsWith("B") ->
          literal.endsWith("GB")
              ? size == parseAmount(literal) << 30
              : size == parseAmount(literal) << 20;
      case Number number -> number.doubleValue() == Double.parseDouble(literal);
      case Enum<?> constant -> toText(constant).equalsIgnoreCase(literal);
      default ->
          ConfigKeys.canonicalForm(value).equals(literal) || value.toString().equals(literal);
    };
  }

  private static long parseAmount(String size) {
    return Long.parseLong(size.substring(0, size.length() - 2));
  }

  private static String toText(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static String childPath(String block, String key) {
    return block.isEmpty() || key.isEmpty() ? block + key : block + "." + key;
  }
}
