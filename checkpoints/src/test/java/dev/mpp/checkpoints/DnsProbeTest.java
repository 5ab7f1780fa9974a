package dev.mpp.checkpoints;

import static dev.mpp.checkpoints.HostileServer.neverResponds;
import static dev.mpp.checkpoints.HostileServer.repeats;
import static dev.mpp.checkpoints.HostileServer.sends;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;

/** Tests the DNS probe over real sockets against correct, faulty and unresponsive servers. */
@ExtendWith(ProbeLeakDetector.class)
class DnsProbeTest {

  /**
   * Produces the response to a query in wire format. Over UDP, an empty array sends no response.
   */
  @FunctionalInterface
  private interface ReplyFunction {
    byte[] replyTo(Message question) throws IOException;
  }

  /** A scripted DNS server that listens on the same port for UDP and TCP. */
  private static final class StubDnsServer implements AutoCloseable {
    final DatagramSocket udp;
    final AtomicInteger receivedDatagrams = new AtomicInteger();
    final HostileServer tcp;

    StubDnsServer(ReplyFunction udpReply, HostileServer.Behaviour tcpBehaviour) throws IOException {
      InetAddress loopback = InetAddress.getByName("127.0.0.1");
      DatagramSocket bound = null;
      ServerSocket listener = new ServerSocket(0, 5, loopback);
      for (int tries = 0; bound == null; tries++) {
        try {
          bound = new DatagramSocket(listener.getLocalPort(), loopback);
        } catch (BindException portInUse) {
          listener.close();
          assertTrue(tries < 20, "no port is free for both");
          listener = new ServerSocket(0, 5, loopback);
        }
      }
      udp = bound;
      tcp = new HostileServer(listener, tcpBehaviour);
      Thread.ofVirtual().start(() -> serve(udpReply));
    }

    int port() {
      return udp.getLocalPort();
    }

    private void serve(ReplyFunction reply) {
      try {
        while (true) {
          DatagramPacket in = new DatagramPacket(new byte[512], 512);
          udp.receive(in);
          receivedDatagrams.incrementAndGet();
          byte[] out =
              reply.replyTo(new Message(java.util.Arrays.copyOf(in.getData(), in.getLength())));
          if (out.length > 0) {
            udp.send(new DatagramPacket(out, out.length, in.getSocketAddress()));
          }
        }
      } catch (IOException closed) {
        return;
      }
    }

    @Override
    public void close() throws IOException {
      udp.close();
      tcp.close();
    }
  }

  private static Message buildAnswer(Message question, int rcode, String... records)
      throws IOException {
    Message answer = new Message(question.getHeader().getID());
    answer.getHeader().setFlag(Flags.QR);
    answer.getHeader().setRcode(rcode);
    answer.addRecord(question.getQuestion(), Section.QUESTION);
    Record questionRecord = question.getQuestion();
    for (String data : records) {
      answer.addRecord(
          Record.fromString(
              questionRecord.getName(),
              questionRecord.getType(),
              1,
              60,
              data,
              questionRecord.getName()),
          Section.ANSWER);
    }
    return answer;
  }

  private static ReplyFunction replyWith(int rcode, String... records) {
    return question -> buildAnswer(question, rcode, records).toWire();
  }

  private static final ReplyFunction NO_REPLY = question -> new byte[0];

  private static final ReplyFunction TRUNCATED =
      question -> {
        Message answer = buildAnswer(question, Rcode.NOERROR);
        answer.getHeader().setFlag(Flags.TC);
        return answer.toWire();
      };

  private static final ReplyFunction WRONG_ID =
      question -> {
        Message answer = buildAnswer(question, Rcode.NOERROR);
        answer.getHeader().setID(question.getHeader().getID() ^ 1);
        return answer.toWire();
      };

