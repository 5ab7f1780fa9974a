package dev.mpp.router.protocol;

import dev.mpp.router.protocol.PacketStream.Verdict;
import io.netty.buffer.ByteBuf;
import java.util.regex.Pattern;

/**
 * Reads along with one connection, without changing a byte. Once the bytes cannot be followed, as
 * under TLS or compression, the conversation is <em>opaque</em>: all bytes pass, and idleness is a
 * guess. Event-loop thread only.
 */
public final class Conversation {
  private static final int ER_NEW_ABORTING_CONNECTION = 1184;
  private static final int ER_OPTION_PREVENTS_STATEMENT = 1290;
  private static final int ER_READ_ONLY_MODE = 1836;

  /** The option's name is the same in every language of the error messages. */
  private static final Pattern READ_ONLY_OPTION = Pattern.compile("--(super-)?read-only");

  /** The command byte, MySQL's empty list of query attributes, and comments precede the verb. */
  private static final Pattern KILL =
      Pattern.compile(
          "(?is).(?:\\x00\\x01)?(?:\\s|/\\*M?!\\d*|/\\*.*?\\*/|(?:#|--\\s)[^\\n]*)*+KILL\\b");

  /** COM_STMT_CLOSE in a record of TLS 1.3. It has no reply, and some drivers end each query so. */
  private static final int ENCRYPTED_STATEMENT_CLOSE_BYTES = 31;

  /** The packets that the connection's owner can choose to withhold. */
  public enum Hazard {
    /** The client cancels a statement or a session, by an ID that is valid on one server only. */
    KILL,

    /** The server refuses a write because it is read-only. */
    READ_ONLY_ERROR,

    /** The server's {@code init_connect} has failed, which is how the login barrier refuses. */
    LOGIN_ABORTED
  }

  /** Decides about hazards. */
  public interface Filter {
    /** After a true result, nothing more passes in that direction, and the owner must close. */
    boolean withholds(Hazard hazard);
  }

  private final Filter filter;
  private final ExchangeTracker tracker = new ExchangeTracker();
  private final PacketStream requests = new PacketStream(this::inspectRequest);
  private final PacketStream responses = new PacketStream(this::inspectResponse);
  private boolean opaque;
  private boolean clientSpokeLast;

  public Conversation(Filter filter) {
    this.filter = filter;
  }

  /** Takes ownership of a client's bytes, and returns those to forward now. */
  public ByteBuf scanRequest(ByteBuf data) {
    clientSpokeLast |= !opaque || data.readableBytes() != ENCRYPTED_STATEMENT_CLOSE_BYTES;
    return requests.scan(data);
  }

  /** Takes ownership of a server's bytes, and returns those to forward now. */
  public ByteBuf scanResponse(ByteBuf data) {
    clientSpokeLast = false;
    return responses.scan(data);
  }

  /** Returns the last bytes of a client that has closed in the middle of a packet. */
  public ByteBuf finishRequests() {
    return requests.finish();
  }

  /** Returns the last bytes of a server that has closed in the middle of a packet. */
  public ByteBuf finishResponses() {
    return responses.finish();
  }

  public boolean isOpaque() {
    return opaque;
  }

  public boolean hasWithheld() {
    return requests.hasWithheld() || responses.hasWithheld();
  }

  /**
   * Returns whether every request has its whole reply. If the conversation is opaque, returns only
   * whether the server has sent anything since the last request.
   */
  public boolean isAnswered() {
    return opaque
        ? !clientSpokeLast
        : tracker.isAnswered() && requests.isBetweenPackets() && responses.isBetweenPackets();
  }

  /**
   * Returns whether the conversation is answered and, as far as can be seen, has no transaction.
   */
  public boolean isIdle() {
    return isAnswered() && (opaque || !tracker.isInTransaction());
  }

  private Verdict inspectRequest(Packet packet) {
    if (tracker.isCommand(packet) && isKill(packet) && filter.withholds(Hazard.KILL)) {
      return Verdict.WITHHOLD;
    }
    return tracker.onRequest(packet) ? Verdict.PASS : becomeOpaque();
  }

  private Verdict inspectResponse(Packet packet) {
    if (packet.type() == Packet.ERROR && withholdsError(packet)) {
      return Verdict.WITHHOLD;
    }
    return tracker.onResponse(packet) ? Verdict.PASS : becomeOpaque();
  }

  private Verdict becomeOpaque() {
    opaque = true;
    requests.passAll();
    responses.passAll();
    return Verdict.PASS_ALL;
  }

  private static boolean isKill(Packet packet) {
    return switch (packet.type()) {
      case ExchangeTracker.COM_PROCESS_KILL -> true;
      case ExchangeTracker.COM_QUERY, ExchangeTracker.COM_STMT_PREPARE ->
          mayStartWithKill(packet) && KILL.matcher(packet.text()).lookingAt();
      default -> false;
    };
  }

  /** Spares ordinary statements the regular expression. */
  private static boolean mayStartWithKill(Packet packet) {
    int first = packet.byteAt(packet.byteAt(1) == 0 ? 3 : 1);
    return first == 'K' || first == 'k' || first < 'A';
  }

  private boolean withholdsError(Packet packet) {
    return switch (packet.shortAt(1)) {
      case ER_OPTION_PREVENTS_STATEMENT ->
          READ_ONLY_OPTION.matcher(packet.text()).find()
              && filter.withholds(Hazard.READ_ONLY_ERROR);
      case ER_READ_ONLY_MODE -> filter.withholds(Hazard.READ_ONLY_ERROR);
      case ER_NEW_ABORTING_CONNECTION -> filter.withholds(Hazard.LOGIN_ABORTED);
      default -> false;
    };
  }
}
