package dev.mpp.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.answer.ServerCookies;
import dev.mpp.dns.socket.DnsBindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** dig (BIND), kdig (Knot) and dnsperf get their answers, and have nothing to complain about. */
class RealClientsIT {
  private static final int TIMES = 2000;
  private static final List<String> ASKED =
      List.of(
          "db.vip.example A",
          "dB.ViP.example TXT",
          "db.vip.example AAAA",
          "ns1.vip.example AAAA",
          "alias.vip.example A",
          "_mysql._tcp.db.vip.example SRV",
          "vip.example SOA",
          "host.deep.sub.vip.example A");

  @TempDir private Path dir;
  @AutoClose private Loopback server;

  @BeforeEach
  void serve() throws DnsBindException {
    server =
        new Loopback(
            Loopback.config("127.0.0.1").withCookies(ServerCookies.of(List.of(new byte[16]))));
  }

  @ParameterizedTest
  @CsvSource({
    "dig, +notcp", "dig, +tcp", "dig, +noedns", "dig, +dnssec", "dig, +cookie", "dig, +subnet=0/0",
    "kdig, +notcp", "kdig, +tcp", "kdig, +noedns", "kdig, +dnssec", "kdig, +cookie", "kdig, +nsid"
  })
  void digAndKdigPrintTheAnswerAndNoWarning(String program, String option) throws Exception {
    String words =
        "@127.0.0.1 -p %s +short %s DB.vip.example. A"
            .formatted(server.address().getPort(), option);
    String said = Programs.output(program, words);
    assertEquals("198.51.100.7\n", said);
  }

  @ParameterizedTest
  @ValueSource(strings = {"udp", "tcp"})
  void dnsperfLosesNothingAndGetsNoError(String transport) throws Exception {
    String words =
        "-s 127.0.0.1 -m %s -p %s -n %s -c 4 -T 1 -q 50 -t 20 -D -d"
            .formatted(transport, server.address().getPort(), TIMES);
    String said = Programs.output("dnsperf", words, Files.write(dir.resolve("questions"), ASKED));
    int all = TIMES * ASKED.size();
    assertTrue(said.matches("(?s).*Queries completed: +" + all + " \\(100.00%\\).*"), said);
    assertTrue(said.matches("(?s).*Response codes: +NOERROR " + all + " \\(100.00%\\).*"), said);
  }
}
