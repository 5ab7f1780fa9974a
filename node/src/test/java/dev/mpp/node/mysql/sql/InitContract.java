package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.cli.Screen;
import dev.mpp.core.model.NodeType;
import dev.mpp.node.Main;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.admin.ReplicaSetup;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mpp init} with real servers as they run before anybody has heard of MPP. */
public abstract class InitContract {
  static final Duration SOON = Duration.ofSeconds(90);
  private static final String SECRET = "looker's-secret";

  /** What a person answers; the longer ones first. */
  private static final Map<String, String> ANSWERS =
      Map.of(
          "<SERVICE>", "db.example.com",
          "<SERVICE-ADDRESS>", "127.0.1.2",
          "<SERVICE-ADDRESS-2>", "127.0.2.2",
          "<MPP-ADDRESS>", "127.0.2.1",
          "<WITNESS>", "127.0.3.1",
          "<PASSWORD-FILE>", "secret",
          "<REPLICATION-PASSWORD-FILE>", "secret",
          "<INSECURE>", "true",
          "<OUTSIDE>", "192.0.2.53");

  @TempDir public Path dir;
  private final List<ServerProcess> servers = new ArrayList<>();
  private Path file;

  /** Nothing of MPP on it; root without a password. */
  public abstract ServerProcess server(int id, boolean writable, boolean gtid) throws Exception;

  /** Configures and starts replication. */
  public abstract void follow(ServerProcess replica, ServerProcess source, boolean gtid)
      throws Exception;

  /** All that an account has to be allowed for {@code mpp init} to see everything. */
  public abstract String looking();

  public record Result(int exit, String out, String err) {
    String last() {
      return (out.isEmpty() ? err : out).lines().reduce("", (a, b) -> b);
    }
  }

  @BeforeEach
  void files() throws Exception {
    file = dir.resolve("mpp.yml");
    Files.writeString(dir.resolve("root"), "\n");
    Files.writeString(dir.resolve("looker"), SECRET + "\n");
    Files.setPosixFilePermissions(
        Files.writeString(dir.resolve("secret"), "unknown\n"),
        PosixFilePermissions.fromString("rw-------"));
  }

  @AfterEach
  void stop() {
    servers.forEach(ServerProcess::close);
  }

  final ServerProcess start(int id, boolean writable, boolean gtid) throws Exception {
    ServerProcess server = server(id, writable, gtid);
    servers.add(server);
    return server;
  }

  /** A primary that takes writes and its replicas, each of the one before. */
  public final List<ServerProcess> chain(int count, boolean gtid) throws Exception {
    ServerProcess primary = start(1, true, gtid);
    primary.run(
        "CREATE USER repl@'%' IDENTIFIED BY 'repl'; GRANT REPLICATION SLAVE ON *.* TO repl@'%';"
            + " CREATE USER looker@'%' IDENTIFIED BY '"
            + SECRET.replace("'", "''")
            + "'; GRANT "
            + looking()
            + " ON *.* TO looker@'%';"
            + " CREATE DATABASE app; CREATE TABLE app.t (id BIGINT PRIMARY KEY)");
    for (int i = 1; i < count; i++) {
      ServerProcess source = servers.getLast();
      ServerProcess replica = start(i + 1, false, gtid);
      follow(replica, source, gtid);
      Eventually.within(
          SOON, "it replicates", () -> !replica.ask("SHOW DATABASES LIKE 'app'").isEmpty());
    }
    return servers;
  }

  public final Result init(String... args) {
    return as("looker", args);
  }

  final Result as(String account, String... args) {
    List<String> all = new ArrayList<>(List.of("init"));
    all.addAll(List.of(args));
    all.add("--accept-new");
    all.addAll(
        List.of("--admin", account, "--admin-password-file", dir.resolve(account).toString()));
    if (!all.contains("--out")) {
      all.addAll(List.of("--out", file.toString()));
    }
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exit = Main.commandLine(Screen.typing(out, err, "")).execute(all.toArray(String[]::new));
    assertFalse((out + "" + err).contains(SECRET), "the password is shown");
    return new Result(exit, out.toString(), err.toString());
  }

  static String at(ServerProcess server) {
    return server.address().toString();
  }

