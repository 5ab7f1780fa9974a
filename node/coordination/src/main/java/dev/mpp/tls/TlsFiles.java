package dev.mpp.tls;

import java.nio.file.Path;

/**
 * The PEM files of a site or operator.
 *
 * @param certificate the certificate, followed by any intermediate certificates
 * @param key the unencrypted private key
 * @param ca the trusted CA certificates; two during a CA rotation
 */
public record TlsFiles(Path certificate, Path key, Path ca) {
  /** Returns the file names that {@code mpp certs} uses in a directory. */
  public static TlsFiles inDirectory(Path directory, String name) {
    return new TlsFiles(
        directory.resolve(name + ".crt"),
        directory.resolve(name + ".key"),
        directory.resolve("ca.crt"));
  }
}
