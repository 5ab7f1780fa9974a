package dev.mpp.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** Creates TLS client contexts for third-party servers outside the deployment. */
public final class ClientSslContexts {
  private ClientSslContexts() {}

  /**
   * Returns a context that trusts the given CAs.
   *
   * @param caFile PEM certificates; empty for the JDK's default trust store
   * @throws IOException if the file is unusable
   */
  public static SSLContext trusting(Optional<Path> caFile) throws IOException {
    try {
      if (caFile.isEmpty()) {
        return SSLContext.getDefault();
      }

      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, readTrustManagers(caFile.get()), null);
      return context;
    } catch (GeneralSecurityException | TlsConfigException e) {
      throw new IOException("the CA file cannot be used: " + e.getMessage(), e);
    }
  }

  /**
   * Returns a context that presents a client certificate. Reads the PEM files once.
   *
   * @param caFile as for {@link #trusting}
   * @throws IOException if a file is unusable or the key does not match the certificate
   */
  public static SSLContext presenting(Path certificateFile, Path keyFile, Optional<Path> caFile)
      throws IOException {
    try {
      List<X509Certificate> certificates =
          Pem.parseCertificates(
              certificateFile, KeyMaterial.FileContents.readFile("certificate", certificateFile));
      PrivateKey key =
          Pem.parsePrivateKey(keyFile, KeyMaterial.FileContents.readFile("key", keyFile));
      List<X509Certificate> chain =
          KeyMaterial.orderChain(certificateFile, certificates, keyFile, key);
      char[] noPassword = {};
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setKeyEntry("client", key, noPassword, chain.toArray(X509Certificate[]::new));
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, noPassword);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          keys.getKeyManagers(), caFile.isEmpty() ? null : readTrustManagers(caFile.get()), null);
      return context;
    } catch (GeneralSecurityException | TlsConfigException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static TrustManager[] readTrustManagers(Path caFile)
      throws IOException, GeneralSecurityException, TlsConfigException {
    return new TrustManager[] {
      KeyMaterial.trustManager(Pem.parseCertificates(caFile, Files.readAllBytes(caFile)))
    };
  }
}
