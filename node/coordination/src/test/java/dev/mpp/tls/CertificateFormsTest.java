package dev.mpp.tls;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads certificates and keys as OpenSSL writes them for a company's own PKI. */
final class CertificateFormsTest {
  private static final String CA = "basicConstraints=critical,CA:true\nkeyUsage=keyCertSign";
  private static final String SITE = "subjectAltName=URI:mpp://shop/site/a\nextendedKeyUsage=";
  private static final String EC_KEY = "ecparam -name prime256v1 -genkey";

  @TempDir private static Path dir;

  @BeforeAll
  static void issueCertificates() throws Exception {
    issue("root", "-signkey root.key", CA, EC_KEY);
    issue("sub", "-CA root.crt -CAkey root.key", CA, EC_KEY);
    String bySub = "-CA sub.crt -CAkey sub.key";
    issue("ec", bySub, SITE + "serverAuth,clientAuth", EC_KEY);
    issue("rsa", bySub, SITE + "serverAuth,clientAuth", "genpkey -algorithm RSA");
    issue("server", bySub, SITE + "serverAuth", "genpkey -algorithm ed25519");
    issue("client", bySub, SITE + "clientAuth", "genpkey -algorithm ed25519");
  }

  private static void issue(String name, String signer, String extensions, String keyCommand)
      throws Exception {
    Files.writeString(dir.resolve("ext"), extensions);
    runOpenSsl("%s -out %s.key".formatted(keyCommand, name));
    runOpenSsl("req -new -key %s.key -subj /CN=%1$s -out csr".formatted(name));
    runOpenSsl(
        "x509 -req -in csr -days 9 -set_serial 1 -extfile ext %s -out %s.crt"
            .formatted(signer, name));
  }

  private static void runOpenSsl(String arguments) throws Exception {
    Process process =
        new ProcessBuilder(List.of(("openssl " + arguments).split(" ")))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("log").toFile())
            .start();
    assertEquals(0, process.waitFor(), read("log"));
  }

  private static String read(String name) throws IOException {
    return Files.readString(dir.resolve(name));
  }

  private static TlsFiles install(String chain, String key) throws IOException {
    return new TlsFiles(
        Files.writeString(dir.resolve("site.crt"), chain),
        Files.writeString(dir.resolve("site.key"), key),
        dir.resolve("root.crt"));
  }

  private static TlsFiles install(String name) throws IOException {
    return install(read(name + ".crt") + read("sub.crt"), read(name + ".key"));
  }

  private static Optional<String> findUsageProblem(String name) throws Exception {
    TlsFiles files = install(name);
    return KeyMaterial.load(files, Instant.now())
        .findUsageProblem(files.certificate(), Instant.now());
  }

  @Test
  void siteNeedsBothExtendedKeyUsages() throws Exception {
    assertEquals(Optional.empty(), findUsageProblem("rsa"));
    assertContains(findUsageProblem("server").orElseThrow(), "TLS client", "clientAuth");
    assertContains(findUsageProblem("client").orElseThrow(), "TLS server");
  }

  @Test
  void runningNodeKeepsCertificateWhenRenewalLacksClientAuth() throws Exception {
    SiteTls tls =
        SiteTls.open(install("rsa"), CertificateIdentity.site("shop", "a"), InstantSource.system());
    KeyMaterial before = tls.material();
    install("server");
    Awaitility.await()
        .atMost(Duration.ofSeconds(15))
        .until(() -> tls.reloadProblem().orElse("").contains("clientAuth"));
    assertEquals(before, tls.material());
  }

  @Test
  void putsOwnCertificateFirst() throws Exception {
    KeyMaterial clean = KeyMaterial.load(install("rsa"), Instant.now());
    TlsFiles files = install(read("sub.crt") + read("rsa.crt"), read("rsa.key"));
    assertEquals(clean, KeyMaterial.load(files, Instant.now()));
  }

  @Test
  void readsTraditionalKeyFormats() throws Exception {
    for (String name : List.of("rsa", "ec")) {
      runOpenSsl("pkey -in %s.key -traditional -out traditional.key".formatted(name));
      assertContains(read("traditional.key"), name.equals("ec") ? "EC PRIVATE" : "RSA PRIVATE");
      TlsFiles files = install(read(name + ".crt") + read("sub.crt"), read("traditional.key"));
      assertEquals("a", KeyMaterial.load(files, Instant.now()).identity().name());
    }
    assertContains(read("ec.key"), "EC PARAMETERS");
    assertEquals(Optional.empty(), findUsageProblem("ec"));
  }

  @Test
  void readsBlocksInAnyLayout() throws Exception {
    KeyMaterial clean = KeyMaterial.load(install("rsa"), Instant.now());
    String all = read("rsa.crt").strip() + read("sub.crt") + "Bag Attributes\n" + read("rsa.key");
    for (String text :
        List.of(all, "\uFEFF" + all.replace("\n", "\r\n"), all.indent(4), all.replace('\n', ' '))) {
      assertEquals(clean, KeyMaterial.load(install(text, text), Instant.now()));
    }
  }

  @Test
  void namesEncryptedKey() throws Exception {
    for (String format : List.of("", " -traditional")) {
      runOpenSsl("pkey -in rsa.key -aes128 -passout pass:secret -out encrypted.key" + format);
      TlsFiles files = install(read("rsa.crt"), read("encrypted.key"));
      assertThrowsWithMessage(
          TlsConfigException.class, () -> KeyMaterial.load(files, Instant.now()), "encrypted key");
    }
  }
}