  /** Every problem is a question, and the answers are all it takes. */
  final MppConfig filledIn() throws Exception {
    String text = Files.readString(file);
    assertFalse(text.contains(SECRET), text);
    try {
      ConfigFile.load(file, Optional.empty());
      throw new AssertionError("nothing is asked in\n" + text);
    } catch (ConfigException e) {
      List<String> lines = text.lines().toList();
      e.problems()
          .forEach(
              p ->
                  assertTrue(
                      p.what().contains("is not filled in")
                          && lines.get(p.line() - 1).matches(".*<[A-Z0-9-]+>.*"),
                      p + "\n" + text));
      assertEquals(
          lines.stream()
              .filter(l -> !l.strip().startsWith("#") && l.matches(".*<[A-Z0-9-]+>.*"))
              .count(),
          e.problems().size(),
          text);
    }
    String answered = text;
    for (Map.Entry<String, String> a : ANSWERS.entrySet()) {
      answered = answered.replace(a.getKey(), a.getValue());
    }
    Path complete = Files.writeString(dir.resolve("filled-in.yml"), answered);
    ConfigFile.Loaded loaded = ConfigFile.load(complete, Optional.empty());
    assertTrue(
        loaded.warnings().stream().allMatch(w -> w.what().contains("lists one site")),
        loaded.warnings() + "\n" + answered);
    return loaded.config();
  }

  static List<String> pools(MppConfig config) {
    return config.services().getFirst().sites().stream()
        .map(
            s ->
                s.site()
                    + Arrays.toString(s.pool().nodes().stream().map(n -> n.address()).toArray()))
        .toList();
  }

  @Test
  void aPairIsFoundFromItsReplicaAndNothingIsChanged() throws Exception {
    List<ServerProcess> pair = chain(2, true);
    ServerProcess primary = pair.getFirst();
    ServerProcess replica = pair.getLast();
    String[] sites = {
      "--site", "rome=" + at(replica), "--site", "paris=" + at(primary), "--from", at(replica)
    };
    for (ServerProcess s : pair) {
      s.run("SET GLOBAL log_output = 'TABLE'; SET GLOBAL general_log = 1");
    }
    List<String> before = List.of(state(primary), state(replica));
    Result r = init(sites);
    assertEquals(before, List.of(state(primary), state(replica)));
    for (ServerProcess s : pair) {
      s.run("SET GLOBAL general_log = 0");
      onlyLooked(s);
    }
    assertEquals(0, r.exit(), r.out() + r.err());
    assertTrue(r.out().contains("paris: primary, takes the writes"), r.out());
    assertTrue(r.out().contains("rome: replica of " + at(primary)), r.out());
    assertTrue(r.out().contains("READ_ONLY_AT_BOOT  " + at(primary)), r.out());
    assertEquals("mpp node --config " + file + " --check", r.last());
    MppConfig config = filledIn();
    assertEquals(List.of("paris[" + at(primary) + "]", "rome[" + at(replica) + "]"), pools(config));
    assertEquals(MppConfig.Mode.QUORUM, config.mode());
    assertEquals(ServiceConfig.Rpo.ZERO, config.services().getFirst().rpo());

    Result again = init(sites);
    assertEquals(2, again.exit(), again.out());
    assertTrue(again.err().contains("is there already, and was not touched"), again.err());
    assertEquals(0, init("--from", at(primary), "--force").exit());
    assertEquals(List.of("site1[" + at(primary) + ", " + at(replica) + "]"), pools(filledIn()));

    Result stream = init("--from", at(primary), "--out", "-");
    assertEquals(Files.readString(file), stream.out());
    Result json = init("--from", at(primary), "--force", "--json");
    JsonNode found = new ObjectMapper().readTree(json.out()).get("found");
    assertEquals(2, found.get("servers").size(), json.out());
    assertTrue(found.get("servers").get(0).get("primary").asBoolean(), json.out());
  }

  private static String state(ServerProcess s) throws SQLException {
    return s.ask(
        "SELECT CONCAT_WS(' ', @@global.read_only, @@global.event_scheduler, "
            + s.position()
            + ", (SELECT COUNT(*) FROM information_schema.SCHEMATA))");
  }

  /** The server's own record of what the account sent. */
  private static void onlyLooked(ServerProcess s) throws SQLException {
    try (Connection c = s.root()) {
      List<String> sent =
          Rows.list(
                  c,
                  "SELECT CONVERT(argument USING utf8mb4) AS sql_text FROM mysql.general_log"
                      + " WHERE user_host LIKE '%looker%' AND command_type = 'Query'")
              .stream()
              .map(r -> Rows.text(r, "sql_text").replaceFirst("^/\\*.*?\\*/\\s*", ""))
              .toList();
      assertTrue(sent.size() > 10, sent.toString());
      for (String sql : sent) {
        assertTrue(
            sql.matches("(?is)(SELECT|SHOW)\\b.*|SET (SESSION |STATEMENT |[a-z_]+ ?=).*")
                && !sql.matches("(?is).*(GLOBAL [a-z_]+ *=|PERSIST|GET_LOCK|INTO |SLEEP).*"),
            sql);
      }
    }
  }

