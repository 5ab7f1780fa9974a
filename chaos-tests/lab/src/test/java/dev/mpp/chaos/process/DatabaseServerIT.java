package dev.mpp.chaos.process;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the error reported for an incomplete database installation. */
class DatabaseServerIT {
  @TempDir private Path folder;

  @Test
  void explainsMissingShareDirectory() {
    var incompleteInstallation =
        new InstalledServer(
            folder.resolve("bin/mariadbd"), folder, folder.resolve("share"), "11.4.5-MariaDB");
    LabHost host =
        new LabHost("site1", folder.resolve("site1"), "127.0.1.1", NetworkContext.CURRENT);
    var server =
        new DatabaseServer(new LabDirectory(folder), host, "", 3306, 1, incompleteInstallation);
    String message =
        String.valueOf(assertThrows(LabException.class, server::initialize).getMessage());
    assertTrue(
        message.startsWith(
            folder + " is an incomplete MariaDB installation: cannot read " + folder),
        message);
  }
}
