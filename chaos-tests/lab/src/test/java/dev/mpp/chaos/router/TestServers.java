package dev.mpp.chaos.router;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds and prepares the database servers of the router's tests. */
final class TestServers {
  private TestServers() {}

  /** Returns the flavor's installation. Skips the test if MySQL is not installed. */
  static InstalledServer find(LabFlavor flavor) {
    String base = System.getProperty("mpp.%s.base".formatted(flavor.label()), "");
    assumeFalse(flavor == LabFlavor.MYSQL && base.isEmpty(), "-Dmpp.mysql.base is not set");
    return HostRequirements.findServer(Optional.of(base).filter(b -> !b.isEmpty()).map(Path::of));
  }

  /** Initializes a server that offers TLS. Only MySQL generates a certificate by itself. */
  static void initializeWithTls(DatabaseServer server) {
    server.initialize();
    if (server.flavor() == LabFlavor.MARIADB) {
      Path folder = server.dataDirectory().getParent();
      String request =
          "openssl req -x509 -newkey rsa:2048 -nodes -keyout db.key -out db.crt -subj /CN=db";
      SystemCommands.execute(List.of(request.split(" ")), Map.of(), folder, "").orFail("openssl");
      server.appendOptions(
          "ssl_cert=" + folder.resolve("db.crt"), "ssl_key=" + folder.resolve("db.key"));
    }
  }
}
