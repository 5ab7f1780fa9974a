package dev.mpp.mysqlguard;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Performs the TLS handshake with a database server and verifies its certificate. Every handshake
 * proves possession of the certificate's key, regardless of the issuer.
 */
public final class ServerTlsHandshake {
  /** Accepts every certificate. Pinned fingerprints are checked after the handshake. */
  private static final X509TrustManager TRUST_ALL =
      new X509TrustManager() {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
          throw new IllegalStateException("client certificates are not verified here");
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
          return new X509Certificate[0];
        }
      };

  private ServerTlsHandshake() {}

  /**
   * Layers TLS over the socket, blocking for the handshake.
   *
   * @throws SSLException if verification fails; for a pin mismatch the message gives the presented
   *     and expected fingerprints
   */
  static SSLSocket handshake(Socket socket, String host, int port, ServerVerification identity)
      throws IOException {
    SSLSocket tls =
        (SSLSocket) context(identity).getSocketFactory().createSocket(socket, host, port, true);
    if (identity instanceof ServerVerification.CaSigned(_, boolean verifyHostName)
        && verifyHostName) {
      SSLParameters parameters = tls.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      tls.setSSLParameters(parameters);
    }
    tls.startHandshake();
    if (identity instanceof ServerVerification.Pinned pinned) {
      String presented = Fingerprint.of(peerCertificate(tls));
      if (!pinned.fingerprints().contains(presented)) {
        throw new SSLException(
            "the server's certificate %s does not match the pinned certificate %s; %s"
                .formatted(presented, String.join(" or ", pinned.fingerprints()), pinned.remedy()));
      }
    }
    return tls;
  }

  /**
   * Layers TLS over a connected socket without verifying the peer. Never send a secret over the
   * result.
   */
  public static SSLSocket handshakeUnverified(Socket socket) throws IOException {
    return handshake(
        socket,
        socket.getInetAddress().getHostAddress(),
        socket.getPort(),
        new ServerVerification.Unverified(false, ""));
  }

  static X509Certificate peerCertificate(SSLSocket tls) throws SSLException {
    return (X509Certificate) tls.getSession().getPeerCertificates()[0];
  }

  /**
   * Creates a TLS context that validates the certificate chain under a CA policy. Under other
   * policies, the context itself accepts any certificate.
   */
  private static SSLContext context(ServerVerification identity) throws IOException {
    try {
      TrustManager[] trusted = {TRUST_ALL};
      if (identity instanceof ServerVerification.CaSigned(Optional<Path> caFile, _)) {
        TrustManagerFactory factory =
            TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(caFile.isEmpty() ? null : loadTrustStore(caFile.get()));
        trusted = factory.getTrustManagers();
      }
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trusted, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private static KeyStore loadTrustStore(Path caFile) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    int count = 0;
    try (InputStream in = Files.newInputStream(caFile)) {
      for (Certificate c : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("ca" + count++, c);
      }
    } catch (GeneralSecurityException | IOException e) {
      throw new SSLException("cannot read certificates from " + caFile + ": " + e);
    }
    if (count == 0) {
      throw new SSLException(caFile + " has no certificate");
    }
    return store;
  }
}
