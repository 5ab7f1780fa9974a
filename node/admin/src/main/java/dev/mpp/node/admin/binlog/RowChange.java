package dev.mpp.node.admin.binlog;

import static dev.mpp.node.admin.binlog.EventCursor.HEADER_BYTES;
import static dev.mpp.node.admin.binlog.EventCursor.TYPE_OFFSET;

import dev.mpp.node.admin.table.TableName;
import java.io.IOException;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive rows of one row event.
 *
 * @param prefix the uncompressed event up to its first row
 * @param before the rows before the change; empty for an insert
 * @param after the rows after the change; empty for a delete
 */
public record RowChange(TableMap map, ByteBuffer prefix, List<Image> before, List<Image> after) {
  private static final int FLAGS_OFFSET = HEADER_BYTES + 6;
  private static final int STATEMENT_END = 1;
  private static final int NO_FOREIGN_KEY_CHECKS = 2;
  private static final int RELAXED_UNIQUE_CHECKS = 4;

  /** One version of a row, with all of its columns. */
  public record Image(
      TableMap map, ByteBuffer bytes, List<@Nullable Serializable> stored, int maxValueBytes) {
    /** Returns the value at a zero-based position as {@link RowImageReader} decodes it. */
    public @Nullable Serializable value(int column) throws IOException {
      return map.isCompressed(column) && stored.get(column) instanceof byte[] compressed
          ? MariaDbCompression.inflate(ByteBuffer.wrap(compressed), maxValueBytes)
          : stored.get(column);
    }
  }

  public TableName table() {
    return map.table();
  }

  public int rowCount() {
    return Math.max(before.size(), after.size());
  }

  /** Returns the size of the event and of its inverse, without a checksum. */
  public int byteCount() {
    return prefix.remaining()
        + images().stream().mapToInt(image -> image.bytes().remaining()).sum();
  }

  /** Returns the images in the order of the binary log. */
  public List<Image> images() {
    List<Image> images = new ArrayList<>(before.size() + after.size());
    for (int row = 0; row < rowCount(); row++) {
      if (!before.isEmpty()) {
        images.add(before.get(row));
      }
      if (!after.isEmpty()) {
        images.add(after.get(row));
      }
    }
    return images;
  }

  /** Appends an event that {@link RowEventReader} reads as this change. */
  public void writeTo(ByteBuffer out) {
    out.put(prefix.duplicate());
    images().forEach(image -> out.put(image.bytes().duplicate()));
  }

  /**
   * Appends the event that undoes this change: an insert becomes a delete, and the reverse.
   * Reversing the image order swaps the two images of an update, and restores a row only after
   * undoing the row that took its place. The caller sets the length and the checksum.
   */
  public void writeInverseTo(ByteBuffer out, boolean endsStatement) {
    int start = out.position();
    out.put(prefix.duplicate());
    images().reversed().forEach(image -> out.put(image.bytes().duplicate()));
    int typeShift = before.isEmpty() ? 2 : after.isEmpty() ? -2 : 0;
    out.put(start + TYPE_OFFSET, (byte) (out.get(start + TYPE_OFFSET) + typeShift));
    int flags = out.get(start + FLAGS_OFFSET) & ~(STATEMENT_END | RELAXED_UNIQUE_CHECKS);
    out.put(
        start + FLAGS_OFFSET,
        (byte) (flags | NO_FOREIGN_KEY_CHECKS | (endsStatement ? STATEMENT_END : 0)));
  }
}
