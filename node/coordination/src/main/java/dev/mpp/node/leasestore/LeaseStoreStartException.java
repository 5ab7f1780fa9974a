package dev.mpp.node.leasestore;

/** Thrown if the lease store cannot start. The message states the problem and the remedy. */
public final class LeaseStoreStartException extends RuntimeException {
  public LeaseStoreStartException(String message) {
    super(message);
  }

  public LeaseStoreStartException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Returns whether retrying is pointless until an operator acts, for example by mounting a disk.
   */
  public boolean needsOperator() {
    return getCause() == null;
  }
}
