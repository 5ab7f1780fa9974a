package dev.mpp.node.config;

import dev.mpp.access.AccessToken;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.node.config.MySqlConfig.ConfiguredPath;
import dev.mpp.node.config.yaml.Durations;
import dev.mpp.tls.TlsFiles;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps configuration records to the keys of {@code mpp.yml}, so that configurations can be compared
 * key by key. Each component declares its {@link ConfigKey}, and a nested record is a block. A
 * secret is represented by its location, never by its value.
 *
 * <pre>
 * services[db.example.com].hold-down        60s
 * services[db.example.com].mysql.password   file secrets/mpp
 * services[db.example.com].fence.hooks      /usr/local/sbin/power …, deadline 20s, when failed
 * dns.ttl                                   1s
 * </pre>
 */
public final class ConfigKeys {
  /** The placeholder value for a section or list entry that exists. */
  private static final String PRESENT = "configured";

  /** The keys of {@link TlsFiles} in component order; its package cannot use {@link ConfigKey}. */
  private static final List<String> TLS_KEYS = List.of("certificate", "key", "ca");

  /** Components that may differ between sites. */
  private static final Set<String> SITE_LOCAL_COMPONENTS =
      Set.of(
          "site",
          "instance",
          "data-dir",
          "journal",
          "tls",
          "dashboard",
          "routing-clients",
          "https",
          "tokens",
          "publish",
          ConfigKey.INLINE);

  /** Cached because reflection creates new component objects on every call. */
  private static final Map<Class<?>, List<RecordComponent>> COMPONENT_CACHE =
      new ConcurrentHashMap<>();

  private ConfigKeys() {}

  /**
   * The value of one key.
   *
   * @param displayText a readable form without secrets
   * @param comparisonText the complete form, which must never be displayed
   */
  public record Value(String displayText, String comparisonText) {}

  public static List<RecordComponent> components(Class<?> type) {
    return COMPONENT_CACHE.computeIfAbsent(type, t -> List.of(t.getRecordComponents()));
  }

  /**
   * Returns a component's key, or an empty string if its keys are inlined into the enclosing block.
   */
  public static String keyName(RecordComponent c) {
    if (c.getDeclaringRecord() == TlsFiles.class) {
      return TLS_KEYS.get(components(TlsFiles.class).indexOf(c));
    }
    return Objects.requireNonNull(c.getAnnotation(ConfigKey.class), () -> c + " lacks @ConfigKey")
        .value();
  }

