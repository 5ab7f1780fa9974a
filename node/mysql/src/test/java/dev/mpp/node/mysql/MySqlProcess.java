package dev.mpp.node.mysql;

import dev.mpp.node.mysql.sql.DataDirectories;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.servers.DatabaseInstance;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * A MySQL process for tests. Uses the installed server unless {@code mpp.mysql.base} names another
 * installation. Outside CI, tests are skipped if there is none.
 */
public final class MySqlProcess extends ServerProcess {
  private static final PrepareSql PREPARE = PrepareSql.of(false, MANAGER, List.of("%"));
  private static @Nullable Path preparedTemplate;

  private MySqlProcess(
      int serverId, List<String> command, Path template, Path data, String... options)
      throws IOException {
    super(installation(), serverId, command, template, data, List.of(options));
  }

  /**
   * Starts a prepared, read-only server with the application account and the table {@code app.t}.
   */
  public static MySqlProcess start(int serverId, String... options) throws Exception {
    return startAsNewlyPrepared(
        new MySqlProcess(
            serverId, serverCommand(), preparedTemplate(), DataDirectories.newPath(), options));
  }

  /** Starts a prepared server with its data directory below {@code parent}. */
  static MySqlProcess startIn(Path parent, int serverId) throws Exception {
    // Temporary files usually live on another disk.
    String tmpDirOption = "--tmpdir=" + parent.getParent();
    return startAsNewlyPrepared(
        new MySqlProcess(
            serverId, serverCommand(), preparedTemplate(), parent.resolve("data"), tmpDirOption));
  }

  /**
   * Starts the server and toggles super_read_only as prepare does. MySQL then no longer reports the
   * flag's startup value.
   */
  private static MySqlProcess startAsNewlyPrepared(MySqlProcess server) throws Exception {
    awaitStarted(server).execute("SET GLOBAL super_read_only = 0; SET GLOBAL super_read_only = 1");
    return server;
  }

  /** Starts a newly installed server whose root account has no password. */
  public static MySqlProcess startUnprepared(int serverId, String... options) throws Exception {
    return awaitStarted(
        new MySqlProcess(
            serverId, serverCommand(), initializedTemplate(), DataDirectories.newPath(), options));
  }

  /** Starts a server with GTIDs but without the other settings that MPP needs. */
  public static MySqlProcess startWithDistributionDefaults(int serverId) throws Exception {
    List<String> plain = new ArrayList<>(serverCommand());
    plain.removeIf(
        o ->
            o.startsWith("--plugin-load-add=")
                || o.startsWith("--rpl-semi-sync")
                || o.startsWith("--relay-log")
                || o.startsWith("--super-read-only"));
    return awaitStarted(
        new MySqlProcess(serverId, plain, initializedTemplate(), DataDirectories.newPath()));
  }

  /**
   * Starts a new server that resolves host names. MySQL does not if skip-name-resolve has any
   * value.
   */
  static MySqlProcess startResolvingNames(int serverId) throws Exception {
    List<String> command = serverCommand();
    command.remove("--skip-name-resolve");
    return awaitStarted(
        new MySqlProcess(serverId, command, initializedTemplate(), DataDirectories.newPath()));
  }

  @Override
  public PrepareSql prepareSql() {
    return PREPARE;
  }

  @Override
  public void executeLocally(String sql) throws SQLException {
    execute(
        "SET SESSION sql_log_bin = 0; DO GET_LOCK('mpp_lease', 1); SET GLOBAL super_read_only = 0; "
            + sql
            + "; SET GLOBAL super_read_only = 1");
  }

  @Override
  public String gtidExpression() {
    return "@@global.gtid_executed";
  }

  @Override
  public String readOnlyExpression() {
    return "@@global.read_only AND @@global.super_read_only";
  }

  @Override
  public String setReadOnlySql() {
    return "SET GLOBAL super_read_only = 1";
  }

  @Override
  public String toDialect(String statement) {
    return statement
        .replace("CHANGE MASTER", "CHANGE REPLICATION SOURCE")
        .replace("_slave", "_replica")
        .replace("_master", "_source")
        .replace("SLAVE", "REPLICA")
        .replace("MASTER", "SOURCE");
  }

  @Override
  public void configureSource(ServerProcess source) throws SQLException {
    execute(
        "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT="
            + source.address().port()
            + ", SOURCE_USER='repl', SOURCE_PASSWORD='repl', SOURCE_AUTO_POSITION=1,"
            + " SOURCE_CONNECT_RETRY=1, SOURCE_SSL=0, GET_SOURCE_PUBLIC_KEY=1");
  }

