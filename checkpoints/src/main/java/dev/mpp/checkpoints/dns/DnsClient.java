package dev.mpp.checkpoints.dns;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.TSIGRecord;

/**
 * Speaks to one name server: questions, updates, NOTIFY; signed both ways where a key is given (RFC
 * 8945). Blocks the calling (virtual) thread for at most the time-out, twice that for a question
 * over UDP.
 *
 * @param timeout of each attempt
 */
public record DnsClient(InetSocketAddress server, Duration timeout, Optional<TSIG> key) {
  private static final int PAYLOAD = 1232;
  private static final int ATTEMPTS = 2;

  /**
   * @param nanos from the question to the answer
   */
  public record Answer(Message message, long nanos) {}

  /** Without a key. */
  public DnsClient(InetSocketAddress server, Duration timeout) {
    this(server, timeout, Optional.empty());
  }

  /** A question with EDNS. */
  public static Message question(Name name, int type, boolean recursive) {
    return question(name, type, recursive, 0);
  }

  /** As the other, for an answer with its signatures. */
  public static Message signedQuestion(Name name, int type, boolean recursive) {
    return question(name, type, recursive, ExtendedFlags.DO);
  }

  private static Message question(Name name, int type, boolean recursive, int flags) {
    Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
    if (!recursive) {
      query.getHeader().unsetFlag(Flags.RD);
    }
    query.addRecord(new OPTRecord(PAYLOAD, 0, 0, flags), Section.ADDITIONAL);
    return query;
  }

  /** Over UDP, and over TCP if that answer is truncated. */
  public Answer ask(Message query) throws IOException {
    Answer udp = udp(query);
    return udp.message().getHeader().getFlag(Flags.TC) ? tcp(query) : udp;
  }

  /** Over UDP, and once more without an answer. */
  public Answer udp(Message query) throws IOException {
    return udp(query, ATTEMPTS);
  }

  /**
   * Sends a message once.
   *
   * @param message without a signature; its id is kept
   * @return an answer to exactly this message
   * @throws IOException without an answer in time, or when the signature is missing or refused; the
   *     text says what to look at
   */
  public Message exchange(Message message, boolean tcp) throws IOException {
    return (tcp ? tcp(message) : udp(message, 1)).message();
  }

  private Answer udp(Message query, int attempts) throws IOException {
    byte[] wire = wire(query);
    for (int attempt = 0; attempt < attempts; attempt++) {
      long start = System.nanoTime();
      try (DatagramSocket socket = new DatagramSocket()) {
        socket.connect(server);
        Message answer =
            DnsExchange.udp(
                socket,
                wire,
                () -> timeout.minusNanos(System.nanoTime() - start),
                octets -> answer(query, octets));
        if (answer != null) {
          return new Answer(answer, System.nanoTime() - start);
        }
      } catch (PortUnreachableException e) { // it has no message
        throw new IOException("nothing listens there", e);
      }
    }
    throw new IOException("no answer over UDP within " + timeout.toMillis() + " ms");
  }

  /** Over TCP alone. */
  public Answer tcp(Message query) throws IOException {
    byte[] wire = wire(query);
    long start = System.nanoTime();
    try (Socket socket = new Socket()) {
      int millis = (int) timeout.toMillis();
      socket.connect(server, millis);
      socket.setSoTimeout(millis);
      Message answer = answer(query, DnsExchange.tcp(socket, wire));
      if (answer == null) {
        throw new IOException("the answer over TCP is to another message");
      }
      return new Answer(answer, System.nanoTime() - start);
    } catch (SocketTimeoutException e) {
      throw new IOException("no answer over TCP within " + timeout.toMillis() + " ms", e);
    }
  }

  private byte[] wire(Message query) {
    if (query.getTSIG() == null) {
      key.ifPresent(k -> k.apply(query, null));
    }
    return query.toWire();
  }

  /** Null for what answers something else. */
  private @Nullable Message answer(Message asked, byte[] octets) throws IOException {
    Message message = new Message(octets);
    boolean other =
        message.getHeader().getID() != asked.getHeader().getID()
            || message.getHeader().getOpcode() != asked.getHeader().getOpcode()
            || !message.getHeader().getFlag(Flags.QR);
    if (other) {
      return null;
    }
    if (key.isPresent()) {
      verify(key.get(), asked.getTSIG(), message, octets);
    }
    return message;
  }

  /**
   * Returns if the answer is signed with the key (RFC 8945 section 5.4).
   *
   * @param sent the signature of what was asked
   * @throws DnsExchange.Refusal if the server does not accept the key. That is not signed either,
   *     but whoever forges it gains a retry and nothing else
   * @throws IOException if anybody may have sent it
   */
  private static void verify(TSIG key, TSIGRecord sent, Message message, byte[] octets)
      throws IOException {
    TSIGRecord tsig = message.getTSIG();
    if (tsig == null) {
      throw new IOException(
          "the server answers "
              + Rcode.string(message.getRcode())
              + " without a signature: does it know the key, with this name and algorithm?");
    }
    int error = tsig.getError();
    if (error != 0) {
      throw new DnsExchange.Refusal(
          "the server answers "
              + Rcode.TSIGstring(error)
              + (error == Rcode.BADTIME
                  ? ": its clock and this one differ by more than 300 s; look at NTP on both"
                  : ": its key of that name is another; compare name, algorithm and secret"));
    }
    if (key.verify(message, octets, sent) != Rcode.NOERROR) {
      throw new IOException("the signature of the answer is wrong: is the key the same there?");
    }
  }
}
