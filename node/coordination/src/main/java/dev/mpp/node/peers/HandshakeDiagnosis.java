package dev.mpp.node.peers;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.PlainText;
import dev.mpp.tls.HandshakeFailures;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Optional;

/** Words the problem and the remedy for an outbound connection that a running peer did not get. */
record HandshakeDiagnosis(SiteId self, SiteId peer) {
  private static final int MAX_LENGTH = 200;

  /** Returns empty for a timeout or a disconnect, which the network can cause. */
  Optional<Problem> ofException(Throwable cause) {
    Optional<String> rejection = HandshakeFailures.certificateRejection(cause);
    if (rejection.isPresent()) {
      return Optional.of(ofTls(rejection.get(), remedyForPeerCertificate(cause)));
    }
    if (HandshakeFailures.isPlaintextPeer(cause)) {
      return Optional.of(
          ofTls(peer + " does not use TLS", "configure TLS in the mpp.yml of " + peer));
    }
    if (HandshakeFailures.isRejectedByPeer(cause)) {
      return Optional.of(
          ofTls(
              "%s rejects the certificate of %s".formatted(peer, self),
              "check the clock at %s and the certificate of %s; mpp status on the MPP host of %1$s shows the reason"
                  .formatted(peer, self)));
    }
    return Optional.empty();
  }

  /** Describes a hello that one of the two nodes refused. */
  Problem ofRefusal(SiteId refusingSite, String reason) {
    return toProblem(
        "%s refuses the connection: %s"
            .formatted(refusingSite, PlainText.sanitizeLine(reason, MAX_LENGTH)),
        "compare the deployment, sites and addresses in the mpp.yml of %s and %s"
            .formatted(self, peer));
  }

  /** Describes a hello that was refused because the two releases are too far apart. */
  Problem ofOutdatedRelease(SiteId outdatedSite, String reason) {
    return toProblem(PlainText.sanitizeLine(reason, MAX_LENGTH), "upgrade MPP at " + outdatedSite);
  }

  private Problem ofTls(String reason, String remedy) {
    return toProblem(
        "TLS with %s fails: %s".formatted(peer, PlainText.sanitizeLine(reason, MAX_LENGTH)),
        remedy);
  }

  private static Problem toProblem(String description, String remedy) {
    return new Problem(FaultCode.SITE_UNREACHABLE, description, Remedy.of(remedy));
  }

  private String remedyForPeerCertificate(Throwable cause) {
    return switch (HandshakeFailures.causeChain(cause).getLast()) {
      case CertificateNotYetValidException _ ->
          "correct the clock at %s; if that clock is right, issue the certificate of %s again"
              .formatted(self, peer);
      case CertificateExpiredException _ ->
          "renew the certificate of %s; if it has not expired, correct the clock at %s"
              .formatted(peer, self);
      default ->
          "check the certificates of %s and %s with mpp certs check, and the address of %2$s in mpp.yml"
              .formatted(self, peer);
    };
  }
}
