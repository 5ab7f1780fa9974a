package dev.mpp.tls;

import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * The server certificate for browsers, issued by any CA. Handshakes pick up changed files within
 * {@value SiteTls#RECHECK_MILLIS} ms. While the files are unusable, the previous certificate stays
 * in use and {@link #reloadWarning} gives the reason. Thread-safe.
 */
public final class HttpsCertificate {
  private record LoadedCertificate(PrivateKey key, List<X509Certificate> chain)
      implements ReloadingKeyManager.KeyAndChain {
    /** Omits the private key. */
    @Override
    public String toString() {
      return String.valueOf(chain.getFirst().getSubjectX500Principal());
    }
  }

  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

  private final Path certificate;

  private final InstantSource clock;
  private final ReloadingKeyManager<LoadedCertificate> keyManager;

  private HttpsCertificate(Path certificate, Path key, InstantSource clock)
      throws TlsConfigException {
    this.certificate = certificate;

    this.clock = clock;
    this.keyManager =
        new ReloadingKeyManager<>(lastValid -> read(certificate, key, clock.instant()));
  }

  /**
   * Loads the certificate and key.
   *
   * @param certificate a PEM file, including any intermediate certificates
   * @param key an unencrypted PEM file
   * @param clock used for expiry checks
   * @throws TlsConfigException if the files are unusable
   */
  public static HttpsCertificate open(Path certificate, Path key, InstantSource clock)
      throws TlsConfigException {
    return new HttpsCertificate(certificate, key, clock);
  }

  /**
   * Loads the PEM files and checks that the key matches the certificate and that the certificate is
   * valid at {@code now}.
   */
  private static LoadedCertificate read(Path certificate, Path key, Instant now)
      throws TlsConfigException {
    byte[] certificatePem = KeyMaterial.FileContents.readFile("certificate", certificate);
    byte[] keyPem = KeyMaterial.FileContents.readFile("key", key);
    PrivateKey privateKey = Pem.parsePrivateKey(key, keyPem);
    List<X509Certificate> certificates = Pem.parseCertificates(certificate, certificatePem);
    LoadedCertificate loaded =
        new LoadedCertificate(
            privateKey, KeyMaterial.orderChain(certificate, certificates, key, privateKey));
    KeyMaterial.requireValidAt(certificate, loaded.chain().getFirst(), now);
    return loaded;
  }

  /** Returns a message if new files were rejected. */
  public Optional<String> reloadWarning() {
    return keyManager
        .reloadProblem()
        .map(
            ("https: the new certificate files were rejected: %s; the previous"
                    + " certificate stays in use")
                ::formatted);
  }

  /** Returns a message if the certificate in use expires within 14 days. */
  public Optional<String> expiryWarning() {
    Instant expiry = keyManager.current().chain().getFirst().getNotAfter().toInstant();
    return clock.instant().plus(EXPIRY_WARNING_PERIOD).isBefore(expiry)
        ? Optional.empty()
        : Optional.of(
            "https: %s expires on %s: replace it and its key; no restart is needed"
                .formatted(certificate, expiry));
  }

  public X509ExtendedKeyManager keyManager() {
    return keyManager;
  }
}
