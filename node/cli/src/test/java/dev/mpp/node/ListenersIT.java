package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Test;

/**
 * Checks that the tables in docs/concepts/security.md match the ports that a running node listens
 * on and connects to.
 */
class ListenersIT extends LoopbackSitesTestBase {
  private static final Path DOCUMENT = Path.of("../../docs/concepts/security.md");
  private static final String NODE_ADDRESS = "127.0.1.1";
  private static final String STANDBY_INSTANCE_ADDRESS = "127.0.1.2";
  private static final List<String> PEER_ADDRESSES =
      List.of(STANDBY_INSTANCE_ADDRESS, "127.0.2.1", "127.0.3.1");

  /**
   * Returns a "name protocol" string for each protocol of each row in the table under the given
   * heading.
   */
  private static Set<String> readDocumentedTable(String title, int nameColumn, int protocolColumn)
      throws IOException {
    String document = Files.readString(DOCUMENT);
    int begin = document.indexOf("## " + title);
    assertTrue(begin >= 0, title);
    Set<String> rows = new TreeSet<>();
    for (String line : document.substring(begin, document.indexOf("\n## ", begin)).split("\n")) {
      String[] cell = line.split("\\|");
      if (cell.length > protocolColumn && cell[nameColumn].strip().startsWith("`")) {
        for (String protocol : cell[protocolColumn].strip().split(", ")) {
          rows.add(cell[nameColumn].strip().replace("`", "") + " " + protocol);
        }
      }
    }
    return rows;
  }

  /** Every target that the node connected to, however briefly. */
  private final Set<String> outboundConnections = new ConcurrentSkipListSet<>();

  /** Accepts and records connections without sending anything. */
  private void startSilentListener(String name, String address, int port) throws IOException {
    ServerSocket listening = new ServerSocket(port, 50, InetAddress.getByName(address));
    resources.add(listening);
    List<Socket> held = new ArrayList<>();
    Thread.startVirtualThread(
        () -> {
          try {
            while (true) {
              held.add(listening.accept());
              outboundConnections.add(name + " TCP");
            }
          } catch (IOException closed) {
            // the test is over
          }
        });
  }

  @Test
  void documentedPortsMatchOpenSockets() throws Exception {
    Map<Integer, String> ports = new HashMap<>();
    StringBuilder config = new StringBuilder();
    for (String name : List.of("exchange", "lease-store", "operator", "http", "dns", "instance")) {
      int port = FreePorts.next();
      ports.put(port, name);
      config.append(config.isEmpty() ? "" : ", ").append(name).append(": ").append(port);
      for (String other :
          List.of("exchange", "lease-store", "instance").contains(name)
              ? PEER_ADDRESSES
              : List.<String>of()) {
        startSilentListener(name, other, port);
      }
    }
    int mysql = FreePorts.next();
    ports.put(mysql, "mysql");
    startSilentListener("mysql", "127.0.0.1", mysql);
    int checkpoint = FreePorts.next();
    ports.put(checkpoint, "checkpoint");
    startSilentListener("checkpoint", "127.0.0.1", checkpoint);
    TlsFiles tls = new TestCertificates(dir.resolve("ca"), "demo").issueSite("a");
    Path file =
        writeConfig(
            """
            deployment: demo
            instance: x
            tls: {certificate: %s, key: %s, ca: %s}
            ports: {%s}
            sites:
              - {name: a, instances: [{name: x, address: %s}, {name: y, address: %s}]}
              - {name: b, address: 127.0.2.1}
              - {name: c, address: 127.0.3.1, witness: true}
            profiles: {quick: {port: %d, timeout: 300ms, interval: 300ms}}
            services:
              - name: mysql.eraser.test
                mysql: {user: mpp, password-file: secret}
                sites:
                  - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:127.0.0.1:%d"}
                  - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:127.0.0.2:%d"}
            checkpoints:
              - {site: a, probes: ["external:http:127.0.0.1:quick"]}
              - {site: b, probes: ["external:http:127.0.0.1:quick"]}
            dns:
              zone: eraser.test
              name-servers: [{name: ns1.eraser.test, address: 127.0.1.1}]
            """
                .formatted(
                    tls.certificate(),
                    tls.key(),
                    tls.ca(),
                    config,
                    NODE_ADDRESS,
                    STANDBY_INSTANCE_ADDRESS,
                    checkpoint,
                    mysql,
                    mysql));
    long pid = startNodeProcess("a", file).pid();

    Set<String> listeners = new TreeSet<>();
    Set<String> expected = readDocumentedTable("Listening ports", 2, 3);
    Set<String> targets = readDocumentedTable("Outbound connections", 2, 3);
    targets.removeIf(row -> row.endsWith("UDP") || row.endsWith("ICMP"));
    String waitFailure = "";
    try {
      awaitCondition(
          Duration.ofSeconds(60),
          "all of both tables",
          () -> {
            listeners.clear();
            for (OpenSockets.Socket s : OpenSockets.of(pid).all()) {
              if (s.isListening()) {
                String name = ports.getOrDefault(s.local().getPort(), s.local().toString());
                listeners.add(name + " " + s.protocol());
                assertEquals(NODE_ADDRESS, s.local().getAddress().getHostAddress(), name);
              } else if (!ports.containsKey(s.local().getPort())) {
                int port = s.remote().getPort();
                outboundConnections.add(
                    ports.getOrDefault(port, s.remote().toString()) + " " + s.protocol());
              }
            }
            return listeners.containsAll(expected) && outboundConnections.containsAll(targets);
          });
    } catch (AssertionError | ConditionTimeoutException e) {
      waitFailure = String.valueOf(e.getMessage());
    }
    assertEquals(expected, listeners, waitFailure);
    assertEquals(targets, outboundConnections, waitFailure);
  }
}
