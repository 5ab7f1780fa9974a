package dev.mpp.node.mysql.admin;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.Lacking;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlText;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads chosen transactions from a server's binary log with SHOW BINLOG EVENTS, which needs BINLOG
 * MONITOR (MySQL: REPLICATION SLAVE) and no access to the server's files. It shows statements, also
 * those that led to row events ({@code binlog_annotate_row_events}; MySQL: {@code
 * binlog_rows_query_log_events}), and the tables, not the rows' values.
 */
public final class BinlogReader {
  /** Events of one answer: the server holds up commits while it reads its newest file. */
  private static final int PAGE = 2_000;

  private static final Pattern GTID = Pattern.compile("GTID(?:_NEXT=)? '?([^\\s']+)");

  /** It becomes an argument of mysqlbinlog, and part of commands that people copy. */
  private static final Pattern FILE = Pattern.compile("[\\p{L}\\p{N}_.][\\p{L}\\p{N}_.:+@-]*");

  private final ServerSession server;

  public BinlogReader(ServerSession server) {
    this.server = server;
  }

  /**
   * One transaction.
   *
   * @param gtid as the server writes it
   * @param position of its first event, and {@code end} of its last, in bytes
   * @param statements what was executed, or the tables that were changed; in order
   */
  public record Transaction(
      String gtid, String file, long position, long end, List<String> statements) {
    public Transaction {
      statements = List.copyOf(statements);
    }
  }

  /** Whether the session's account may read it. */
  public boolean allowed() throws IOException {
    return server.ask(
        c ->
            ServerError.NO_PRIVILEGE.means(
                false, () -> !Rows.query(c, "SHOW BINLOG EVENTS LIMIT 1").isEmpty()));
  }

  /** The names of its files, the oldest first. */
  public static List<String> files(Connection c) throws SQLException {
    return Rows.list(c, "SHOW BINARY LOGS").stream().map(r -> Rows.text(r, "Log_name")).toList();
  }

  /**
   * Hands over every transaction of the ranges that the binary log still has, the oldest first.
   *
   * @return what the log goes back to when its beginning was purged and some may be missing
   * @throws IOException if the server fails, or refuses; the message names it
   */
  public Optional<String> read(Lacking wanted, Consumer<Transaction> each) throws IOException {
    return read(wanted, Optional.empty(), each);
  }

  /**
   * The same, without searching the file once more.
   *
   * @param from the first of them, where it was found before
   */
  public Optional<String> read(
      Lacking wanted, Optional<Transaction> from, Consumer<Transaction> each) throws IOException {
    try {
      List<String> files = files(server.connection());
      for (String file : files) {
        if (!FILE.matcher(file).matches()) {
          throw new SQLException("\"" + PlainText.line(file, 80) + "\" is not the name of one");
        }
      }
      int first = first(files, wanted);
      for (String file : files.subList(Math.max(0, first), files.size())) {
        long begin = from.filter(t -> t.file().equals(file)).map(Transaction::position).orElse(4L);
        new File(file, wanted, each).read(server.connection(), begin);
      }
      return first < 0
          ? Optional.of(files.isEmpty() ? "nothing" : files.getFirst())
          : Optional.empty();
    } catch (SQLException e) {
      throw new IOException(
          server.address()
              + ": its binary log cannot be read: "
              + e.getMessage()
              + (ServerError.NO_PRIVILEGE.is(e)
                  ? "; give --admin USER, an account with "
                      + (server.mariaDb() ? "BINLOG MONITOR" : "REPLICATION SLAVE")
                  : ""),
          e);
    }
  }

  /** The newest file that begins before all of them; -1 when none does. */
  private int first(List<String> files, Lacking wanted) throws SQLException {
    for (int i = files.size() - 1; i >= 0; i--) {
      if (wanted.noneIn(before(files.get(i)))) {
        return i;
      }
    }
    return -1;
  }

  /** What was executed before the file began: its second event says so. */
  private GtidSet before(String file) throws SQLException {
    for (Map<String, String> event : events(server.connection(), file, 4, 5)) {
      String type = Rows.text(event, "Event_type");
      if (type.equals("Gtid_list") || type.equals("Previous_gtids")) {
        return GtidSet.parse(Rows.text(event, "Info").replaceAll("[\\[\\]\\s]", ""));
      }
    }
    throw new SQLException("file " + file + " does not begin with a list of GTIDs");
  }

  /** At most that many, from a position on. */
  public static List<Map<String, String>> events(Connection c, String file, long from, int limit)
      throws SQLException {
    return Rows.list(
        c, "SHOW BINLOG EVENTS IN " + SqlText.literal(file) + " FROM " + from + " LIMIT " + limit);
  }

  /** One file, page by page. */
  private static final class File {
    private final String file;
    private final Lacking wanted;
    private final Consumer<Transaction> each;
    private final List<String> statements = new ArrayList<>();
    private String gtid = "";
    private long begin;
    private long end;
    private boolean annotated;

    File(String file, Lacking wanted, Consumer<Transaction> each) {
      this.file = file;
      this.wanted = wanted;
      this.each = each;
    }

    void read(Connection c, long from) throws SQLException {
      List<Map<String, String>> page = events(c, file, from, PAGE);
      page.forEach(this::event);
      while (page.size() == PAGE) {
        // From the last event once more: where the next one begins only it would say.
        page = events(c, file, Rows.number(page.getLast(), "Pos"), PAGE);
        page.stream().skip(1).forEach(this::event);
      }
      finish();
    }

    private void event(Map<String, String> event) {
      String info = Rows.text(event, "Info");
      switch (Rows.text(event, "Event_type")) {
        case "Gtid", "Gtid_tagged" -> {
          finish();
          begin(info, Rows.number(event, "Pos"));
        }
        case "Query" -> {
          if (!info.equals("BEGIN") && !info.equals("COMMIT")) {
            add(info);
          }
        }
        case "Rows_query" -> {
          annotated = true;
          add(info.startsWith("# ") ? info.substring(2) : info);
        }
        case "Annotate_rows" -> {
          annotated = true;
          add(info);
        }
        case "Table_map" -> {
          if (!annotated) {
            add("(rows of) " + info);
          }
        }
        case "Rotate",
            "Stop",
            "Format_desc",
            "Gtid_list",
            "Previous_gtids",
            "Anonymous_Gtid",
            "Binlog_checkpoint",
            "Start_encryption" ->
            finish();
        default -> {}
      }
      if (!gtid.isEmpty()) {
        end = Math.max(end, Rows.number(event, "End_log_pos"));
      }
    }

    private void begin(String info, long position) {
      Matcher m = GTID.matcher(info);
      if (m.find() && wanted.has(m.group(1))) {
        gtid = m.group(1);
        begin = position;
        end = position;
      }
    }

    private void add(String statement) {
      if (!gtid.isEmpty()) {
        statements.add(statement);
      }
    }

    private void finish() {
      if (!gtid.isEmpty()) {
        each.accept(new Transaction(gtid, file, begin, end, statements));
      }
      gtid = "";
      annotated = false;
      statements.clear();
    }
  }
}
