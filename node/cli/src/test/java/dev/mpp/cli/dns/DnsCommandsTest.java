package dev.mpp.cli.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.resolve.HostPort;
import java.io.StringWriter;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.Type;
import org.xbill.DNS.ZoneTransferException;
import org.xbill.DNS.ZoneTransferIn;

/** Runs {@code mpp dns} on loopback and queries it with {@code mpp dns query}. */
@Timeout(120)
final class DnsCommandsTest {
  private static final String ZONE =
      """
      $ORIGIN example.org.
      $TTL 60
      @ SOA ns1 hostmaster 1 3600 600 86400 60
      @ NS ns1
      ns1 A 192.0.2.53
      www A 192.0.2.1
      """;

  @TempDir private Path dir;

  private static CliResult dns(String line, Object... values) {
    return CliRunner.of("dns").run(line, values);
  }

  /** Runs {@code mpp dns check} with the given configuration. */
  private static CliResult check(Path config, String resolver) {
    return dns("check --config %s --resolver %s", config, resolver);
  }

  private static void eventually(String description, Callable<Boolean> condition) throws Exception {
    Awaitility.await(description).atMost(Duration.ofSeconds(30)).until(condition);
  }

  /** Runs {@code mpp dns} until its thread is interrupted, which stands in for a signal. */
  private static final class RunningDnsServer implements AutoCloseable {
    final StringWriter out = new StringWriter();
    final StringWriter err = new StringWriter();
    final Thread thread;

    RunningDnsServer(Path zone, Object... extraArgs) {
      CliRunner shell = CliRunner.of("dns", "--zone", zone.toString(), "--listen", "127.0.0.1:0");
      thread = Thread.ofPlatform().start(() -> shell.run(out, err, "", extraArgs));
    }

    String address() throws Exception {
      Pattern line = Pattern.compile("listening on (\\S+)");
      eventually("listening: " + err, () -> line.matcher(out.toString()).find());
      Matcher found = line.matcher(out.toString());
      assertTrue(found.find());
      return found.group(1);
    }

    @Override
    public void close() throws InterruptedException {
      thread.interrupt();
      thread.join();
    }
  }

  @Test
  void servesZoneFileAndReloadsOnChange() throws Exception {
    Path zone = Files.writeString(dir.resolve("example.zone"), ZONE);
    try (RunningDnsServer running = new RunningDnsServer(zone)) {
      String server = running.address();
      dns("query www.example.org --server %s", server)
          .assertExit(0)
          .assertOutContains("NOERROR", "www.example.org.  60  A  192.0.2.1");
      dns("query nope.example.org aaaa --server %s", server)
          .assertExit(1)
          .assertOutContains("NXDOMAIN", "SOA");

      Path included = Files.writeString(dir.resolve("more.txt"), "www AAAA 2001:db8::1\n");
      Files.writeString(zone, ZONE + "$INCLUDE more.txt\n");
      awaitAaaaRecord("www.example.org", "2001:db8:0:0:0:0:0:1", server);
      Files.writeString(included, "www AAAA 2001:db8::1234\n");
      awaitAaaaRecord("www.example.org", "2001:db8:0:0:0:0:0:1234", server);

      Files.writeString(zone, ZONE + "www A 192.0.2.999\n");
      eventually(
          "the problem is told",
          () -> running.err.toString().contains("example.zone:7: A: Invalid address: 192.0.2.999"));
      eventually(
          "and what is served",
          () -> running.err.toString().contains("still serving the previous zones"));
      dns("query www.example.org --server %s", server).assertExit(0);
    }
  }

  private static void awaitAaaaRecord(String name, String address, String server) throws Exception {
    eventually(
        name + " has " + address,
        () -> dns("query %s AAAA --server %s", name, server).out().contains(address));
  }

  /** After each NOTIFY the secondary transfers the zone, first with AXFR and then with IXFR. */
  @Test
  void notifiesSecondariesAndServesTransfers() throws Exception {
    String secret = "c2VjcmV0IG9mIGEgdGVzdCwgMzIgb2N0ZXRzIGxvbmc=";
    Path key = Files.writeString(dir.resolve("key"), "xfr. hmac-sha256 " + secret);
    StringBuilder hosts = new StringBuilder(ZONE);
    for (int i = 0; i < 20; i++) {
      hosts.append("h").append(i).append(" A 192.0.2.").append(i).append('\n');
    }
    Path zone = Files.writeString(dir.resolve("example.zone"), hosts);
    TSIG tsig = new TSIG(TSIG.HMAC_SHA256, "xfr.", secret);
    Name apex = Name.fromConstantString("example.org.");
    try (DatagramSocket secondary = new DatagramSocket(0, InetAddress.ofLiteral("127.0.0.1"))) {
      secondary.setSoTimeout(60_000);
      String notifyAddress = "127.0.0.1:" + secondary.getLocalPort();
      try (RunningDnsServer running =
          new RunningDnsServer(zone, "--transfer-key", key, "--notify", notifyAddress)) {
        InetSocketAddress server = HostPort.parseLiteral(running.address(), 53);
        acknowledgeNotify(secondary, tsig);
        ZoneTransferIn axfr = ZoneTransferIn.newAXFR(apex, server, tsig);
        axfr.run();
        assertEquals(4 + 20 + 1, axfr.getAXFR().size());
        ZoneTransferIn unsigned = ZoneTransferIn.newAXFR(apex, server, null);
        assertThrows(ZoneTransferException.class, unsigned::run);

        Files.writeString(
            zone,
            hosts.toString().replace("hostmaster 1 ", "hostmaster 2 ") + "new A 192.0.2.99\n");
        acknowledgeNotify(secondary, tsig);
        ZoneTransferIn ixfr = ZoneTransferIn.newIXFR(apex, 1, false, server, tsig);
        ixfr.run();
        assertTrue(ixfr.isIXFR());
        assertEquals(2, ixfr.getIXFR().getFirst().adds.size());
      }
    }
  }

