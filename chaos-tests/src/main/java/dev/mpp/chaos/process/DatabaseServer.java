package dev.mpp.chaos.process;

import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A MariaDB server (10.11 or newer) or a MySQL server (8.0.26 or newer) of one site, and what its
 * administrator does with it: files, a process, statements.
 */
public final class DatabaseServer extends Daemon {
  /** One that begins with recovery on a busy machine. */
  private static final Duration START_LIMIT = Duration.ofMinutes(3);

  /** Writes that the kernel has been given are done by then. */
  private static final Duration QUIET = Duration.ofMillis(20);

  /** Files of one server only. */
  private static final Set<String> OWN =
      Set.of("mysql.sock", "mysql.sock.lock", "mariadbd.pid", "mysqld.pid", "auto.cnf");

  private final Folder folder;
  private final Place place;
  private final String peer;
  private final int port;
  private final int id;
  private final InstalledServer installed;
  private final Recipe recipe;
  private boolean several;
  private final Children children;
  private volatile boolean rootHasPassword = true;

  /**
   * What a server is made from: templates on the class path.
   *
   * @param configuration its own file
   * @param scripts run on it by root, in order; the first one gives MariaDB's root its password
   */
  public record Recipe(String configuration, List<String> scripts) {
    /** With everything that MPP needs on it. */
    static Recipe prepared(Family family) {
      return switch (family) {
        case MARIADB ->
            new Recipe(
                "/demo/mariadb.cnf",
                List.of("/demo/accounts.sql", "/mysql/prepare.sql", "/demo/repair-logs.sql"));
        case MYSQL ->
            new Recipe("/lab/mysql.cnf", List.of("/lab/mysql-accounts.sql", "/mysql/prepare.sql"));
      };
    }
  }

  /**
   * @param folder has the passwords
   * @param peer address of the server it follows when MPP says so
   */
  public DatabaseServer(
      Folder folder,
      Place place,
      String peer,
      int port,
      int id,
      InstalledServer installed,
      Recipe recipe,
      Children children) {
    this.folder = folder;
    this.place = place;
    this.peer = peer;
    this.port = port;
    this.id = id;
    this.installed = installed;
    this.recipe = recipe;
    this.children = children;
  }

  /** One that is prepared for MPP, and boots closed. */
  public DatabaseServer(
      Folder folder,
      Place place,
      String peer,
      int port,
      int id,
      InstalledServer installed,
      Children children) {
    this(folder, place, peer, port, id, installed, Recipe.prepared(Family.of(installed)), children);
  }

  public Family family() {
    return Family.of(installed);
  }

  public String address() {
    return place.address();
  }

  @Override
  public Path log() {
    return place.folder().resolve(installed.program().getFileName() + ".log");
  }

  /** Its data directory. */
  public Path data() {
    return place.folder().resolve("mysql");
  }

  private Path configuration() {
    return place.folder().resolve(family().name().toLowerCase(Locale.ROOT) + ".cnf");
  }

  private Path marker() {
    return place.folder().resolve("mysql-prepared");
  }

  /** Whether {@link #prepare} has been done to its end. */
  public boolean prepared() {
    return Files.exists(marker());
  }

  private List<String> command(List<String> options) {
    List<String> command = new ArrayList<>(List.of(installed.program().toString()));
    command.addAll(options);
    if ("root".equals(System.getProperty("user.name"))) {
      command.add("--user=root"); // it refuses root unless told
    }
    return command;
  }

  /** Makes system tables, and runs the recipe's scripts, from nothing. */
  public void prepare() {
    Folder.wipe(data());
    configure();
    boolean maria = family() == Family.MARIADB;
    String tables = maria ? Io.get(installed::systemTables) : "";
    if (maria) {
      Io.get(() -> Files.createDirectories(data()));
    }
    List<String> first =
        maria
            ? List.of("--defaults-file=" + configuration(), "--bootstrap", "--skip-log-bin")
            : List.of(
                "--no-defaults",
                "--basedir=" + installed.base(),
                "--datadir=" + data(),
                "--innodb-use-native-aio=0",
                "--innodb-redo-log-capacity=24M",
                "--mysqlx=OFF",
                "--secure-file-priv=NULL",
                "--initialize-insecure");
    String what = "initialising the server of %s (log: %s)".formatted(place.label(), log());
    children.run(what, command(first), Map.of(), place.folder(), tables);
    rootHasPassword = false;
    Child child = start();
    try {
      for (String script : recipe.scripts()) {
        String unused = run(Template.fill(script, settings()));
        rootHasPassword = true;
      }
    } finally {
      child.stop(Duration.ofSeconds(60));
    }
    Folder.write(marker(), "");
  }

  /** Writes its own file anew, as its recipe has it. */
  public void configure() {
    Io.get(() -> Files.createDirectories(place.folder().resolve("tmp")));
    Folder.write(configuration(), Template.fill(recipe.configuration(), settings()));
  }

