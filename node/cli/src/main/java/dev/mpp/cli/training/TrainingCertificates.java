package dev.mpp.cli.training;

import dev.mpp.certs.CertificateAuthority;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * Issues the certificates of a {@link TrainingDeployment}. Must not run in a JVM that records a
 * cache, or every user of that cache would load the CA and verify Bouncy Castle's signed jars.
 */
public final class TrainingCertificates {
  private static final Duration VALIDITY = Duration.ofDays(365);

  private TrainingCertificates() {}

  /**
   * Writes a CA and the certificates of the sites and of an operator.
   *
   * @param args the directory of the deployment
   */
  public static void main(String[] args) throws IOException, TlsConfigException {
    Path directory = Path.of(args[0]);
    String name = TrainingDeployment.NAME;
    Instant now = InstantSource.system().instant();
    var authority = CertificateAuthority.create(directory, name, VALIDITY.plusDays(1), now);
    var operator = CertificateIdentity.operator(name, name);
    var _ = authority.issue(operator, List.of(), VALIDITY, now, directory);
    for (String site : TrainingDeployment.SITES) {
      var identity = CertificateIdentity.site(name, site);
      var _ = authority.issue(identity, List.of(), VALIDITY, now, directory);
    }
  }
}
