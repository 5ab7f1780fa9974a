package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.TcpForwarder;
import dev.mpp.client.MppDataSource;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client library against real nodes and servers, which all tests share. */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(600)
class JavaClientIT {
  private static final int HTTPS_PORT = FreePorts.next(LabSite.WITNESS.address());

  @TempDir private static Path folder;
  private static RoutingDeployment deployment;

  private final CloseableStack resources = new CloseableStack();
  private volatile boolean nodeReachable = true;

  @BeforeAll
  static void startDeployment() {
    String request =
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout web.key -out web.crt -subj /CN=mpp -addext subjectAltName=IP:"
            + LabSite.WITNESS.address();
    SystemCommands.execute(List.of(request.split(" ")), Map.of(), folder, "").orFail("openssl");
    String config =
        "    switchover-drain: 30s\nhttps: {port: %d, certificate: ../web.crt, key: ../web.key}"
            .formatted(HTTPS_PORT);
    deployment = new RoutingDeployment(folder, 10_700, 1, config);
    deployment.start();
  }

  @AfterAll
  static void stopDeployment() {
    deployment.close();
  }

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  @Test
  void drainWaitsForTransactionThatBorrowsSecondConnection() throws Exception {
    MppDataSource pool =
        resources.add(
            deployment
                .client()
                .maxHold(Duration.ofMinutes(1))
                .build(deployment.poolConfig("mysql", RoutingDeployment.CLOSED_ADDRESS)));
    TransactionLoad load = startLoad("beside a nested transaction", pool);
    int drainsBefore = deployment.findJournalReasons("DRAINED").size();
    int holdsBefore = deployment.findJournalReasons("DRAIN_TRAFFIC").size();
    Connection outer = pool.getConnection();
    outer.setAutoCommit(false);
    Statement statement = outer.createStatement();
    statement.executeUpdate("INSERT INTO notes (note) VALUES ('nested')");

    Future<?> switchover = CompletableFuture.runAsync(deployment::switchOver);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> deployment.findJournalReasons("DRAIN_TRAFFIC").size() > holdsBefore);
    AtomicInteger commits = new AtomicInteger();
    Awaitility.await("other threads are held")
        .during(Duration.ofSeconds(1))
        .until(() -> commits.getAndSet(load.commitCount()) == load.commitCount());
    try (Connection inner = pool.getConnection()) {
      inner.createStatement().executeUpdate("INSERT INTO notes (note) VALUES ('nested')");
    }
    outer.commit();
    statement.getConnection().close();
    switchover.get();

