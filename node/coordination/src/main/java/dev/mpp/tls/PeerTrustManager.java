package dev.mpp.tls;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts certificates that a current CA signed and that the authorizer allows. Host names are not
 * verified, because the certificate's identity is more specific and addresses change. Rejections
 * describe the presented certificate.
 */
final class PeerTrustManager extends X509ExtendedTrustManager {
  private final Supplier<KeyMaterial> currentMaterial;
  private final Predicate<X509Certificate> isRevoked;
  private final PeerAuthorizer authorizer;

  PeerTrustManager(
      Supplier<KeyMaterial> currentMaterial,
      Predicate<X509Certificate> isRevoked,
      PeerAuthorizer authorizer) {
    this.isRevoked = isRevoked;
    this.currentMaterial = currentMaterial;
    this.authorizer = authorizer;
  }

  /**
   * Validates the chain against the current CAs and checks that its MPP identity is authorized.
   *
   * @param client whether the peer is the TLS client
   */
  private void checkPeer(
      X509Certificate[] chain, String authType, boolean client, String host, int port)
      throws CertificateException {
    X509ExtendedTrustManager caTrust =
        KeyMaterial.trustManager(currentMaterial.get().caCertificates());
    try {
      if (client) {
        caTrust.checkClientTrusted(chain, authType);
      } else {
        caTrust.checkServerTrusted(chain, authType);
      }
    } catch (CertificateException e) {
      throw new CertificateException(describeRejection(chain[0], e), e);
    }
    Optional<CertificateIdentity> presented = CertificateIdentity.of(chain[0]);
    if (presented.isEmpty()) {
      throw new CertificateException(
          "the peer's certificate ("
              + printableSubject(chain[0])
              + ") identifies neither a site nor an operator");
    }
    if (isRevoked.test(chain[0])) {
      throw new CertificateException(
          "the peer's certificate (" + presented.get() + ") is listed in denied-operators");
    }
    Optional<String> refusal = authorizer.rejectionReason(presented.get(), host, port);
    if (refusal.isPresent()) {
      throw new CertificateException(refusal.get());
    }
  }

  private static String describeRejection(X509Certificate presented, CertificateException e) {
    String holder =
        CertificateIdentity.of(presented)
            .map(CertificateIdentity::toString)
            .orElse(printableSubject(presented));

    String reason =
        switch (HandshakeFailures.causeChain(e).getLast()) {
          case CertificateExpiredException x -> "expired on " + presented.getNotAfter().toInstant();
          case CertificateNotYetValidException x ->
              "is not valid before " + presented.getNotBefore().toInstant();
          default -> "is not signed by this deployment's CA (" + e.getMessage() + ")";
        };
    return "the peer's certificate (" + holder + ") " + reason;
  }

  /** Truncates and sanitizes the subject, which is untrusted input. */
  private static String printableSubject(X509Certificate presented) {
    String name = presented.getSubjectX500Principal().getName().replaceAll("[^ -~]", "?");
    return "subject " + (name.length() > 120 ? name.substring(0, 120) + "…" : name);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkPeer(chain, authType, true, "", -1);
  }

  @Override
  public void checkClientTrusted(
      X509Certificate[] chain, String authType, @Nullable SSLEngine engine)
      throws CertificateException {
    checkPeer(chain, authType, true, "", -1);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, @Nullable Socket socket)
      throws CertificateException {
    checkPeer(chain, authType, true, "", -1);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkPeer(chain, authType, false, "", -1);
  }

  @Override
  public void checkServerTrusted(
      X509Certificate[] chain, String authType, @Nullable SSLEngine engine)
      throws CertificateException {
    String host = engine == null ? "" : Objects.requireNonNullElse(engine.getPeerHost(), "");
    checkPeer(chain, authType, false, host, engine == null ? -1 : engine.getPeerPort());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, @Nullable Socket socket)
      throws CertificateException {
    var remote = socket == null ? null : (InetSocketAddress) socket.getRemoteSocketAddress();
    String host = remote == null ? "" : remote.getHostString();
    checkPeer(chain, authType, false, host, remote == null ? -1 : remote.getPort());
  }

  /** Returns the current CAs, including newly rotated ones, as a hint for clients. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return currentMaterial.get().caCertificates().toArray(X509Certificate[]::new);
  }
}