  /** Waits for a NOTIFY, verifies its TSIG signature and replies. */
  private static void acknowledgeNotify(DatagramSocket secondary, TSIG key) throws Exception {
    DatagramPacket packet = new DatagramPacket(new byte[512], 512);
    secondary.receive(packet);
    byte[] octets = Arrays.copyOf(packet.getData(), packet.getLength());
    Message notify = new Message(octets);
    assertEquals(Opcode.NOTIFY, notify.getHeader().getOpcode());
    assertEquals(0, key.verify(notify, octets, null));
    Message answer = new Message(notify.getHeader().getID());
    answer.getHeader().setOpcode(Opcode.NOTIFY);
    answer.getHeader().setFlag(Flags.QR);
    answer.addRecord(notify.getQuestion(), Section.QUESTION);
    key.apply(answer, notify.getTSIG());
    byte[] wire = answer.toWire();
    secondary.send(new DatagramPacket(wire, wire.length, packet.getSocketAddress()));
  }

  @Test
  void checkReportsZoneFileErrors() throws Exception {
    Path good = Files.writeString(dir.resolve("good.zone"), ZONE);
    dns("--zone %s --check", good).assertExit(0).assertOutContains("example.org. can be served");
    Path bad = Files.writeString(dir.resolve("bad.zone"), ZONE + "*.x A 192.0.2.1\nx MX y\n");
    dns("--zone %s --check", bad)
        .assertExit(1)
        .assertErrContains("bad.zone:8: MX: expected an integer");
    dns("--zone %s --zone %s --check", good, good).assertExit(1).assertErrContains("given twice");
  }

  @Test
  void usageErrorsIncludeRemedy() throws Exception {
    Path good = Files.writeString(dir.resolve("good.zone"), ZONE);
    dns("").assertExit(2).assertErrContains("--zone FILE");
    dns("--zone %s --listen localhost:53", good)
        .assertExit(2)
        .assertErrContains("is not an IP address");
    dns("--zone %s --notify 192.0.2.1", good)
        .assertExit(2)
        .assertErrContains("requires --allow-transfer or --transfer-key");
    dns("--zone %s --transfer-key %s", good, dir.resolve("no"))
        .assertExit(2)
        .assertErrContains("cannot be read");
    dns("query x.test").assertExit(2).assertErrContains("--server");
    dns("query x.test NOPE --server 127.0.0.1:1")
        .assertExit(2)
        .assertErrContains("not a record type");
  }

  private Path writeConfig(String server) throws Exception {
    int colon = server.lastIndexOf(':');
    return Files.writeString(
        dir.resolve("mpp.yml"),
        """
        deployment: demo
        site: a
        mode: solo
        sites: [{name: a, address: 127.0.0.1}]
        ports: {dns: %s}
        services:
          - name: www.example.org
            mysql: {user: mpp, password-env: PATH}
            sites: [{site: a, addresses: [192.0.2.1], pool: "name:x;primary:127.0.0.1:13306"}]
        dns:
          zone: example.org
          name-servers: [{name: ns1.example.org, address: 127.0.0.1}]
        """
            .formatted(server.substring(colon + 1)));
  }

  @Test
  void checkComparesServersWithConfiguration() throws Exception {
    Path zone = Files.writeString(dir.resolve("example.zone"), ZONE);
    try (RunningDnsServer running = new RunningDnsServer(zone)) {
      String server = running.address();
      Path file = writeConfig(server);
      check(file, "none")
          .assertExit(0)
          .assertOutContains(
              "over TCP: authoritative for example.org.",
              "www.example.org A: all name servers return [192.0.2.1]",
              "  example.org. NS ns1.example.org.\n");

      // The responder stands in for the resolver. It knows no parent zone and returns its own
      // records.
      check(file, server)
          .assertExit(1)
          .assertOutContains(
              "the resolver finds the name servers [ns1.example.org.]",
              "has the addresses [192.0.2.53], not 127.0.0.1");

      Path old =
          Files.writeString(dir.resolve("old.zone"), ZONE.replace("192.0.2.1\n", "192.0.2.9\n"));
      try (RunningDnsServer stale = new RunningDnsServer(old)) {
        String secondariesYaml =
            "  secondaries: {servers: [{networks: [127.0.0.1], notify: [\"%s\", \"%s\"]}]}\n"
                .formatted(server, stale.address());
        Files.writeString(file, secondariesYaml, StandardOpenOption.APPEND);
        check(file, "none")
            .assertExit(1)
            .assertOutContains(
                server + " returns [192.0.2.1]\n", "returns [192.0.2.9], expected [192.0.2.1]");
      }
    }
    check(writeConfig("x:1"), "none")
        .assertExit(1)
        .assertOutContains(
            "ERROR        NAME_SERVER  ns1.example.org 127.0.0.1:1 over TCP",
            "NOT_CHECKED  DELEGATION");
  }

