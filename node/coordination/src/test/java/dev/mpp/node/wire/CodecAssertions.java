package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.Records;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks that a hand-written codec omits no component of a record, at any depth. */
public final class CodecAssertions {
  private static final int SAMPLES = 500;

  /** Encodes a value and decodes the result. */
  public interface RoundTrip<T> {
    T apply(T value) throws Exception;
  }

  private CodecAssertions() {}

  /**
   * Asserts that random values survive the round trip unchanged, and that every component had
   * several values, so that its loss would have been noticed.
   *
   * @param omitted the components, as {@code Type.component}, that the codec omits on purpose and
   *     that the generator keeps constant
   */
  public static <T> void assertComplete(
      Class<T> type, RandomRecords generator, RoundTrip<T> roundTrip, String... omitted)
      throws Exception {
    List<T> samples = new ArrayList<>();
    for (int i = 0; i < SAMPLES; i++) {
      T sample = generator.next(type);
      assertSurvives(type.getSimpleName(), sample, roundTrip.apply(sample));
      samples.add(sample);
    }
    assertEquals(
        Set.of(omitted),
        Set.copyOf(Records.findConstantComponents(samples)),
        "the components that had the same value in all samples");
  }

  /** Fails with the path of the first component that differs. */
  private static void assertSurvives(String path, Object sent, Object received) throws Exception {
    if (sent.equals(received)) {
      return;
    }
    if (sent instanceof Optional<?> a
        && received instanceof Optional<?> b
        && a.isPresent()
        && b.isPresent()) {
      assertSurvives(path, a.get(), b.get());
    } else if (sent instanceof List<?> a && received instanceof List<?> b && a.size() == b.size()) {
      for (int i = 0; i < a.size(); i++) {
        assertSurvives(path, a.get(i), b.get(i));
      }
    } else if (sent instanceof Map<?, ?> a
        && received instanceof Map<?, ?> b
        && a.keySet().equals(b.keySet())) {
      for (Object key : a.keySet()) {
        assertSurvives(path, a.get(key), b.get(key));
      }
    } else if (sent instanceof Record && sent.getClass() == received.getClass()) {
      for (RecordComponent component : sent.getClass().getRecordComponents()) {
        Method accessor = component.getAccessor();
        accessor.setAccessible(true);
        assertSurvives(
            path + "." + component.getName(), accessor.invoke(sent), accessor.invoke(received));
      }
    }
    assertEquals(sent, received, "the codec loses or changes " + path);
  }
}
