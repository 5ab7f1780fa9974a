package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import org.junit.jupiter.api.Tag;

/**
 * Runs {@link SmokeContract} against MariaDB, or against MySQL where MariaDB is not installed. A
 * user without root privileges can install only MySQL.
 */
@Tag("smoke")
class SmokeIT extends SmokeContract {
  @Override
  ServerProcess startServer(int id) throws Exception {
    if (MariaDbProcess.isInstalled()) {
      return MariaDbProcess.start(id, "--ssl");
    }
    assertTrue(MySqlProcess.isInstalled(), "no database server; ./mpp test installs one");
    return MySqlProcess.start(id);
  }
}
