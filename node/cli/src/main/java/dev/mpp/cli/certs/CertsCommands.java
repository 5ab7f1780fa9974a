package dev.mpp.cli.certs;

import dev.mpp.certs.CertificateAuthority;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.FindingText;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.KeyMaterial;
import dev.mpp.tls.Pem;
import dev.mpp.tls.TlsConfigException;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code mpp certs init}, {@code issue} and {@code check}. */
public abstract class CertsCommands extends Subcommand {
  private static final CheckId CERTIFICATE = new CheckId("CERTIFICATE");
  private static final CheckId KEY_PERMISSIONS = new CheckId("KEY_PERMISSIONS");

  final Instant now = InstantSource.system().instant();

  /** Runs the command and returns whether it succeeded. */
  abstract boolean run() throws TlsConfigException, IOException;

  @Override
  public final Integer call() {
    try {
      return run() ? 0 : CliFailure.REFUSED;
    } catch (TlsConfigException | IllegalArgumentException e) {
      throw CliFailure.refused(e.getMessage());
    } catch (IOException e) {
      throw CliFailure.refused("cannot read or write: " + e);
    }
  }

  @Command(
      name = "init",
      description = {
        "Create a certificate authority (CA): the certificate ca.crt, which"
            + " every site and operator needs, and the signing key ca.key.",
        "Anyone with the signing key can impersonate any site. Do not store it on MPP hosts.",
      },
      footer = {"", "Example:", "  mpp certs init /root/mpp-ca --deployment shop"})
  public static final class Init extends CertsCommands {
    @Parameters(
        paramLabel = "DIR",
        description = "Output directory, created if missing. Existing files are never overwritten.")
    private Path directory = Path.of(".");

    @Option(
        names = "--deployment",
        required = true,
        paramLabel = "NAME",
        description = "Deployment name, as in mpp.yml.")
    private String deployment = "";

    @Option(
        names = "--days",
        paramLabel = "N",
        description = "Validity in days (default: ${DEFAULT-VALUE}).")
    private int days = 3650;

    @Override
    boolean run() throws TlsConfigException, IOException {
      Cli.requirePositive("--days", days);
      if (!deployment.matches("[a-z]([a-z0-9-]{0,61}[a-z0-9])?")) {
        throw CliFailure.refused(
            ("invalid deployment name \"%s\": use at most 63 lower-case letters, digits"
                    + " and hyphens, starting with a letter")
                .formatted(deployment));
      }
      CertificateAuthority created =
          CertificateAuthority.create(directory, deployment, Duration.ofDays(days), now);
      printLine(
          "Created the CA for %s, valid until %s, in %s",
          created.deployment(), created.expiresAt(), directory);
      return true;
    }
  }

  @Command(
      name = "issue",
      description = {
        "Issue a certificate and key for a site (NAME.crt, NAME.key) or an operator"
            + " (operator-NAME.crt, operator-NAME.key).",
        "Copy both files and the CA certificate to the target host. A running node"
            + " reloads them within seconds.",
      },
      footer =
          """

          Examples:
            mpp certs issue /root/mpp-ca --site site1 --address 10.1.0.10
            mpp certs issue /root/mpp-ca --operator ann --days 90
            mpp certs issue /root/mpp-ca --site site1 --out /root/next    # renewal""")
  public static final class Issue extends CertsCommands {
    @Parameters(paramLabel = "DIR", description = "CA directory.")
    private Path directory = Path.of(".");

    @Option(names = "--site", paramLabel = "NAME", description = "A site or witness of mpp.yml.")
    private Optional<String> site = Optional.empty();

    @Option(
        names = "--operator",
        paramLabel = "NAME",
        description =
            "Name of a person or script. The journal records it with each operator command.")
    private Optional<String> operator = Optional.empty();

    @Option(
        names = "--address",
        split = ",",
        paramLabel = "HOST",
        description =
            "Additional IP address or host name for a site certificate. Only other"
                + " programs need it; MPP verifies the site name.")
    private List<String> addresses = new ArrayList<>();

    @Option(
        names = "--days",
        paramLabel = "N",
        description = "Validity in days (default: ${DEFAULT-VALUE}).")
    private int days = 365;

    @Option(
        names = "--out",
        paramLabel = "DIR",
        description =
            "Output directory (default: the CA directory). Existing files are never overwritten.")
    private Optional<Path> outputDirectory = Optional.empty();

    @Override
    boolean run() throws TlsConfigException, IOException {
      Cli.requirePositive("--days", days);
      if (site.isPresent() == operator.isPresent()) {
        throw CliFailure.usage(
            "mpp certs issue requires exactly one of --site NAME and --operator NAME");
      }
      CertificateAuthority authority = CertificateAuthority.open(directory);
      CertificateIdentity.Role role =
          site.isPresent() ? CertificateIdentity.Role.SITE : CertificateIdentity.Role.OPERATOR;
      String name = site.or(() -> operator).orElseThrow();
      CertificateIdentity identity = new CertificateIdentity(authority.deployment(), role, name);
      TlsFiles created =
          authority.issue(
              identity, addresses, Duration.ofDays(days), now, outputDirectory.orElse(directory));
      printLine("%s: %s, %s", identity, created.certificate(), created.key());
      return true;
    }
  }

