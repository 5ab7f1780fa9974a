package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.mysqlguard.Fingerprint;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code mpp mysql trust}, which records the fingerprints of server certificates. */
@Command(
    name = "trust",
    description = {
      "Show a server's new or changed certificate and trust it after confirmation,"
          + " as ssh does for host keys. MPP sends passwords only to trusted servers.",
      "This command does not log in to or modify any server.",
    },
    footer = {
      "",
      "Fingerprints are stored in the known-servers file next to mpp.yml. Copy"
          + " that file to every site; no restart is needed. If a CA signs your server"
          + " certificates, set mysql.tls: verify-identity in mpp.yml instead.",
      "",
      "Examples:",
      "  mpp mysql trust --all",
      "  mpp mysql trust 10.1.0.1:3306",
      "  mpp mysql trust 10.1.0.1:3306 --fingerprint AB:CD:...   # before a renewal",
      "",
      "Exit status: 0 all servers trusted, 1 a server is not trusted, 2 usage"
          + " error, 3 server unreachable.",
    })
public final class MySqlTrustCommand extends DirectSqlCommand {

  @Option(
      names = "--yes",
      description = "Trust certificates without prompting. Use only on a trusted network.")
  private boolean yes;

  @Option(
      names = "--fingerprint",
      paramLabel = "SHA256",
      description =
          "Add a trusted fingerprint without contacting the server, for example before"
              + " a certificate renewal. Existing fingerprints are kept.")
  private Optional<String> fingerprint = Optional.empty();

  @Mixin private ServerSelection selection = new ServerSelection();

  @Override
  int run() throws InvalidSelectionException {
    Optional<String> parsedFingerprint = fingerprint.flatMap(Fingerprint::parse);
    if (fingerprint.isPresent()
        && (parsedFingerprint.isEmpty() || selection.explicitCount() != 1)) {
      throw new InvalidSelectionException(
          "--fingerprint requires exactly one server and the 64 hex digits printed by"
              + " openssl x509 -noout -fingerprint -sha256");
    }
    int status = 0;
    for (Server server : selection.resolve(servers)) {
      status =
          Math.max(
              status,
              parsedFingerprint.isPresent()
                  ? runOrReport(
                      CliFailure.REFUSED, () -> trustFingerprint(server, parsedFingerprint.get()))
                  : runOrReport(CliFailure.UNREACHABLE, () -> trustPresentedCertificate(server)));
    }
    return status;
  }

  /**
   * Adds the fingerprint to the known-servers file without contacting the server.
   *
   * @return exit status 0
   */
  private int trustFingerprint(Server server, String parsedFingerprint) throws IOException {
    server.knownServersFile().trust(server.address(), parsedFingerprint, "", false);
    return report(0, server, "is now trusted with this certificate");
  }

  /**
   * Fetches the server's TLS certificate and, if it is unknown, saves its fingerprint after
   * confirmation by the operator or {@code --yes}.
   *
   * @return exit status 0 if the certificate was accepted or needs no confirmation; {@code
   *     CliFailure.REFUSED} if it was declined or the server has no stable certificate
   */
  private int trustPresentedCertificate(Server server) throws IOException {
    String knownMessage =
        switch (server.service().mysql().tls()) {
          case VERIFY_CA, VERIFY_IDENTITY -> "is verified by a CA";
          case DISABLED -> "is accessed without TLS: mysql.tls is disabled in mpp.yml";
          case PREFERRED, REQUIRED -> "is already trusted";
        };
    return switch (new CertificateTrustPrompt(terminal(), servers.connectTimeout(), yes)
        .promptIfUnknown(server)) {
      case KNOWN -> report(0, server, knownMessage);
      case ACCEPTED -> 0;
      case DECLINED -> report(CliFailure.REFUSED, server, "is not trusted");
      case NO_STABLE_CERTIFICATE ->
          report(CliFailure.REFUSED, server, "has no persistent certificate to trust");
    };
  }

  /** Prints the message after the server's address, and returns the given exit status. */
  private int report(int status, Server server, String message) {
    printAndFlush(server.address() + " " + message);
    return status;
  }
}
