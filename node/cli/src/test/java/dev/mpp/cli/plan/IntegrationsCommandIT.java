package dev.mpp.cli.plan;

import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the files that {@code mpp config integrations} generates and validates them with the
 * programs that read them.
 */
final class IntegrationsCommandIT {
  private static final Path EXAMPLE = Path.of("../../deploy/dist/mpp.example.yml");
  private static final Path CHECKED_IN_DIR = Path.of("../../deploy/integrations");

  /** With a version, the command does not contact the example addresses. */
  private static final String GENERATE = "config integrations --server-version 8.0.40";

  /** Three sites and two services, one of which has two servers per site and an IPv6 address. */
  private static final String LARGE_CONFIG =
      """
      deployment: shop
      site: paris
      insecure: true
      sites:
        - {name: paris, address: 10.7.0.10, priority: 100}
        - {name: rome, address: 10.8.0.10, priority: 50}
        - {name: oslo, address: 10.9.0.10, priority: 40}
      ports: {http: 8480}
      services:
        - name: orders.sql.shop.test
          replication: circular
          rpo: availability
          mysql: {user: mpp, password-file: secrets/mpp}
          sites:
            - {site: paris, addresses: servers, pool: "name:a;primary:10.7.0.1:3306;secondary:10.7.0.2:3306"}
            - {site: rome, addresses: servers, pool: "name:b;primary:10.8.0.1:3306;secondary:[2001:db8::8]:3307"}
        - name: users.sql.shop.test
          mysql: {user: mpp, password-file: secrets/mpp}
          sites:
            - {site: paris, addresses: servers, pool: "name:c;primary:10.7.0.1:3316"}
            - {site: oslo, addresses: servers, pool: "name:d;primary:10.9.0.1:3316"}
      dns:
        zone: sql.shop.test
        name-servers: [{name: ns1.sql.shop.test, address: 10.7.0.10}, {name: ns2.sql.shop.test, address: 10.8.0.10}]
      """;

  @TempDir Path folder;
  private Path example;
  private Path large;

  @BeforeEach
  void writeConfigurations() throws IOException {
    TestProcesses.writeSecret(folder.resolve("secrets/mpp"), "secret\n");
    Files.createLink(folder.resolve("secrets/repl"), folder.resolve("secrets/mpp"));
    Files.createLink(folder.resolve("secrets/rejoin"), folder.resolve("secrets/mpp"));
    String tls = "tls: {certificate: \"tls/{site}.crt\", key: \"tls/{site}.key\", ca: tls/ca.crt}";
    example = folder.resolve("example.yml");
    Files.writeString(example, Files.readString(EXAMPLE).replace(tls, "insecure: true"));
    large = folder.resolve("large.yml");
    Files.writeString(large, LARGE_CONFIG);
  }

  @Test
  void checkedInFilesMatchExampleOutput() throws Exception {
    MppConfig config = ConfigFile.load(example, Optional.empty()).config();
    Map<String, String> files =
        IntegrationsCommand.renderFiles(config, config.services(), Optional.empty());
    for (Map.Entry<String, String> file : files.entrySet()) {
      assertEquals(
          Files.readString(CHECKED_IN_DIR.resolve(file.getKey())), file.getValue(), file.getKey());
    }
    try (var checkedIn = Files.list(CHECKED_IN_DIR)) {
      assertEquals(
          files.keySet().stream().sorted().toList(),
          checkedIn
              .filter(Files::isRegularFile)
              .map(f -> f.getFileName().toString())
              // These are examples of mpp.yml itself.
              .filter(name -> !name.endsWith(".yml"))
              .sorted()
              .toList());
    }
  }

  @Test
  void includesEverySiteServerAndService() throws IOException {
    Path out = folder.resolve("out");
    mpp(GENERATE + " --config %s --out %s", large, out).assertExit(0);
    String proxy = Files.readString(out.resolve("haproxy.cfg"));
    for (String line :
        List.of(
            "server 10.9.0.10:8480 10.9.0.10:8480",
            "listen orders.sql.shop.test",
            "bind :3306",
            "server 10.7.0.2:3306 10.7.0.2:3306",
            "server 2001:db8::8:3307 2001:db8::8:3307",
            "listen ro.users.sql.shop.test",
            "bind :3317",
            "http-check send meth GET uri-lf /check/rw/users.sql.shop.test/%[srv_name]",
            "server 10.9.0.1:3316 10.9.0.1:3316")) {
      assertTrue(proxy.contains("    " + line + "\n") || proxy.contains("\n" + line + "\n"), line);
    }
    assertTrue(Files.isExecutable(out.resolve("mpp-check")));
    try (var generated = Files.list(out)) {
      for (Path file : generated.toList()) {
        assertFalse(
            Files.readString(file).matches("(?s).*(10\\.[123]\\.0\\.1|example).*"), file + "");
      }
    }
  }

