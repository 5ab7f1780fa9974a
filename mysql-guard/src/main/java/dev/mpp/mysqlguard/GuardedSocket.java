package dev.mpp.mysqlguard;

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
 * The socket given to the driver. It passes all input through {@link TimeLimitedInputStream} and
 * {@link ValidatingPacketStream}, and tracks whether the server's identity has been verified.
 */
final class GuardedSocket extends Socket {
  private final Socket rawSocket;
  private final ServerVerification identity;
  private final TimeLimitedInputStream timedInput;
  private volatile ValidatingPacketStream validatedInput;
  private OutputStream out;
  private boolean handshaking;
  private volatile @Nullable X509Certificate certificate;
  private volatile boolean serverVerified;

  /** Wraps a connected socket from which the greeting has not been read. */
  GuardedSocket(Socket rawSocket, ServerVerification identity, ResponseLimits limits)
      throws IOException {
    this.rawSocket = rawSocket;
    this.identity = identity;
    this.timedInput = new TimeLimitedInputStream(rawSocket.getInputStream(), limits);
    this.validatedInput = new ValidatingPacketStream(timedInput, limits.maxResponseBytes());
    this.out = new RequestOutputStream(rawSocket.getOutputStream());
  }

  /** Switches from the login timeout to the packet and response timeouts. */
  void onLoginComplete() {
    timedInput.onLoginComplete();
  }

  /** Returns the decrypted input without validation. */
  UnbufferedResponse unbufferedInput(boolean eofDeprecated) {
    return new UnbufferedResponse(validatedInput.source(), timedInput, eofDeprecated);
  }

  boolean isEncrypted() {
    return certificate != null;
  }

  /** Returns the server's certificate; null before the handshake or without TLS. */
  @Nullable X509Certificate certificate() {
    return certificate;
  }

  /**
   * Returns true over verified TLS, and false without TLS, where the password may only be sent
   * RSA-encrypted.
   *
   * @throws com.mysql.cj.exceptions.CJException if TLS is active but the server is unverified
   */
  boolean canSendCleartextPassword() {
    if (isEncrypted() && !serverVerified) {
      throw PasswordWithheldException.asDriverException(
          true, identity instanceof ServerVerification.Unverified(_, String remedy) ? remedy : "");
    }
    return serverVerified;
  }

  /** Upgrades the connection to TLS, blocking for the handshake. */
  void startTls(String host, int port) throws IOException {
    SSLSocket tls;
    handshaking = true;
    try {
      tls = ServerTlsHandshake.handshake(this, host, port, identity);
    } finally {
      handshaking = false;
    }
    validatedInput = validatedInput.continueOverTls(tls.getInputStream());
    out = new RequestOutputStream(tls.getOutputStream());
    certificate = ServerTlsHandshake.peerCertificate(tls);

    serverVerified =
        switch (identity) {
          case ServerVerification.Plain _, ServerVerification.Unverified _ -> false;
          case ServerVerification.Pinned _, ServerVerification.CaSigned _ -> true;
        };
  }

  /** Tells the input streams on every write that a new response begins. */
  private final class RequestOutputStream extends FilterOutputStream {
    RequestOutputStream(OutputStream delegate) {
      super(delegate);
    }

    @Override
    public void write(int b) throws IOException {
      onRequestSent();
      out.write(b);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      onRequestSent();
      out.write(bytes, offset, length);
    }

    /** Prepares packet validation and timeouts for the next response. */
    private void onRequestSent() {
      validatedInput.onRequestSent();
      timedInput.onRequestSent();
    }
  }

  /**
   * Returns the unvalidated stream while the TLS layer is being set up, and the validated stream
   * otherwise.
   */
  @Override
  public InputStream getInputStream() {
    return handshaking ? timedInput : validatedInput;
  }

  @Override
  public OutputStream getOutputStream() throws IOException {
    return handshaking ? rawSocket.getOutputStream() : out;
  }

  @Override
  public void close() throws IOException {
    validatedInput.close();
    try {
      rawSocket.close();
    } finally {
      // Any inherited method that reads or sets an option opens a second, unconnected socket.
      super.close();
    }
  }

  /** The TLS layer reads this option whenever a connection ends. */
  @Override
  public int getSoLinger() throws SocketException {
    return rawSocket.getSoLinger();
  }

  @Override
  public boolean isClosed() {
    return rawSocket.isClosed();
  }

  @Override
  public boolean isConnected() {
    return rawSocket.isConnected();
  }

  @Override
  public boolean isBound() {
    return rawSocket.isBound();
  }

  @Override
  public void shutdownInput() throws IOException {
    if (!isEncrypted()) { // TLS may need to read in order to write.
      rawSocket.shutdownInput();
    }
  }

  @Override
  public void shutdownOutput() throws IOException {
    rawSocket.shutdownOutput();
  }

  @Override
  public boolean isInputShutdown() {
    return rawSocket.isInputShutdown();
  }

  @Override
  public boolean isOutputShutdown() {
    return rawSocket.isOutputShutdown();
  }

  @Override
  public void setSoTimeout(int millis) throws SocketException {
    rawSocket.setSoTimeout(millis);
  }

  @Override
  public int getSoTimeout() throws SocketException {
    return rawSocket.getSoTimeout();
  }

  @Override
  public InetAddress getInetAddress() {
    return rawSocket.getInetAddress();
  }

  @Override
  public int getPort() {
    return rawSocket.getPort();
  }

  @Override
  public int getLocalPort() {
    return rawSocket.getLocalPort();
  }

  @Override
  public InetAddress getLocalAddress() {
    return rawSocket.getLocalAddress();
  }

  @Override
  public SocketAddress getRemoteSocketAddress() {
    return rawSocket.getRemoteSocketAddress();
  }

  @Override
  public SocketAddress getLocalSocketAddress() {
    return rawSocket.getLocalSocketAddress();
  }
}
