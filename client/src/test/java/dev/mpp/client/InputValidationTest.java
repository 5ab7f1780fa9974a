package dev.mpp.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.RoutingReport;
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
  void parsesHighestStateSequence() throws IOException {
    String state = "state=fenced\nstate-sequence=" + Long.MAX_VALUE;
    assertEquals(Long.MAX_VALUE, RoutingReport.parse(REPORT + state).stateSequence());
  }

  @Test
  void parsesReportWithIpv6AndUnknownKeys() throws IOException {
    RoutingReport report =
        RoutingReport.parse(
            REPORT
                + "endpoints=192.0.2.1:3306,[2001:db8::1]:3306\nhold=h-1\nhold-millis=20\nnew=1\n");
    assertEquals(List.of("192.0.2.1:3306", "[2001:db8::1]:3306"), report.destination().endpoints());
    assertEquals(
        Optional.of(new RoutingReport.Hold("h-1", Duration.ZERO, Duration.ofMillis(20))),
        report.hold());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "endpoints=a:1/?allowLoadLocalInfile=true",
        "epoch=x",
        "epoch=9223372036854775808",
        "hold=h\nhold-millis=-9223372036854775807",
        "hold=h",
        "version=a b"
      })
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

  @ParameterizedTest
  @CsvSource({
    "10.1.0.1, 10.1.0.1:3307, true",
    "10.1.0.1, 10.1.0.10:3306, false",
    "10.1.0.1:3306, 10.1.0.1:3307, false",
    "10.1.0.0/28, 10.1.0.15:3306, true",
    "10.1.0.0/28, 10.1.0.16:3306, false",
    "10.1.0.0/28, 10.1.0.1.example.net:3306, false",
    "127.0.0.0/8, localhost:3306, false",
    "[2001:db8::]/64, [2001:DB8:0::1]:3306, true",
    "[::]/0, 10.1.0.1:3306, false",
    "DB1.example.com, db1.example.com:3306, true"
  })
  void matchesAllowedServersWithoutResolvingNames(String rule, String endpoint, boolean allowed) {
    assertEquals(allowed, new AllowedServers(List.of(rule)).contains(endpoint));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "10.1.0.*", "10.1.0.0/33", "db/0", "2001:db8::1"})
  void rejectsMalformedAllowedServer(String rule) {
    assertThrows(
        IllegalArgumentException.class, () -> MppDataSource.builder("db").allowedServers(rule));
  }

  @ParameterizedTest
  @CsvSource({
    "mysql, sslMode, VERIFY_IDENTITY",
    "mariadb, sslmode, verify-full",
    "mariadb, useSsl, true"
  })
  void hostNameVerificationRequiresAllowedServers(String driver, String option, String value) {
    var inUrl = new HikariConfig();
    inUrl.setJdbcUrl("jdbc:%s://db/shop?%s=%s".formatted(driver, option, value));
    var inProperties = new HikariConfig();
    inProperties.setJdbcUrl("jdbc:%s://db/shop".formatted(driver));
    inProperties.addDataSourceProperty(option, value);
    var builder = MppDataSource.builder("db").nodes("http://node:7480");
    for (HikariConfig config : List.of(inUrl, inProperties)) {
      var error = assertThrows(IllegalArgumentException.class, () -> builder.build(config));
      assertTrue(error.getMessage().contains("allowedServers"));
    }
  }

  @Test
  void refusesToSendTokenUnencrypted() {
    var builder = MppDataSource.builder("db").nodes("http://node:7480").token(() -> "secret");
    var error =
        assertThrows(IllegalArgumentException.class, () -> builder.build(new HikariConfig()));
    assertTrue(error.getMessage().contains("unencrypted"));
  }
}
