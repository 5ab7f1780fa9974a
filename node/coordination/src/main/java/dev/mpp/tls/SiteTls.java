package dev.mpp.tls;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BiPredicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The mutual-TLS credentials of a site or operator, reloaded at runtime. Handshakes pick up changed
 * files within {@value #RECHECK_MILLIS} ms; a reload does not renegotiate existing connections.
 * Files that are inconsistent, partly written or issued to another identity are ignored, and {@link
 * #reloadProblem} gives the reason. Thread-safe.
 *
 * <pre>{@code
 * SiteTls tls = SiteTls.open(files, identity, InstantSource.system());
 * SSLContext context = tls.sslContext(PeerAuthorizer.anySite("db.example.com"));
 * engine.setNeedClientAuth(true);                        // on the server side
 * var peer = SiteTls.peerIdentity(engine.getSession());  // after the handshake
 * }</pre>
 */
public final class SiteTls {
  static final long RECHECK_MILLIS = 1_000;

  /** The interval at which established connections are revalidated against the current CAs. */
  public static final int RECHECK_SECONDS = 5;

  /** The reason reported when revalidation closes a connection. */
  public static final String NO_LONGER_TRUSTED_REASON =
      "the peer's certificate has expired or was revoked, or its CA is no longer trusted";

  private final TlsFiles files;
  private final CertificateIdentity expected;
  private final InstantSource clock;
  private final ReloadingKeyManager<KeyMaterial> keyManager;

  private KeyMaterial.@Nullable FileContents lastValidContents;
  private volatile BiPredicate<String, BigInteger> denyList = (_, _) -> false;

  private SiteTls(TlsFiles files, CertificateIdentity expected, InstantSource clock)
      throws TlsConfigException {
    this.files = files;
    this.expected = expected;
    this.clock = clock;
    this.keyManager = new ReloadingKeyManager<>(this::read);
  }

  /**
   * Loads the credentials.
   *
   * @param expected the identity that the certificate must have, also after every reload
   * @param clock used for expiry checks
   * @throws TlsConfigException if the files are unusable
   */
  public static SiteTls open(TlsFiles files, CertificateIdentity expected, InstantSource clock)
      throws TlsConfigException {
    return new SiteTls(files, expected, clock);
  }

  /**
   * Loads the files unless they are unchanged and valid. Rejected files are always validated again,
   * because a not-yet-valid certificate becomes valid over time.
   */
  private KeyMaterial read(Optional<KeyMaterial> lastValid) throws TlsConfigException {
    KeyMaterial.FileContents bytes = KeyMaterial.FileContents.read(files);
    if (lastValid.isPresent()
        && lastValidContents != null
        && bytes.contentEquals(lastValidContents)) {
      return lastValid.get();
    }
    KeyMaterial material = KeyMaterial.parseAndValidate(files, bytes, clock.instant());
    if (!material.identity().equals(expected)) {
      throw new TlsConfigException(
          "%s identifies %s, but this node is %s"
              .formatted(files.certificate(), material.identity(), expected));
    }
    // A node without peers needs no clientAuth, so only a change for the worse is rejected here.
    if (lastValid.isPresent()) {
      Optional<String> problem = material.findUsageProblem(files.certificate(), clock.instant());
      if (problem.isPresent()
          && lastValid.get().findUsageProblem(files.certificate(), clock.instant()).isEmpty()) {
        throw new TlsConfigException(problem.get());
      }
    }
    lastValidContents = bytes;
    return material;
  }

  /** Returns the credentials in use, first rereading the files if a check is due. */
  public KeyMaterial material() {
    return keyManager.reloadIfDue();
  }

  /** Returns the identity in the local certificate. */
  public CertificateIdentity identity() {
    return expected;
  }

  /** Returns when the credentials in use expire. */
  public Instant expiresAt() {
    return keyManager.current().expiresAt();
  }

  /** Returns why the files on disk were rejected; empty if they are in use. */
  public Optional<String> reloadProblem() {
    return keyManager
        .reloadProblem()
        .map(p -> p + "; the previous certificate, valid until " + expiresAt() + ", stays in use");
  }

  public X509ExtendedKeyManager keyManager() {
    return keyManager;
  }

  /** Returns a trust manager that validates peers against the current CAs and the authorizer. */
  public X509ExtendedTrustManager trustManager(PeerAuthorizer authorizer) {
    return new PeerTrustManager(this::material, this::isRevoked, authorizer);
  }

  /**
   * Sets the deny list, which is consulted at every handshake and revalidation.
   *
   * @param isDenied tests an operator's name and certificate serial number; must not block
   */
  public void setOperatorDenyList(BiPredicate<String, BigInteger> isDenied) {
    denyList = isDenied;
  }

  private boolean isRevoked(Certificate presented) {
    return presented instanceof X509Certificate leaf
        && CertificateIdentity.of(leaf)
            .filter(identity -> identity.role() == CertificateIdentity.Role.OPERATOR)
            .filter(identity -> denyList.test(identity.name(), leaf.getSerialNumber()))
            .isPresent();
  }

  /**
   * Creates a JDK TLS 1.3 context with this key manager and trust manager. Sessions are not
   * resumed, so each connection is validated against the current certificates. A server must
   * request the client certificate itself.
   */
  public SSLContext sslContext(PeerAuthorizer authorizer) {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(
          new KeyManager[] {keyManager}, new TrustManager[] {trustManager(authorizer)}, null);
      context.getServerSessionContext().setSessionTimeout(1);
      context.getClientSessionContext().setSessionTimeout(1);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no TLS 1.3", e);
    }
  }

  /**
   * Returns whether an established session may continue. False if its CA was removed from the file
   * or an operator certificate has expired or was revoked; true if the peer presented no
   * certificate. An expired site certificate is rejected only on reconnect, because the service
   * depends on that connection.
   */
  public boolean isStillTrusted(SSLSession session) {
    try {
      Certificate[] chain = session.getPeerCertificates();
      Certificate last = chain[chain.length - 1];
      boolean operatorExpired =
          peerIdentity(session).role() == CertificateIdentity.Role.OPERATOR
              && chain[0] instanceof X509Certificate presented
              && clock.instant().isAfter(presented.getNotAfter().toInstant());
      return !operatorExpired
          && !isRevoked(chain[0])
          && material().caCertificates().stream()
              .anyMatch(a -> a.equals(last) || hasSigned(a, last));
    } catch (SSLPeerUnverifiedException e) {
      return true;
    }
  }

  private static boolean hasSigned(X509Certificate ca, Certificate presented) {
    try {
      presented.verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /**
   * Returns the identity of the session's peer.
   *
   * @throws SSLPeerUnverifiedException if the peer presented no certificate with an identity
   */
  public static CertificateIdentity peerIdentity(SSLSession session)
      throws SSLPeerUnverifiedException {
    Certificate[] chain = session.getPeerCertificates();
    Optional<CertificateIdentity> identity =
        chain[0] instanceof X509Certificate leaf ? CertificateIdentity.of(leaf) : Optional.empty();
    return identity.orElseThrow(
        () -> new SSLPeerUnverifiedException("the certificate has no MPP identity"));
  }

  /** Like {@link #peerIdentity}, but returns empty instead of throwing. */
  public static Optional<CertificateIdentity> findPeerIdentity(SSLSession session) {
    try {
      return Optional.of(peerIdentity(session));
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }
}
