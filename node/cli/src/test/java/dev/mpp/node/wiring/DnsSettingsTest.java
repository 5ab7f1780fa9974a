package dev.mpp.node.wiring;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.zone.StalePolicy;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.dns.DnsTables;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the {@code dns:} section configures the DNS responder. */
final class DnsSettingsTest {
  @TempDir private Path dir;

  private MppConfig config(String dnsYaml, String records) throws Exception {
    Files.writeString(dir.resolve("extra.zone"), records);
    return ConfigFixtures.withDns(dir, "records: extra.zone\n" + dnsYaml);
  }

  private static DnsTables verified(MppConfig config) throws IOException {
    return DnsSettings.createValidatedTables(config, () -> 0);
  }

  @Test
  void defaultsToNodeAddressWithRateLimit() throws Exception {
    MppConfig config = config("", "");
    DnsResponderConfig responder = DnsSettings.responderConfig(config);
    assertEquals(List.of(new InetSocketAddress("127.0.0.1", 53)), responder.listen());
    assertEquals(200, responder.limit().orElseThrow().answersPerSecond());
    assertTrue(responder.cookies().isPresent());
    assertEquals(DnsServerIdentity.NONE, responder.identity());
    assertEquals(StalePolicy.SERVFAIL, DnsSettings.tableSettings(config).stale());
    assertEquals("hostmaster.example.org", DnsSettings.tableSettings(config).contact());
  }

  @Test
  void appliesConfiguredSettings() throws Exception {
    MppConfig config =
        config(
            """
            stale: last-known
            contact: dba.example.org
            read-only: {label: read, near: [{site: a, networks: [10.0.0.0/8]}]}
            listen: [{site: a, addresses: [127.0.0.1, "::1"]}]
            rate-limit: 0
            identify: true
            version: a name server
            state-readers: [10.0.0.0/8]
            """,
            "www 60 A 192.0.2.80\n");
    DnsResponderConfig responder = DnsSettings.responderConfig(config);
    assertEquals(
        List.of("/127.0.0.1:53", "/[0:0:0:0:0:0:0:1]:53"),
        responder.listen().stream().map(InetSocketAddress::toString).toList());
    QuerySource externalClient = new QuerySource().setAddress(InetAddress.ofLiteral("9.9.9.9"));
    assertTrue(responder.limit().orElseThrow().exempt().contains(externalClient));
    assertEquals(Optional.of("a"), responder.identity().id());
    assertEquals(Optional.of("a name server"), responder.identity().version());
    var tables = DnsSettings.tableSettings(config);
    assertEquals(StalePolicy.LAST_KNOWN, tables.stale());
    assertEquals("read", tables.readOnlyLabel());
    assertEquals(
        3,
        DnsSettings.tableSettings(
                ConfigKeys.with(config, Map.of("read-lag-limit", Duration.ofSeconds(3))))
            .maxLagSeconds());
    assertEquals(List.of("10.0.0.0/8"), tables.near().get(config.site()));
    assertEquals(List.of("10.0.0.0/8"), tables.stateReaders());
    assertTrue(verified(config) != null);
  }

  @Test
  void theRecordsAreAPartOfTheHash() throws Exception {
    String hash = config("", "www 60 A 192.0.2.80\n").configHash();
    assertEquals(hash, config("", "www 60 A 192.0.2.80\n").configHash());
    assertTrue(!hash.equals(config("", "www 60 A 192.0.2.81\n").configHash()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ro.mysql 60 A 192.0.2.9 | MPP manages the A, AAAA",
        "mysql 60 AAAA 2001:db8::9 | MPP manages the A, AAAA",
        "a.mysql 60 CNAME www | MPP manages the A, AAAA",
        "ns1 60 A 192.0.2.9 | two TTLs",
        "mysql 60 NS ns.elsewhere.test. | delegate"
      })
  void rejectsRecordsThatConflictWithServices(String record, String expectedMessage)
      throws Exception {
    MppConfig config = config("", record + "\n");
    assertThrowsWithMessage(IOException.class, () -> verified(config), expectedMessage);
  }

  @Test
  void theZoneIsSignedWithTheKeysOfTheDirectory() throws Exception {
    String signed = "dnssec: {keys: keys, validity: 10d}\n";
    DnsConfig.Dnssec dnssec = config(signed, "").dns().orElseThrow().dnssec().orElseThrow();
    assertEquals(dir.resolve("keys"), dnssec.keys());
    assertEquals(Duration.ofDays(10), dnssec.validity());
    assertThrowsWithMessage(
        IOException.class, () -> verified(config(signed, "")), "dns.dnssec", "no such directory");
    mpp("dns keygen example.org --dir %s", dir.resolve("keys")).assertExit(0);
    assertTrue(verified(config(signed, "")) != null);
    assertThrowsWithMessage(
        IOException.class,
        () -> verified(config(signed, "www 90000 A 192.0.2.1\n")),
        "reduce it to 86400");
  }

  @Test
  void aSecondaryExpiresBeforeItsSignatures() throws Exception {
    String both =
        "dnssec: {keys: keys, validity: 2d}\n"
            + "secondaries: {expire: 13h, servers: [{networks: [192.0.2.53]}]}\n";
    assertThrowsWithMessage(
        ConfigException.class,
        () -> config(both, ""),
        "dns.secondaries has an expire time of 13 h",
        "allow only 12 h");
    assertEquals(
        Duration.ofHours(12),
        config(both.replace("13h", "12h"), "")
            .dns()
            .flatMap(DnsConfig::secondaries)
            .get()
            .expire());
  }

  @ParameterizedTest
  @CsvSource({"12h, outside 1d to 30d", "31d, outside 1d to 30d", "soon, not a duration"})
  void rejectsInvalidSignatureValidity(String validity, String expectedMessage) {
    assertThrowsWithMessage(
        ConfigException.class,
        () -> config("dnssec: {keys: keys, validity: " + validity + "}\n", ""),
        expectedMessage);
  }
}
