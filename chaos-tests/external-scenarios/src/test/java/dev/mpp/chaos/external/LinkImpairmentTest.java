package dev.mpp.chaos.external;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.LinkImpairment;
import dev.mpp.chaos.process.LabException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests parsing of link impairment arguments such as {@code latency:80}. */
class LinkImpairmentTest {
  @Test
  void parsesExplicitAmountOrUsesDefaults() {
    assertEquals(
        List.of(new LinkImpairment(LinkImpairment.Kind.LATENCY, 80)),
        LinkImpairment.parse("latency:80"));
    assertEquals("round trip 80 ms", LinkImpairment.parse("latency:80").getFirst().describe());
    assertEquals(
        List.of(1L, 5L, 10L, 20L),
        LinkImpairment.parse("resets").stream().map(LinkImpairment::amount).toList());
    for (String invalid : List.of("lag", "latency:fast", "latency:0", "resets:101", "silence:2")) {
      LabException error =
          assertThrows(LabException.class, () -> LinkImpairment.parse(invalid), invalid);
      assertTrue(String.valueOf(error.getMessage()).contains(invalid), error.getMessage());
    }
  }
}
