package dev.mpp.node.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.node.config.ConfigFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which conditions of a node make services DEGRADED. */
final class NodeFaultMonitorTest {
  @TempDir private Path dir;

  private List<String> findFaults(Duration certificateValidity, FaultCode... codes)
      throws Exception {
    List<NodeWarning> warnings = Stream.of(codes).map(code -> new NodeWarning(code, "")).toList();
    return NodeFaultMonitor.findFaults(
            ConfigFixtures.withDns(dir, ""), warnings, Optional.of(certificateValidity))
        .stream()
        .map(fault -> fault.code().externalName() + ": " + fault.summary())
        .toList();
  }

  @Test
  void reportsCertificateFromSevenDaysBeforeItsExpiry() throws Exception {
    assertEquals(
        List.of(), findFaults(Duration.ofDays(7).plusSeconds(1), FaultCode.CERTIFICATE_EXPIRING));
    assertEquals(
        List.of("certificate-expiring: has a certificate that expires within 7 days"),
        findFaults(Duration.ofDays(7)));
    assertEquals(
        List.of("certificate-expiring: has an expired certificate"),
        findFaults(Duration.ofSeconds(-1)));
  }

  @Test
  void reportsOnlyWarningsThatEndangerClientsOrFailover() throws Exception {
    assertEquals(
        List.of(
            "disk-failing: cannot write to its node's disk",
            "target-out-of-date: cannot update a proxy, key-value store or name server"),
        findFaults(
            Duration.ofDays(90),
            FaultCode.RESTART_PENDING,
            FaultCode.DISK_FAILING,
            FaultCode.DISK_FAILING,
            FaultCode.NO_DEAD_MAN_SWITCH,
            FaultCode.TARGET_OUT_OF_DATE));
  }
}
