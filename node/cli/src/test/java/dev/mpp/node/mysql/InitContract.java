package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.TestTerminals;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.model.ServerType;
import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.wiring.ServiceWiring;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code mpp init} against real servers that have never been prepared for MPP. */
abstract class InitContract extends RealServerTestBase {
  private static final String BY_POSITION =
      "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_USER='repl', SOURCE_PASSWORD='repl',"
          + " SOURCE_AUTO_POSITION=0, SOURCE_CONNECT_RETRY=1, SOURCE_SSL=0, GET_SOURCE_PUBLIC_KEY=1,"
          + " SOURCE_PORT=";
  private static final String SECRET = "looker's-secret";

  /** What two sites on one host cannot derive from their servers' addresses. */
  private static final String TWO_SITES =
      " --node-address rome=127.0.2.1 --service-address paris=127.0.1.2"
          + " --service-address rome=127.0.2.2";

  @TempDir Path dir;
  private final List<ServerProcess> servers = new ArrayList<>();
  Path bundles;
  ServerProcess primary;

  /** The last server of the replication chain. */
  ServerProcess replica;

  InitContract() {
    super(seconds(90));
  }

  /** Starts an unprepared server whose root account has no password. */
  abstract ServerProcess startServer(int id, boolean writable, boolean gtid) throws Exception;

  /** Configures and starts replication. */
  private void startReplication(ServerProcess replica, ServerProcess source, boolean gtid)
      throws Exception {
    if (gtid || mariaDb) {
      replica.configureSource(source);
    }
    if (!gtid) {
      replica.executeInDialect(
          mariaDb ? "CHANGE MASTER TO MASTER_USE_GTID=no" : BY_POSITION + source.address().port());
    }
    replica.executeInDialect("START SLAVE");
  }

  @BeforeEach
  void createPasswordFiles() throws Exception {
    servers.clear();
    bundles = dir.resolve("bundles");
    Files.writeString(dir.resolve("root"), "\n");
    Files.writeString(dir.resolve("looker"), SECRET + "\n");
    Files.setPosixFilePermissions(
        Files.writeString(dir.resolve("secret"), "repl\n"),
        PosixFilePermissions.fromString("rw-------"));
  }

  /**
   * Starts a chain of {@code count} servers: a writable primary, and replicas that each replicate
   * from the previous server.
   */
  void startChain(int count, boolean gtid) throws Exception {
    // The privileges that mpp init needs for a complete survey.
    String inspectionPrivileges =
        byFlavor(
            "SLAVE MONITOR, REPLICATION MASTER ADMIN, BINLOG MONITOR, PROCESS, SELECT, EVENT",
            "REPLICATION CLIENT, REPLICATION SLAVE, PROCESS, SELECT, EVENT");
    primary = startServer(1, true, gtid);
    servers.add(primary);
    primary.execute(
        """
            CREATE USER repl@'%%' IDENTIFIED BY 'repl'; GRANT REPLICATION SLAVE ON *.* TO repl@'%%';
            CREATE USER looker@'%%' IDENTIFIED BY '%s'; GRANT %s ON *.* TO looker@'%%';
            CREATE DATABASE app; CREATE TABLE app.t (id BIGINT PRIMARY KEY)\
            """
            .formatted(SECRET.replace("'", "''"), inspectionPrivileges));
    for (int i = 1; i < count; i++) {
      replica = startServer(i + 1, false, gtid);
      startReplication(replica, servers.getLast(), gtid);
      servers.add(replica);
      String position = "SELECT " + primary.gtidExpression();
      String primaryGtids = primary.queryValue(position);
      String table = "information_schema.TABLES WHERE TABLE_SCHEMA = 'app'";
      // On MySQL a table becomes visible before its GTID.
      await(
          "it has everything",
          () ->
              replica.countRows(table) == 1
                  && (!gtid || primaryGtids.equals(replica.queryValue(position))));
    }
  }

  /**
   * Runs {@code mpp init} with the inspection account.
   *
   * @param options space-separated arguments
   */
  CliResult init(String options) {
    return initAs("looker", options);
  }

