package dev.mpp.node.mysql;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.core.model.PollFailure;
import dev.mpp.mysqlguard.GuardedLogin;
import dev.mpp.mysqlguard.ResponseLimits;
import dev.mpp.mysqlguard.ServerVerification;
import dev.mpp.node.mysql.HostileServer.Attack;
import dev.mpp.node.mysql.HostileServer.AttackStage;
import dev.mpp.node.mysql.HostileServer.PacketBuilder;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a malicious or broken peer at a server's address cannot obtain the password, and that
 * its responses affect only its own connections.
 */
class HostileServerTest {
  private static final String SECRET = "correct horse battery staple";
  private static final Credentials MANAGER = new Credentials("mpp", () -> SECRET);
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(100);
  private static final int SEEDS = 8;

  @TempDir private static Path directory;
  private static TlsFiles certificate;
  @AutoClose private final CloseableStack resources = new CloseableStack();

  @BeforeAll
  static void createCertificate() {
    certificate = new TestCertificates(directory, "tests").issueSite("nobody");
  }

  private HostileServer server(AttackStage stage, Attack attack) throws Exception {
    return resources.add(new HostileServer(certificate, stage, attack));
  }

  private MySqlServer managed(HostileServer server) {
    return resources.add(
        MySqlServers.open(ServerOptions.of(server.address(), "orders", MANAGER, STEP_TIMEOUT)));
  }

  /**
   * Connects as the CLI does and asserts a failure that names the server and leaks no password.
   * Returns the error message.
   */
  private static String assertSessionFails(HostileServer server) {
    return assertSessionFails(server, MANAGER);
  }

  private static String assertSessionFails(HostileServer server, Credentials account) {
    return assertSessionFails(server, account, STEP_TIMEOUT);
  }

  private static String assertSessionFails(
      HostileServer server, Credentials account, Duration timeout) {
    IOException e =
        assertThrows(
            IOException.class,
            () -> {
              try (ServerSession s = ServerSession.open(server.address(), account, timeout)) {
                Rows.query(s.connection(), "SELECT @@global.read_only");
              } catch (SQLException sql) {
                throw new IOException(server + ": " + ServerCallException.of(sql).getMessage());
              }
            });
    String message = String.valueOf(e.getMessage());
    assertStartsWith(message, server.address().toString());
    assertNotContains(message, "heap space", "array size");
    assertFalse(server.hasReceived(SECRET), message);
    return message;
  }

  private static Attack switchAuthPlugin(String name) {
    return client -> {
      client.send(
          new PacketBuilder().of(0xfe).text(name).of(0).text("abcdefghijklmnopqrst").of(0).array());
      client.read();
      requestFullAuthentication(client);
    };
  }

  private static void requestFullAuthentication(HostileServer.ClientConnection client)
      throws IOException {
    client.send(new PacketBuilder().of(1, 4).array());
    client.read();
  }

  private static void sendEndlessRows(HostileServer.ClientConnection client) throws IOException {
    client.sendColumns(1);
    while (true) {
      client.send(1000, new byte[] {0});
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mysql_clear_password",
        "mysql_old_password",
        "sha256_password",
        "dialog",
        "authentication_ldap_sasl_client",
        "authentication_oci_client",
        "authentication_openid_connect_client",
        "mysql_native_password",
        "caching_sha2_password",
      })
  void noAuthPluginRevealsPassword(String name) throws Exception {
    assertSessionFails(server(AttackStage.LOGIN, switchAuthPlugin(name)));
  }

  @Test
  void withholdsPasswordFromUnknownServer() throws Exception {
    HostileServer server = server(AttackStage.LOGIN, HostileServerTest::requestFullAuthentication);
    MySqlServer managedServer = managed(server);
    assertContains(assertSessionFails(server), "mpp mysql trust " + server.address());
    var f = assertInstanceOf(PollResult.ConnectFailed.class, managedServer.poll());
    assertEquals(PollFailure.IDENTITY_UNVERIFIED, f.failure(), f.error());
    assertFalse(server.hasReceived(SECRET));
  }

