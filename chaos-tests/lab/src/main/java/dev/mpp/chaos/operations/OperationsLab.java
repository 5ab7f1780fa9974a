package dev.mpp.chaos.operations;

import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.NamespaceNetwork;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.lab.ServiceEndpoints;
import dev.mpp.chaos.lab.ServiceEndpointsBuilder;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * The hosts of {@link OperationsScenario} and the benchmarks. Each has its own network namespace,
 * so that grants and certificates see real source addresses, and a directory that stands for both
 * /etc/mpp and /root. Used by one thread, except for {@link #close}.
 */
public final class OperationsLab implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The hosts, with the addresses that the documentation uses. */
  public enum Host {
    /** Runs site1's node, the original primary and the operator's commands. */
    SITE1("10.1.0.1"),
    NEW_SERVER("10.1.0.2"),
    SITE2_SERVER("10.2.0.1"),
    SITE2_NODE("10.2.0.10"),
    NEW_NODE("10.2.0.11"),
    WITNESS("10.3.0.1");

    public final String address;

    Host(String address) {
      this.address = address;
    }

    String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the name that resolves after {@link OperationsLab#nameHosts}. */
    String domainName() {
      return label() + ".example.net";
    }
  }

  private final LabDirectory folder;
  private final InstalledServer installed;
  private final LabConsole console;
  private final NamespaceNetwork network;
  private final Map<Host, DatabaseServer> servers = new EnumMap<>(Host.class);
  private final AtomicBoolean closed = new AtomicBoolean();
  private int startedCommands;

  /** Deletes the directory's contents and creates the network. Requires root. */
  public OperationsLab(LabDirectory folder, InstalledServer installed, LabConsole console) {
    this.folder = folder;
    this.installed = installed;
    this.console = console;
    NamespaceNetwork.removeStale();
    LabDirectory.deleteRecursively(folder.root());
    network = NamespaceNetwork.build(Map.of());
  }

  /** Connects the hosts to the network and creates their directories. */
  public void createHosts() {
    for (Host host : Host.values()) {
      network.addRoutedHost(host.label(), host.address);
      UncheckedIo.get(() -> Files.createDirectories(file(host, "")));
    }
  }

  /**
   * Starts a primary and a replica that use TLS, and installs the new server without starting it.
   */
  void startUnmanagedServers() {
    createHosts();
    console.log("installing three servers with " + installed.program());
    List.of(Host.SITE1, Host.SITE2_SERVER, Host.NEW_SERVER).forEach(this::installServer);
    for (Host host : List.of(Host.SITE1, Host.SITE2_SERVER)) {
      server(host).start();
      server(host)
          .runWithoutBinlog(
              """
          DROP USER repl@'%%';
          CREATE USER repl@'%1$s' IDENTIFIED BY '%3$s', repl@'%2$s' IDENTIFIED BY '%3$s' REQUIRE SSL;
          GRANT REPLICATION SLAVE ON *.* TO repl@'%1$s', repl@'%2$s';
          """
                  .formatted(Host.SITE1.address, Host.SITE2_SERVER.address, folder.secret("repl")));
    }
    DatabaseServer replica = server(Host.SITE2_SERVER);
    replica.configureSource(Host.SITE1.address);
    replica.run(
        replica
            .flavor()
            .translate(
                "SET GLOBAL read_only = 1;\nCHANGE MASTER TO MASTER_SSL = 1;\nSTART SLAVE;\n"));
    // About 30 MB, so that a copy lasts long enough to be interrupted.
    server(Host.SITE1)
        .run(
            "CREATE TABLE demo.archive (id INT AUTO_INCREMENT PRIMARY KEY, body TEXT);\n"
                + "INSERT INTO demo.archive (body) VALUES (REPEAT('x', 1000));\n"
                + "INSERT INTO demo.archive (body) SELECT body FROM demo.archive;\n".repeat(15));
    await(
        "the replica has the initial data",
        () -> replica.queryReturns("SELECT COUNT(*) FROM demo.archive", "32768"));
  }

  private void installServer(Host host) {
    var server =
        new DatabaseServer(
                folder,
                databaseHost(host),
                "",
                LabPorts.DEFAULT.mysql(),
                servers.size() + 1,
                installed)
            .withoutMppSetup();
    servers.put(host, server);
    if (host == Host.SITE1) {
      server.initialize();
    } else {
      server.writeOptionFile();
      server(Host.SITE1).copyTo(server);
    }
    server.appendOptions(server.flavor().pick("ssl\nlog_slave_updates", ""));
    installCertificate(host, server);
    var _ = server.includeOptionDirectory();
  }

  /** Configures the host's server with a certificate that {@link #serverCa} has signed. */
  public void installCertificate(Host host, DatabaseServer server) {
    if (!Files.exists(serverCa())) {
      createCertificate("server-ca", "");
    }
    createCertificate(
        host.label(),
        " -CA server-ca.crt -CAkey server-ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:"
            + host.address);
    server.appendOptions(
        "ssl_ca=" + serverCa(),
        "ssl_cert=" + folder.resolve(host.label() + ".crt"),
        "ssl_key=" + folder.resolve(host.label() + ".key"));
  }

  private void createCertificate(String name, String options) {
    String command =
        "openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=%1$s -keyout %1$s.key -out %1$s.crt"
                .formatted(name)
            + options;
    SystemCommands.execute(List.of(command.split(" ")), Map.of(), folder.root(), "")
        .orFail(command);
  }

  public Path serverCa() {
    return folder.resolve("server-ca.crt");
  }

  DatabaseServer server(Host host) {
    return Objects.requireNonNull(servers.get(host));
  }

  public Path file(Host host, String name) {
    return folder.resolve(host.label()).resolve(name);
  }

  public LabHost databaseHost(Host host) {
    return new LabHost(host.label(), file(host, "database"), host.address, networkOf(host));
  }

  private NetworkContext networkOf(Host host) {
    NetworkContext namespace = network.namespace(host.label());
    Path hostsFile = folder.resolve("hosts");
    return Files.exists(hostsFile) ? new NamedHost(namespace, host.label(), hostsFile) : namespace;
  }

  /** Gives each host a name that the other hosts resolve. Call before defining any server. */
  void nameHosts() {
    StringBuilder entries = new StringBuilder("127.0.0.1 localhost\n192.0.2.1 app.example.net\n");
    for (Host host : Host.values()) {
      entries.append("%s %s %s\n".formatted(host.address, host.domainName(), host.label()));
    }
    LabDirectory.write(folder.resolve("hosts"), entries.toString());
  }

  /** Returns the application's view of the two original servers. */
  ServiceEndpoints endpoints() {
    return ServiceEndpointsBuilder.builder()
        .service(LabTopology.SERVICE)
        .servers(List.of(databaseHost(Host.SITE1), databaseHost(Host.SITE2_SERVER)))
        .mysqlPort(LabPorts.DEFAULT.mysql())
        .dnsPort(LabPorts.DEFAULT.dns())
        .password(folder.secret("app"))
        .flavor(LabFlavor.of(installed))
        .build();
  }

  public NetworkContext clientNetwork() {
    return network.namespace(NamespaceNetwork.CLIENTS);
  }

  /** Silently drops all packets to and from the host. */
  void disconnect(Host host) {
    network.cutBothWays(host.address, NamespaceNetwork.ALL);
  }

  /** Silently drops all packets between the host and the other hosts. Clients still reach it. */
  void partition(Host host) {
    for (Host other : Host.values()) {
      if (other != host) {
        network.cutBothWays(host.address, other.address);
      }
    }
  }

  /** Silently drops all packets between the two hosts. */
  void cut(Host first, Host second) {
    network.cutBothWays(first.address, second.address);
  }

  /** Puts each /24 network of hosts at this distance from the others. Clients have no delay. */
  public void separateSubnets(Duration roundTrip) {
    Map<String, String> addresses = new HashMap<>();
    for (Host host : Host.values()) {
      addresses.put(host.label(), host.address);
    }
    network.delayBetweenSubnets(addresses, roundTrip);
  }

  /** Suspends or resumes the delay of {@link #separateSubnets}. */
  public void setDelayEnabled(boolean enabled) {
    network.setSubnetDelayEnabled(enabled);
  }

  /** Undoes every {@link #disconnect}, {@link #partition} and {@link #cut}. */
  void reconnect() {
    network.heal();
  }

  /** A started {@code mpp} command and the file that receives its output. */
  public record Invocation(String command, ChildProcess process, Path log) {}

  /** Starts a shell command that begins with "mpp", replacing the documentation's example paths. */
  Invocation start(Host host, String command) {
    // Temporary files go to the host's directory, where the scenario looks for leftovers.
    List<String> options = List.of("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=.");
    return start(
        host,
        command,
        isNode(command) ? LabNode.Program.small() : LabNode.Program.installed(options));
  }

  private static boolean isNode(String command) {
    return command.startsWith("mpp node --");
  }

  /** Like {@link #start(Host, String)}, with the given build of MPP. */
  public Invocation start(Host host, String command, LabNode.Program mpp) {
    console.log(host.label() + "$ " + command);
    Path home = file(host, "");
    String arguments =
        command
            .substring("mpp".length())
            .replace(" /root/.mysql-", " \"$SECRETS\"/")
            .replace(" /root/mpp-", " \"$HOME\"/mpp-")
            .replace(" /etc/mpp/", " \"$HOME\"/");
    LabNode.Program program = isNode(command) ? mpp.withHighPriority() : mpp;
    List<String> shell =
        new ArrayList<>(
            List.of("/bin/sh", "-c", "unset MPP_NODE MPP_TLS; exec \"$@\"" + arguments, "mpp"));
    shell.addAll(program.command());
    Map<String, String> environment = new HashMap<>(program.environment());
    environment.put("HOME", home.toString());
    environment.put("MPP_CONFIG", file(host, "mpp.yml").toString());
    environment.put("SECRETS", folder.resolve("secrets").toString());
    String name = "%02d-%s".formatted(++startedCommands, command.split(" ", 3)[1]);
    Path log = file(host, name + ".log");
    return new Invocation(
        command,
        folder
            .processLauncher()
            .start(name, networkOf(host).wrapCommand(shell), environment, home, log),
        log);
  }

  /**
   * Waits for the command and returns its output.
   *
   * @throws LabException if the command times out, or its exit status exceeds {@code maxExitCode}
   */
  public String finish(Invocation invocation, int maxExitCode) {
    boolean exited = invocation.process().awaitExit(TIMEOUT);
    String output = UncheckedIo.read(invocation.log());
    console.log(output.stripTrailing());
    if (!exited || invocation.process().exitCode() > maxExitCode) {
      throw new LabException(
          invocation.command()
              + (exited ? " exited with " + invocation.process().exitCode() : " timed out"));
    }
    return output;
  }

  /**
   * Returns whether the host's node answers and reports this value of {@code mpp_service_status}.
   */
  public boolean hasServiceStatus(Host host, int status) {
    return clientNetwork()
        .runInside(() -> ScrapedMetrics.read(host.address, LabPorts.DEFAULT.http()))
        .filter(metrics -> metrics.sum("mpp_service_status") == status)
        .isPresent();
  }

  /** Returns the documentation page's first command with the prefix, other than a dry run. */
  static String readCommand(Path page, String prefix) {
    return UncheckedIo.read(page)
        .replaceAll("\\\\\n *", "")
        .lines()
        .map(String::strip)
        .filter(line -> line.startsWith(prefix + " ") && !line.contains("--dry-run"))
        .findFirst()
        .orElseThrow(() -> new LabException(page + " does not contain the command " + prefix));
  }

  /** Waits for the condition, and throws {@link LabException} on a timeout. */
  public static void await(String description, BooleanSupplier condition) {
    if (!Waits.await(TIMEOUT, Duration.ofMillis(250), condition)) {
      throw new LabException("timed out waiting until " + description);
    }
  }

  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      folder.processLauncher().killLeftovers();
      network.close();
    }
  }
}
