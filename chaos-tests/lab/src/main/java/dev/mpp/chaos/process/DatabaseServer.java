package dev.mpp.chaos.process;

import dev.mpp.servers.DatabaseInstance;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.ServerProfile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A real MariaDB (10.11 or newer) or MySQL (8.0.26 or newer) server in a lab, with administrative
 * operations on its files, process and data.
 */
public final class DatabaseServer extends RestartableProcess {
  /** Allows for crash recovery on a busy machine. */
  private static final Duration START_LIMIT = Duration.ofMinutes(3);

  /** The time for in-flight writes to finish after the process is frozen. */
  private static final Duration IO_SETTLE_TIME = Duration.ofMillis(20);

  private final LabDirectory folder;
  private final int port;
  private final DatabaseInstance instance;
  private final LabFlavor flavor;
  private final Map<String, Object> templateValues = new HashMap<>();

  /** The class path resource of the option file template. */
  private String template;

  /** Setup scripts that root runs in order. On MariaDB the first one sets root's password. */
  private List<String> scripts;

  private Map<String, String> environment = Map.of();

  private volatile boolean rootHasPassword = true;

  /**
   * Defines a server that is fully prepared for MPP and boots read-only.
   *
   * @param folder holds the passwords
   * @param peer the address of its replication source once MPP starts replication
   */
  public DatabaseServer(
      LabDirectory folder, LabHost host, String peer, int port, int id, InstalledServer installed) {
    super(host, folder.processLauncher());
    this.folder = folder;
    this.port = port;
    this.instance = new DatabaseInstance(installed, dataDirectory());
    this.flavor = LabFlavor.of(installed);
    template = flavor.pick("/demo/mariadb.cnf", "/lab/mysql.cnf");
    scripts =
        flavor.pick(
            List.of("/demo/accounts.sql", "/mysql/prepare.sql", "/demo/repair-logs.sql"),
            List.of("/lab/mysql-accounts.sql", "/mysql/prepare.sql"));
    templateValues.putAll(accountTemplateValues(folder, peer, port));
    templateValues.putAll(
        Map.of("basedir", installed.base(), "datadir", dataDirectory(), "logfile", log()));
    templateValues.putAll(Map.of("address", address(), "server.id", id, "acknowledges", 1));
    templateValues.put("tmpdir", host.folder().resolve("tmp"));
  }

  /** Returns the account and replication source values for the setup scripts. */
  public static Map<String, Object> accountTemplateValues(
      LabDirectory folder, String peer, int port) {
    Map<String, Object> accounts = new HashMap<>(Map.of("peer.address", peer, "port", port));
    accounts.putAll(Map.of("manager.user", "mpp", "manager.host", "%", "sources", "*"));
    accounts.put("manager.password", folder.secret("mpp"));
    Stream.of("app", "repl", "root").forEach(u -> accounts.put(u + ".password", folder.secret(u)));
    accounts.put("application", Template.fill("/lab/application.sql", accounts));
    return accounts;
  }

  /** For deployments with more than two servers, where MPP chooses the semi-sync replica. */
  public void disableAcksAtBoot() {
    templateValues.put("acknowledges", 0);
  }

  /** Uses an ordinary configuration without any preparation for MPP. */
  public DatabaseServer withoutMppSetup() {
    template = "/onboarding/" + flavor.label() + ".cnf";
    scripts = List.of("/onboarding/" + flavor.label() + "-accounts.sql");
    return this;
  }

  /** Like {@link #withoutMppSetup}, with the profile's settings and none of the lab's tuning. */
  public DatabaseServer withProfile(ServerProfile profile) {
    withoutMppSetup();
    template = "/onboarding/profile.cnf";
    templateValues.put(
        "profile.options", String.join("\n", profile.options(instance.installation().vendor())));
    environment = profile.environment();
    return this;
  }

  public LabFlavor flavor() {
    return flavor;
  }

  @Override
  public Path log() {
    return host.folder().resolve(instance.installation().program().getFileName() + ".log");
  }

  public Path dataDirectory() {
    return host.folder().resolve("mysql");
  }

  /**
   * Tells the node which file makes this server start read-only, as {@code mpp config install}
   * does.
   */
  public void announceOptionFile(LabNode node) {
    String record = "mysql/%s_%d/.after-adoption-path".formatted(address(), port);
    LabDirectory.write(
        node.configFile().resolveSibling(record), optionFile().toAbsolutePath() + "\n");
  }

  private Path optionFile() {
    return host.folder().resolve(flavor.label() + ".cnf");
  }

  /** Returns whether {@link #initialize} has completed. */
  public boolean isInitialized() {
    return Files.exists(host.folder().resolve("mysql-prepared"));
  }

  /** Recreates the data directory with system tables and runs the setup scripts. */
  public void initialize() {
    initialize("");
  }

