package dev.mpp.node.wire;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes application data from a message that an earlier release has stored. MPP 0.1 copied its
 * servers' errors and statements into messages, and both 0.1 and 0.2 copied XA IDs. A message is
 * cut where such data begins. Stateless.
 *
 * <p>A stored message does not name its release, so the patterns exempt the summaries that later
 * releases write in the same places.
 */
public final class StoredTextRedactor {
  private static final String WITHHELD = "[withheld: may quote application data]";

  /** The description of an SQL error by its number, and the usual errors of the I/O thread. */
  private static final String HARMLESS_ERROR =
      "error \\d+[ ;]|[Ee]rror (?:re)?connecting to |Got fatal error 1236 ";

  /** A server puts values in quotes, except in the error for a missing partition. */
  private static final String AFTER_ERROR_INTRODUCTION =
      "(?:thread stopped: |thread error: |had stopped: |is stopped \\(|cannot reach its source: "
          + "|nothing was reverted: |could not be compared: )"
          + "(?!%s)(?=.*(?:'|for value ))".formatted(HARMLESS_ERROR);

  /** {@code lc_messages} does not translate the first three texts. */
  private static final String BEFORE_ERROR =
      "(?=Could not execute |Error '|Error executing |Duplicate entry |Query: ')";

  /** A statement's keywords and the table of DDL. */
  private static final String SUMMARY =
      "(?:idle|a statement|[A-Z]+(?: (?:TABLES?|INDEX|DATABASE|SCHEMA)(?: [\\w$.`]+)?"
          + "| (?:DATA|XML|TEMPORARY|USER|ROLE|PRIVILEGES|HOSTS|STATUS|LOGS))?)";

  private static final String BEFORE_STATEMENT =
      ("\\(session \\d+: (?!%1$s\\))"
              + "|is not a row change: (?!%1$s(?:$|[;)]|[.,] ))"
              + "|remove errant transactions that change no rows: (?!%1$s(?:; %1$s)*(?:; …)? \\(\\d)")
          .formatted(SUMMARY);

  private static final String BEFORE_XA_ID =
      "(?:prepared XA transactions? \\(?|XA COMMIT for |prepared since its start: )(?=X?')";

  private static final Pattern START_OF_DATA =
      Pattern.compile(
          String.join("|", AFTER_ERROR_INTRODUCTION, BEFORE_ERROR, BEFORE_STATEMENT, BEFORE_XA_ID),
          Pattern.DOTALL);

  private StoredTextRedactor() {}

  /** Returns the message up to its first application data, followed by a note if there is any. */
  public static String redact(String message) {
    Matcher start = START_OF_DATA.matcher(message);
    return start.find() ? message.substring(0, start.end()) + WITHHELD : message;
  }
}
