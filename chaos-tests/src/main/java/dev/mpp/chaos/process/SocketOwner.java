package dev.mpp.chaos.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the local process at the other end of a TCP connection, using proc(5). */
public final class SocketOwner {
  private static final int LOCAL_COLUMN = 1;
  private static final int REMOTE_COLUMN = 2;
  private static final int INODE_COLUMN = 9;

  private SocketOwner() {}

  /**
   * Returns the candidate that opened a connection, or empty if none of them holds it open.
   *
   * @param accepted the server's end of an IPv4 connection
   * @param candidates process IDs of the current user
   */
  public static Optional<Long> findClientPid(Socket accepted, Set<Long> candidates) {
    String client = formatEndpoint(accepted.getInetAddress(), accepted.getPort());
    String server = formatEndpoint(accepted.getLocalAddress(), accepted.getLocalPort());
    // Java's IPv4 connections are listed in tcp6, with IPv4-mapped addresses. The kernel can skip
    // a row while the table changes, so a miss is retried once.
    return Stream.of("tcp6", "tcp", "tcp6", "tcp")
        .map(table -> Path.of("/proc/net", table))
        .filter(Files::exists)
        .flatMap(table -> Io.read(table).lines())
        .filter(row -> row.contains(client))
        .map(row -> row.strip().split(" +"))
        .filter(row -> row[LOCAL_COLUMN].endsWith(client) && row[REMOTE_COLUMN].endsWith(server))
        .map(row -> Path.of("socket:[" + row[INODE_COLUMN] + "]"))
        .findFirst()
        .flatMap(socket -> candidates.stream().filter(pid -> hasOpen(pid, socket)).findFirst());
  }

  private static String formatEndpoint(InetAddress address, int port) {
    int word = ByteBuffer.wrap(address.getAddress()).order(ByteOrder.nativeOrder()).getInt();
    return "%08X:%04X".formatted(word, port);
  }

  private static boolean hasOpen(long pid, Path socket) {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return descriptors.anyMatch(descriptor -> linksTo(descriptor, socket));
    } catch (IOException | UncheckedIOException processExited) {
      return false;
    }
  }

  private static boolean linksTo(Path descriptor, Path socket) {
    try {
      return Files.readSymbolicLink(descriptor).equals(socket);
    } catch (IOException descriptorClosed) {
      return false;
    }
  }
}
