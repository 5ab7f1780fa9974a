package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.CheckpointSpec;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests certificate verification and timeouts of the HTTPS and gRPC probes. */
@ExtendWith(ProbeLeakDetector.class)
class HttpsProbeIT {
  @TempDir static Path dir;
  static SSLContext validContext;

  static SSLContext expiredContext;

  @BeforeAll
  static void createCertificates() throws Exception {
    validContext = createSslContext(dir.resolve("good.p12"), "-0d");
    expiredContext = createSslContext(dir.resolve("expired.p12"), "-400d");
  }

  /**
   * Creates a context with a certificate for 127.0.0.1, issued by a CA that only this context
   * trusts.
   *
   * @param startDate the start of validity, in the syntax of keytool's {@code -startdate}
   */
  private static SSLContext createSslContext(Path file, String startDate) throws Exception {
    generateKeyPair(file, "-alias authority -dname CN=authority -ext bc:c");
    generateKeyPair(
        file,
        "-alias target -signer authority -dname CN=target -ext SAN=IP:127.0.0.1 -startdate "
            + startDate);
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      keys.load(in, "changeit".toCharArray());
    }
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("authority", keys.getCertificate("authority"));
    keys.deleteEntry("authority");
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
    keyManagers.init(keys, "changeit".toCharArray());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keyManagers.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private static void generateKeyPair(Path file, String extraArguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-storepass", "changeit"));
    command.addAll(List.of("-keystore", file.toString(), "-J-XX:TieredStopAtLevel=1"));
    command.addAll(List.of(extraArguments.split(" ")));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), output);
  }

  private static CheckpointProbeResult runProbe(
      Duration timeout,
      String method,
      SSLContext serverContext,
      SSLContext clientContext,
      String host,
      HostileServer.Behaviour behaviour)
      throws Exception {
    ServerSocket listener =
        serverContext
            .getServerSocketFactory()
            .createServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    HostResolver resolver =
        new HostResolver(name -> new InetAddress[] {InetAddress.ofLiteral("127.0.0.1")});
    try (HostileServer server = new HostileServer(listener, behaviour)) {
      CheckpointSpec spec =
          ProbeTestSupport.spec(
              timeout,
              method,
              host,
              server.port(),
              p -> p.withGrpc(new CheckpointProfile.Grpc("", true)));
      return ProbeTestSupport.runProbe(
          timeout, new ProbeFactory(resolver, clientContext).create(spec));
    }
  }

  private static final HostileServer.Behaviour OK =
      HostileServer.replies("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");

  @Test
  void succeedsWithTrustedCertificate() throws Exception {
    CheckpointProbeResult result =
        runProbe(
            ProbeTestSupport.LONG_TIMEOUT, "https", validContext, validContext, "127.0.0.1", OK);
    assertTrue(result.ok(), result.message());
  }

  @ParameterizedTest
  @ValueSource(strings = {"https", "grpc"})
  void failsWithExpiredCertificate(String method) throws Exception {
    CheckpointProbeResult result =
        runProbe(
            ProbeTestSupport.LONG_TIMEOUT, method, expiredContext, expiredContext, "127.0.0.1", OK);
    assertFalse(result.ok());
    assertTrue(result.message().contains("NotAfter"), result.message());
  }

  @ParameterizedTest
  @ValueSource(strings = {"https", "grpc"})
  void failsOnHostnameMismatchOrUntrustedCa(String method) throws Exception {
    CheckpointProbeResult result =
        runProbe(
            ProbeTestSupport.LONG_TIMEOUT, method, validContext, validContext, "other.example", OK);
    assertFalse(result.ok());
    assertTrue(result.message().contains("other.example"), result.message());
    assertFalse(
        runProbe(
                ProbeTestSupport.LONG_TIMEOUT,
                method,
                validContext,
                SSLContext.getDefault(),
                "127.0.0.1",
                OK)
            .ok());
  }

  @ParameterizedTest
  @ValueSource(strings = {"https", "grpc"})
  void timesOutWhenTlsServerDoesNotRespond(String method) throws Exception {
    ProbeTestSupport.assertTimedOut(
        runProbe(
                ProbeTestSupport.SHORT_TIMEOUT,
                method,
                validContext,
                validContext,
                "127.0.0.1",
                HostileServer.neverResponds())
            .message());
  }

  @Test
  void timesOutOnSlowTlsResponse() throws Exception {
    HostileServer.Behaviour drips =
        HostileServer.drips("HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n", 20);
    ProbeTestSupport.assertTimedOut(
        runProbe(
                ProbeTestSupport.SHORT_TIMEOUT,
                "https",
                validContext,
                validContext,
                "127.0.0.1",
                drips)
            .message());
  }
}
