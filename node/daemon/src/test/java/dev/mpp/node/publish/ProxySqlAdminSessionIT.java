package dev.mpp.node.publish;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.TestProcesses;
import dev.mpp.node.mysql.MariaDbProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the admin client against a real implementation of the MySQL protocol, which the stand-in
 * is not.
 */
final class ProxySqlAdminSessionIT {
  @Test
  void logsInOverTlsAndSendsNoSetupStatements(@TempDir Path directory) throws Exception {
    TargetCertificates.create(directory);
    TestProcesses.writeSecret(directory.resolve("secret"), "admin-password");
    try (var server =
        MariaDbProcess.startUnprepared(
            1,
            "--ssl=1",
            "--ssl-cert=" + directory.resolve("host.pem"),
            "--ssl-key=" + directory.resolve("host.pem.key"))) {
      server.execute("CREATE USER radmin IDENTIFIED BY 'admin-password' REQUIRE SSL");
      String keys =
          "kind: proxysql, writer-hostgroup: 1, reader-hostgroup: 2, user: radmin,"
              + " password-file: secret, tls: {ca: ca.pem}, address: "
              + server.address();
      var connector = new TargetConnector(new PublishingNode(directory, "site1", keys).config);
      var rows =
          connector.call(
              () ->
                  ProxySqlAdminSession.run(
                      connector,
                      session -> {
                        assertEquals(List.of(), session.execute("DO 1"));
                        assertThrows(IOException.class, () -> session.execute("SELECT missing"));
                        assertEquals(List.of(List.of("", "")), session.execute("SELECT '', ''"));
                        return session.execute("SHOW SESSION STATUS LIKE 'Questions'");
                      }));
      assertEquals(List.of(List.of("Questions", "4")), rows);
    }
  }
}