  /** Like {@link #initialize()}, and then runs the statements without binary logging. */
  public void initialize(String sql) {
    LabDirectory.deleteRecursively(dataDirectory());
    writeOptionFile();
    try {
      instance.initialize(
          flavor.pick(
              List.of("--defaults-file=" + optionFile()),
              List.of("--no-defaults", "--innodb-redo-log-capacity=24M")));
    } catch (IOException e) {
      throw new LabException(
          "%s (initializing the server of %s; log: %s)"
              .formatted(e.getMessage(), host.label(), log()));
    }
    rootHasPassword = false;
    ChildProcess child = start();
    try {
      for (String script : scripts) {
        run(Template.fill(script, templateValues));
        rootHasPassword = true;
      }
      run("SET SESSION sql_log_bin = 0;\n" + sql);
    } finally {
      child.stop(Duration.ofSeconds(60));
    }
    markInitialized();
  }

  /** Initializes this server with a copy of a stopped server's data. */
  public void initializeFrom(DatabaseServer source) {
    writeOptionFile();
    source.copyTo(this);
    markInitialized();
  }

  private void markInitialized() {
    LabDirectory.write(host.folder().resolve("mysql-prepared"), "");
  }

  /** Rewrites the option file from its template. */
  public void writeOptionFile() {
    UncheckedIo.get(() -> Files.createDirectories(host.folder().resolve("tmp")));
    LabDirectory.write(optionFile(), Template.fill(template, templateValues));
  }

  /** Makes the option file end with an {@code !includedir}, as a distribution's file does. */
  public Path includeOptionDirectory() {
    Path directory =
        UncheckedIo.get(() -> Files.createDirectories(host.folder().resolve("conf.d")));
    appendOptions("!includedir " + directory);
    return directory;
  }

  /** Appends lines to the option file. They take effect at the next start. */
  public void appendOptions(String... lines) {
    UncheckedIo.get(() -> Files.write(optionFile(), List.of(lines), StandardOpenOption.APPEND));
  }

  @Override
  ChildProcess launch() {
    List<String> options = new ArrayList<>(List.of("--defaults-file=" + optionFile()));
    backendAddress.ifPresent(address -> options.add("--bind-address=" + address));
    List<String> command = UncheckedIo.get(() -> instance.prepareStart(options));
    ChildProcess child = spawn("mysql", command, environment, log());
    if (!child.awaitWhileAlive(START_LIMIT, () -> isListening(child))) {
      child.kill();
      String message =
          "the server of " + host.label() + " did not start; the end of " + log() + ":";
      throw new LabException(message, LabDirectory.tail(log(), 12));
    }
    if (flavor == LabFlavor.MYSQL) {
      pinCertificate();
    }
    return child;
  }

  /**
   * Returns whether the server listens on both its TCP port and its Unix socket, which opens later.
   */
  private boolean isListening(ChildProcess child) {
    return host.network()
            .runInside(() -> LocalPorts.acceptsTcp(backendAddress.orElse(address()), port))
        && instance.isListening(child.pid());
  }

  /** Starts the server once with replication enabled at boot, as is common without MPP. */
  public void startReplicating() {
    String text = Template.fill(template, templateValues);
    LabDirectory.write(optionFile(), text.replaceAll("(?m)^skip-.*-start\n", ""));
    start();
    writeOptionFile();
  }

  /**
   * Adds the server's certificate to the known-servers file, without which MPP would withhold its
   * password.
   */
  private void pinCertificate() {
    synchronized (DatabaseServer.class) { // several start at once, and share the file
      Path file = folder.resolve("known-servers");
      List<String> lines =
          new ArrayList<>((Files.exists(file) ? UncheckedIo.read(file) : "").lines().toList());
      lines.removeIf(line -> line.startsWith(address() + ":" + port + " "));
      byte[] certificate =
          UncheckedIo.get(() -> Files.readAllBytes(instance.generatedCertificate()));
      lines.add(knownServersLine(address(), port, new ByteArrayInputStream(certificate)));
      Path fresh =
          LabDirectory.write(folder.resolve("known-servers.new"), String.join("\n", lines));
      UncheckedIo.get(() -> Files.move(fresh, file, StandardCopyOption.REPLACE_EXISTING));
    }
  }

  /** Formats a {@code mysql.known-servers} line for a PEM certificate. */
  public static String knownServersLine(String address, int port, InputStream certificate) {
    try {
      return address + ":" + port + " " + DatabaseInstance.fingerprint(certificate);
    } catch (GeneralSecurityException e) {
      throw new LabException("the certificate of " + address + " cannot be read: " + e);
    }
  }

  /**
   * Replaces a stopped server's data with a crash-consistent copy of this server's, like a volume
   * snapshot. That server then runs crash recovery and generates its own UUID.
   */
  public void copyTo(DatabaseServer other) {
    // There may be a link to a small disk.
    Path to =
        Files.exists(other.dataDirectory())
            ? UncheckedIo.get(() -> other.dataDirectory().toRealPath())
            : other.dataDirectory();
    LabDirectory.deleteRecursively(to);
    running().ifPresent(ChildProcess::freeze);
    try {
      Waits.pause(IO_SETTLE_TIME);
      LabDirectory.copy(
          UncheckedIo.get(() -> dataDirectory().toRealPath()), to, Set.of("auto.cnf"));
    } finally {
      running().ifPresent(ChildProcess::thaw);
    }
  }

