package dev.mpp.chaos.routing;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * The ProxySQL that the environment variable {@code PROXYSQL} names, in front of a {@link
 * RoutingDeployment}. It gets its settings only from the generated {@code proxysql.sql}.
 */
final class ProxySqlProcess {
  static final int WRITERS = 3306;
  static final int READERS = 3307;

  private final int adminPort = FreePorts.next();
  private final int clientPort = FreePorts.next();
  private final Path folder;

  ProxySqlProcess(Path labFolder) {
    folder = labFolder.resolve("proxysql");
  }

  /** Returns the {@code publish} block of mpp.yml. */
  String publisherConfig() {
    return """
        publish:
          - {name: proxysql1, kind: proxysql, service: %s, address: "127.0.0.1:%d", user: mpp,
             password-file: ../secrets/mpp, writer-hostgroup: %d, reader-hostgroup: %d}
        """
        .formatted(LabTopology.SERVICE, adminPort, WRITERS, READERS);
  }

  /** Returns the {@code host:port} to which clients connect. */
  String address() {
    return "127.0.0.1:" + clientPort;
  }

  /** Starts and configures ProxySQL as the manual describes. It stops with the deployment. */
  void start(RoutingDeployment deployment) throws IOException {
    Lab lab = deployment.lab();
    DatabaseServer active = deployment.activeServer();
    active.run("CREATE USER proxysql IDENTIFIED BY 'monitor'");
    active.run(
        "GRANT %s ON *.* TO proxysql"
            .formatted(active.flavor().pick("SLAVE MONITOR", "REPLICATION CLIENT")));
    Path file =
        Files.writeString(
            Files.createDirectories(folder).resolve("proxysql.cnf"),
            """
            admin_variables = {admin_credentials = "admin:admin;mpp:%s", mysql_ifaces = "127.0.0.1:%d"}
            mysql_variables = {threads = 2, interfaces = "%s"}
            """
                .formatted(active.secret("mpp"), adminPort, address()));
    List<String> command =
        List.of(
            Objects.requireNonNull(System.getenv("PROXYSQL")),
            "--foreground",
            "--no-version-check",
            "-c",
            file.toString(),
            "-D",
            folder.toString());
    ChildProcess process =
        new LabDirectory(lab.folder())
            .processLauncher()
            .start("proxysql", command, Map.of(), folder, lab.folder().resolve("proxysql.log"));
    lab.<AutoCloseable>closeWithLab(process::kill);
    lab.node(lab.dataSites().getFirst())
        .runCliWithInput(
            "", "config", "integrations", "--config", "mpp.yml", "--out", folder.toString());
    Awaitility.await().ignoreExceptions().until(() -> run("SELECT 1").contains("1"));
    run(
        """
        SET mysql-monitor_username='proxysql'; SET mysql-monitor_password='monitor';
        INSERT INTO mysql_users (username, password, default_hostgroup) VALUES ('app', '%s', %d);
        """
                .formatted(deployment.password(), WRITERS)
            + Files.readString(folder.resolve("proxysql.sql")));
  }

  /** Runs statements on the admin port, and returns the rows. */
  String run(String statements) {
    List<String> client =
        List.of("mariadb", "--no-defaults", "-N", "-h127.0.0.1", "-P" + adminPort, "-uadmin");
    return SystemCommands.execute(client, Map.of("MYSQL_PWD", "admin"), folder, statements)
        .orFail("ProxySQL's admin interface");
  }

  /** Returns the hosts that receive the hostgroup's traffic. */
  Set<String> onlineHosts(int hostgroup) {
    return run("SELECT hostname FROM runtime_mysql_servers WHERE status = 'ONLINE'"
            + " AND hostgroup_id = "
            + hostgroup)
        .lines()
        .collect(Collectors.toSet());
  }
}
