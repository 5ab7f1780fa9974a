package dev.mpp.node.admin.table;

import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.sql.SqlQuoting;

/** A table and its schema. */
public record TableName(String schema, String name) {
  private static final int MAX_DISPLAYED_LENGTH = 300;

  /** Returns the quoted name for a statement. */
  public String sql() {
    return SqlQuoting.identifier(schema) + "." + SqlQuoting.identifier(name);
  }

  public boolean isApplicationTable() {
    return !schema.equals("mpp");
  }

  /** Returns the quoted name for a message, without control characters. */
  @Override
  public String toString() {
    return PlainText.sanitizeLine(sql(), MAX_DISPLAYED_LENGTH);
  }
}
