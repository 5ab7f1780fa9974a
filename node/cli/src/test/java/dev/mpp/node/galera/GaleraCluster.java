package dev.mpp.node.galera;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.node.FreePorts;
import dev.mpp.servers.DatabaseInstance;
import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Three real MariaDB Galera members, each on its own loopback address. Not thread-safe. */
final class GaleraCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * A state transfer method that supports only incremental transfers, because the real scripts are
   * not in mariadb-server-core. It suffices because all members start from the same files.
   */
  private static final String TRANSFER_SCRIPT =
      """
     while [ $# -gt 0 ]; do
       case $1 in
         --role) role=$2 ;; --address) address=$2 ;; --gtid) gtid=$2 ;;
         --parent) parent=$2 ;; --bypass) incremental=yes ;;
       esac
       shift
     done
     if [ "$role" = donor ]; then
       [ -n "$incremental" ] || exit 1
       echo continue
       echo "$gtid 0" > "$0.$address"
       echo "done $gtid"
     else
       rm -f "$0.$address"
       echo "ready $address"
       until [ -s "$0.$address" ]; do kill -0 "$parent" || exit 1; sleep 0.1; done
       cat "$0.$address"
     fi
     """;

  private final Path directory;
  private final InstalledServer installation =
      InstalledServer.find(InstalledServer.Vendor.MARIADB).orElseThrow();
  private final int port = FreePorts.next();

  /** Derived from the reserved port, so that concurrent tests use different addresses. */
  private final String network = "127.%d.%d.".formatted(port / 256, port % 256);

  private final Map<String, Process> processes = new HashMap<>();

  GaleraCluster(Path directory) throws IOException {
    this.directory = directory;
  }

  String host(int number) {
    return network + number;
  }

  List<String> hosts() {
    return List.of(host(1), host(2), host(3));
  }

  String address(String host) {
    return host + ":" + port;
  }

  /** Starts the members, with an account {@code admin} and a table {@code app.writes}. */
  void start() throws Exception {
    TestProcesses.writeScript(directory.resolve("bin/wsrep_sst_incremental"), TRANSFER_SCRIPT);
    String first = host(1);
    instance(first).initialize(List.of("--no-defaults", "--innodb-log-file-size=8M"));
    launch(first, "");
    execute(
        first,
        "CREATE USER admin IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO admin WITH GRANT OPTION; CREATE DATABASE app; CREATE TABLE app.writes (id BIGINT PRIMARY KEY)");
    stop(first);
    for (String host : List.of(host(2), host(3))) {
      TestProcesses.runForOutput(
          0,
          new ProcessBuilder(
              "cp", "-a", directory.resolve(first).toString(), directory.resolve(host).toString()));
    }
    launch(first, "");
    launch(host(2), first);
    launch(host(3), first);
  }

  private DatabaseInstance instance(String host) {
    return new DatabaseInstance(installation, directory.resolve(host));
  }

  /** Starts a member that joins {@code seed}, or that bootstraps a cluster if the seed is empty. */
  private void launch(String host, String seed) throws IOException {
    String options =
        """
      --no-defaults --skip-name-resolve --bind-address=%1$s --port=%2$d --binlog-format=ROW
      --innodb-buffer-pool-size=16M --innodb-log-file-size=8M --innodb-flush-log-at-trx-commit=2
      --wsrep-on=ON --wsrep-provider=%3$s --wsrep-cluster-address=gcomm://%4$s
      --wsrep-provider-options=gmcast.listen_addr=tcp://%1$s:4567;gcache.size=8M
      --wsrep-node-address=%1$s --wsrep-node-name=%1$s --wsrep-sst-method=incremental
      """
            .formatted(host, port, findProvider(), seed);
    ProcessBuilder builder =
        new ProcessBuilder(instance(host).prepareStart(List.of(options.split("\\s+"))));
    builder.environment().put("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
    Process process =
        builder
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(host + ".log").toFile())
            .start();
    processes.put(host, process);
    Awaitility.await(host + " is Synced; the logs are in " + directory)
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .failFast(() -> !process.isAlive())
        .until(
            () -> query(host, "SHOW STATUS LIKE 'wsrep_local_state_comment'").contains("Synced"));
  }

  /** Bootstraps a stopped member, even if Galera knows that it was not the last one to stop. */
  void forceBootstrap(String host) throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve(host))) {
      Path state = files.filter(file -> file.endsWith("grastate.dat")).findFirst().orElseThrow();
      Files.writeString(state, Files.readString(state).replace("bootstrap: 0", "bootstrap: 1"));
    }
    launch(host, "");
  }

  private static Path findProvider() {
    return Stream.of("/usr/lib/galera", "/usr/lib64/galera", "/usr/lib64/galera-4")
        .map(folder -> Path.of(folder, "libgalera_smm.so"))
        .filter(Files::exists)
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("install galera-4 (Debian) or galera (Fedora)"));
  }

  void stop(String host) throws InterruptedException {
    processes.get(host).destroy();
    assertTrue(processes.get(host).waitFor(TIMEOUT));
  }

  void kill(String host) {
    processes.get(host).destroyForcibly().onExit().join();
  }

  /** Cuts or restores the member's connections to the other members. Clients can still connect. */
  void setIsolated(String host, boolean isolated) throws SQLException {
    execute(
        host, "SET GLOBAL wsrep_provider_options = 'gmcast.isolate=" + (isolated ? 1 : 0) + "'");
  }

  void execute(String host, String sql) throws SQLException {
    try (Connection connection = connect(host);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Returns the last column of each row. */
  List<String> query(String host, String sql) throws SQLException {
    try (Connection connection = connect(host);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(rows.getMetaData().getColumnCount()));
      }
      return values;
    }
  }

  Connection connect(String host) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:mysql://"
            + address(host)
            + "/?allowMultiQueries=true&connectTimeout=5000&socketTimeout=30000",
        "root",
        "");
  }

  @Override
  public void close() {
    processes.keySet().forEach(this::kill);
  }
}
