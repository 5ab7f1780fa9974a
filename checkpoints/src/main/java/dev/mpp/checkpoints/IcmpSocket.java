package dev.mpp.checkpoints;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.Closeable;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A connected ICMP socket (icmp(7)): the unprivileged datagram kind where {@code
 * net.ipv4.ping_group_range} admits this process's group, otherwise the raw kind, which wants
 * CAP_NET_RAW. Nothing blocks. Any thread may close it under another one.
 */
final class IcmpSocket implements Closeable {
  private static final String RANGE = "/proc/sys/net/ipv4/ping_group_range";
  private static final int EAGAIN = 11;
  private static final int ECONNREFUSED = 111;
  private static final int LARGEST = 2_048;

  /** errno(3), those an ICMP socket meets. */
  private static final Map<Integer, String> NAMES =
      Map.of(
          1, "not permitted",
          13, "permission denied",
          24, "too many open files",
          97, "this host does not do this kind of address",
          101, "network unreachable",
          110, "timed out",
          111, "refused by the target or a router",
          113, "no route to host");

  // The numbers of Linux.
  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_RAW = 3;

  /** SOCK_NONBLOCK and SOCK_CLOEXEC. */
  private static final int SOCK_FLAGS = 0x800 | 0x80000;

  private static final int IPPROTO_ICMP = 1;
  private static final int IPPROTO_ICMPV6 = 58;

  private static final int MSG_DONTWAIT = 0x40;

  private final boolean raw;
  private final int fd;
  private final MemorySegment buffer = Arena.ofAuto().allocate(LARGEST);
  private boolean closed;

  private IcmpSocket(boolean raw, int fd) {
    this.raw = raw;
    this.fd = fd;
  }

  /**
   * A socket that talks to one address.
   *
   * @throws IOException if this process may not, with what has to be changed; or if there is no way
   *     to the address
   */
  static IcmpSocket open(InetAddress target) throws IOException {
    IcmpSocket socket = open(target instanceof Inet6Address);
    MemorySegment address = address(target);
    int result = (int) Libc.call(Libc.CONNECT, socket.fd, address, (int) address.byteSize());
    if (result < 0) {
      socket.close();
      throw failure("connect", -result);
    }
    return socket;
  }

  private static IcmpSocket open(boolean v6) throws IOException {
    if (!System.getProperty("os.name", "").equals("Linux")) {
      throw new IOException("icmp probes need Linux");
    }
    int family = v6 ? AF_INET6 : AF_INET;
    int protocol = v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP;
    int datagram = (int) Libc.call(Libc.SOCKET, family, SOCK_DGRAM | SOCK_FLAGS, protocol);
    if (datagram >= 0) {
      return new IcmpSocket(false, datagram);
    }
    int raw = (int) Libc.call(Libc.SOCKET, family, SOCK_RAW | SOCK_FLAGS, protocol);
    if (raw >= 0) {
      return new IcmpSocket(true, raw);
    }
    if (raw != -1 && raw != -13) {
      throw failure("socket", -raw);
    }
    throw new IOException(
        "this process may not send ICMP echo: admit its group in sysctl net.ipv4.ping_group_range"
            + range()
            + ", or give it CAP_NET_RAW");
  }

  /** Why this process cannot probe with icmp on this host; empty if it can. */
  static Optional<String> refusal(boolean v6) {
    try (IcmpSocket socket = open(v6)) {
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Whether messages pass as they are: with their own identifier, and on IPv4 with an IP header
   * before them. The datagram kind has the kernel set the identifier and take the header off.
   */
  boolean raw() {
    return raw;
  }

  synchronized void send(byte[] message) throws IOException {
    check();
    MemorySegment.copy(message, 0, buffer, ValueLayout.JAVA_BYTE, 0, message.length);
    long sent = Libc.call(Libc.SEND, fd, buffer, (long) message.length, MSG_DONTWAIT);
    if (sent < 0 && sent != -EAGAIN) {
      throw failure("send", (int) -sent);
    }
  }

  /** A message that has arrived; empty if none has. */
  synchronized byte[] receive() throws IOException {
    check();
    long count = Libc.call(Libc.RECV, fd, buffer, buffer.byteSize(), MSG_DONTWAIT);
    if (count == -EAGAIN) {
      return new byte[0];
    }
    if (count < 0) {
      throw failure(count == -ECONNREFUSED ? "echo" : "receive", (int) -count);
    }
    return buffer.asSlice(0, count).toArray(ValueLayout.JAVA_BYTE);
  }

  private void check() throws IOException {
    if (closed) {
      throw new IOException("closed by the watchdog");
    }
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      Libc.call(Libc.CLOSE, fd);
    }
  }

  /** sockaddr_in (ip(7)) or sockaddr_in6 (ipv6(7)). */
  private static MemorySegment address(InetAddress target) {
    byte[] address = target.getAddress();
    boolean v6 = target instanceof Inet6Address;
    MemorySegment out = Arena.ofAuto().allocate(v6 ? 28 : 16, 4);
    out.set(ValueLayout.JAVA_SHORT, 0, (short) (v6 ? AF_INET6 : AF_INET));
    MemorySegment.copy(address, 0, out, ValueLayout.JAVA_BYTE, v6 ? 8 : 4, address.length);
    return out;
  }

  private static IOException failure(String call, int errno) {
    return new IOException(call + ": " + NAMES.getOrDefault(errno, "error " + errno));
  }

  /** In one read: the kernel gives the rest of such a file to nobody. */
  private static String range() {
    byte[] text = new byte[64];
    try (InputStream in = new FileInputStream(RANGE)) {
      int length = Math.max(0, in.read(text));
      String range = new String(text, 0, length, StandardCharsets.US_ASCII);
      return " (now \"" + range.strip().replaceAll("\\s+", " ") + "\")";
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * The five calls of the C library, linked when the first is made. None is ever asked to block.
   */
  private static final class Libc {
    static final MethodHandle SOCKET = link("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
    static final MethodHandle CONNECT = link("connect", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
    static final MethodHandle SEND =
        link("send", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
    static final MethodHandle RECV =
        link("recv", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
    static final MethodHandle CLOSE = link("close", JAVA_INT, JAVA_INT);
    static final MemoryLayout STATE = Linker.Option.captureStateLayout();
    static final long ERRNO = STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

    static MethodHandle link(String name, MemoryLayout result, MemoryLayout... arguments) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(
          linker.defaultLookup().findOrThrow(name),
          FunctionDescriptor.of(result, arguments),
          Linker.Option.captureCallState("errno"));
    }

    /** What the call returns, or minus the error number. */
    static long call(MethodHandle function, Object... arguments) {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment state = arena.allocate(STATE);
        Object[] all = Stream.concat(Stream.of(state), Stream.of(arguments)).toArray();
        long result = ((Number) function.invokeWithArguments(all)).longValue();
        return result < 0 ? -state.get(JAVA_INT, ERRNO) : result;
      } catch (Throwable e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
