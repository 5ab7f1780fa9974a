package dev.mpp.node.galera;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.Main;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * MPP nodes for a {@link GaleraCluster}, set up with {@code mpp init}, and a client that uses them.
 */
final class GaleraDeployment implements AutoCloseable {
  private static final String SERVICE = "db.example.com";

  private final Path directory;
  private final GaleraCluster cluster;
  private final int dnsPort = FreePorts.next();
  private final HttpClient http = HttpClient.newHttpClient();

  /** The running nodes by site number. Site N's node shares the address of member N. */
  private final TreeMap<Integer, Process> nodes = new TreeMap<>();

  private final List<String> acknowledged = new ArrayList<>();
  private long nextRow;

  GaleraDeployment(Path directory, GaleraCluster cluster) {
    this.directory = directory;
    this.cluster = cluster;
  }

  /** Runs {@code mpp init}, starting the discovery at the first member. */
  CliResult init(String options) throws IOException {
    return runAsAdmin(
        "init --from %s --service %s --dns-port %d --no-checkpoints --no-tls --out %s %s"
            .formatted(
                cluster.address(cluster.host(1)),
                SERVICE,
                dnsPort,
                directory.resolve("bundles"),
                options)
            .strip());
  }

  CliResult runAsAdmin(String command) throws IOException {
    return CliRunner.mpp(
            command + " --admin admin --admin-password-file",
            TestProcesses.writeSecret(directory.resolve("admin"), "secret"))
        .unwrapped();
  }

  CliResult run(int site, String command) {
    return CliRunner.forNodes(cluster.host(site) + ":7402")
        .run("--timeout 30 " + command)
        .unwrapped();
  }

  Path config(int site) {
    return directory.resolve("bundles/hosts/site" + site + "/mpp.yml");
  }

  void editConfig(int site, String from, String to) throws IOException {
    String text = Files.readString(config(site));
    assertContains(text, from);
    Files.writeString(config(site), text.replace(from, to));
  }

  void startNode(int site, String... options) throws IOException {
    ProcessBuilder builder =
        TestProcesses.javaProcess(
            "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED",
            Main.class,
            "node",
            "--config",
            config(site).toString());
    builder.command().addAll(List.of(options));
    nodes.put(
        site,
        builder
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(
                    directory.resolve("site" + site + ".log").toFile()))
            .start());
  }

  /** Restarts a node as {@code systemctl restart} does. */
  void restartNode(int site) throws Exception {
    nodes.get(site).destroy();
    assertTrue(nodes.get(site).waitFor(GaleraCluster.TIMEOUT));
    startNode(site);
  }

  void killNode(int site) {
    nodes.remove(site).destroyForcibly().onExit().join();
  }

  /** Waits until {@code mpp status} at every running node contains the texts. */
  void awaitStatus(String... texts) {
    await()
        .untilAsserted(
            () -> nodes.keySet().forEach(site -> run(site, "status").assertOutContains(texts)));
  }

  /**
   * Waits until DNS, the checks and the routing of all nodes name the same writers, and a client
   * commits on each.
   */
  Set<String> awaitWriters(int count, String... excludedHosts) {
    Set<String> writers = new TreeSet<>();
    await()
        .untilAsserted(
            () -> {
              writers.clear();
              writers.addAll(resolve(nodes.firstKey(), SERVICE));
              assertEquals(count, writers.size(), writers::toString);
              assertTrue(
                  Collections.disjoint(writers, List.of(excludedHosts)),
                  () -> "still routed to " + writers);
              for (int site : nodes.keySet()) {
                assertEquals(writers, resolve(site, SERVICE));
                assertEquals(writers, readPublishedHosts(site));
                for (String host : cluster.hosts()) {
                  assertEquals(
                      writers.contains(host),
                      isUp(site, "rw", host),
                      "site" + site + " about " + host);
                }
              }
              for (String writer : writers) {
                String row = Long.toString(++nextRow);
                cluster.execute(writer, "INSERT INTO app.writes VALUES (" + row + ")");
                acknowledged.add(row);
              }
            });
    return writers;
  }

  String awaitWriterOtherThan(String... excludedHosts) {
    return awaitWriters(1, excludedHosts).iterator().next();
  }

  /** Waits until the read-only name resolves, and neither it nor the checks offer this member. */
  void awaitNoReadsFrom(String host) {
    await()
        .untilAsserted(
            () -> {
              for (int site : nodes.keySet()) {
                Set<String> readers = resolve(site, "ro." + SERVICE);
                assertFalse(
                    readers.isEmpty() || readers.contains(host) || isUp(site, "ro", host),
                    readers::toString);
              }
            });
  }

  void assertNoCommitLost(String host) {
    await()
        .untilAsserted(
            () ->
                assertTrue(
                    cluster.query(host, "SELECT id FROM app.writes").containsAll(acknowledged)));
  }

  private ConditionFactory await() {
    return Awaitility.await("the logs are in " + directory)
        .atMost(GaleraCluster.TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptions()
        .failFast(
            "a node has exited; the logs are in " + directory,
            () -> !nodes.values().stream().allMatch(Process::isAlive));
  }

  private Set<String> resolve(int site, String name) throws IOException {
    var resolver = new SimpleResolver(new InetSocketAddress(cluster.host(site), dnsPort));
    resolver.setTCP(true);
    return resolver
        .send(Message.newQuery(Record.newRecord(Name.fromString(name + "."), Type.A, DClass.IN)))
        .getSection(Section.ANSWER)
        .stream()
        .map(Record::rdataToString)
        .collect(Collectors.toSet());
  }

  private boolean isUp(int site, String check, String host) throws Exception {
    return get(site, "/check/" + check + "/" + cluster.address(host)).statusCode() == 200;
  }

  /** Returns the hosts that publishers and the client library are given. */
  private Set<String> readPublishedHosts(int site) throws Exception {
    Properties routing = new Properties();
    routing.load(new StringReader(get(site, "/routing/" + SERVICE).body()));
    return Stream.of(routing.getProperty("endpoints").split(","))
        .filter(_ -> routing.getProperty("writable").equals("true"))
        .map(endpoint -> ServerAddress.parse(endpoint).host())
        .collect(Collectors.toSet());
  }

  private HttpResponse<String> get(int site, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://" + cluster.host(site) + ":7480" + path)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Override
  public void close() {
    List.copyOf(nodes.keySet()).forEach(this::killNode);
    http.shutdownNow();
  }
}
