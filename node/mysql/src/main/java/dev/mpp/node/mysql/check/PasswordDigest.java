package dev.mpp.node.mysql.check;

import dev.mpp.core.text.Digests;
import dev.mpp.node.mysql.sql.Rows;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares a password with the 12-bit digest from {@code mpp.describe_accounts}, without a login. A
 * wrong password goes unnoticed once in 4,096 cases; a correct one is never rejected.
 */
final class PasswordDigest {
  /** {@code $A$}, thousands of rounds in hexadecimal, {@code $}, and a salt of 20 bytes. */
  private static final Pattern SHA2_PREFIX =
      Pattern.compile("\\$A\\$(0\\p{XDigit}{2})\\$(.{20})", Pattern.DOTALL);

  private static final String ALPHABET =
      "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

  /** The order in which SHA-crypt encodes the bytes of the hash, least significant first. */
  private static final int[] BYTE_ORDER = {
    20, 10, 0, 11, 1, 21, 2, 22, 12, 23, 13, 3, 14, 4, 24, 5, 25, 15, 26, 16, 6, 17, 7, 27, 8, 28,
    18, 29, 19, 9, 30, 31
  };

  private PasswordDigest() {}

  /** The result of a comparison. */
  enum Match {
    SAME,
    DIFFERENT,
    /** The plugin is unsupported, the password is empty, or the account has a second password. */
    UNKNOWN;

    static Match of(boolean isSame) {
      return isSame ? SAME : DIFFERENT;
    }
  }

  /** Compares the password with that of an account from {@code mpp.describe_accounts}. */
  static Match compare(Map<String, String> account, String password) {
    byte[] secret = password.getBytes(StandardCharsets.UTF_8);
    String digest = Rows.text(account, "digest");
    if (secret.length == 0 || digest.isEmpty()) {
      return Match.UNKNOWN;
    }
    String salt =
        new String(
            HexFormat.of().parseHex(Rows.text(account, "salt")), StandardCharsets.ISO_8859_1);
    return hash(Rows.text(account, "plugin").equals("mysql_native_password"), salt, secret)
        .map(stored -> Match.of(digestOf(stored).equals(digest)))
        .orElse(Match.UNKNOWN);
  }

  /** Returns what {@code mpp.describe_accounts} reveals of an authentication string. */
  static String digestOf(String stored) {
    byte[] digest =
        Digests.newDigest("SHA-256").digest(stored.getBytes(StandardCharsets.ISO_8859_1));
    return HexFormat.of().formatHex(digest).substring(0, 3);
  }

  /**
   * Returns the authentication string that the server would store for the secret.
   *
   * @param isNative whether the plugin is {@code mysql_native_password}
   * @param salted otherwise, a text that starts with the rounds and the salt of {@code
   *     caching_sha2_password}; the result is empty for any other text
   */
  static Optional<String> hash(boolean isNative, String salted, byte[] secret) {
    if (isNative) {
      MessageDigest sha1 = Digests.newDigest("SHA-1");
      return Optional.of(
          "*" + HexFormat.of().withUpperCase().formatHex(sha1.digest(sha1.digest(secret))));
    }
    Matcher prefix = SHA2_PREFIX.matcher(salted);
    if (!prefix.lookingAt()) {
      return Optional.empty();
    }
    byte[] salt = prefix.group(2).getBytes(StandardCharsets.ISO_8859_1);
    return Optional.of(
        prefix.group() + shaCrypt(secret, salt, 1_000 * Integer.parseInt(prefix.group(1), 16)));
  }

  /**
   * Returns the encoded digest of Drepper's "Unix crypt using SHA-256", as {@code
   * caching_sha2_password} uses it. Library implementations do not fit, because they limit the salt
   * to 16 printable characters.
   */
  static String shaCrypt(byte[] password, byte[] salt, int rounds) {
    MessageDigest sha = Digests.newDigest("SHA-256");
    sha.update(password);
    sha.update(salt);
    byte[] alternate = sha.digest(password);
    sha.update(password);
    sha.update(salt);
    sha.update(repeat(alternate, password.length));
    for (int bits = password.length; bits > 0; bits >>= 1) {
      sha.update((bits & 1) == 1 ? alternate : password);
    }
    byte[] hash = sha.digest();
    byte[] passwordSequence =
        repeat(sha.digest(repeat(password, password.length * password.length)), password.length);
    byte[] saltSequence =
        repeat(sha.digest(repeat(salt, salt.length * (16 + (hash[0] & 0xff)))), salt.length);
    for (int round = 0; round < rounds; round++) {
      sha.update(round % 2 == 1 ? passwordSequence : hash);
      if (round % 3 != 0) {
        sha.update(saltSequence);
      }
      if (round % 7 != 0) {
        sha.update(passwordSequence);
      }
      hash = sha.digest(round % 2 == 1 ? hash : passwordSequence);
    }
    return encode(hash);
  }

  /**
   * Encodes a 32-byte digest as 43 characters in SHA-crypt's variant of Base64, which has its own
   * alphabet and byte order.
   */
  private static String encode(byte[] hash) {
    StringBuilder text = new StringBuilder();
    int buffer = 0;
    int bits = 0;
    for (int index : BYTE_ORDER) {
      buffer |= (hash[index] & 0xff) << bits;
      for (bits += 8; bits >= 6; bits -= 6) {
        text.append(ALPHABET.charAt(buffer & 63));
        buffer >>= 6;
      }
    }
    return text.append(ALPHABET.charAt(buffer)).toString();
  }

  /** Returns exactly {@code length} bytes filled with repetitions of the pattern. */
  private static byte[] repeat(byte[] pattern, int length) {
    byte[] result = new byte[length];
    for (int i = 0; i < length; i++) {
      result[i] = pattern[i % pattern.length];
    }
    return result;
  }
}