  public static Object componentValue(Record record, RecordComponent component) {
    try {
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the record's values by key name, in component order. */
  public static Map<String, Object> valuesByKey(Record record) {
    Map<String, Object> values = new LinkedHashMap<>();
    components(record.getClass()).forEach(c -> values.put(keyName(c), componentValue(record, c)));
    return values;
  }

  /**
   * Constructs a record with immutable copies of any lists, sets and maps.
   *
   * @param values all component values in declaration order
   */
  public static <R extends Record> R newRecord(Class<R> type, Object... values) {
    Object[] copies = Stream.of(values).map(ConfigKeys::immutableCopy).toArray();
    try {
      return type.getDeclaredConstructor(
              components(type).stream().map(RecordComponent::getType).toArray(Class<?>[]::new))
          .newInstance(copies);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot construct " + type.getSimpleName(), e);
    }
  }

  private static Object immutableCopy(Object value) {
    return switch (value) {
      case List<?> list -> List.copyOf(list);
      case Set<?> set -> Set.copyOf(set);
      case Map<?, ?> map -> Collections.unmodifiableMap(new TreeMap<>(map));
      default -> value;
    };
  }

  /** Returns a copy in which the components with the given {@link ConfigKey keys} are replaced. */
  public static <R extends Record> R with(R record, Map<String, ?> replacements) {
    @SuppressWarnings("unchecked") // Records are final.
    Class<R> type = (Class<R>) record.getClass();
    return newRecord(
        type,
        components(type).stream()
            .map(
                c ->
                    Optional.<Object>ofNullable(replacements.get(keyName(c)))
                        .orElse(componentValue(record, c)))
            .toArray());
  }

  /** Returns every key and its value, in component order. */
  public static Map<String, Value> flatten(MppConfig config) {
    return flatten(config, (_, _, _, _) -> false);
  }

  /**
   * Returns the display values of the deployment-wide keys, which {@link MppConfig#configHash}
   * covers.
   */
  public static Map<String, String> flattenShared(MppConfig config) {
    Map<String, String> texts = new LinkedHashMap<>();
    flattenForPeers(config, SITE_LOCAL_COMPONENTS)
        .forEach((key, value) -> texts.put(key, value.displayText()));
    return texts;
  }

  /** Returns every key except those that name the node or its local files. */
  public static Map<String, Value> flattenPortable(MppConfig config) {
    return flattenForPeers(
        config, Set.of("site", "instance", "data-dir", "tls", "https", "tokens"));
  }

  /** Compares two blocks. Unlike {@code equals}, treats secrets from the same source as equal. */
  public static boolean haveSameValues(Record first, Record second) {
    return canonicalForm(first).equals(canonicalForm(second));
  }

  /** Returns a hash of all settings, including those that may differ between sites. */
  public static String fingerprint(MppConfig config) {
    return AccessToken.hashSecret(canonicalForm(config)).substring(0, 16);
  }

  /** Returns whether all sites must have the same value for the key with this dotted path. */
  static boolean isShared(String path) {
    return !SITE_LOCAL_COMPONENTS.contains(path.split("[.\\[]", -1)[0]);
  }

  /**
   * Returns the values that nodes compare with each other. Like the hash, they omit new keys that
   * have their default, because an older node does not know those keys.
   *
   * @param excluded the top-level keys to omit
   */
  private static Map<String, Value> flattenForPeers(MppConfig config, Set<String> excluded) {
    ConfigHash hash = new ConfigHash(config);
    return flatten(
        config,
        (prefix, record, key, value) ->
            (record instanceof MppConfig && excluded.contains(key))
                || (!(record instanceof NotifyConfig)
                    && hash.isAddedWithDefault(prefix, record, key, value)));
  }

  /** Selects the record components that flattening omits. */
  private interface Exclusion {
    boolean omits(String prefix, Record record, String key, Object value);
  }

  /** Returns the configuration's values by dotted key path. */
  private static Map<String, Value> flatten(MppConfig config, Exclusion excluded) {
    Map<String, Value> result = new LinkedHashMap<>();
    addRecord("", config, excluded, result);
    return Collections.unmodifiableMap(result);
  }

  /**
   * Flattens the record's components into {@code result} under the key prefix, omitting excluded
   * keys and a list entry's own identifier.
   */
  private static void addRecord(
      String prefix, Record record, Exclusion excluded, Map<String, Value> result) {
    for (RecordComponent c : components(record.getClass())) {
      Object value = componentValue(record, c);
      if (!excluded.omits(prefix, record, keyName(c), value)
          && !value.equals(listEntryId(record))) {
        addValue(keyPath(prefix, c), value, excluded, result);
      }
    }
  }

  /**
   * Returns a component's dotted key.
   *
   * @param prefix the enclosing record's key; empty at the top level
   */
  public static String keyPath(String prefix, RecordComponent c) {
    String name = keyName(c);
    return prefix.isEmpty() || name.isEmpty() ? prefix + name : prefix + "." + name;
  }

  /**
   * Flattens the value into {@code result} under the key path, expanding nested blocks, maps and
   * named list entries.
   */
  private static void addValue(
      String key, Object value, Exclusion excluded, Map<String, Value> result) {
    switch (value) {
      case Optional<?> o -> o.ifPresent(v -> addOptionalValue(key, v, excluded, result));
      case List<?> list when list.isEmpty() || listEntryId(list.getFirst()) != null ->
          list.forEach(
              item ->
                  addOptionalValue(key + "[" + listEntryId(item) + "]", item, excluded, result));
      // Command arguments may contain secrets.
      case List<?> words when key.endsWith("-command") ->
          result.put(
              key,
              new Value(words.getFirst() + (words.size() > 1 ? " …" : ""), canonicalForm(words)));
      case Map<?, ?> map ->
          map.forEach((name, item) -> addOptionalValue(key + "." + name, item, excluded, result));
      case RoleRule roles -> {
        String prefix = key.substring(0, key.lastIndexOf('.') + 1);
        switch (roles) {
          case RoleRule.Failover f -> {
            putLeaf(prefix + "logic", "failover", result);
            putLeaf(prefix + "server-failback", f.failback(), result);
          }
          case RoleRule.Cluster c -> {
            putLeaf(prefix + "logic", "cluster", result);
            putLeaf(prefix + "active", c.min() + ".." + c.max(), result);
          }
        }
      }
      case Record block when isBlock(block) -> addRecord(key, block, excluded, result);
      default -> putLeaf(key, value, result);
    }
  }

  /** Adds a value, plus a presence marker if it is a block. */
  private static void addOptionalValue(
      String key, Object value, Exclusion excluded, Map<String, Value> result) {
    if (isBlock(value)) {
      result.put(key, new Value(PRESENT, PRESENT));
    }
    addValue(key, value, excluded, result);
  }

  private static void putLeaf(String key, Object value, Map<String, Value> result) {
    result.put(key, new Value(displayForm(value), canonicalForm(value)));
  }

  /**
   * Returns whether a value has nested keys. Entries of most lists are instead compared as a whole.
   */
  public static boolean isBlock(Object value) {
    return value instanceof TlsFiles
        || (value instanceof Record && !(value instanceof ConfiguredPath) && isConfigType(value));
  }

  private static boolean isConfigType(Object value) {
    return value.getClass().getPackage().equals(ConfigKeys.class.getPackage());
  }

  /**
   * Returns the value that identifies a list entry, or null if the list is treated as one value.
   */
  private static @Nullable Object listEntryId(Object item) {
    return switch (item) {
      case SiteConfig s -> s.id();
      case ServiceConfig s -> s.name();
      case ServiceConfig.ServiceSite s -> s.site();
      case CheckpointsConfig c -> c.site();
      case PublishConfig p -> p.name();
      default -> null;
    };
  }

  /**
   * Renders a complete value so that equal values give equal text. Secrets are represented by their
   * origin.
   */
  static String canonicalForm(Object value) {
    return switch (value) {
      case Secret secret -> secret.describeOrigin();
      case ConfiguredPath file -> file.written();
      case PoolConfig pool -> displayForm(pool);
      case Optional<?> o -> canonicalForm(o.stream().toList());
      case Record r ->
          canonicalForm(components(r.getClass()).stream().map(c -> componentValue(r, c)).toList());
      case Map<?, ?> map ->
          canonicalForm(List.of(List.copyOf(map.keySet()), List.copyOf(map.values())));
      case Collection<?> items -> {
        Stream<String> texts = items.stream().map(ConfigKeys::canonicalForm);
        // Length prefixes keep the encoding unambiguous.
        yield (items instanceof Set ? texts.sorted() : texts)
            .map(text -> text.length() + "'" + text)
            .collect(Collectors.joining("", "[", "]"));
      }
      default -> value.toString();
    };
  }

  /**
   * Formats a configuration value for operators, hiding secrets, command arguments and sensitive
   * URL parts.
   */
  private static String displayForm(Object value) {
    return switch (value) {
      case Duration d -> Durations.format(d);
      case Secret secret -> secret.describeOrigin();
      case ConfiguredPath file -> file.written();
      case PoolConfig pool -> pool.toSpec();
      // Command arguments may contain secrets.
      case FenceConfig.Hook hook ->
          "%s%s, deadline %s, when %s%s"
              .formatted(
                  hook.command().getFirst(),
                  hook.command().size() > 1 ? " …" : "",
                  Durations.format(hook.deadline()),
                  toKebabCase(hook.when().name()),
                  hook.unreachableIsFenced() ? ", unreachable is fenced" : "");
      case HookConfig hook -> toKebabCase(hook.when().name()) + " " + hook.command().getFirst();
      case NotifyConfig.Target target -> target.name();
      case Optional<?> o -> o.map(ConfigKeys::displayForm).orElse("none");
      case List<?> list when list.isEmpty() -> "none";
      case List<?> list ->
          list.stream().map(ConfigKeys::displayForm).collect(Collectors.joining(", "));
      case HealthLevel status -> status.name();
      case Enum<?> e -> toKebabCase(e.name());
      case Record r when isConfigType(r) ->
          components(r.getClass()).stream()
              .map(c -> keyName(c) + " " + displayForm(componentValue(r, c)))
              .collect(Collectors.joining(" "));
      default -> redact(value.toString());
    };
  }

  private static String toKebabCase(String name) {
    return name.toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Hides a URL's credentials, path and query, which may be secret. Reduces multi-line text to its
   * line count.
   */
  private static String redact(String text) {
    if (text.indexOf('\n') >= 0) {
      return text.lines().count() + " lines";
    }
    return text.replaceFirst("\\?.*", "?…").replaceAll("://([^/@]*@)?([^/]*).*", "://$2/…");
  }
}
