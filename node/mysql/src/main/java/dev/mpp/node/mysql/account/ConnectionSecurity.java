package dev.mpp.node.mysql.account;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.mysqlguard.ServerVerification;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Defines how a connection is encrypted and how the server is authenticated.
 *
 * <p>MySQL's {@code caching_sha2_password} needs the actual password on the first login. Over TLS,
 * MPP sends it only to an authenticated server. Without TLS it is encrypted with the server's RSA
 * key, which is either configured or retrieved over the same connection. Retrieval lets a
 * man-in-the-middle attacker substitute a key and read the password (MySQL Reference Manual,
 * Caching SHA-2 Pluggable Authentication).
 *
 * @param serverPublicKeyFile the server's RSA public key in PEM format; used without TLS
 * @param allowPublicKeyRetrieval whether to request the key from the server when there is neither
 *     TLS nor a key file
 * @param caFile the PEM CA certificates for verifying servers; empty to use the JVM's trust store
 * @param knownServers certificates pinned by an administrator; used when there is no CA
 *     verification
 */
public record ConnectionSecurity(
    ServerOptions.TlsMode tls,
    Optional<Path> serverPublicKeyFile,
    boolean allowPublicKeyRetrieval,
    Optional<Path> caFile,
    KnownServers knownServers) {
  /** Uses TLS if the server offers it. A password that requires TLS is never sent without it. */
  public static final ConnectionSecurity PREFERRED = of(ServerOptions.TlsMode.PREFERRED);

  public static ConnectionSecurity of(ServerOptions.TlsMode tls) {
    return new ConnectionSecurity(
        tls, Optional.empty(), false, Optional.empty(), KnownServers.NONE);
  }

  /** Returns settings without TLS and with public key retrieval. Safe only on a trusted network. */
  public static ConnectionSecurity unencrypted() {
    return new ConnectionSecurity(
        ServerOptions.TlsMode.DISABLED,
        Optional.empty(),
        true,
        Optional.empty(),
        KnownServers.NONE);
  }

  /** Returns whether these settings allow sending the actual password to the server. */
  public boolean canSendPasswordTo(ServerAddress address) {
    return switch (requiredIdentity(address)) {
      case ServerVerification.Plain _ -> allowPublicKeyRetrieval || serverPublicKeyFile.isPresent();
      case ServerVerification.Unverified _ -> false;
      case ServerVerification.Pinned _, ServerVerification.CaSigned _ -> true;
    };
  }

  /** Returns how the server must authenticate itself. */
  public ServerVerification requiredIdentity(ServerAddress address) {
    return switch (tls) {
      case DISABLED -> new ServerVerification.Plain();
      case VERIFY_CA -> new ServerVerification.CaSigned(caFile, false);
      case VERIFY_IDENTITY -> new ServerVerification.CaSigned(caFile, true);
      case PREFERRED, REQUIRED -> {
        String remedy = knownServers.trustHint(address);
        Set<String> fingerprints = knownServers.fingerprintsOf(address);
        yield fingerprints.isEmpty()
            ? new ServerVerification.Unverified(tls == ServerOptions.TlsMode.REQUIRED, remedy)
            : new ServerVerification.Pinned(fingerprints, remedy);
      }
    };
  }
}