  CliResult initAs(String account, String options) {
    List<String> args = new ArrayList<>(List.of(("init --accept-new " + options).split(" ")));
    args.addAll(
        List.of("--admin", account, "--admin-password-file", dir.resolve(account).toString()));
    args.addAll(
        List.of(
            "--out",
            bundles.toString(),
            "--replication-password-file",
            dir.resolve("secret").toString()));
    args.addAll(
        List.of(
            "--checkpoint=external:dns:192.0.2.53:default",
            "--checkpoint=edge:icmp:127.0.1.254:default"));
    if (!args.contains("--service")) {
      args.add("--service=db.example.com");
    }
    return new CliRunner(args, "", false).run("").assertNeverPrints(SECRET);
  }

  /** Loads a site's bundle as written, and asserts that it causes no other warnings. */
  MppConfig loadBundle(String site, String... expectedWarnings) throws Exception {
    Path file = bundles.resolve("hosts/" + site + "/mpp.yml");
    String text = Files.readString(file);
    assertFalse(text.contains(SECRET), text);
    ConfigFile.Loaded loaded = ConfigFile.load(file, Optional.empty());
    assertEquals(site, loaded.config().site().name());
    List<String> allowed = new ArrayList<>(List.of("lists only one site"));
    allowed.addAll(List.of(expectedWarnings));
    assertTrue(
        loaded.warnings().stream().allMatch(w -> allowed.stream().anyMatch(w.toString()::contains)),
        loaded.warnings() + "\n" + text);
    return loaded.config();
  }

  /** Formats the pools as space-separated {@code site[server, server]} entries. */
  private static String describePools(MppConfig config) {
    StringJoiner pools = new StringJoiner(" ");
    for (var site : config.services().getFirst().sites()) {
      pools.add("" + site.site() + site.pool().servers().stream().map(n -> n.address()).toList());
    }
    return pools.toString();
  }

  @Test
  void copiesCertificateOptionsFromExistingReplica() throws Exception {
    startChain(3, true); // only the second replica gets certificate options

    replica.executeInDialect("STOP SLAVE");
    String options =
        "MASTER_SSL = 1, MASTER_SSL_CA = '/etc/db, tls/ca.pem', MASTER_SSL_CERT = '/etc/db/cert.pem', MASTER_SSL_KEY = '/etc/db/key.pem', MASTER_SSL_VERIFY_SERVER_CERT = 1";
    replica.execute(
        byFlavor(
            "CHANGE MASTER TO " + options,
            "CHANGE REPLICATION SOURCE TO " + options.replace("MASTER", "SOURCE")));

    init(
        "--site rome=%s,%s --site paris=%s --from %1$s".formatted(replica, servers.get(1), primary)
            + TWO_SITES
            + " --witness 127.0.3.1");

    var account = loadBundle("paris").services().getFirst().replication().orElseThrow();
    assertEquals(
        new ChannelCertificates("/etc/db, tls/ca.pem", true, "/etc/db/cert.pem", "/etc/db/key.pem"),
        ServiceWiring.replicationAccount(account).certificates());
  }

  @Test
  void writesRegionsAndWitnessInTheOrderOfTheSites() throws Exception {
    assumeTrue(mariaDb, "the flavors do not differ");
    startChain(3, true);
    StringBuilder sites = new StringBuilder("--force --witness 127.0.9.1 --from " + primary);
    List<String> names = List.of("a2", "b", "a1");
    for (int i = 2; i >= 0; i--) {
      sites.append(
          " --site %s=%s --node-address %1$s=127.0.%d.1 --service-address %1$s=127.0.%3$d.2"
              .formatted(names.get(i), servers.get(i), i + 1));
    }
    init(sites.toString()).assertOutContains("round trips from this host: a1 ", "commit at a2");
    assertEquals("a1 100, b 100, a2 100, witness 100", describeSites(loadBundle("a1")));

    String quorumWarning = "the loss of region a would lose the quorum, because it has 2 of the 4";
    init(sites + " --region a=a1,a2 --region b=b --region c=witness")
        .assertOutContains(quorumWarning)
        .assertOutOmits("region b would");
    assertEquals(
        "a1 100 a, b 50 b, a2 100 a, witness 100 c",
        describeSites(loadBundle("a1", quorumWarning)));
    init(sites + " --region a=a1,a3").assertExit(2).assertErrContains("--region: unknown site a3");
  }

