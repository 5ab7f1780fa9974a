package dev.mpp.dns.answer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.Loopback;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.dns.socket.UdpIo;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.Flags;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * The queries by which ISC's DNS compliance tests tell broken servers, over sockets, each by every
 * way in, read by dnsjava.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConformanceTest {
  private static final String APEX = "vip.example.";
  private static final int UNASSIGNED = 1000;
  private static final int Z = 9;

  @AutoClose private Loopback batched;
  @AutoClose private Loopback single;

  @BeforeAll
  void start() throws DnsBindException {
    DnsResponderConfig config =
        Loopback.config("127.0.0.1")
            .withIdentity(new ServerIdentity(Optional.of("site1"), Optional.empty()))
            .withCookies(ServerCookies.of(List.of(new byte[16])));
    batched = new Loopback(config.withUdp(UdpIo.BATCHED, 1));
    single = new Loopback(config.withUdp(UdpIo.SINGLE, 1));
  }

  private static Message soa(int... flags) {
    Message query = Ask.query(APEX, Type.SOA);
    query.getHeader().unsetFlag(Flags.RD);
    for (int flag : flags) {
      query.getHeader().setFlag(flag);
    }
    return query;
  }

  private static Message edns(Message query, int version, int flags, EDNSOption... options) {
    return Ask.with(query, new OPTRecord(4096, 0, version, flags, options));
  }

  private static void answered(Message m) {
    Ask.assertRcode(Rcode.NOERROR, m);
    assertTrue(Ask.authoritative(m));
    assertEquals(1, m.getSection(Section.ANSWER).size());
    for (int flag : new int[] {Flags.RA, Flags.AD, Flags.CD, Z, Flags.TC}) {
      assertFalse(m.getHeader().getFlag(flag), "flag " + flag);
    }
  }

  private static OPTRecord opt(Message m) {
    OPTRecord opt = Ask.opt(m);
    assertEquals(0, opt.getVersion());
    assertEquals(1232, opt.getPayloadSize());
    return opt;
  }

  /** The responses by every way in. */
  private List<Message> responses(Message query) throws IOException {
    List<Message> all =
        List.of(batched.udp(query), batched.tcp(query), single.udp(query), single.tcp(query));
    for (Message response : all) {
      assertEquals(query.getHeader().getID(), response.getHeader().getID());
      assertTrue(response.getHeader().getFlag(Flags.QR));
    }
    return all;
  }

  /** "dns" without a flag, "rd", "aa", "ad", "cd", "ra", "tc", "zflag". */
  @ParameterizedTest
  @NullSource
  @ValueSource(ints = {Flags.RD, Flags.AA, Flags.AD, Flags.CD, Flags.RA, Flags.TC, Z})
  void noFlagButRdComesBack(@Nullable Integer flag) throws IOException {
    Message query = flag == null ? soa() : soa(flag);
    for (Message m : responses(query)) {
      answered(m);
      assertNull(m.getOPT());
      assertEquals(query.getHeader().getFlag(Flags.RD), m.getHeader().getFlag(Flags.RD));
    }
  }

  /** Options are code:length; 3 is NSID, 10 a cookie, and nobody knows 100. */
  @ParameterizedTest
  @CsvSource({
    "edns,       0,   0,      '',                  0,      []",
    "do,         0,   0x8000, '',                  0x8000, []",
    "ednsflags,  0,   0x80,   '',                  0,      []",
    "ednsopt,    0,   0,      100:0,               0,      []",
    "ednsnsid,   0,   0,      3:0,                 0,      [3]",
    "ednscookie, 0,   0,      10:8,                0,      [10]",
    "docookie,   0,   0x8000, 10:8,                0x8000, [10]",
    "optlist,    0,   0,      3:0 9:0 10:8 100:40, 0,      '[3, 10]'",
    "badcookie,  0,   0,      10:24,               0,      [10]",
    "edns1,      1,   0,      '',                  0,      []",
    "edns1opt,   1,   0,      100:0 10:3,          0,      []",
    "edns255,    255, 0x8000, '',                  0x8000, []"
  })
  void ednsIsAnsweredAsTheStandardsSay(
      String name, int version, int flags, String options, int flagsBack, String optionsBack)
      throws IOException {
    EDNSOption[] sent =
        Pattern.compile("(\\d+):(\\d+)")
            .matcher(options)
            .results()
            .map(
                o ->
                    new GenericEDNSOption(
                        Integer.parseInt(o.group(1)), new byte[Integer.parseInt(o.group(2))]))
            .toArray(EDNSOption[]::new);
    for (Message m : responses(edns(soa(), version, flags, sent))) {
      if (version == 0) {
        answered(m);
      } else {
        Ask.assertRcode(Rcode.BADVERS, m);
        assertEquals(List.of(), Ask.answers(m));
      }
      assertEquals(flagsBack, opt(m).getFlags(), name);
      assertEquals(
          optionsBack,
          opt(m).getOptions().stream().map(EDNSOption::getCode).toList().toString(),
          name);
    }
  }

  @Test
  void aTypeThatNobodyKnowsHasNoData() throws IOException {
    for (Message m : responses(edns(Ask.query(APEX, UNASSIGNED), 0, 0))) {
      Ask.assertRcode(Rcode.NOERROR, m);
      assertTrue(Ask.authoritative(m));
      assertEquals(0, Ask.answers(m).size());
      assertEquals(1, Ask.authority(m).size());
    }
  }

  @Test
  void anotherZoneIsRefused() throws IOException {
    for (Message m : responses(edns(Ask.query("example.net.", Type.SOA), 0, 0))) {
      Ask.assertRcode(Rcode.REFUSED, m);
      assertFalse(Ask.authoritative(m));
      assertNotNull(m.getOPT());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 15})
  void otherOpcodesAreNotImplemented(int opcode) throws IOException {
    Message query = new Message(4711);
    query.getHeader().setOpcode(opcode);
    for (Message m : responses(query)) {
      Ask.assertRcode(Rcode.NOTIMP, m);
      assertEquals(opcode, m.getHeader().getOpcode());
    }
  }
}
