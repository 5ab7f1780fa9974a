package dev.mpp.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;

/** Assertions that show the whole text, or collection, when they fail. */
public final class Asserts {
  private Asserts() {}

  public static void assertContains(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), () -> "\"" + part + "\" is not in: " + text);
    }
  }

  public static void assertStartsWith(String text, String start) {
    assertTrue(text.startsWith(start), () -> "\"" + start + "\" does not begin: " + text);
  }

  public static void assertEndsWith(String text, String end) {
    assertTrue(text.endsWith(end), () -> "\"" + end + "\" does not end: " + text);
  }

  /** Asserts that there is exactly one, and returns it. */
  public static <T> T only(List<T> all) {
    assertEquals(1, all.size(), all::toString);
    return all.getFirst();
  }
}
