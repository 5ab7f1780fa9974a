package dev.mpp.dns.answer;

import static dev.mpp.dns.Refusals.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.Near;
import dev.mpp.dns.record.Network;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.Zone;
import java.net.InetAddress;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

/** Answers that depend on who asks: access lists, nearest first, client subnet (RFC 7871). */
class ClientsTest {
  private static final Rdata SITE1 = Rdata.address("198.51.100.1");
  private static final Rdata SITE2 = Rdata.address("203.0.113.2");
  private static final Rdata SITE3 = Rdata.address("192.0.2.3");
  private static final String RO = "ro.vip.example.";

  private static Ask asking() {
    Zone zone =
        Example.emptyZone()
            .records(RO, 5, SITE1, SITE2, SITE3)
            .near(
                RO,
                List.of(
                    new Near("10.0.0.0/8", List.of(SITE1)),
                    new Near("10.2.0.0/16", List.of(SITE2)),
                    new Near("2001:db8::/32", List.of(SITE3, SITE1))))
            .records("db.vip.example.", 5, SITE1, Rdata.txt("epoch=7"))
            .readers("db.vip.example.", Type.TXT, AccessList.of(List.of("10.1.0.0/16", "::1")))
            .build();
    return new Ask(zone);
  }

  private static String first(Message response) {
    List<String> answers = Ask.answers(response);
    assertEquals(3, answers.size());
    return answers.getFirst().substring((RO + " 5 A ").length());
  }

  @ParameterizedTest
  @CsvSource({"10.1.2.3, 198.51.100.1", "10.2.0.9, 203.0.113.2", "10.3.0.1, 198.51.100.1"})
  void nearestFirstByTheResolversAddress(String resolver, String expected) {
    Ask ask = asking().from(resolver);
    for (int id = 0; id < 6; id++) {
      Message query = Ask.query(RO, Type.A, id);
      assertEquals(expected, first(ask.ask(query)));
    }
  }

  @Test
  void theOthersTakeTurns() {
    Ask ask = asking().from("172.16.0.1");
    Stream<String> heads = Stream.of(0, 1, 2).map(id -> first(ask.ask(Ask.query(RO, Type.A, id))));
    assertEquals(3, heads.distinct().count());
  }

  @ParameterizedTest
  @CsvSource({
    "10.2.3.0, 24, 203.0.113.2, 16",
    "10.0.0.0, 8, 198.51.100.1, 8", // 10.2/16 needs more than is told
    "172.16.0.0, 16, , 16", // no rule: valid for as much as was compared
    "2001:db8:5::, 48, , 32"
  })
  void theClientsSubnetCountsAndItsScopeIsTold(
      String address, int bits, @Nullable String expected, int scope) {
    ClientSubnetOption subnet = new ClientSubnetOption(bits, InetAddress.ofLiteral(address));
    Message response = asking().from("10.1.0.1").ask(Ask.with(Ask.query(RO, Type.A), subnet));
    if (expected != null) {
      assertEquals(expected, first(response));
    }

    ClientSubnetOption told = (ClientSubnetOption) Ask.opt(response).getOptions(8).getFirst();
    assertEquals(bits, told.getSourcePrefixLength());
    assertEquals(scope, told.getScopePrefixLength());
    assertEquals(InetAddress.ofLiteral(address), told.getAddress());
  }

  @Test
  void anAnswerForEverybodySaysNothingOfSubnets() {
    ClientSubnetOption subnet = new ClientSubnetOption(24, InetAddress.ofLiteral("10.2.3.0"));
    Message response = asking().ask(Ask.with(Ask.query("db.vip.example.", Type.A), subnet));

    assertEquals(0, Ask.opt(response).getOptions().size());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0001", // cut
        "00011800c63364ff", // an octet too many
        "00011800c633", // and one too few
        "00012100c633640100", // 33 bits of IPv4
        "00011701c63364", // a scope in a query
        "00011700c63365", // a bit beyond the prefix
        "0009080001" // a family that nobody knows
      })
  void aSubnetOfAWrongShapeIsMalformed(String hex) {
    Ask.assertRcode(Rcode.FORMERR, asking().ask(withSubnet(hex)));
  }

  @Test
  void aSubnetOfNoBitsNeedsNoFamily() {
    Ask.assertRcode(Rcode.NOERROR, asking().ask(withSubnet("00000000")));
  }

  private static Message withSubnet(String hex) {
    return Ask.with(Ask.query(RO, Type.A), Ask.option(8, hex));
  }

  @Test
  void whatOnlySomeMayReadIsRefusedToOthers() {
    String name = "db.vip.example.";
    Ask ask = asking();
    assertEquals(1, Ask.answers(ask.from("10.1.0.1").ask(name, Type.TXT)).size());
    assertEquals(1, Ask.answers(ask.from("::1").ask(name, Type.TXT)).size());
    Message refused = ask.from("10.2.0.1").ask(name, Type.TXT);
    Ask.assertRcode(Rcode.REFUSED, refused);
    assertEquals(List.of(), Ask.answers(refused));
    assertEquals(1, ask.answers(name, Type.A).size());
    assertEquals(List.of("db.vip.example. 5 A 198.51.100.1"), ask.answers(name, Type.ANY));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10.0.0.0/33",
        "10.0.0.1/8",
        "x/8",
        "10.0.0.0/",
        "2001:db8::1/64",
        "::/129",
        "a.b"
      })
  void networksAreRead(String text) {
    assertRefused(text, () -> Network.of(text));
  }

  @Test
  void prefixesKeepNetworksApart() {
    ToLongFunction<String> prefix = address -> Ask.client(address).prefix();
    assertEquals(prefix.applyAsLong("192.0.2.1"), prefix.applyAsLong("192.0.2.255"));
    assertNotEquals(prefix.applyAsLong("192.0.2.1"), prefix.applyAsLong("192.0.3.1"));
    assertEquals(prefix.applyAsLong("2001:db8:0:ff::1"), prefix.applyAsLong("2001:db8:0:1::1"));
    assertNotEquals(prefix.applyAsLong("2001:db8:0:1::1"), prefix.applyAsLong("2001:db8:0:101::1"));
  }
}
