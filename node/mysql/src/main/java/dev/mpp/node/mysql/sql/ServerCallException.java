package dev.mpp.node.mysql.sql;

import dev.mpp.core.model.PollFailure;
import dev.mpp.core.text.PlainText;
import dev.mpp.mysqlguard.PasswordWithheldException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A failed call to a database server. This is the one place where driver exceptions are classified.
 */
public final class ServerCallException extends Exception {
  /** The driver's prefix for an error that a server sends instead of its greeting. */
  private static final String SERVER_MESSAGE_PREFIX = "message from server: \"";

  /** Limits text from a server. MPP's own messages are shorter. */
  private static final int MAX_MESSAGE_LENGTH = 500;

  /**
   * The driver's message for a plugin that is unknown or was disabled because it would reveal the
   * password.
   */
  private static final String UNSUPPORTED_PLUGIN_MESSAGE = "Unable to load authentication plugin";

  /**
   * The driver's message (NativeProtocol) when required TLS is unavailable. It has no error code.
   */
  private static final String NO_TLS_MESSAGE =
      "SSL Connection required, but not provided by server";

  public enum Kind {
    /** The connection was refused because nothing listens on the port. */
    REFUSED,
    /** The server did not respond in time. */
    TIMEOUT,
    /** The connection broke, or could not be made for another reason. */
    LOST,
    /** The server answered with an error; the connection is fine. */
    SQL
  }

  private final Kind kind;
  private final PollFailure failure;
  private final int errorCode;

  public ServerCallException(Kind kind, String message) {
    this(kind, defaultFailureOf(kind), message, 0, null);
  }

  public ServerCallException(Kind kind, PollFailure failure, String message) {
    this(kind, failure, message, 0, null);
  }

  private ServerCallException(
      Kind kind, PollFailure failure, String message, int errorCode, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
    this.failure = failure;
    this.errorCode = errorCode;
  }

  private static PollFailure defaultFailureOf(Kind kind) {
    return switch (kind) {
      case REFUSED -> PollFailure.REFUSED;
      case TIMEOUT -> PollFailure.NO_ANSWER;
      case LOST -> PollFailure.RESET;
      case SQL -> PollFailure.QUERY_FAILED;
    };
  }

  /** Creates the exception for a timeout at the given stage of a login or query. */
  public static ServerCallException timeout(PollFailure stage) {
    return new ServerCallException(Kind.TIMEOUT, stage, stage.description());
  }

