package dev.mpp.node.mysql;

import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Runs {@link DiskContract} against MariaDB. */
class MariaDbDiskIT extends DiskContract {
  /** A replication status query blocks along with the I/O thread. */
  @Test
  void reportsFullDiskOnStandby() throws Exception {
    Path disk = mountTmpfs();
    ServerProcess source = startPrepared(75);
    ServerProcess db = startIn(disk);
    ManagedServerFixture server = manage(db);
    db.configureSource(source);
    db.execute("START SLAVE");
    server.awaitSessions(db);
    source.execute("CREATE DATABASE a; CREATE TABLE a.t (t LONGTEXT)");
    await("it follows", () -> db.evaluatesTrue("COUNT(*) = 0 FROM a.t"));
    fillDisk(disk.resolve("filler"));
    source.execute("INSERT INTO a.t VALUES (REPEAT('x', 1000000))");
    await(
        "it is named",
        () ->
            server.poll() instanceof PollResult.ConnectFailed f
                && f.error().contains("its disk is full"));
  }
}
