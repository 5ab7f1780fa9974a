package dev.mpp.checkpoints.mysql;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * The driver's socket: every byte from the server goes through {@link Pace} and {@link Answers},
 * and it knows whether the server has shown who it is.
 */
final class GuardedSocket extends Socket {
  /** Of a packet: its length and number. */
  private static final int HEADER = 4;

  private final Socket wire;
  private final ServerIdentity identity;
  private final Pace pace;
  private volatile Answers answers;
  private OutputStream out;
  private boolean layering;
  private volatile @Nullable X509Certificate certificate;
  private volatile boolean proven;

  /**
   * @param wire connected; the server's greeting has not been read
   */
  GuardedSocket(Socket wire, ServerIdentity identity, Bounds bounds) throws IOException {
    this.wire = wire;
    this.identity = identity;
    this.pace = new Pace(wire.getInputStream(), bounds);
    this.answers = new Answers(pace, bounds.memory());
    this.out = new Questions(wire.getOutputStream());
  }

  /** From the login's end on. */
  void loggedIn() {
    pace.loggedIn();
  }

  /** Whether nobody on the way can read it. */
  boolean encrypted() {
    return certificate != null;
  }

  /** What the server has shown; null before the handshake, or without TLS. */
  @Nullable X509Certificate certificate() {
    return certificate;
  }

  /**
   * Whether the password itself may be sent; without TLS it may not, but encrypted it may.
   *
   * @throws com.mysql.cj.exceptions.CJException if there is TLS, with somebody who has not shown
   *     that he is the one who was meant
   */
  boolean mayBeTold() {
    if (encrypted() && !proven) {
      throw Refusal.of(
          true, identity instanceof ServerIdentity.Anybody(_, String remedy) ? remedy : "");
    }
    return proven;
  }

  /** Blocks for the handshake. */
  void encrypt(String host, int port) throws IOException {
    SSLSocket tls;
    layering = true;
    try {
      tls = Tls.over(this, host, port, identity);
    } finally {
      layering = false;
    }
    answers = answers.over(tls.getInputStream());
    out = new Questions(tls.getOutputStream());
    certificate = Tls.certificate(tls);

    proven =
        switch (identity) {
          case ServerIdentity.Plain _, ServerIdentity.Anybody _ -> false;
          case ServerIdentity.Remembered _, ServerIdentity.Signed _ -> true;
        };
  }

  /** What is sent, which begins another answer. */
  private final class Questions extends FilterOutputStream {
    Questions(OutputStream to) {
      super(to);
    }

    @Override
    public void write(int b) throws IOException {
      asked(0);
      out.write(b);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      asked(length > HEADER ? bytes[offset + HEADER] : 0);
      out.write(bytes, offset, length);
    }

    private void asked(int command) {
      answers.asked(command);
      pace.asked();
    }
  }

  /** The layer of TLS reads what arrives, everybody else what was looked at. */
  @Override
  public InputStream getInputStream() {
    return layering ? pace : answers;
  }

  @Override
  public OutputStream getOutputStream() throws IOException {
    return layering ? wire.getOutputStream() : out;
  }

  @Override
  public void close() throws IOException {
    answers.close();
    wire.close();
  }

  @Override
  public boolean isClosed() {
    return wire.isClosed();
  }

  @Override
  public boolean isConnected() {
    return wire.isConnected();
  }

  @Override
  public boolean isBound() {
    return wire.isBound();
  }

  @Override
  public void shutdownInput() throws IOException {
    if (!encrypted()) { // TLS may have to read in order to write
      wire.shutdownInput();
    }
  }

  @Override
  public void shutdownOutput() throws IOException {
    wire.shutdownOutput();
  }

  @Override
  public boolean isInputShutdown() {
    return wire.isInputShutdown();
  }

  @Override
  public boolean isOutputShutdown() {
    return wire.isOutputShutdown();
  }

  @Override
  public void setSoTimeout(int millis) throws SocketException {
    wire.setSoTimeout(millis);
  }

  @Override
  public int getSoTimeout() throws SocketException {
    return wire.getSoTimeout();
  }

  @Override
  public InetAddress getInetAddress() {
    return wire.getInetAddress();
  }

  @Override
  public int getPort() {
    return wire.getPort();
  }

  @Override
  public int getLocalPort() {
    return wire.getLocalPort();
  }

  @Override
  public InetAddress getLocalAddress() {
    return wire.getLocalAddress();
  }

  @Override
  public SocketAddress getRemoteSocketAddress() {
    return wire.getRemoteSocketAddress();
  }

  @Override
  public SocketAddress getLocalSocketAddress() {
    return wire.getLocalSocketAddress();
  }
}