  private static String describeSites(MppConfig config) {
    return String.join(
        ", ",
        config.sites().stream()
            .map(s -> (s.id() + " " + s.priority() + " " + s.region().orElse("")).strip())
            .toList());
  }

  @Test
  void discoversPairFromReplicaWithoutChanges() throws Exception {
    startChain(2, true);
    String sites =
        "--site rome=%s --site paris=%s --from %1$s".formatted(replica, primary) + TWO_SITES;
    for (ServerProcess s : servers) {
      s.execute("SET GLOBAL log_output = 'TABLE'; SET GLOBAL general_log = 1");
    }
    List<String> before = List.of(state(primary), state(replica));
    CliResult result = init(sites + " --witness 127.0.3.1");
    assertEquals(before, List.of(state(primary), state(replica)));
    for (ServerProcess s : servers) {
      s.execute("SET GLOBAL general_log = 0");
      assertOnlyReadStatements(s);
    }
    result
        .assertExit(0)
        .assertOutContains(
            "paris: primary, writable",
            "rome: replica of " + primary,
            "READ_ONLY_AT_BOOT  " + primary);
    MppConfig config = loadBundle("paris");
    assertEquals("rome[" + replica + "] paris[" + primary + "]", describePools(config));
    assertEquals(MppConfig.Mode.QUORUM, config.mode());
    assertEquals(ServiceConfig.Rpo.ZERO, config.services().getFirst().rpo());
    assertTrue(config.services().getFirst().failsafe());

    for (var site : config.services().getFirst().sites()) {
      List<String> probes = config.checkpointsOf(site.site()).orElseThrow().probes();
      assertEquals(
          List.of("external", "edge", "internal"),
          probes.stream().map(probe -> probe.split(":")[0]).toList());
    }
    var dns = config.dns().orElseThrow();
    assertEquals("db.example.com", dns.zone());
    assertEquals(
        List.of("127.0.2.1", "127.0.0.1"),
        dns.nameServers().stream().map(server -> server.address()).toList());

    init(sites).assertExit(2).assertErrContains("Recommended: a witness", "independent-paths");
    init(sites + " --force --pair").assertExit(0);
    assertEquals(MppConfig.Mode.PAIR, loadBundle("rome", "witness", "independent-paths").mode());
    init(sites + " --force --pair --witness 127.0.3.1")
        .assertExit(2)
        .assertErrContains("are mutually exclusive");
    init("--from " + primary + " --force --pair")
        .assertExit(2)
        .assertErrContains("exactly two sites");

    init(sites + " --witness 127.0.3.1").assertExit(2).assertErrContains("already exists");
    init("--from " + primary + " --force").assertExit(0);
    assertEquals("site1" + servers, describePools(loadBundle("site1")));

    CliResult json = init("--from " + primary + " --force --json");
    JsonNode found = new ObjectMapper().readTree(json.out()).get("found");
    assertEquals(2, found.get("servers").size(), json.out());
    assertTrue(found.get("servers").get(0).get("primary").asBoolean(), json.out());
  }

