package dev.mpp.chaos.client;

import dev.mpp.chaos.check.ResolverAnswer;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.UncheckedIo;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLongArray;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Queries a local resolver every 10 ms, once recursively and once for cached data only (without
 * RD), and records all answers. Separate threads send and receive, so slow answers delay no query.
 *
 * <p>A resolver that knows nothing about the zone may recurse even without RD, whereas one with
 * cached NS records returns a referral. The recorder therefore first queries the zone's NS records
 * until it gets them.
 */
public final class ResolverRecorder implements AutoCloseable {
  private static final int IDS = 1 << 16;
  private static final int MAX_DATAGRAM_BYTES = 4096;

  private final DatagramSocket socket;
  private final AtomicLongArray sentNanosById = new AtomicLongArray(IDS);
  private final Queue<ResolverAnswer> answers = new ConcurrentLinkedQueue<>();
  private final RepeatingTask sender;
  private final RepeatingTask listener;
  private volatile boolean knowsZone;
  private int id;

  /** Starts querying {@code name}, which lies in {@code zone}. */
  public ResolverRecorder(int port, String name, String zone) {
    socket = UncheckedIo.get(() -> new DatagramSocket(0, InetAddress.getLoopbackAddress()));
    socket.connect(InetAddress.getLoopbackAddress(), port);
    sender =
        new RepeatingTask(
            "resolver-questions", Duration.ofMillis(10), () -> sendQueries(name, zone));
    // Ignore errors, because the resolver may not be listening yet.
    listener =
        new RepeatingTask(
            "resolver-answers", Duration.ZERO, () -> UncheckedIo.tryRun(this::receive));
  }

  /** Returns all answers for the name in arrival order. */
  public List<ResolverAnswer> answers() {
    return List.copyOf(answers);
  }

  /**
   * Sends a recursive and a cache-only A query for the name. Until the resolver has resolved the
   * zone, sends an NS query instead.
   */
  private void sendQueries(String name, String zone) {
    if (knowsZone) {
      send(name, Type.A, true);
      send(name, Type.A, false);
    } else {
      send(zone, Type.NS, true);
    }
  }

  /**
   * Sends a DNS query and records when it was sent.
   *
   * @param type the DNS record type code
   * @param recursion false to ask only for cached data
   */
  private void send(String name, int type, boolean recursion) {
    id = (id + 1) % IDS;
    Message question = NameServerClient.question(name, type);
    question.getHeader().setID(id);
    if (!recursion) {
      question.getHeader().unsetFlag(Flags.RD);
    }
    byte[] wire = question.toWire();
    sentNanosById.set(id, System.nanoTime());
    UncheckedIo.tryRun(() -> socket.send(new DatagramPacket(wire, wire.length)));
  }

  /**
   * Waits for one DNS response and records its answer or, for an NS query, whether the zone was
   * resolved.
   */
  private void receive() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[MAX_DATAGRAM_BYTES], MAX_DATAGRAM_BYTES);
    socket.receive(packet);
    long receivedNanos = System.nanoTime();
    Message message = new Message(Arrays.copyOf(packet.getData(), packet.getLength()));
    if (message.getQuestion().getType() != Type.NS) {
      boolean fromCache = !message.getHeader().getFlag(Flags.RD);
      long sentNanos = sentNanosById.get(message.getHeader().getID());
      NameServerClient.Answer answer = NameServerClient.Answer.of(message);
      answers.add(
          new ResolverAnswer(
              fromCache, answer.summary(), answer.ttlSeconds(), sentNanos, receivedNanos));
    } else if (!message.getSection(Section.ANSWER).isEmpty()) {
      knowsZone = true;
    }
  }

  @Override
  public void close() {
    sender.close();
    socket.close();
    listener.close();
  }
}
