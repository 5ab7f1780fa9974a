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

/** One DNS server that answers for the global name. Thread-safe. */
public final class Responder {
  static {
    // Its hook closes what is still asked while a lab is taken down; its threads are daemons.
    System.setProperty("dnsjava.nio.register_shutdown_hook", "false");
  }

  final String address;
  private final SimpleResolver resolver;

  public Responder(String address, int port, Duration timeout) {
    this.address = address;
    this.resolver = new SimpleResolver(new InetSocketAddress(address, port));
    resolver.setTimeout(timeout);
    resolver.setEDNS(-1);
  }

  /**
   * @param ip the first A record; empty when there is none
   * @param ttl seconds
   * @param said the address, or what the server said instead
   */
  public record Answer(Optional<String> ip, long ttl, String said) {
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

  static Message question(String name, int type) {
    return Message.newQuery(Record.newRecord(Name.fromConstantString(name + "."), type, DClass.IN));
  }

  /** Asks for the A record, bounded by the time-out given at construction; never throws. */
  public Answer ask(String name) {
    try {
      return Answer.of(resolver.send(question(name, Type.A)));
    } catch (IOException e) {
      return new Answer(Optional.empty(), 0, "no answer");
    }
  }
}
