package dev.mpp.chaos.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** Queries one of the service's name servers. Thread-safe. */
public final class NameServerClient {
  static {
    // dnsjava's shutdown hook would break queries made during lab teardown. Its threads are daemons
    // anyway.
    System.setProperty("dnsjava.nio.register_shutdown_hook", "false");
  }

  final String address;
  private final SimpleResolver resolver;

  public NameServerClient(String address, int port, Duration timeout) {
    this.address = address;
    this.resolver = new SimpleResolver(new InetSocketAddress(address, port));
    resolver.setTimeout(timeout);
    resolver.setEDNS(-1);
  }

  /**
   * A lookup result.
   *
   * @param ip the first A record, if any
   * @param summary the address, or else the response code or failure
   */
  public record Answer(Optional<String> ip, long ttlSeconds, String summary) {
    /**
     * Extracts the first A record of a DNS response, or the response code if there is no A record.
     */
    static Answer of(Message answer) {
      for (Record found : answer.getSection(Section.ANSWER)) {
        if (found instanceof ARecord a) {
          String ip = a.getAddress().getHostAddress();
          return new Answer(Optional.of(ip), a.getTTL(), ip);
        }
      }
      return new Answer(Optional.empty(), 0, Rcode.string(answer.getRcode()));
    }
  }

  /**
   * Builds a DNS query.
   *
   * @param name the domain name without a trailing dot
   * @param type the DNS record type code
   */
  static Message question(String name, int type) {
    return Message.newQuery(Record.newRecord(Name.fromConstantString(name + "."), type, DClass.IN));
  }

  /** Asks for the A record, bounded by the time-out given at construction; never throws. */
  public Answer lookUp(String name) {
    try {
      return Answer.of(resolver.send(question(name, Type.A)));
    } catch (IOException e) {
      return new Answer(Optional.empty(), 0, "no answer");
    }
  }
}