  @Test
  void proxySqlScriptLeavesPublishedServiceToItsPublisher() throws IOException {
    Files.writeString(
        large,
        LARGE_CONFIG
            + """
            publish:
              - {name: p, kind: proxysql, service: users.sql.shop.test, address: "10.7.0.9:6032",
                 writer-hostgroup: 3306, reader-hostgroup: 20, user: mpp, password-file: secrets/mpp}
            """);
    mpp(GENERATE + " --config %s --out %s", large, folder).assertExit(0);
    assertEquals(
        List.of(
            "INSERT INTO mysql_replication_hostgroups VALUES (3326, 3327, 'read_only', 'orders.sql.shop.test');"),
        readLines("proxysql.sql", "INSERT INTO mysql_replication_hostgroups.*"));
    String script = Files.readString(folder.resolve("proxysql.sql"));
    assertTrue(script.contains("VALUES (3327, '2001:db8::8', 3307, 10);"), script);
    assertTrue(script.contains("VALUES (20, '10.9.0.1', 3316, 0);"), script);
  }

  @ParameterizedTest
  @CsvSource({
    "10.11.6-MariaDB-log, 5.5.5-10.11.6-MariaDB, 10",
    "11.4.2-MariaDB, 11.4.2-MariaDB, 10",
    "8.0.40-31, 8.0.40, 10",
    "8.4.6, 8.4.6, 0"
  })
  void proxySqlScriptSuitsServerVersion(String version, String announced, int lagLimit)
      throws IOException {
    mpp("config integrations --server-version %s --config %s --out %s", version, example, folder)
        .assertExit(0);
    String script = Files.readString(folder.resolve("proxysql.sql"));
    assertTrue(script.contains("\nSET mysql-server_version='" + announced + "';"), script);
    assertTrue(script.contains("'10.2.0.1', 3306, " + lagLimit + ");"), script);
  }

  @Test
  void explainsUnknownServerVersion() throws IOException {
    Files.writeString(
        large, LARGE_CONFIG.replaceAll("primary:10(\\.\\d\\.0\\.1):3316", "primary:127$1:1"));
    String command = "config integrations --service users.sql.shop.test --config %s --out %s";
    mpp(command, large, folder).assertExit(0).assertOutContains("add --server-version");
    assertEquals(List.of(), readLines("proxysql.sql", "SET mysql-server_version.*"));
    mpp(command + " --server-version 10.11.6", large, folder).assertExit(2);
  }

  @Test
  void siteDirectorUsesItsDnsAddressAndOnlyLocalServers() throws IOException {
    Files.writeString(
        large,
        LARGE_CONFIG
            .replace("paris, addresses: servers", "paris, addresses: [10.7.0.100]")
            .replace("rome, addresses: servers", "rome, addresses: [\"2001:db8::100\"]"));
    mpp(GENERATE + " --config %s --out %s", large, folder).assertExit(0);
    assertEquals(
        List.of(
            "virtual_server 10.7.0.100 3306 {",
            "real_server 10.7.0.1 3306 {",
            "real_server 10.7.0.2 3306 {",
            "virtual_server 10.7.0.100 3316 {",
            "real_server 10.7.0.1 3316 {",
            "virtual_server 10.7.0.100 3307 {",
            "virtual_server 10.7.0.100 3317 {"),
        readEndpoints("keepalived-paris.conf"));
    // The second service keeps its ports at a site that lacks the first service.
    assertEquals(
        List.of("virtual=192.0.2.3:3316", "real=10.9.0.1:3316 masq", "virtual=192.0.2.3:3317"),
        readEndpoints("ldirectord-oslo.cf"));
    assertEquals("virtual=[2001:db8::100]:3306", readEndpoints("ldirectord-rome.cf").getFirst());
    assertTrue(
        Files.readString(folder.resolve("lvs-masquerade.nft"))
            .contains("ip6 daddr 2001:db8::8 ct original ip6 daddr != 2001:db8::8 masquerade"));
  }

