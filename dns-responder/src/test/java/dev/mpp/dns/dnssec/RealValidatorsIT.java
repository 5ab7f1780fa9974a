package dev.mpp.dns.dnssec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.Loopback;
import dev.mpp.dns.Programs;
import dev.mpp.dns.answer.Rcode;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

/** delv (BIND) and unbound validate what the responder says on its sockets, by today's clock. */
class RealValidatorsIT {
  private static final List<String> POSITIVE =
      List.of(
          "db.vip.example. A",
          "dB.ViP.example. TXT",
          "ro.vip.example. A",
          "srv.vip.example. SRV",
          "mail.vip.example. MX",
          "alias.vip.example. A",
          "vip.example. SOA",
          "vip.example. DNSKEY",
          "signed.vip.example. DS");
  private static final List<String> NEGATIVE =
      List.of(
          "db.vip.example. AAAA",
          "very.deep.vip.example. A",
          "vip.example. A",
          "nosuch.vip.example. A",
          "x.y.z.vip.example. TXT",
          "*.vip.example. A",
          "unsigned.vip.example. DS");

  @TempDir private Path dir;
  @AutoClose private Loopback server;
  private SigningKey key;

  @BeforeEach
  void serve() throws Exception {
    long now = System.currentTimeMillis() / 1000;
    key = SignedExample.csk(now, now);
    SigningKey zsk = SignedExample.zsk(now - 40_000_000, now - 20_000_000);
    KeyRing ring = new KeyRing(SignedExample.ZONE, List.of(key, zsk));
    ZoneSigner signer =
        new ZoneSigner(ring, SigningPolicy.DEFAULT, () -> System.currentTimeMillis() / 1000);
    server = new Loopback();
    server.table.set(Example.withSubzone(SignedExample.zone().build().signedBy(signer)));
  }

  private String delv(Path anchor, String question) throws Exception {
    String words =
        "@127.0.0.1 -p %s +root=vip.example. %s -a".formatted(server.address().getPort(), question);
    return Programs.output("delv", words, anchor);
  }

  @Test
  void delvValidatesEverything() throws Exception {

    Path anchor = dir.resolve("anchor");
    Files.writeString(
        anchor,
        "trust-anchors { \"vip.example.\" static-key 257 3 13 \""
            + Base64.getEncoder().encodeToString(key.key().getKey())
            + "\"; };\n");
    for (String question : POSITIVE) {
      String said = delv(anchor, question);
      assertTrue(said.contains("; fully validated"), question + ": " + said);
    }
    for (String question : NEGATIVE) {
      String said = delv(anchor, question);
      assertTrue(said.contains("; negative response, fully validated"), question + ": " + said);
    }
    String insecure = delv(anchor, "host.deep.sub.vip.example. A");
    assertTrue(insecure.contains("; unsigned answer"), insecure);
  }

  /** A running unbound. */
  private record Unbound(Process process, int port, Path log) {}

  @Test
  void unboundValidatesEverything() throws Exception {
    Unbound unbound = start(Programs.need("unbound"));
    try {
      for (String question : POSITIVE) {
        Message said = ask(unbound, question);
        Ask.assertRcode(Rcode.NOERROR, said);
        assertTrue(said.getHeader().getFlag(Flags.AD), question + ": " + said);
        assertTrue(Ask.answers(said).size() > 0, question + ": " + said);
      }
      for (String question : NEGATIVE) {
        Message said = ask(unbound, question);
        assertTrue(said.getHeader().getFlag(Flags.AD), question + ": " + said);
        assertEquals(0, Ask.answers(said).size(), question + ": " + said);
      }
      Message insecure = ask(unbound, "host.deep.sub.vip.example. A");
      Ask.assertRcode(Rcode.NOERROR, insecure);
      assertTrue(!insecure.getHeader().getFlag(Flags.AD), insecure.toString());
    } finally {
      unbound.process().destroyForcibly();
      unbound.process().waitFor();
    }
  }

  /** On another port if somebody else took the first one meanwhile. */
  private Unbound start(String program) throws Exception {
    for (int attempt = 0; ; attempt++) {
      int port = freePort();
      Path config = dir.resolve("unbound.conf");
      Files.writeString(config, config(port));
      Path log = dir.resolve("unbound.log");
      Process process =
          new ProcessBuilder(program, "-d", "-c", config.toString())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      Unbound unbound = new Unbound(process, port, log);
      try {
        var unused = ask(unbound, "vip.example. SOA");
        return unbound;
      } catch (AssertionError e) {
        process.destroyForcibly();
        process.waitFor();
        if (attempt == 5 || !String.valueOf(e.getMessage()).contains("already in use")) {
          throw e;
        }
      }
    }
  }

  private String config(int port) {
    return """
    server:
      interface: 127.0.0.1
      port: %d
      do-daemonize: no
      username: ""
      chroot: ""
      directory: "%s"
      pidfile: ""
      use-syslog: no
      verbosity: 1
      module-config: "validator iterator"
      do-not-query-localhost: no
      do-ip6: no
      access-control: 127.0.0.0/8 allow
      trust-anchor: "%s"
    stub-zone:
      name: "vip.example."
      stub-addr: 127.0.0.1@%d
    remote-control:
      control-enable: no
    """
        .formatted(port, dir, key.dsText(SigningKey.Digest.SHA256), server.address().getPort());
  }

  private static int freePort() throws Exception {
    try (DatagramSocket socket = new DatagramSocket(0, InetAddress.ofLiteral("127.0.0.1"))) {
      return socket.getLocalPort();
    }
  }

  /** Asks until it is up and answers. */
  private static Message ask(Unbound unbound, String question) throws Exception {
    String[] words = question.split(" ");
    Message query = SignedExample.query(words[0], Type.value(words[1]), SignedExample.DO);

    try {
      return Awaitility.await("an answer from unbound")
          .atMost(Duration.ofSeconds(60))
          .failFast("unbound exited", () -> !unbound.process().isAlive())
          .ignoreExceptionsMatching(
              e -> e instanceof SocketTimeoutException || e instanceof PortUnreachableException)
          .until(
              () -> {
                try (DatagramSocket socket =
                    Loopback.datagrams("", new InetSocketAddress("127.0.0.1", unbound.port()))) {
                  socket.setSoTimeout(2000);
                  Loopback.send(socket, query.toWire());
                  return Ask.decode(Loopback.receive(socket));
                }
              },
              Objects::nonNull);
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      throw new AssertionError(
          "unbound does not answer " + question + ": " + Files.readString(unbound.log()), e);
    }
  }
}
