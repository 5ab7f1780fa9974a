package dev.mpp.core.diagnosis;

import dev.mpp.core.model.FaultCode;

/**
 * A current problem that a node reports in addition to the status of its services. The code and the
 * subject identify the problem for as long as it lasts; the message may change.
 *
 * @param code a code of the category {@code NODE}, or the code of a service fault that needs a
 *     notification of its own
 * @param subject the name of the affected site, server, service or target; empty if the code needs
 *     none. It is a metric label, which unauthenticated clients can read
 * @param message the details for operators; may mention files and commands, so only status output
 *     and notifications show it
 */
public record NodeWarning(FaultCode code, String subject, String message) {
  /** Creates a warning without a subject. */
  public NodeWarning(FaultCode code, String message) {
    this(code, "", message);
  }
}
