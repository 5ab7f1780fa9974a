package dev.mpp.chaos.router;

import static org.junit.jupiter.api.Assertions.assertThrows;

import com.mysql.cj.jdbc.JdbcConnection;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.router.Endpoint.Driver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;

/** The ways in which real drivers use the client protocol. */
final class DriverFeatures {
  /** Debian's interpreter, which finds the package python3-pymysql. */
  private static final String PYTHON = "/usr/bin/python3";

  private static final Path RESOURCES = Path.of("src/test/resources/router").toAbsolutePath();

  /** More rows than there are sequence numbers. They begin like OK packets, or quote an error. */
  private static final String MISLEADING_ROWS =
      "SELECT '', NULL, n, 'The server is running with the --read-only option' FROM numbers";

  /** Fails after the server has sent many rows. */
  private static final String FAILS_IN_RESULT =
      "SELECT n, (SELECT b.n FROM numbers b WHERE b.n = 1 OR a.n > 500) FROM numbers a";

  private static final String DUPLICATE_KEY = "INSERT INTO numbers VALUES (1)";
  private static final String SEVERAL_STATEMENTS = "SELECT 1; DO 2; " + MISLEADING_ROWS + "; DO 4";
  private static final int LARGEST_PACKET_BYTES = 0xff_ffff;

  /** The router's ability to follow a connection that has used the feature. */
  enum Kind {
    /** The router follows the requests and transactions. */
    FOLLOWED,
    /** The same, and the feature itself starts a transaction and ends it. */
    RESETS_SESSION,
    /** The router may forward the connection blindly. */
    OPAQUE
  }

  /** An open connection, and the call that uses the feature on it and describes the result. */
  record Session(String name, Kind kind, SqlClient client, Callable<String> feature) {}

  private interface Use<C> {
    String apply(C client) throws Exception;
  }

  private interface Opener {
    Session open(Endpoint endpoint) throws SQLException, IOException;
  }

  /** A feature of one driver. */
  record Feature(String name, Kind kind, Opener opener) {
    Session open(Endpoint endpoint) throws SQLException, IOException {
      return opener.open(endpoint);
    }
  }

  private final ScriptedService service;
  private final String loadData;
  private final List<Feature> features = new ArrayList<>();

  /** Creates the tables that the features use. */
  DriverFeatures(ScriptedService service) {
    this.service = service;
    service.server().run(UncheckedIo.read(RESOURCES.resolve("features.sql")));
    String rows =
        IntStream.range(0, 3_000)
            .mapToObj(n -> n + "\tKILL QUERY 1 " + "x".repeat(150))
            .collect(Collectors.joining("\n"));
    Path file = LabDirectory.write(service.folder().resolve("rows.tsv"), rows);
    loadData = "LOAD DATA LOCAL INFILE '%s' INTO TABLE loaded".formatted(file);
    for (Driver driver : Driver.values()) {
      addJdbcFeatures(driver);
    }
    addConnectorFeatures();
    addMariaDbConnectorFeatures();
    addProgramFeatures();
  }

  List<Feature> all() {
    return List.copyOf(features);
  }

  private void addJdbcFeatures(Driver driver) {
    String prepared = "useServerPrepStmts=true";
    add(driver, "text rows", Kind.FOLLOWED, "", c -> SqlScripts.run(c, MISLEADING_ROWS));
    add(driver, "errors", Kind.FOLLOWED, "", c -> provokeErrors(new SqlClient.Jdbc(c)));
    add(driver, "ping", Kind.FOLLOWED, "", c -> String.valueOf(c.isValid(0)));
    add(driver, "prepared statements", Kind.FOLLOWED, prepared, DriverFeatures::prepare);
    add(driver, "long data", Kind.FOLLOWED, prepared, c -> sendBytes(c, 100_000));
    add(driver, "procedure", Kind.FOLLOWED, prepared, DriverFeatures::call);
    add(
        driver,
        "several statements",
        Kind.FOLLOWED,
        "allowMultiQueries=true",
        c -> SqlScripts.run(c, SEVERAL_STATEMENTS));
    add(
        driver,
        "LOAD DATA LOCAL",
        Kind.OPAQUE,
        "allowLoadLocalInfile=true&allowLocalInfile=true",
        c -> loadRows(new SqlClient.Jdbc(c)));
    add(driver, "large packets", Kind.OPAQUE, "", DriverFeatures::exchangeLargePackets);
    add(driver, "compression", Kind.OPAQUE, "useCompression=true", DriverFeatures::prepare);
    add(
        driver + " driver: TLS",
        Kind.OPAQUE,
        endpoint -> new SqlClient.Jdbc(endpoint.connect(driver, true, "")),
        client -> prepare(client.connection()));
  }

