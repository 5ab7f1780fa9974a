package dev.mpp.chaos.demo;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.UncheckedIo;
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
 * The demo supervisor's Unix domain socket. Each connection carries one request line. The response
 * is a line with {@code ok} or {@code error}, followed by text until EOF.
 */
public final class DemoControlSocket implements AutoCloseable {
  private final ServerSocketChannel server;

  /**
   * Starts listening.
   *
   * @param handler returns the response text; a {@link LabException} becomes an error response
   */
  DemoControlSocket(Path socket, UnaryOperator<String> handler) {
    try {
      Files.deleteIfExists(socket);
      server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
      server.bind(UnixDomainSocketAddress.of(socket));
      Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
    } catch (IOException e) {
      throw new LabException("cannot open the control socket " + socket + ": " + e);
    }
    UncheckedIo.runInBackground(() -> acceptLoop(handler));
  }

  private void acceptLoop(UnaryOperator<String> handler) {
    while (server.isOpen()) { // Keep accepting after a failure.
      UncheckedIo.tryRun(() -> serve(server.accept(), handler));
    }
  }

  /**
   * Answers in the background. I/O errors are ignored because they mean that the client has gone.
   */
  private static void serve(SocketChannel client, UnaryOperator<String> handler) {
    UncheckedIo.runInBackground(() -> answer(client, handler));
  }

  /**
   * Reads one request line, replies with a status line and the handler's output or error, and
   * closes the connection.
   */
  private static void answer(SocketChannel client, UnaryOperator<String> handler)
      throws IOException {
    try (client;
        BufferedReader in = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
        PrintWriter out = new PrintWriter(Channels.newWriter(client, StandardCharsets.UTF_8))) {
      String request = Objects.requireNonNullElse(in.readLine(), "");
      try {
        out.println("ok\n" + handler.apply(request));
      } catch (RuntimeException e) {
        out.println("error\n" + (e instanceof LabException ? e.getMessage() : e));
      }
    }
  }

  /** Sends one request to a running demo and returns the response text. */
  public static String request(Path socket, String request) {
    try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      PrintWriter out = new PrintWriter(Channels.newWriter(client, StandardCharsets.UTF_8), true);
      out.println(request);
      BufferedReader in = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
      String result = in.readLine();
      String text = String.join("\n", in.lines().toList());
      if (!"ok".equals(result)) {
        throw new LabException(result == null ? "the demo did not respond" : text);
      }
      return text;
    } catch (IOException e) {
      throw new LabException("no demo is running here (" + socket + ")", "start it: ./mpp demo");
    }
  }

  @Override
  public void close() {
    UncheckedIo.tryRun(server::close);
  }
}