  @Test
  void signsZoneAndChecksChainOfTrust() throws Exception {
    Path zone = Files.writeString(dir.resolve("example.zone"), ZONE);
    Path keys = dir.resolve("keys");
    dns("keygen example.org --dir %s", keys).assertExit(0).assertOutContains("active immediately");
    CliResult series =
        dns("keygen example.org --dir %s --zsk --count 2 --every 30", keys).assertExit(0);
    assertEquals(2, series.out().lines().count(), series.out());
    dns("keys example.org --dir %s", keys)
        .assertOutContains(
            "published, signs DNSKEY, signs the zone, for DS", "not in use now", "next rollover");
    CliResult ds = dns("ds example.org --dir %s", keys);
    assertTrue(
        ds.out().matches("(?s)example.org. IN DS \\d+ 13 2 [0-9A-F]{64}\n.* 13 4 [0-9A-F]{96}\n"),
        ds.out());
    dns("--zone %s --dnssec %s --check", zone, keys).assertExit(0);
    try (RunningDnsServer running =
        new RunningDnsServer(zone, "--dnssec", keys, "--allow-transfer", "127.0.0.0/8")) {
      ZoneTransferIn copy =
          ZoneTransferIn.newAXFR(
              Name.fromConstantString("example.org."),
              HostPort.parseLiteral(running.address(), 53),
              null);
      copy.run();
      assertTrue(copy.getAXFR().stream().anyMatch(r -> r.getType() == Type.NSEC));
    }

    try (RunningDnsServer running = new RunningDnsServer(zone, "--dnssec", keys)) {
      String server = running.address();
      Path plain = writeConfig(server);
      Path signed =
          Files.writeString(
              dir.resolve("signed.yml"),
              Files.readString(plain) + "  dnssec: {keys: keys, validity: 3d}\n");
      check(signed, "none")
          .assertExit(0)
          .assertOutContains("signatures are valid; the first expires");
      check(signed, server).assertOutContains("no DS at the parent yet");
      assertCheckWithParentDs(signed, ds.out(), "2 of 2 point to a key that is published");
      assertCheckWithParentDs(
          signed,
          "example.org. IN DS 1 13 2 " + "AB".repeat(32) + "\n",
          "point to [1], and no such key is published");
    }
    try (RunningDnsServer running = new RunningDnsServer(zone)) {
      Path signed =
          Files.writeString(
              dir.resolve("unsigned.yml"),
              Files.readString(writeConfig(running.address())) + "  dnssec: {keys: keys}\n");
      check(signed, "none").assertExit(1).assertOutContains("without a DNSKEY");
    }
  }

  /**
   * Runs the check with a parent zone server, which publishes the DS records, standing in for the
   * resolver.
   */
  private void assertCheckWithParentDs(Path config, String ds, String expectedOutput)
      throws Exception {
    Path zone =
        Files.writeString(
            dir.resolve("org.zone"),
            """
            $ORIGIN org.
            $TTL 60
            @ SOA ns.other.test. hostmaster 1 3600 600 86400 60
            @ NS ns.other.test.
            example NS ns.other.test.
            """
                + ds);
    try (RunningDnsServer parent = new RunningDnsServer(zone)) {
      check(config, parent.address()).assertOutContains(expectedOutput);
    }
  }

  @Test
  void rejectsUnusableKeys() throws Exception {
    Path zone = Files.writeString(dir.resolve("example.zone"), ZONE);
    Path keys = dir.resolve("keys");
    dns("--zone %s --dnssec %s --check", zone, keys)
        .assertExit(1)
        .assertErrContains("no such directory");
    dns("keygen example.org --dir %s --zsk", keys)
        .assertExit(1)
        .assertErrContains("create the KSK first");
    dns("keygen example.org --dir %s --algorithm rsasha1", keys)
        .assertExit(2)
        .assertErrContains("ecdsap256sha256 or ed25519");
    dns("keygen example.org --dir %s", keys).assertExit(0);
    dns("retire example.org --dir %s --key 1", keys).assertExit(1);
    try (var files = Files.list(keys)) {
      for (Path file : files.toList()) {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
      }
    }
    dns("--zone %s --dnssec %s --check", zone, keys).assertExit(1).assertErrContains("chmod 600");
  }
}
