package dev.mpp.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.chaos.demo.Demo;
import dev.mpp.chaos.demo.DemoControlSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the address that the interactive demo prints, before and after a crash. */
class DemoRouterIT {
  @TempDir private Path home;

  @Test
  void thePrintedAddressFollowsAFailover() throws Exception {
    String jvm = "-XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED -Dmpp.home=" + home;
    Process demo =
        TestProcesses.javaProcess(jvm, DemoMain.class, "--port-offset", "900")
            .redirectErrorStream(true)
            .redirectOutput(home.resolve("log").toFile())
            .start();
    try {
      await().atMost(Duration.ofMinutes(5)).until(() -> !demo.isAlive() || findUrl().find());
      Matcher url = findUrl();
      assertTrue(url.find(), Files.readString(home.resolve("log")));
      String active = request("ready");
      long firstServer = write(url.group());

      request("kill mysql " + active);
      assertNotEquals(firstServer, write(url.group()));
    } finally {
      demo.destroy();
      demo.waitFor();
    }
  }

  private Matcher findUrl() throws IOException {
    return Pattern.compile("jdbc:mysql://127\\.0\\.0\\.1:\\S+(?=\n)")
        .matcher(Files.readString(home.resolve("log")));
  }

  private String request(String text) {
    return DemoControlSocket.request(home.resolve(".mpp-demo").resolve(Demo.SOCKET_FILE), text)
        .strip();
  }

  /** Logs in once, without a retry, and returns the ID of the server that took the write. */
  private static long write(String url) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      assertEquals(1, statement.executeUpdate("INSERT INTO notes (note) VALUES ('hello')"));
      try (ResultSet row = statement.executeQuery("SELECT @@server_id")) {
        assertTrue(row.next());
        return row.getLong(1);
      }
    }
  }
}
