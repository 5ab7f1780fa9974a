package dev.mpp.node.admin;

import java.io.IOException;

/** A revert is impossible, and has changed no row. Repeating it would have the same result. */
public final class RevertRefusedException extends IOException {
  private static final long serialVersionUID = 1;

  private final RevertRefusal.Kind kind;
  private final String reason;

  public RevertRefusedException(RevertRefusal.Kind kind, String reason) {
    super("nothing was reverted, because " + reason);
    this.kind = kind;
    this.reason = reason;
  }

  public RevertRefusedException(RevertRefusal refusal) {
    this(refusal.kind(), refusal.reason());
  }

  public RevertRefusal refusal() {
    return new RevertRefusal(kind, reason);
  }
}
