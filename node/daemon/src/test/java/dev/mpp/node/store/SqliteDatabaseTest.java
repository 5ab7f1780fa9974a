package dev.mpp.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SqliteDatabaseTest {
  @TempDir Path directory;

  @Test
  void rollsBackOnStoreException() throws Exception {
    assertRollsBack(
        StoreException.class,
        () -> {
          throw new StoreException("injected");
        });
  }

  @Test
  void rollsBackOnUncheckedException() throws Exception {
    assertRollsBack(
        IllegalStateException.class,
        () -> {
          throw new IllegalStateException();
        });
  }

  @Test
  void rollsBackOnError() throws Exception {
    assertRollsBack(
        StackOverflowError.class,
        () -> {
          throw new StackOverflowError();
        });
  }

  private void assertRollsBack(
      Class<? extends Throwable> expected, SqliteDatabase.TransactionBody failure)
      throws Exception {
    try (SqliteDatabase database = SqliteDatabase.openDurable(directory.resolve("test.db"))) {
      database.execute("CREATE TABLE item (id INTEGER)");
      assertThrows(
          expected,
          () ->
              database.inTransaction(
                  () -> {
                    database.execute("INSERT INTO item VALUES (1)");
                    failure.run();
                  }));
      database.inTransaction(
          () -> assertEquals(0, database.queryLong("SELECT COUNT(*) FROM item")));
    }
  }
}
