package dev.mpp.node.dns;

import dev.mpp.checkpoints.dns.DnsClient;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.Type;

/**
 * Sends NOTIFY (RFC 1996) over UDP to one secondary until it acknowledges the latest serial. Runs
 * on its own thread.
 *
 * <p>NOTIFY is only a hint to query the SOA, so every site notifies every secondary. A secondary
 * that one site cannot reach is still notified by another.
 */
public final class ZoneNotify extends OutboundDnsWorker {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** Attempt outcomes, whose names are metric labels. */
  enum Result {
    ACKNOWLEDGED,
    REFUSED,
    UNANSWERED
  }

  final InetSocketAddress server;
  private final Name zone;
  private final Optional<DnsOutbound.KeySource> key;
  private volatile long latestSerial = -1;
  private volatile long acknowledgedSerial = -1;
  private volatile String lastError = "";

  /** The serial for which {@code attempts} is counted. */
  private long attemptedSerial = -1;

  private int attempts;
  private long nextAttemptNanos;

  /**
   * Creates a sender without starting it.
   *
   * @param zone the zone with a trailing dot
   * @param key the TSIG key, if messages are signed
   */
  public ZoneNotify(String zone, InetSocketAddress server, Optional<DnsOutbound.KeySource> key) {
    super(Thread.ofVirtual().name("dns-notify"));
    this.zone = Name.fromConstantString(zone);
    this.server = server;
    this.key = key;
  }

  /** Schedules a NOTIFY for a new serial without blocking. */
  public void announce(long serial) {
    latestSerial = serial;
    wake();
  }

  /** Retries indefinitely with backoff, so that the warning clears once the problem is fixed. */
  @Override
  long step() {
    long serial = latestSerial;
    if (serial != attemptedSerial) {
      attemptedSerial = serial;
      attempts = 0;
      nextAttemptNanos = System.nanoTime();
    }
    if (acknowledgedSerial != serial && nextAttemptNanos - System.nanoTime() <= 0) {
      sendNotify(serial);
      nextAttemptNanos = System.nanoTime() + backoffNanos(attempts++, 500, 30_000);
    }
    return acknowledgedSerial == serial
        ? IDLE_MILLIS
        : Math.max(1, (nextAttemptNanos - System.nanoTime()) / 1_000_000);
  }

  /**
   * Sends one DNS NOTIFY over UDP and records the outcome.
   *
   * @param serial the zone serial to record as acknowledged on success
   */
  private void sendNotify(long serial) {
    Message notify = new Message();
    notify.getHeader().setOpcode(Opcode.NOTIFY);
    notify.getHeader().setFlag(Flags.AA);
    notify.addRecord(Record.newRecord(zone, Type.SOA, DClass.IN), Section.QUESTION);
    try {
      Optional<TSIG> tsig =
          key.isEmpty() ? Optional.empty() : Optional.of(key.get().read(false).tsig());
      int rcode = new DnsClient(server, TIMEOUT, tsig).exchange(notify, false).getRcode();
      if (rcode == Rcode.NOERROR) {
        recordResult(Result.ACKNOWLEDGED);
        acknowledgedSerial = serial;
        lastError = "";
      } else {
        recordResult(Result.REFUSED);
        lastError =
            "NOTIFY failed with "
                + Rcode.string(rcode)
                + ": check that the secondary lists this node as a primary";
      }
    } catch (IOException | RuntimeException e) {
      // Includes an invalid key, which is re-read for the next attempt.
      recordResult(Result.UNANSWERED);
      lastError = String.valueOf(e.getMessage());
    }
  }

  String statusLine() {
    String prefix = "DNS secondary " + formatServer(server);
    if (latestSerial < 0) {
      return prefix + ": no zone published yet";
    }
    return prefix
        + (acknowledgedSerial == latestSerial
            ? ": acknowledged serial " + acknowledgedSerial
            : ": has not acknowledged serial "
                + latestSerial
                + (lastError.isEmpty() ? "" : ": " + lastError));
  }

  @Override
  Optional<NodeWarning> warning() {
    return acknowledgedSerial != latestSerial && !lastError.isEmpty()
        ? Optional.of(
            new NodeWarning(FaultCode.DNS_NOTIFY_FAILING, formatServer(server), statusLine()))
        : Optional.empty();
  }
}
