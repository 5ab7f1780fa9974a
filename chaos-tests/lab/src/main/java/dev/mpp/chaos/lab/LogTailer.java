package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Collects the lines appended to several logs, polling every millisecond on its own thread. Lines
 * may be read from any thread.
 */
final class LogTailer implements AutoCloseable {
  private final Map<LabSite, RandomAccessFile> files = new LinkedHashMap<>();
  private final List<Line> lines = new CopyOnWriteArrayList<>();
  private final RepeatingTask loop;

  /** A log line and the monotonic time at which it was read. */
  record Line(LabSite site, long readAtNanos, String text) {}

  LogTailer(List<LabSite> sites, Function<LabSite, Path> logs) {
    sites.forEach(site -> files.put(site, UncheckedIo.get(() -> openAtEnd(logs.apply(site)))));
    Runnable readAll =
        () -> files.forEach((site, file) -> UncheckedIo.tryRun(() -> readNewLines(site, file)));
    loop = new RepeatingTask("logs", Duration.ofMillis(1), readAll);
  }

  private static RandomAccessFile openAtEnd(Path log) throws IOException {
    RandomAccessFile file = new RandomAccessFile(log.toFile(), "r");
    file.seek(file.length());
    return file;
  }

  /** Consumes complete lines, leaving a partial line for the next call. */
  private void readNewLines(LabSite site, RandomAccessFile file) throws IOException {
    long nowNanos = System.nanoTime();
    long from = file.getFilePointer();
    byte[] bytes = new byte[(int) (file.length() - from)];
    file.readFully(bytes);
    int end = new String(bytes, StandardCharsets.ISO_8859_1).lastIndexOf('\n') + 1;
    file.seek(from + end);
    String text = new String(bytes, 0, end, StandardCharsets.UTF_8);
    text.lines().forEach(line -> lines.add(new Line(site, nowNanos, line)));
  }

  List<Line> linesSince(long instantNanos) {
    return lines.stream().filter(line -> line.readAtNanos() - instantNanos >= 0).toList();
  }

  Optional<Line> findFirst(long sinceNanos, Predicate<Line> condition) {
    return linesSince(sinceNanos).stream().filter(condition).findFirst();
  }

  /** Waits for a matching line. Returns empty on timeout. */
  Optional<Line> await(Duration limit, long sinceNanos, Predicate<Line> condition) {
    return Waits.awaitValue(limit, Duration.ofMillis(1), () -> findFirst(sinceNanos, condition));
  }

  @Override
  public void close() {
    loop.close();
    files.values().forEach(file -> UncheckedIo.tryRun(file::close));
  }
}
