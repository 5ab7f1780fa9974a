package dev.mpp.dns.limit;

import static dev.mpp.dns.Ask.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.Loopback;
import dev.mpp.dns.answer.DnsCounters.Event;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.ServerCookies;
import dev.mpp.dns.limit.ResponseLimiter.Verdict;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.socket.UdpIo;
import java.net.DatagramSocket;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

/** How much one network can draw. */
class LimiterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final AccessList NOBODY = AccessList.of(List.of());
  private static final int ALL = 600;
  private static final RateLimit LIMIT = new RateLimit(100, 20, ALL, 2, NOBODY);

  private final ResponseLimiter limiter = new ResponseLimiter(LIMIT);

  /** How many of {@code count} responses within one second are sent. */
  private int sent(Client client, Rcode rcode, int subject, long second, int count) {
    int sent = 0;
    for (int i = 0; i < count; i++) {
      long now = second * SECOND + SECOND / count * i;
      sent += limiter.judge(client, rcode, subject, now, i) == Verdict.SEND ? 1 : 0;
    }
    return sent;
  }

  private static void assertAbout(int expected, int actual) {
    assertTrue(Math.abs(expected - actual) <= 3 + expected / 50, expected + " expected, " + actual);
  }

  @Test
  void aNetworkGetsASecondsWorthAndThenTheRate() {
    Client client = client("192.0.2.1");
    assertAbout(199, sent(client, Rcode.NOERROR, 7, 10, 1000));
    assertAbout(100, sent(client("192.0.2.99"), Rcode.NOERROR, 7, 11, 1000));
    assertAbout(199, sent(client, Rcode.NOERROR, 8, 11, 1000));
    assertAbout(199, sent(client("198.51.100.1"), Rcode.NOERROR, 7, 11, 1000));
    assertEquals(90, sent(client, Rcode.NOERROR, 7, 20, 90), "who asks less is not limited");
  }

  @Test
  void errorsOfANetworkShareALimitAndAllOfThemOne() {
    assertAbout(39, sent(client("192.0.2.1"), Rcode.REFUSED, 1, 10, 500));
    assertAbout(20, sent(client("192.0.2.1"), Rcode.FORMERR, 2, 11, 500));
    assertAbout(2 * ALL, verdictsOfAFlood(Rcode.REFUSED, 20)[Verdict.SEND.ordinal()]);
  }

  /** One packet from each of many networks within a second. */
  private int[] verdictsOfAFlood(Rcode rcode, long second) {
    int[] seen = new int[Verdict.values().length];
    for (int i = 0, over = 0; i < 20_000; i++) {
      Client made = new Client().set(0, Client.MAPPED << 32 | (long) i << 8);
      long now = second * SECOND + i * SECOND / 20_000;
      Verdict verdict = limiter.judge(made, rcode, 7, now, over);
      over += verdict == Verdict.SEND ? 0 : 1;
      seen[verdict.ordinal()]++;
    }
    return seen;
  }

  /** Sending costs more than reading: who floods from everywhere must not have us send for it. */
  @Test
  void namesThatDoNotExistAndWhatSlipsHaveALimitForAllNetworksTogether() {
    int[] seen = verdictsOfAFlood(Rcode.NXDOMAIN, 10);
    assertAbout(2 * ALL, seen[Verdict.SEND.ordinal()]);
    assertAbout(2 * ALL, seen[Verdict.SLIP.ordinal()]);
    assertEquals(20_000, verdictsOfAFlood(Rcode.NOERROR, 20)[Verdict.SEND.ordinal()]);
  }

  /** A resolver without answers takes the server for dead, so a flood must not spend its share. */
  @Test
  void whoHasShownAnAddressSharesNoLimitWithAFlood() {
    Client resolver = client("203.0.113.1");
    limiter.proven(client("203.0.113.77"), 10 * SECOND);
    int second = 20;
    for (Rcode rcode : List.of(Rcode.NXDOMAIN, Rcode.SERVFAIL, Rcode.REFUSED)) {
      var unused = verdictsOfAFlood(rcode, second);
      assertEquals(0, sent(client("192.0.2.1"), rcode, 7, second + 1, 1), "who has not");
      assertEquals(20, sent(resolver, rcode, 7, second + 1, 20), rcode.toString());
      second += 10;
    }
    assertAbout(199, sent(resolver, Rcode.NXDOMAIN, 9, second, 1000));
    var unused = verdictsOfAFlood(Rcode.NXDOMAIN, 4000);
    assertEquals(0, sent(resolver, Rcode.NXDOMAIN, 7, 4001, 1), "an hour later");
  }

  @Test
  void everySecondOneOverTheLimitSlips() {
    Client client = client("192.0.2.1");
    int[] seen = new int[Verdict.values().length];
    for (int i = 0, over = 0; i < 1100; i++) {
      Verdict verdict = limiter.judge(client, Rcode.NOERROR, 7, 10 * SECOND, over);
      over += verdict == Verdict.SEND ? 0 : 1;
      seen[verdict.ordinal()]++;
    }
    assertEquals(List.of(100, 500, 500), Arrays.stream(seen).boxed().toList());
  }

  /** A flood under made-up addresses must not push out who is there all the time. */
  @Test
  void aFloodOfOthersDoesNotHelpAnybodyOverTheLimit() {
    Client loud = client("192.0.2.1");
    Random random = new Random(5);
    int sent = 0;
    for (int i = 0; i < 200_000; i++) {
      long now = 100 * SECOND + i * 10_000L; // two seconds in all
      Client other = new Client().set(0, Client.MAPPED << 32 | random.nextInt() & 0xffff_ffffL);
      var unused = limiter.judge(other, Rcode.NOERROR, 7, now, i);
      if (i % 100 == 0) {
        sent += limiter.judge(loud, Rcode.NOERROR, 7, now, i) == Verdict.SEND ? 1 : 0;
      }
    }
    // 2,000 asked in two seconds at 100 a second; what was pushed out starts anew.
    assertTrue(sent < 600, "sent " + sent);
  }

  @Test
  void overSocketsTheRestIsDroppedOrSentToTcpAndCookiesArePassed() throws Exception {
    DnsResponderConfig config =
        Loopback.config("127.0.0.1")
            .withUdp(UdpIo.best(), 1)
            .withCookies(ServerCookies.of(List.of(new byte[16])))
            .withLimit(new RateLimit(1, 1, 10, 2, NOBODY));
    try (Loopback loopback = new Loopback(config)) {
      Message query = Ask.query("db.vip.example.", Type.A);
      Ask.assertRcode(Rcode.NOERROR, loopback.udp(query));
      Message turnedAway = loopback.udp(query); // the clock stands: the first one over slips
      assertTrue(Ask.truncated(turnedAway));
      assertEquals(0, Ask.answers(turnedAway).size());
      assertEquals(1, Ask.answers(loopback.tcp(query)).size());
      assertEquals(1, loopback.events(Event.SLIPPED));
      assertDropped(loopback, query);

      Message withCookie = cookieQuery("00".repeat(8));
      Message bad = loopback.udp(withCookie);
      Ask.assertRcode(Rcode.BADCOOKIE, bad);
      String cookie = Ask.optionOf(bad, 10);
      for (int i = 0; i < 5; i++) {
        assertEquals(1, Ask.answers(loopback.udp(cookieQuery(cookie))).size());
      }
      assertEquals(5, loopback.events(Event.COOKIE_VALID));
    }
  }

  private static Message cookieQuery(String cookie) {
    return Ask.with(Ask.query("db.vip.example.", Type.A), Ask.option(10, cookie));
  }

  private static void assertDropped(Loopback loopback, Message query) throws Exception {
    try (DatagramSocket socket = Loopback.datagrams("", loopback.address())) {
      Loopback.send(socket, query.toWire());
      Awaitility.await("dropped").until(() -> loopback.events(Event.LIMITED) == 1);
      socket.setSoTimeout(1);
      assertThrows(SocketTimeoutException.class, () -> Loopback.receive(socket));
    }
  }
}
