package dev.mpp.chaos.client;

import dev.mpp.chaos.check.Resolved;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Repeated;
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
 * Asks a resolver on this host for one name every 10 ms, each time twice: as clients do, and for
 * what it holds (without RD). Records every answer; a slow one delays no question.
 *
 * <p>A resolver that knows nothing of a name's zone may look for the answer although it was not
 * asked to; with the zone's name servers in its memory it says those instead. So these are asked
 * for first, until there is an answer.
 */
public final class ResolverWatch implements AutoCloseable {
  private static final int IDS = 1 << 16;
  private static final int LARGEST = 4096;

  private final DatagramSocket socket;
  private final AtomicLongArray asked = new AtomicLongArray(IDS);
  private final Queue<Resolved> answers = new ConcurrentLinkedQueue<>();
  private final Repeated questions;
  private final Repeated listener;
  private volatile boolean knowsZone;
  private int id;

  /**
   * @param zone of the name
   */
  public ResolverWatch(int port, String name, String zone) {
    socket = Io.get(() -> new DatagramSocket(0, InetAddress.getLoopbackAddress()));
    socket.connect(InetAddress.getLoopbackAddress(), port);
    questions = new Repeated("resolver-questions", Duration.ofMillis(10), () -> ask(name, zone));
    // Nothing may listen yet: the next question comes in any case.
    listener = new Repeated("resolver-answers", Duration.ZERO, () -> Io.quietly(this::receive));
  }

  /** Every answer about the name so far, as they came. */
  public List<Resolved> answers() {
    return List.copyOf(answers);
  }

  private void ask(String name, String zone) {
    if (knowsZone) {
      send(name, Type.A, true);
      send(name, Type.A, false);
    } else {
      send(zone, Type.NS, true);
    }
  }

  private void send(String about, int type, boolean recursion) {
    id = (id + 1) % IDS;
    Message question = Responder.question(about, type);
    question.getHeader().setID(id);
    if (!recursion) {
      question.getHeader().unsetFlag(Flags.RD);
    }
    byte[] wire = question.toWire();
    asked.set(id, System.nanoTime());
    Io.quietly(() -> socket.send(new DatagramPacket(wire, wire.length)));
  }

  private void receive() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[LARGEST], LARGEST);
    socket.receive(packet);
    long received = System.nanoTime();
    Message message = new Message(Arrays.copyOf(packet.getData(), packet.getLength()));
    if (message.getQuestion().getType() != Type.NS) {
      boolean held = !message.getHeader().getFlag(Flags.RD);
      long sent = asked.get(message.getHeader().getID());
      Responder.Answer answer = Responder.Answer.of(message);
      answers.add(new Resolved(held, answer.said(), answer.ttl(), sent, received));
    } else if (!message.getSection(Section.ANSWER).isEmpty()) {
      knowsZone = true;
    }
  }

  @Override
  public void close() {
    questions.close();
    socket.close();
    listener.close();
  }
}
