package dev.mpp.mysqlguard;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;

/** SHA-256 of a certificate, as {@code openssl x509 -noout -fingerprint -sha256} prints it. */
public final class Fingerprint {
  private static final int SHA256_BYTES = 32;

  private Fingerprint() {}

  /**
   * Returns the certificate's SHA-256 fingerprint as colon-separated, upper-case hexadecimal bytes.
   */
  public static String of(X509Certificate certificate) {
    return of(certificate, "SHA-256");
  }

  /**
   * Returns the SHA-1 fingerprint, for programs that cannot pin a server certificate by any other
   * digest.
   */
  public static String sha1(X509Certificate certificate) {
    return of(certificate, "SHA-1");
  }

  /** Returns the certificate's digest as colon-separated, upper-case hexadecimal bytes. */
  private static String of(X509Certificate certificate, String algorithm) {
    try {
      byte[] digest = MessageDigest.getInstance(algorithm).digest(certificate.getEncoded());
      return HexFormat.ofDelimiter(":").withUpperCase().formatHex(digest);
    } catch (NoSuchAlgorithmException | CertificateEncodingException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Normalizes a user-supplied SHA-256 fingerprint in any case, with or without colons. Returns
   * empty if it is malformed.
   */
  public static Optional<String> parse(String text) {
    String digits =
        text.substring(text.indexOf('=') + 1).replace(":", "").strip().toUpperCase(Locale.ROOT);
    return digits.matches("[0-9A-F]{" + 2 * SHA256_BYTES + "}")
        ? Optional.of(digits.replaceAll("(..)(?!$)", "$1:"))
        : Optional.empty();
  }
}
