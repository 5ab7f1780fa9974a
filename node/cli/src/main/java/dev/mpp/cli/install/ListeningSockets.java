package dev.mpp.cli.install;

import dev.mpp.node.mysql.check.LocalHost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The TCP addresses at which a local process listens, from the files of proc(5). */
public record ListeningSockets(List<InetSocketAddress> addresses) {
  private static final String LISTEN_STATE = "0A";

  /** Reads the sockets of a process of the same user or, as root, of any process. */
  public static ListeningSockets ofProcess(long pid) throws IOException {
    Path process = Path.of("/proc", Long.toString(pid));
    Set<String> openFiles = new HashSet<>();
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path descriptor : descriptors) {
        try {
          openFiles.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException e) {
          // The process has just closed the file.
        }
      }
    }
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (Path table : List.of(process.resolve("net/tcp"), process.resolve("net/tcp6"))) {
      for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
        String[] columns = line.strip().split("\\s+", -1);
        if (columns[3].equals(LISTEN_STATE) && openFiles.contains("socket:[" + columns[9] + "]")) {
          addresses.add(parseAddress(columns[1]));
        }
      }
    }
    return new ListeningSockets(addresses);
  }

  /** Returns whether a connection to this host and port reaches one of the sockets. May block. */
  public boolean accepts(String host, int port) {
    return addresses.stream()
        .filter(socket -> socket.getPort() == port)
        .map(InetSocketAddress::getAddress)
        .anyMatch(
            bound ->
                LocalHost.findLocalAddresses(host).stream()
                    .anyMatch(address -> bound.isAnyLocalAddress() || bound.equals(address)));
  }

  /** Parses, for example, {@code 0100007F:0CEA}. Each 32-bit word is in the host's byte order. */
  private static InetSocketAddress parseAddress(String text) throws IOException {
    int colon = text.indexOf(':');
    ByteBuffer bytes = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
    for (int i = 0; i < colon; i += 8) {
      bytes.putInt(Integer.parseUnsignedInt(text, i, i + 8, 16));
    }
    return new InetSocketAddress(
        InetAddress.getByAddress(bytes.array()), Integer.parseInt(text.substring(colon + 1), 16));
  }
}
