package dev.mpp.node.mysql.check;

import dev.mpp.core.text.Digests;
import dev.mpp.node.mysql.check.PasswordDigest.Match;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPrivateKeySpec;
import java.security.spec.XECPublicKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.KeyAgreement;

/**
 * One way to authenticate to an account, as an administrator reads it from the server.
 *
 * @param hash the authentication string, with one character for each byte
 */
record StoredPassword(String plugin, String hash) {
  private static final Pattern SHA256_PREFIX = Pattern.compile("\\$5\\$(.{20})\\$", Pattern.DOTALL);
  private static final int SHA256_ROUNDS = 5_000;

  /** The order of the field of Curve25519 (RFC 7748). */
  private static final BigInteger PRIME = BigInteger.TWO.pow(255).subtract(BigInteger.valueOf(19));

  /** Compares a password with the hash. Returns UNKNOWN for a plugin such as PAM. */
  Match compare(String password) {
    byte[] secret = password.getBytes(StandardCharsets.UTF_8);
    return switch (plugin) {
      case "unix_socket", "auth_socket", "mysql_no_login" -> Match.DIFFERENT;
      case "", "mysql_native_password", "caching_sha2_password", "sha256_password" ->
          hash.isEmpty() || secret.length == 0
              ? Match.of(hash.isEmpty() && secret.length == 0)
              : compareHash(secret);
      case "ed25519" ->
          hash.matches("[A-Za-z0-9+/]{43}") ? Match.of(isEd25519KeyOf(secret)) : Match.UNKNOWN;
      default -> Match.UNKNOWN;
    };
  }

  private Match compareHash(byte[] secret) {
    Matcher sha256 = SHA256_PREFIX.matcher(hash);
    if (sha256.lookingAt()) {
      byte[] salt = sha256.group(1).getBytes(StandardCharsets.ISO_8859_1);
      return Match.of(
          hash.equals(sha256.group() + PasswordDigest.shaCrypt(secret, salt, SHA256_ROUNDS)));
    }
    boolean isNative = hash.matches("\\*\\p{XDigit}{40}");
    return PasswordDigest.hash(isNative, hash, secret)
        .map(
            expected ->
                Match.of(isNative ? expected.equalsIgnoreCase(hash) : expected.equals(hash)))
        .orElse(Match.UNKNOWN);
  }

  /**
   * MariaDB derives an Ed25519 key from a secret of any length, whereas Java requires 32 bytes.
   * X25519 performs the same scalar multiplication on an equivalent curve, and y = (u - 1) / (u +
   * 1) converts its result (RFC 7748, section 4.1).
   */
  private boolean isEd25519KeyOf(byte[] secret) {
    byte[] scalar = Arrays.copyOf(Digests.newDigest("SHA-512").digest(secret), 32);
    try {
      KeyFactory keys = KeyFactory.getInstance("X25519");
      KeyAgreement product = KeyAgreement.getInstance("X25519");
      product.init(keys.generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, scalar)));
      product.doPhase(
          keys.generatePublic(
              new XECPublicKeySpec(NamedParameterSpec.X25519, BigInteger.valueOf(9))),
          true);
      BigInteger u = parseLittleEndian(product.generateSecret());
      BigInteger y =
          u.subtract(BigInteger.ONE).multiply(u.add(BigInteger.ONE).modInverse(PRIME)).mod(PRIME);
      // The key's top bit is the sign of x.
      return y.equals(parseLittleEndian(Base64.getDecoder().decode(hash)).clearBit(255));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime provides X25519", e);
    }
  }

  private static BigInteger parseLittleEndian(byte[] bytes) {
    byte[] reversed = new byte[bytes.length];
    for (int i = 0; i < bytes.length; i++) {
      reversed[i] = bytes[bytes.length - 1 - i];
    }
    return new BigInteger(1, reversed);
  }

  @Override
  public String toString() {
    return plugin;
  }
}
