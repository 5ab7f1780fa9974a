package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Signals;
import dev.mpp.chaos.process.Tool;
import dev.mpp.chaos.process.Trouble;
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
 * A named network namespace (ip-netns(8)). A thread enters it with setns(2), which moves that
 * thread and those it starts later, and nobody else.
 */
public record Namespace(String name) implements Entrance {
  private static final int READ_ONLY = 0;
  private static final int CLONE_NEWNET = 0x40000000;
  private static final ValueLayout INT = ValueLayout.JAVA_INT;
  private static final MethodHandle OPEN = Signals.call("open", ValueLayout.ADDRESS, INT);
  private static final MethodHandle SETNS = Signals.call("setns", INT, INT);
  private static final MethodHandle CLOSE = Signals.call("close", INT);

  @Override
  public List<String> before(List<String> command) {
    return Stream.concat(Stream.of("ip", "netns", "exec", name), command.stream()).toList();
  }

  @Override
  public <T> T inside(Supplier<T> action) {
    Supplier<T> there =
        () -> {
          enter();
          return action.get();
        };
    try {
      return CompletableFuture.supplyAsync(there, Io.THREADS).join();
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
      throw new Trouble(
          "cannot enter the network namespace " + name, "is this process root, and not confined?");
    }
  }

  /** ip(8) in it: one process for any number of commands. */
  void ip(String... lines) {
    Tool.run(List.of("ip", "-n", name, "-batch", "-"), String.join("\n", lines) + "\n");
  }

  /** Gives settings below {@code /proc/sys/net/ipv4} a value. */
  void set(String value, String... settings) {
    for (String setting : settings) {
      inside(() -> Io.get(() -> Files.writeString(Path.of("/proc/sys/net/ipv4", setting), value)));
    }
  }
}
