package dev.mpp.chaos.process;

import dev.mpp.chaos.process.LabNode.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A running {@code mpp router} process on the loopback address of its network. Thread-safe.
 *
 * @param log the process's standard output and error
 */
public record LabRouter(ChildProcess process, int writePort, Path log) implements AutoCloseable {
  public static final String ADDRESS = "127.0.0.1";

  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  /**
   * Starts a router and waits until it listens.
   *
   * @param folder the router's files are in its subdirectory {@code router-PORT}
   * @param arguments of {@code mpp router}, except for {@code --port}
   */
  public static LabRouter start(
      LabDirectory folder,
      NetworkContext network,
      Program program,
      int writePort,
      List<String> arguments) {
    String name = "router-" + writePort;
    Path home = UncheckedIo.get(() -> Files.createDirectories(folder.resolve(name)));
    Path log = home.resolve("router.log");
    List<String> command = new ArrayList<>(program.command());
    command.addAll(List.of("router", "--port", Integer.toString(writePort)));
    command.addAll(arguments);
    ChildProcess process =
        folder
            .processLauncher()
            .start(name, network.wrapCommand(command), program.environment(), home, log);
    if (!network.runInside(
        () ->
            process.awaitWhileAlive(
                START_LIMIT, () -> LocalPorts.acceptsTcp(ADDRESS, writePort)))) {
      process.kill();
      throw new LabException(
          "the router did not start; the end of " + log + ":", LabDirectory.tail(log, 12));
    }
    return new LabRouter(process, writePort, log);
  }

  @Override
  public void close() {
    process.kill();
  }
}
