package dev.mpp.node.dns;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.checkpoints.dns.DnsClient;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** A third-party name server process on a loopback port, with its own directory. */
final class NameServerProcess implements AutoCloseable {
  static final String SECRET = "c2VjcmV0IG9mIGEgdGVzdCwgMzIgb2N0ZXRzIGxvbmc=";
  static final String KEY = "test.key hmac-sha256 " + SECRET;
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Process process;
  private final Path log;
  final InetSocketAddress address;

  private NameServerProcess(Process process, Path log, int port) {
    this.process = process;
    this.log = log;
    this.address = new InetSocketAddress(LOOPBACK, port);
  }

  private static String findProgramOrSkip(String name) {
    Optional<Path> found =
        Stream.of("/usr/sbin", "/usr/bin", "/usr/local/sbin", "/sbin")
            .map(dir -> Path.of(dir, name))
            .filter(Files::isExecutable)
            .findFirst();
    assumeTrue(found.isPresent(), name + " is not installed");
    return found.get().toString();
  }

  /**
   * Writes the configuration and starts the server.
   *
   * @param commandLine arguments separated by spaces; the configuration file's path is appended
   */
  private static NameServerProcess start(
      Path dir, int port, String zone, String commandLine, String config) throws Exception {
    List<String> command = new ArrayList<>(List.of(commandLine.split(" ")));
    command.set(0, findProgramOrSkip(command.getFirst()));
    command.add(Files.writeString(dir.resolve("server.conf"), config).toString());
    return start(dir, port, zone, command);
  }

  private static NameServerProcess start(Path dir, int port, String zone, List<String> command)
      throws Exception {
    Path log = dir.resolve("log");
    Process process =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    return new NameServerProcess(process, log, port).awaitReady(zone);
  }

