package dev.mpp.core.check;

/** The outcome of a check. A check that could not run has neither passed nor failed. */
public enum CheckResult {
  PASSED,
  FAILED,
  NOT_CHECKED
}
