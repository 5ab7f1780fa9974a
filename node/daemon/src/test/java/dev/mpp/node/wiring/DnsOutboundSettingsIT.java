package dev.mpp.node.wiring;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.ConfigProblem;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.metrics.MetricSamples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code dns.secondaries} and {@code dns.push} configure outbound DNS messages. */
final class DnsOutboundSettingsIT {
  private static final String SECRET = "c2VjcmV0IG9mIGEgdGVzdCwgMzIgb2N0ZXRzIGxvbmc=";

  @TempDir private Path dir;

  @BeforeEach
  void writeKeys() throws IOException {
    writeKey("xfr.key", "key xfr { algorithm hmac-sha256; secret \"" + SECRET + "\"; };\n");
    writeKey("other.key", "xfr hmac-sha512 " + SECRET + "\n");
    writeKey("broken.key", "xfr hmac-sha256 !" + SECRET + "\n");
  }

  private void writeKey(String name, String text) throws IOException {
    TestProcesses.writeSecret(dir.resolve(name), text);
  }

  private MppConfig config(String dnsYaml) throws Exception {
    return ConfigFixtures.withDns(dir, dnsYaml);
  }

  @Test
  void appliesConfiguredSettings() throws Exception {
    MppConfig config =
        config(
            """
            ttl: 2s
            secondaries:
              expire: 60s
              serial-offset: 3
              servers:
                - {networks: [192.0.2.10], notify: [192.0.2.10, "[2001:db8::10]:5353"], key-file: xfr.key}
                - {networks: [198.51.100.0/24]}
            push:
              - {server: "192.0.2.20:5300", zone: org, service: mysql.example.org, key-file: xfr.key}
              - server: "2001:db8::20"
                zone: provider.test
                service: mysql.example.org
                name: db.provider.test
                ttl: 9s
                withdraw: true
                key-command: [/bin/cat, xfr.key]
            """);
    DnsConfig dns = config.dns().orElseThrow();
    assertEquals(
        List.of("192.0.2.10:53", "[2001:db8::10]:5353"),
        dns.secondaries().orElseThrow().servers().getFirst().notified());
    DnsConfig.Push first = dns.push().getFirst();
    assertEquals("192.0.2.20:5300", first.server());
    assertEquals("mysql.example.org", first.name());
    assertEquals(Duration.ofSeconds(2), first.ttl());
    DnsConfig.Push second = dns.push().get(1);
    assertEquals("[2001:db8::20]:53", second.server());
    assertEquals("db.provider.test", second.name());
    assertTrue(second.withdraw());
    assertEquals(
        DnsSettings.parseTsigKey(first.key()), DnsSettings.parseTsigKey(second.key()), "one file");

    Files.move(dir.resolve("xfr.key"), dir.resolve("gone"));
    for (boolean failed : List.of(false, true)) {
      assertEquals(
          DnsSettings.parseTsigKey(first.key()),
          DnsSettings.keySource(second.key()).read(failed),
          "kept");
    }
    Files.move(dir.resolve("gone"), dir.resolve("xfr.key"));

    DnsTables tables = DnsSettings.createValidatedTables(config, () -> 0);
    assertEquals(
        Optional.of(new DnsTables.Secondaries(60, 3)),
        DnsSettings.tableSettings(config).secondaries());
    var zones = DnsSettings.transferZones(dns);
    assertTrue(zones.isPresent());
    try (var outbound =
        DnsSettings.createOutbound(dns, () -> tables, zones, () -> null, () -> 0, j -> {})
            .orElseThrow()) {
      assertEquals(
          List.of(
              "DNS secondary 192.0.2.10:53: no zone published yet",
              "DNS secondary [2001:db8::10]:5353: no zone published yet",
              "DNS push of mysql.example.org to 192.0.2.20:5300: this site is not"
                  + " currently responsible for updates",
              "DNS push of mysql.example.org to [2001:db8::20]:53: this site is not"
                  + " currently responsible for updates"),
          outbound.statusLines());
      assertEquals(List.of(), outbound.warnings());
      String text = MetricSamples.render(outbound::collectMetrics);
      assertTrue(
          text.matches("(?s).*\nmpp_dns_notify_total\\{[^\n]*192.0.2.10:53\"} 0.0\n.*"), text);
      assertTrue(
          text.matches("(?s).*\nmpp_dns_push_total\\{[^\n]*192.0.2.20:5300\"} 0.0\n.*"), text);
    }
  }

