package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.Problem;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.statements.OutsideChannelRules;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs {@link OutsideChannelContract} against MariaDB, and tests the channels that it rejects. */
class MariaDbOutsideChannelIT extends OutsideChannelContract {
  @Test
  void rejectsFilterAndSourceInApplicationDomain() throws Exception {
    db.execute("SET GLOBAL feed.replicate_ignore_db = 'scratch'");
    assertContains(rejection(), "replicate_ignore_db=scratch");
    db.execute("SET GLOBAL feed.replicate_ignore_db = ''");
    promoteAndConfirm();
    assertRowArrives();
    assertEquals("", rejection());

    source.execute("SET gtid_domain_id = 0; INSERT INTO app.feed VALUES (100)");
    pollUntil("the I/O thread is stopped", () -> !channel().isIoThreadStarted());
    assertContains(rejection(), "GTID domain");
    assertEquals(0, db.countRows("app.feed WHERE id = 100"));
  }

  private String rejection() throws Exception {
    ReplicationChannel channel = channel();
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return session
          .query(connection -> OutsideChannelRules.check(connection, channel, Set.of(db.address())))
          .map(Problem::description)
          .orElse("");
    }
  }
}
