package dev.mpp;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.config.ConfigKeys;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.stream.Stream;

/** Changed copies of records that have too many components to write them all. */
public final class Records {
  private Records() {}

  /**
   * @param changes in turn the name of a component, which has to exist, and its new value
   */
  public static <R extends Record> R with(R record, Object... changes) {
    RecordComponent[] all = record.getClass().getRecordComponents();
    List<String> names = Stream.of(all).map(RecordComponent::getName).toList();
    Object[] values = Stream.of(all).map(c -> ConfigKeys.value(record, c)).toArray();
    for (int i = 0; i < changes.length; i += 2) {
      assertTrue(names.contains(changes[i]), changes[i] + " is none of " + names);
      values[names.indexOf(changes[i])] = changes[i + 1];
    }
    try {
      @SuppressWarnings("unchecked") // a record has no subclasses
      Constructor<R> canonical =
          ((Class<R>) record.getClass())
              .getDeclaredConstructor(
                  Stream.of(all).map(RecordComponent::getType).toArray(Class<?>[]::new));
      canonical.setAccessible(true);
      return canonical.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(e);
    }
  }
}
