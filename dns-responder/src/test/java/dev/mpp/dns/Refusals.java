package dev.mpp.dns;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;

/** Errors say what is wrong. */
public final class Refusals {
  private Refusals() {}

  /** The action is refused as an illegal argument, for that reason. */
  public static void assertRefused(String reason, Executable action) {
    assertMentions(reason, assertThrows(IllegalArgumentException.class, action).getMessage());
  }

  public static void assertMentions(String part, @Nullable String text) {
    assertTrue(text != null && text.contains(part), () -> "no \"" + part + "\" in: " + text);
  }
}
