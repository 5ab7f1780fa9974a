package dev.mpp.core.text;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Message digests of the algorithms that every Java platform provides. Stateless. */
public final class Digests {
  private Digests() {}

  /** Creates a digest, which is not thread-safe. */
  public static MessageDigest newDigest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has " + algorithm, e);
    }
  }

  /** Returns the SHA-256 digest of the text's UTF-8 bytes. */
  public static byte[] sha256(String text) {
    return newDigest("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
  }
}