  /**
   * Returns the category shown to operators. The message starts with its wording or is more
   * specific.
   */
  public PollFailure failure() {
    return failure;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the server's error code, or 0 if there is none. */
  public int errorCode() {
    return errorCode;
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /**
   * Classifies a failure as a timeout, refused connection, lost connection or SQL error, unwrapping
   * an {@code ExecutionException} first.
   */
  public static ServerCallException of(Throwable problem) {
    if (problem instanceof ServerCallException translated) {
      return translated;
    }
    if (problem instanceof ExecutionException && problem.getCause() != null) {
      return of(problem.getCause());
    }
    PollFailure failure = classify(problem);
    if (failure == PollFailure.REFUSED || isTimeout(failure)) {
      Kind kind = isTimeout(failure) ? Kind.TIMEOUT : Kind.REFUSED;
      return new ServerCallException(kind, failure, failure.description(), 0, problem);
    }
    int code = problem instanceof SQLException sql ? sql.getErrorCode() : 0;
    String message = (code == 0 ? "" : "error " + code + ": ") + briefMessage(problem, code);
    Kind kind =
        problem instanceof SQLException sql && !isConnectionLost(sql) ? Kind.SQL : Kind.LOST;
    boolean plain = kind == Kind.SQL && failure == PollFailure.QUERY_FAILED;
    return new ServerCallException(
        kind, failure, plain ? message : failure.describe(message), code, problem);
  }

  /**
   * Returns whether the session is gone, as shown by a missing error code, SQLSTATE class 08 or an
   * error with which the server ends a session.
   */
  private static boolean isConnectionLost(SQLException e) {
    String state = e.getSQLState();
    return e.getErrorCode() == 0
        || e.getErrorCode() == 1053 // server shutdown in progress
        || e.getErrorCode() == 1927 // connection was killed (MariaDB)
        || e.getErrorCode() == 3169 // session was killed (MySQL)
        || e.getErrorCode() == 4031 // wait_timeout passed (MySQL)
        || (state != null && state.startsWith("08"));
  }

  /**
   * Returns the sanitized first line of the server's message, or of the root cause if there is no
   * error code.
   */
  private static String briefMessage(Throwable problem, int code) {
    Throwable cause = problem;
    while (code == 0 && cause.getCause() != null) {
      cause = cause.getCause();
    }
    String text =
        cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    if (text.startsWith(UNSUPPORTED_PLUGIN_MESSAGE)) {
      text =
          "the server requests authentication plugin"
              + text.substring(UNSUPPORTED_PLUGIN_MESSAGE.length())
              + " MPP does not support it";
    }
    int quoted = text.indexOf(SERVER_MESSAGE_PREFIX);
    if (quoted >= 0) {
      text = text.substring(quoted + SERVER_MESSAGE_PREFIX.length()).replaceFirst("\"$", "");
    }

    // Text from a server must not control a terminal or flood a log.
    return PlainText.sanitizeLine(text.split("\n", 2)[0], MAX_MESSAGE_LENGTH);
  }

  /** Creates the exception for an interrupted wait and restores the thread's interrupt flag. */
  public static ServerCallException interrupted() {
    Thread.currentThread().interrupt();
    return new ServerCallException(Kind.TIMEOUT, "interrupted");
  }

  /** The connection was accepted, but the server's greeting did not arrive in time. */
  public static final class GreetingTimeoutException extends SocketTimeoutException {}

  static boolean isTimeout(PollFailure failure) {
    return failure == PollFailure.NO_ANSWER
        || failure == PollFailure.NO_GREETING
        || failure == PollFailure.CONNECT_TIMEOUT;
  }

  /**
   * Classifies a cause chain. Socket errors take precedence over their interpretation by higher
   * layers.
   */
  private static PollFailure classify(Throwable problem) {
    PollFailure socketFailure = null;
    boolean tls = false;
    for (Throwable cause = problem; cause != null; cause = cause.getCause()) {
      PollFailure causeFailure = classifySocketError(cause);
      socketFailure = causeFailure == null ? socketFailure : causeFailure;
      String text = String.valueOf(cause.getMessage());
      if (cause instanceof PasswordWithheldException refusal) {
        return refusal.isEncrypted() ? PollFailure.IDENTITY_UNVERIFIED : PollFailure.UNENCRYPTED;
      }
      if (text.startsWith(UNSUPPORTED_PLUGIN_MESSAGE)) {
        return PollFailure.AUTHENTICATION;
      }
      if (text.contains(NO_TLS_MESSAGE)) {
        return PollFailure.TLS;
      }
      tls |= cause instanceof SSLException;
    }
    if (socketFailure != null && socketFailure != PollFailure.RESET) {
      return socketFailure;
    }
    if (problem instanceof SQLException sql && sql.getErrorCode() != 0) {
      return classifyServerError(sql.getErrorCode());
    }
    return tls && socketFailure == null ? PollFailure.TLS : PollFailure.RESET;
  }

  /** Returns the poll failure for a network exception, or null for any other exception. */
  private static @Nullable PollFailure classifySocketError(Throwable cause) {
    String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
    return switch (cause) {
      case GreetingTimeoutException _ -> PollFailure.NO_GREETING;
      case SocketTimeoutException _ ->
          text.startsWith("connect") ? PollFailure.CONNECT_TIMEOUT : PollFailure.NO_ANSWER;
      case UnknownHostException _ -> PollFailure.UNRESOLVED;
      case NoRouteToHostException _ -> PollFailure.UNREACHABLE;
      case ConnectException _ when text.contains("refused") -> PollFailure.REFUSED;
      case ConnectException _ when text.contains("timed out") -> PollFailure.CONNECT_TIMEOUT;
      case SocketException _ ->
          text.contains("unreachable") ? PollFailure.UNREACHABLE : PollFailure.RESET;
      default -> null;
    };
  }

  /**
   * Returns whether another password might succeed: access was denied or the password has expired.
   * False if the account is locked.
   */
  public boolean isPasswordRejected() {
    return switch (errorCode) {
      case 1045, 1698, 1820, 1862 -> true;
      default -> false;
    };
  }

  /** Maps codes from the MySQL and MariaDB error references, which agree where both define one. */
  private static PollFailure classifyServerError(int code) {
    return switch (code) {
      case 1040 -> PollFailure.TOO_MANY_CONNECTIONS;
      // ER_TOO_MANY_USER_CONNECTIONS, ER_USER_LIMIT_REACHED
      case 1203, 1226 -> PollFailure.ACCOUNT_LIMIT;
      // Access denied, password expired, authentication plugin missing or refusing, account locked
      // (two codes), or temporarily locked after failed logins (two codes).
      case 1044, 1045, 1251, 1275, 1524, 1698, 1820, 1862, 3118, 3955, 4150, 4151 ->
          PollFailure.AUTHENTICATION;
      // ER_HOST_IS_BLOCKED, ER_HOST_NOT_PRIVILEGED
      case 1129, 1130 -> PollFailure.HOST_DENIED;
      // ER_SECURE_TRANSPORT_REQUIRED and the client's SSL_CONNECTION_ERROR.
      case 2026, 3159 -> PollFailure.TLS;
      // Access to a table, column, privilege or procedure was denied in an open session; or an MPP
      // procedure (ER_SP_DOES_NOT_EXIST) or its definer (ER_NO_SUCH_USER) was dropped.
      case 1142, 1143, 1227, 1305, 1370, 1449 -> PollFailure.MISSING_PRIVILEGES;
      case 3032 -> PollFailure.OFFLINE_MODE;
      case 1053 -> PollFailure.SHUTTING_DOWN;
      // The MariaDB and MySQL codes, respectively.
      case 1927, 3169 -> PollFailure.KILLED;
      // ER_CLIENT_INTERACTION_TIMEOUT
      case 4031 -> PollFailure.RESET;
      default -> PollFailure.QUERY_FAILED;
    };
  }
}