  private static HostileServer.Behaviour replyOverTcp(ReplyFunction reply) {
    return socket -> {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] wire = new byte[in.readUnsignedShort()];
      in.readFully(wire);
      byte[] out = reply.replyTo(new Message(wire));
      socket.getOutputStream().write(new byte[] {(byte) (out.length >> 8), (byte) out.length});
      socket.getOutputStream().write(out);
    };
  }

  private static CheckpointProbeResult runProbe(
      ReplyFunction udp, HostileServer.Behaviour tcp, CheckpointProfile.Dns profile)
      throws Exception {
    return runProbe(ProbeTestSupport.LONG_TIMEOUT, udp, tcp, profile);
  }

  private static CheckpointProbeResult runProbe(
      Duration timeout,
      ReplyFunction udp,
      HostileServer.Behaviour tcp,
      CheckpointProfile.Dns profile)
      throws Exception {
    try (StubDnsServer server = new StubDnsServer(udp, tcp)) {
      return ProbeTestSupport.runProbe(timeout, "dns", server.port(), p -> p.withDns(profile));
    }
  }

  private static CheckpointProbeResult runProbe(ReplyFunction udp) throws Exception {
    return runProbe(udp, neverResponds(), CheckpointProfile.Dns.DEFAULT);
  }

  private static CheckpointProfile.Dns dnsProfile(String name, String type, String expect) {
    return new CheckpointProfile.Dns(name, type, Optional.ofNullable(expect));
  }

  @Test
  void succeedsOnNoerrorOrNxdomain() throws Exception {
    assertEquals(". SOA: NOERROR without an answer", runProbe(replyWith(Rcode.NOERROR)).message());
    assertTrue(runProbe(replyWith(Rcode.NOERROR)).ok());
    assertTrue(runProbe(replyWith(Rcode.NXDOMAIN)).ok());
  }

  @ParameterizedTest
  @CsvSource({
    "2, '. SOA: SERVFAIL'",
    "4, '. SOA: NOTIMP'",
    "1, '. SOA: FORMERR'",
    "5, '. SOA: REFUSED (an authoritative server answers only for its own zones;"
        + " set one of them in the checkpoint profile)'"
  })
  void reportsErrorRcode(int rcode, String message) throws Exception {
    CheckpointProbeResult result = runProbe(replyWith(rcode));
    assertFalse(result.ok());
    assertEquals(message, result.message());
  }

  @ParameterizedTest
  @CsvSource({
    "A,     192.0.2.1,         192.0.2.1",
    "AAAA,  2001:db8:0:0:0:0:0:1, 2001:db8:0:0:0:0:0:1",
    "CNAME, there.example.,    THERE.example",
    "A,     192.0.2.1,         NOERROR"
  })
  void succeedsWhenAnswerMatchesExpectation(String type, String data, String expect)
      throws Exception {
    CheckpointProbeResult result =
        runProbe(
            replyWith(Rcode.NOERROR, data),
            neverResponds(),
            dnsProfile("www.example.com", type, expect));
    assertTrue(result.ok(), result.message());
  }

  @Test
  void failsOnUnexpectedAnswer() throws Exception {
    CheckpointProfile.Dns profile = dnsProfile("www.example.com", "A", "192.0.2.9");
    assertEquals(
        "www.example.com A: NOERROR, 192.0.2.1, expected 192.0.2.9",
        runProbe(replyWith(Rcode.NOERROR, "192.0.2.1"), neverResponds(), profile).message());
    assertEquals(
        "www.example.com A: NXDOMAIN without an answer, expected 192.0.2.9",
        runProbe(replyWith(Rcode.NXDOMAIN), neverResponds(), profile).message());
    assertFalse(
        runProbe(
                replyWith(Rcode.NOERROR), neverResponds(), dnsProfile("x.example", "A", "NXDOMAIN"))
            .ok());
  }

  @Test
  void retriesAndTimesOutWithoutResponse() throws Exception {
    try (StubDnsServer server = new StubDnsServer(NO_REPLY, neverResponds())) {
      // The timeout leaves enough time for all transmissions on a busy machine.
      assertFalse(ProbeTestSupport.runProbe(Duration.ofSeconds(4), "dns", server.port()).ok());
      Awaitility.await("three transmissions").until(() -> server.receivedDatagrams.get() == 3);
    }
  }

  @Test
  void toleratesLostDatagram() throws Exception {
    AtomicInteger queryCount = new AtomicInteger();
    ReplyFunction dropFirstQuery =
        q -> queryCount.incrementAndGet() < 2 ? new byte[0] : buildAnswer(q, 0).toWire();
    assertTrue(runProbe(dropFirstQuery).ok());
  }

  @Test
  void reportsClosedPortAsRefused() throws Exception {
    assertEquals(
        "connection refused: nothing listens on the UDP port",
        ProbeTestSupport.runProbe(
                ProbeTestSupport.LONG_TIMEOUT, "dns", ProbeTestSupport.closedUdpPort())
            .message());
  }

  @ParameterizedTest
  @ValueSource(strings = {"id", "question", "no QR", "garbage", "short", "empty question"})
  void ignoresResponsesThatDoNotMatchQuery(String defect) throws Exception {
    ReplyFunction reply =
        question -> {
          Message answer = buildAnswer(question, Rcode.NOERROR);
          switch (defect) {
            case "id" -> answer.getHeader().setID(question.getHeader().getID() ^ 1);
            case "question" -> {
              answer.removeAllRecords(Section.QUESTION);
              answer.addRecord(
                  Record.newRecord(new org.xbill.DNS.Name("evil.example."), 1, 1),
                  Section.QUESTION);
            }
            case "no QR" -> answer.getHeader().unsetFlag(Flags.QR);
            case "empty question" -> answer.removeAllRecords(Section.QUESTION);
            case "garbage" -> {
              byte[] noise = answer.toWire();
              java.util.Arrays.fill(noise, 2, noise.length, (byte) 0xff);
              return noise;
            }
            default -> {
              return new byte[] {1, 2, 3};
            }
          }
          return answer.toWire();
        };
    CheckpointProbeResult result =
        runProbe(
            ProbeTestSupport.SHORT_TIMEOUT, reply, neverResponds(), CheckpointProfile.Dns.DEFAULT);
    assertFalse(result.ok());
    // The number of responses that arrive before the timeout depends on the machine's load.
    ProbeTestSupport.assertTimedOut(
        "no answer within 300 ms|timed out without a valid answer; ignored responses that did not match the"
            + " question: [1-3]",
        result.message());
  }

  @Test
  void acceptsValidResponseAfterForgedResponse() throws Exception {
    AtomicInteger queryCount = new AtomicInteger();
    ReplyFunction forgedAtFirst =
        q -> (queryCount.incrementAndGet() == 1 ? WRONG_ID : replyWith(Rcode.NOERROR)).replyTo(q);
    assertTrue(runProbe(forgedAtFirst).ok());
  }

  @Test
  void acceptsValidResponseWhenForgedResponseAlwaysArrivesFirst() throws Exception {
    try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getByName("127.0.0.1"))) {
      FutureTask<Void> server =
          new FutureTask<>(
              () -> {
                while (true) {
                  DatagramPacket query = new DatagramPacket(new byte[512], 512);
                  socket.receive(query);
                  for (ReplyFunction reply : List.of(WRONG_ID, replyWith(Rcode.NOERROR))) {
                    byte[] response = reply.replyTo(new Message(query.getData()));
                    socket.send(
                        new DatagramPacket(response, response.length, query.getSocketAddress()));
                  }
                }
              });
      Thread.startVirtualThread(server);
      CheckpointProbeResult result =
          ProbeTestSupport.runProbe(ProbeTestSupport.LONG_TIMEOUT, "dns", socket.getLocalPort());
      assertTrue(result.ok(), result.message());
    }
  }

  @Test
  void timesOutDuringGarbageFlood() throws Exception {
    try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getByName("127.0.0.1"))) {
      FutureTask<Void> flooding =
          new FutureTask<>(
              () -> {
                DatagramPacket in = new DatagramPacket(new byte[512], 512);
                socket.receive(in);
                while (true) {
                  socket.send(new DatagramPacket(new byte[100], 100, in.getSocketAddress()));
                }
              });
      Thread flood = Thread.ofPlatform().start(flooding);
      // The timeout leaves enough time for the flood to start on a busy machine.
      CheckpointProbeResult result =
          ProbeTestSupport.runProbe(Duration.ofSeconds(4), "dns", socket.getLocalPort());
      assertTrue(
          result.message().matches("timed out without a valid answer.*|the probe did not finish.*"),
          result.message());
      socket.close();
      flood.join();
    }
  }

  @Test
  void retriesOverTcpAfterTruncation() throws Exception {
    CheckpointProbeResult result =
        runProbe(
            TRUNCATED,
            replyOverTcp(replyWith(Rcode.NOERROR, "192.0.2.1")),
            dnsProfile("www.example.com", "A", "192.0.2.1"));
    assertTrue(result.ok(), result.message());
  }

  @Test
  void failsInTimeWhenTcpResponseIsSlowOrInvalid() throws Exception {
    ProbeTestSupport.assertTimedOut(
        runProbe(
                ProbeTestSupport.SHORT_TIMEOUT,
                TRUNCATED,
                neverResponds(),
                CheckpointProfile.Dns.DEFAULT)
            .message());
    HostileServer.Behaviour drips = sends((byte) 0xff, (byte) 0xff).then(repeats(20, (byte) 0));
    ProbeTestSupport.assertTimedOut(
        runProbe(ProbeTestSupport.SHORT_TIMEOUT, TRUNCATED, drips, CheckpointProfile.Dns.DEFAULT)
            .message());
    assertEquals(
        "the answer over TCP does not match the question",
        runProbe(TRUNCATED, replyOverTcp(WRONG_ID), CheckpointProfile.Dns.DEFAULT).message());
    HostileServer.Behaviour hangsUp = socket -> socket.getInputStream().read();
    assertFalse(runProbe(TRUNCATED, hangsUp, CheckpointProfile.Dns.DEFAULT).ok());
  }
}
