package dev.mpp.checkpoints.mysql;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Hands a server's packets to the driver, whole and looked at. The driver reserves memory for as
 * many columns and bytes as a packet claims, and gathers rows until they end; so a few bytes of a
 * stranger can end the process. Here what an answer claims has to be there, and what it takes in
 * memory is limited.
 *
 * <p>Follows the text protocol (MySQL Internals, Client/Server Protocol, COM_QUERY Response) with
 * the capabilities that the driver asks for: no compression, no prepared statements, no metadata
 * that is left out. Not thread-safe.
 */
final class Answers extends InputStream {
  /** Of a table, by MySQL's limits. */
  private static final int MOST_COLUMNS = 4096;

  /** What the driver and we make of it besides its bytes: objects, maps, headers. */
  private static final int PACKET_COST = 256;

  private static final int COLUMN_COST = 512;
  private static final int VALUE_COST = 128;

  /**
   * Of each byte: the packet, the driver's copy, a text of two bytes a character, and what we cut
   * out of it or an error quotes.
   */
  private static final int COPIES = 8;

  /** What every connection may have, whatever the others take. */
  private static final int ALWAYS = 1 << 20;

  /** Of all connections of this process together, as the heap is. */
  private static final AtomicLong LARGE = new AtomicLong();

  private static final int HEADER = 4;

  /** Another packet continues one of this length. */
  private static final int LONGEST = 0xffffff;

  private static final int MORE_RESULTS = 8;

  /** COM_BINLOG_DUMP: events follow, each after an OK, until an EOF. */
  private static final int BINLOG_DUMP = 18;

  private enum Expected {
    GREETING,
    LOGIN,
    RESPONSE,
    COLUMN,
    END_OF_COLUMNS,
    ROW,
    EVENT,
    NOTHING
  }

  private final InputStream in;
  private final Pace pace;
  private final long most;
  private Expected expected;
  private boolean endsWithOk;
  private int columns;
  private int columnsLeft;
  private long cost;

  /** Part of {@link #LARGE}. */
  private long large;

  private boolean closed;
  private byte[] packet = new byte[0];
  private int at;

  /**
   * @param most bytes of memory that one answer may take
   */
  Answers(Pace pace, long most) {
    this(pace, pace, most, Expected.GREETING, false);
  }

  private Answers(InputStream in, Pace pace, long most, Expected expected, boolean endsWithOk) {
    this.in = in;
    this.pace = pace;
    this.most = most;
    this.expected = expected;
    this.endsWithOk = endsWithOk;
  }

  /** The same conversation, encrypted from here on. */
  Answers over(InputStream tls) {
    free();
    return new Answers(tls, pace, most, expected, endsWithOk);
  }

  /**
   * Something was sent; what comes now is another answer.
   *
   * @param command its first byte
   */
  void asked(int command) {
    free();
    if (expected != Expected.GREETING && expected != Expected.LOGIN) {
      expected = command == BINLOG_DUMP ? Expected.EVENT : Expected.RESPONSE;
    }
  }

  private synchronized void free() {
    LARGE.addAndGet(-large);
    large = 0;
    cost = 0;
  }

