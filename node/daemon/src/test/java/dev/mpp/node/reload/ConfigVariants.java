package dev.mpp.node.reload;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.MySqlConfig.ConfiguredPath;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.node.config.Secret;
import dev.mpp.tls.TlsFiles;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Uses reflection to generate a configuration with every key set, plus one variant per key in which
 * only that key differs. New keys are covered automatically.
 */
final class ConfigVariants {
  /** The base configuration followed by its variants. */
  static final List<MppConfig> ALL =
      variantsOf(MppConfig.class).stream().map(MppConfig.class::cast).toList();

  private ConfigVariants() {}

  /** Returns a base value of the type, followed by values that each differ from it in one place. */
  private static List<Object> variantsOf(Type type) {
    if (type instanceof ParameterizedType p) {
      return containerVariants(p);
    }
    Class<?> raw = (Class<?>) type;
    boolean isConfigType = raw.getPackageName().startsWith("dev.mpp.node.config");
    if (raw.isRecord() && isConfigType && raw != ConfiguredPath.class) {
      return recordVariants(raw);
    }
    return raw.isEnum()
        ? List.of(raw.getEnumConstants()[0], raw.getEnumConstants()[1])
        : leafVariants(raw);
  }

  private static List<Object> containerVariants(ParameterizedType type) {
    Type[] inner = type.getActualTypeArguments();
    List<Object> items = variantsOf(inner[inner.length - 1]);
    Class<?> raw = (Class<?>) type.getRawType();
    return items.stream()
        .map(
            item ->
                raw == Optional.class
                    ? Optional.of(item)
                    : raw == List.class
                        ? (Object) List.of(item)
                        : raw == Set.class ? Set.of(item) : Map.of("name", item))
        .toList();
  }

  private static List<Object> leafVariants(Class<?> type) {
    return switch (type) {
      case Class<?> c when c == String.class -> List.of("one", "two");
      case Class<?> c when c == boolean.class -> List.of(false, true);
      case Class<?> c when c == int.class || c == Integer.class -> List.of(7, 8);
      case Class<?> c when c == long.class -> List.of(7L, 8L);
      case Class<?> c when c == double.class -> List.of(0.1, 0.2);
      case Class<?> c when c == Duration.class ->
          List.of(Duration.ofSeconds(2), Duration.ofSeconds(1));
      case Class<?> c when c == Path.class -> List.of(Path.of("/one"), Path.of("/two"));
      case Class<?> c when c == URI.class ->
          List.of(URI.create("https://one.test"), URI.create("https://two.test"));
      case Class<?> c when c == Secret.class -> List.of(secret("file one"), secret("file two"));
      case Class<?> c when c == ConfiguredPath.class ->
          List.of(
              new ConfiguredPath("one", Path.of("/one")),
              new ConfiguredPath("two", Path.of("/two")));
      case Class<?> c when c == TlsFiles.class ->
          List.of(
              TlsFiles.inDirectory(Path.of("/one"), "a"),
              TlsFiles.inDirectory(Path.of("/two"), "a"));
      case Class<?> c when c == FailureThresholds.class ->
          List.of(FailureThresholds.DEFAULT, FailureThresholds.parse("1,1,1,2"));
      case Class<?> c when c == RpoBound.class ->
          List.of(
              new RpoBound(OptionalLong.empty(), OptionalLong.of(1)),
              new RpoBound(OptionalLong.empty(), OptionalLong.of(2)));
      case Class<?> c when c == RoleRule.class ->
          List.of(RoleRule.DEFAULT, new RoleRule.Failover(Failback.HOSTILE));
      case Class<?> c when c == NotifyConfig.DeliveryMethod.class ->
          List.of(
              new NotifyConfig.Command(List.of("/one")), new NotifyConfig.Command(List.of("/two")));
      case Class<?> c when c == PublishConfig.Settings.class ->
          List.of(new PublishConfig.Etcd("first"), new PublishConfig.Etcd("second"));
      case Class<?> c when c == PoolConfig.class -> List.of(pool("10.0.0.1"), pool("10.0.0.2"));
      case Class<?> c when c == ServerAddress.class ->
          List.of(ServerAddress.parse("10.0.1.1"), ServerAddress.parse("10.0.1.2"));
      // These types identify list entries, so another value would denote another entry.
      case Class<?> c when c == SiteId.class -> List.of(new SiteId("site1"));
      case Class<?> c when c == ServiceName.class -> List.of(new ServiceName("db.example.com"));
      default -> throw new AssertionError("say what a " + type + " may be");
    };
  }

  private static Secret secret(String origin) {
    return new Secret(origin, () -> "never read");
  }

  private static PoolConfig pool(String host) {
    return new PoolConfig(
        "p",
        List.of(new PoolConfig.Member(new ServerAddress(host, 3306), ServerType.PRIMARY)),
        RoleRule.DEFAULT,
        FailureThresholds.DEFAULT,
        HealthLevel.FAIL,
        true);
  }

  private static List<Object> recordVariants(Class<?> type) {
    List<Object> variants = new ArrayList<>();
    RecordComponent[] components = type.getRecordComponents();
    List<List<Object>> choices =
        Arrays.stream(components).map(c -> variantsOf(c.getGenericType())).toList();
    Object[] first = choices.stream().map(List::getFirst).toArray();
    variants.add(construct(type, first));
    for (int i = 0; i < components.length; i++) {
      for (Object other : choices.get(i).subList(1, choices.get(i).size())) {
        Object[] changed = first.clone();
        changed[i] = other;
        variants.add(construct(type, changed));
      }
    }
    return variants;
  }

  private static Object construct(Class<?> type, Object[] values) {
    Constructor<?> canonical =
        Arrays.stream(type.getDeclaredConstructors())
            .filter(c -> c.getParameterCount() == values.length)
            .findFirst()
            .orElseThrow();
    try {
      return canonical.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(type + " of " + Arrays.toString(values), e);
    }
  }
}
