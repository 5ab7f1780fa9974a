package dev.mpp.router.protocol;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks which replies a client still expects, and whether its session is in a transaction.
 *
 * <p>Follows "Client/Server Protocol" in the source documentation of MySQL and the manual of
 * MariaDB. The methods for packets return false for anything that this class cannot follow, after
 * which its answers are meaningless.
 */
final class ExchangeTracker {
  static final int COM_QUERY = 0x03;
  static final int COM_PROCESS_KILL = 0x0c;
  static final int COM_STMT_PREPARE = 0x16;

  private static final int PROTOCOL_VERSION = 10;
  private static final int PROGRESS_REPORT = 0xffff;
  private static final int MAX_PIPELINED_COMMANDS = 1_024;

  private static final int CLIENT_COMPRESS = 1 << 5;
  private static final int CLIENT_PROTOCOL_41 = 1 << 9;
  private static final int CLIENT_SSL = 1 << 11;
  private static final int CLIENT_DEPRECATE_EOF = 1 << 24;
  private static final int CLIENT_OPTIONAL_RESULTSET_METADATA = 1 << 25;
  private static final int CLIENT_ZSTD_COMPRESSION = 1 << 26;
  private static final int UNSUPPORTED_CAPABILITIES =
      CLIENT_COMPRESS | CLIENT_SSL | CLIENT_OPTIONAL_RESULTSET_METADATA | CLIENT_ZSTD_COMPRESSION;

  private static final int STATUS_IN_TRANSACTION = 0x01;
  private static final int STATUS_MORE_RESULTS = 0x08;
  private static final int STATUS_CURSOR_EXISTS = 0x40;

  /** The next part of a reply. An error ends any of them. */
  private enum Reply {
    /** Authentication packets, up to an OK. */
    LOGIN,

    /** An OK, a request for a local file, or the column count of a result set. */
    RESULT,

    /** Column definitions, up to an EOF. */
    COLUMNS,

    /** Rows, up to an EOF. Without the EOF in between, the column definitions count as rows. */
    ROWS,

    /** The numbers of a prepared statement's columns and parameters. */
    PREPARED,

    /** A known number of packets. */
    DEFINITIONS,

    /** One packet of text. */
    STATISTICS
  }

  private final Deque<Reply> replies = new ArrayDeque<>(2);
  private int capabilities;
  private boolean greeted;
  private boolean loginSent;
  private boolean uploading;
  private boolean inTransaction;
  private int remainingDefinitions;

  boolean isAnswered() {
    return loginSent && replies.isEmpty();
  }

  boolean isInTransaction() {
    return inTransaction;
  }

  /** Tests a client's packet before {@link #onRequest} has seen it. */
  boolean isCommand(Packet packet) {
    return loginSent && !uploading && packet.sequence() == 0;
  }

  boolean onRequest(Packet packet) {
    if (isCommand(packet)) {
      return onCommand(packet.type()) && replies.size() <= MAX_PIPELINED_COMMANDS;
    }
    if (uploading) {
      uploading = packet.length() > 0;
      return true;
    }
    if (loginSent) {
      return replies.peek() == Reply.LOGIN;
    }
    loginSent = true;
    capabilities &= packet.shortAt(0) | packet.shortAt(2) << 16;
    replies.add(Reply.LOGIN);
    return (capabilities & (CLIENT_PROTOCOL_41 | UNSUPPORTED_CAPABILITIES)) == CLIENT_PROTOCOL_41;
  }

  private boolean onCommand(int command) {
    return switch (command) {
      // QUIT, STMT_SEND_LONG_DATA and STMT_CLOSE have no reply.
      case 0x01, 0x18, 0x19 -> true;
      case COM_QUERY, COM_PROCESS_KILL -> replies.add(Reply.RESULT);
      // INIT_DB, REFRESH, PROCESS_INFO, DEBUG, PING, SET_OPTION, RESET_CONNECTION
      case 0x02, 0x07, 0x0a, 0x0d, 0x0e, 0x1b, 0x1f -> replies.add(Reply.RESULT);
      // STMT_EXECUTE, STMT_RESET, and MariaDB's STMT_BULK_EXECUTE
      case 0x17, 0x1a, 0xfa -> replies.add(Reply.RESULT);
      // FIELD_LIST, STMT_FETCH
      case 0x04, 0x1c -> replies.add(Reply.ROWS);
      case 0x09 -> replies.add(Reply.STATISTICS);
      // CHANGE_USER
      case 0x11 -> replies.add(Reply.LOGIN);
      case COM_STMT_PREPARE -> replies.add(Reply.PREPARED);
      default -> false;
    };
  }

  boolean onResponse(Packet packet) {
    if (!greeted) {
      greeted = true;
      // The version's terminator, a connection ID, eight bytes of the nonce, and a filler.
      int flags = packet.text().indexOf(0) + 14;
      capabilities = packet.shortAt(flags) | packet.shortAt(flags + 5) << 16;
      return packet.type() == PROTOCOL_VERSION;
    }
    int type = packet.type();
    if (type == Packet.ERROR) {
      // An error has no status, so a transaction counts as open until the next OK.
      if (packet.shortAt(1) != PROGRESS_REPORT) {
        replies.poll();
      }
      return true;
    }
    Reply reply = replies.peek();
    if (reply == null) {
      return false;
    }
    // A row can also start with this byte, but only if it fills its packet.
    boolean isEnd = type == Packet.END && packet.length() < Packet.MAX_LENGTH;
    switch (reply) {
      case LOGIN -> {
        if (type == Packet.OK) {
          finishResult(packet);
        }
      }
      case RESULT -> {
        if (type == Packet.OK || isEnd) {
          finishResult(packet);
        } else if (type == Packet.UPLOAD_REQUEST) {
          uploading = true;
        } else {
          continueWith(hasEofAfterDefinitions() ? Reply.COLUMNS : Reply.ROWS);
        }
      }
      case COLUMNS -> {
        if (isEnd && (statusOf(packet) & STATUS_CURSOR_EXISTS) != 0) {
          finishResult(packet);
        } else if (isEnd) {
          continueWith(Reply.ROWS);
        }
      }
      case ROWS -> {
        if (isEnd) {
          finishResult(packet);
        }
      }
      case PREPARED -> {
        continueWith(Reply.DEFINITIONS);
        expectDefinitions(countPackets(packet.shortAt(5)) + countPackets(packet.shortAt(7)));
      }
      case DEFINITIONS -> expectDefinitions(remainingDefinitions - 1);
      case STATISTICS -> replies.remove();
    }
    return true;
  }

  private boolean hasEofAfterDefinitions() {
    return (capabilities & CLIENT_DEPRECATE_EOF) == 0;
  }

  private int countPackets(int definitions) {
    return definitions > 0 && hasEofAfterDefinitions() ? definitions + 1 : definitions;
  }

  private void expectDefinitions(int count) {
    remainingDefinitions = count;
    if (count == 0) {
      replies.remove();
    }
  }

  private void continueWith(Reply next) {
    replies.remove();
    replies.push(next);
  }

  private void finishResult(Packet packet) {
    int status = statusOf(packet);
    inTransaction = (status & STATUS_IN_TRANSACTION) != 0;
    replies.remove();
    if ((status & STATUS_MORE_RESULTS) != 0) {
      replies.push(Reply.RESULT);
    }
  }

  /** An EOF has five bytes. An OK has at least seven, also where it takes the place of an EOF. */
  private static int statusOf(Packet packet) {
    return packet.shortAt(packet.length() < 7 ? 3 : packet.skipNumber(packet.skipNumber(1)));
  }
}
