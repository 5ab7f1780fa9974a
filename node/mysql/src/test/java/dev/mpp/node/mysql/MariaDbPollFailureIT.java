package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.PollFailure;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

/** Runs {@link PollFailureContract} against MariaDB. */
class MariaDbPollFailureIT extends PollFailureContract {
  /** Every poll of MariaDB calls {@code mpp.show_status}, which the test makes slow. */
  @Test
  void extendsPollWhileActiveServerAnswersSimpleStatements() throws Exception {
    ServerProcess db = startPrepared(76);
    ManagedServerFixture server = wrap(db.manage(millis(700))).awaitReachable();
    server.promote(1);
    slowDownPolls(db, "0.9");
    String warning =
        server
            .awaitFacts(
                "slow polls are reported",
                facts -> facts.vitals().login().problem().contains("overloaded"))
            .vitals()
            .login()
            .problem();
    assertContains(warning, "SHOW PROCESSLIST");
    slowDownPolls(db, "30");
    server.awaitPollFailure(PollFailure.OVERLOADED);
    db.freeze();
    try {
      assertFalse(server.assertPollFails().failure().provesServerAlive());
    } finally {
      db.thaw();
    }
  }

  /** Otherwise the status would say indefinitely that a server with a hung disk is serving. */
  @Test
  void doesNotReportOverloadWhileCommitsStayStalled() throws Exception {
    ServerProcess db = startPrepared(77);
    ManagedServerFixture server = wrap(db.manage(millis(700), millis(500))).awaitReachable();
    server.promote(1);
    closeLater(new DeadManLockRenewer(server));
    server.awaitCommits(CommitProbe.Outcome.DONE);
    // The read lock would also block the change of the procedure.
    slowDownPolls(db, "IF(IS_FREE_LOCK('slow'), 0, 30)");
    Connection root = closeLater(db.connectAsRoot());
    Rows.query(root, "FLUSH TABLES WITH READ LOCK");
    server.awaitCommits(CommitProbe.Outcome.STALLED);
    Rows.query(root, "DO GET_LOCK('slow', 0)");
    server.awaitPollFailure(PollFailure.OVERLOADED);
    server.awaitPollFailure(PollFailure.NO_ANSWER);
    assertContains(server.assertPollFails().error(), "commits have been stalled");
  }

  private static void slowDownPolls(ServerProcess db, String seconds) throws Exception {
    db.executeUnlogged(
        "CREATE OR REPLACE PROCEDURE mpp.show_status(topic TEXT) BEGIN DO SLEEP(%s); SHOW SLAVE STATUS; END"
            .formatted(seconds));
  }
}
