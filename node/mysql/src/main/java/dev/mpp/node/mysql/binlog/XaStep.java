package dev.mpp.node.mysql.binlog;

import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One phase of an XA transaction in MySQL's binary log. Each phase has its own GTID.
 *
 * @param xid in the server's hexadecimal notation, which is safe to use in a statement. It is
 *     application data, and must not reach a message.
 * @param position the byte offset in the file
 */
public record XaStep(Kind kind, String xid, String gtid, String file, long position) {
  private static final Pattern STATEMENT =
      Pattern.compile("XA (START|COMMIT|ROLLBACK) (X'[0-9a-f]*',X'[0-9a-f]*',-?[0-9]+)");

  /** The statement with which the phase begins. */
  public enum Kind {
    /** The changes, up to {@code XA PREPARE} or a one-phase commit. */
    START,
    COMMIT,
    ROLLBACK
  }

  /** Returns empty for a transaction that is no part of an XA transaction. */
  public static Optional<XaStep> of(Transaction transaction) {
    return transaction.statements().stream()
        .findFirst()
        .map(STATEMENT::matcher)
        .filter(Matcher::matches)
        .map(
            statement ->
                new XaStep(
                    Kind.valueOf(statement.group(1)),
                    statement.group(2),
                    transaction.gtid(),
                    transaction.file(),
                    transaction.position()));
  }

  @Override
  public String toString() {
    return "XA " + kind + " " + gtid;
  }
}
