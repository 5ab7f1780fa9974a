package dev.mpp.node.mysql.admin;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.Lacking;
import dev.mpp.node.mysql.admin.BinlogReader.Transaction;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;

/**
 * A file of errant transactions for the one who decides what becomes of them. Statements hold data
 * and may hold passwords, so that only its owner can read it; an existing file is never written to.
 */
public final class ErrantFile implements AutoCloseable {
  private final BufferedWriter out;
  private int written;
  private Optional<Transaction> first = Optional.empty();

  private ErrantFile(BufferedWriter out) {
    this.out = out;
  }

  /**
   * @throws java.nio.file.FileAlreadyExistsException if there is such a file
   * @throws IOException if it cannot be made
   */
  public static ErrantFile create(Path file, NodeAddress node, NodeAddress active, Lacking lacking)
      throws IOException {
    // Permissions of a file system that has none are not asked for.
    FileChannel channel =
        file.toAbsolutePath().getFileSystem().supportedFileAttributeViews().contains("posix")
            ? FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))
            : FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    BufferedWriter out = new BufferedWriter(Channels.newWriter(channel, StandardCharsets.UTF_8));
    out.write("-- Transactions of " + node + " that ACTIVE " + active + " does not have:\n-- ");
    out.write(String.join(", ", lacking.items()));
    out.write(
        "\n"
            + "-- Their statements as the binary log has them, or the tables that were changed; the"
            + " rows before and\n"
            + "-- after are at the end.\n");
    return new ErrantFile(out);
  }

  /** Adds one; may be called from a stream. */
  public void write(Transaction t) {
    try {
      out.write("\n-- " + t.gtid() + "  " + t.file() + " " + t.position() + ".." + t.end() + "\n");
      for (String statement : t.statements()) {
        out.write(statement);
        out.write(";\n");
      }
      written++;
      first = first.or(() -> Optional.of(t));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Adds the rows before and after.
   *
   * @param names a session that may ask how the columns are called
   */
  public void append(BinlogRows rows, Connection names) throws IOException, SQLException {
    RowText text = new RowText(names);
    String gtid = "";
    if (rows.obstacle().isPresent()) {
      out.write("\n-- They cannot be taken back: " + rows.obstacle().get() + "\n");
    }
    for (BinlogRows.Change change : rows.changes()) {
      if (!change.gtid().equals(gtid)) {
        gtid = change.gtid();
        out.write("\n-- " + gtid + "\n");
      }
      for (String line : text.lines(change)) {
        out.write("--   " + line.replace("\n", "\\n") + "\n");
      }
    }
  }

  /** Says that the log does not go back to the first of them. */
  public void incomplete(Optional<String> begins) throws IOException {
    if (begins.isPresent()) {
      out.write(
          "\n-- INCOMPLETE: the binary log begins with "
              + begins.get()
              + "; what is older was purged.\n");
    }
  }

  public Optional<Transaction> first() {
    return first;
  }

  /** How many transactions are in it. */
  public int written() {
    return written;
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
