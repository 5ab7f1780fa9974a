package dev.mpp.node.publish;

import static dev.mpp.TextAssertions.assertContains;

import dev.mpp.core.diagnosis.NodeWarning;
import java.nio.file.Path;
import java.time.Duration;

/** Creates certificates for 127.0.0.1 with OpenSSL, and checks that a publisher verifies them. */
final class TargetCertificates {
  static final String TLS = "tls: {ca: ca.pem, certificate: host.pem, key: host.pem.key}";

  private TargetCertificates() {}

  static void create(Path directory) throws Exception {
    issue(directory, "ca", "");
    issue(directory, "other-ca", "");
    issue(
        directory,
        "host",
        "-CA ca.pem -CAkey ca.pem.key -addext subjectAltName=IP:127.0.0.1"
            + " -addext basicConstraints=CA:FALSE");
  }

  private static void issue(Path directory, String name, String options) throws Exception {
    TargetProcess.run(
        directory,
        Path.of("openssl"),
        ("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
                + " -subj /O=%1$s -out %1$s.pem -keyout %1$s.pem.key %2$s")
            .formatted(name, options));
  }

  /**
   * Spoils one TLS setting of a working entry at a time. The target must require a client
   * certificate.
   */
  static void assertWrongSettingsFail(Path directory, String keys) throws Exception {
    assertContains(attempt(directory, keys.replace("ca.pem", "other-ca.pem")), "TLS failed");
    assertContains(attempt(directory, keys.replace("127.0.0.1", "localhost")), "TLS failed");
    assertContains(attempt(directory, keys.replace(TLS, "tls: {ca: ca.pem}")), "would fail");
  }

  private static String attempt(Path directory, String keys) throws Exception {
    var node = new PublishingNode(directory, "site1", keys);
    node.run();
    return node.advance(Duration.ofSeconds(6))
        .publisher
        .warning()
        .map(NodeWarning::message)
        .orElse("no warning");
  }
}
