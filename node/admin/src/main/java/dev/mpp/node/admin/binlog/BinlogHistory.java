package dev.mpp.node.admin.binlog;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.LogFile;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Keeps point-in-time recovery possible when a rejoin or reseed deletes a server's binary logs. The
 * ACTIVE server's logs normally hold the same transactions. Files that they do not cover, or for
 * which this is in doubt, go to a {@link BinlogArchive}. Methods block.
 *
 * <p>The archive omits the discarded transactions, because a recovery that replayed them would
 * differ from the service's data.
 */
public final class BinlogHistory {
  /** The retention of a server that never deletes its binary logs. */
  private static final Duration UNLIMITED = Duration.ofSeconds(Long.MAX_VALUE);

  private final AdminSessionFactory sessions;
  private final ServerAddress server;
  private final ServerAddress active;
  private final ErrantGtidSet discarded;
  private final List<LogFile> files;
  private final Duration retention;

  /** Consecutive files, so that they can be replayed in one run. */
  private List<LogFile> needed = List.of();

  /**
   * The shortcoming of the ACTIVE server's binary logs that requires an archive, worded for
   * messages, such as "start later" or "are filtered".
   */
  private String reason = "";

  private BinlogHistory(
      AdminSessionFactory sessions,
      ServerSession server,
      ServerAddress active,
      ErrantGtidSet discarded)
      throws SQLException {
    this.sessions = sessions;
    this.server = server.address();
    this.active = active;
    this.discarded = discarded;
    this.files = BinlogReader.listFilesWithSizes(server.connection());
    this.retention = readRetention(server.connection());
  }

  /**
   * Compares the binary logs of a read-only server with the ACTIVE server's. Changes nothing.
   *
   * @param sessions opens sessions that may read the server's binary logs
   * @param active a session with BINLOG MONITOR (MySQL: REPLICATION CLIENT); without that
   *     privilege, all files are in doubt
   * @throws IOException if a server fails, or the server's files cannot be listed
   */
  public static BinlogHistory inspect(
      AdminSessionFactory sessions, ServerSession active, ErrantGtidSet discarded)
      throws IOException {
    return FenceRetry.runWithRetry(
        sessions,
        server -> {
          var history = new BinlogHistory(sessions, server, active.address(), discarded);
          history.compare(server, active);
          return history;
        });
  }

  private void compare(ServerSession session, ServerSession activeSession)
      throws IOException, SQLException {
    try {
      Optional<String> doubt = findDoubt(activeSession);
      List<LogFile> uncovered =
          doubt.isPresent()
              ? files
              : BinlogCoverage.findUncovered(session, files, activeSession, discarded);
      reason = doubt.orElse("start later");
      if (!uncovered.isEmpty()) {
        needed =
            files.subList(
                files.indexOf(uncovered.getFirst()), files.indexOf(uncovered.getLast()) + 1);
      }
    } catch (SQLException e) {
      // A lost session is a failure to retry, not a doubt.
      Rows.query(session.connection(), "DO 0");
      activeSession.execute(connection -> Rows.query(connection, "DO 0"));
      reason = "could not be compared (" + PlainText.sanitizeLine(e.getMessage() + "", 90) + ")";
      needed = files;
    }
  }

  /** Returns why the ACTIVE server's GTIDs do not prove that its logs will serve a recovery. */
  private Optional<String> findDoubt(ServerSession activeSession) throws SQLException {
    Connection connection = activeSession.connection();
    String logUpdates = activeSession.dialect().choose("log_slave_updates", "log_replica_updates");
    if (!Rows.isGlobalOn(connection, logUpdates)) {
      return Optional.of("lack replicated transactions (" + logUpdates + ")");
    }
    Map<String, String> status = activeSession.dialect().readBinlogStatus(connection, false);
    if (!(Rows.text(status, "Binlog_Do_DB") + Rows.text(status, "Binlog_Ignore_DB")).isEmpty()) {
      return Optional.of("are filtered");
    }
    if (BinlogReader.listFilesWithSizes(connection).stream().anyMatch(f -> f.bytes() <= 0)) {
      return Optional.of("have missing files");
    }
    return readRetention(connection).compareTo(retention) < 0
        ? Optional.of("expire sooner")
        : Optional.empty();
  }

  private static Duration readRetention(Connection server) throws SQLException {
    Map<String, String> variables =
        Rows.toVariableMap(
            Rows.queryRows(server, "SHOW GLOBAL VARIABLES LIKE '%expire\\_logs\\_%'"));
    long seconds = Long.parseLong(variables.getOrDefault("binlog_expire_logs_seconds", "0"));
    if (seconds == 0) {
      seconds =
          (long) (Double.parseDouble(variables.getOrDefault("expire_logs_days", "0")) * 86_400);
    }
    return seconds == 0 || "OFF".equals(variables.get("binlog_expire_logs_auto_purge"))
        ? UNLIMITED
        : Duration.ofSeconds(seconds);
  }

  /** Starts a new binary log, and returns the earlier files, which are now complete. */
  public static List<String> closeBinaryLogs(ServerSession server) throws SQLException {
    List<String> files = new ArrayList<>(BinlogReader.listFiles(server.connection()));
    Rows.query(server.connection(), "FLUSH LOCAL BINARY LOGS");
    // A rotation also deletes expired files.
    files.retainAll(BinlogReader.listFiles(server.connection()));
    if (files.isEmpty()) {
      throw new SQLException("its binary logs were purged during the rejoin");
    }
    return files;
  }

  /** Returns whether any file must be archived before the logs are deleted. */
  public boolean needsArchive() {
    return !needed.isEmpty();
  }

