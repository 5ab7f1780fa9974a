package dev.mpp.node.admin.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * Converts the output of {@code mariadb --batch} to INSERT statements. Values pass through a fixed
 * buffer, so memory use depends on neither the number of rows nor their size. Not thread-safe.
 *
 * <p>A line that starts with {@link #ROW} continues with two fields per column: a {@link Literal}
 * code and the value. The client has already escaped backslashes, tabs, newlines and zero bytes as
 * SQL does. Every other line is a marker for the caller.
 */
final class RowStreamConverter {
  static final char ROW = 'R';

  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int STATEMENT_BYTES = 1024 * 1024;

  /** How a value is written in SQL. */
  enum Literal {
    /** Bytes that the server stores without character set conversion. */
    BYTES('B', "_binary'", "'"),
    /** ASCII text that the server parses, such as a date or a UUID. */
    TEXT('T', "'", "'"),
    /** An integer, or NULL. */
    UNQUOTED('U', "", "");

    private static final List<Literal> ALL = List.of(values());

    final char code;
    private final String prefix;
    private final String suffix;

    Literal(char code, String prefix, String suffix) {
      this.code = code;
      this.prefix = prefix;
      this.suffix = suffix;
    }

    private static Literal of(int code) throws IOException {
      for (Literal literal : ALL) {
        if (literal.code == code) {
          return literal;
        }
      }
      throw new IOException("the mariadb client printed a row in an unknown format");
    }
  }

  /** Receives the fields of each line that is not a row. */
  interface MarkerListener {
    void onMarker(List<String> fields) throws IOException;
  }

  private final InputStream in;
  private final LoaderStreams loaders;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int position;
  private int limit;
  private String insertPrefix = "";
  private boolean divisible;

  /** The approximate size of the open INSERT statement; 0 if there is none. */
  private long statementBytes;

  RowStreamConverter(InputStream in, LoaderStreams loaders) {
    this.in = in;
    this.loaders = loaders;
  }

  /**
   * Prepares for the rows of a table.
   *
   * @param insertPrefix the start of their statements, up to and including VALUES
   * @param divisible whether several loaders may insert them at the same time
   */
  void beginRows(String insertPrefix, boolean divisible) {
    this.insertPrefix = insertPrefix;
    this.divisible = divisible;
  }

  /**
   * Writes a statement to the current loader. Call this only before {@link #convert} or from its
   * listener.
   */
  void writeStatement(String sql) throws IOException {
    loaders.current().write((sql + ";\n").getBytes(UTF_8));
  }

  /** Converts the input up to its end. The caller must check that the input was complete. */
  void convert(MarkerListener listener) throws IOException {
    for (int first = read(); first >= 0; first = read()) {
      if (first == ROW) {
        convertRow();
      } else {
        endStatement();
        listener.onMarker(readMarker(first));
      }
    }
    loaders.next();
  }

  private void convertRow() throws IOException {
    write(statementBytes == 0 ? insertPrefix + "(" : ",\n(");
    String separator = "";
    for (int delimiter = read(); delimiter == '\t'; separator = ",") {
      Literal literal = Literal.of(read());
      var _ = read(); // The tab after the code.
      write(separator);
      write(literal.prefix);
      delimiter = copyValue();
      write(literal.suffix);
    }
    write(")");
    if (statementBytes > STATEMENT_BYTES) {
      endStatement();
      if (divisible) {
        loaders.next();
      }
    }
  }

  /** Copies a value, escaping its quotes. Returns the delimiter after it, or -1 at the end. */
  private int copyValue() throws IOException {
    while (fill()) {
      int end = position;
      while (end < limit && buffer[end] != '\t' && buffer[end] != '\n' && buffer[end] != '\'') {
        end++;
      }
      loaders.current().write(buffer, position, end - position);
      statementBytes += end - position;
      position = end;
      if (end < limit) {
        int special = read();
        if (special != '\'') {
          return special;
        }
        write("\\'");
      }
    }
    return -1;
  }

  private List<String> readMarker(int first) throws IOException {
    var line = new ByteArrayOutputStream();
    for (int next = first; next >= 0 && next != '\n'; next = read()) {
      line.write(next);
    }
    return List.of(line.toString(UTF_8).split("\t", -1));
  }

  private void endStatement() throws IOException {
    if (statementBytes > 0) {
      write(";\n");
      statementBytes = 0;
    }
  }

  private void write(String sql) throws IOException {
    if (!sql.isEmpty()) {
      loaders.current().write(sql.getBytes(UTF_8));
      statementBytes += sql.length();
    }
  }

  private int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(buffer[position++]) : -1;
  }

  /** Returns false at the end of the input. */
  private boolean fill() throws IOException {
    if (position == limit) {
      position = 0;
      limit = Math.max(0, in.read(buffer));
    }
    return position < limit;
  }
}
