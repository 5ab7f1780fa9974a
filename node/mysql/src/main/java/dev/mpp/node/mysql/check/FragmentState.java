package dev.mpp.node.mysql.check;

/** What a node knows about {@code zz-mpp-after-adoption.cnf} of one server. */
public enum FragmentState {
  /** The fragment is in the server's option directory, and makes the server start read-only. */
  INSTALLED,
  /** The fragment was never installed, or has been deleted. */
  MISSING,
  /** The server is on another host, or {@code mpp config install} has not handled it. */
  UNKNOWN
}
