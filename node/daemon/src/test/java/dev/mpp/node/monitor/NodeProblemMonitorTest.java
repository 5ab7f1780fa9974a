package dev.mpp.node.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.diagnosis.WarningCode;
import dev.mpp.core.model.NodeProblem;
import dev.mpp.core.model.NodeProblem.Kind;
import dev.mpp.node.config.ConfigFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which conditions of a node make services DEGRADED. */
final class NodeProblemMonitorTest {
  @TempDir private Path dir;

  private List<Kind> findProblems(Duration certificateValidity, WarningCode... codes)
      throws Exception {
    List<NodeWarning> warnings = Stream.of(codes).map(code -> new NodeWarning(code, "")).toList();
    return NodeProblemMonitor.findProblems(
            ConfigFixtures.withDns(dir, ""), warnings, Optional.of(certificateValidity))
        .stream()
        .map(NodeProblem::kind)
        .toList();
  }

  @Test
  void reportsCertificateFromSevenDaysBeforeItsExpiry() throws Exception {
    assertEquals(
        List.of(),
        findProblems(Duration.ofDays(7).plusSeconds(1), WarningCode.CERTIFICATE_EXPIRING));
    assertEquals(List.of(Kind.CERTIFICATE_EXPIRING), findProblems(Duration.ofDays(7)));
    assertEquals(List.of(Kind.CERTIFICATE_EXPIRED), findProblems(Duration.ofSeconds(-1)));
  }

  @Test
  void reportsOnlyWarningsThatEndangerClientsOrFailover() throws Exception {
    assertEquals(
        List.of(Kind.DISK_FAILING, Kind.TARGET_OUT_OF_DATE),
        findProblems(
            Duration.ofDays(90),
            WarningCode.RESTART_PENDING,
            WarningCode.DISK_STALLED,
            WarningCode.JOURNAL_UNWRITABLE,
            WarningCode.TARGET_OUT_OF_DATE));
  }
}
