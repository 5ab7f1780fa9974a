package dev.mpp.dns.socket;

import dev.mpp.dns.answer.AnswerEngine;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.answer.ResponseBuffer;
import dev.mpp.dns.answer.ServerCookies;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.limit.ResponseLimiter;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.transfer.TransferQueryHandler;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.zone.AnswerTable;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Processes packets for one thread or connection: reads the table and clocks, answers, applies rate
 * limits and updates counters. A failure affects only the packet that caused it. Not thread-safe.
 */
public final class QueryHandler {
  private static final System.Logger LOG = System.getLogger(QueryHandler.class.getName());

  /**
   * The state shared by all handlers of a responder.
   *
   * @param nanoClock the clock of the table's deadlines
   * @param unixSeconds the wall clock for cookies and signatures
   * @param limiter null without rate limits
   * @param transfers null without secondaries
   */
  public record SharedContext(
      Supplier<AnswerTable> table,
      LongSupplier nanoClock,
      LongSupplier unixSeconds,
      DnsServerIdentity identity,
      Optional<ServerCookies> cookies,
      @Nullable ResponseLimiter limiter,
      @Nullable TransferZones transfers,
      DnsCounters counters) {}

  private final SharedContext shared;
  private final DnsCounters counters;
  private final @Nullable ResponseLimiter limiter;
  private final boolean cookiesEnabled;
  private final AnswerEngine engine;
  private final TransferQueryHandler transferHandler;
  private final ResponseBuffer response = new ResponseBuffer();
  private long limitedCount;
  private boolean isTransferOrTsig;
  private boolean intact = true;

  public QueryHandler(SharedContext shared) {
    this.shared = shared;
    this.counters = shared.counters();
    this.limiter = shared.limiter();
    this.cookiesEnabled = shared.cookies().isPresent();
    this.engine = new AnswerEngine(shared.identity(), shared.cookies());
    this.transferHandler = new TransferQueryHandler(engine, shared.transfers(), counters);
  }

  /**
   * Writes the answer to a packet into {@link #response}.
   *
   * @param client the source address; this method sets the arrival time
   * @return false if no response must be sent
   */
  public boolean handle(byte[] packet, int length, QuerySource client, Transport transport) {
    if (cookiesEnabled) {
      client.setTime(shared.unixSeconds().getAsLong());
    }
    long nowNanos = shared.nanoClock().getAsLong();
    boolean answered = answer(packet, length, client, nowNanos, transport);
    counters.countQuery(transport, engine.queryType());
    if (!answered) {
      counters.countEvent(DnsCounters.Event.UNANSWERED);
      return false;
    }
    DnsCounters.Event signingFailure = engine.signingFailure();
    if (signingFailure != null) {
      counters.countEvent(signingFailure);
    }
    if (!applyRateLimit(client, nowNanos, transport)) {
      return false;
    }
    counters.countResponse(response.rcode());
    if (response.isTruncated()) {
      counters.countEvent(DnsCounters.Event.TRUNCATED);
    }
    return true;
  }

  /**
   * Builds the response to a query, using SERVFAIL after an internal error.
   *
   * @return whether there is a response to send
   */
  private boolean answer(
      byte[] packet, int length, QuerySource client, long nowNanos, Transport transport) {
    isTransferOrTsig = false;
    try {
      boolean answered =
          engine.answer(
              packet, length, client, shared.table().get(), nowNanos, transport, response);
      isTransferOrTsig = answered && transferHandler.appliesToLastQuery();
      if (isTransferOrTsig) {
        transferHandler.answer(
            client, transport, nowNanos, shared.unixSeconds().getAsLong(), response);
      }
      return answered;
    } catch (RuntimeException | Error e) {
      // Catch Error too: answering SERVFAIL is better than silently losing a worker.
      reportInternalError(e);
      transferHandler.endTransfer();
      return engine.respondServfail(packet, length, response);
    }
  }

  /**
   * Returns whether to send the response, which may have been replaced by a short TC or cookie
   * response.
   */
  private boolean applyRateLimit(QuerySource client, long nowNanos, Transport transport) {
    boolean validCookie = cookiesEnabled && engine.hasValidServerCookie(client);
    if (validCookie) {
      counters.countEvent(DnsCounters.Event.COOKIE_VALID);
    }
    if (limiter == null || (isTransferOrTsig && transferHandler.isAuthenticated())) {
      return true;
    }
    if (validCookie || transport == Transport.TCP) {
      limiter.markVerified(client, nowNanos);
      return true;
    }
    return switch (limiter.decide(
        client, response.rcode(), engine.rateLimitKey(), nowNanos, limitedCount)) {
      case SEND -> true;
      case DROP -> {
        limitedCount++;
        counters.countEvent(DnsCounters.Event.LIMITED);
        yield false;
      }
      case SLIP -> {
        limitedCount++;
        boolean slipped = engine.respondSlip(client, transport, response);
        counters.countEvent(slipped ? DnsCounters.Event.SLIPPED : DnsCounters.Event.LIMITED);
        yield slipped;
      }
    };
  }

  /** Logs only the 1st, 2nd, 4th, 8th … failure, so that bad packets cannot flood the log. */
  private void reportInternalError(Throwable e) {
    counters.countEvent(DnsCounters.Event.INTERNAL_ERROR);
    long count = counters.events(DnsCounters.Event.INTERNAL_ERROR);
    if (Long.bitCount(count) == 1) {
      LOG.log(
          System.Logger.Level.ERROR, "failed to answer a query (" + count + " failures so far)", e);
    }
  }

  /** Writes the next message of a zone transfer. Returns false if there is none. */
  public boolean nextMessage(QuerySource client) {
    try {
      boolean hasNext =
          transferHandler.nextMessage(client, shared.unixSeconds().getAsLong(), response);
      if (hasNext) {
        counters.countResponse(response.rcode());
      }
      return hasNext;
    } catch (RuntimeException | Error e) {
      reportInternalError(e);
      transferHandler.endTransfer();
      intact = false;
      return false;
    }
  }

  /** Returns false if a transfer failed midway, in which case the connection must be closed. */
  boolean isIntact() {
    return intact;
  }

  public void abortTransfer() {
    transferHandler.endTransfer();
  }

  public ResponseBuffer response() {
    return response;
  }
}
