package dev.mpp.node.mysql.sql;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.FreePorts;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.FenceOptions;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.servers.DatabaseInstance;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import dev.mpp.servers.SteppableClock;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A real database server that runs as a child process on loopback with its own data directory. A
 * shutdown hook kills remaining servers. Each query helper opens its own connection; lifecycle
 * methods are not thread-safe.
 */
public abstract class ServerProcess implements AutoCloseable {
  private static final Map<ServerAddress, Path> CERTIFICATES = new ConcurrentHashMap<>();

  /** The fingerprints of the test servers that have a persistent certificate. */
  public static final KnownServers KNOWN_SERVERS =
      address -> {
        Path file = CERTIFICATES.get(address);
        return file != null && Files.exists(file) ? Set.of(fingerprint(file)) : Set.of();
      };

  public static final ConnectionSecurity TLS = pinnedTls(KNOWN_SERVERS);
  public static final Credentials MANAGER =
      new Credentials("mpp", () -> "manager's \\ secret", TLS);
  public static final Credentials ROOT = new Credentials("root", () -> "");

  /** Selects the definer's sessions in the process list, except the login barrier's watcher. */
  public static final String DEAD_MAN_RUNS =
      "USER = 'mppfence' AND NOT ID <=> IS_USED_LOCK('mpp_ack_watcher')";

  private static final List<String> APPLICATION_SETUP =
      List.of(
          "CREATE DATABASE app",
          "CREATE TABLE app.t (id BIGINT PRIMARY KEY AUTO_INCREMENT, v INT NOT NULL)",
          "CREATE TABLE app.locks (id INT PRIMARY KEY, v INT NOT NULL)",
          "INSERT INTO app.locks VALUES (1, 0), (2, 0), (3, 0)",
          "CREATE USER app@'%' IDENTIFIED BY 'app'",
          "GRANT ALL ON app.* TO app@'%'",
          "CREATE USER repl@'%' IDENTIFIED BY 'repl'",
          "GRANT REPLICATION SLAVE ON *.* TO repl@'%'");

  /** The files that each server must create for itself, such as its UUID file and logs. */
  private static final String PER_SERVER_FILES = "{auto.cnf,binlog.*,relay*,error.log,ibtmp1}";

