package dev.mpp.view.status.alert;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServiceName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Selects the warnings of a node that contradict the status OK. An expiring certificate contradicts
 * OK only in its last 7 days.
 */
public final class NodeFaultSelector {
  private static final Duration MIN_CERTIFICATE_VALIDITY = Duration.ofDays(7);

  private NodeFaultSelector() {}

  /**
   * Returns the faults that the node adds to its view.
   *
   * @param certificateValidity how long the node's certificate remains valid; empty without one
   * @param serviceOfSubject returns the service of a server or publishing target, if there is only
   *     one
   */
  public static List<NodeFault> select(
      List<NodeWarning> warnings,
      Optional<Duration> certificateValidity,
      Function<String, Optional<ServiceName>> serviceOfSubject) {
    Stream<NodeFault> certificate =
        certificateValidity.stream()
            .filter(remaining -> remaining.compareTo(MIN_CERTIFICATE_VALIDITY) <= 0)
            .map(
                remaining ->
                    new NodeFault(
                        FaultCode.CERTIFICATE_EXPIRING,
                        remaining.isNegative()
                            ? "has an expired certificate"
                            : "has a certificate that expires within 7 days",
                        Optional.empty()));
    return Stream.concat(
            certificate,
            warnings.stream()
                .filter(warning -> warning.code().isNodeFault())
                .map(warning -> toFault(warning, serviceOfSubject)))
        .distinct()
        .toList();
  }

  private static NodeFault toFault(
      NodeWarning warning, Function<String, Optional<ServiceName>> serviceOfSubject) {
    return new NodeFault(
        warning.code(),
        warning.code() == FaultCode.TARGET_OUT_OF_DATE
                || warning.code() == FaultCode.AUTO_REJOIN_REFUSED
            ? serviceOfSubject.apply(warning.subject())
            : Optional.empty());
  }
}
