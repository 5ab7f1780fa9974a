package dev.mpp.chaos.applications;

import dev.mpp.chaos.check.ApplicationOutcome;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.UncheckedIo;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/**
 * A real program that writes through one route. It keeps running from one fault to the next, as it
 * would in production. Used by the runner thread only.
 */
abstract class Application implements AutoCloseable {
  final ApplicationHost host;
  final Route route;
  final String client;
  private Optional<ChildProcess> process = Optional.empty();
  private long logPosition;

  Application(ApplicationHost host, Route route, String client) {
    this.host = host;
    this.route = route;
    this.client = client;
  }

  /** Starts the program with {@link #name} as its name. */
  abstract ChildProcess launch();

  /** Returns whether everything that the program does has succeeded again since the Unix time. */
  abstract boolean hasWrittenSince(long unixMillis, DatabaseServer active);

  /**
   * Compares what the program did since the last call with the ACTIVE server's rows.
   *
   * @param faultMillis the Unix time from which pauses count
   * @param endMillis the Unix time until which pauses count
   */
  abstract ApplicationOutcome evaluate(long faultMillis, long endMillis, DatabaseServer active);

  /** Returns whether the program is a driver or pool, whose pause must follow the server's. */
  abstract boolean isPool();

  final String name() {
    return route.label() + "." + client;
  }

  /** Starts the program unless it has been started since the last {@link #close}. */
  final void startIfStopped() {
    if (process.isEmpty()) {
      process = Optional.of(launch());
    }
  }

  final boolean isRunning() {
    return process.filter(ChildProcess::isAlive).isPresent();
  }

  final String lastLogLine() {
    return LabDirectory.tail(host.log(name()), 1);
  }

  /** Returns the complete lines that the program has logged since the last call. */
  final List<String> readNewLogLines() {
    byte[] bytes =
        UncheckedIo.get(
            () -> {
              try (InputStream log = Files.newInputStream(host.log(name()))) {
                log.skipNBytes(logPosition);
                return log.readAllBytes();
              }
            });
    String text = new String(bytes, StandardCharsets.ISO_8859_1);
    int end = text.lastIndexOf('\n') + 1;
    logPosition += end;
    return text.substring(0, end).lines().toList();
  }

  /** Runs a query as root and returns its rows. Throws if the query fails. */
  static List<String[]> query(DatabaseServer server, String sql) {
    return server.run(sql).lines().skip(1).map(line -> line.split("\t")).toList();
  }

  @Override
  public void close() {
    process.ifPresent(ChildProcess::kill);
    process = Optional.empty();
  }
}
