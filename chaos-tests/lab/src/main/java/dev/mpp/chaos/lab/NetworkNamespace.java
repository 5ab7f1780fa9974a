package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.PosixSignal;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A named network namespace (ip-netns(8)). Entering it with setns(2) affects only the calling
 * thread and the threads that it later starts.
 */
public record NetworkNamespace(String name) implements NetworkContext {
  private static final int READ_ONLY = 0;
  private static final int CLONE_NEWNET = 0x40000000;
  private static final ValueLayout INT = ValueLayout.JAVA_INT;
  private static final MethodHandle OPEN =
      PosixSignal.libcFunction("open", ValueLayout.ADDRESS, INT);
  private static final MethodHandle SETNS = PosixSignal.libcFunction("setns", INT, INT);
  private static final MethodHandle CLOSE = PosixSignal.libcFunction("close", INT);

  @Override
  public List<String> wrapCommand(List<String> command) {
    return Stream.concat(Stream.of("ip", "netns", "exec", name), command.stream()).toList();
  }

  @Override
  public <T> T runInside(Supplier<T> action) {
    Supplier<T> enterAndRun =
        () -> {
          enter();
          return action.get();
        };
    try {
      return CompletableFuture.supplyAsync(enterAndRun, UncheckedIo.THREADS).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException known ? known : e;
    }
  }

  /** The calling platform thread, and every thread it starts from now on, is in this namespace. */
  void enter() {
    boolean entered;
    try (Arena arena = Arena.ofConfined()) {
      int file = (int) OPEN.invokeExact(arena.allocateFrom("/run/netns/" + name), READ_ONLY);
      entered = file >= 0 && (int) SETNS.invokeExact(file, CLONE_NEWNET) == 0;
      entered &= file >= 0 && (int) CLOSE.invokeExact(file) == 0;
    } catch (Throwable e) {
      throw new IllegalStateException("setns(2) cannot be called", e);
    }
    if (!entered) {
      throw new LabException(
          "cannot enter the network namespace " + name,
          "run as root, outside an unprivileged container");
    }
  }

  /** Runs ip(8) commands in this namespace as one batch. */
  void ip(String... lines) {
    SystemCommands.run(List.of("ip", "-n", name, "-batch", "-"), String.join("\n", lines) + "\n");
  }

  /** Sets each of the given {@code /proc/sys/net/ipv4} settings to the value. */
  void setSysctls(String value, String... settings) {
    for (String setting : settings) {
      runInside(
          () ->
              UncheckedIo.get(
                  () -> Files.writeString(Path.of("/proc/sys/net/ipv4", setting), value)));
    }
  }
}
