package dev.mpp.dns.transfer;

import dev.mpp.dns.answer.Response;
import dev.mpp.dns.record.DnsName;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.TSIGRecord;

/**
 * One signed request and the messages that answer it (RFC 8945 section 5); dnsjava computes and
 * compares the codes. Not thread-safe.
 *
 * <p>Each code covers the one before it, so that nobody can leave out, repeat or reorder a message
 * of a transfer; here every message of an answer is signed, which the RFC allows and everybody
 * understands.
 */
final class TsigExchange {
  private static final int LEAST_OCTETS = 10;

  private final Message request;
  private final @Nullable TsigKey key;
  private final int error;
  private TSIGRecord last;
  private boolean first = true;

  /**
   * @param key null if the request names none that is known here
   * @param error section 5.2, as {@link Rcode} numbers it
   */
  private TsigExchange(Message request, TSIGRecord signature, @Nullable TsigKey key, int error) {
    this.request = request;
    this.last = signature;
    this.key = key;
    this.error = error;
  }

  /**
   * Judges a request.
   *
   * @param length octets of the packet that are the message
   * @param now seconds since 1970
   * @return null if its signature is malformed, or of an impossible length (section 5.2.2.1)
   */
  static @Nullable TsigExchange of(byte[] packet, int length, List<TsigKey> keys, long now) {
    byte[] octets = Arrays.copyOf(packet, length);
    Message request;
    try {
      request = new Message(octets);
    } catch (IOException e) {
      return null;
    }
    TSIGRecord signature = request.getTSIG();
    if (signature == null || signature.getDClass() != DClass.ANY || signature.getTTL() != 0) {
      return null;
    }
    TsigKey key = find(signature, keys);
    if (key == null) {
      return new TsigExchange(request, signature, null, Rcode.BADKEY);
    }
    int full = key.algorithm().octets();
    int given = signature.getSignature().length;
    if (given > full || given < Math.max(LEAST_OCTETS, full / 2)) {
      return null;
    }
    int error = key.tsig(at(now)).verify(request, octets, null);
    boolean truncated = error == Rcode.NOERROR && given < full;
    return new TsigExchange(request, signature, key, truncated ? Rcode.BADTRUNC : error);
  }

  private static @Nullable TsigKey find(TSIGRecord signature, List<TsigKey> keys) {
    for (TsigKey key : keys) {
      if (key.name().equals(DnsName.of(signature.getName()))) {
        return key.algorithm().wireName().equals(signature.getAlgorithm()) ? key : null;
      }
    }
    return null;
  }

  /** The key that the client has proven to know now, or null. */
  @Nullable TsigKey proven() {
    return error == Rcode.NOERROR ? key : null;
  }

  /** Octets that {@link #sign} adds to a message at most. */
  int room() {
    return key == null
        ? unsigned(0).toWire(Section.ADDITIONAL).length
        : key.tsig(at(0)).recordLength();
  }

  /**
   * Appends the TSIG record to a complete message. It has a code if the client has proven that it
   * knows the key, now or at another time.
   *
   * @param now seconds since 1970
   */
  void sign(Response message, long now) {
    if (key == null) {
      last = unsigned(now);
    } else {
      byte[] octets = Arrays.copyOf(message.bytes(), message.length());
      last = key.tsig(at(now)).generate(request, octets, error, last, first);
    }
    first = false;
    message.appendAdditional(last.toWire(Section.ADDITIONAL));
  }

  private TSIGRecord unsigned(long now) {
    return new TSIGRecord(
        last.getName(),
        DClass.ANY,
        0,
        last.getAlgorithm(),
        Instant.ofEpochSecond(now),
        TSIG.FUDGE,
        new byte[0],
        request.getHeader().getID(),
        error,
        new byte[0]);
  }

  private static Clock at(long now) {
    return Clock.fixed(Instant.ofEpochSecond(now), ZoneOffset.UTC);
  }
}
