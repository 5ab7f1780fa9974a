package dev.mpp.cli;

import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.KeyMaterial;
import dev.mpp.tls.TlsFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code mpp certs}. */
final class CertsCommandsTest {
  @TempDir private Path dir;

  private Path initCertificateAuthority() {
    Path ca = dir.resolve("ca");
    mpp("certs init %s --deployment shop", ca).assertExit(0);
    return ca;
  }

  @Test
  void issuesUsableCertificatesWithIdentity() throws Exception {
    Path ca = initCertificateAuthority();
    mpp("certs issue %s --site site1 --address 10.1.0.10,db1.example.com,2001:db8::1", ca)
        .assertExit(0);
    KeyMaterial site = KeyMaterial.load(TlsFiles.inDirectory(ca, "site1"), Instant.now());
    assertEquals(CertificateIdentity.site("shop", "site1"), site.identity());
    List<String> names =
        site.chain().getFirst().getSubjectAlternativeNames().stream()
            .map(n -> String.valueOf(n.get(1)))
            .toList();
    assertTrue(
        names.containsAll(List.of("10.1.0.10", "db1.example.com", "mpp://shop/site/site1")),
        names.toString());

    mpp("certs issue %s --operator ann --days 20", ca).assertExit(0);
    mpp("certs check %s", ca)
        .assertExit(0)
        .assertOutContains(
            "ca.crt: CA, valid until",
            "operator ann of shop, valid until",
            "WARNING      CERTIFICATE",
            "19 days left");
  }

  @Test
  void restrictsPrivateKeysToOwner() throws Exception {
    Path ca = initCertificateAuthority();
    mpp("certs issue %s --site site1", ca).assertExit(0);
    for (String key : List.of("ca.key", "site1.key")) {
      assertEquals(
          "rw-------",
          PosixFilePermissions.toString(Files.getPosixFilePermissions(ca.resolve(key))));
    }
    Files.setPosixFilePermissions(
        ca.resolve("site1.key"), PosixFilePermissions.fromString("rw-r--r--"));
    mpp("certs check %s", ca.resolve("site1.crt")).assertExit(1).assertOutContains("chmod 0600");
  }

  @Test
  void neverOverwritesExistingFiles() throws Exception {
    Path ca = initCertificateAuthority();
    byte[] before = Files.readAllBytes(ca.resolve("ca.key"));
    mpp("certs init %s --deployment shop", ca).assertExit(1).assertErrContains("already exists");
    assertArrayEquals(before, Files.readAllBytes(ca.resolve("ca.key")));

    mpp("certs issue %s --site site1", ca).assertExit(0);
    mpp("certs issue %s --site site1", ca).assertExit(1);
    Path next = dir.resolve("next");
    mpp("certs issue %s --site site1 --out %s", ca, next).assertExit(0);
    mpp("certs check %s", next).assertExit(0);
  }

  @Test
  void reportsMismatchedKeyOrAuthority() throws Exception {
    Path ca = initCertificateAuthority();
    mpp("certs issue %s --site site1", ca).assertExit(0);
    mpp("certs issue %s --site site2", ca).assertExit(0);
    Files.copy(
        ca.resolve("site2.key"), ca.resolve("site1.key"), StandardCopyOption.REPLACE_EXISTING);
    mpp("certs check %s", ca.resolve("site1.crt"))
        .assertExit(1)
        .assertOutContains("does not match the certificate");

    Path other = dir.resolve("other");
    mpp("certs init %s --deployment shop", other).assertExit(0);
    mpp("certs check %s --ca %s", ca.resolve("site2.crt"), other.resolve("ca.crt"))
        .assertExit(1)
        .assertOutContains("is not signed by the CA");
  }

  @Test
  void rejectsInvalidArgumentsWithRemedy() {
    mpp("certs init %s --deployment a/b", dir)
        .assertExit(1)
        .assertErrContains("invalid deployment name");
    mpp("certs issue %s --site site1", dir).assertExit(1).assertErrContains("mpp certs init");
    Path ca = initCertificateAuthority();
    mpp("certs issue %s --site ca", ca).assertExit(1);
    mpp("certs issue %s --site site1 --days 9999", ca).assertErrContains("the CA expires");
    mpp("certs issue %s", ca).assertExit(2);
  }
}