  @Test
  void disablesOutboundDnsWithoutSecondariesOrPush() throws Exception {
    DnsTables tables = DnsSettings.createValidatedTables(config(""), () -> 0);
    DnsConfig dns = config("").dns().orElseThrow();
    assertEquals(Optional.empty(), DnsSettings.transferZones(dns));
    assertEquals(
        Optional.empty(),
        DnsSettings.createOutbound(
            dns, () -> tables, Optional.empty(), () -> null, () -> 0, j -> {}));
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          secondaries: {servers: []}|secondaries.servers is an empty list
          secondaries: {expire: 1s, servers: [{networks: [192.0.2.1]}]}|outside 5s to
          secondaries: {servers: [{notify: [192.0.2.1]}]}|has neither networks nor a key
          secondaries: {servers: [{networks: [192.0.2.1], notifi: [192.0.2.1]}]}|did you mean "notify"?
          secondaries: {servers: [{networks: [192.0.2.1], notify: ["ns.example.org:53"]}]}|is not an address with a port
          secondaries: {servers: [{key-file: nowhere.key}]}|which is not a file
          secondaries: {servers: [{key-file: broken.key}]}|is not base64
          secondaries: {servers: [{key: "xfr hmac-sha256 abcd"}]}|contains an inline key
          secondaries: {servers: [{key-file: xfr.key, key-env: PATH}]}|two keys
          push: [{zone: org, service: mysql.example.org, key-file: xfr.key}]|"dns.push[0].server" is missing
          push: [{server: 192.0.2.1, zone: com, service: mysql.example.org, key-file: xfr.key}]|does not contain mysql.example.org
          push: [{server: 192.0.2.1, zone: org, service: mysqk.example.org, key-file: xfr.key}]|did you mean "mysql.example.org"?
          push: [{server: 192.0.2.1, zone: org, service: mysql.example.org}]|dns.push[0] has no key
          push: [{server: 192.0.2.1, zone: org, service: mysql.example.org, key-file: xfr.key, ttl: 500ms}]|a whole number of seconds
          push: [{server: "192.0.2.1:0", zone: org, service: mysql.example.org, key-file: xfr.key}]|is not an address with a port
          """)
  void reportsInvalidSettingWithLineNumber(String line, String expectedMessage) {
    ConfigException e = assertThrows(ConfigException.class, () -> config(line));
    String problems =
        e.problems().stream()
            .map(p -> p.message() + "; " + p.remedy())
            .collect(Collectors.joining("\n"));
    assertContains(problems, expectedMessage);
    assertNotContains(problems, SECRET);
    assertTrue(
        e.problems().stream().map(ConfigProblem::line).allMatch(n -> n == 12), "at its line");
  }

  @Test
  void rejectsDifferentKeysWithSameName() throws Exception {
    DnsConfig dns =
        config("secondaries: {servers: [{key-file: xfr.key}, {key-file: other.key}]}")
            .dns()
            .orElseThrow();
    assertThrowsWithMessage(
        IOException.class,
        () -> DnsSettings.transferZones(dns),
        "two different keys are called xfr.");
  }

  /** The configuration hash includes the key's location but not its value. */
  @Test
  void aKeyMayDifferBetweenSites() throws Exception {
    String line = "secondaries: {servers: [{key-file: xfr.key}]}";
    String hash = config(line).configHash();
    writeKey("xfr.key", "xfr hmac-sha512 " + SECRET);
    assertEquals(hash, config(line).configHash());
    assertFalse(hash.equals(config(line.replace("xfr", "other")).configHash()));
  }
}