  @Test
  void aCircleAndItsWriters() throws Exception {
    List<ServerProcess> pair = chain(2, true);
    ServerProcess primary = pair.getFirst();
    ServerProcess other = pair.getLast();
    follow(primary, other, true);
    Result r = init("--from", at(other));
    assertTrue(r.out().contains("CIRCULAR  " + at(primary)), r.out() + r.err());
    assertTrue(filledIn().services().getFirst().replication().isPresent(), "MPP configures them");
    assertEquals(List.of("site1[" + at(primary) + ", " + at(other) + "]"), pools(filledIn()));
    primary.run(primary.dialect("STOP SLAVE"));
    r = init("--from", at(other), "--force");
    assertEquals(0, r.exit(), "it is no replica that stands still\n" + r.out());
    primary.run(primary.dialect("START SLAVE"));

    other.run("SET GLOBAL read_only = 0");
    AtomicBoolean end = new AtomicBoolean();
    AtomicInteger failed = new AtomicInteger();
    Thread writer = Thread.ofVirtual().start(() -> write(primary, 0, end, failed));
    try {
      r = init("--from", at(other), "--force");
      assertTrue(r.out().contains("WRITABLE_REPLICA  " + at(other)), r.out());
      assertFalse(r.out().contains("TWO_WRITERS"), r.out());
      assertEquals(List.of("site1[" + at(primary) + ", " + at(other) + "]"), pools(filledIn()));
      Thread second = Thread.ofVirtual().start(() -> write(other, 1, end, failed));
      r = init("--from", at(other), "--force");
      end.set(true);
      second.join();
      assertTrue(r.out().contains("TWO_WRITERS  "), r.out());
    } finally {
      end.set(true);
      writer.join();
    }
    assertEquals(0, failed.get());
  }

  /** Every 20 ms a row, of odd or even numbers. */
  static void write(ServerProcess server, int from, AtomicBoolean end, AtomicInteger failed) {
    try (Connection c = server.root();
        Statement s = c.createStatement()) {
      for (long id = 1_000_000 + from; !end.get(); id += 2) {
        s.execute("INSERT IGNORE INTO app.t VALUES (" + id + ")");
        Thread.sleep(20);
      }
    } catch (SQLException | InterruptedException e) {
      failed.incrementAndGet();
    }
  }

  /** The steps are run as they are printed, while an application writes. */
  @Test
  void positionalReplicationGetsGtidsByTheStepsThatAreNamed() throws Exception {
    List<ServerProcess> pair = chain(2, false);
    ServerProcess primary = pair.getFirst();
    ServerProcess replica = pair.getLast();
    Result r = init("--from", at(primary));
    assertEquals(1, r.exit(), r.out() + r.err());
    assertTrue(r.out().contains("GTID  " + at(replica) + ": it replicates by file"), r.out());
    AtomicBoolean end = new AtomicBoolean();
    AtomicInteger failed = new AtomicInteger();
    Thread writer = Thread.ofVirtual().start(() -> write(primary, 0, end, failed));
    try {
      String position = "";
      for (String line :
          r.out().lines().map(String::strip).filter(l -> l.startsWith("on ")).toList()) {
        int colon = line.indexOf(": ");
        ServerProcess server = line.startsWith("on " + at(primary)) ? primary : replica;
        String sql = line.substring(colon + 2);
        if (sql.startsWith("SHOW ") && sql.contains("File and Position")) {
          try (Connection c = server.root()) {
            Map<String, String> row = Rows.row(c, sql);
            position = "'" + row.get("File") + "', " + row.get("Position");
          }
        } else if (sql.contains("until it is 0")) {
          Eventually.within(SOON, sql, () -> zero(server, sql));
        } else {
          server.run(sql.replace("'File', Position", position));
        }
      }
      Eventually.within(SOON, "it replicates by GTID", () -> byGtid(replica));
    } finally {
      end.set(true);
      writer.join();
    }
    assertEquals(0, failed.get(), "writes failed");
    String rows = primary.ask("SELECT COUNT(*) FROM app.t");
    Eventually.within(
        SOON, "all rows", () -> replica.ask("SELECT COUNT(*) FROM app.t").equals(rows));
    Result after = init("--from", at(replica), "--force");
    assertFalse(after.out().contains("by file and position"), after.out());
  }

