package dev.mpp.core.diagnosis;

import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;

/**
 * A current problem that a node reports in addition to the status of its services. The code and the
 * subject identify the problem for as long as it lasts; the message may change.
 *
 * @param subject the name of the affected site, server, service or target; empty if the code needs
 *     none. It is a metric label, which unauthenticated clients can read
 * @param problem has a code of the category {@code NODE}, or the code of a service fault that needs
 *     a notification of its own. Its text may mention files, so only status and notifications show
 *     it
 */
public record NodeWarning(String subject, Problem problem) {
  /** Creates a warning without a separate remedy. */
  public NodeWarning(FaultCode code, String subject, String message) {
    this(code, subject, message, Remedy.NONE);
  }

  public NodeWarning(FaultCode code, String subject, String description, Remedy remedy) {
    this(subject, new Problem(code, description, remedy));
  }

  /** Creates a warning without a subject and without a separate remedy. */
  public NodeWarning(FaultCode code, String message) {
    this(code, "", message);
  }

  public FaultCode code() {
    return problem.code();
  }

  /** Returns the problem and its remedy in one line, for a log. */
  public String message() {
    return problem.describe(CommandContext.NONE);
  }
}
