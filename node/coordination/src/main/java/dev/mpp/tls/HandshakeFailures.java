package dev.mpp.tls;

import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/** Describes failed TLS handshakes for the journal. */
public final class HandshakeFailures {
  private static final int MAX_LENGTH = 300;

  private HandshakeFailures() {}

  /** Describes an exception from the TLS engine. Returns empty if the peer merely disconnected. */
  public static Optional<String> describe(Throwable cause) {
    return certificateRejection(cause)
        .or(() -> protocolFailure(cause))
        .map(HandshakeFailures::abbreviate);
  }

  /** Removes the middle of a long message, because the cause is usually at the end. */
  private static String abbreviate(String text) {
    int half = MAX_LENGTH / 2;
    return text.length() <= MAX_LENGTH
        ? text
        : text.substring(0, half) + "…" + text.substring(text.length() - half + 1);
  }

  /**
   * Describes the failure of an incoming handshake, including a disconnect. A TLS 1.3 client
   * finishes before the server has validated its certificate, so a client that disconnects
   * immediately was never accepted, whatever it presented.
   */
  public static String describeInbound(Throwable cause) {
    return describe(cause).orElse("the peer disconnected during the TLS handshake");
  }

  /** Returns the reason why this side rejected the peer's certificate; empty for other failures. */
  public static Optional<String> certificateRejection(Throwable cause) {
    return causeChain(cause).stream()
        .filter(t -> t instanceof CertificateException)
        .flatMap(t -> Stream.ofNullable(t.getMessage()))
        .findFirst();
  }

  /** Returns whether the peer answered with something other than TLS. */
  public static boolean isPlaintextPeer(Throwable cause) {
    return causeChain(cause).stream().anyMatch(HandshakeFailures::isNotTlsRecord);
  }

  /** Returns whether the peer sent an alert about this side's certificate (RFC 8446, 6.2). */
  public static boolean isRejectedByPeer(Throwable cause) {
    return causeChain(cause).stream()
        .filter(t -> t instanceof SSLException)
        .map(t -> String.valueOf(t.getMessage()).toLowerCase(Locale.ROOT))
        .anyMatch(text -> text.matches("(?s).*alert.*(certificate|unknown_ca|decrypt_error).*"));
  }

  private static boolean isNotTlsRecord(Throwable failure) {
    return failure.getClass().getSimpleName().equals("NotSslRecordException");
  }

  /** Returns the exception and its causes, root cause last, up to 20 in total. */
  public static List<Throwable> causeChain(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(20).toList();
  }

  /**
   * Describes the TLS protocol error in the cause chain. Returns empty if there is none or the
   * connection was merely closed.
   */
  private static Optional<String> protocolFailure(Throwable cause) {
    for (Throwable t : causeChain(cause)) {
      if (isNotTlsRecord(t)) {
        // Do not quote the message, which contains the received bytes.
        return Optional.of("the peer does not use TLS");
      }
      if (t instanceof SSLException && t.getMessage() != null) {
        return translateSslMessage(t.getMessage() + rootCauseSuffix(cause));
      }
    }
    return Optional.empty();
  }

  /**
   * Describes the root cause, because the engine's own message is often just "Unexpected
   * exception".
   */
  private static String rootCauseSuffix(Throwable cause) {
    Throwable t = causeChain(cause).getLast();
    String message = t.getMessage() == null ? "" : ": " + t.getMessage();
    return t instanceof SSLException ? "" : ": " + t.getClass().getSimpleName() + message;
  }

  /**
   * Converts a TLS library error to an explanation for operators, or returns empty if the
   * connection was merely closed.
   */
  private static Optional<String> translateSslMessage(String text) {
    String lower = text.toLowerCase(Locale.ROOT);
    if (lower.contains("empty client certificate") || lower.contains("empty certificate")) {
      return Optional.of("the peer presented no certificate");
    }
    if (lower.contains("unrecognized ssl message")) {
      return Optional.of("the peer does not use TLS");
    }
    // These two are closure alerts, not errors (RFC 8446, section 6.1).
    if (lower.contains("user_canceled") || lower.contains("close_notify")) {
      return Optional.empty();
    }
    if (lower.contains("alert")) {
      String alert = text.substring(Math.max(text.lastIndexOf(' '), text.lastIndexOf(':')) + 1);
      return Optional.of(
          "the peer rejected the certificate or does not support TLS 1.3 (" + alert + ")");
    }
    return Stream.of("closed", "terminated", "failure when writing").anyMatch(lower::contains)
        ? Optional.empty()
        : Optional.of("the handshake failed: " + text);
  }
}