  private void addConnectorFeatures() {
    String cursor = "useCursorFetch=true&defaultFetchSize=70";
    add(Driver.MYSQL, "cursor", Kind.FOLLOWED, cursor, DriverFeatures::prepare);
    add(
        Driver.MYSQL,
        "open cursor",
        Kind.FOLLOWED,
        cursor,
        c -> String.valueOf(c.prepareStatement(MISLEADING_ROWS).executeQuery().next()));
    add(
        Driver.MYSQL,
        "batch that sets an option",
        Kind.FOLLOWED,
        "rewriteBatchedStatements=true",
        DriverFeatures::runBatch);
    add(
        Driver.MYSQL,
        "change user",
        Kind.RESETS_SESSION,
        "",
        c -> {
          SqlScripts.run(c, "BEGIN");
          c.unwrap(JdbcConnection.class).changeUser("app", service.direct().password());
          return "";
        });
  }

  private void addMariaDbConnectorFeatures() {
    add(Driver.MARIADB, "pipelined batch", Kind.FOLLOWED, "", DriverFeatures::runBatch);
    add(
        Driver.MARIADB,
        "bulk statement",
        Kind.FOLLOWED,
        "useServerPrepStmts=true&useBulkStmts=true",
        c -> {
          try (PreparedStatement insert = c.prepareStatement("INSERT INTO loaded VALUES (?, '')")) {
            for (int n = 0; n < 300; n++) {
              insert.setInt(1, n);
              insert.addBatch();
            }
            return Arrays.toString(insert.executeBatch());
          }
        });
  }

  private void addProgramFeatures() {
    addCommandLine("text rows", Kind.FOLLOWED, false, "--quick", c -> c.execute(MISLEADING_ROWS));
    addCommandLine("errors", Kind.FOLLOWED, false, "--quick", DriverFeatures::provokeErrors);
    addCommandLine(
        "procedure",
        Kind.FOLLOWED,
        false,
        "--quick",
        c -> c.execute("CALL several_results(3, @a)"));
    addCommandLine(
        "statistics",
        Kind.FOLLOWED,
        false,
        "--quick",
        c -> String.valueOf(c.send("\\s").contains("Uptime")));
    addCommandLine("LOAD DATA LOCAL", Kind.OPAQUE, false, "--local-infile", this::loadRows);
    addCommandLine(
        "compression",
        Kind.OPAQUE,
        false,
        service.server().flavor().pick("--compress", "--compression-algorithms=zstd"),
        c -> c.execute(MISLEADING_ROWS));
    addCommandLine("TLS", Kind.OPAQUE, true, "--quick", c -> c.execute(MISLEADING_ROWS));
    addPyMySql("streamed rows", Kind.FOLLOWED, c -> c.execute("stream " + MISLEADING_ROWS));
    addPyMySql("errors", Kind.FOLLOWED, DriverFeatures::provokeErrors);
    addPyMySql("several statements", Kind.FOLLOWED, c -> c.execute(SEVERAL_STATEMENTS));
    addPyMySql("ping", Kind.FOLLOWED, c -> c.execute("ping"));
    addPyMySql("LOAD DATA LOCAL", Kind.OPAQUE, this::loadRows);
  }

  private interface Connector<C> {
    C connect(Endpoint endpoint) throws SQLException, IOException;
  }

  private <C extends SqlClient> void add(
      String name, Kind kind, Connector<C> connector, Use<C> use) {
    Opener opener =
        endpoint -> {
          C client = connector.connect(endpoint);
          return new Session(name, kind, client, () -> use.apply(client));
        };
    features.add(new Feature(name, kind, opener));
  }

  private void add(Driver driver, String name, Kind kind, String options, Use<Connection> use) {
    add(
        driver + " driver: " + name,
        kind,
        endpoint -> new SqlClient.Jdbc(endpoint.connect(driver, false, options)),
        client -> use.apply(client.connection()));
  }

