package dev.mpp.tls;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A validated set of TLS credentials: the key matches the certificate, and the certificate is
 * signed by the CA, was valid when loaded and contains an identity.
 */
public record KeyMaterial(
    PrivateKey key,
    List<X509Certificate> chain,
    List<X509Certificate> caCertificates,
    CertificateIdentity identity)
    implements ReloadingKeyManager.KeyAndChain {

  public KeyMaterial {
    chain = List.copyOf(chain);
    caCertificates = List.copyOf(caCertificates);
  }

  /** Omits the private key. */
  @Override
  public String toString() {
    return identity + " until " + expiresAt();
  }

  /** The raw contents of the three files, for change detection. */
  record FileContents(byte[] certificate, byte[] key, byte[] caCertificates) {
    static FileContents read(TlsFiles files) throws TlsConfigException {
      return new FileContents(
          readFile("certificate", files.certificate()),
          readFile("key", files.key()),
          readFile("CA", files.ca()));
    }

    static byte[] readFile(String description, Path file) throws TlsConfigException {
      try {
        return Files.readAllBytes(file);
      } catch (IOException e) {
        Object reason = Files.exists(file) ? e : "no such file";
        throw new TlsConfigException(
            "the %s %s cannot be read (%s)".formatted(description, file, reason), e);
      }
    }

    boolean contentEquals(FileContents other) {
      return Arrays.equals(certificate, other.certificate)
          && Arrays.equals(key, other.key)
          && Arrays.equals(caCertificates, other.caCertificates);
    }
  }

  /** Reads and validates the files. */
  public static KeyMaterial load(TlsFiles files, Instant now) throws TlsConfigException {
    return parseAndValidate(files, FileContents.read(files), now);
  }

  static KeyMaterial parseAndValidate(TlsFiles files, FileContents bytes, Instant now)
      throws TlsConfigException {
    List<X509Certificate> certificates =
        Pem.parseCertificates(files.certificate(), bytes.certificate());
    PrivateKey key = Pem.parsePrivateKey(files.key(), bytes.key());
    List<X509Certificate> caCertificates =
        Pem.parseCertificates(files.ca(), bytes.caCertificates());
    List<X509Certificate> chain = orderChain(files.certificate(), certificates, files.key(), key);
    X509Certificate leaf = chain.getFirst();
    requireValidAt(files.certificate(), leaf, now);
    Optional<CertificateIdentity> identity = CertificateIdentity.of(leaf);
    if (identity.isEmpty()) {
      throw new TlsConfigException(
          ("%s has no MPP identity: it needs exactly one subject alternative name of"
                  + " the form mpp://DEPLOYMENT/site/NAME (mpp certs issue)")
              .formatted(files.certificate()));
    }
    KeyMaterial material = new KeyMaterial(key, chain, caCertificates, identity.get());
    material.requireSignedByCa(files, now);
    return material;
  }

  /**
   * Returns the certificates in the order of TLS: the key's certificate, and then each issuer.
   *
   * @throws TlsConfigException if no certificate belongs to the key
   */
  static List<X509Certificate> orderChain(
      Path certificateFile, List<X509Certificate> certificates, Path keyFile, PrivateKey key)
      throws TlsConfigException {
    List<X509Certificate> rest = new ArrayList<>(certificates);
    List<X509Certificate> chain = new ArrayList<>();
    Optional<X509Certificate> next =
        rest.stream().filter(c -> keysMatch(key, c.getPublicKey())).findFirst();
    if (next.isEmpty()) {
      throw new TlsConfigException(
          "the key %s does not match the certificate %s: replace both"
              .formatted(keyFile, certificateFile));
    }
    while (next.isPresent()) {
      chain.add(next.get());
      rest.remove(next.get());
      var issuer = next.get().getIssuerX500Principal();
      next = rest.stream().filter(c -> c.getSubjectX500Principal().equals(issuer)).findFirst();
    }
    chain.addAll(rest);
    return chain;
  }

  /**
   * Tests the certificate as a peer's trust manager would. A site is both a TLS client and a TLS
   * server; an operator is only a client.
   *
   * @param file used only in the message
   * @return why a handshake would fail, with the remedy
   */
  public Optional<String> findUsageProblem(Path file, Instant now) {
    X509ExtendedTrustManager peer = trustManager(caCertificates, Optional.of(now));
    X509Certificate[] presented = chain.toArray(X509Certificate[]::new);
    boolean isSite = identity.role() == CertificateIdentity.Role.SITE;
    try {
      // TLS 1.3 has no key exchange types, so a handshake passes this one.
      peer.checkClientTrusted(presented, "UNKNOWN");
      if (isSite) {
        peer.checkServerTrusted(presented, "UNKNOWN");
      }
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(
          ("nodes would refuse %s (%s): issue a certificate with the key usage digitalSignature"
                  + " and the extended key %s")
              .formatted(
                  file,
                  e.getMessage(),
                  isSite ? "usages serverAuth and clientAuth" : "usage clientAuth"));
    }
  }

  static void requireValidAt(Path file, X509Certificate leaf, Instant now)
      throws TlsConfigException {
    Instant notBefore = leaf.getNotBefore().toInstant();
    if (now.isAfter(notAfter(leaf))) {
      throw new TlsConfigException(
          file + " expired on " + notAfter(leaf) + ": issue a new one (mpp certs issue)");
    }
    if (now.isBefore(notBefore)) {
      throw new TlsConfigException(
          file + " is not valid before " + notBefore + ": check this machine's clock");
    }
  }

  private static Instant notAfter(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  private void requireSignedByCa(TlsFiles files, Instant now) throws TlsConfigException {
    var anchors = caCertificates.stream().map(a -> new TrustAnchor(a, null)).collect(toSet());
    List<X509Certificate> path = chain.stream().filter(c -> !caCertificates.contains(c)).toList();
    try {
      PKIXParameters parameters = new PKIXParameters(anchors);
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(now));
      var certificates = CertificateFactory.getInstance("X.509").generateCertPath(path);
      var unused = CertPathValidator.getInstance("PKIX").validate(certificates, parameters);
    } catch (GeneralSecurityException e) {
      Optional<Instant> caExpiry =
          caCertificates.stream().map(KeyMaterial::notAfter).filter(now::isAfter).findFirst();
      throw new TlsConfigException(
          caExpiry.isEmpty()
              ? "%s is not signed by the CA in %s: configure the CA that signed it"
                  .formatted(files.certificate(), files.ca())
              : "the CA in %s expired on %s: create a new CA (mpp certs init)"
                  .formatted(files.ca(), caExpiry.get()),
          e);
    }
  }

  /**
   * Returns a trust manager that checks signatures, validity and key usage (RFC 5280 section 6),
   * but not names.
   */
  static X509ExtendedTrustManager trustManager(List<X509Certificate> caCertificates) {
    return trustManager(caCertificates, Optional.empty());
  }

  /** Validates at a fixed time, or else at the time of each check. */
  private static X509ExtendedTrustManager trustManager(
      List<X509Certificate> caCertificates, Optional<Instant> time) {
    try {
      var anchors = caCertificates.stream().map(a -> new TrustAnchor(a, null)).collect(toSet());
      PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, null);
      parameters.setRevocationEnabled(false);
      time.map(Date::from).ifPresent(parameters::setDate);
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(new CertPathTrustManagerParameters(parameters));
      for (TrustManager t : factory.getTrustManagers()) {
        if (t instanceof X509ExtendedTrustManager x) {
          return x;
        }
      }
      throw new IllegalStateException("this Java validates no certificates");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java cannot keep certificates in memory", e);
    }
  }

  /** Returns the earliest expiry among the chain and its issuing CA. */
  public Instant expiresAt() {
    // Only the issuing CA counts. Other CAs in the file may be rotating in or out.
    var issuer = chain.getLast().getIssuerX500Principal();
    var signer = caCertificates.stream().filter(a -> a.getSubjectX500Principal().equals(issuer));
    return Collections.min(
        Stream.concat(chain.stream(), signer).map(KeyMaterial::notAfter).toList());
  }

  private static boolean keysMatch(PrivateKey key, PublicKey publicKey) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> key.getAlgorithm();
        };
    byte[] challenge = {1, 2, 3};
    try {
      Signature sign = Signature.getInstance(algorithm);
      sign.initSign(key);
      sign.update(challenge);
      byte[] signed = sign.sign();
      Signature verify = Signature.getInstance(algorithm);
      verify.initVerify(publicKey);
      verify.update(challenge);
      return verify.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
