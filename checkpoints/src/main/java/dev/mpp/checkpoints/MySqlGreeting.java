package dev.mpp.checkpoints;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.core.text.PlainText;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;

/**
 * Asks a MySQL or MariaDB server for its greeting (protocol 10), without an account.
 *
 * <p>Hanging up after the greeting would count as a handshake error of this host, and after {@code
 * max_connect_errors} of those in a row the server refuses every connection from here, the polls of
 * MPP included (error 1129). Failed logins do not count there (MySQL manual, "The host_cache
 * Table", {@code SUM_CONNECT_ERRORS}), so the handshake is completed with an account that does not
 * exist.
 */
final class MySqlGreeting {
  /** Shows up in the server's log as the account that was denied. */
  static final String NOBODY = "mpp-checkpoint";

  private static final int PROTOCOL = 10;
  private static final int ERROR = 0xff;
  private static final int SWITCH = 0xfe;
  private static final byte QUIT = 1;

  /** LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION, PLUGIN_AUTH. */
  private static final int CAPABILITIES = 0x0008_8201;

  private static final int UTF8 = 33;
  private static final Duration GOODBYE = Duration.ofMillis(500);

  /** A greeting or an error has well under 1 KiB. */
  private static final int LARGEST = 4_096;

  private final InputStream in;
  private final OutputStream out;
  private int sequence;

  MySqlGreeting(InputStream in, OutputStream out) {
    this.in = in;
    this.out = out;
  }

  static String run(Attempt attempt, BoundedSocket socket) throws IOException {
    MySqlGreeting server = new MySqlGreeting(socket.getInputStream(), socket.getOutputStream());
    String version = server.version();
    socket.until(attempt.deadline().atMost(GOODBYE));
    server.leave();
    return "server version " + version;
  }

  String version() throws IOException {
    byte[] greeting = read();
    int first = greeting[0] & 0xff;
    if (first == ERROR) {
      throw new IOException(error(greeting));
    }
    if (first != PROTOCOL) {
      throw new IOException("not a MySQL server: it speaks protocol " + first);
    }
    int end = 1;
    while (end < greeting.length && greeting[end] != 0) {
      end++;
    }
    String version = version(printable(new String(greeting, 1, end - 1, US_ASCII)));
    if (version.isEmpty() || end == greeting.length) {
      throw new IOException("not a MySQL server: its greeting names no version");
    }
    return version;
  }

  /**
   * MariaDB before 11.0 puts another version in front of its own, for old replicas.
   *
   * @param greeted as it is in a greeting
   */
  static String version(String greeted) {
    return greeted.contains("MariaDB") ? greeted.replaceFirst("^5\\.5\\.5-", "") : greeted;
  }

  /** Best effort: the greeting is the answer, whatever becomes of the rest. */
  void leave() {
    try {
      write(nobody());
      byte[] answer = read();
      if ((answer[0] & 0xff) == SWITCH) {
        write(new byte[0]); // the empty password, in every plugin's form
        answer = read();
      }
      if (answer[0] == 0) {
        sequence = 0; // of a command
        write(new byte[] {QUIT});
      }
    } catch (IOException e) {
      // Then the server counts an aborted connection.
    }
  }

  /** HandshakeResponse41 without a password. */
  private static byte[] nobody() {
    byte[] rest = (NOBODY + "\0\0mysql_native_password\0").getBytes(US_ASCII);
    ByteBuffer out = ByteBuffer.allocate(32 + rest.length).order(ByteOrder.LITTLE_ENDIAN);
    return out.putInt(CAPABILITIES).putInt(1 << 24).put((byte) UTF8).put(32, rest).array();
  }

  /** {@code error 1040: Too many connections}; the SQL state is left out. */
  private static String error(byte[] packet) {
    if (packet.length < 3) {
      return "the server sent an error without a number";
    }
    int code = (packet[1] & 0xff) | (packet[2] & 0xff) << 8;
    int text = packet.length >= 9 && packet[3] == '#' ? 9 : 3;
    String said = new String(packet, text, packet.length - text, UTF_8);
    return "error " + code + ": " + printable(said);
  }

  private static String printable(String text) {
    return PlainText.line(text, 200);
  }

  /**
   * A packet: three bytes of length, one of sequence, payload (MySQL Internals, "Protocol Basics").
   */
  private byte[] read() throws IOException {
    byte[] head = exactly(4);
    int length = (head[0] & 0xff) | (head[1] & 0xff) << 8 | (head[2] & 0xff) << 16;
    if (length == 0 || length > LARGEST) {
      throw new IOException("not a MySQL server: its first packet claims " + length + " bytes");
    }
    sequence = (head[3] & 0xff) + 1;
    return exactly(length);
  }

  private void write(byte[] payload) throws IOException {
    ByteBuffer packet = ByteBuffer.allocate(4 + payload.length).order(ByteOrder.LITTLE_ENDIAN);
    out.write(packet.putInt(sequence << 24 | payload.length).put(payload).array());
  }

  private byte[] exactly(int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException("the connection ended in the middle of the greeting");
    }
    return bytes;
  }
}
