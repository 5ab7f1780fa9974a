package dev.mpp.node.mysql.connection;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.mysqlguard.Fingerprint;
import dev.mpp.mysqlguard.GuardedLogin;
import dev.mpp.mysqlguard.ResponseLimits;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.io.IOException;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * The TLS certificate that a server presents before authentication.
 *
 * @param fingerprint in OpenSSL format
 * @param subject as claimed by the certificate; not verified
 * @param expiryDate the last day of validity
 * @param survivesRestart whether the server keeps the certificate across restarts
 */
public record PresentedCertificate(
    String fingerprint, String subject, LocalDate expiryDate, boolean survivesRestart) {
  /**
   * The subject of the self-signed certificate that MariaDB 11.4 and later generate at each start
   * if none is configured.
   */
  private static final String EPHEMERAL_SUBJECT = "CN=MariaDB Server";

  private static final int HEAP_DIVISOR = 16;

  /**
   * Fetches the certificate with a login that reveals no credentials. Blocks.
   *
   * @return empty if the server does not offer TLS
   * @throws IOException if the server is unreachable; the message names it
   */
  public static Optional<PresentedCertificate> fetch(ServerAddress address, Duration timeout)
      throws IOException {
    return fetchX509(address, timeout).map(PresentedCertificate::of);
  }

  /** Like {@link #fetch}, but returns the X.509 certificate. */
  public static Optional<X509Certificate> fetchX509(ServerAddress address, Duration timeout)
      throws IOException {
    Duration limit = timeout.multipliedBy(2);
    try (Socket socket = new LoginProgress().connect(address, (int) timeout.toMillis())) {
      ResponseLimits bounds = new ResponseLimits(limit, limit, limit, HEAP_DIVISOR);
      return GuardedLogin.fetchCertificate(socket, address.host(), address.port(), bounds);
    } catch (IOException | SQLException | RuntimeException e) {
      throw new IOException(address + ": " + ServerCallException.of(e).getMessage(), e);
    }
  }

  private static PresentedCertificate of(X509Certificate certificate) {
    String subject = certificate.getSubjectX500Principal().getName();
    LocalDate expiryDate =
        LocalDate.ofInstant(certificate.getNotAfter().toInstant(), ZoneOffset.UTC);
    return new PresentedCertificate(
        Fingerprint.of(certificate), subject, expiryDate, !subject.contains(EPHEMERAL_SUBJECT));
  }
}
