package dev.mpp.node.wire;

import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates records with a random value in every component. The components are found by reflection,
 * so a new component needs no change here unless its type has a syntax of its own. The sequence of
 * values is the same in every run. Not thread-safe.
 */
public final class RandomRecords {
  private static final int MAX_ELEMENTS = 2;
  private static final int MAX_ATTEMPTS = 10_000;
  private static final String SERVER_UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

  private final Random random = new Random(1);
  private final Map<Class<?>, Supplier<?>> generators = new HashMap<>();
  private final Map<Class<?>, UnaryOperator<Object>> constraints = new HashMap<>();

  public RandomRecords() {
    generators.put(boolean.class, random::nextBoolean);
    generators.put(Boolean.class, random::nextBoolean);
    generators.put(int.class, this::nextInt);
    generators.put(Integer.class, this::nextInt);
    generators.put(long.class, this::nextLong);
    generators.put(Long.class, this::nextLong);
    generators.put(double.class, random::nextDouble);
    generators.put(OptionalInt.class, () -> pick(OptionalInt.empty(), OptionalInt.of(nextInt())));
    generators.put(
        OptionalLong.class, () -> pick(OptionalLong.empty(), OptionalLong.of(nextLong())));
    generators.put(String.class, () -> pick("", "a" + nextInt(), "é\t ~\n" + nextInt()));
    generators.put(SiteId.class, () -> new SiteId("site" + random.nextInt(99)));
    generators.put(
        ServiceName.class, () -> new ServiceName("db" + random.nextInt(99) + ".example.org"));
    generators.put(ServerAddress.class, this::nextAddress);
    generators.put(RelayLogId.class, this::nextRelayLog);
    generators.put(GtidSet.class, this::nextGtids);
  }

  /**
   * Applies a rule to every value of the type: an invariant that its constructor does not enforce,
   * or a component that a codec omits on purpose.
   */
  public <T> RandomRecords constrain(Class<T> type, UnaryOperator<T> rule) {
    constraints.put(type, value -> rule.apply(type.cast(value)));
    return this;
  }

  /** Replaces the generator of a type whose constructor rarely accepts random components. */
  public <T> RandomRecords define(Class<T> type, Function<RandomRecords, T> generator) {
    generators.put(type, () -> generator.apply(this));
    return this;
  }

  /** Returns the position as its text form describes it. */
  public static GtidSet withoutGaps(GtidSet position) {
    return position instanceof MariaDbGtidSet set ? set.withGaps(List.of()) : position;
  }

  /** Returns a random value; of a sealed type, a value of a random subtype. */
  public <T> T next(Class<T> type) {
    return type.cast(generate(type));
  }

  private Object generate(Type type) {
    if (type instanceof ParameterizedType generic) {
      return generateContainer(generic);
    }
    Class<?> plain = (Class<?>) type;
    return constraints.getOrDefault(plain, value -> value).apply(generatePlain(plain));
  }

  private Object generateContainer(ParameterizedType type) {
    Type raw = type.getRawType();
    Type[] arguments = type.getActualTypeArguments();
    Stream<Object> elements =
        Stream.generate(() -> generate(arguments[0])).limit(random.nextInt(MAX_ELEMENTS + 1));
    if (raw == Optional.class) {
      return elements.findFirst();
    } else if (raw == List.class) {
      return elements.toList();
    } else if (raw == Set.class) {
      return elements.collect(Collectors.toSet());
    } else if (raw == Map.class) {
      return elements.distinct().collect(Collectors.toMap(key -> key, _ -> generate(arguments[1])));
    }
    throw new AssertionError("add a generator for " + type + " to RandomRecords");
  }

  private Object generatePlain(Class<?> type) {
    if (generators.containsKey(type)) {
      return generators.get(type).get();
    } else if (type.isEnum()) {
      return pick(type.getEnumConstants());
    } else if (type.isSealed()) {
      return generate(pick(findImplementations(type).toArray(Class<?>[]::new)));
    } else if (type.isRecord()) {
      try {
        return generateRecord(type);
      } catch (ReflectiveOperationException e) {
        throw new AssertionError("cannot create a " + type.getName(), e);
      }
    }
    throw new AssertionError("add a generator for " + type + " to RandomRecords");
  }

  private static Stream<Class<?>> findImplementations(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(RandomRecords::findImplementations)
        : Stream.of(type);
  }

  /** Tries random components until the record's constructor accepts them. */
  private Object generateRecord(Class<?> type) throws ReflectiveOperationException {
    List<RecordComponent> components = List.of(type.getRecordComponents());
    Constructor<?> constructor =
        type.getDeclaredConstructor(
            components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
    constructor.setAccessible(true);
    for (int attempt = 1; ; attempt++) {
      try {
        return constructor.newInstance(
            components.stream().map(component -> generate(component.getGenericType())).toArray());
      } catch (InvocationTargetException e) {
        if (attempt == MAX_ATTEMPTS || !(e.getCause() instanceof IllegalArgumentException)) {
          throw e;
        }
      }
    }
  }

  /** Small numbers are frequent, because they satisfy most range checks. */
  private int nextInt() {
    return random.nextBoolean() ? random.nextInt(4) : random.nextInt();
  }

  private long nextLong() {
    return random.nextBoolean() ? random.nextInt(4) : random.nextLong();
  }

  private ServerAddress nextAddress() {
    return new ServerAddress(
        pick("10.0.0.1", "2001:db8::1", "db.example.org"), 1 + random.nextInt(65_535));
  }

  private RelayLogId nextRelayLog() {
    RelayLogId known =
        new RelayLogId(1 + random.nextInt(99), "" + random.nextInt(99), "6," + random.nextInt(99));
    return pick(RelayLogId.UNKNOWN, known, known.withServer(nextAddress()));
  }

  private GtidSet nextGtids() {
    int last = 1 + random.nextInt(100_000);
    GtidSet position =
        GtidSet.parse(
            pick(
                "",
                "0-1-" + last,
                "0-1-" + last + ",1-7-" + (last + 1),
                SERVER_UUID + ":1-" + (last + 1) + ":" + (last + 10),
                SERVER_UUID + ":1-3:nightly:1-" + last));
    return position instanceof MariaDbGtidSet set && random.nextBoolean()
        ? set.withGaps(
            List.of(GtidGap.parse("0-1000001>"), GtidGap.parse("7-2000101>1-99,2-" + last)))
        : position;
  }

  @SafeVarargs
  private <T> T pick(T... values) {
    return values[random.nextInt(values.length)];
  }
}
