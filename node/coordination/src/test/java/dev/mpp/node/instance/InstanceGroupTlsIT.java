package dev.mpp.node.instance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.OpenSockets;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.MutualTls;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.tls.RecordingRejectionListener;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests mutual TLS between two instances of a site, including unauthorized clients. */
@Timeout(120)
class InstanceGroupTlsIT {
  private static final PeerAuthorizer SAME_SITE = PeerAuthorizer.site("test", "site1");

  @TempDir private Path dir;
  private TestCertificates ca;
  private int port;
  private final RecordingRejectionListener rejections = new RecordingRejectionListener();
  private final InstancePairFixture.RecordingListener listenerA =
      new InstancePairFixture.RecordingListener();
  private final InstancePairFixture.RecordingListener listenerB =
      new InstancePairFixture.RecordingListener();

  @BeforeEach
  void setUp() throws IOException {
    ca = new TestCertificates(dir.resolve("ca"), "test");
    port = InstancePairFixture.freePort();
  }

  private Optional<MutualTls> mutualTls(SiteTls site) {
    return Optional.of(new MutualTls(site, rejections));
  }

  private InstanceGroup startGroup(
      String instance, InstancePairFixture.RecordingListener listener) {
    return InstancePairFixture.startGroup(instance, port, mutualTls(ca.siteTls("site1")), listener);
  }

  /** Returns a client context that trusts site1 and presents the given keys. */
  private SSLContext clientContext(KeyManager... keys) throws Exception {
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(keys, new TrustManager[] {ca.siteTls("site1").trustManager(SAME_SITE)}, null);
    return context;
  }

