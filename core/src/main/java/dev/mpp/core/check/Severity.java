package dev.mpp.core.check;

/** How much attention a {@link Finding} needs, in descending order. */
public enum Severity {
  /** MPP's guarantees do not hold, or a promotion, replication or the application would break. */
  ERROR("ERROR"),
  /** Problems may occur later, or a failover would take longer or leave less capacity. */
  WARNING("WARNING"),
  /** A difference that matters only to some applications. */
  NOTICE("NOTICE"),
  /** The check could not run, so an operator has to verify the condition. */
  NOT_CHECKED("NOT_CHECKED"),
  /** The check ran, and no change is needed. */
  PASSED("PASSED");

  private final String externalName;

  Severity(String externalName) {
    this.externalName = externalName;
  }

  /** Returns the outcome of a check that reports this severity. */
  public CheckResult result() {
    return switch (this) {
      case ERROR, WARNING, NOTICE -> CheckResult.FAILED;
      case NOT_CHECKED -> CheckResult.NOT_CHECKED;
      case PASSED -> CheckResult.PASSED;
    };
  }

  /** Returns the stable name that commands print. */
  @Override
  public String toString() {
    return externalName;
  }
}
