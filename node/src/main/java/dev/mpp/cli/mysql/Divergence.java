package dev.mpp.cli.mysql;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.Lacking;
import dev.mpp.node.mysql.admin.BinlogReader;
import dev.mpp.node.mysql.admin.BinlogReader.Transaction;
import dev.mpp.node.mysql.admin.BinlogRows;
import dev.mpp.node.mysql.admin.Comparing;
import dev.mpp.node.mysql.admin.RowText;
import dev.mpp.node.mysql.admin.TakeBack;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A server beside the ACTIVE one, as they were compared: what {@code mpp errant} and {@code mpp
 * rejoin} begin with.
 */
record Divergence(
    Server server,
    ServerSession session,
    ServerSession active,
    Comparing compared,
    PrintWriter out) {

  /**
   * A session on the one writable server of the service beside this one.
   *
   * @throws IOException if there is none, or more than one; the message says what was found
   */
  static ServerSession findActive(Server server, Duration timeout) throws IOException {
    List<ServerSession> opened = new ArrayList<>();
    List<ServerSession> writable = new ArrayList<>();
    List<String> seen = new ArrayList<>();
    for (NodeAddress other : server.others()) {
      try {
        opened.add(ServerSession.open(other, server.manager(), timeout));
        if (opened.getLast().writable()) {
          writable.add(opened.getLast());
        } else {
          seen.add(other + " is read-only");
        }
      } catch (IOException e) {
        seen.add(String.valueOf(e.getMessage()));
      }
    }
    opened.stream().filter(s -> !writable.equals(List.of(s))).forEach(ServerSession::close);
    if (writable.size() == 1) {
      return writable.getFirst();
    }
    throw new IOException(
        writable.isEmpty()
            ? "no other server of %s is writable, so there is nothing to compare with: %s"
                .formatted(server.service().name(), String.join("; ", seen))
            : "more than one server is writable: "
                + String.join(", ", writable.stream().map(s -> s.address().toString()).toList()));
  }

  static Divergence of(Server server, ServerSession session, ServerSession active, PrintWriter out)
      throws IOException {
    return new Divergence(server, session, active, Comparing.of(session, active), out);
  }

  NodeAddress address() {
    return server.address();
  }

  Lacking errant() {
    return compared.lacking();
  }

  /** The command that writes them to a file, as MPP's account may not. */
  String command(@Nullable Path file) {
    return "mpp errant %s --out %s --admin root"
        .formatted(address(), file == null ? "errant.sql" : file);
  }

  void print() {
    if (errant().isEmpty()) {
      out.printf(
          "%s has no transaction that ACTIVE %s lacks (%s)%n",
          address(), active.address(), compared.has());
    } else {
      out.printf("%s has transactions that ACTIVE %s lacks:%n", address(), active.address());
      errant().items().forEach(r -> out.println("  " + r));
    }
  }

  /**
   * Prints where they are, and writes them where they are wanted.
   *
   * @param sessions at the server, of an account that may read its binary log
   * @param known the first of them, where it was found before
   */
  void write(TakeBack.Sessions sessions, Optional<Transaction> known, @Nullable Path file)
      throws IOException {
    TakeBack.Step<Optional<String>> list =
        file == null
            ? there -> BinlogReader.read(there, errant(), known, this::print)
            : there -> write(sessions, there, known, file);
    TakeBack.at(sessions, list).ifPresent(why -> out.println("INCOMPLETE: " + why));
  }

  private void print(Transaction t) {
    int n = t.statements().size();
    out.printf(
        "  %-24s %s:%d, %d statement%s%n", t.gtid(), t.file(), t.position(), n, n == 1 ? "" : "s");
  }

  /**
   * The file is for the one who decides what becomes of them. Statements hold data and may hold
   * passwords, so that only its owner can read it.
   */
  private Optional<String> write(
      TakeBack.Sessions sessions, ServerSession there, Optional<Transaction> known, Path file)
      throws IOException, SQLException {
    // Outside of the cleaning up: a file that was there before is not touched.
    Listing listing = new Listing(create(file));
    Optional<String> missing;
    boolean whole = false;
    try (Writer to = listing.to) {
      to.write(
          """
          -- Transactions of %s that ACTIVE %s does not have:
          -- %s
          -- Their statements as the binary log has them, or the tables that were changed; the rows before and
          -- after are at the end.
          """
              .formatted(there.address(), active.address(), String.join(", ", errant().items())));
      Consumer<Transaction> line = this::print;
      missing = BinlogReader.read(there, errant(), known, line.andThen(listing::add));
      if (missing.isPresent()) {
        to.write("\n-- INCOMPLETE: " + missing.get() + ".\n");
      }
      Optional<BinlogRows> rows = listing.first.flatMap(from -> rows(sessions, from));
      if (rows.isPresent()) {
        listing.add(rows.get(), new RowText(there.connection()));
      }
      whole = true;
    } finally {
      if (!whole) {
        Files.deleteIfExists(file);
      }
    }
    out.printf("%d written to %s%n", listing.written, file);
    return missing;
  }

  private static Writer create(Path file) throws IOException {
    var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    var mine = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    // Permissions of a file system that has none are not asked for.
    boolean posix = file.getFileSystem().supportedFileAttributeViews().contains("posix");
    var channel = posix ? FileChannel.open(file, options, mine) : FileChannel.open(file, options);
    return new BufferedWriter(Channels.newWriter(channel, StandardCharsets.UTF_8));
  }

  private Optional<BinlogRows> rows(TakeBack.Sessions sessions, Transaction from) {
    try {
      return Optional.of(TakeBack.at(sessions, dump -> BinlogRows.read(dump, errant(), from)));
    } catch (IOException e) {
      out.println("without the rows before and after: " + e.getMessage());
      return Optional.empty();
    }
  }

  /** What goes into the file. */
  private static final class Listing {
    final Writer to;
    int written;
    Optional<Transaction> first = Optional.empty();

    Listing(Writer to) {
      this.to = to;
    }

    void add(Transaction t) {
      try {
        to.write("\n-- " + t.gtid() + "  " + t.file() + " " + t.position() + ".." + t.end() + "\n");
        for (String statement : t.statements()) {
          to.append(statement).append(";\n");
        }
        written++;
        first = first.or(() -> Optional.of(t));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** The rows before and after. */
    void add(BinlogRows rows, RowText text) throws IOException, SQLException {
      if (rows.obstacle().isPresent()) {
        to.write(
            "\n-- They cannot be taken back, and rows may be missing below: %s.\n-- A copy of the data deletes the binary log: keep its files that are named above.\n"
                .formatted(rows.obstacle().get()));
      }
      String gtid = "";
      for (BinlogRows.Change change : rows.changes()) {
        if (!change.gtid().equals(gtid)) {
          gtid = change.gtid();
          to.write("\n-- " + gtid + "\n");
        }
        for (String line : text.lines(change)) {
          to.write("--   " + line.replace("\n", "\\n") + "\n");
        }
      }
    }
  }
}