  @Test
  void writesFinishedBundlesAndKeepsSecretsOnRerun() throws Exception {
    startChain(2, true);
    primary.execute("SET GLOBAL sync_binlog = 0");
    String options =
        "--site rome=%s --site paris=%s --from %1$s --witness 127.0.3.1".formatted(replica, primary)
            + TWO_SITES;
    primary.execute(
        "CREATE DATABASE tree; CREATE TABLE tree.n (id INT PRIMARY KEY, up INT,"
            + " FOREIGN KEY (up) REFERENCES tree.n (id) ON DELETE CASCADE)");
    init(options + " --dry-run")
        .assertOutContains("hosts/rome/secrets/mpp", "a delete from `tree`.`n`");
    init(options + " --lease-profile slow").assertExit(2).assertErrContains("--lease-profile");
    init(options + " --node-address oslo=127.0.4.1")
        .assertExit(2)
        .assertErrContains("unknown site oslo");
    assertTrue(Files.notExists(bundles));

    init(options + " --dry-run --no-auto-rejoin").assertOutOmits("rejoin");
    init(options)
        .assertOutContains("Wrote the bundles", "as powerful as root")
        .assertOutContains("mpp router install --service db.example.com --nodes ", ",127.0.3.1\n");
    Map<String, String> files = readBundles();
    assertTrue(loadBundle("rome").services().getFirst().autoRejoin().isPresent());
    assertEquals(files.get("hosts/paris/secrets/rejoin"), files.get("hosts/rome/secrets/rejoin"));
    for (String site : List.of("paris", "rome", "witness")) {
      assertEquals(files.get("hosts/paris/mpp.yml"), files.get("hosts/" + site + "/mpp.yml"));
      assertTrue(loadBundle(site).services().getFirst().observe());
      CliRunner.mpp("certs check %s", bundles.resolve("hosts/" + site + "/tls")).assertExit(0);
    }
    assertEquals(1, Collections.frequency(files.values(), files.get("ca/ca.key")));
    assertTrue(Files.notExists(bundles.resolve("hosts/witness/secrets")));
    assertEquals("repl\n", files.get("hosts/rome/secrets/replication"));
    assertEquals(
        PosixFilePermissions.fromString("rw-------"),
        Files.getPosixFilePermissions(bundles.resolve("hosts/rome/secrets/mpp")));
    String fragment = "hosts/paris/mysql/127.0.0.1_" + primary.address().port() + "/zz-mpp";
    assertContains(files.get(fragment + ".cnf"), "sync_binlog=1");
    assertFalse(
        files.get(fragment + ".cnf").matches("(?s).*(read_only|skip.\\w+.start|init-rpl-role).*"));
    assertContains(files.get(fragment + "-after-adoption.cnf"), "read_only=1", "_net_timeout=10");

    // An interrupted run is completed, also after the CA has been moved away.
    Path offline = Files.move(bundles.resolve("ca"), dir.resolve("offline"));
    files.keySet().removeIf(path -> path.startsWith("ca/"));
    Files.delete(bundles.resolve("hosts/paris/secrets/mpp"));
    init(options + " --force").assertNeverPrints(files.get("hosts/rome/secrets/mpp").strip());
    assertEquals(files, readBundles());
    Files.delete(bundles.resolve("hosts/rome/tls/rome.crt"));
    init(options).assertExit(2).assertErrContains("--ca-dir");
    init(options + " --ca-dir " + offline).assertOutContains("Wrote the bundles");
    CliRunner.mpp("certs check %s", bundles.resolve("hosts/rome/tls")).assertExit(0);
  }

  @Test
  void listsAdminAccountUnlessApplicationMayUseIt() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    startChain(2, true);
    Files.writeString(dir.resolve("dba"), "x\n");
    primary.execute("CREATE USER dba@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO dba@'%'");
    await(
        "the replica has dba",
        () -> replica.countRows("mysql.user WHERE User = 'dba' AND Super_priv = 'Y'") == 1);
    assertAdminAccounts("dba", List.of(), "only administrators can write");

