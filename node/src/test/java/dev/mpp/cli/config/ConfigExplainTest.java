package dev.mpp.cli.config;

import static dev.mpp.cli.Shell.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.OperatorBench.Result;
import org.junit.jupiter.api.Test;

/** {@code mpp config explain}, which asks nobody. */
class ConfigExplainTest {
  private static Result explain(String... key) {
    return mpp("config explain", (Object[]) key);
  }

  @Test
  void aKeyIsExplainedByItsEnd() {
    String explained =
        """
        services[].hold-down
          how long a server has to be healthy before it returns by itself
          values   0ms..24h
          default  60s
          change   takes effect with mpp reload
        """;
    assertEquals(explained, explain("hold-down").out());
    assertEquals(explained, explain("services[db.example.com].hold-down").out());
  }

  @Test
  void aBlockAndTheWholeFileAreLists() {
    assertTrue(explain("lease").out().contains("lease.restart-grace"));
    assertTrue(explain().out().contains("services[].mysql.password-file"));
  }

  @Test
  void whatIsNoKeyIsSaid() {
    Result result = explain("holddown");
    assertEquals(2, result.exit());
    assertTrue(result.err().contains("did you mean \"hold-down\"?"), result.err());
  }
}