  private static final Map<Vendor, Optional<InstalledServer>> INSTALLED = new ConcurrentHashMap<>();
  private static final Set<Process> RUNNING_PROCESSES = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> RUNNING_PROCESSES.forEach(Process::destroyForcibly)));
  }

  private final boolean mariaDb;
  private final int port;
  private final Path data;
  private final DatabaseInstance instance;
  private final List<String> command;
  private Map<String, String> clockEnvironment = Map.of();
  private Process process;

  /**
   * Creates a test server from a template data directory.
   *
   * @param base the options shared by all servers of the flavor
   * @param template the initialized data directory to copy
   * @param data the new server's data directory
   */
  protected ServerProcess(
      InstalledServer installation,
      int serverId,
      List<String> base,
      Path template,
      Path data,
      List<String> options)
      throws IOException {
    this.mariaDb = installation.vendor() == Vendor.MARIADB;
    this.port = FreePorts.next();
    this.data = data;
    this.instance = new DatabaseInstance(installation, data, shortSocket());
    DataDirectories.copy(template, data);
    this.command = new ArrayList<>(base);
    command.addAll(
        List.of(
            // A starting server deletes other servers' temporary files in a shared directory.
            "--tmpdir=" + data,
            "--bind-address=127.0.0.1",
            "--port=" + port,
            "--server-id=" + serverId));
    command.addAll(options);
    CERTIFICATES.put(
        address(),
        options.stream()
            .filter(o -> o.startsWith("--ssl-cert="))
            .map(o -> Path.of(o.substring(o.indexOf('=') + 1)))
            .findFirst()
            .orElse(instance.generatedCertificate()));
    this.process = launch(command);
  }

  /**
   * Returns the installation named by {@code mpp.mariadb.base} or {@code mpp.mysql.base}, or else
   * the default installation.
   */
  protected static Optional<InstalledServer> installed(Vendor vendor) {
    return INSTALLED.computeIfAbsent(
        vendor,
        m -> {
          String configuredBase =
              System.getProperty("mpp." + m.name().toLowerCase(Locale.ROOT) + ".base", "");
          try {
            Optional<InstalledServer> found =
                configuredBase.isEmpty()
                    ? InstalledServer.find(m)
                    : Optional.of(InstalledServer.fromDirectory(Path.of(configuredBase)));
            if (found.isEmpty()) {
              System.err.println(
                  "There is no " + m + " server on this machine.\n" + m.installationHint());
            }
            return found;
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  /** Returns the directory for files shared by all tests of this server version. */
  protected static Path workDirectory(InstalledServer server) {
    return Path.of("../mysql/target/servers", server.version()).toAbsolutePath().normalize();
  }

  /**
   * Pins the servers' certificates for a configuration in the directory, like {@code mpp mysql
   * trust}.
   */
  public static void trustServers(Path directory, List<ServerAddress> servers) throws IOException {
    for (ServerAddress server : servers) {
      for (String fingerprint : KNOWN_SERVERS.fingerprintsOf(server)) {
        new KnownServersFile(directory.resolve("known-servers"))
            .trust(server, fingerprint, "", false);
      }
    }
  }

  public static String fingerprint(Path certificate) {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(certificate))) {
      return DatabaseInstance.fingerprint(in);
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Waits until the server accepts logins, and closes it if that fails. */
  protected static <S extends ServerProcess> S awaitStarted(S server) throws Exception {
    try {
      ((ServerProcess) server).awaitUp();
      return server;
    } catch (Exception | Error e) {
      server.close();
      throw e;
    }
  }

  /** Starts an unprepared server in the given data directory. */
  protected interface UnpreparedServerFactory {
    ServerProcess start(Path data) throws Exception;
  }

  /**
   * Returns the data directory template of a prepared server with the application account and the
   * table {@code app.t}.
   */
  protected static Path ensurePreparedTemplate(
      Path workDirectory, PrepareSql sql, UnpreparedServerFactory factory) throws Exception {
    // A changed script needs a new template.
    String name =
        "prepared-%08x".formatted(List.of(APPLICATION_SETUP, sql.statements()).hashCode());
    return DataDirectories.ensureTemplate(
        workDirectory.resolve(name),
        copy -> {
          try (ServerProcess server = factory.start(DataDirectories.newPath())) {
            server.executeLocally(String.join("; ", APPLICATION_SETUP));
            server.prepareAgain();
            // Shut down cleanly, so that copies need no crash recovery.
            server.process.destroy();
            if (!server.process.waitFor(5, TimeUnit.MINUTES) || server.process.exitValue() != 0) {
              throw new IllegalStateException(server.log());
            }
            DataDirectories.copy(server.data, copy);
          }
          try (DirectoryStream<Path> perServerFiles =
              Files.newDirectoryStream(copy, PER_SERVER_FILES)) {
            for (Path file : perServerFiles) {
              Files.delete(file);
            }
          }
        });
  }

  // ---- Flavor-specific operations

  public abstract PrepareSql prepareSql();

  /** Returns settings that prefer TLS and accept only the known certificates. */
  public static ConnectionSecurity pinnedTls(KnownServers known) {
    return new ConnectionSecurity(
        ServerOptions.TlsMode.PREFERRED, Optional.empty(), false, Optional.empty(), known);
  }

  /** Executes SQL as an administrator, bypassing the read-only flags and the binary log. */
  public abstract void executeLocally(String sql) throws SQLException;

  /** Returns the SQL expression for the GTIDs in the binary log. */
  public abstract String gtidExpression();

  /** Returns a SQL expression that is 1 when no client can write. */
  public abstract String readOnlyExpression();

  /** Returns the statement that sets all read-only flags. */
  public abstract String setReadOnlySql();

  /** Translates SLAVE and MASTER in a statement to this flavor's keywords. */
  public abstract String toDialect(String statement);

  public abstract void configureSource(ServerProcess source) throws SQLException;

  // ---- Common operations

  public void changeSourcePort(int port) throws SQLException {
    executeInDialect("STOP SLAVE; CHANGE MASTER TO MASTER_PORT = " + port + "; START SLAVE");
  }

  /** Defines a named GTID channel without starting it. */
  public void defineChannel(String name, ServerProcess source) throws SQLException {
    String definition =
        mariaDb
            ? "CHANGE MASTER '%s' TO MASTER_HOST='127.0.0.1', MASTER_PORT=%d, MASTER_USER='repl',"
                + " MASTER_PASSWORD='repl', MASTER_USE_GTID=slave_pos, MASTER_CONNECT_RETRY=1,"
                + " MASTER_SSL=0, MASTER_SSL_VERIFY_SERVER_CERT=0"
            : "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%2$d,"
                + " SOURCE_USER='repl', SOURCE_PASSWORD='repl', SOURCE_AUTO_POSITION=1,"
                + " SOURCE_CONNECT_RETRY=1, GET_SOURCE_PUBLIC_KEY=1 FOR CHANNEL '%1$s'";
    execute(definition.formatted(name, source.address().port()));
  }

  /**
   * Controls a named channel.
   *
   * @param verb {@code START} or {@code STOP}
   */
  public void controlChannel(String verb, String name) throws SQLException {
    execute(verb + (mariaDb ? " SLAVE '" : " REPLICA FOR CHANNEL '") + name + "'");
  }

  public ServerAddress address() {
    return new ServerAddress("127.0.0.1", port);
  }

  public MySqlServer manage(Duration pollTimeout) {
    return MySqlServers.open(ServerOptions.of(address(), "orders", MANAGER, pollTimeout));
  }

  public MySqlServer manage(Duration pollTimeout, FenceOptions fence) {
    ServerOptions o = ServerOptions.of(address(), "orders", MANAGER, pollTimeout);
    return MySqlServers.open(with(o, "fence", fence));
  }

  public MySqlServer manage(Duration pollTimeout, Duration heartbeat) {
    return MySqlServers.open(
        ServerOptions.of(address(), "orders", MANAGER, pollTimeout).withHeartbeat(heartbeat));
  }

  public Connection connectAsRoot() throws SQLException {
    return connectAs(ROOT);
  }

  public Connection connectAsApp() throws SQLException {
    return connect("app", "app");
  }

  public Connection connectAs(Credentials account) throws SQLException {
    return connect(account.user(), account.password().get());
  }

  public Connection connect(String user, String password) throws SQLException {
    Properties p = new Properties();
    p.setProperty("user", user);
    p.setProperty("password", password);
    p.setProperty("sslMode", "DISABLED");
    p.setProperty("allowPublicKeyRetrieval", "true");
    p.setProperty("connectTimeout", "2000");
    p.setProperty("socketTimeout", "20000");
    p.setProperty("allowMultiQueries", "true");
    return DriverManager.getConnection("jdbc:mysql://127.0.0.1:" + port + "/", p);
  }

  /** Executes one or more statements as root. */
  public void execute(String sql) throws SQLException {
    try (Connection c = connectAsRoot();
        Statement s = c.createStatement()) {
      s.execute(sql);
    }
  }

  /**
   * Queries as root and returns the first column of the first row, or an empty string for NULL or
   * no row.
   */
  public String queryValue(String sql) throws SQLException {
    try (Connection c = connectAsRoot();
        Statement s = c.createStatement();
        ResultSet r = s.executeQuery(sql)) {
      String value = r.next() ? r.getString(1) : "";
      return value == null ? "" : value;
    }
  }

  /** Queries as root and returns all rows. */
  public List<Map<String, String>> queryRows(String sql) throws SQLException {
    try (Connection c = connectAsRoot()) {
      return Rows.queryRows(c, sql);
    }
  }

  /**
   * Runs {@code SELECT COUNT(*)} as root.
   *
   * @param from the SQL after the FROM keyword
   */
  public long countRows(String from) throws SQLException {
    return Long.parseLong(queryValue("SELECT COUNT(*) FROM " + from));
  }

  public long countSessions(String where) throws SQLException {
    return countRows("information_schema.PROCESSLIST WHERE " + where);
  }

  /** Executes SQL as root without binary logging. The read-only flags still apply. */
  public void executeUnlogged(String sql) throws SQLException {
    execute("SET SESSION sql_log_bin = 0; " + sql);
  }

  /** Translates SQL from MariaDB's replication keywords and executes it as root. */
  public void executeInDialect(String sql) throws SQLException {
    execute(toDialect(sql));
  }

  /** Returns {@code host:port}. */
  public String name() {
    return address().toString();
  }

  @Override
  public String toString() {
    return name();
  }

  public String binlogGtids() throws SQLException {
    return queryValue("SELECT " + gtidExpression());
  }

  public boolean isReadOnly() throws SQLException {
    return queryValue("SELECT " + readOnlyExpression()).equals("1");
  }

  /**
   * Checks the read-only flags without throwing. Use this in waits, since a fence may kill the
   * querying session.
   */
  public boolean isFenced() {
    return evaluatesTrue(readOnlyExpression());
  }

  /** Returns whether the SQL expression is true, or false if the query fails. */
  public boolean evaluatesTrue(String expression) {
    try {
      return queryValue("SELECT " + expression).equals("1");
    } catch (SQLException e) {
      return false;
    }
  }

  /**
   * Disarms the dead-man switch of a shared server, so that it does not fence the next test.
   * Retries because the previous test's fence may still be killing sessions.
   *
   * @param readOnlySql the statement that leaves the server read-only or writable
   */
  public void resetPromotionState(String readOnlySql) throws Exception {
    retryCleanup(() -> executeLocally("DELETE FROM mpp.armed; DELETE FROM mpp.canary"));
    String deadManIdle = "COUNT(*) = 0 FROM information_schema.PROCESSLIST WHERE " + DEAD_MAN_RUNS;
    Awaitility.await("a run that found it armed has ended")
        .atMost(Duration.ofSeconds(60))
        .until(() -> evaluatesTrue(deadManIdle));
    retryCleanup(() -> execute(readOnlySql));
  }

  /**
   * Retries for up to a minute, because a fence or the dead-man switch may interrupt the
   * statements.
   */
  public void retryCleanup(Executable statements) throws Exception {
    Awaitility.await("a clean-up gets through")
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              try {
                statements.execute();
                return true;
              } catch (SQLException ended) {
                return false;
              }
            });
  }

  public interface Executable {
    void execute() throws SQLException;
  }

  /**
   * Returns the UTC time of the dead-man event's last run, or an empty string before the first run.
   */
  public String lastDeadManRun() throws SQLException {
    return queryValue(
        "SELECT LAST_EXECUTED FROM information_schema.EVENTS WHERE EVENT_NAME = 'dead_man'");
  }

  /** Kills all sessions of MPP's account. */
  public void killManagerSessions() throws SQLException {
    try (Connection root = connectAsRoot()) {
      killManagerSessions(root);
    }
  }

  public static void killManagerSessions(Connection root) throws SQLException {
    for (String id :
        Rows.queryColumn(
            root, "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'mpp'")) {
      try {
        Rows.query(root, "KILL " + id);
      } catch (SQLException e) {
        assertEquals(1094, e.getErrorCode(), "it ended by itself");
      }
    }
  }

  /** Forces full authentication, which a server may skip once it has cached a password. */
  public void flushAuthenticationCache() throws SQLException {
    execute("FLUSH NO_WRITE_TO_BINLOG PRIVILEGES");
  }

  public void prepareAgain() throws SQLException {
    try (Connection root = connectAsRoot()) {
      Rows.executeVerbatim(root, prepareSql().statements());
    }
  }

  /** Opens a root session the way the CLI does. */
  public ServerSession openAdminSession() throws IOException {
    return ServerSession.open(address(), ROOT, Duration.ofSeconds(20));
  }

  /**
   * Returns the source's {@code host:port} if both replication threads run, otherwise an empty
   * string.
   */
  public String runningSource() {
    try (Connection c = connectAsRoot()) {
      Map<String, String> row = Rows.queryRow(c, toDialect("SHOW SLAVE STATUS"));
      String sourcePrefix = row.containsKey("Master_Host") ? "Master" : "Source";
      String replicaPrefix = sourcePrefix.equals("Master") ? "Slave" : "Replica";
      boolean runs =
          Rows.isOn(row, replicaPrefix + "_IO_Running")
              && Rows.isOn(row, replicaPrefix + "_SQL_Running");
      return runs
          ? new ServerAddress(
                  Rows.text(row, sourcePrefix + "_Host"),
                  (int) Rows.number(row, sourcePrefix + "_Port"))
              .toString()
          : "";
    } catch (SQLException e) {
      return ""; // The server is down, or a fence killed the session.
    }
  }

  /**
   * Waits for the dead-man event to run on MariaDB, whose copied data shows an old run until then.
   * MySQL records no run.
   */
  public void awaitDeadMan() throws Exception {
    String overdueQuery =
        """
        SELECT COUNT(*) FROM information_schema.EVENTS
        WHERE EVENT_NAME = 'dead_man' AND STATUS = 'ENABLED' AND @@event_scheduler = 'ON'
          AND VERSION() LIKE '%MariaDB%'
          AND COALESCE(LAST_EXECUTED, LAST_ALTERED) < NOW() - INTERVAL 2 SECOND
        """;
    Awaitility.await("its dead-man runs")
        .atMost(Duration.ofSeconds(60))
        .until(() -> queryValue(overdueQuery).equals("0"));
  }

  /** Sends SIGSTOP and waits until the kernel shows the process as stopped. */
  public void freeze() throws Exception {
    signal("-STOP");
    Path stat = Path.of("/proc/" + process.pid() + "/stat");
    Awaitility.await("it is stopped")
        .atMost(Duration.ofSeconds(5))
        .until(() -> Files.readString(stat).contains(") T "));
  }

  public void thaw() throws Exception {
    signal("-CONT");
  }

  private void signal(String signal) throws Exception {
    new ProcessBuilder("kill", signal, Long.toString(process.pid())).start().waitFor();
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() throws InterruptedException {
    process.destroyForcibly().waitFor(10, TimeUnit.SECONDS);
    RUNNING_PROCESSES.remove(process);
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  public long pid() {
    return process.pid();
  }

  public void restart() throws Exception {
    kill();
    process = launch(command);
    awaitUp();
  }

  /** Kills and restarts the server with additional options, which later restarts keep. */
  public void restartWith(String... options) throws Exception {
    command.addAll(List.of(options));
    if (List.of(options).contains("--skip-ssl")) {
      CERTIFICATES.remove(address());
    }
    restart();
  }

  /** Restarts the server with a wall clock of its own, which later restarts keep. */
  public SteppableClock restartWithOwnClock() throws Exception {
    SteppableClock clock = new SteppableClock(data.resolve("clock-offset"));
    clockEnvironment = clock.environment();
    restart();
    return clock;
  }

  /** Restarts MySQL with an empty option file, so that it reads SET PERSIST values from now on. */
  public void restartPersisting() throws Exception {
    command.replaceAll(o -> o.equals("--no-defaults") ? "--defaults-file=/dev/null" : o);
    restart();
  }

  /** Restarts the server with an option file, which alone decides whether it starts read-only. */
  public void restartWithOptionFile(Path file) throws Exception {
    command.removeIf(o -> o.matches("--((super-)?read-only=1|skip-(slave|replica)-start)"));
    command.replaceAll(o -> o.equals("--no-defaults") ? "--defaults-file=" + file : o);
    restart();
  }

  /** Restarts the server so that replication starts automatically. */
  public void restartReplicating() throws Exception {
    kill();
    List<String> eager = new ArrayList<>(command);
    eager.removeAll(List.of("--skip-slave-start", "--skip-replica-start"));
    process = launch(eager);
    awaitUp();
  }

  @Override
  public void close() {
    try {
      kill();
      instance.deleteRuntimeFiles();
      DataDirectories.delete(data);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Process launch(List<String> command) throws IOException {
    List<String> full = instance.prepareStart(command);
    boolean resolvesNames =
        !command.contains("--skip-name-resolve") || command.contains("--skip-name-resolve=OFF");
    if (resolvesNames && PrivateHostsFile.isSupported()) {
      full = PrivateHostsFile.wrap(full, data);
    }
    ProcessBuilder builder = new ProcessBuilder(full);
    builder.environment().putAll(clockEnvironment);
    Process started =
        start(
            builder
                .redirectErrorStream(true)
                .redirectOutput(
                    ProcessBuilder.Redirect.appendTo(data.resolve("error.log").toFile())));
    if (!clockEnvironment.isEmpty()) {
      SteppableClock.cleanUpOnExit(started.pid());
    }
    return started;
  }

  private static Process start(ProcessBuilder builder) throws IOException {
    // Huge pages allocated in large steps cut MySQL's startup time by a quarter.
    builder
        .environment()
        .put(
            "GLIBC_TUNABLES",
            "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16000000:glibc.malloc.arena_max=1:glibc.malloc.tcache_count=500");
    Process p = builder.start();
    RUNNING_PROCESSES.add(p);
    return p;
  }

  /** Socket paths are limited to about 100 bytes, which a path in the data directory may exceed. */
  private Path shortSocket() {
    return Path.of(
        System.getProperty("java.io.tmpdir"),
        "mpp-%d-%d.sock".formatted(ProcessHandle.current().pid(), port));
  }

  private void awaitUp() throws Exception {
    AtomicReference<String> lastError = new AtomicReference<>("");
    try {
      Awaitility.await("the server answers")
          .atMost(Duration.ofSeconds(90))
          .until(() -> acceptsLogin(lastError));
    } catch (AssertionError | ConditionTimeoutException e) {
      String log = Files.readString(data.resolve("error.log"));
      throw new AssertionError(e.getMessage() + ": " + lastError + "; its log:\n" + log, e);
    }
  }

  /** Returns the process status followed by the error log. */
  public final String log() throws IOException {
    return (process.isAlive() ? "running" : "ended, exit " + process.exitValue())
        + "\n"
        + Files.readString(data.resolve("error.log"));
  }

  private boolean acceptsLogin(AtomicReference<String> lastError) throws IOException {
    if (!process.isAlive()) {
      throw new IllegalStateException(Files.readString(data.resolve("error.log")));
    }
    if (!instance.isListening(process.pid())) {
      return false; // This check is much cheaper than a failed login.
    }
    try (Connection c = connectAsRoot()) {
      return c.isValid(2);
    } catch (SQLException e) {
      lastError.set(e.getErrorCode() + " " + e.getMessage());
      return false;
    }
  }
}
