package dev.mpp.dns;

import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.dns.socket.TcpLimits;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.zone.AnswerTable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.xbill.DNS.Message;

/** A responder on real sockets, with a clock and a table that the test sets. */
public final class Loopback implements AutoCloseable {
  public static final int PATIENCE_MILLIS = 10_000;

  public final AtomicLong clock = new AtomicLong();
  public final AtomicReference<AnswerTable> table = new AtomicReference<>(Example.table());
  public final DnsResponder responder;

  public Loopback() throws DnsBindException {
    this(config("127.0.0.1"));
  }

  public Loopback(DnsResponderConfig config) throws DnsBindException {
    responder = new DnsResponder(config, table::get, clock::get, () -> 0);
    responder.start();
  }

  /** Hands zones to secondaries, by the wall clock as far as signatures go. */
  public Loopback(DnsResponderConfig config, TransferZones transfers) throws DnsBindException {
    responder =
        new DnsResponder(
            config, table::get, clock::get, () -> System.currentTimeMillis() / 1000, transfers);
    responder.start();
  }

  public Loopback(Supplier<AnswerTable> tables) throws DnsBindException {
    responder = new DnsResponder(config("127.0.0.1"), tables, clock::get, () -> 0);
    responder.start();
  }

  public static DnsResponderConfig config(String address) {
    return DnsResponderConfig.listeningOn(
        List.of(new InetSocketAddress(InetAddress.ofLiteral(address), 0)));
  }

  public static DnsResponderConfig config(int connections, Duration idle, Duration exchange) {
    return config("127.0.0.1").withTcp(new TcpLimits(connections, connections, idle, exchange));
  }

  public InetSocketAddress address() {
    return responder.addresses().get(0);
  }

  public DnsCounters counters() {
    return responder.counters();
  }

  public Message udp(Message query) throws IOException {
    return Ask.decode(udp(query.toWire()));
  }

  public byte[] udp(byte[] query) throws IOException {
    try (DatagramSocket socket = datagrams("", address())) {
      send(socket, query);
      return receive(socket);
    }
  }

  /** A socket for one server that waits patiently, from that address if one is given. */
  public static DatagramSocket datagrams(String from, InetSocketAddress to) throws IOException {
    DatagramSocket socket =
        new DatagramSocket(0, from.isEmpty() ? null : InetAddress.ofLiteral(from));
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.connect(to);
    return socket;
  }

  public static void send(DatagramSocket socket, byte[] packet) throws IOException {
    socket.send(new DatagramPacket(packet, packet.length));
  }

  public static byte[] receive(DatagramSocket socket) throws IOException {
    DatagramPacket response = new DatagramPacket(new byte[65_535], 65_535);
    socket.receive(response);
    return Arrays.copyOf(response.getData(), response.getLength());
  }

  public long events(DnsCounters.Event event) {
    return counters().events(event);
  }

  public Socket connect() throws IOException {
    return connect(new Socket());
  }

  public Socket connect(Socket socket) throws IOException {
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.connect(address(), PATIENCE_MILLIS);
    return socket;
  }

  public static byte[] framed(byte[] message) {
    return ByteBuffer.allocate(2 + message.length)
        .putShort((short) message.length)
        .put(message)
        .array();
  }

  public static Message readFramed(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] message = new byte[in.readUnsignedShort()];
    in.readFully(message);
    return Ask.decode(message);
  }

  public static Message exchange(Socket socket, Message query) throws IOException {
    socket.getOutputStream().write(framed(query.toWire()));
    return readFramed(socket);
  }

  public Message tcp(Message query) throws IOException {
    try (Socket socket = connect()) {
      return exchange(socket, query);
    }
  }

  @Override
  public void close() {
    responder.close();
  }
}