  @Command(
      name = "check",
      description = {
        "Check each certificate's identity, expiry and CA signature. Also check that"
            + " its private key (NAME.key in the same directory) matches and is readable"
            + " only by its owner.",
      },
      footer =
          """

          Exit status: 0 valid, 1 invalid, 2 usage error. Expiry within 30 days is a warning.""")
  public static final class Check extends CertsCommands {
    private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(30);

    @Parameters(
        arity = "1..*",
        paramLabel = "FILE",
        description = "NAME.crt, or a directory of them.")
    private List<Path> files = new ArrayList<>();

    @Option(
        names = "--ca",
        paramLabel = "FILE",
        description = "CA certificate (default: ca.crt in each certificate's directory).")
    private Optional<Path> authority = Optional.empty();

    @Override
    boolean run() throws IOException {
      List<Finding> findings = new ArrayList<>();
      for (Path file : listCertificateFiles()) {
        try {
          checkCertificate(file, findings);
        } catch (TlsConfigException e) {
          findings.add(Finding.error(CERTIFICATE, file + ": " + e.getMessage(), ""));
        }
      }
      findings.forEach(
          finding -> FindingText.toLines(finding).forEach(line -> printLine("%s", line)));
      return findings.stream().noneMatch(Finding::isError);
    }

    private List<Path> listCertificateFiles() throws IOException {
      List<Path> certificateFiles = new ArrayList<>();
      for (Path file : files) {
        if (!Files.isDirectory(file)) {
          certificateFiles.add(file);
          continue;
        }
        try (Stream<Path> entries = Files.list(file)) {
          List<Path> found = entries.filter(f -> f.toString().endsWith(".crt")).sorted().toList();
          if (found.isEmpty()) {
            throw CliFailure.usage(file + " contains no .crt file");
          }
          certificateFiles.addAll(found);
        }
      }
      return certificateFiles;
    }

    /**
     * Validates a certificate and the key file beside it, and adds a finding with its identity and
     * expiry.
     */
    private void checkCertificate(Path file, List<Finding> findings)
        throws TlsConfigException, IOException {
      if (!Files.isReadable(file)) {
        throw new TlsConfigException("file is missing or unreadable");
      }
      Path directory = Optional.ofNullable(file.toAbsolutePath().getParent()).orElse(Path.of("/"));
      String name = file.getFileName().toString().replaceFirst("\\.[^.]*$", "");
      TlsFiles siblingFiles = TlsFiles.inDirectory(directory, name);
      List<X509Certificate> certificates = Pem.parseCertificates(file, Files.readAllBytes(file));
      X509Certificate certificate = certificates.getFirst();
      if (certificates.stream().allMatch(c -> c.getBasicConstraints() >= 0)) {
        if (Files.exists(siblingFiles.key())) {
          requireOwnerOnlyAccess(siblingFiles.key(), findings);
        }
        findings.add(checkExpiry(file + ": CA", certificate.getNotAfter().toInstant()));
        return;
      }
      Path signer = authority.orElse(siblingFiles.ca());
      KeyMaterial material = KeyMaterial.load(new TlsFiles(file, siblingFiles.key(), signer), now);
      Optional<String> problem = material.findUsageProblem(file, now);
      if (problem.isPresent()) {
        throw new TlsConfigException(problem.get());
      }
      requireOwnerOnlyAccess(siblingFiles.key(), findings);
      findings.add(checkExpiry(file + ": " + material.identity(), material.expiresAt()));
    }

    /** Describes the expiry date, with a warning if it is near. Throws if it has passed. */
    private Finding checkExpiry(String subject, Instant expiresAt) throws TlsConfigException {
      Duration remaining = Duration.between(now, expiresAt);
      if (remaining.isNegative()) {
        throw new TlsConfigException("the certificate expired on " + expiresAt);
      }
      boolean expiresSoon = remaining.compareTo(EXPIRY_WARNING_PERIOD) < 0;
      String description = subject + ", valid until " + expiresAt;
      return expiresSoon
          ? Finding.warning(CERTIFICATE, description + ", " + remaining.toDays() + " days left", "")
          : Finding.passed(CERTIFICATE, description);
    }

    private static void requireOwnerOnlyAccess(Path key, List<Finding> findings)
        throws TlsConfigException, IOException {
      try {
        String permissions = PosixFilePermissions.toString(Files.getPosixFilePermissions(key));
        if (!permissions.matches("...--.--.")) {
          throw new TlsConfigException(key + " can be read or written by others: chmod 0600 it");
        }
      } catch (UnsupportedOperationException e) {
        findings.add(
            Finding.notChecked(
                KEY_PERMISSIONS,
                key + ": the file system has no POSIX permissions",
                "make sure that only the owner can read the key"));
      }
    }
  }
}
