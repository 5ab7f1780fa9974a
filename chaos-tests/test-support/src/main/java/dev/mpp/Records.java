package dev.mpp;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Creates modified copies of records that have too many components to spell out in a test. */
public final class Records {
  /** Cached because reflection is slow and some tests make many copies. */
  private static final Map<Class<?>, RecordMetadata> METADATA_CACHE = new ConcurrentHashMap<>();

  private record RecordMetadata(
      List<String> names, Method[] accessors, Constructor<?> canonicalConstructor) {}

  private Records() {}

  /**
   * Returns a copy of the record with some components replaced. Use it only for records without
   * generated {@code with…} methods, such as those of the configuration.
   *
   * @param changes alternating component names, which must exist, and new values
   */
  @SuppressWarnings("unchecked") // a record has no subclasses
  public static <R extends Record> R with(R record, Object... changes) {
    RecordMetadata metadata =
        METADATA_CACHE.computeIfAbsent(record.getClass(), Records::readMetadata);
    try {
      Object[] values = new Object[metadata.accessors.length];
      for (int i = 0; i < values.length; i++) {
        values[i] = metadata.accessors[i].invoke(record);
      }
      for (int i = 0; i < changes.length; i += 2) {
        Object name = changes[i];
        assertTrue(metadata.names.contains(name), () -> name + " is none of " + metadata.names);
        values[metadata.names.indexOf(name)] = changes[i + 1];
      }
      return (R) metadata.canonicalConstructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Returns the record components, at any nesting depth, that have the same value in all samples,
   * as {@code Type.component}.
   */
  public static List<String> findConstantComponents(Collection<?> samples)
      throws ReflectiveOperationException {
    Map<String, Set<Object>> valuesByComponent = new TreeMap<>();
    Deque<Object> pending = new ArrayDeque<>(samples);
    while (!pending.isEmpty()) {
      switch (pending.pop()) {
        case Optional<?> optional -> optional.ifPresent(pending::push);
        case Collection<?> collection -> pending.addAll(collection);
        case Map<?, ?> map -> pending.addAll(map.values());
        case Record record -> {
          for (Method accessor :
              METADATA_CACHE.computeIfAbsent(record.getClass(), Records::readMetadata).accessors) {
            Object value = accessor.invoke(record);
            String name = record.getClass().getSimpleName() + "." + accessor.getName();
            valuesByComponent.computeIfAbsent(name, _ -> new HashSet<>()).add(value);
            pending.push(value);
          }
        }
        default -> {}
      }
    }
    return valuesByComponent.keySet().stream()
        .filter(name -> valuesByComponent.get(name).size() == 1)
        .toList();
  }

  private static RecordMetadata readMetadata(Class<?> type) {
    List<RecordComponent> components = List.of(type.getRecordComponents());
    Method[] accessors =
        components.stream().map(RecordComponent::getAccessor).toArray(Method[]::new);
    Class<?>[] types = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
    try {
      Constructor<?> canonicalConstructor = type.getDeclaredConstructor(types);
      canonicalConstructor.setAccessible(true); // the record may be private to its test
      Method.setAccessible(accessors, true);
      return new RecordMetadata(
          components.stream().map(RecordComponent::getName).toList(),
          accessors,
          canonicalConstructor);
    } catch (NoSuchMethodException e) {
      throw new AssertionError(e);
    }
  }
}
