package dev.mpp.cli.training;

import dev.mpp.cli.Main;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.net.Socket;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;

/**
 * Two sites and a witness in this JVM, with TLS, DNS and {@link InMemoryServer}s. The nodes listen
 * on random loopback addresses, so that training runs can overlap, and run until the JVM exits.
 */
final class TrainingDeployment {
  static final String SERVICE = "db.example.com";
  static final String READY_PREFIX = "serving at ";
  static final int HTTP_PORT = 27_480;
  static final int DNS_PORT = 27_453;

  private static final int OPERATOR_PORT = 27_402;
  static final String NAME = "training";
  static final List<String> SITES = List.of("a", "b", "c");
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration PROMOTION_TIMEOUT = Duration.ofSeconds(40);

  /** Lets the lease store record that the standby is in sync. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(4);

  private static final String CONFIG =
      """
      deployment: training
      site: a
      dashboard: true
      lease: {profile: wan}
      tls: {certificate: "{site}.crt", key: "{site}.key", ca: ca.crt}
      ports: {exchange: 27400, lease-store: 27401, operator: %2$d, http: %3$d, dns: %4$d}
      sites:
        - {name: a, address: %1$s1, priority: 100}
        - {name: b, address: %1$s2, priority: 50}
        - {name: c, address: %1$s3, witness: true}
      services:
        - name: db.example.com
          failsafe: false
          mysql: {user: mpp, password-file: password}
          sites:
            - {site: a, addresses: servers, pool: "name:a;primary:%1$s1:1"}
            - {site: b, addresses: servers, pool: "name:b;primary:%1$s2:1"}
      checkpoints:
        - {site: a, probes: ["external:simple:%1$s3:%3$d"]}
        - {site: b, probes: ["external:simple:%1$s3:%3$d"]}
      dns:
        zone: db.example.com
        name-servers:
          - {name: ns1.db.example.com, address: %1$s1}
          - {name: ns2.db.example.com, address: %1$s2}
      """;

  private final Path directory;
  private final String network = "127.78." + ThreadLocalRandom.current().nextInt(256) + ".";
  private final List<InMemoryServer> servers;

  /**
   * Defines the deployment without starting it.
   *
   * @param directory holds the {@link TrainingCertificates}, and receives the configuration and the
   *     data
   */
  TrainingDeployment(Path directory) {
    this.directory = directory.toAbsolutePath();
    var first = new ServerAddress(network + 1, 1);
    var second = new ServerAddress(network + 2, 1);
    LongBuffer commits = LongBuffer.allocate(1);
    servers =
        List.of(
            new InMemoryServer(first, second, commits), new InMemoryServer(second, first, commits));
  }

  /**
   * Runs one node for {@link CommandCacheTraining}, and prints its address after {@link
   * #READY_PREFIX}. Exits when standard input is closed.
   *
   * @param args an empty directory
   */
  public static void main(String[] args) {
    runAndExit(
        () -> {
          TrainingCertificates.main(args);
          var deployment = new TrainingDeployment(Path.of(args[0]));
          deployment.start(SITES.subList(0, 1));
          System.out.println(READY_PREFIX + deployment.operatorAddress());
          var _ = System.in.readAllBytes();
        });
  }

  /** The body of a process that runs a deployment. */
  interface Run {
    void run() throws IOException, TlsConfigException, InterruptedException;
  }

  /** Ends the JVM after the run, which the threads of the nodes would otherwise keep alive. */
  static void runAndExit(Run run) {
    Main.ensureMinimumCarrierThreads();
    try {
      run.run();
    } catch (IOException | TlsConfigException | InterruptedException | RuntimeException e) {
      System.err.println("mpp: the training run failed: " + e);
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }

  /** Returns the IP address of the first site's node. */
  String host() {
    return network + 1;
  }

  String operatorAddress() {
    return host() + ":" + OPERATOR_PORT;
  }

  /**
   * Writes the configuration, starts the nodes of these sites, and waits until the first serves.
   */
  void start(List<String> sites) throws IOException, InterruptedException {
    Path password = Files.writeString(directory.resolve("password"), "unused");
    Files.setPosixFilePermissions(password, PosixFilePermissions.fromString("rw-------"));
    Path config = directory.resolve("mpp.yml");
    Files.writeString(config, CONFIG.formatted(network, OPERATOR_PORT, HTTP_PORT, DNS_PORT));
    for (String site : sites) {
      String[] args = {"node", "--config", config.toString(), "--site", site, "--bootstrap"};
      Thread.ofPlatform().start(() -> runNode(args));
    }
    if (!await(START_TIMEOUT, () -> isListening(OPERATOR_PORT) && isListening(HTTP_PORT))) {
      throw new IOException("the node did not start");
    }
  }

  /**
   * Crashes the server that becomes writable, and waits for the failover.
   *
   * @return false after a timeout, which an overloaded host can cause
   */
  boolean failOver() throws InterruptedException {
    BooleanSupplier hasWritableServer = () -> servers.stream().anyMatch(InMemoryServer::isWritable);
    if (!await(PROMOTION_TIMEOUT, hasWritableServer)) {
      return false;
    }
    Thread.sleep(SETTLE_TIME);
    servers.forEach(InMemoryServer::loseSource);
    servers.stream().filter(InMemoryServer::isWritable).forEach(InMemoryServer::crash);
    return await(PROMOTION_TIMEOUT, hasWritableServer);
  }

  private static boolean await(Duration timeout, BooleanSupplier condition)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        return false;
      }
      Thread.sleep(200);
    }
    return true;
  }

  private boolean isListening(int port) {
    try (var _ = new Socket(host(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void runNode(String[] args) {
    int status = Main.run(args, (options, _) -> find(options));
    if (status != 0) {
      Runtime.getRuntime().halt(status);
    }
  }

  private MySqlServer find(ServerOptions options) {
    return servers.get(options.address().equals(servers.getFirst().address()) ? 0 : 1);
  }
}
