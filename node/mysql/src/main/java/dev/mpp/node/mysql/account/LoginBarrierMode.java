package dev.mpp.node.mysql.account;

/** The action that a node takes on the login barrier of a MariaDB server (rule R39). */
public enum LoginBarrierMode {
  /** Keeps the barrier installed and its watcher running. */
  ON,
  /** Removes the barrier. */
  OFF,
  /** Leaves the barrier to another node, because this node does not act for the server's site. */
  UNCHANGED
}
