package dev.mpp.core.model;

/**
 * Whether a replica acknowledges what it receives (semi-synchronous replication), as it is told
 * when its receiver is started. A server looks at {@code rpl_semi_sync_slave_enabled} ({@code
 * …_replica_enabled}) when it connects, and keeps to that for the connection.
 */
public enum Acknowledge {
  AS_IT_IS,
  NEVER,
  /**
   * On one new connection: the variable is on while that is made, and off afterwards. After a
   * restart or a lost connection the server acknowledges nothing.
   */
  ONCE,
  ALWAYS
}
