package dev.mpp.node.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.FaultCode;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ManualPagesTest {
  @Test
  void buildIncludesEveryRunbook() throws IOException {
    for (FaultCode code : FaultCode.values()) {
      String page = code.runbook().replaceFirst("#.*", "");
      assertTrue(ManualPages.read(page).isPresent(), page);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "index.html", "docs/../index.html", "docs/runbooks/unknown.md"})
  void readsNoOtherResource(String path) throws IOException {
    assertEquals(Optional.empty(), ManualPages.read(path));
  }
}
