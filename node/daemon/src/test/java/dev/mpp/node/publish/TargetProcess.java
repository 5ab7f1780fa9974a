package dev.mpp.node.publish;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A server program that runs in a test's directory. */
final class TargetProcess implements AutoCloseable {
  private final Process process;

  /**
   * Starts the program and waits until the port accepts connections. Arguments are separated by
   * white space.
   */
  TargetProcess(Path directory, int port, Path program, String arguments) throws IOException {
    Path log = directory.resolve(program.getFileName() + ".log");
    process =
        command(directory, program, arguments)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      await()
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(
              () -> {
                if (process.isAlive()) {
                  new Socket("127.0.0.1", port).close();
                }
                return true;
              });
      assertTrue(process.isAlive(), Files.readString(log));
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Runs a client program, which must succeed, and returns its output. */
  static String run(Path directory, Path program, String arguments) throws Exception {
    return TestProcesses.runForOutput(0, command(directory, program, arguments)).strip();
  }

  private static ProcessBuilder command(Path directory, Path program, String arguments) {
    var builder = new ProcessBuilder(program.toString()).directory(directory.toFile());
    builder.command().addAll(List.of(arguments.strip().split("\\s+")));
    return builder;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
