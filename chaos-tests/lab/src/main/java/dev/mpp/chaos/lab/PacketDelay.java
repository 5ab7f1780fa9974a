package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.PosixSignal;
import dev.mpp.chaos.process.UncheckedIo;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * A TUN device that returns every packet routed to it after a fixed delay. It replaces netem, which
 * many container and CI kernels lack. Uses one thread to read and one to write.
 */
final class PacketDelay implements AutoCloseable {
  static final String DEVICE = "delay";

  private static final int O_RDWR_CLOEXEC = 0x80002;
  private static final long TUNSETIFF = 0x400454CAL;
  private static final short IFF_TUN_NO_PI = 0x1001;
  private static final int IFREQ_BYTES = 40;
  private static final int IFREQ_FLAGS_OFFSET = 16;
  private static final int MAX_PACKET_BYTES = 65_535;

  /** A real link does not slow down when the machine is busy. */
  private static final int NICE = -15;

  private static final ValueLayout INT = ValueLayout.JAVA_INT;
  private static final ValueLayout LONG = ValueLayout.JAVA_LONG;
  private static final ValueLayout POINTER = ValueLayout.ADDRESS;
  private static final MethodHandle OPEN = PosixSignal.libcFunction("open", POINTER, INT);
  private static final MethodHandle IOCTL = PosixSignal.libcFunction("ioctl", INT, LONG, POINTER);
  private static final MethodHandle READ = PosixSignal.libcFunction("read", INT, POINTER, LONG);
  private static final MethodHandle WRITE = PosixSignal.libcFunction("write", INT, POINTER, LONG);
  private static final MethodHandle CLOSE = PosixSignal.libcFunction("close", INT);
  private static final MethodHandle SET_PRIORITY =
      PosixSignal.libcFunction("setpriority", INT, INT, INT);

  private final NetworkNamespace router;
  private final Duration delay;
  private final int descriptor;
  private final Thread reader;

  /** Creates the device in the router's namespace. The caller adds the routes. */
  PacketDelay(NetworkNamespace router, Duration delay) {
    this.router = router;
    this.delay = delay;
    descriptor = router.runInside(PacketDelay::createDevice);
    router.ip("link set " + DEVICE + " txqueuelen 10000 up");
    reader = Thread.ofPlatform().daemon().name("packet-delay").start(this::forwardPackets);
  }

  /** Creates the TUN device and returns its file descriptor. */
  private static int createDevice() {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = call(OPEN, arena.allocateFrom("/dev/net/tun"), O_RDWR_CLOEXEC);
      MemorySegment request = arena.allocate(IFREQ_BYTES, Long.BYTES);
      request.setString(0, DEVICE);
      request.set(ValueLayout.JAVA_SHORT, IFREQ_FLAGS_OFFSET, IFF_TUN_NO_PI);
      if (descriptor < 0 || call(IOCTL, descriptor, TUNSETIFF, request) < 0) {
        call(CLOSE, descriptor);
        throw new LabException(
            "cannot create a TUN device for the latency between sites",
            "provide /dev/net/tun, or run with --rtt 0");
      }
      return descriptor;
    }
  }

  /** Runs until the device is deleted, which makes the read fail. */
  private void forwardPackets() {
    call(SET_PRIORITY, 0, 0, NICE); // applies to this thread, and the writer inherits it
    try (Arena arena = Arena.ofShared();
        var writer =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory())) {
      MemorySegment input = arena.allocate(MAX_PACKET_BYTES);
      MemorySegment output = arena.allocate(MAX_PACKET_BYTES);
      int length;
      while ((length = call(READ, descriptor, input, input.byteSize())) > 0) {
        MemorySegment packet =
            MemorySegment.ofArray(input.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE));
        var _ =
            writer.schedule(
                () -> call(WRITE, descriptor, output.copyFrom(packet), packet.byteSize()),
                delay.toNanos(),
                TimeUnit.NANOSECONDS);
      }
    } finally {
      call(CLOSE, descriptor);
    }
  }

  /** Invokes a C library function and returns its raw result. */
  private static int call(MethodHandle function, Object... arguments) {
    try {
      return (int) function.invokeWithArguments(arguments);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call the C library", e);
    }
  }

  @Override
  public void close() {
    router.ip("link delete " + DEVICE);
    UncheckedIo.tryRun(() -> reader.join(Duration.ofSeconds(5)));
  }
}
