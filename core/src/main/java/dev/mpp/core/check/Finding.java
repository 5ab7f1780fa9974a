package dev.mpp.core.check;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.text.PlainText;

/**
 * One result of a check. Decisions use the severity, the identifier and the fix, never the text.
 * Immutable.
 *
 * @param description what was found, as a sentence without a final period; may quote a server's
 *     text
 * @param remedy what an operator can do; empty if there is no separate advice
 * @param fix the remedy as a value that {@code mpp init} can act on; not sent to other nodes
 */
@Buildable
public record Finding(Severity severity, CheckId check, String description, Remedy remedy, Fix fix)
    implements FindingBuilder.With {
  private static final int MAX_TEXT_LENGTH = 800;

  /** The onboarding step that resolves a finding. */
  public enum Fix {
    /** Running {@code mpp mysql prepare}. */
    PREPARE,
    /** Switching replication to GTIDs. */
    ENABLE_GTID,
    /** Any other remedy, or none. */
    OTHER
  }

  /** Creates a finding that no onboarding step resolves. */
  public Finding(Severity severity, CheckId check, String description, String remedy) {
    this(severity, check, description, Remedy.of(remedy), Fix.OTHER);
  }

  /** Creates a finding of severity {@link Severity#ERROR}. */
  public static Finding error(CheckId check, String description, String remedy) {
    return new Finding(Severity.ERROR, check, description, remedy);
  }

  public static Finding error(CheckId check, String description, Remedy remedy) {
    return new Finding(Severity.ERROR, check, description, remedy, Fix.OTHER);
  }

  /** Creates a finding of severity {@link Severity#WARNING}. */
  public static Finding warning(CheckId check, String description, String remedy) {
    return new Finding(Severity.WARNING, check, description, remedy);
  }

  public static Finding warning(CheckId check, String description, Remedy remedy) {
    return new Finding(Severity.WARNING, check, description, remedy, Fix.OTHER);
  }

  /** Creates a finding of severity {@link Severity#NOT_CHECKED}. */
  public static Finding notChecked(CheckId check, String description, String remedy) {
    return new Finding(Severity.NOT_CHECKED, check, description, remedy);
  }

  public static Finding notChecked(CheckId check, String description, Remedy remedy) {
    return new Finding(Severity.NOT_CHECKED, check, description, remedy, Fix.OTHER);
  }

  /** Creates a finding for a condition that was verified to hold. */
  public static Finding passed(CheckId check, String description) {
    return new Finding(Severity.PASSED, check, description, "");
  }

  /** Returns a copy whose texts have at most 800 characters each. */
  public Finding truncated() {
    return with()
        .description(PlainText.truncate(description, MAX_TEXT_LENGTH))
        .remedy(remedy.truncated())
        .build();
  }

  public boolean hasRemedy() {
    return !remedy.isEmpty();
  }

  /** Returns whether the check passed, failed or could not run. */
  public CheckResult result() {
    return severity.result();
  }

  /** Returns whether the check ran and found no problem. Not the opposite of {@link #hasFailed}. */
  public boolean hasPassed() {
    return result() == CheckResult.PASSED;
  }

  /** Returns whether the check ran and found a problem of any severity. */
  public boolean hasFailed() {
    return result() == CheckResult.FAILED;
  }

  /**
   * Returns whether the severity is ERROR. An error fails a command such as {@code mpp mysql
   * check}. In a readiness check, it makes the service DEGRADED and blocks an unforced switchover.
   */
  public boolean isError() {
    return severity == Severity.ERROR;
  }
}
