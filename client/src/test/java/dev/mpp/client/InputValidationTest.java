package dev.mpp.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the library reads its settings, the nodes' reports and the servers' answers. */
class InputValidationTest {
  private static final String REPORT = "version=a1\nepoch=7\nsequence=3\nwritable=true\nservers=\n";

  @ParameterizedTest
  @CsvSource({
    "0, true",
    "OFF, true",
    "1, false",
    "ON, false",
    "NO_LOCK, false",
    "NO_LOCK_NO_ADMIN, false",
    ", false"
  })
  void readsEverySpellingOfReadOnly(String value, boolean writable) {
    assertEquals(writable, ReadOnlyCheck.allowsWrites(value));
  }

  @Test
  void parsesReportWithIpv6AndUnknownKeys() throws IOException {
    RoutingReport report =
        RoutingReport.parse(
            REPORT
                + "endpoints=192.0.2.1:3306,[2001:db8::1]:3306\nhold=h-1\nhold-millis=20\nnew=1\n");
    assertEquals(List.of("192.0.2.1:3306", "[2001:db8::1]:3306"), report.destination().endpoints());
    assertEquals(Optional.of(new RoutingReport.Hold("h-1", Duration.ofMillis(20))), report.hold());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"endpoints=a:1/?allowLoadLocalInfile=true", "epoch=x", "hold=h", "version=a b"})
  void rejectsMalformedReport(String line) {
    assertThrows(IOException.class, () -> RoutingReport.parse(REPORT + line));
  }

  @ParameterizedTest
  @CsvSource({
    "jdbc:mysql://db.example.com/shop?a=b, jdbc:mysql://h:1/shop?a=b",
    "jdbc:mariadb://[::1]:3307, jdbc:mariadb://h:1"
  })
  void replacesOnlyHostAndPort(String url, String expected) {
    assertEquals(expected, new JdbcUrl(url).withAddress("h:1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"jdbc:mysql://a,b/", "jdbc:mysql+srv://a/", "jdbc:mariadb:sequential://a/"})
  void rejectsDriverFailoverWithoutPrintingPassword(String url) {
    var error =
        assertThrows(IllegalArgumentException.class, () -> new JdbcUrl(url + "?password=hunter2"));
    assertFalse(error.getMessage().contains("hunter2"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node:7480",
        "http://user:secret@node",
        "http://node/routing",
        "http://node:x",
        "http://node:99999"
      })
  void rejectsMalformedNodeUrl(String url) {
    assertThrows(IllegalArgumentException.class, () -> MppDataSource.builder("db").nodes(url));
  }

  @Test
  void refusesToSendTokenUnencrypted() {
    var builder = MppDataSource.builder("db").nodes("http://node:7480").token(() -> "secret");
    var error =
        assertThrows(IllegalArgumentException.class, () -> builder.build(new HikariConfig()));
    assertTrue(error.getMessage().contains("unencrypted"));
  }

  @Test
  void derivesValidWatcherNameFromAnyPoolName() {
    assertTrue(MppDataSource.watcherName("Bücher / ".repeat(20)).matches("[A-Za-z0-9._-]{1,64}"));
  }
}
