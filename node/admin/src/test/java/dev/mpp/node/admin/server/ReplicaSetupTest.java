package dev.mpp.node.admin.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the GTID state that {@link ReplicaSetup} derives for a reseeded server. */
class ReplicaSetupTest {
  @Test
  void derivesGtidsThatPrecedeReseedPosition() {
    assertEquals("0-2-7", ReplicaSetup.binlogStateAt("", "0-2-7"));
    assertEquals("0-1-3,0-2-7", ReplicaSetup.binlogStateAt("0-1-3,0-2-9,0-3-8,1-1-2", "0-2-7"));
    assertEquals("0-2-3,0-1-7", ReplicaSetup.binlogStateAt("0-2-3,0-1-9", "0-1-7"));
  }

  @Test
  void copyInheritsGtidsThatDonorAppliedWithoutLogging() {
    assertEquals("0-1-9,7-2-5", ReplicaSetup.withUnloggedGtids("0-1-9", "0-2-4,7-2-5", "0-1-12"));
    assertEquals("7-2-5", ReplicaSetup.withUnloggedGtids("7-1-3", "7-2-5", "7-1-3"));
    assertEquals("7-2-5", ReplicaSetup.withUnloggedGtids("", "7-2-5", ""));
  }

  @Test
  void copyNeverSkipsTransactionsThatDonorLoggedAfterSnapshot() {
    assertEquals("0-1-9", ReplicaSetup.withUnloggedGtids("0-1-9", "0-1-12", "0-1-12"));
    assertEquals("0-1-9", ReplicaSetup.withUnloggedGtids("0-1-9", "0-1-12", "0-1-10"));
    assertEquals("0-1-9", ReplicaSetup.withUnloggedGtids("0-1-9", "7-2-5", "0-1-9,7-2-1"));
    assertEquals("0-1-9", ReplicaSetup.withUnloggedGtids("0-1-9", "", "0-1-9"));
  }
}