  /**
   * Completes a handshake and sends garbage.
   *
   * @return the expiry of the server certificate if the server then closes cleanly, or empty if it
   *     replies
   */
  private Optional<Instant> readCertificateExpiry(String address, SSLContext client)
      throws Exception {
    try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket(address, port)) {
      socket.setSoTimeout(10_000);
      socket.startHandshake();
      socket.getOutputStream().write(new byte[200]);
      X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      // JGroups closes a connection that lacks its preamble, whereas a TLS rejection raises an
      // error.
      return socket.getInputStream().read() < 0
          ? Optional.of(certificate.getNotAfter().toInstant())
          : Optional.empty();
    }
  }

  private void awaitConnected() throws Exception {
    InstancePairFixture.await("they are there", () -> listenerA.linkUp && listenerB.linkUp);
  }

  private void assertRejected(SSLContext client, String reason) throws Exception {
    assertThrows(
        IOException.class, () -> readCertificateExpiry(InstancePairFixture.ADDRESS_A, client));
    rejections.await("instance 127.0.0.1 " + reason);
  }

  @Test
  void rejectsUnauthorizedClientsWithoutDisturbingGroup() throws Exception {
    try (InstanceGroup a = startGroup("a", listenerA);
        InstanceGroup b = startGroup("b", listenerB)) {
      a.publish(InstancePairFixture.heartbeat("a", 1));
      b.publish(InstancePairFixture.heartbeat("b", 1));
      awaitConnected();
      int linkChanges = listenerA.linkChanges.get() + listenerB.linkChanges.get();

      // An abandoned attempt or a port check is not recorded as a rejection.
      new Socket(InstancePairFixture.ADDRESS_A, port).close();
      assertRejected(clientContext(), "the peer presented no certificate");
      TestCertificates other = new TestCertificates(dir.resolve("other"), "test");
      assertRejected(
          clientContext(other.siteTls("site1").keyManager()),
          "the peer's certificate (site site1 of test) is not signed by this deployment's");
      assertRejected(
          clientContext(ca.siteTls("site2").keyManager()),
          "the peer's certificate identifies site site2 of test, expected site site1 of test");
      assertRejected(
          clientContext(ca.operatorTls("ann").keyManager()),
          "the peer's certificate identifies operator ann of test");
      try (Socket plain = new Socket(InstancePairFixture.ADDRESS_A, port)) {
        plain.getOutputStream().write("bela and her cookies".getBytes());
        plain.setSoTimeout(10_000);
        // The server sends a TLS alert and closes the connection.
        plain.getInputStream().readAllBytes();
      }
      rejections.await("instance 127.0.0.1 the peer does not use TLS");

      a.publish(InstancePairFixture.heartbeat("a", 2));
      b.publish(InstancePairFixture.heartbeat("b", 2));
      listenerB.await(InstancePairFixture.heartbeat("a", 2));
      listenerA.await(InstancePairFixture.heartbeat("b", 2));
      assertEquals(
          linkChanges,
          listenerA.linkChanges.get() + listenerB.linkChanges.get(),
          "the view never changed");
      assertEquals(5, rejections.all().size(), rejections.all().toString());
    }
  }

  @Test
  void rejectsInstanceOfOtherSiteOrWithoutTls() throws Exception {
    Optional<MutualTls> foreign = mutualTls(ca.siteTls("site2"));
    try (InstanceGroup a = startGroup("a", listenerA)) {
      a.publish(InstancePairFixture.heartbeat("a", 1));
      try (InstanceGroup b = InstancePairFixture.startGroup("b", port, foreign, listenerB)) {
        b.publish(InstancePairFixture.heartbeat("b", 1));
        rejections.await(
            "the peer's certificate identifies site site2 of test, expected site site1 of test");
        rejections.await(
            "instance "
                + InstancePairFixture.ADDRESS_B
                + " unexpected peer at the other instance's address: the peer's certificate"
                + " identifies site site2");
      }
      try (InstanceGroup b = InstancePairFixture.startGroup("b", port, listenerB)) {
        b.publish(InstancePairFixture.heartbeat("b", 2));
        rejections.await("instance 127.0.0.1 the peer does not use TLS");
      }
      assertEquals(0, listenerA.linkChanges.get());
      assertEquals(List.of(), listenerA.received);
      try (InstanceGroup b = startGroup("b", listenerB)) {
        awaitConnected();
        b.publish(InstancePairFixture.heartbeat("b", 3));
        listenerA.await(InstancePairFixture.heartbeat("b", 3));
      }
    }
  }

  @Test
  void idleConnectionsDoNotBlockPeer() throws Exception {
    List<Socket> silent = new ArrayList<>();
    try (InstanceGroup a = startGroup("a", listenerA)) {
      InstancePairFixture.await("it listens", () -> tryConnect(silent));
      Thread flooder =
          Thread.startVirtualThread(
              () -> {
                while (!Thread.currentThread().isInterrupted() && silent.size() < 2_000) {
                  tryConnect(silent);
                }
              });
      try (InstanceGroup b = startGroup("b", listenerB)) {
        awaitConnected();
        a.publish(InstancePairFixture.heartbeat("a", 1));
        listenerB.await(InstancePairFixture.heartbeat("a", 1));
        Socket first = silent.getFirst();
        first.setSoTimeout(10_000);
        assertEquals(-1, first.getInputStream().read(), "it is shut after a second");
        // Check before b shuts down, which may abort one of its own handshakes.
        assertEquals(
            List.of(),
            rejections.all(),
            "a connection that sends nothing does not count as an attempt");
      } finally {
        flooder.interrupt();
        flooder.join();
      }
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  private boolean tryConnect(List<Socket> sockets) {
    try {
      sockets.add(new Socket(InstancePairFixture.ADDRESS_A, port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * The peer accepts connections but never replies, like a frozen host or another program on its
   * port.
   */
  @Test
  void retriesWhenPeerNeverResponds() throws Exception {
    try (InstanceGroup a = startGroup("a", listenerA)) {
      try (ServerSocket mute =
          new ServerSocket(port, 50, InetAddress.getByName(InstancePairFixture.ADDRESS_B))) {
        mute.setSoTimeout(30_000);
        try (Socket first = mute.accept();
            Socket again = mute.accept()) {
          assertTrue(first.isConnected() && again.isConnected(), "the first one was given up");
        }
      }
      try (InstanceGroup b = startGroup("b", listenerB)) {
        awaitConnected();
        b.publish(InstancePairFixture.heartbeat("b", 1));
        listenerA.await(InstancePairFixture.heartbeat("b", 1));
      }
    }
  }

  @Test
  void newCertificatesAreUsedWithoutARestart() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    CertificateIdentity site1 = CertificateIdentity.site("test", "site1");
    SiteTls rotating = TestCertificates.open(files, site1);
    try (InstanceGroup a =
        InstancePairFixture.startGroup("a", port, mutualTls(rotating), listenerA)) {
      a.publish(InstancePairFixture.heartbeat("a", 1));
      try (InstanceGroup b = startGroup("b", listenerB)) {
        b.publish(InstancePairFixture.heartbeat("b", 1));
        awaitConnected();
        SSLContext visitor = clientContext(ca.siteTls("site1").keyManager());
        Instant before =
            readCertificateExpiry(InstancePairFixture.ADDRESS_A, visitor).orElseThrow();
        int linkChanges = listenerA.linkChanges.get();
        TlsFiles next = ca.issue(site1, Duration.ofDays(60), Instant.now());
        TestCertificates.replace(files, next);
        InstancePairFixture.await(
            "the new one is shown",
            () ->
                readCertificateExpiry(InstancePairFixture.ADDRESS_A, visitor)
                    .orElseThrow()
                    .isAfter(before));
        assertEquals(linkChanges, listenerA.linkChanges.get(), "what exists stays as it is");
      }
      InstancePairFixture.await("b is gone", () -> !listenerA.linkUp);
      try (InstanceGroup b = startGroup("b", listenerB)) {
        InstancePairFixture.await("b is back", () -> listenerA.linkUp);
        b.publish(InstancePairFixture.heartbeat("b", 2));
        listenerA.await(InstancePairFixture.heartbeat("b", 2));
      }
    }
  }

  /** Simulates the response to a key theft on the other instance's host. */
  @Test
  void disconnectsInstanceWhenItsCaIsRemoved() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    SiteTls rotating = TestCertificates.open(files, CertificateIdentity.site("test", "site1"));
    try (InstanceGroup a =
            InstancePairFixture.startGroup("a", port, mutualTls(rotating), listenerA);
        InstanceGroup b = startGroup("b", listenerB)) {
      a.publish(InstancePairFixture.heartbeat("a", 1));
      b.publish(InstancePairFixture.heartbeat("b", 1));
      awaitConnected();
      TlsFiles next = new TestCertificates(dir.resolve("next"), "test").issueSite("site1");
      TestCertificates.replace(files.ca(), next.ca());
      TestCertificates.replace(files, next);
      InstancePairFixture.await("it is gone", () -> !listenerA.linkUp);
      rejections.await("is not signed by this deployment's CA");
    }
  }

  /** Compares this process's sockets as listed by proc(5). */
  @Test
  @EnabledOnOs(OS.LINUX)
  void opensOnlyConfiguredPorts() throws Exception {
    TreeSet<String> before = listeningSockets();
    try (InstanceGroup a = startGroup("a", listenerA);
        InstanceGroup b = startGroup("b", listenerB)) {
      a.publish(InstancePairFixture.heartbeat("a", 1));
      b.publish(InstancePairFixture.heartbeat("b", 1));
      awaitConnected();
      TreeSet<String> newSockets = listeningSockets();
      newSockets.removeAll(before);
      assertEquals(2, newSockets.size(), newSockets.toString());
      for (String socket : newSockets) {
        assertTrue(socket.startsWith("TCP") && socket.endsWith(":" + port), socket);
      }
    }
  }

  private static TreeSet<String> listeningSockets() throws IOException {
    return OpenSockets.of(ProcessHandle.current().pid()).all().stream()
        .filter(s -> s.isListening() || s.protocol().equals("UDP"))
        .map(s -> s.protocol() + " " + s.local())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
