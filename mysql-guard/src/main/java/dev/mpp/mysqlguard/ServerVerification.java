package dev.mpp.mysqlguard;

import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * How a server must prove its identity. An unverified server never receives the password or
 * anything that reveals it. At most it receives a challenge response, which permits offline
 * guessing.
 */
public sealed interface ServerVerification {
  /** No TLS and no verification. */
  record Plain() implements ServerVerification {}

  /**
   * Accepts any server.
   *
   * @param tlsRequired if false, TLS is used only when the server offers it
   * @param remedy how to make the server trusted with the password, for error messages
   */
  record Unverified(boolean tlsRequired, String remedy) implements ServerVerification {}

  /**
   * Requires one of the pinned certificates.
   *
   * @param fingerprints at least one, in the format of {@link Fingerprint#of}
   * @param remedy how to accept another certificate, for error messages
   */
  record Pinned(Set<String> fingerprints, String remedy) implements ServerVerification {
    public Pinned {
      fingerprints = Set.copyOf(fingerprints);
    }
  }

  /**
   * Requires a certificate signed by a trusted CA.
   *
   * @param caFile PEM certificates; empty for the JVM's trust store
   * @param verifyHostName whether the certificate must match the host
   */
  record CaSigned(Optional<Path> caFile, boolean verifyHostName) implements ServerVerification {}
}
