package dev.mpp.mysqlguard;

import com.mysql.cj.MysqlConnection;
import com.mysql.cj.NativeSession;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The packets of a response that may be larger than the heap, such as a binary log. They bypass the
 * driver and the guard's memory limits, so the caller must never allocate memory for a length that
 * the server declares. The time limits apply to every 64 kB. Not thread-safe.
 */
public final class UnbufferedResponse extends InputStream {
  private static final int BYTES_PER_TIME_LIMIT = 64 << 10;

  private final InputStream in;
  private final TimeLimitedInputStream timedInput;
  private long timedBytes;

  UnbufferedResponse(InputStream in, TimeLimitedInputStream timedInput) {
    this.in = in;
    this.timedInput = timedInput;
  }

  /**
   * Sends a command and returns its response, including the packet headers. The caller must abort
   * the connection afterwards.
   *
   * @param connection an idle connection from {@link GuardedLogin#open}
   * @param command the payload of the request, shorter than 16 MB
   */
  public static InputStream request(Connection connection, byte[] command)
      throws IOException, SQLException {
    var session = (NativeSession) connection.unwrap(MysqlConnection.class).getSession();
    var socket = (GuardedSocket) session.getProtocol().getSocketConnection().getMysqlSocket();
    byte[] packet = new byte[4 + command.length];
    for (int i = 0; i < 3; i++) {
      packet[i] = (byte) (command.length >> 8 * i);
    }
    System.arraycopy(command, 0, packet, 4, command.length);
    OutputStream out = socket.getOutputStream();
    out.write(packet);
    out.flush();
    return socket.unbufferedInput();
  }

  @Override
  public int read() throws IOException {
    byte[] single = new byte[1];
    return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = in.read(buffer, offset, length);
    timedBytes += Math.max(0, count);
    if (timedBytes >= BYTES_PER_TIME_LIMIT) {
      timedBytes = 0;
      timedInput.onRequestSent();
    }
    return count;
  }
}
