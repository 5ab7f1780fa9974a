package dev.mpp.node.admin.revert;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.binlog.ErrantTransactionReader;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerError;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Lists a server's errant transactions and saves them to two files: a listing for an operator to
 * review, and the raw events. Saving the events never depends on decoding them.
 *
 * @param active the server that lacks them
 * @param out receives one line for each transaction, and a summary
 */
public record ErrantTransactionExport(ErrantGtidSet errant, ServerAddress active, PrintWriter out) {
  /**
   * Prints the binary log position of each errant transaction and optionally saves the
   * transactions.
   *
   * @param sessions opens sessions on the server with an account that may read the binary log
   * @param knownFirst the first errant transaction, if already located
   * @param file the file to create, or null to print only
   * @return whether all errant transactions were found, and saved at least as raw events
   * @throws IOException if the server fails or the disk has no room; no file is left behind
   */
  public boolean export(
      AdminSessionFactory sessions, Optional<Transaction> knownFirst, @Nullable Path file)
      throws IOException {
    Optional<String> incompleteReason =
        FenceRetry.runWithRetry(
            sessions,
            session ->
                file == null
                    ? read(
                        sessions,
                        session,
                        knownFirst,
                        new ErrantListing(session, Writer.nullWriter(), out, false),
                        OutputStream.nullOutputStream())
                    : writeFiles(sessions, session, knownFirst, file));
    incompleteReason.ifPresent(reason -> out.println("INCOMPLETE: " + reason));
    return incompleteReason.isEmpty();
  }

  /**
   * Writes and syncs the listing and the raw events for an operator to review. Only the owner can
   * read the files, because statements contain data and possibly passwords. The listing gets its
   * name last, so that an interrupted export never looks finished.
   *
   * @return why the export is incomplete, or empty if it is complete
   */
  private Optional<String> writeFiles(
      AdminSessionFactory sessions,
      ServerSession session,
      Optional<Transaction> knownFirst,
      Path file)
      throws IOException, SQLException {
    for (Path target : List.of(file, binlogFileFor(file))) {
      if (isUsed(target)) {
        throw new FileAlreadyExistsException(target.toString());
      }
    }
    // Created outside the try block so that the cleanup never deletes a pre-existing file.
    Writer text =
        new BufferedWriter(
            new OutputStreamWriter(
                DiskReserve.createFile(partialFileFor(file)), StandardCharsets.UTF_8));
    var listing = new ErrantListing(session, text, out, true);
    Optional<String> incompleteReason;
    boolean succeeded = false;
    try {
      try (text;
          OutputStream events = DiskReserve.createFile(binlogFileFor(file))) {
        listing.comment(
            "Transactions of %s that ACTIVE %s does not have:"
                .formatted(session.address(), active));
        listing.comment(String.join(", ", errant.rangeStrings()));
        listing.comment(
            "Each entry shows the logged statements, and the changed rows as comments. Before a");
        listing.comment(
            "statement that was logged as rows, USE names the schema of the first changed table.");
        listing.comment("To view the original events: mysqlbinlog -v " + binlogFileFor(file));
        incompleteReason = read(sessions, session, knownFirst, listing, events);
        if (listing.hasCompressedTransactions()) {
          text.write(
              "\n-- All transactions again, as the server lists them after decompression:\n");
          var _ =
              listOnServer(
                  session,
                  new ErrantListing(session, text, new PrintWriter(Writer.nullWriter()), false));
        }
        if (incompleteReason.isPresent()) {
          text.write('\n');
          listing.comment("INCOMPLETE: " + incompleteReason.get() + ".");
        }
      }
      Files.move(partialFileFor(file), file);
      // The files may soon be the only copy. Closing them has synced their contents.
      Path directory = file.toAbsolutePath().resolveSibling(".");
      if (Files.isReadable(directory)) {
        try (FileChannel channel = FileChannel.open(directory)) {
          channel.force(true);
        }
      }
      succeeded = true;
    } finally {
      if (!succeeded) {
        delete(file);
      }
    }
    out.printf(
        "%d written to %s, with their events in %s%n",
        listing.transactionCount(), file, binlogFileFor(file));
    return incompleteReason;
  }

  /** Returns why the events are incomplete, if repeating the export cannot change that. */
  private Optional<String> read(
      AdminSessionFactory sessions,
      ServerSession session,
      Optional<Transaction> knownFirst,
      ErrantListing listing,
      OutputStream events)
      throws IOException, SQLException {
    try {
      TransactionSearch search =
          session.query(connection -> new TransactionSearch(connection, errant, knownFirst));
      ErrantTransactionReader.read(
          sessions,
          search,
          RevertLimits.DEFAULT.eventBytes(),
          events,
          reader -> entry -> listing.write(reader, entry));
      return search.incompleteReason();
    } catch (IOException e) {
      if (BinlogReader.isDamage(e)) {
        return Optional.of(String.valueOf(e.getMessage()));
      }
      if (e.getCause() instanceof SQLException cause && ServerError.NO_PRIVILEGE.matches(cause)) {
        return listOnServer(session, listing)
            .or(() -> Optional.of("row data is not included: " + e.getMessage()));
      }
      throw e;
    }
  }

  private Optional<String> listOnServer(ServerSession session, ErrantListing listing)
      throws IOException {
    try {
      return BinlogReader.read(
          session,
          errant,
          transaction -> {
            try {
              listing.write(transaction);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /**
   * Returns the path for the raw events. They are saved because a reseed deletes the binary log and
   * the listing cannot show every kind of row.
   */
  public static Path binlogFileFor(Path file) {
    return Path.of(file + ".binlog");
  }

  private static Path partialFileFor(Path file) {
    return Path.of(file + ".partial");
  }

  private static List<Path> filesOf(Path file) {
    return List.of(file, binlogFileFor(file), partialFileFor(file));
  }

  /**
   * Returns {@code file} if an export can create its files under that name. Otherwise returns the
   * first such name with a number, such as {@code discarded-2.sql}.
   */
  public static Path findUnusedName(Path file) {
    String name = String.valueOf(file.getFileName());
    int dot = name.lastIndexOf('.');
    int stemLength = dot > 0 ? dot : name.length();
    Path candidate = file;
    for (int number = 2;
        filesOf(candidate).stream().anyMatch(ErrantTransactionExport::isUsed);
        number++) {
      candidate =
          file.resolveSibling(
              name.substring(0, stemLength) + "-" + number + name.substring(stemLength));
    }
    return candidate;
  }

  private static boolean isUsed(Path file) {
    return Files.exists(file, LinkOption.NOFOLLOW_LINKS);
  }

  /** Returns whether an {@link #export} to this file has run to its end. */
  public static boolean isFinished(Path file) {
    return Files.exists(file) && Files.exists(binlogFileFor(file));
  }

  /** Deletes the files of a finished or interrupted {@link #export}. */
  public static void delete(Path file) throws IOException {
    for (Path part : filesOf(file)) {
      Files.deleteIfExists(part);
    }
  }
}