  @Test
  void givesEachServiceItsOwnVirtualRouterAndAddress() throws IOException {
    mpp(GENERATE + " --config %s --out %s", large, folder).assertExit(0);
    assertEquals(
        List.of(
            "vrrp_instance orders.sql.shop.test {",
            "virtual_router_id 51",
            "198.51.100.1",
            "vrrp_instance users.sql.shop.test {",
            "virtual_router_id 52",
            "198.51.100.2"),
        readLines("virtual-ip.conf", "(vrrp_instance|virtual_router_id|198).*"));
    assertEquals(
        List.of(
            "orders.sql.shop.test 10.7.0.1 3306",
            "orders.sql.shop.test 10.7.0.2 3306",
            "orders.sql.shop.test 10.8.0.1 3306",
            "orders.sql.shop.test 2001:db8::8 3307",
            "users.sql.shop.test 10.7.0.1 3316",
            "users.sql.shop.test 10.9.0.1 3316"),
        readLines("mpp-vip-check", "(orders|users).*"));
  }

  private List<String> readEndpoints(String file) throws IOException {
    return readLines(file, "(virtual|real).*");
  }

  private List<String> readLines(String file, String regex) throws IOException {
    return Files.readAllLines(folder.resolve(file)).stream()
        .map(String::strip)
        .filter(line -> line.matches(regex))
        .distinct()
        .toList();
  }

  @Test
  void requiresOverwriteForModifiedFiles() throws IOException {
    CliRunner shell =
        CliRunner.of(
            "config", "integrations", "--config", large.toString(), "--out", folder.toString());
    shell.run("").assertExit(0);
    assertEquals(0, shell.run("").exitCode(), "they are as they would be written");
    Path changed = folder.resolve("unbound.conf");
    Files.writeString(changed, "mine\n");
    Files.delete(folder.resolve("haproxy.cfg"));
    shell.run("").assertExit(1).assertErrContains(changed + " would be replaced; add --overwrite");
    assertEquals("mine\n", Files.readString(changed));
    assertFalse(Files.exists(folder.resolve("haproxy.cfg")), "all or nothing");
    shell.run("--overwrite --service users.sql.shop.test").assertExit(0);
    assertNotContains(Files.readString(folder.resolve("haproxy.cfg")), "orders");
    shell
        .run("--overwrite --service user.sql.shop.test")
        .assertExit(2)
        .assertErrContains("has no service user.sql.shop.test; it has orders.sql.shop.test");
  }

  /** Runs Debian's programs on the output for both the example and the large deployment. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "haproxy -c -f haproxy.cfg",
        "keepalived -t -f keepalived.conf",
        "keepalived -t -f keepalived-site1.conf",
        "unbound-checkconf unbound.conf",
        "dnsmasq --test -C dnsmasq.conf",
        "named-checkconf named.conf",
        "bash -n mpp-check",
        "bash -n mpp-vip-check",
      })
  void generatedFilesPassNativeSyntaxChecks(String command) throws Exception {
    List<String> args = new ArrayList<>(List.of(command.split(" ")));
    Optional<Path> program =
        List.of("/usr/sbin", "/usr/bin", "/sbin", "/bin").stream()
            .map(d -> Path.of(d, args.getFirst()))
            .filter(Files::isExecutable)
            .findFirst();
    Assumptions.assumeTrue(program.isPresent(), args.getFirst() + " is not installed");
    args.set(0, program.get().toString());
    // LVS requires real servers in the virtual address's family
    if (command.startsWith("keepalived")) {
      Files.writeString(
          large, LARGE_CONFIG.replace("[2001:db8::8]", "10.8.0.2").replace("paris", "site1"));
    }
    for (Path config : List.of(example, large)) {
      Path out = folder.resolve(config.getFileName() + ".out");
      mpp(GENERATE + " --config %s --out %s", config, out).assertExit(0);
      args.set(args.size() - 1, out.resolve(command.substring(command.lastIndexOf(' ') + 1)) + "");
      Path outputFile = folder.resolve("said");
      Process process =
          new ProcessBuilder(args)
              .redirectErrorStream(true)
              .redirectOutput(outputFile.toFile())
              .start();
      assertTrue(process.waitFor(60, TimeUnit.SECONDS), command);
      assertEquals(0, process.exitValue(), args + ": " + Files.readString(outputFile));
    }
  }
}