  /** Tells an operator what will be deleted and what must be archived. */
  public String describePlan() {
    String deletion =
        "All binary logs of %s will be deleted (%s). ".formatted(server, names(files));
    return needsArchive()
        ? deletion
            + "The binary logs of ACTIVE %s %s, so point-in-time recovery needs an archive of %s (%d MB)."
                .formatted(active, reason, names(needed), DiskReserve.megabytes(neededBytes()))
        : deletion + "The binary logs of ACTIVE %s hold the same history.".formatted(active);
  }

  /** Returns the journal note for a deletion without an archive. */
  public String describeDeletion() {
    return needsArchive()
        ? "deleting the binary logs %s without an archive of %s, although those of %s %s; older backups may no longer be recoverable to the present: take a new backup"
            .formatted(names(files), names(needed), active, reason)
        : "deleting the binary logs %s; recovery finds the same history in the binary logs of %s"
            .formatted(names(files), active);
  }

  /**
   * Archives the needed files durably, unless an earlier attempt has done so.
   *
   * @param skipsDamage whether to keep what is readable of a damaged file, instead of failing
   * @return the journal note for the deletion, which says where recovery finds the transactions
   * @throws IOException if there is no room or a file cannot be read; nothing is left behind
   */
  public String preserve(BinlogArchive archive, boolean skipsDamage, Instant now)
      throws IOException {
    if (!needsArchive()) {
      return describeDeletion();
    }
    List<String> damaged = new ArrayList<>();
    Path directory;
    try {
      directory = archiveOnce(archive, skipsDamage, now, damaged);
    } catch (IOException e) {
      throw new IOException(
          ("its binary logs %s must be archived, because those of %s %s, but %s. To delete them"
                  + " without an archive, run mpp rejoin with --no-archive")
              .formatted(names(needed), active, reason, e.getMessage()),
          e);
    }
    return ("deleting the binary logs %s; recovery finds %s in %s (kept %s), and the rest in the"
            + " binary logs of %s, which %s%s")
        .formatted(
            names(files),
            names(needed),
            directory,
            retention.equals(UNLIMITED)
                ? "until you delete them"
                : "for up to " + ElapsedTime.formatWholeUnits(retention.toMillis()),
            active,
            reason,
            damaged.isEmpty()
                ? ""
                : "; DAMAGED on the server, so take a new backup: " + String.join(", ", damaged));
  }

  private Path archiveOnce(
      BinlogArchive archive, boolean skipsDamage, Instant now, List<String> damaged)
      throws IOException {
    String state =
        FenceRetry.runWithRetry(
            sessions, session -> Rows.text(session.readGtidsAndReadOnly(), "state"));
    String digest = UUID.nameUUIDFromBytes((needed + state + discarded).getBytes(UTF_8)).toString();
    String name = "%s-%d-%s".formatted(server.host(), server.port(), digest.substring(0, 8));
    Optional<Path> existing = archive.find(name);
    if (existing.isPresent()) {
      return existing.get();
    }
    try (BinlogArchive.Writer writer = archive.create(name, neededBytes(), now)) {
      long serverEpochSeconds =
          FenceRetry.runWithRetry(
              sessions,
              session ->
                  Long.parseLong(Rows.queryValue(session.connection(), "SELECT UNIX_TIMESTAMP()")));
      Map<Long, String> position = readMariaDbStartPosition();
      for (LogFile file : needed) {
        var stream = new BinlogFileStream(file, discarded);
        try (OutputStream out = writer.createFile(file.name())) {
          stream.copy(sessions.open(), out);
        } catch (IOException e) {
          if (!skipsDamage || !BinlogReader.isDamage(e)) {
            throw e;
          }
          damaged.add(file.name());
        }
        position.putAll(stream.lastGtids());
        if (!retention.equals(UNLIMITED)) {
          // The server counts from a file's last change, and never deletes its newest file.
          long ageSeconds =
              file.equals(files.getLast()) || damaged.contains(file.name())
                  ? 0
                  : Math.max(0, serverEpochSeconds - stream.newestEventEpochSeconds());
          writer.expireAt(file.name(), now.plus(retention).minusSeconds(ageSeconds));
        }
      }
      return writer.commit(
          "Binary logs of %s, without the discarded transactions (%s).%s%s"
              .formatted(
                  server,
                  discarded.isEmpty() ? "none" : String.join(", ", discarded.rangeStrings()),
                  damaged.isEmpty() ? "" : " Incomplete: " + String.join(", ", damaged),
                  position.isEmpty()
                      ? ""
                      : "\nend-position " + String.join(",", position.values())));
    }
  }

  /** Returns each domain's last GTID before the needed files; empty on MySQL or if unreadable. */
  private Map<Long, String> readMariaDbStartPosition() throws IOException {
    Map<Long, String> position = new TreeMap<>();
    try {
      if (FenceRetry.runWithRetry(
              sessions,
              session -> BinlogReader.previousGtids(session.connection(), needed.getFirst().name()))
          instanceof MariaDbGtidSet start) {
        start.lastSequences().entrySet().stream()
            .sorted(Map.Entry.comparingByValue())
            .forEach(
                last ->
                    position.put(
                        last.getKey().domain(),
                        last.getKey().domain()
                            + "-"
                            + last.getKey().serverId()
                            + "-"
                            + last.getValue()));
      }
    } catch (IOException e) {
      if (!BinlogReader.isDamage(e)) {
        throw e;
      }
    }
    return position;
  }

  private long neededBytes() {
    return needed.stream().mapToLong(LogFile::bytes).sum();
  }

  private static String names(List<LogFile> files) {
    return BinlogReader.describeFiles(files.stream().map(LogFile::name).toList());
  }
}