  /**
   * Connects as root over the Unix socket, which network faults and connection exhaustion do not
   * affect.
   */
  public Connection connectAsRoot() throws SQLException {
    String url =
        "jdbc:mysql://localhost/?sslMode=DISABLED&allowPublicKeyRetrieval=true"
            + "&allowMultiQueries=true&socketFactory="
            + UnixSocketFactory.class.getName();
    String path = "&path=" + instance.socketPath(latest().map(ChildProcess::pid).orElse(0L));
    // Use no password on MySQL, which expects cleartext on a socket while the driver sends another
    // form.
    String password = rootHasPassword && flavor == LabFlavor.MARIADB ? secret("root") : "";
    return DriverManager.getConnection(url + path, "root", password);
  }

  /**
   * Runs statements as root and returns their output in the format of {@link SqlScripts#run}.
   *
   * @throws LabException with the server's error
   */
  public String run(String sql) {
    try (Connection connection = connectAsRoot()) {
      return SqlScripts.run(connection, sql);
    } catch (SQLException e) {
      throw statementFailure(sql, e);
    }
  }

  /**
   * Runs statements as root without binary logging. On a fenced MySQL server, temporarily lifts
   * {@code super_read_only} and suspends the dead-man switch.
   */
  public void runWithoutBinlog(String sql) {
    boolean superReadOnly =
        flavor == LabFlavor.MYSQL && queryReturns("SELECT @@global.super_read_only", "1");
    String unlock = "SET GLOBAL event_scheduler = OFF;\nSET GLOBAL super_read_only = 0;\n";
    String relock = "SET GLOBAL super_read_only = 1;\nSET GLOBAL event_scheduler = ON;\n";
    run("SET SESSION sql_log_bin = 0;\n" + (superReadOnly ? unlock + sql + "\n" + relock : sql));
  }

  /** Returns an account's password. */
  public String secret(String account) {
    return folder.secret(account);
  }

  /** Runs statements as root and returns the open session, which the caller must close or abort. */
  public Connection runInOpenSession(String sql) {
    try {
      Connection connection = connectAsRoot();
      SqlScripts.run(connection, sql);
      return connection;
    } catch (SQLException e) {
      throw statementFailure(sql, e);
    }
  }

  private LabException statementFailure(String sql, SQLException e) {
    String first = sql.lines().findFirst().orElse("");
    return new LabException(
        "the server of %s rejected a statement: %s: %s"
            .formatted(host.label(), first, e.getMessage()));
  }

  /** Runs a query as root. Returns no rows if the query fails. */
  public List<List<String>> rows(String query) {
    try (Connection connection = connectAsRoot()) {
      return SqlScripts.rows(connection, query);
    } catch (SQLException e) {
      return List.of();
    }
  }

  /** Like {@link SqlScripts#queryValue}, but also returns empty if the server does not answer. */
  public Optional<String> queryValue(String query) {
    return rows(query).stream().findFirst().map(List::getLast);
  }

  public boolean queryReturns(String query, String value) {
    return queryValue(query).equals(Optional.of(value));
  }

  /**
   * Returns a column of {@code SHOW SLAVE STATUS} by its MariaDB name; empty if replication is not
   * configured or the server does not answer.
   */
  public Optional<String> replicaStatus(String column) {
    try (Connection connection = connectAsRoot();
        Statement statement = connection.createStatement();
        ResultSet found = statement.executeQuery(flavor.translate("SHOW SLAVE STATUS"))) {
      return Optional.ofNullable(found.next() ? found.getString(flavor.translate(column)) : null);
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  /** Returns whether the server reports that it is an active semi-sync replica. */
  public boolean isSendingAcks() {
    return queryReturns(flavor.semiSyncStatusSql("slave_status"), "ON");
  }

  public boolean isReadOnly() {
    return queryValue(SqlScripts.READ_ONLY_QUERY)
        .filter(flag -> !SqlScripts.allowsWrites(flag))
        .isPresent();
  }

  /**
   * Returns whether {@code read_only} is off. An unreachable server is neither writable nor
   * read-only.
   */
  public boolean isWritable() {
    return queryValue(SqlScripts.READ_ONLY_QUERY).filter(SqlScripts::allowsWrites).isPresent();
  }

  /** Ends every session of one account; returns how many. */
  public int killSessionsOf(String user) {
    var sessions =
        rows("SELECT ID FROM information_schema.PROCESSLIST WHERE USER = '" + user + "'");
    // Some may end by themselves first.
    sessions.forEach(session -> UncheckedIo.tryRun(() -> run("KILL " + session.getFirst())));
    return sessions.size();
  }

  /** Configures GTID replication from the source without starting it. */
  public void configureSource(String source) {
    run(flavor.changeSourceSql(source, port, secret("repl")));
  }
}