  /** An attacker asked for a public key would simply supply their own. */
  @Test
  void doesNotRequestPublicKeyOverUnverifiedTls() throws Exception {
    ConnectionSecurity keyRetrievalAllowed =
        new ConnectionSecurity(
            ServerOptions.TlsMode.PREFERRED,
            Optional.empty(),
            true,
            Optional.empty(),
            KnownServers.NONE);
    HostileServer server = server(AttackStage.LOGIN, HostileServerTest::requestFullAuthentication);
    assertSessionFails(server, MANAGER.withEncryption(keyRetrievalAllowed));
    assertEquals(2, server.receivedPacketCount(), "TLS, the login, and no question for a key");
  }

  @ParameterizedTest
  @EnumSource(AttackStage.class)
  void rejectsGarbageAtEveryStage(AttackStage stage) throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      Attack garbage =
          client -> {
            byte[] bytes = new byte[1 + random.nextInt(4000)];
            random.nextBytes(bytes);
            if (random.nextBoolean()) {
              client.sendRaw(bytes);
            } else {
              client.send(bytes);
            }
          };
      assertSessionFails(server(stage, garbage));
    }
  }

  /** A few bytes announce a gigabyte, which the driver would allocate. */
  @Test
  void rejectsInflatedLengthFields() throws Exception {
    byte[] gigabyte = new PacketBuilder().of(0xfe, 0, 0, 0, 0x40, 0, 0, 0, 0).array();
    assertFailsWith(
        AttackStage.POLL, client -> client.send(gigabyte), "declares 1073741824 columns");
    assertFailsWith(
        AttackStage.POLL,
        client -> {
          client.sendColumns(1);
          client.send(new PacketBuilder().of(0xfd, 0, 0, 0x40).text("x").array());
        },
        "shorter than its declared length");
    assertFailsWith(
        AttackStage.FIRST_STATEMENT,
        client -> client.send(gigabyte),
        "declares 1073741824 columns");
  }

  @Test
  void rejectsEndlessEmptyRows() throws Exception {
    assertFailsWith(AttackStage.POLL, HostileServerTest::sendEndlessRows, "MB of memory");
  }

  /** Exercises all sessions that MPP keeps open. */
  @Test
  void pollFailsOnEndlessRows() throws Exception {
    HostileServer server = server(AttackStage.POLL, HostileServerTest::sendEndlessRows);
    MySqlServer managedServer = managed(server);
    for (int i = 0; i < 2; i++) {
      String error = assertInstanceOf(PollResult.ConnectFailed.class, managedServer.poll()).error();
      assertTrue(error.contains("memory") || error.contains("timed out"), error);
    }
  }

  @Test
  void rejectsGigabyteValue() throws Exception {
    assertFailsWith(
        AttackStage.POLL,
        client -> {
          client.sendColumns(1);
          byte[] part = new byte[0xffffff];
          part[0] = (byte) 0xfe;
          part[4] = 0x40;
          while (true) {
            client.send(part);
          }
        },
        "");
  }

  /**
   * A value occupies several times its length in memory. Large values from concurrent connections
   * share one limit, while small responses still succeed.
   */
  @Test
  void limitsMemoryAcrossConnections() throws Exception {
    int heapDivisor = (int) Math.max(4, Runtime.getRuntime().maxMemory() >> 25);
    int limitBytes = (int) (Runtime.getRuntime().maxMemory() / heapDivisor);
    ResponseLimits limits =
        new ResponseLimits(STEP_TIMEOUT, STEP_TIMEOUT, STEP_TIMEOUT, heapDivisor);
    HostileServer large = server(AttackStage.POLL, client -> client.sendValue(limitBytes / 4));
    String message =
        assertThrows(SQLException.class, () -> connectAndQuery(large, limits)).toString();
    assertTrue(message.contains("MB of memory"), message);
    Attack longest =
        client -> {
          client.sendValue(limitBytes / 9);
          client.read(); // Wait until the client disconnects.
        };
    List<Connection> open = new ArrayList<>();
    HostileServer server = server(AttackStage.POLL, longest);
    HostileServer honest = server(AttackStage.POLL, client -> client.sendValue(100));
    SQLException refused =
        assertThrows(
            SQLException.class,
            () -> {
              for (int i = 0; i <= heapDivisor; i++) {
                open.add(connectAndQuery(server, limits));
              }
            });
    assertTrue(
        String.valueOf(rootCause(refused).getMessage()).contains("shared memory limit"),
        open::toString);
    assertTrue(
        open.size() >= heapDivisor / 5 && open.size() <= heapDivisor / 3, open.size() + " at once");
    connectAndQuery(honest, limits).close();
    for (Connection c : open) {
      c.abort(Runnable::run);
    }
    connectAndQuery(server, limits).abort(Runnable::run);
  }

  /** Returns an open connection that still holds its query result. */
  private static Connection connectAndQuery(HostileServer server, ResponseLimits limits)
      throws Exception {
    Properties account = new Properties();
    account.setProperty("user", "mpp");
    account.setProperty("password", SECRET);
    int port = server.address().port();
    Connection c =
        new GuardedLogin("127.0.0.1", port, new ServerVerification.Unverified(true, ""), limits)
            .open(new Socket("127.0.0.1", port), account);
    var unused = Rows.query(c, "SHOW STATUS");
    return c;
  }

  @Test
  void rejectsLocalFileRequest() throws Exception {
    assertFailsWith(
        AttackStage.POLL,
        client -> client.send(new PacketBuilder().of(0xfb).text("/etc/passwd").array()),
        "requested a local file");
  }

  /** No gap is long enough for a read timeout, yet the login never completes. */
  @Test
  void timesOutTrickledLogin() throws Exception {
    assertTimesOut(
        AttackStage.LOGIN,
        client -> {
          client.sendRaw(new byte[] {0, (byte) 0xff, 0, 2});
          while (true) {
            client.sendRaw(new byte[] {0});
            LockSupport.parkNanos(20_000_000L);
          }
        });
  }

  @Test
  void timesOutSilentServer() throws Exception {
    assertTimesOut(AttackStage.GREETING, HostileServer.ClientConnection::read);
    assertTimesOut(AttackStage.LOGIN, HostileServer.ClientConnection::read);
  }

  /** The CLI sets no deadlines of its own. */
  @Test
  void timesOutTrickledResponse() throws Exception {
    Attack slow =
        client -> {
          while (true) {
            client.sendRaw(new byte[] {1});
            LockSupport.parkNanos(20_000_000L);
          }
        };
    ResponseLimits limits =
        new ResponseLimits(STEP_TIMEOUT, Duration.ofMillis(200), Duration.ofMinutes(1), 16);
    HostileServer server = server(AttackStage.POLL, slow);
    SQLException e = assertThrows(SQLException.class, () -> connectAndQuery(server, limits));
    assertEquals("the server's packet did not complete within 0.2 s", rootCause(e).getMessage());
  }

  private static Throwable rootCause(Throwable t) {
    return t.getCause() == null ? t : rootCause(t.getCause());
  }

  /** An attacker has taken over a known server's address and offers no TLS. */
  @Test
  void requiresTlsFromKnownServer() throws Exception {
    Credentials account =
        MANAGER.withEncryption(
            ServerProcess.pinnedTls(address -> Set.of("whatever it showed before")));
    HostileServer server =
        server(
            AttackStage.GREETING,
            client -> {
              client.sendGreeting(false);
              client.read();
            });
    assertTrue(assertSessionFails(server, account).contains("TLS failed"));
    assertEquals(0, server.receivedPacketCount());
  }

  private void assertTimesOut(AttackStage stage, Attack attack) throws Exception {
    assertContains(assertSessionFails(server(stage, attack), MANAGER, SHORT_TIMEOUT), "timed out");
  }

  private void assertFailsWith(AttackStage stage, Attack attack, String expectedMessage)
      throws Exception {
    assertContains(assertSessionFails(server(stage, attack)), expectedMessage);
  }
}