    load.awaitCommits();
    assertEquals(List.of(), load.failures());
    assertEquals(drainsBefore + 1, deployment.findJournalReasons("DRAINED").size());
    assertEquals(
        Optional.of("2"),
        deployment
            .activeServer()
            .queryValue("SELECT COUNT(*) FROM demo.notes WHERE note = 'nested'"));
  }

  @Test
  void usesLastAddressAndThenUrlWhileMppIsUnreachable() throws Exception {
    Lab lab = deployment.lab();
    LabSite active = lab.awaitReady();
    String standby = deployment.addressOf(lab.server(lab.peer(active)));
    ServerSocket listener = listen();
    TcpForwarder link = forwardToWitness(listener);
    MppDataSource pool =
        resources.add(
            deployment
                .client()
                .nodes(urlOf(listener))
                .build(deployment.poolConfig("mariadb", standby)));
    TransactionLoad load = startLoad("MPP unreachable", pool);

    link.close();
    pool.unwrap(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();
    load.awaitCommits();
    assertEquals(List.of(), load.failures());

    deployment.switchOver();
    load.awaitCommits();
    assertEquals(Set.of(), load.findLostCommits(deployment.activeServer()));
  }

  @Test
  void abandonsHungLoginWhenRouteChanges() throws Exception {
    nodeReachable = false;
    ServerSocket listener = listen();
    forwardToWitness(listener);
    ServerSocket hungServer = listen();
    hungServer.setSoTimeout(60_000);
    HikariConfig config = deployment.poolConfig("mysql", "127.0.0.1:" + hungServer.getLocalPort());
    config.setInitializationFailTimeout(-1);
    config.addDataSourceProperty("socketTimeout", 0);
    config.addDataSourceProperty("connectTimeout", 0);
    MppDataSource pool = resources.add(deployment.client().nodes(urlOf(listener)).build(config));

    try (Socket _ = hungServer.accept()) {
      nodeReachable = true;
      assertEquals(List.of(), startLoad("after a hung login", pool).failures());
    }
  }

  @Test
  void watchesOverHttpsWithViewerToken() throws Exception {
    LabNode node = deployment.lab().node(LabSite.WITNESS);
    String output =
        node.runCli(
                "token",
                "add",
                "shop",
                "--role",
                "viewer",
                "--config",
                node.configFile().toString())
            .orFail("mpp token add");
    String token =
        Pattern.compile("mpp_\\S+").matcher(output).results().findFirst().orElseThrow().group();
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    try (var pem = Files.newInputStream(folder.resolve("web.crt"))) {
      trusted.setCertificateEntry(
          "mpp", CertificateFactory.getInstance("X.509").generateCertificate(pem));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    MppDataSource pool =
        resources.add(
            deployment
                .client()
                .nodes("https://" + node.address() + ":" + HTTPS_PORT)
                .sslContext(tls)
                .token(() -> token)
                .build(deployment.poolConfig("mysql", RoutingDeployment.CLOSED_ADDRESS)));
    TransactionLoad load = startLoad("HTTPS", pool);

    deployment.switchOver();

    load.awaitCommits();
    assertEquals(List.of(), load.failures());
    assertEquals(List.of(), deployment.findJournalReasons("TIMED OUT"));
  }

  /** The system property {@code mpp.client.java.home} selects another JDK, such as Java 17. */
  @Test
  void exampleProgramWritesThroughSwitchover() throws Exception {
    String javaHome = System.getProperty("mpp.client.java.home", System.getProperty("java.home"));
    List<String> classPath = new ArrayList<>();
    for (Class<?> type :
        List.of(
            MppDataSource.class,
            HikariConfig.class,
            org.slf4j.Logger.class,
            com.mysql.cj.jdbc.Driver.class)) {
      classPath.add(
          Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString());
    }
    List<String> command =
        List.of(
            javaHome + "/bin/java",
            "-cp",
            String.join(":", classPath),
            Path.of("../../client/examples/NoteWriter.java").toAbsolutePath().toString(),
            RoutingDeployment.jdbcUrl("mysql", RoutingDeployment.CLOSED_ADDRESS),
            String.join(",", deployment.nodeUrls()));
    Path log = folder.resolve("example.log");
    ChildProcess example =
        new LabDirectory(folder)
            .processLauncher()
            .start("example", command, Map.of("MYSQL_PWD", deployment.password()), folder, log);
    resources.<AutoCloseable>add(() -> example.stop(Duration.ofSeconds(30)));
    awaitWriteToActiveServer(log);

    deployment.switchOver();

    awaitWriteToActiveServer(log);
    assertFalse(Files.readString(log).contains("write failed"), Files.readString(log));
  }

  /** Runs last, because the server is not restarted. */
  @Test
  @Order(Integer.MAX_VALUE)
  void followsCrashFailover() {
    LabSite active = deployment.lab().awaitReady();
    List<TransactionLoad> loads =
        List.of(
            startLoad("crash, Connector/J", resources.add(deployment.openPool("mysql"))),
            startLoad("crash, MariaDB driver", resources.add(deployment.openPool("mariadb"))));

    deployment.lab().server(active).kill();

    for (TransactionLoad load : loads) {
      load.awaitCommits();
      assertEquals(Set.of(), load.findLostCommits(deployment.activeServer()));
    }
  }

  private static void awaitWriteToActiveServer(Path log) {
    String line =
        "wrote to server "
            + deployment.activeServer().queryValue("SELECT @@server_id").orElseThrow();
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> Files.readString(log), text -> text.contains(line));
  }

  private TransactionLoad startLoad(String name, DataSource pool) {
    TransactionLoad load = resources.add(new TransactionLoad(name, pool::getConnection));
    load.awaitCommits();
    return load;
  }

  private ServerSocket listen() throws IOException {
    return resources.add(new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1")));
  }

  private static String urlOf(ServerSocket listener) {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  private TcpForwarder forwardToWitness(ServerSocket listener) {
    var node =
        new InetSocketAddress(
            LabSite.WITNESS.address(), deployment.lab().topology().ports().http());
    return resources.add(
        new TcpForwarder(
            listener, () -> Optional.of(node).filter(_ -> nodeReachable), Duration.ZERO));
  }
}
