package dev.mpp.core.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ClausesTest {
  @Test
  void splitsOnlyOutsideParentheses() {
    assertEquals(
        List.of("a is down (refused; twice)", "1) pool a;b", "writable at b"),
        Clauses.split("a is down (refused; twice); 1) pool a;b; writable at b"));
  }

  @Test
  void emptyTextHasNoClauses() {
    assertEquals(List.of(), Clauses.split(""));
  }
}