  /** One of more than two: it acknowledges only when MPP has it do so. */
  public DatabaseServer amongSeveral() {
    several = true;
    return this;
  }

  /** Adds lines to its own file; they hold from the next start on. */
  public void settings(List<String> lines) {
    Io.get(() -> Files.write(configuration(), lines, StandardOpenOption.APPEND));
  }

  private Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>();
    settings.put("basedir", installed.base());
    settings.put("datadir", data());
    settings.put("tmpdir", place.folder().resolve("tmp"));
    settings.put("logfile", log());
    settings.put("address", place.address());
    settings.put("peer.address", peer);
    settings.put("port", port);
    settings.put("server.id", id);
    settings.put("acknowledges", several ? 0 : 1);
    settings.putAll(accounts(folder));
    return settings;
  }

  /** What the scripts say of accounts. */
  public static Map<String, String> accounts(Folder folder) {
    Map<String, String> accounts = new HashMap<>();
    accounts.putAll(Map.of("manager.user", "mpp", "manager.host", "%", "sources", "*"));
    accounts.put("manager.password", folder.secret("mpp"));
    Stream.of("app", "repl", "root").forEach(u -> accounts.put(u + ".password", folder.secret(u)));
    return accounts;
  }

  @Override
  Child launch() {
    // A lock of a killed server, whose pid may be somebody else's by now, keeps the next one out.
    OWN.stream()
        .filter(name -> !name.equals("auto.cnf"))
        .forEach(name -> Io.get(() -> Files.deleteIfExists(data().resolve(name))));
    List<String> command = new ArrayList<>(place.entrance().words());
    command.addAll(command(List.of("--defaults-file=" + configuration())));
    Child child =
        children.start("mysql-" + place.label(), command, Map.of(), place.folder(), log());
    boolean ready = Deadline.await(START_LIMIT, () -> !child.alive() || listens(child));
    if (!child.alive() || !ready) {
      child.kill();
      throw new Trouble(
          "the server of " + place.label() + " did not start; the end of " + log() + ":",
          Folder.tail(log(), 12));
    }
    if (family() == Family.MYSQL) {
      remember();
    }
    return child;
  }

  /** At its port, and at its own socket, which it opens later. */
  private boolean listens(Child child) {
    return place.entrance().inside(() -> Reachable.tcp(place.address(), port, 200))
        && Reachable.local(socket(child.pid()));
  }

  /** By way of its process: the path of a socket has to be short. */
  private static String socket(long pid) {
    return "/proc/" + pid + "/cwd/mysql.sock";
  }

  /** Starts it replicating, as many do that were set up without MPP; the next start is ordinary. */
  public void startReplicating() {
    configure();
    List<String> lines = Io.get(() -> Files.readAllLines(configuration()));
    List<String> kept = lines.stream().filter(line -> !line.matches("skip-.*-start")).toList();
    Io.get(() -> Files.write(configuration(), kept));
    Child unused = start();
    configure();
  }

  /** Whoever made the server knows its certificate: MPP tells its password to no other. */
  private void remember() {
    synchronized (DatabaseServer.class) { // several start at once, and share the file
      Path file = folder.root().resolve("known-servers");
      String known =
          Io.get(
              () -> {
                try (InputStream in = Files.newInputStream(data().resolve("server-cert.pem"))) {
                  return known(place.address(), port, in);
                }
              });
      List<String> lines =
          Io.get(() -> Files.exists(file) ? Files.readAllLines(file) : List.<String>of());
      Stream<String> others =
          lines.stream().filter(line -> !line.startsWith(place.address() + ":" + port + " "));
      Path fresh = file.resolveSibling("known-servers.new");
      Folder.write(fresh, String.join("\n", Stream.concat(others, Stream.of(known)).toList()));
      Io.get(() -> Files.move(fresh, file, StandardCopyOption.REPLACE_EXISTING));
    }
  }

  /**
   * A line of the file {@code mysql.known-servers}.
   *
   * @param certificate as PEM
   */
  public static String known(String address, int port, InputStream certificate) throws IOException {
    try {
      byte[] encoded =
          CertificateFactory.getInstance("X.509").generateCertificate(certificate).getEncoded();
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(encoded);
      return address + ":" + port + " " + HexFormat.of().formatHex(digest);
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  /**
   * Its files as a snapshot of its volume would have them take the place of another server's, which
   * does not run: that one recovers as from a crash.
   */
  public void copyTo(DatabaseServer other) {
    Path to = Io.get(() -> other.data().toRealPath()); // there may be a link to a small disk
    Folder.wipe(to);
    Child running = running().orElseThrow();
    running.freeze();
    try {
      Deadline.pause(QUIET);
      Folder.copy(Io.get(() -> data().toRealPath()), to, OWN);
    } finally {
      running.thaw();
    }
  }

  /** A session of root, which no cut and no lack of connections keeps out. */
  public Connection root() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:mysql://localhost/?sslMode=DISABLED&allowPublicKeyRetrieval=true"
            + "&allowMultiQueries=true&socketFactory="
            + OwnSocket.class.getName()
            + "&path="
            + socket(newest().map(Child::pid).orElse(0L)),
        "root",
        // MySQL wants it in plain text there, and the driver sends it otherwise.
        rootHasPassword && family() == Family.MARIADB ? folder.secret("root") : "");
  }

  /**
   * Runs statements as root.
   *
   * @return what they answered, a line a row, columns with tabs between them, their names first
   * @throws Trouble with what the server said
   */
  public String run(String sql) {
    try (Connection connection = root()) {
      return run(connection, sql);
    } catch (SQLException e) {
      throw refused(sql, e);
    }
  }

  /**
   * The same without the binary log, also on a closed server: MySQL lets nobody write there, and is
   * open for the moment, while its dead-man sleeps.
   */
  public void locally(String sql) {
    boolean closed =
        family() == Family.MYSQL && ask("SELECT @@global.super_read_only").equals(Optional.of("1"));
    String open = "SET GLOBAL event_scheduler = OFF;\nSET GLOBAL super_read_only = 0;\n";
    String close = "SET GLOBAL super_read_only = 1;\nSET GLOBAL event_scheduler = ON;\n";
    run("SET SESSION sql_log_bin = 0;\n" + (closed ? open + sql + "\n" + close : sql));
  }

  /** Of one of the accounts. */
  public String secret(String account) {
    return folder.secret(account);
  }

  /**
   * For a session that somebody keeps; closed is it only by him, or by {@link Connection#abort}.
   */
  public Connection holding(String sql) {
    try {
      Connection connection = root();
      String unused = run(connection, sql);
      return connection;
    } catch (SQLException e) {
      throw refused(sql, e);
    }
  }

  private Trouble refused(String sql, SQLException e) {
    String first = sql.lines().findFirst().orElse("");
    return new Trouble(
        "the server of " + place.label() + " refuses: " + first + ": " + e.getMessage(), "");
  }

  private static String run(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      StringBuilder answers = new StringBuilder();
      for (String one : SqlText.statements(sql)) {
        boolean rows = statement.execute(one);
        while (rows || statement.getUpdateCount() >= 0) {
          if (rows) {
            read(statement.getResultSet(), true)
                .forEach(row -> answers.append(String.join("\t", row)).append('\n'));
          }
          rows = statement.getMoreResults();
        }
      }
      return answers.toString();
    }
  }

  private static List<List<String>> read(ResultSet found, boolean names) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    int columns = found.getMetaData().getColumnCount();
    for (boolean name = names; name || found.next(); name = false) {
      List<String> row = new ArrayList<>();
      for (int i = 1; i <= columns; i++) {
        row.add(name ? found.getMetaData().getColumnLabel(i) : String.valueOf(found.getString(i)));
      }
      rows.add(row);
    }
    return rows;
  }

  /** None when the server does not answer. */
  public List<List<String>> rows(String query) {
    try (Connection connection = root();
        Statement statement = connection.createStatement()) {
      return read(statement.executeQuery(query), false);
    } catch (SQLException e) {
      return List.of();
    }
  }

  /** The first column of the first row; empty without one, and when the server does not answer. */
  public Optional<String> ask(String query) {
    return rows(query).stream().findFirst().map(List::getFirst);
  }

  /** A column of the replica's state by MariaDB's name; empty where it follows nobody. */
  public Optional<String> replication(String column) {
    boolean maria = family() == Family.MARIADB;
    String name = maria ? column : column.replace("Slave", "Replica").replace("Master", "Source");
    try (Connection connection = root();
        Statement statement = connection.createStatement();
        ResultSet found = statement.executeQuery(family().replica("SHOW", "STATUS"))) {
      return found.next() ? Optional.ofNullable(found.getString(name)) : Optional.empty();
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  /** Its source may confirm what this one has received, by its own word. */
  public boolean acknowledges() {
    return rows(family().semiSync("status").replace("master", "slave").replace("source", "replica"))
        .stream()
        .anyMatch(row -> row.getLast().equals("ON"));
  }

  public boolean readOnly() {
    return ask("SELECT @@global.read_only").equals(Optional.of("1"));
  }

  /** Ends every session of one account; returns how many. */
  public int killSessionsOf(String user) {
    List<List<String>> sessions =
        rows("SELECT ID FROM information_schema.PROCESSLIST WHERE USER = '" + user + "'");
    // Some may end by themselves first.
    sessions.forEach(session -> Io.quietly(() -> run("KILL " + session.getFirst())));
    return sessions.size();
  }

  /**
   * Follows another one by GTID, as its administrator sets it up; started is it by the next one.
   */
  public String follow(String source) {
    return run(family().follow(source, port, folder.secret("repl")));
  }
}
