import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;

/**
 * Writes the bundled runtime's trust store. The arguments are the output file and the CA
 * certificates. Unlike keytool, this program imports all certificates in one JVM.
 */
final class TrustStore {
  public static void main(String[] arguments) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    for (int i = 1; i < arguments.length; i++) {
      Path file = Path.of(arguments[i]);
      try (InputStream input = Files.newInputStream(file)) {
        store.setCertificateEntry(
            file.getFileName().toString(), factory.generateCertificate(input));
      }
    }
    try (OutputStream output = Files.newOutputStream(Path.of(arguments[0]))) {
      store.store(output, null); // Java reads its default trust store without a password.
    }
  }
}