  private void addCommandLine(
      String name, Kind kind, boolean tls, String option, Use<SqlClient.Program> use) {
    add("command line: " + name, kind, endpoint -> startCommandLine(endpoint, tls, option), use);
  }

  private void addPyMySql(String name, Kind kind, Use<SqlClient.Program> use) {
    add("PyMySQL: " + name, kind, DriverFeatures::startPyMySql, use);
  }

  SqlClient.Program startCommandLine(Endpoint endpoint, boolean tls, String option)
      throws IOException {
    return new SqlClient.Program(
        service.clientCommand(
            "mariadb", "mysql", endpoint, tls, option, "--force", "--unbuffered", "demo"),
        endpoint);
  }

  static SqlClient.Program startPyMySql(Endpoint endpoint) throws IOException {
    String script = RESOURCES.resolve("pymysql_client.py").toString();
    return new SqlClient.Program(
        List.of(PYTHON, script, endpoint.host(), String.valueOf(endpoint.port())), endpoint);
  }

  private static String provokeErrors(SqlClient client) {
    return errorCodeOf(() -> client.execute(DUPLICATE_KEY))
        + " "
        + errorCodeOf(() -> client.execute(FAILS_IN_RESULT));
  }

  static int errorCodeOf(Executable call) {
    return assertThrows(SQLException.class, call).getErrorCode();
  }

  /** Executes a statement twice, because MariaDB omits the column definitions the second time. */
  private static String prepare(Connection connection) throws SQLException {
    StringBuilder text = new StringBuilder();
    try (PreparedStatement query = connection.prepareStatement(MISLEADING_ROWS + " WHERE n > ?");
        PreparedStatement command = connection.prepareStatement("DO 1")) {
      for (int least : new int[] {0, 590, 600}) {
        query.setInt(1, least);
        text.append(format(query.executeQuery()));
      }
      return text.append(command.executeUpdate()).toString();
    }
  }

  private static String call(Connection connection) throws SQLException {
    try (CallableStatement call = connection.prepareCall("{call several_results(?, ?)}")) {
      call.setInt(1, 3);
      call.registerOutParameter(2, Types.INTEGER);
      StringBuilder text = new StringBuilder();
      for (boolean more = call.execute(); more; more = call.getMoreResults()) {
        text.append(format(call.getResultSet()));
      }
      return text.append(call.getInt(2)).toString();
    }
  }

  private static String runBatch(Connection connection) throws SQLException {
    try (Statement batch = connection.createStatement()) {
      for (int n = 0; n < 50; n++) {
        batch.addBatch("INSERT INTO loaded VALUES (%d, '')".formatted(n));
      }
      return Arrays.toString(batch.executeBatch());
    }
  }

  private static String sendBytes(Connection connection, int count) throws SQLException {
    byte[] bytes = new byte[count];
    Arrays.fill(bytes, (byte) 'k');
    try (PreparedStatement query = connection.prepareStatement("SELECT CRC32(?)")) {
      query.setBinaryStream(1, new ByteArrayInputStream(bytes));
      return format(query.executeQuery());
    }
  }

  /** Includes a row that fills a packet exactly, and one that begins like an EOF packet. */
  private static String exchangeLargePackets(Connection connection) throws SQLException {
    StringBuilder text = new StringBuilder();
    for (int length : new int[] {LARGEST_PACKET_BYTES - 4, LARGEST_PACKET_BYTES + 10}) {
      String query = "SELECT REPEAT('x', %d)".formatted(length);
      text.append(SqlScripts.queryValue(connection, query).orElseThrow().hashCode()).append(' ');
    }
    String request = "SELECT CRC32('" + "y".repeat(LARGEST_PACKET_BYTES) + "') AS checksum";
    return text.append(SqlScripts.queryValue(connection, request).orElseThrow()).toString();
  }

  private String loadRows(SqlClient client) throws SQLException {
    client.execute(loadData);
    return client.execute("SELECT ROW_COUNT()");
  }

  private static String format(ResultSet rows) throws SQLException {
    StringBuilder text = new StringBuilder();
    while (rows.next()) {
      for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
        text.append(rows.getString(column)).append('\t');
      }
      text.append('\n');
    }
    return text.toString();
  }
}
