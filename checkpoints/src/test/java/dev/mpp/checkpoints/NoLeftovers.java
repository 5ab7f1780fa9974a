package dev.mpp.checkpoints;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Fails a test that leaves a socket or a thread of a probe behind, virtual ones included. */
final class NoLeftovers implements BeforeEachCallback, AfterEachCallback {
  private static final Duration SETTLES_WITHIN = Duration.ofSeconds(3);

  private long before;

  @Override
  public void beforeEach(ExtensionContext context) throws Exception {
    closeUnderAnAccept();
    before = sockets();
  }

  @Override
  public void afterEach(ExtensionContext context) throws Exception {
    Awaitility.await("probe sockets are closed")
        .atMost(SETTLES_WITHIN)
        .until(NoLeftovers::sockets, open -> open <= before);
    Awaitility.await("probe threads exit")
        .atMost(SETTLES_WITHIN)
        .until(() -> threads(), List::isEmpty);
  }

  /** The first socket ever closed under a blocked thread costs this JVM one marker socket. */
  private static void closeUnderAnAccept() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      Thread blocked =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      listener.accept().close();
                    } catch (IOException closed) {
                      return;
                    }
                  });
      Awaitility.await("accept() blocks").until(() -> blocked.getState() == Thread.State.WAITING);
      listener.close();
      blocked.join();
    }
  }

  private static long sockets() throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.filter(NoLeftovers::socket).count();
    }
  }

  private static boolean socket(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString().startsWith("socket:");
    } catch (IOException closed) {
      return false;
    }
  }

  /**
   * Java shows virtual threads with their stacks only, and 25.0.3 now and then ends with a
   * segmentation fault when one of them is running just then. This asks for no stack.
   */
  private static List<String> threads() throws ReflectiveOperationException {
    return threads(Class.forName("jdk.internal.vm.ThreadContainers").getMethod("root").invoke(null))
        .filter(name -> name.matches("(probe|checkpoint-grpc|resolve-).*"))
        .toList();
  }

  private static Stream<String> threads(Object container) throws ReflectiveOperationException {
    Class<?> type = Class.forName("jdk.internal.vm.ThreadContainer");
    Stream<String> names =
        ((Stream<?>) type.getMethod("threads").invoke(container)).map(t -> ((Thread) t).getName());
    for (Object child : ((Stream<?>) type.getMethod("children").invoke(container)).toList()) {
      names = Stream.concat(names, threads(child));
    }
    return names;
  }
}
