package dev.mpp.cli.training;

import dev.mpp.cli.Main;
import dev.mpp.cli.terminal.Terminal;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Type;

/**
 * The training run of {@code lib/create-aot-cache.sh}. Runs a {@link TrainingDeployment} through a
 * start, a failover and the usual requests, so that a node has to load few classes for either.
 */
public final class NodeCacheTraining {
  private static final List<String> HTTP_PATHS = List.of("/health", "/metrics", "/api/v1/status");
  private static final int TIMEOUT_MILLIS = 60_000;

  private NodeCacheTraining() {}

  /**
   * Exits with status 0 if the nodes have served. A missing failover only makes the cache smaller.
   *
   * @param args a directory with {@link TrainingCertificates}
   */
  public static void main(String[] args) {
    TrainingDeployment.runAndExit(
        () -> {
          var deployment = new TrainingDeployment(Path.of(args[0]));
          deployment.start(TrainingDeployment.SITES);
          System.out.println(deployment.failOver() ? "failed over" : "no failover");
          for (String path : HTTP_PATHS) {
            requestPage(deployment.host(), path);
          }
          queryName(deployment.host());
          DatabaseClasses.load();
          for (String command : List.of("status", "journal")) {
            String[] words = {"--node", deployment.operatorAddress(), "--tls", args[0], command};
            var _ = Main.commandLine(Terminal.system(), words).execute(words);
          }
        });
  }

  /** Uses a plain socket, because the classes of an HTTP client would enlarge the cache. */
  private static void requestPage(String host, String path) throws IOException {
    try (var socket = new Socket(host, TrainingDeployment.HTTP_PORT)) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      String request =
          "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n".formatted(path, host);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String reply = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      System.out.println(path + ": " + reply.lines().findFirst().orElse(""));
    }
  }

  private static void queryName(String host) throws IOException {
    var name = Name.fromString(TrainingDeployment.SERVICE, Name.root);
    byte[] query =
        Message.newQuery(org.xbill.DNS.Record.newRecord(name, Type.A, DClass.IN)).toWire();
    try (var socket = new DatagramSocket()) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(new InetSocketAddress(host, TrainingDeployment.DNS_PORT));
      socket.send(new DatagramPacket(query, query.length));
      socket.receive(new DatagramPacket(new byte[512], 512));
    }
  }
}
