package dev.mpp.chaos.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the process that has opened a local TCP connection. Thread-safe.
 *
 * <p>Asks the kernel for the one connection, with sock_diag(7). Reading {@code /proc/net/tcp} takes
 * tens of milliseconds of CPU time, which on a busy machine exceeds the timeout of a poll.
 */
public final class SocketOwners {
  private static final int AF_INET = 2;
  private static final int AF_NETLINK = 16;
  private static final int SOCK_DGRAM_CLOEXEC = 0x80002;
  private static final int NETLINK_SOCK_DIAG = 4;
  private static final int IPPROTO_TCP = 6;
  private static final short SOCK_DIAG_BY_FAMILY = 20;
  private static final short NLM_F_REQUEST = 1;

  /** The size of {@code nlmsghdr} and {@code inet_diag_req_v2}. */
  private static final int REQUEST_BYTES = 72;

  private static final int MAX_REPLY_BYTES = 1024;
  private static final int REPLY_TYPE_OFFSET = 4;

  /** The offset of {@code inet_diag_msg.idiag_inode} in the reply. */
  private static final int REPLY_INODE_OFFSET = 84;

  private static final MethodHandle SOCKET =
      PosixSignal.libcFunction("socket", JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle WRITE =
      PosixSignal.libcFunction("write", JAVA_INT, ADDRESS, JAVA_LONG);
  private static final MethodHandle READ =
      PosixSignal.libcFunction("read", JAVA_INT, ADDRESS, JAVA_LONG);
  private static final MethodHandle CLOSE = PosixSignal.libcFunction("close", JAVA_INT);

  private SocketOwners() {}

  /**
   * Returns the process that opened a connection, or empty if none of the candidates holds it.
   *
   * @param accepted the server's end of an IPv4 connection
   * @param pids the candidates, which must belong to the current user
   */
  public static Optional<Long> findClientPid(Socket accepted, Set<Long> pids) {
    return findClientInode(accepted)
        .map(inode -> "socket:[" + inode + "]")
        .flatMap(file -> pids.stream().filter(pid -> hasOpenFile(pid, file)).findFirst());
  }

  /** Returns empty if the client has closed its socket. */
  private static Optional<Long> findClientInode(Socket accepted) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(REQUEST_BYTES);
      MemorySegment reply = arena.allocate(MAX_REPLY_BYTES, Long.BYTES);
      writeRequest(request.asByteBuffer(), accepted);
      int netlink = (int) SOCKET.invokeExact(AF_NETLINK, SOCK_DGRAM_CLOEXEC, NETLINK_SOCK_DIAG);
      boolean hasReply =
          (int) WRITE.invokeExact(netlink, request, request.byteSize()) == REQUEST_BYTES
              && (int) READ.invokeExact(netlink, reply, reply.byteSize()) > 0;
      int unused = (int) CLOSE.invokeExact(netlink);
      if (!hasReply) {
        throw new IOException("the kernel does not answer");
      }
      ByteBuffer fields = reply.asByteBuffer().order(ByteOrder.nativeOrder());
      return fields.getShort(REPLY_TYPE_OFFSET) == SOCK_DIAG_BY_FAMILY
          ? Optional.of(Integer.toUnsignedLong(fields.getInt(REPLY_INODE_OFFSET)))
          : Optional.empty();
    } catch (Throwable e) {
      throw new IllegalStateException("sock_diag(7) cannot be called", e);
    }
  }

  /** Describes the client's end of the connection. This also finds an IPv4-mapped socket. */
  private static void writeRequest(ByteBuffer request, Socket accepted) {
    byte[] addressPadding = new byte[12];
    int anyState = -1;
    long anyCookie = -1;
    request.order(ByteOrder.nativeOrder());
    request.putInt(REQUEST_BYTES).putShort(SOCK_DIAG_BY_FAMILY).putShort(NLM_F_REQUEST).putLong(0);
    request.put((byte) AF_INET).put((byte) IPPROTO_TCP).putShort((short) 0).putInt(anyState);
    request.order(ByteOrder.BIG_ENDIAN);
    request.putShort((short) accepted.getPort()).putShort((short) accepted.getLocalPort());
    request.put(accepted.getInetAddress().getAddress()).put(addressPadding);
    request.put(accepted.getLocalAddress().getAddress()).put(addressPadding);
    request.putInt(0).putLong(anyCookie);
  }

  /** Returns whether one of the process's file descriptors has this link target. */
  private static boolean hasOpenFile(long pid, String file) {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return descriptors.map(SocketOwners::readTarget).anyMatch(Optional.of(file)::equals);
    } catch (IOException | UncheckedIOException processExited) {
      return false;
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