  private static boolean byGtid(ServerProcess replica) throws Exception {
    try (ServerSession session =
        ServerSession.open(replica.address(), new Credentials("root", () -> ""), SOON)) {
      ReplicaSetup.Shown shown = ReplicaSetup.read(session);
      return shown.byGtid() && shown.running();
    }
  }

  private static boolean zero(ServerProcess server, String sql) throws SQLException {
    try (Connection c = server.root()) {
      return Rows.text(Rows.row(c, sql), "Value").equals("0");
    }
  }

  /** What a stopped replica can be spoilt with: delay, filter, identity. */
  public abstract String spoil();

  /** Each is said in words of its own, with a remedy. */
  @Test
  void whatIsInTheWayIsNamed() throws Exception {
    List<ServerProcess> pair = chain(2, true);
    ServerProcess replica = pair.getLast();
    pair.getFirst()
        .run("CREATE TABLE app.old (a INT) ENGINE=MyISAM; CREATE TABLE app.bare (a INT)");
    replica.run(spoil() + "; SET GLOBAL read_only = 0");
    Result r = init("--from", at(pair.getFirst()), "--from", at(replica), "--service", "a.example");
    assertEquals(1, r.exit(), r.out() + r.err());
    for (String expected :
        List.of(
            "SERVER_ID  " + at(pair.getFirst()),
            "SERVER_ID  " + at(replica),
            "WRITABLE_REPLICA  " + at(replica),
            "DELAY  " + at(replica) + ": it applies what it receives 60 s late",
            "REPLICATION_FILTER  " + at(replica),
            "1 table is not InnoDB",
            "2 tables have no primary key")) {
      assertTrue(r.out().contains(expected), expected + " in\n" + r.out());
    }
    assertTrue(
        r.out().indexOf("SERVER_ID") < r.out().indexOf("READ_ONLY_AT_BOOT"),
        "the weightiest first");
    assertEquals("a.example", filledIn().services().getFirst().name().name());
  }

  @Test
  void aReplicaThatIsNotMeantToTakeOverIsSetAside() throws Exception {
    ServerProcess last = chain(3, true).getLast();
    String[] from = {"--from", at(last), "--force"};
    last.run(
        last.dialect("STOP SLAVE; CHANGE MASTER TO MASTER_DELAY=10; START SLAVE")
            .replace("CHANGE SOURCE", "CHANGE REPLICATION SOURCE"));
    Result r = init(from);
    assertTrue(
        r.out().contains("10 s late on purpose, so the file has it under read-only"), r.out());
    assertFalse(r.out().contains("DELAY  "), r.out());
    ServiceConfig.ServiceSite site = filledIn().services().getFirst().sites().getFirst();
    assertEquals(NodeType.READ_ONLY, site.pool().nodes().getLast().type());

    last.run("SET GLOBAL read_only = 0");
    r = init(from);
    assertTrue(r.out().contains("it is writable, so the file has it under followers"), r.out());
    assertFalse(r.out().contains("WRITABLE_REPLICA"), r.out());

    // Its own site would have no pool.
    last.run(spoil());
    r =
        init(
            "--from", at(last), "--force", "--site", "far=" + at(last), "--site", "near=127.0.0.1");
    assertTrue(r.out().contains("NEVER_ACTIVE  " + at(last) + ": it has filters"), r.out());
    MppConfig config = filledIn();
    assertEquals(
        List.of("near[" + at(servers.get(0)) + ", " + at(servers.get(1)) + "]"), pools(config));
    assertEquals(List.of(last.address()), config.services().getFirst().followers());
  }

  /** A B C, and what an account sees that exists in two shapes. */
  @Test
  void aChainAndWhatCannotBeSeen() throws Exception {
    List<ServerProcess> chain = chain(3, true);
    ServerProcess last = chain.getLast();
    Result r = init("--from", at(last));
    assertTrue(r.out().contains("CHAIN  " + at(last)), r.out() + r.err());
    assertEquals(
        "[site1" + chain.stream().map(InitContract::at).toList() + "]",
        pools(filledIn()).toString());

    chain.getFirst().locally("CREATE USER blind@'%'");
    Files.writeString(dir.resolve("blind"), "\n");
    r = as("blind", "--from", at(chain.getFirst()), "--from", at(chain.get(1)), "--force");
    assertEquals(1, r.exit(), r.out() + r.err());
    assertTrue(r.out().contains("-> GRANT PROCESS ON *.* TO 'blind'@'%'"), r.out());
    assertTrue(r.out().contains("(error 1045"), r.out());
    Result nobody = as("blind", "--from", at(last), "--force");
    assertEquals(2, nobody.exit(), nobody.out());
    assertTrue(nobody.err().contains("1045"), nobody.err());
  }
}
