package dev.mpp.chaos.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A snapshot of which process holds which TCP connection, read from proc(5). Immutable.
 *
 * <p>Reading the kernel's connection table takes tens of milliseconds, so share one snapshot among
 * many lookups.
 */
public final class SocketOwners {
  private static final int LOCAL_COLUMN = 1;
  private static final int REMOTE_COLUMN = 2;
  private static final int INODE_COLUMN = 9;
  private static final String TIME_WAIT_STATE = " 06 ";
  private static final int IPV4_ENDPOINT_LENGTH = "0100007F:0CEA".length();

  private final Map<String, Long> pidsByEndpoints = new HashMap<>();

  /** Reads the connections of these processes, which must belong to the current user. */
  public SocketOwners(Set<Long> pids) {
    Map<String, Long> pidsByFile = new HashMap<>();
    pids.forEach(pid -> listOpenFiles(pid).forEach(file -> pidsByFile.put(file, pid)));
    // Java's IPv4 connections are listed in tcp6, with IPv4-mapped addresses.
    List<String> rows =
        Stream.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))
            .filter(Files::exists)
            .flatMap(table -> UncheckedIo.read(table).lines())
            .filter(row -> !row.contains(TIME_WAIT_STATE))
            .toList();
    for (String row : rows) {
      String[] columns = row.strip().split(" +");
      Long pid = pidsByFile.get("socket:[" + columns[INODE_COLUMN] + "]");
      if (pid != null) {
        pidsByEndpoints.put(toIpv4(columns[LOCAL_COLUMN]) + toIpv4(columns[REMOTE_COLUMN]), pid);
      }
    }
  }

  /**
   * Returns the process that opened a connection, or empty if the snapshot does not contain it.
   *
   * @param accepted the server's end of an IPv4 connection
   */
  public Optional<Long> findClientPid(Socket accepted) {
    String client = formatEndpoint(accepted.getInetAddress(), accepted.getPort());
    String server = formatEndpoint(accepted.getLocalAddress(), accepted.getLocalPort());
    return Optional.ofNullable(pidsByEndpoints.get(client + server));
  }

  /**
   * Reduces a hexadecimal endpoint from {@code /proc/net/tcp6} to its trailing IPv4 address and
   * port. An IPv4 endpoint is unchanged.
   */
  private static String toIpv4(String endpoint) {
    return endpoint.substring(endpoint.length() - IPV4_ENDPOINT_LENGTH);
  }

  /**
   * Formats an IPv4 address and port in the hexadecimal form used by {@code /proc/net/tcp}, such as
   * {@code 0100007F:0CEA}.
   */
  private static String formatEndpoint(InetAddress address, int port) {
    int word = ByteBuffer.wrap(address.getAddress()).order(ByteOrder.nativeOrder()).getInt();
    return "%08X:%04X".formatted(word, port);
  }

  /**
   * Returns the symbolic link targets of the process's file descriptors, or an empty list if the
   * process has exited.
   */
  private static List<String> listOpenFiles(long pid) {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return descriptors.flatMap(descriptor -> readTarget(descriptor).stream()).toList();
    } catch (IOException | UncheckedIOException processExited) {
      return List.of();
    }
  }

  /**
   * Returns what a file descriptor link in {@code /proc} points to, or empty if the descriptor was
   * closed.
   */
  private static Optional<String> readTarget(Path descriptor) {
    try {
      return Optional.of(Files.readSymbolicLink(descriptor).toString());
    } catch (IOException descriptorClosed) {
      return Optional.empty();
    }
  }
}
