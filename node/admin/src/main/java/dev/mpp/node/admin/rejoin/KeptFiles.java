package dev.mpp.node.admin.rejoin;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.binlog.BinlogArchive;
import dev.mpp.node.admin.revert.ErrantTransactionExport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files that rejoins have left in a node's data directory, and that only an operator deletes:
 * exports, which may be the only copy of their transactions, and archives without a retention.
 * Methods block.
 */
public record KeptFiles(Path dataDir) {
  private static final CheckId SAVED_FILES = new CheckId("SAVED_FILES");
  private static final int MAX_LISTED = 10;

  private record Entry(String contents, Path path, Instant written, long bytes) {}

  /** Returns the directory for the exports of automatic rejoin, which may not exist yet. */
  public Path exportDirectory() {
    return dataDir.resolve("errant");
  }

  /** Returns notes on the oldest files, with their age and size, and a total for the others. */
  public List<Finding> describe(SiteId site, Instant now) {
    List<Entry> entries;
    try {
      entries = list();
    } catch (IOException e) {
      return List.of(
          Finding.passed(SAVED_FILES, "%s cannot list its saved files: %s".formatted(site, e)));
    }
    List<Finding> notes = new ArrayList<>();
    for (Entry entry : entries.stream().limit(MAX_LISTED).toList()) {
      notes.add(
          note(
              "%s keeps %s in %s (%s old, %s)"
                  .formatted(
                      site,
                      entry.contents(),
                      entry.path(),
                      formatAge(Duration.between(entry.written(), now)),
                      formatSize(entry.bytes()))));
    }
    if (entries.size() > MAX_LISTED) {
      long bytes = entries.stream().skip(MAX_LISTED).mapToLong(Entry::bytes).sum();
      notes.add(
          note(
              "%s keeps %d newer exports or archives (%s)"
                  .formatted(site, entries.size() - MAX_LISTED, formatSize(bytes))));
    }
    return notes;
  }

  private List<Entry> list() throws IOException {
    List<Entry> entries = new ArrayList<>();
    List<Path> exported = BinlogArchive.list(exportDirectory());
    for (Path file : exported) {
      Path events = ErrantTransactionExport.binlogFileFor(file);
      if (file.toString().endsWith(".sql")) {
        entries.add(
            measure(
                "errant transactions",
                file,
                Stream.of(file, events).filter(Files::exists).toList()));
      } else if (file.toString().endsWith(".sql.binlog")
          && exported.stream()
              .map(ErrantTransactionExport::binlogFileFor)
              .noneMatch(file::equals)) {
        entries.add(measure("errant transactions", file, List.of(file)));
      }
    }
    for (Path archive : BinlogArchive.inDataDirectory(dataDir).listWithoutRetention()) {
      entries.add(measure("binary logs", archive, BinlogArchive.list(archive)));
    }
    entries.sort(Comparator.comparing(Entry::written));
    return entries;
  }

  private static Entry measure(String contents, Path path, List<Path> files) throws IOException {
    long bytes = 0;
    for (Path file : files) {
      bytes += Files.size(file);
    }
    return new Entry(contents, path, Files.getLastModifiedTime(path).toInstant(), bytes);
  }

  /** The age is coarse, because a node sends each change of a finding to its peers. */
  private static String formatAge(Duration age) {
    return age.toHours() < 2 ? "less than 2 h" : ElapsedTime.formatWholeUnits(age.toMillis());
  }

  private static String formatSize(long bytes) {
    return bytes < 1 << 20
        ? Math.ceilDiv(bytes, 1 << 10) + " kB"
        : DiskReserve.megabytes(bytes) + " MB";
  }

  private static Finding note(String description) {
    return Finding.passed(SAVED_FILES, description)
        .withRemedy(
            Remedy.of("MPP never deletes these files: remove them when you no longer need them"));
  }
}
