package dev.mpp.checkpoints.mysql;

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
 * TLS with a server, and what its certificate proves. That the server has the certificate's key is
 * shown by every handshake, whoever signed it.
 */
final class Tls {
  /** Takes every certificate: it is looked at after the handshake. */
  private static final X509TrustManager ANYBODY =
      new X509TrustManager() {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
          throw new IllegalStateException("this is a client");
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
          return new X509Certificate[0];
        }
      };

  private Tls() {}

  /**
   * Blocks for the handshake.
   *
   * @throws SSLException if the server is another one than it has to be; the message says both
   */
  static SSLSocket over(Socket socket, String host, int port, ServerIdentity identity)
      throws IOException {
    SSLSocket tls =
        (SSLSocket) context(identity).getSocketFactory().createSocket(socket, host, port, true);
    if (identity instanceof ServerIdentity.Signed(_, boolean named) && named) {
      SSLParameters parameters = tls.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      tls.setSSLParameters(parameters);
    }
    tls.startHandshake();
    if (identity instanceof ServerIdentity.Remembered known) {
      String shown = Fingerprint.of(certificate(tls));
      if (!known.prints().contains(shown)) {
        throw new SSLException(
            "its certificate is %s, not the one that is known, %s; %s"
                .formatted(shown, String.join(" or ", known.prints()), known.remedy()));
      }
    }
    return tls;
  }

  static X509Certificate certificate(SSLSocket tls) throws SSLException {
    return (X509Certificate) tls.getSession().getPeerCertificates()[0];
  }

  private static SSLContext context(ServerIdentity identity) throws IOException {
    try {
      TrustManager[] trusted = {ANYBODY};
      if (identity instanceof ServerIdentity.Signed(Optional<Path> authority, _)) {
        TrustManagerFactory factory =
            TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authority.isEmpty() ? null : store(authority.get()));
        trusted = factory.getTrustManagers();
      }
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trusted, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private static KeyStore store(Path authority) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    int n = 0;
    try (InputStream in = Files.newInputStream(authority)) {
      for (Certificate c : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("authority" + n++, c);
      }
    } catch (GeneralSecurityException | IOException e) {
      throw new SSLException(authority + " cannot be read as certificates: " + e);
    }
    if (n == 0) {
      throw new SSLException(authority + " has no certificate");
    }
    return store;
  }
}
