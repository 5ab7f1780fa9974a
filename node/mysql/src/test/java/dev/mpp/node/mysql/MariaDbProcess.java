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

/**
 * A MariaDB process for tests. Uses the installed server unless {@code mpp.mariadb.base} names
 * another installation. TLS is off unless the options include {@code --ssl}.
 */
public final class MariaDbProcess extends ServerProcess {
  private static final PrepareSql PREPARE = PrepareSql.of(true, MANAGER, List.of("%"));
  private static @Nullable Path preparedTemplate;

  private MariaDbProcess(
      int serverId, List<String> command, Path template, Path data, String... options)
      throws IOException {
    super(installation(), serverId, command, template, data, withTlsKey(List.of(options)));
  }

  private MariaDbProcess(InstalledServer other, int serverId, Path template) throws IOException {
    super(other, serverId, serverCommand(), template, DataDirectories.newPath(), List.of());
  }

  /**
   * Starts a prepared, read-only server with the application account and the table {@code app.t}.
   */
  public static MariaDbProcess start(int serverId, String... options) throws Exception {
    return awaitStarted(
        new MariaDbProcess(
            serverId, serverCommand(), preparedTemplate(), DataDirectories.newPath(), options));
  }

  /** Starts a prepared server with its data directory below {@code parent}. */
  static MariaDbProcess startIn(Path parent, int serverId) throws Exception {
    return awaitStarted(
        new MariaDbProcess(serverId, serverCommand(), preparedTemplate(), parent.resolve("data")));
  }

  /** Starts a newly installed server whose root account has no password. */
  public static MariaDbProcess startUnprepared(int serverId, String... options) throws Exception {
    return awaitStarted(
        new MariaDbProcess(
            serverId, serverCommand(), initializedTemplate(), DataDirectories.newPath(), options));
  }

  /** Starts a newly installed server of the installation in the directory. */
  static MariaDbProcess startUnprepared(Path base, int serverId) throws Exception {
    InstalledServer other = InstalledServer.fromDirectory(base);
    return awaitStarted(new MariaDbProcess(other, serverId, initializedTemplate(other)));
  }

  @Override
  public PrepareSql prepareSql() {
    return PREPARE;
  }

  /** Starts a server with a binary log but without the settings that MPP needs. */
  public static MariaDbProcess startWithDistributionDefaults(int serverId) throws Exception {
    List<String> plain = new ArrayList<>(serverCommand());
    plain.removeAll(
        List.of(
            "--read-only=1",
            "--log-slave-updates",
            "--relay-log=relay",
            "--event-scheduler=ON",
            "--rpl-semi-sync-slave-enabled=1",
            "--gtid-strict-mode=ON",
            "--sync-binlog=1"));
    return awaitStarted(
        new MariaDbProcess(serverId, plain, initializedTemplate(), DataDirectories.newPath()));
  }

  @Override
  public void executeLocally(String sql) throws SQLException {
    executeUnlogged(sql);
  }

  @Override
  public String gtidExpression() {
    return "@@global.gtid_binlog_state";
  }

  @Override
  public String readOnlyExpression() {
    return "@@global.read_only";
  }

  @Override
  public String setReadOnlySql() {
    return "SET GLOBAL read_only = 1";
  }

  @Override
  public String toDialect(String statement) {
    return statement;
  }

  @Override
  public void configureSource(ServerProcess source) throws SQLException {
    execute(
        "CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT="
            + source.address().port()
            + ", MASTER_USER='repl', MASTER_PASSWORD='repl', MASTER_USE_GTID=slave_pos,"
            + " MASTER_CONNECT_RETRY=1, MASTER_SSL=0, MASTER_SSL_VERIFY_SERVER_CERT=0");
  }

  public static boolean isInstalled() {
    return installed(Vendor.MARIADB).isPresent();
  }

  private static InstalledServer installation() {
    return installed(Vendor.MARIADB)
        .orElseThrow(
            () ->
                new IllegalStateException("no MariaDB here: " + Vendor.MARIADB.installationHint()));
  }

  private static List<String> storageOptions() {
    return new ArrayList<>(
        List.of(
            "--no-defaults",
            "--innodb-log-file-size=8M",
            "--innodb-log-buffer-size=2M",
            "--innodb-buffer-pool-load-at-startup=OFF",
            "--aria-pagecache-buffer-size=8M",
            "--key-buffer-size=1M",
            "--innodb-undo-tablespaces=0",
            "--innodb-autoextend-increment=4", // In MB. The file is copied for every start.
            "--innodb-data-file-path=ibdata1:4M:autoextend",
            "--innodb-temp-data-file-path=ibtmp1:4M:autoextend"));
  }

  private static List<String> serverCommand() {
    List<String> command = storageOptions();
    command.addAll(
        List.of(
            "--log-bin=binlog",
            "--relay-log=relay",
            "--log-slave-updates",
            "--gtid-strict-mode=ON",
            "--binlog-format=ROW",
            "--binlog-expire-logs-seconds=864000",
            "--sync-binlog=1",
            "--skip-slave-start",
            "--event-scheduler=ON",
            "--read-only=1",
            "--skip-name-resolve",
            "--rpl-semi-sync-slave-enabled=1",
            "--innodb-lock-wait-timeout=50",
            "--innodb-buffer-pool-size=32M",
            "--skip-ssl"));
    return command;
  }

  /**
   * Supplies a shared key if TLS is on. Otherwise MariaDB generates one at every start, which takes
   * 5 to 90 seconds.
   */
  private static synchronized List<String> withTlsKey(List<String> options) throws IOException {
    if (!options.contains("--ssl")) {
      return options;
    }
    Path dir = workDirectory(installation()).resolve("key-" + ProcessHandle.current().pid());
    if (!Files.exists(dir)) {
      SelfSignedCertificate.write(dir.resolve("server.crt"), dir.resolve("server.key"));
    }
    List<String> all = new ArrayList<>(options);
    all.add("--ssl-cert=" + dir.resolve("server.crt"));
    all.add("--ssl-key=" + dir.resolve("server.key"));
    return all;
  }

  private static synchronized Path preparedTemplate() throws Exception {
    if (preparedTemplate == null) {
      Path template = initializedTemplate();
      preparedTemplate =
          ensurePreparedTemplate(
              workDirectory(installation()),
              PREPARE,
              data -> awaitStarted(new MariaDbProcess(1, serverCommand(), template, data)));
    }
    return preparedTemplate;
  }

  /** Returns a data directory that is initialized once from MariaDB's own scripts. */
  private static Path initializedTemplate() throws Exception {
    return initializedTemplate(installation());
  }

  private static Path initializedTemplate(InstalledServer installation) throws Exception {
    Path workDir = workDirectory(installation);
    return DataDirectories.ensureTemplate(
        workDir.resolve("template"),
        data -> new DatabaseInstance(installation, data).initialize(storageOptions()));
  }
}
