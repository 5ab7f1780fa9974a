package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link ParallelApplyContract} against MariaDB. */
class MariaDbParallelApplyIT extends ParallelApplyContract {
  @Test
  void keepsTheSingleApplierWithSeveralGtidDomains(@TempDir Path dir) throws Exception {
    ServerProcess db = startPrepared(64);
    db.execute("CREATE DATABASE one; SET SESSION gtid_domain_id = 7; CREATE DATABASE two");
    prepareAlone(dir, db).assertOutContains("GTID domains");
    assertEquals("0", readThreads(db));
  }

  @Test
  void keepsTheOperatorsParallelMode(@TempDir Path dir) throws Exception {
    ServerProcess db = startPrepared(65, "--slave-parallel-mode=none");
    prepareAlone(dir, db).assertOutOmits(threadsVariable);
    assertEquals("none", db.queryValue("SELECT @@global.slave_parallel_mode"));
  }
}
