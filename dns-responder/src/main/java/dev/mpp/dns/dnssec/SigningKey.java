package dev.mpp.dns.dnssec;

import dev.mpp.dns.record.DnsName;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.xbill.DNS.DClass;
import org.xbill.DNS.DNSKEYRecord;
import org.xbill.DNS.DNSSEC;
import org.xbill.DNS.DSRecord;

/**
 * A key with its secret, and its two files in the form that BIND's tools write and read
 * (dnssec-keygen(8), dnssec-settime(8)): {@code .key} is the DNSKEY record, {@code .private} the
 * secret and the times. {@link #toString} and errors have no secret in them. Immutable.
 */
public final class SigningKey {
  /** Digests of DS records (RFC 4509, RFC 6605). */
  public enum Digest {
    SHA256,
    SHA384
  }

  private static final byte[] TRIAL = {'t', 'r', 'i', 'a', 'l'};
  private static final Pattern FIELD = Pattern.compile("(?m)^\\h*(\\w+)\\h*:(.*)$");

  private final DNSKEYRecord key;
  private final DnssecAlgorithm algorithm;
  private final PrivateKey secret;
  private final KeyTimes times;

  private SigningKey(
      DNSKEYRecord key, DnssecAlgorithm algorithm, PrivateKey secret, KeyTimes times) {
    this.key = key;
    this.algorithm = algorithm;
    this.secret = secret;
    this.times = times;
  }

  /** Makes one from the system's source of randomness. */
  static SigningKey generate(
      DnsName zone, boolean secureEntryPoint, DnssecAlgorithm algorithm, KeyTimes times)
      throws GeneralSecurityException {
    KeyPair pair = algorithm.generate();
    int flags = DNSKEYRecord.Flags.ZONE_KEY | (secureEntryPoint ? DNSKEYRecord.Flags.SEP_KEY : 0);
    byte[] encoded = pair.getPublic().getEncoded(); // X.509 ends in the octets of a DNSKEY
    byte[] open =
        Arrays.copyOfRange(encoded, encoded.length - algorithm.publicOctets(), encoded.length);
    return new SigningKey(
        dnskey(zone, flags, algorithm, open), algorithm, pair.getPrivate(), times);
  }

  private static DNSKEYRecord dnskey(
      DnsName zone, int flags, DnssecAlgorithm algorithm, byte[] open) {
    return new DNSKEYRecord(
        zone.toName(), DClass.IN, 0, flags, DNSKEYRecord.Protocol.DNSSEC, algorithm.number(), open);
  }

  /** The same key with other times. */
  SigningKey timed(KeyTimes other) {
    return new SigningKey(key, algorithm, secret, other);
  }

  public DnsName zone() {
    return DnsName.of(key.getName());
  }

  public DnssecAlgorithm algorithm() {
    return algorithm;
  }

  public KeyTimes times() {
    return times;
  }

  /** Whether it is a KSK or a CSK, which a DS record may point to (RFC 4034 section 2.1.1). */
  public boolean secureEntryPoint() {
    return (key.getFlags() & DNSKEYRecord.Flags.SEP_KEY) != 0;
  }

  /** RFC 4034 appendix B. */
  public int tag() {
    return key.getFootprint();
  }

  /** The public half. */
  DNSKEYRecord key() {
    return key;
  }

  /** The DS record that points to it (RFC 4034 section 5.1). */
  DSRecord ds(Digest digest) {
    int number = digest == Digest.SHA256 ? DNSSEC.Digest.SHA256 : DNSSEC.Digest.SHA384;
    return new DSRecord(key.getName(), DClass.IN, 0, number, key);
  }

  /** The same in presentation format, as registrars take it. */
  public String dsText(Digest digest) {
    DSRecord ds = ds(digest);
    String hex = HexFormat.of().withUpperCase().formatHex(ds.getDigest());
    return "%s IN DS %s %s %s %s"
        .formatted(zone(), tag(), algorithm.number(), ds.getDigestID(), hex);
  }

  byte[] secretOctets() {
    return algorithm.octets(secret);
  }

  byte[] sign(byte[] data) {
    try {
      return algorithm.sign(secret, data);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("a key that signed when it was read does not any more", e);
    }
  }

  /** What the files of a zone's keys begin with. */
  static String prefix(DnsName zone) {
    String name = zone.toString().toLowerCase(Locale.ROOT);
    if (name.contains("/") || name.contains("\\")) {
      throw new IllegalArgumentException(
          zone + " cannot name a file; zones are signed whose names are letters, digits, - and _");
    }
    return "K" + name + "+";
  }

  /** What its files are called, without their endings: {@code Kexample.com.+013+12345}. */
  public String fileName() {
    return prefix(zone()) + String.format("%03d+%05d", algorithm.number(), tag());
  }

  String publicText() {
    String kind = secureEntryPoint() ? "KSK or CSK" : "ZSK";
    String made = KeyTimes.text(times.created());
    String open = Base64.getEncoder().encodeToString(key.getKey());
    return "; %s %s of %s, made %s, active from %s (UTC)\n"
            .formatted(kind, tag(), zone(), made, KeyTimes.text(times.active()))
        + "%s IN DNSKEY %s 3 %s %s\n".formatted(zone(), key.getFlags(), algorithm.number(), open);
  }

