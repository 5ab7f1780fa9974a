package dev.mpp.node.mysql;

import org.junit.jupiter.api.Test;

@WithMySql
class MySqlLostGtidStateIT extends LostGtidStateContract {
  @Test
  void refusesStateThatWasResetWhileTheServerReplicated() throws Exception {
    failOver();
    firstManaged.startReplication();
    firstManaged.awaitCaughtUpWith(secondManaged);
    resetGtidState();
    second.execute("UPDATE app.nokey SET v = 2");
    await("the update is applied", () -> first.evaluatesTrue("(SELECT v FROM app.nokey) = 2"));
    firstManaged.stopReplication();

    assertReplicationIsRefused();

    // The server's own history begins again, so no source lacks its first transaction.
    resetGtidState();
    first.execute("FLUSH TABLES");
    assertReplicationIsRefused();
  }
}
