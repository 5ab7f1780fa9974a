package dev.mpp.cli.init;

import dev.mpp.certs.CertificateAuthority;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.KeyMaterial;
import dev.mpp.tls.TlsConfigException;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Supplies the certificates of {@link HostBundles}, issuing only those that do not exist. Not
 * thread-safe.
 *
 * <p>A key is published before its certificate. A key without a certificate is therefore left over
 * from an interrupted run, and is replaced.
 */
final class BundleCertificates {
  private static final Duration CA_VALIDITY = Duration.ofDays(3650);
  private static final Duration VALIDITY = Duration.ofDays(365);

  private final StagedDirectory directory;
  private final Instant now = InstantSource.system().instant();
  private final Path authority;

  /**
   * Finds the CA, or creates one if the directory holds no certificate yet.
   *
   * @param existingAuthority a directory from {@code mpp certs init}
   */
  BundleCertificates(StagedDirectory directory, String deployment, Optional<Path> existingAuthority)
      throws IOException, TlsConfigException {
    this.directory = directory;
    if (existingAuthority.isPresent() || hasCertificates(directory)) {
      authority = existingAuthority.orElse(directory.published("ca"));
    } else {
      authority = directory.staged("ca");
      var unused = CertificateAuthority.create(authority, deployment, CA_VALIDITY, now);
      directory.addSecret("ca/ca.key", Files.readString(authority.resolve("ca.key")));
      directory.add("ca/ca.crt", Files.readString(authority.resolve("ca.crt")));
    }
  }

  /** Also looks in the bundles, because the operator may have moved the CA offline. */
  private static boolean hasCertificates(StagedDirectory directory) throws IOException {
    if (Files.exists(directory.published("ca/ca.crt"))) {
      return true;
    }
    if (!Files.isDirectory(directory.published("hosts"))) {
      return false;
    }
    try (Stream<Path> hosts = Files.list(directory.published("hosts"))) {
      return hosts.anyMatch(host -> Files.exists(host.resolve("tls/ca.crt")));
    }
  }

  /** Stages the identity's key and certificate, and the CA certificate, under the given path. */
  void add(String path, CertificateIdentity identity, List<String> addresses)
      throws IOException, TlsConfigException {
    String name = CertificateAuthority.baseName(identity);
    TlsFiles files = TlsFiles.inDirectory(directory.published(path), name);
    if (!Files.exists(files.certificate())) {
      files = TlsFiles.inDirectory(authority, name);
    }
    if (!Files.exists(files.certificate())) {
      if (!Files.exists(authority.resolve("ca.key"))) {
        throw new TlsConfigException(
            "%s needs a certificate, but %s has no ca.key: specify the CA with --ca-dir"
                .formatted(name, authority));
      }
      files =
          CertificateAuthority.open(authority)
              .issue(identity, addresses, VALIDITY, now, directory.staged(path));
    }
    // A kept certificate must belong to the CA that signs the new ones.
    Path signer =
        Files.exists(authority.resolve("ca.crt")) ? authority.resolve("ca.crt") : files.ca();
    CertificateIdentity found =
        KeyMaterial.load(new TlsFiles(files.certificate(), files.key(), signer), now).identity();
    if (!found.equals(identity)) {
      throw new TlsConfigException(
          "%s identifies %s, not %s: correct --deployment, or choose another directory"
              .formatted(files.certificate(), found, identity));
    }
    directory.add(path + "/ca.crt", Files.readString(files.ca()));
    directory.addSecret(path + "/" + name + ".key", Files.readString(files.key()));
    directory.add(path + "/" + name + ".crt", Files.readString(files.certificate()));
  }
}