  String privateText() {
    return "Private-key-format: v1.3\nAlgorithm: %s (%s)\nPrivateKey: %s\n"
            .formatted(
                algorithm.number(), algorithm, Base64.getEncoder().encodeToString(secretOctets()))
        + line("Created", OptionalLong.of(times.created()))
        + line("Publish", times.publish())
        + line("Activate", times.activate())
        + line("Inactive", times.inactive())
        + line("Delete", times.delete());
  }

  private static String line(String name, OptionalLong seconds) {
    return seconds.isEmpty() ? "" : name + ": " + KeyTimes.text(seconds.getAsLong()) + "\n";
  }

  /**
   * Reads the two files.
   *
   * @throws IllegalArgumentException with what is wrong and what to do
   */
  static SigningKey parse(DnsName zone, String publicText, String privateText) {
    DNSKEYRecord key = parsePublic(zone, publicText);
    DnssecAlgorithm algorithm = algorithm(String.valueOf(key.getAlgorithm()));
    Map<String, String> fields = new HashMap<>();
    FIELD.matcher(privateText).results().forEach(f -> fields.put(f.group(1), f.group(2).trim()));
    int number =
        Integer.parseInt(need(fields, "Algorithm", "[0-9]{1,3}( .*)?").replaceAll(" .*", ""));
    if (number != algorithm.number()) {
      throw new IllegalArgumentException(
          ("the private key is of algorithm %s, the public one of %s; restore both files from the"
                  + " same copy")
              .formatted(number, algorithm.number()));
    }
    try {
      PrivateKey secret =
          algorithm.privateKey(
              Base64.getDecoder().decode(need(fields, "PrivateKey", "[A-Za-z0-9+/=]+")));
      KeyTimes times =
          new KeyTimes(
              KeyTimes.seconds(need(fields, "Created", "[0-9]+.*")),
              time(fields, "Publish"),
              time(fields, "Activate"),
              time(fields, "Inactive"),
              time(fields, "Delete"));
      if (key.getKey().length != algorithm.publicOctets()) {
        throw new GeneralSecurityException("not " + algorithm.publicOctets() + " octets");
      }
      if (!algorithm.verifies(key.getPublicKey(), TRIAL, algorithm.sign(secret, TRIAL))) {
        throw new GeneralSecurityException("the private and the public key do not belong together");
      }
      return new SigningKey(key, algorithm, secret, times);
    } catch (GeneralSecurityException | DNSSEC.DNSSECException e) {
      throw new IllegalArgumentException(
          "the key is broken: " + e.getMessage() + "; restore both files from a copy", e);
    }
  }

  private static OptionalLong time(Map<String, String> fields, String name) {
    String text = fields.get(name);
    return text == null ? OptionalLong.empty() : OptionalLong.of(KeyTimes.seconds(text));
  }

  private static String need(Map<String, String> fields, String name, String form) {
    String value = fields.get(name);
    if (value == null || !value.matches(form)) {
      throw new IllegalArgumentException(
          "\""
              + name
              + ":\" is missing or unreadable in the private file; restore it from a copy, or make"
              + " a key with mpp dns keygen");
    }
    return value;
  }

  private static DNSKEYRecord parsePublic(DnsName zone, String text) {
    List<String> records =
        text.lines().map(String::trim).filter(l -> !l.isEmpty() && !l.startsWith(";")).toList();
    String[] words = records.isEmpty() ? new String[0] : records.getFirst().split("\\s+");
    int at = Arrays.asList(words).indexOf("DNSKEY");
    if (at < 1 || words.length < at + 5 || records.size() != 1) {
      throw new IllegalArgumentException(
          "the public file has no single line NAME IN DNSKEY FLAGS 3 ALGORITHM KEY; restore it");
    }
    if (!DnsName.of(words[0]).equals(zone)) {
      throw new IllegalArgumentException(
          "the public file is of " + words[0] + ", not " + zone + "; restore it");
    }
    if (!words[at + 1].matches("256|257") || !words[at + 2].equals("3")) {
      throw new IllegalArgumentException(
          "flags "
              + words[at + 1]
              + " are not used here: 257 is a KSK or CSK, 256 a ZSK; a revoked key is removed");
    }

    String base64 = String.join("", List.of(words).subList(at + 4, words.length));
    int flags = Integer.parseInt(words[at + 1]);
    return dnskey(zone, flags, algorithm(words[at + 3]), Base64.getDecoder().decode(base64));
  }

  /** By its number or its mnemonic. */
  private static DnssecAlgorithm algorithm(String word) {
    for (DnssecAlgorithm offered : DnssecAlgorithm.values()) {
      if (word.matches("0*" + offered.number()) || word.equalsIgnoreCase(offered.name())) {
        return offered;
      }
    }
    throw new IllegalArgumentException(
        "algorithm " + word + " is not offered; 13 (ecdsap256sha256) and 15 (ed25519) are");
  }

  @Override
  public String toString() {
    return fileName();
  }
}
