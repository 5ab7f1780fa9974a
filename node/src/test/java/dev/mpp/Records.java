package dev.mpp;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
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

    try {
      Object[] values = new Object[all.length];
      for (int i = 0; i < all.length; i++) {
        Method accessor = all[i].getAccessor();
        accessor.setAccessible(true); // the record may be private to its test
        values[i] = accessor.invoke(record);
      }
      for (int i = 0; i < changes.length; i += 2) {
        assertTrue(names.contains(changes[i]), changes[i] + " is none of " + names);
        values[names.indexOf(changes[i])] = changes[i + 1];
      }
      Class<?>[] types = Stream.of(all).map(RecordComponent::getType).toArray(Class<?>[]::new);
      @SuppressWarnings("unchecked") // a record has no subclasses
      Constructor<R> canonical = ((Class<R>) record.getClass()).getDeclaredConstructor(types);
      canonical.setAccessible(true);
      return canonical.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(e);
    }
  }
}