  /**
   * The condition of {@link WithMySql}. In CI the tests always run, and fail if MySQL is missing.
   */
  static boolean isInstalledOrRequired() {
    return Boolean.parseBoolean(System.getenv("CI")) || isInstalled();
  }

  public static boolean isInstalled() {
    return installed(Vendor.MYSQL).isPresent();
  }

  private static InstalledServer installation() {
    Assumptions.assumeTrue(isInstalledOrRequired(), WithMySql.NOT_INSTALLED);
    return installed(Vendor.MYSQL).orElseThrow(() -> new AssertionError(WithMySql.NOT_INSTALLED));
  }

  private static List<String> storageOptions() {
    return new ArrayList<>(
        List.of(
            "--no-defaults",
            "--innodb-redo-log-capacity=8M",
            // Half of the startup time goes to allocating memory that no test needs.
            "--innodb-log-buffer-size=1M",
            "--table-open-cache=200",
            // With 16 instances, each would be too small for the data dictionary tables.
            "--table-open-cache-instances=1",
            "--performance-schema-digests-size=200",
            "--performance-schema-events-waits-history-long-size=100",
            "--performance-schema-events-stages-history-long-size=100",
            "--performance-schema-events-statements-history-long-size=100",
            "--performance-schema-events-transactions-history-long-size=100",
            "--performance-schema-events-waits-history-size=0",
            "--performance-schema-events-stages-history-size=0",
            "--performance-schema-events-statements-history-size=0",
            "--performance-schema-events-transactions-history-size=0",
            "--performance-schema-error-size=0",
            "--performance-schema-accounts-size=0",
            "--performance-schema-hosts-size=0",
            "--performance-schema-users-size=0",
            "--performance-schema-max-digest-length=0",
            "--performance-schema-max-memory-classes=0",
            "--performance-schema-max-program-instances=0",
            "--performance-schema-max-file-instances=0",
            "--performance-schema-max-table-instances=0",
            "--performance-schema-max-table-handles=0",
            "--innodb-buffer-pool-load-at-startup=OFF",
            // A dozen servers share the CPUs, so disable spinning and the threads that spin.
            "--innodb-log-writer-threads=OFF",
            "--innodb-sync-spin-loops=0",
            "--innodb-read-io-threads=1",
            "--innodb-write-io-threads=1",
            "--innodb-purge-threads=1"));
  }

  private static List<String> serverCommand() {
    List<String> command = storageOptions();
    command.addAll(
        List.of(
            "--plugin-load-add=semisync_source.so",
            "--plugin-load-add=semisync_replica.so",
            "--plugin-load-add=mysql_clone.so",
            "--rpl-semi-sync-replica-enabled=1",
            "--log-bin=binlog",
            "--relay-log=relay",
            "--gtid-mode=ON",
            "--enforce-gtid-consistency=ON",
            "--sync-binlog=1",
            "--skip-replica-start",
            "--super-read-only=1",
            "--skip-name-resolve",
            "--innodb-lock-wait-timeout=50",
            "--innodb-buffer-pool-size=32M"));
    return command;
  }

  private static synchronized Path preparedTemplate() throws Exception {
    if (preparedTemplate == null) {
      Path template = initializedTemplate();
      preparedTemplate =
          ensurePreparedTemplate(
              workDirectory(installation()),
              PREPARE,
              data -> awaitStarted(new MySqlProcess(1, serverCommand(), template, data)));
    }
    return preparedTemplate;
  }

  /** Returns a data directory that is initialized once. */
  private static Path initializedTemplate() throws Exception {
    Path workDir = workDirectory(installation());
    return DataDirectories.ensureTemplate(
        workDir.resolve("template"),
        data -> {
          Path script =
              Files.writeString(
                  workDir.resolve("init.sql"),
                  """
                  CREATE USER root@'127.0.0.1';
                  GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;
                  """);
          List<String> command = storageOptions();
          command.add("--init-file=" + script);
          new DatabaseInstance(installation(), data).initialize(command);
          // Every server makes its own UUID.
          Files.delete(data.resolve("auto.cnf"));
          // No server reads these dictionary copies, and they are half of the files to copy.
          try (var copies = Files.newDirectoryStream(data.resolve("performance_schema"), "*.sdi")) {
            for (Path copy : copies) {
              Files.delete(copy);
            }
          }
        });
  }
}
