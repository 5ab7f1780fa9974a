package dev.mpp.node.admin.binlog;

import static dev.mpp.node.admin.binlog.EventCursor.HEADER_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.shyiko.mysql.binlog.event.TableMapEventData;
import com.github.shyiko.mysql.binlog.event.deserialization.ColumnType;
import com.github.shyiko.mysql.binlog.event.deserialization.TableMapEventDataDeserializer;
import com.github.shyiko.mysql.binlog.io.ByteArrayInputStream;
import dev.mpp.node.admin.table.TableName;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;

/** A table map event, which names the table and the column types of the following row events. */
public final class TableMap {
  private static final int MARIADB_COMPRESSED_BLOB = 140;
  private static final int MARIADB_COMPRESSED_VARCHAR = 141;
  private static final int MYSQL_VECTOR = 242;
  private static final int MAX_COLUMNS = 4096;

  private final byte[] event;
  private final TableName table;
  private final TableMapEventData data;
  private final BitSet compressedColumns = new BitSet();

  /**
   * Parses an event that has its header, but no checksum.
   *
   * @throws IOException if the event is malformed
   */
  public TableMap(byte[] event) throws IOException {
    this.event = event;
    byte[] body = Arrays.copyOfRange(event, HEADER_BYTES, event.length);
    var in = new ByteArrayInputStream(body);
    in.read(8); // The table ID and the flags.
    table = new TableName(readName(in), readName(in));
    int columns = in.readPackedInteger();
    if (columns > MAX_COLUMNS) {
      throw new IOException("a table map declares " + columns + " columns");
    }
    // The library lacks these types, which are encoded like the types that replace them here.
    for (int column = 0; column < columns; column++) {
      int offset = in.getPosition();
      int type = in.read();
      compressedColumns.set(
          column, type == MARIADB_COMPRESSED_BLOB || type == MARIADB_COMPRESSED_VARCHAR);
      if (type == MARIADB_COMPRESSED_VARCHAR) {
        body[offset] = (byte) ColumnType.VARCHAR.getCode();
      } else if (type == MARIADB_COMPRESSED_BLOB || type == MYSQL_VECTOR) {
        body[offset] = (byte) ColumnType.BLOB.getCode();
      }
    }
    // The optional metadata differs between the flavors, and is not needed.
    int remainingBytes = in.readPackedInteger() + Math.ceilDiv(columns, 8);
    int end = Math.min(body.length, in.getPosition() + remainingBytes);
    data =
        new TableMapEventDataDeserializer()
            .deserialize(new ByteArrayInputStream(Arrays.copyOf(body, end)));
  }

  private static String readName(ByteArrayInputStream in) throws IOException {
    String name = new String(in.read(in.readInteger(1)), UTF_8);
    in.readInteger(1); // The terminating zero.
    return name;
  }

  /** Returns the event without a checksum. The caller must not change it. */
  public byte[] event() {
    return event;
  }

  public TableName table() {
    return table;
  }

  TableMapEventData data() {
    return data;
  }

  public int columnCount() {
    return data.getColumnTypes().length;
  }

  boolean isCompressed(int column) {
    return compressedColumns.get(column);
  }

  /** Returns whether row events that follow the other map can also follow this one. */
  public boolean isInterchangeableWith(TableMap other) {
    return Arrays.equals(
        event, HEADER_BYTES, event.length, other.event, HEADER_BYTES, other.event.length);
  }
}