  /** Waits until the server returns any response. */
  private NameServerProcess awaitReady(String zone) throws Exception {
    try {
      Awaitility.await("the name server answers")
          .atMost(TIMEOUT)
          .failFast("the name server exited", () -> !process.isAlive())
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> query(zone, Type.SOA, Duration.ofSeconds(5)) != null);
      return this;
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      String output = log();
      close();
      throw new AssertionError("the server does not answer:\n" + output, e);
    }
  }

  static String zoneFile(String zone) {
    return """
    $ORIGIN %s.
    @ 300 IN SOA ns hostmaster 1 3600 600 86400 60
    @ 300 IN NS ns
    ns 300 IN A 127.0.0.1
    alias 300 IN CNAME ns
    """
        .formatted(zone);
  }

  /**
   * Starts a Knot primary that grants the key the privileges described in
   * docs/how-to/dns.md#update-a-record-on-an-existing-name-server.
   */
  static NameServerProcess knotPrimary(Path dir, String zone, String records) throws Exception {
    int port = FreePorts.next();
    Files.writeString(dir.resolve("zone"), zoneFile(zone) + records);
    String config =
        knotBaseConfig(dir, port)
            + """
                acl:
                  - id: update
                    address: 127.0.0.1
                    key: test.key
                    action: update
                    update-owner: name
                    update-owner-match: equal
                    update-owner-name: [mysql, _mpp.mysql]
                zone:
                  - domain: %s
                    storage: "%s"
                    file: zone
                    acl: update
                """
                .formatted(zone, dir);
    return start(dir, port, zone, "knotd -c", config);
  }

  private static String knotBaseConfig(Path dir, int port) throws IOException {
    Files.createDirectory(dir.resolve("db")); // Knot does not create its journal directory
    return """
    server:
        rundir: "%s"
        listen: 127.0.0.1@%d
        udp-workers: 1
        tcp-workers: 1
        background-workers: 1
    database:
        storage: "%s/db"
    log:
      - target: stderr
        any: info
    key:
      - id: test.key
        algorithm: hmac-sha256
        secret: %s
    """
        .formatted(dir, port, dir, SECRET);
  }

  static NameServerProcess knotSecondary(Path dir, String zone, InetSocketAddress primary)
      throws Exception {
    int port = FreePorts.next();
    String config =
        knotBaseConfig(dir, port)
            + """
                remote:
                  - id: primary
                    address: 127.0.0.1@%d
                    key: test.key
                acl:
                  - id: notify
                    address: 127.0.0.1
                    key: test.key
                    action: notify
                zone:
                  - domain: %s
                    storage: "%s"
                    file: zone
                    master: primary
                    acl: notify
                """
                .formatted(primary.getPort(), zone, dir);
    return start(dir, port, zone, "knotd -c", config);
  }

  /**
   * Starts a BIND primary that grants the key the privileges described in
   * docs/how-to/dns.md#update-a-record-on-an-existing-name-server.
   */
  static NameServerProcess bindPrimary(Path dir, String zone, String records) throws Exception {
    int port = FreePorts.next();
    Files.writeString(dir.resolve("zone"), zoneFile(zone) + records);
    String config =
        bindBaseConfig(dir, port)
            + """
                zone "%1$s" {
                  type primary; file "zone";
                  update-policy {
                    grant test.key name mysql.%1$s. A AAAA;
                    grant test.key name _mpp.mysql.%1$s. TXT;
                  };
                };
                """
                .formatted(zone);
    return start(dir, port, zone, "named -g -n 1 -c", config);
  }

  /**
   * Starts a PowerDNS primary backed by SQLite, because its file-based zones do not accept updates.
   */
  static NameServerProcess powerDnsPrimary(Path dir, String zone) throws Exception {
    String program = findProgramOrSkip("pdns_server");
    Path schema = Path.of("/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql");
    assumeTrue(Files.isReadable(schema), "pdns-backend-sqlite3 is not installed");
    Path database = dir.resolve("zones");
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + database);
        Statement sql = db.createStatement()) {
      sql.executeUpdate(Files.readString(schema));
      sql.executeUpdate(
          """
          INSERT INTO domains(id, name, type) VALUES (1, '%1$s', 'NATIVE');
          INSERT INTO records(domain_id, name, type, ttl, content) VALUES
            (1, '%1$s', 'SOA', 300, 'ns.%1$s hostmaster.%1$s 1 3600 600 86400 60'),
            (1, '%1$s', 'NS', 300, 'ns.%1$s'),
            (1, 'ns.%1$s', 'A', 300, '127.0.0.1'),
            (1, 'alias.%1$s', 'CNAME', 300, 'ns.%1$s');
          INSERT INTO tsigkeys(name, algorithm, secret) VALUES ('test.key', 'hmac-sha256', '%2$s');
          INSERT INTO domainmetadata(domain_id, kind, content) VALUES
            (1, 'TSIG-ALLOW-DNSUPDATE', 'test.key'), (1, 'ALLOW-DNSUPDATE-FROM', '127.0.0.0/8');
          """
              .formatted(zone, SECRET));
    }
    int port = FreePorts.next();
    Files.writeString(
        dir.resolve("pdns.conf"),
        """
        launch=gsqlite3
        gsqlite3-database=%s
        local-address=127.0.0.1
        local-port=%d
        socket-dir=%s
        dnsupdate=yes
        security-poll-suffix=
        """
            .formatted(database, port, dir));
    return start(dir, port, zone, List.of(program, "--config-dir=" + dir));
  }

  private static String bindBaseConfig(Path dir, int port) {
    return """
    options {
      directory "%s"; pid-file "%s/pid"; session-keyfile "%s/session.key";
      listen-on port %d { 127.0.0.1; }; listen-on-v6 { none; };
      recursion no; dnssec-validation no; notify no; empty-zones-enable no;
    };
    controls { };
    key test.key { algorithm hmac-sha256; secret "%s"; };
    """
        .formatted(dir, dir, dir, port, SECRET);
  }

  static NameServerProcess bindSecondary(Path dir, String zone, InetSocketAddress primary)
      throws Exception {
    int port = FreePorts.next();
    String config =
        bindBaseConfig(dir, port)
            + """
                zone "%s" {
                  type secondary; file "copy"; masterfile-format text;
                  primaries { 127.0.0.1 port %d key test.key; };
                  allow-notify { key test.key; };
                  min-refresh-time 1; min-retry-time 1;
                };
                """
                .formatted(zone, primary.getPort());
    return start(dir, port, zone, "named -g -n 1 -c", config);
  }

  static NameServerProcess nsdSecondary(Path dir, String zone, InetSocketAddress primary)
      throws Exception {
    int port = FreePorts.next();
    String config =
        """
            server:
              ip-address: 127.0.0.1@%2$d
              server-count: 1
              username: ""
              zonesdir: "%1$s"
              database: ""
              pidfile: "%1$s/pid"
              xfrdfile: "%1$s/xfrd"
              xfrdir: "%1$s"
              zonelistfile: "%1$s/zonelist"
              logfile: "%1$s/nsd.log"
              verbosity: 2
              rrl-ratelimit: 0
            remote-control:
              control-enable: no
            key:
              name: test.key
              algorithm: hmac-sha256
              secret: "%5$s"
            zone:
              name: "%3$s"
              zonefile: "%1$s/copy"
              allow-notify: 127.0.0.1 test.key
              request-xfr: 127.0.0.1@%4$d test.key
            """
            .formatted(dir, port, zone, primary.getPort(), SECRET);
    return start(dir, port, zone, "nsd -d -c", config);
  }

  /**
   * Starts a validating resolver with aggressive NSEC caching (RFC 8198).
   *
   * @param ds the DS record of the zone's key, used as the trust anchor
   * @param authorities the authoritative servers to query for the zone
   */
  static NameServerProcess unbound(
      Path dir, String zone, String ds, List<InetSocketAddress> authorities) throws Exception {
    int port = FreePorts.next();
    StringBuilder stubs = new StringBuilder();
    authorities.forEach(
        a -> stubs.append("  stub-addr: 127.0.0.1@").append(a.getPort()).append('\n'));
    String config =
        """
            server:
              interface: 127.0.0.1
              port: %d
              do-daemonize: no
              username: ""
              chroot: ""
              directory: "%s"
              pidfile: ""
              use-syslog: no
              verbosity: 1
              val-log-level: 2
              module-config: "validator iterator"
              aggressive-nsec: yes
              do-not-query-localhost: no
              do-ip6: no
              access-control: 127.0.0.0/8 allow
              local-zone: "test." nodefault
              trust-anchor: "%s"
            remote-control:
              control-enable: no
            stub-zone:
              name: "%s."
            %s
            """
            .formatted(port, dir, ds, zone, stubs);
    return start(dir, port, zone, "unbound -d -c", config);
  }

  private Message query(String name, int type, Duration timeout) throws IOException {
    Message query =
        Message.newQuery(Record.newRecord(Name.fromConstantString(name + "."), type, DClass.IN));
    query.getHeader().unsetFlag(Flags.RD);
    return new DnsClient(address, timeout, Optional.empty()).exchange(query, false);
  }

  /**
   * Returns the sorted TTL and data of the answer records, or the response code if there are none.
   */
  String lookup(String name, int type) throws IOException {
    Message answer = query(name, type, TIMEOUT);
    List<String> data =
        answer.getSection(Section.ANSWER).stream()
            .map(r -> r.getTTL() + " " + r.rdataToString())
            .sorted()
            .toList();
    return data.isEmpty() ? org.xbill.DNS.Rcode.string(answer.getRcode()) : String.join("; ", data);
  }

  /** Waits until {@link #lookup} returns the expected text. */
  void awaitAnswer(String name, int type, String expected) throws Exception {
    try {
      Awaitility.await(name + " resolves to " + expected)
          .atMost(TIMEOUT)
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> lookup(name, type), expected::equals);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + log(), e);
    }
  }

  String log() throws IOException {
    Path nsd = log.resolveSibling("nsd.log");
    return Files.readString(log) + (Files.exists(nsd) ? Files.readString(nsd) : "");
  }

  @Override
  public void close() throws Exception {
    process.descendants().forEach(ProcessHandle::destroy);
    process.destroy();
    if (!process.waitFor(10, TimeUnit.SECONDS)) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
    }
  }
}
