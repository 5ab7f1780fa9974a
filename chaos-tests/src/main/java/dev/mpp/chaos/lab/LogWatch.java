package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Repeated;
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

/** The lines that are written to some logs from now on, read once a millisecond. */
final class LogWatch implements AutoCloseable {
  private final Map<Site, RandomAccessFile> files = new LinkedHashMap<>();
  private final List<Line> lines = new CopyOnWriteArrayList<>();
  private final Repeated loop;

  /**
   * @param at when it was read (monotonic)
   */
  record Line(Site site, long at, String text) {}

  LogWatch(List<Site> sites, Function<Site, Path> logs) {
    sites.forEach(site -> files.put(site, Io.get(() -> atItsEnd(logs.apply(site)))));
    Runnable all = () -> files.forEach((site, file) -> Io.quietly(() -> more(site, file)));
    loop = new Repeated("logs", Duration.ofMillis(1), all);
  }

  private static RandomAccessFile atItsEnd(Path log) throws IOException {
    RandomAccessFile file = new RandomAccessFile(log.toFile(), "r");
    file.seek(file.length());
    return file;
  }

  /** Complete lines only; the rest is read again. */
  private void more(Site site, RandomAccessFile file) throws IOException {
    long now = System.nanoTime();
    long from = file.getFilePointer();
    byte[] bytes = new byte[(int) (file.length() - from)];
    file.readFully(bytes);
    int end = new String(bytes, StandardCharsets.ISO_8859_1).lastIndexOf('\n') + 1;
    file.seek(from + end);
    String text = new String(bytes, 0, end, StandardCharsets.UTF_8);
    text.lines().forEach(line -> lines.add(new Line(site, now, line)));
  }

  List<Line> since(long instant) {
    return lines.stream().filter(line -> line.at() - instant >= 0).toList();
  }

  Optional<Line> first(long since, Predicate<Line> wanted) {
    return since(since).stream().filter(wanted).findFirst();
  }

  /** Empty: not in time. */
  Optional<Line> await(Duration limit, long since, Predicate<Line> wanted) {
    return Deadline.first(limit, Duration.ofMillis(1), () -> first(since, wanted));
  }

  @Override
  public void close() {
    loop.close();
    files.values().forEach(file -> Io.quietly(file::close));
  }
}
