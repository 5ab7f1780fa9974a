package dev.mpp.access;

import dev.mpp.core.text.Digests;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A stored HTTP access token. Holds only the hash of the secret.
 *
 * @param name the person or program that owns the token; journaled with every operator command
 * @param expiresAt the expiry time; empty if the token never expires
 * @param hash SHA-256 of the secret as 64 lower-case hexadecimal digits
 */
public record AccessToken(String name, AccessRole role, Optional<Instant> expiresAt, String hash) {
  private static final int RANDOM_BYTES = 32;
  private static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");
  private static final Pattern HASH_PATTERN = Pattern.compile("[0-9a-f]{64}");

  public AccessToken {
    if (!NAME_PATTERN.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a name must start with a letter or digit and contain at most 64 letters,"
              + " digits and . _ @ -");
    }
    if (!HASH_PATTERN.matcher(hash).matches()) {
      throw new IllegalArgumentException("a SHA-256 has 64 hexadecimal digits in lower case");
    }
  }

  /**
   * Generates a secret of 256 random bits. The prefix {@code mpp_} lets secret scanners recognize
   * it.
   */
  public static String generateSecret() {
    byte[] random = new byte[RANDOM_BYTES];
    new SecureRandom().nextBytes(random);
    return "mpp_" + Base64.getUrlEncoder().withoutPadding().encodeToString(random);
  }

  /**
   * Returns the hexadecimal SHA-256 to store. A secret of 256 random bits cannot be recovered from
   * it.
   */
  public static String hashSecret(String secret) {
    return HexFormat.of().formatHex(Digests.sha256(secret));
  }

  public boolean isValidAt(Instant now) {
    return expiresAt.isEmpty() || now.isBefore(expiresAt.get());
  }
}
