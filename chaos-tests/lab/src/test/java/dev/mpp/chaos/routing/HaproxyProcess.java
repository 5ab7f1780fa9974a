package dev.mpp.chaos.routing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.node.FreePorts;
import dev.mpp.testsupport.RoutingPrograms;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/** HAProxy 3 in front of a {@link RoutingDeployment}, controlled by MPP's publisher. */
final class HaproxyProcess {
  private final int adminPort = FreePorts.next();
  private final int clientPort = FreePorts.next();

  /** Returns the {@code publish} block of mpp.yml. Further targets can be appended. */
  String publisherConfig() {
    return "publish:\n  - {name: lb1, kind: haproxy, service: %s, address: \"127.0.0.1:%d\"}\n"
        .formatted(LabTopology.SERVICE, adminPort);
  }

  /** Returns the {@code host:port} to which clients connect. */
  String address() {
    return "127.0.0.1:" + clientPort;
  }

  /** Starts HAProxy, which stops with the deployment, and waits until MPP has selected a server. */
  void start(RoutingDeployment deployment) throws IOException {
    Lab lab = deployment.lab();
    StringBuilder config =
        new StringBuilder(
            """
        global
            nbthread 1
            maxconn 500
            stats socket 127.0.0.1:%d level admin
        listen %s
            bind %s
            mode tcp
            maxconn 200
            backlog 1024
            timeout connect 5s
            timeout client 1m
            timeout server 1m
        """
                .formatted(adminPort, LabTopology.SERVICE, address()));
    lab.servers()
        .forEach(
            server ->
                config.append("    server %s %1$s\n".formatted(deployment.addressOf(server))));
    Path file = Files.writeString(lab.folder().resolve("haproxy.cfg"), config);
    List<String> command =
        List.of(RoutingPrograms.haproxy3().toString(), "-db", "-f", file.toString());
    ChildProcess process =
        new LabDirectory(lab.folder())
            .processLauncher()
            .start("haproxy", command, Map.of(), lab.folder(), lab.folder().resolve("haproxy.log"));
    lab.<AutoCloseable>closeWithLab(process::kill);
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptions()
        .until(() -> statistic("BACKEND", "act"), "1"::equals);
  }

  /** Returns whether new clients wait in the listen queue. */
  boolean isHolding() throws IOException {
    return statistic("FRONTEND", "slim").equals("0");
  }

  private String statistic(String row, String column) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", adminPort)) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write("show stat\n".getBytes(US_ASCII));
      List<String> lines =
          new String(socket.getInputStream().readAllBytes(), US_ASCII).lines().toList();
      int index = List.of(lines.getFirst().split(",")).indexOf(column);
      return lines.stream()
          .filter(line -> line.startsWith(LabTopology.SERVICE + "," + row + ","))
          .findFirst()
          .orElseThrow()
          .split(",")[index];
    }
  }
}
