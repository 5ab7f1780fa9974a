package dev.mpp.dns.transfer;

import java.util.Arrays;
import org.xbill.DNS.Name;
import org.xbill.DNS.TSIG;

/**
 * Message authentication codes of TSIG (RFC 8945 section 6). Those with MD5 and SHA-1 are left out:
 * nothing that is still maintained lacks these.
 */
public enum TsigAlgorithm {
  HMAC_SHA256(TSIG.HMAC_SHA256, 32),
  HMAC_SHA384(TSIG.HMAC_SHA384, 48),
  HMAC_SHA512(TSIG.HMAC_SHA512, 64);

  @SuppressWarnings("ImmutableEnumChecker") // it is, without saying so
  private final Name name;

  private final int octets;

  TsigAlgorithm(Name name, int octets) {
    this.name = name;
    this.octets = octets;
  }

  /**
   * By its name, letter case and a final dot aside. What is none is not quoted: it may be a secret.
   */
  static TsigAlgorithm of(String text) {
    for (TsigAlgorithm known : values()) {
      if (known.toString().equalsIgnoreCase(text.replaceFirst("\\.$", ""))) {
        return known;
      }
    }
    throw new IllegalArgumentException(
        "the key's algorithm is none of "
            + Arrays.toString(values())
            + "; make a new key with one of them");
  }

  /** As it is named on the wire. */
  Name wireName() {
    return name;
  }

  /** Octets of a code that is not truncated. */
  int octets() {
    return octets;
  }

  @Override
  public String toString() {
    return name.toString(true);
  }
}
