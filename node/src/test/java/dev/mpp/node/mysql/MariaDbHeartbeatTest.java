package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.ServerFacts.Commits.Outcome;
import dev.mpp.core.model.ServerFacts.Copying;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class MariaDbHeartbeatTest extends HeartbeatContract {

  /** MySQL ends instead. This one confirms commits that no replica gets, and says log_bin=ON. */
  @Test
  void aBinaryLogThatWasGivenUpIsSeen() throws Exception {
    ServerProcess own = start(72);
    try (Managed anew = managed(own.manage(seconds(1), millis(200)));
        Renewals renewals = new Renewals(anew)) {
      anew.does(opening(1));
      anew.awaitCommits(Outcome.DONE);
      assertEquals("", anew.copying().unlogged());
      String index = own.ask("SELECT @@log_bin_index");
      Path inTheWay = Files.createDirectory(Path.of(index.replace(".index", ".~rec~")));
      assertThrows(SQLException.class, () -> own.run("FLUSH BINARY LOGS"));
      Files.deleteIfExists(inTheWay);
      anew.awaitFacts("it is seen", f -> f.copying().unlogged().equals(Copying.LOG_OFF));
    } finally {
      own.restart();
    }
  }
}
