package dev.mpp.node.admin.copy;

import com.google.common.io.Closer;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.sql.ServerErrorText;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the external programs of a copy, and holds their password files in an owner-only directory.
 * Neither the programs nor the files outlive this process, even after SIGKILL. Only {@link
 * #lastOutput} is thread-safe.
 */
final class CopyPrograms implements AutoCloseable {
  /** Each input line lists the running process groups. The input ends when this process exits. */
  private static final String CLEANER_SCRIPT =
      """
      while read -r line; do groups=$line; done
      for group in $groups; do kill -s TERM -- "-$group"; done
      rm -rf -- "$0"
      """;

  private static final Pattern CLIENT_ERROR = Pattern.compile("ERROR (\\d{1,9}) \\((\\w{5})\\)");

  private static final int OUTPUT_TAIL_BYTES = 8192;
  private static final int MAX_LINE_LENGTH = 300;
  private static final int ERROR_LINES = 4;
  private static final long POLL_MILLIS = 100;

  private final Path directory;
  private final Process cleaner;
  private final Duration timeout;
  private final long startNanos = System.nanoTime();

  /**
   * @param timeout the time limit for all programs together
   */
  CopyPrograms(Duration timeout) throws IOException {
    this.timeout = timeout;
    directory =
        Files.createTempDirectory(
            "mpp-copy",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    cleaner =
        new ProcessBuilder("setsid", "/bin/sh", "-c", CLEANER_SCRIPT, directory.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
  }

  /** Returns whether the name is the path of an executable file, or a program on the PATH. */
  static boolean isInstalled(String program) {
    String path = program.contains("/") ? "." : System.getenv().getOrDefault("PATH", "");
    return Stream.of(path.split(File.pathSeparator, -1))
        .anyMatch(dir -> Files.isExecutable(Path.of(dir).resolve(program)));
  }

  Path writeFile(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  /**
   * Runs a pipeline, each program in its own process group. After a failure, {@link #close} stops
   * the remaining programs.
   *
   * @param name the pipeline's name in error messages
   * @throws IOException if a program fails, the time is up or the monitor cancels the copy
   */
  void run(String name, Monitor monitor, ProcessBuilder... pipeline) throws IOException {
    prepare(pipeline);
    List<Process> running = ProcessBuilder.startPipeline(List.of(pipeline));
    registerWithCleaner(running);
    running.getFirst().getOutputStream().close();
    for (Process process : running.reversed()) {
      awaitSuccess(name, monitor, process);
    }
    registerWithCleaner(List.of());
  }

  /** Can end the programs early. */
  interface Monitor {
    void requireNotCancelled() throws IOException;
  }

  /** Converts the output of one program to the inputs of others. */
  interface Filter {
    void convert(InputStream in, List<OutputStream> outputs) throws IOException;
  }

  /**
   * Like {@link #run}, with a filter between the source and the sinks, which gets its own thread.
   */
  void runFiltered(
      String name,
      DonorMonitor monitor,
      ProcessBuilder source,
      Filter filter,
      List<ProcessBuilder> sinks)
      throws IOException {
    List<Process> writers = new ArrayList<>();
    for (ProcessBuilder sink : sinks) {
      prepare(sink);
    }
    prepare(source);
    for (ProcessBuilder sink : sinks) {
      writers.add(sink.start());
      registerWithCleaner(writers);
    }
    Process reader = source.redirectOutput(ProcessBuilder.Redirect.PIPE).start();
    registerWithCleaner(Stream.concat(writers.stream(), Stream.of(reader)).toList());
    var conversion = new CompletableFuture<Optional<Exception>>();
    Thread.ofPlatform()
        .daemon()
        .name("copy-filter")
        .start(
            () -> {
              try (Closer streams = Closer.create()) {
                filter.convert(
                    streams.register(reader.getInputStream()),
                    writers.stream().map(w -> streams.register(w.getOutputStream())).toList());
                conversion.complete(Optional.empty());
              } catch (IOException | RuntimeException e) {
                conversion.complete(Optional.of(e));
              }
            });
    // A failure breaks the pipes of the earlier stages, so the last failed stage has the cause.
    for (Process writer : writers) {
      awaitSuccess(name, monitor, writer);
    }
    Exception failure = conversion.join().orElse(null);
    if (failure != null) {
      throw new IOException(failure.getMessage(), failure);
    }
    awaitSuccess(name, monitor, reader);
    registerWithCleaner(List.of());
  }

  /** Gives each program its own process group, and sends all messages to the output file. */
  private void prepare(ProcessBuilder... pipeline) throws IOException {
    var output = ProcessBuilder.Redirect.appendTo(writeFile("output", "").toFile());
    for (ProcessBuilder program : pipeline) {
      program.redirectError(output).command().addFirst("setsid");
    }
    ProcessBuilder last = pipeline[pipeline.length - 1];
    if (last.redirectOutput().equals(ProcessBuilder.Redirect.PIPE)) {
      last.redirectOutput(output);
    }
  }

  private void awaitSuccess(String name, Monitor monitor, Process process) throws IOException {
    try {
      do {
        monitor.requireNotCancelled();
        if (System.nanoTime() - startNanos > timeout.toNanos()) {
          throw new IOException(
              "%s did not finish within %d min (--clone-limit)"
                  .formatted(name, timeout.toMinutes()));
        }
      } while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    if (process.exitValue() != 0) {
      monitor.requireNotCancelled();
      throw new IOException(
          "%s exited with status %d: %s"
              .formatted(name, process.exitValue(), lastOutput(ERROR_LINES)));
    }
  }

  private void registerWithCleaner(List<Process> running) throws IOException {
    String groups =
        running.stream()
            .map(process -> Long.toString(process.pid()))
            .collect(Collectors.joining(" "));
    cleaner.outputWriter().append(groups).append('\n').flush();
  }

  /** Returns the last lines that the programs printed, joined into one; empty if there are none. */
  String lastOutput(int lineCount) {
    try (var file = new RandomAccessFile(directory.resolve("output").toFile(), "r")) {
      long length = file.length();
      byte[] tail = new byte[(int) Math.min(length, OUTPUT_TAIL_BYTES)];
      file.seek(length - tail.length);
      file.readFully(tail);
      List<String> lines =
          withoutRowData(new String(tail, StandardCharsets.UTF_8).lines().toList()).stream()
              .filter(line -> !line.isBlank())
              .map(line -> PlainText.sanitizeLine(line.strip(), MAX_LINE_LENGTH))
              .toList();
      return String.join(" | ", lines.subList(Math.max(0, lines.size() - lineCount), lines.size()));
    } catch (IOException e) {
      return ""; // No program has started yet, or the copy has ended.
    }
  }

  /**
   * Keeps only the errors if the mariadb client has failed, because the client also prints the
   * failed statement with its rows.
   */
  private static List<String> withoutRowData(List<String> lines) {
    List<String> errors = new ArrayList<>();
    for (String line : lines) {
      Matcher error = CLIENT_ERROR.matcher(line);
      if (error.lookingAt()) {
        int code = Integer.parseInt(error.group(1));
        boolean quotesValue = ServerErrorText.quotesValue(code, error.group(2));
        errors.add(quotesValue ? ServerErrorText.describe(code) : line);
      }
    }
    return errors.isEmpty() ? lines : errors;
  }

  @Override
  public void close() throws IOException {
    cleaner.getOutputStream().close();
    cleaner.onExit().join();
  }
}
