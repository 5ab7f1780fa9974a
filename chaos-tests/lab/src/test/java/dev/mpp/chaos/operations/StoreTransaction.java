package dev.mpp.chaos.operations;

import java.util.List;

/** The transactions of an application on {@code profiles/store.sql}. They share no row locks. */
public enum StoreTransaction {
  /** Nested units of work, of which one fails, and an update with a version column. */
  ORM(
      """
      UPDATE customer SET version = version + 1, preferences = JSON_OBJECT('batch', @batch) WHERE id = 1;
      INSERT INTO customer (email) VALUES (CONCAT('zoë-', @batch, '@example.com'));
      INSERT INTO purchase (customer_id, created_at) VALUES (LAST_INSERT_ID(), NOW(6));
      SET @purchase = LAST_INSERT_ID();
      SAVEPOINT s1;
      INSERT INTO item (purchase_id, title, price) VALUES (@purchase, 'it''s 🎁', 9.99), (@purchase, 'tea', 3);
      RELEASE SAVEPOINT s1;
      SAVEPOINT s2;
      INSERT INTO item (purchase_id, title, price) VALUES (@purchase, 'sold out', 1);
      ROLLBACK TO SAVEPOINT s2;
      UPDATE purchase SET state = 'paid' WHERE id = @purchase;
      """),
  /** Changes about 20,000 rows. */
  BATCH(
      """
      UPDATE product SET price = price + 0.01, score = score / 3;
      DELETE FROM product ORDER BY id LIMIT 100;
      """),
  /** Updates and inserts rows of 3 MB. */
  LARGE_ROWS(
      """
      UPDATE document SET body = REPEAT(RANDOM_BYTES(1000), 3000) WHERE id = 1;
      REPLACE INTO document VALUES (2 + @batch % 2, REPEAT(RANDOM_BYTES(1000), 3000));
      """),
  /** Writes about 12 MB. */
  IMPORT(
      """
      DELETE FROM imported;
      INSERT INTO imported SELECT id, REPEAT(HEX(RANDOM_BYTES(20)), 25) FROM product LIMIT 12000;
      """),
  /** Cannot be reverted, because the binary log omits the deleted items. */
  CASCADE("DELETE FROM purchase ORDER BY id LIMIT 1;\n"),
  /** Cannot be reverted. */
  DDL("") {
    @Override
    public String finalStatement(int batch) {
      return "ALTER TABLE imported ADD COLUMN added_" + batch + " INT";
    }

    @Override
    public String countQuery(int batch) {
      return "SELECT COUNT(*) FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'store'"
          + " AND COLUMN_NAME = 'added_%d'".formatted(batch);
    }

    @Override
    public String openingStatements(int batch) {
      return "USE store;\n";
    }
  };

  static final List<StoreTransaction> EVERYDAY = List.of(ORM, BATCH, LARGE_ROWS);

  private final String statements;

  StoreTransaction(String statements) {
    this.statements = statements;
  }

  /** Returns everything before the {@link #finalStatement}. Each batch number is used once. */
  public String openingStatements(int batch) {
    return "USE store;\nSET @batch = %d;\nSTART TRANSACTION;\n%sINSERT INTO audit (batch, action) VALUES (@batch, '%s');\n"
        .formatted(batch, statements, name());
  }

  /** Returns the statement that commits. */
  public String finalStatement(int batch) {
    return "COMMIT";
  }

  /** Returns a query that yields 1 on a server that has the transaction, and otherwise 0. */
  public String countQuery(int batch) {
    return "SELECT COUNT(*) FROM store.audit WHERE batch = %d AND action = '%s'"
        .formatted(batch, name());
  }
}
