package dev.mpp.node.admin.binlog;

import static dev.mpp.node.admin.binlog.EventCursor.HEADER_BYTES;
import static dev.mpp.node.admin.binlog.EventCursor.TYPE_OFFSET;

import com.github.shyiko.mysql.binlog.io.ByteArrayInputStream;
import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.binlog.RowChange.Image;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Decodes one row event in portions, because decoded narrow rows are many times larger than the
 * event. Not thread-safe.
 */
public final class RowEventReader {
  /** Also keeps the keys of a portion below the 1,000 at which MariaDB rewrites an IN list. */
  public static final int MAX_ROWS = 450;

  private static final int WRITE_V1 = 23;
  private static final int WRITE_V2 = 30;
  private static final int COMPRESSED_WRITE_V1 = 166;

  private final TableMap map;
  private final int maxBytes;
  private final RowImageReader imageReader;
  private final ByteBuffer prefix;
  private final ByteBuffer rows;
  private final ByteArrayInputStream in;
  private final boolean hasBefore;
  private final boolean hasAfter;

  /**
   * Reads the start of an event.
   *
   * @param event from the header at index 0 to the limit, without a checksum
   * @param maxBytes the limit for decompressed data
   */
  public RowEventReader(TableMap map, ByteBuffer event, int maxBytes)
      throws RevertRefusedException {
    this.map = map;
    this.maxBytes = maxBytes;
    this.imageReader = new RowImageReader(map.data());
    int code = event.get(TYPE_OFFSET) & 0xff;
    boolean compressed = code >= COMPRESSED_WRITE_V1;
    int type = compressed ? code - COMPRESSED_WRITE_V1 + WRITE_V1 : code;
    int operation = type - (type >= WRITE_V2 ? WRITE_V2 : WRITE_V1); // Write, update or delete.
    hasBefore = operation != 0;
    hasAfter = operation != 2;
    try {
      ByteArrayInputStream header = open(event);
      header.read(HEADER_BYTES + 8); // Up to the table ID and the flags.
      if (type >= WRITE_V2) {
        header.read(header.readInteger(2) - 2);
      }
      int columns = header.readPackedInteger();
      if (columns != map.columnCount()) {
        throw new IOException("the event does not match its table map");
      }
      for (int images = hasBefore && hasAfter ? 2 : 1; images > 0; images--) {
        BitSet present = header.readBitSet(columns, true);
        if (present.cardinality() < columns) {
          throw new RevertRefusedException(
              Kind.PARTIAL_ROW_IMAGE,
              "a change of %s does not have full row images (binlog_row_image is not FULL, or a newer MariaDB has omitted generated columns)"
                  .formatted(map.table()));
        }
      }
      int start = header.getPosition();
      prefix = ByteBuffer.wrap(Arrays.copyOf(event.array(), start)).put(TYPE_OFFSET, (byte) type);
      ByteBuffer rest = event.slice(start, event.limit() - start);
      rows = compressed ? ByteBuffer.wrap(MariaDbCompression.inflate(rest, maxBytes)) : rest;
      in = open(rows);
    } catch (IOException | RuntimeException e) {
      throw unreadable(e);
    }
  }

  private static ByteArrayInputStream open(ByteBuffer bytes) {
    return new ByteArrayInputStream(
        new java.io.ByteArrayInputStream(bytes.array(), bytes.arrayOffset(), bytes.limit()));
  }

  public boolean hasNext() {
    return in.getPosition() < rows.limit();
  }

  /** Decodes up to {@link #MAX_ROWS} further rows. */
  public RowChange next() throws RevertRefusedException {
    List<Image> before = new ArrayList<>();
    List<Image> after = new ArrayList<>();
    try {
      for (int row = 0; row < MAX_ROWS && hasNext(); row++) {
        if (hasBefore) {
          before.add(readImage());
        }
        if (hasAfter) {
          after.add(readImage());
        }
      }
    } catch (IOException | RuntimeException e) {
      throw unreadable(e);
    }
    return new RowChange(map, prefix, before, after);
  }

  private Image readImage() throws IOException {
    int start = in.getPosition();
    var values = imageReader.readRow(in);
    if (in.getPosition() == start) {
      throw new IOException("a row has no columns");
    }
    return new Image(map, rows.slice(start, in.getPosition() - start), values, maxBytes);
  }

  /** Drops the library's message, which could quote a value. */
  private RevertRefusedException unreadable(Exception e) {
    return e instanceof RevertRefusedException refused
        ? refused
        : new RevertRefusedException(Kind.EVENT, "MPP cannot decode a change of " + map.table());
  }
}