  /** The connection is closed, by whichever thread: what it took is free. */
  @Override
  public synchronized void close() {
    closed = true;
    free();
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] to, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (at == packet.length && !next()) {
      return -1;
    }
    int taken = Math.min(length, packet.length - at);
    System.arraycopy(packet, at, to, offset, taken);
    at += taken;
    if (at == packet.length) {
      packet = new byte[0];
      at = 0;
    }
    return taken;
  }

  @Override
  public int available() {
    return packet.length - at;
  }

  private boolean next() throws IOException {
    int first = in.read();
    if (first < 0) {
      return false;
    }
    byte[] rest = in.readNBytes(HEADER - 1);
    if (rest.length < HEADER - 1) {
      throw new EOFException("the connection ended within an answer");
    }
    int length = first | (rest[0] & 0xff) << 8 | (rest[1] & 0xff) << 16;
    if (length == LONGEST) {
      throw new BadAnswer("its answer has a value of 16 MB or more");
    }
    take(PACKET_COST + (long) COPIES * length);
    byte[] whole = new byte[HEADER + length];
    whole[0] = (byte) first;
    System.arraycopy(rest, 0, whole, 1, HEADER - 1);
    if (in.readNBytes(whole, HEADER, length) < length) {
      throw new EOFException("the connection ended within an answer");
    }
    pace.complete();
    look(new Packet(whole));
    packet = whole;
    at = 0;
    return true;
  }

  private synchronized void take(long more) throws IOException {
    if (closed) {
      throw new EOFException("the connection was closed within an answer");
    }
    cost += more;
    if (cost > most) {
      throw new BadAnswer("its answer takes more than " + (most >> 20) + " MB of memory");
    }
    if (cost > ALWAYS) {
      large += more;
      if (LARGE.addAndGet(more) > Bounds.together()) {
        throw new BadAnswer("large answers of servers take too much memory together");
      }
    }
  }

  private void look(Packet p) throws IOException {
    switch (expected) {
      case GREETING -> {
        endsWithOk = p.greetsWithoutEof();
        expected = Expected.LOGIN;
      }
      case LOGIN -> {
        if (p.first() == Packet.OK) {
          expected = Expected.NOTHING;
        }
      }
      case RESPONSE -> response(p);
      case COLUMN -> {
        take(COLUMN_COST);
        p.texts(6);
        columnsLeft--;
        if (columnsLeft == 0) {
          expected = endsWithOk ? Expected.ROW : Expected.END_OF_COLUMNS;
        }
      }
      case END_OF_COLUMNS -> {
        if (!p.endsRows(false)) {
          throw new BadAnswer("its answer has more columns than it said");
        }
        expected = Expected.ROW;
      }
      case ROW -> row(p);
      case EVENT -> {
        if (p.first() != Packet.OK) {
          expected = Expected.NOTHING;
        }
      }
      case NOTHING -> throw new BadAnswer("it sent what nobody asked for");
    }
  }

  private void response(Packet p) throws BadAnswer {
    switch (p.first()) {
      case Packet.ERROR -> expected = Expected.NOTHING;
      case Packet.OK -> expected = after(p.okStatus());
      case Packet.LOCAL_FILE -> throw new BadAnswer("it asked for a file of this host");
      default -> {
        long count = p.number();
        if (count < 1 || count > MOST_COLUMNS) {
          throw new BadAnswer("its answer claims " + Long.toUnsignedString(count) + " columns");
        }
        columns = (int) count;
        columnsLeft = columns;
        expected = Expected.COLUMN;
      }
    }
  }

  private void row(Packet p) throws IOException {
    if (p.first() == Packet.ERROR) {
      expected = Expected.NOTHING;
    } else if (p.endsRows(endsWithOk)) {
      expected = after(endsWithOk ? p.okStatus() : p.eofStatus());
    } else {
      take((long) columns * VALUE_COST);
      p.texts(columns);
    }
  }

  private static Expected after(int status) {
    return (status & MORE_RESULTS) == 0 ? Expected.NOTHING : Expected.RESPONSE;
  }

  /**
   * A server sent what no MySQL server sends, or more than is taken; the connection is of no use.
   */
  private static final class BadAnswer extends IOException {
    private static final long serialVersionUID = 1;

    BadAnswer(String message) {
      super(message);
    }
  }

  /** One packet, read from its payload's start; whatever it claims to hold has to be in it. */
  private static final class Packet {
    static final int OK = 0x00;
    static final int LOCAL_FILE = 0xfb;
    static final int END = 0xfe;
    static final int ERROR = 0xff;

    private static final int PAYLOAD = 4;

    /** CLIENT_DEPRECATE_EOF, in the upper half of the capabilities. */
    private static final int DEPRECATE_EOF = 1 << (24 - 16);

    private final byte[] bytes;
    private int at = PAYLOAD;

    /**
     * @param bytes with the header
     */
    Packet(byte[] bytes) {
      this.bytes = bytes;
    }

    private int length() {
      return bytes.length - PAYLOAD;
    }

    /** The first byte of the payload, -1 when there is none. */
    int first() {
      return length() == 0 ? -1 : bytes[PAYLOAD] & 0xff;
    }

    /** Of a greeting: whether rows will end with an OK packet in place of an EOF packet. */
    boolean greetsWithoutEof() {
      int version = PAYLOAD + 1;
      while (version < bytes.length && bytes[version] != 0) {
        version++;
      }
      // Session (4), challenge (8), filler (1), capabilities (2), character set (1), status (2).
      int upper = version + 1 + 18;
      return upper + 1 < bytes.length && (bytes[upper + 1] << 8 & DEPRECATE_EOF) != 0;
    }

    /**
     * As the driver decides it.
     *
     * @param withOk whether an OK packet ends them
     */
    boolean endsRows(boolean withOk) {
      return first() == END && (withOk ? length() < 0xffffff : length() <= 5);
    }

    /** The server's status in an OK packet, which may begin like an EOF packet. */
    int okStatus() throws BadAnswer {
      at = PAYLOAD + 1;
      number();
      number();
      return fixed(2);
    }

    int eofStatus() throws BadAnswer {
      at = PAYLOAD + 3;
      return length() < 5 ? 0 : fixed(2);
    }

    /** Goes past texts with their lengths in front, or NULL. */
    void texts(int count) throws BadAnswer {
      for (int i = 0; i < count; i++) {
        if (at < bytes.length && (bytes[at] & 0xff) == LOCAL_FILE) {
          at++; // NULL
        } else {
          long length = number();
          if (length < 0 || length > bytes.length - at) {
            throw broken();
          }
          at += (int) length;
        }
      }
    }

    /** A length-encoded integer; unsigned. */
    long number() throws BadAnswer {
      int first = fixed(1);
      return switch (first) {
        case 0xfc -> fixed(2);
        case 0xfd -> fixed(3);
        case 0xfe -> (fixed(4) & 0xffffffffL) | ((long) fixed(4) << 32);
        case LOCAL_FILE, ERROR -> throw broken();
        default -> first;
      };
    }

    private int fixed(int size) throws BadAnswer {
      if (size > bytes.length - at) {
        throw broken();
      }
      int value = 0;
      for (int i = 0; i < size; i++) {
        value |= (bytes[at++] & 0xff) << (8 * i);
      }
      return value;
    }

    private static BadAnswer broken() {
      return new BadAnswer("its answer claims more than it holds");
    }
  }
}