    primary.execute("CREATE USER shop@'%'; GRANT INSERT ON app.* TO shop@'%'");
    await("the replica has shop", () -> replica.countRows("mysql.db WHERE User = 'shop'") == 1);
    assertAdminAccounts("dba", List.of("dba@%"), "dba@% is listed in readiness.admin-accounts");
    assertAdminAccounts("looker", List.of(), "Wrote the bundles");
    try (var _ = replica.connect("dba", "x")) {
      assertAdminAccounts("dba", List.of(), "on " + replica + ", a client at");
    }
    primary.execute("GRANT INSERT ON app.t TO dba@'%'");
    assertAdminAccounts("dba", List.of(), "write privileges on an application schema");
  }

  private void assertAdminAccounts(String admin, List<String> expected, String output)
      throws Exception {
    CliResult result = initAs(admin, "--force --from " + primary).unwrapped();
    assertEquals(expected, loadBundle("site1").services().getFirst().readiness().adminAccounts());
    result.assertOutContains(output);
  }

  @Test
  void rejectsWrongInputsByOptionBeforeWriting() throws Exception {
    startChain(2, true);
    String sites = "--site rome=%s --site paris=%s --from %1$s".formatted(replica, primary);
    String options = sites + TWO_SITES + " --witness arbiter=127.0.3.1";
    Map.of(
            options.replace("arbiter", "Bad_Name"),
            "--witness: site name",
            options.replace("arbiter", "rome"),
            "--witness: rome",
            options.replace("127.0.3.1", "127.0.3"),
            "--witness",
            options.replace("127.0.3.1", "127.0.2.1"),
            "--witness",
            options.replace("rome=127.0.2.1", "rome=db2.example.com"),
            "--node-address of rome",
            options.replace("127.0.2.2", "vip.example.com"),
            "--service-address of rome",
            options.replace("--site paris", "--site Paris"),
            "--site: site name",
            options + " --service db_1..example",
            "--service",
            options + " --deployment A/B",
            "--deployment",
            options + " --checkpoint external:smoke:192.0.2.1",
            "--checkpoint")
        .forEach(
            (wrong, expected) -> {
              String error = init(wrong).assertExit(2).assertErrContains(expected).err();
              assertFalse(error.matches("(?s).*(sites|services|checkpoints|servers)\\[.*"), error);
            });
    Files.writeString(dir.resolve("secret"), "mistyped\n");
    init(options + " --dry-run")
        .assertExit(2)
        .assertErrContains("--replication-password-file: 'repl'@'%'");
    assertTrue(Files.notExists(bundles));

    primary.execute("ALTER USER repl@'%' IDENTIFIED BY 'mistyped'");
    await("the replica has the change", () -> init(options).out().contains("Wrote the bundles"));
    Files.writeString(dir.resolve("secret"), "repl\n");
    primary.execute("ALTER USER repl@'%' IDENTIFIED BY 'repl'");
    await("the rerun is accepted", () -> init(options).out().contains("Wrote the bundles"));
    assertEquals("repl\n", readBundles().get("hosts/rome/secrets/replication"));
    assertEquals("arbiter", loadBundle("arbiter").site().name());
  }

  private Map<String, String> readBundles() throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> tree = Files.walk(bundles)) {
      for (Path file : tree.filter(Files::isRegularFile).toList()) {
        files.put(bundles.relativize(file).toString(), Files.readString(file));
      }
    }
    return files;
  }

  @Test
  void promptsForMissingValuesOnlyOnTerminal() throws Exception {
    startChain(2, true);
    primary.execute("CREATE USER mpp@'%' IDENTIFIED BY 'in use'");
    String[] args = {
      "init",
      "--accept-new",
      "--from=" + primary,
      "--out=" + bundles,
      "--checkpoint=edge:icmp:127.0.1.254:default",
      "--admin=looker",
      "--admin-password-file=" + dir.resolve("looker")
    };
    CliRunner.of(args)
        .run("")
        .assertExit(2)
        .assertErrContains(
            "--service", "--checkpoint", "--mpp-password-file", "--replication-password-file");
    assertTrue(Files.notExists(bundles));

    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    var typed =
        new BufferedReader(new StringReader("shop.example\n192.0.2.53 192.0.2.54\nin use\nrepl\n"));
    assertEquals(
        0,
        TestTerminals.run(new Terminal(typed, writer, writer, false, ZoneId.of("UTC"), true), args),
        output::toString);
    ServiceConfig service = loadBundle("site1").services().getFirst();
    assertEquals("shop.example", service.name().name());
    assertEquals("in use", service.mysql().password().get());
  }

  private static String state(ServerProcess s) throws SQLException {
    return s.queryValue(
        "SELECT CONCAT_WS(' ', @@global.read_only, @@global.event_scheduler, "
            + s.gtidExpression()
            + ", (SELECT COUNT(*) FROM information_schema.SCHEMATA))");
  }

  /** Checks the statements of the inspection account in the server's general log. */
  private static void assertOnlyReadStatements(ServerProcess s) throws SQLException {
    var sent =
        s.queryRows(
            "SELECT CONVERT(argument USING utf8mb4) AS sql_text FROM mysql.general_log"
                + " WHERE user_host LIKE '%looker%' AND command_type = 'Query'"
                // The lock that marks a command's own session blocks no other session.
                + " AND argument <> CONCAT('SELECT GET_LOCK(''mpp_command_', thread_id, ''', 0)')");
    assertTrue(sent.size() > 10, sent.toString());
    for (var row : sent) {
      String sql = Rows.text(row, "sql_text").replaceFirst("^/\\*.*?\\*/\\s*", "");
      assertTrue(
          sql.matches(
              "(?is)(SELECT|SHOW|WITH RECURSIVE holder)\\b.*|SET (NAMES |SESSION |STATEMENT |[a-z_]+ ?=).*"
                  + "|CALL mpp\\.describe_schema_writers\\(\\)"),
          sql);
      assertFalse(
          sql.matches("(?is).*(GLOBAL [a-z_]+ *=|PERSIST(_ONLY)?\\b|GET_LOCK|INTO |SLEEP).*"), sql);
    }
  }

  @Test
  void reportsCircularReplicationAndWriters() throws Exception {
    startChain(2, true);
    startReplication(primary, replica, true);
    init("--from " + replica).assertOutContains("CIRCULAR  " + primary);
    assertTrue(
        loadBundle("site1").services().getFirst().replication().isPresent(), "MPP configures them");
    assertEquals("site1" + servers, describePools(loadBundle("site1")));
    primary.executeInDialect("STOP SLAVE");
    // The primary is not reported as a stopped replica.
    init("--from " + replica + " --force").assertExit(0);
    primary.executeInDialect("START SLAVE");

    replica.execute("SET GLOBAL read_only = 0");
    try (var writer = startWriter(primary, 0)) {
      init("--from " + replica + " --force")
          .assertOutContains("WRITABLE_REPLICA  " + replica)
          .assertNeverPrints("TWO_WRITERS");
      assertEquals("site1" + servers, describePools(loadBundle("site1")));
      try (var second = startWriter(replica, 1)) {
        init("--from " + replica + " --force").assertOutContains("TWO_WRITERS  ");
      }
    }
  }

  /**
   * Inserts a row every 20 ms until closed. Closing throws if an insert failed.
   *
   * @param idOffset 0 for even IDs, 1 for odd IDs
   */
  private static AutoCloseable startWriter(ServerProcess server, int idOffset) {
    AtomicBoolean stop = new AtomicBoolean();
    FutureTask<Void> writer =
        new FutureTask<>(
            () -> {
              try (Connection c = server.connectAsRoot()) {
                for (long id = 1_000_000 + idOffset; !stop.get(); id += 2) {
                  Rows.query(c, "INSERT IGNORE INTO app.t VALUES (" + id + ")");
                  sleep(millis(20));
                }
              }
              return null;
            });
    Thread.startVirtualThread(writer);
    return () -> {
      stop.set(true);
      writer.get();
    };
  }

  /** Runs the steps exactly as printed, while an application writes. */
  @Test
  void printedStepsMigrateReplicationToGtids() throws Exception {
    startChain(2, false);
    CliResult result =
        init("--from " + primary)
            .assertExit(1)
            .assertOutContains("GTID  " + replica + ": the server replicates by file");
    try (var writer = startWriter(primary, 0)) {
      String position = "";
      for (String line :
          result.out().lines().map(String::strip).filter(l -> l.startsWith("on ")).toList()) {
        int colon = line.indexOf(": ");
        ServerProcess server = line.startsWith("on " + primary) ? primary : replica;
        String sql = line.substring(colon + 2);
        if (sql.startsWith("SHOW ") && sql.contains("File and Position")) {
          Map<String, String> row = server.queryRows(sql).getFirst();
          position = "'" + row.get("File") + "', " + row.get("Position");
        } else if (sql.contains("until it is 0")) {
          await(sql, () -> Rows.text(server.queryRows(sql).getFirst(), "Value").equals("0"));
        } else {
          server.execute(sql.replace("'File', Position", position));
        }
      }
      ServerSession root = closeLater(replica.openAdminSession());
      Awaitility.await("it replicates by GTID")
          .atMost(seconds(90))
          .until(() -> ReplicaSetup.readStatus(root), setup -> setup.byGtid() && setup.running());
    }
    await("all rows", () -> replica.countRows("app.t") == primary.countRows("app.t"));
    init("--from " + replica + " --force").assertNeverPrints("by file and position");
  }

  /** Stops replication and gives the replica a delay, a filter and the primary's server ID. */
  private void misconfigure(ServerProcess replica) throws SQLException {
    replica.executeInDialect(
        "STOP SLAVE; CHANGE MASTER TO MASTER_DELAY=60; SET GLOBAL server_id = 1");
    replica.execute(
        byFlavor(
            "SET GLOBAL replicate_ignore_table = 'app.none'",
            "CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (app.none)"));
  }

  /** Each obstacle has its own message and remedy. */
  @Test
  void reportsObstaclesBySeverity() throws Exception {
    startChain(2, true);
    primary.execute("CREATE TABLE app.old (a INT) ENGINE=MyISAM; CREATE TABLE app.bare (a INT)");
    misconfigure(replica);
    replica.execute("SET GLOBAL read_only = 0");
    CliResult result =
        init("--from " + primary + " --from " + replica + " --service a.example").assertExit(1);
    result.assertOutContains(
        "SERVER_ID  " + primary,
        "SERVER_ID  " + replica,
        "WRITABLE_REPLICA  " + replica,
        "DELAY  " + replica + ": a replication delay of 60 s",
        "REPLICATION_FILTER  " + replica,
        "1 table is not InnoDB",
        "2 tables have no primary key");
    assertTrue(
        result.out().indexOf("SERVER_ID") < result.out().indexOf("READ_ONLY_AT_BOOT"),
        "the weightiest first");
    assertEquals("a.example", loadBundle("site1").services().getFirst().name().name());
  }

  @Test
  void excludesSpecialPurposeReplicaFromFailover() throws Exception {
    startChain(3, true);
    String from = "--force --from " + replica;
    replica.executeInDialect("STOP SLAVE; CHANGE MASTER TO MASTER_DELAY=10; START SLAVE");
    init(from)
        .assertOutContains("delayed by 10 s, so it is listed under read-only")
        .assertNeverPrints("DELAY  ");
    ServiceConfig.ServiceSite site = loadBundle("site1").services().getFirst().sites().getFirst();
    assertEquals(ServerType.READ_ONLY, site.pool().servers().getLast().type());

    replica.execute("SET GLOBAL read_only = 0");
    init(from)
        .assertOutContains("the replica is writable, so it is listed under external-replicas")
        .assertNeverPrints("WRITABLE_REPLICA");

    // The replica's own site would have no pool.
    misconfigure(replica);
    init("--from " + replica + " --force --site far=" + replica + " --site near=127.0.0.1")
        .assertOutContains("NEVER_ACTIVE  " + replica + ": the replica has filters");
    MppConfig config = loadBundle("near");
    assertEquals("near" + servers.subList(0, 2), describePools(config));
    assertEquals(List.of(replica.address()), config.services().getFirst().externalReplicas());
  }

  @Test
  void leavesSourceOfOutsideChannelOutOfThePools() throws Exception {
    startChain(2, true);
    primary.defineChannel("feed", startServer(9, true, true));
    init("--from " + primary + " --outside-channel feed")
        .assertOutContains("the outside channel 'feed' is not defined");
    MppConfig config = loadBundle("site1");
    assertEquals("site1" + servers, describePools(config));
    assertEquals(List.of("feed"), config.services().getFirst().outsideChannels());
  }

  /** Uses a chain of three servers and an unprivileged account that exists only on the primary. */
  @Test
  void discoversChainAndReportsMissingAccess() throws Exception {
    startChain(3, true);
    init("--from " + replica).assertOutContains("CHAIN  " + replica);
    assertEquals("site1" + servers, describePools(loadBundle("site1")));

    primary.executeLocally("CREATE USER blind@'%'");
    Files.writeString(dir.resolve("blind"), "\n");
    initAs("blind", "--from " + primary + " --from " + servers.get(1) + " --force")
        .assertExit(1)
        .assertOutContains("-> GRANT PROCESS ON *.* TO 'blind'@'%'", "authentication failed");
    // For an unknown account, MySQL 8.4 returns error 1045 or 1524 at random.
    initAs("blind", "--from " + replica + " --force")
        .assertExit(2)
        .assertErrContains("authentication failed");
  }
}
