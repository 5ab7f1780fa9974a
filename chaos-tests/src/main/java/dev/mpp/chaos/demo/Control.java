package dev.mpp.chaos.demo;

import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Trouble;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * The supervisor's ear: one request line per connection on a Unix domain socket, the answer's first
 * line {@code ok} or {@code error}, then text until the end.
 */
public final class Control implements AutoCloseable {
  private final ServerSocketChannel server;

  /**
   * @param handler gives the text to show for a request; a {@link Trouble} becomes an error
   */
  Control(Path socket, UnaryOperator<String> handler) {
    try {
      Files.deleteIfExists(socket);
      server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
      server.bind(UnixDomainSocketAddress.of(socket));
      Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
    } catch (IOException e) {
      throw new Trouble("cannot open the control socket " + socket + ": " + e);
    }
    Io.aside(() -> accept(handler));
  }

  private void accept(UnaryOperator<String> handler) {
    while (server.isOpen()) { // after one that failed the next may work
      Io.quietly(() -> serve(server.accept(), handler));
    }
  }

  /** When the other terminal goes away, nobody is left to tell. */
  private static void serve(SocketChannel client, UnaryOperator<String> handler) {
    Io.aside(() -> answer(client, handler));
  }

  private static void answer(SocketChannel client, UnaryOperator<String> handler)
      throws IOException {
    try (client;
        BufferedReader in = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
        PrintWriter out = new PrintWriter(Channels.newWriter(client, StandardCharsets.UTF_8))) {
      String request = Objects.requireNonNullElse(in.readLine(), "");
      try {
        out.println("ok\n" + handler.apply(request));
      } catch (RuntimeException e) {
        out.println("error\n" + (e instanceof Trouble ? e.getMessage() : e));
      }
    }
  }

  /** Sends one request from another process; the text of the answer. */
  public static String request(Path socket, String request) {
    try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      PrintWriter out = new PrintWriter(Channels.newWriter(client, StandardCharsets.UTF_8), true);
      out.println(request);
      BufferedReader in = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
      String result = in.readLine();
      String text = String.join("\n", in.lines().toList());
      if (!"ok".equals(result)) {
        throw new Trouble(result == null ? "the demo gave no answer" : text);
      }
      return text;
    } catch (IOException e) {
      throw new Trouble("no demo is running here (" + socket + ")", "start it: ./mpp demo");
    }
  }

  @Override
  public void close() {
    Io.quietly(server::close);
  }
}
