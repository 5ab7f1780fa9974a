package dev.mpp.dns.zonefile;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.DNSSEC;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Tokenizer;
import org.xbill.DNS.Type;

/**
 * The data of one record from its text. dnsjava reads it; here is where that differs from name
 * servers.
 */
final class MasterData {
  /** Types whose data is names and numbers: no other character has any business there. */
  private static final Set<Integer> OF_NAMES =
      Set.of(Type.NS, Type.CNAME, Type.SOA, Type.PTR, Type.MX, Type.SRV, Type.DNAME);

  /** How the data of a type is written, for who wrote it otherwise. */
  private static final Map<Integer, String> FORMS =
      Map.ofEntries(
          Map.entry(Type.A, "192.0.2.1"),
          Map.entry(Type.AAAA, "2001:db8::1"),
          Map.entry(Type.NS, "ns1.example.com."),
          Map.entry(Type.CNAME, "www.example.com."),
          Map.entry(Type.PTR, "www.example.com."),
          Map.entry(Type.DNAME, "example.net."),
          Map.entry(Type.SOA, "ns1.example.com. hostmaster.example.com. SERIAL 3600 600 604800 60"),
          Map.entry(Type.MX, "10 mail.example.com."),
          Map.entry(Type.TXT, "\"text of at most 255 octets\" \"and more\""),
          Map.entry(Type.SRV, "PRIORITY WEIGHT PORT www.example.com."),
          Map.entry(Type.CAA, "0 issue \"ca.example.net\""),
          Map.entry(Type.DS, "KEYTAG ALGORITHM DIGESTTYPE HEX"),
          Map.entry(Type.SSHFP, "4 2 HEX"),
          Map.entry(Type.TLSA, "3 1 1 HEX"),
          Map.entry(Type.HTTPS, "1 . alpn=h2,h3"),
          Map.entry(Type.SVCB, "1 www.example.com. alpn=dot"),
          Map.entry(Type.NAPTR, "100 10 \"S\" \"SIP+D2U\" \"\" _sip._udp.example.com."),
          Map.entry(Type.URI, "10 1 \"https://www.example.com/\""),
          Map.entry(Type.LOC, "52 22 23 N 4 53 32 E 0m"));

  /** An escape before such an octet means nothing. */
  private static final Pattern PAST_ASCII = Pattern.compile("\\\\?[\u0080-\u00ff]");

  private static final Pattern LONG_GROUP = Pattern.compile("[0-9a-fA-F]{5,}");

  private static final Pattern QUOTED = Pattern.compile("\"(?:\\\\.|[^\"\\\\])*+\"");

  private static final Pattern UPPER_KEY = Pattern.compile("\\s[a-z0-9-]*[A-Z][A-Za-z0-9-]*=");

  private static final Pattern NO_BASE64 =
      Pattern.compile("\\sech=\"?[^\\s\"]*[^\\s\"A-Za-z0-9+/=].*");

  /** What dnsjava reads as if the name were there, though the octets are meant. */
  private static final Pattern NUMBERED = Pattern.compile("\\skey[0-6]=");

  private static final int KEY_HEADER = 4;

  private MasterData() {}

  /** Octets past ASCII are escaped: dnsjava would encode each of them as a character. */
  static Tokenizer words(String text) {
    String ascii =
        text.chars().anyMatch(c -> c >= 0x80)
            ? PAST_ASCII
                .matcher(text)
                .replaceAll(c -> "\\\\" + (int) c.group().charAt(c.group().length() - 1))
            : text;
    byte[] octets = ascii.getBytes(StandardCharsets.US_ASCII);
    return new Tokenizer(new BufferedInputStream(new ByteArrayInputStream(octets), 64));
  }

  /**
   * Reads the rest of an entry.
   *
   * @param text the whole entry
   * @throws IllegalArgumentException with what is wrong and how to write it
   */
  static Rdata read(int type, Tokenizer words, @Nullable Name origin, String text) {
    if (OF_NAMES.contains(type)) {
      requireAscii(text.strip());
    }
    if (!text.contains("\\#")) {
      requireSpelling(type, text);
    }
    Rdata data;
    try {
      data = data(type, words, origin);
    } catch (IOException | RuntimeException e) { // dnsjava throws of several kinds at odd input
      String form = FORMS.getOrDefault(type, "\\# LENGTH HEX");
      throw new IllegalArgumentException(
          Type.string(type) + ": " + reason(e) + "; the form is " + form, e);
    }
    if ((type == Type.DNSKEY || type == Type.CDNSKEY) && data.octets().length <= KEY_HEADER) {
      throw new IllegalArgumentException("the key is missing; write FLAGS 3 ALGORITHM BASE64");
    }
    return data;
  }

  /** Refuses what dnsjava takes and no name server does. */
  private static void requireSpelling(int type, String text) {
    if (type == Type.AAAA) {
      String address = text.strip().replaceFirst("(?s).*\\s", "");
      refuse(LONG_GROUP, address, "has more than four digits between colons; remove zeros");
    } else if (type == Type.HTTPS || type == Type.SVCB) {
      String unquoted = QUOTED.matcher(text).replaceAll("\"\"");
      refuse(UPPER_KEY, unquoted, "is no parameter; write it in small letters");
      refuse(
          NUMBERED, unquoted, "has a name; write mandatory, alpn, port, ipv4hint, ech, ipv6hint");
      refuse(NO_BASE64, text, "is not Base64");
    }
  }

  private static void refuse(Pattern wrong, String text, String why) {
    Matcher found = wrong.matcher(text);
    if (found.find()) {
      throw new IllegalArgumentException("\"" + found.group().strip() + "\" " + why);
    }
  }

  private static Rdata data(int type, Tokenizer words, @Nullable Name origin) throws IOException {
    Tokenizer.Token first = words.get();
    words.unget();
    if (type == Type.SVCB || type == Type.HTTPS) {
      return service(type, first, words, origin);
    }
    if (first.type() == Tokenizer.IDENTIFIER && first.value().equals("\\#")) {
      return byDnsjava(type, words, origin);
    }
    return switch (type) {
      case Type.NID, Type.L32, Type.L64, Type.LP, Type.EUI48, Type.EUI64, Type.CSYNC ->
          late(type, words, origin);
      case Type.DS, Type.CDS -> byDnsjava(type, words(numbered(all(words))), origin);
      case Type.LOC -> byDnsjava(type, words(withSeconds(all(words))), origin);
      case Type.CAA -> byDnsjava(type, words(withSmallTag(all(words))), origin);
      default -> byDnsjava(type, words, origin);
    };
  }

  private static Rdata byDnsjava(int type, Tokenizer words, @Nullable Name origin)
      throws IOException {
    return Rdata.of(Record.fromString(Name.root, type, DClass.IN, 0, words, origin));
  }

  @SuppressWarnings("deprecation") // there is no other way to change a word that is read again
  private static Rdata service(
      int type, Tokenizer.Token priority, Tokenizer words, @Nullable Name origin)
      throws IOException {
    // dnsjava refuses parameters beside 0, where they mean nothing (RFC 9460 section 2.4.2).
    boolean alias = priority.isString() && priority.value().matches("0+");
    if (alias) {
      priority.value = "1";
    }
    byte[] data = byDnsjava(type, words, origin).octets();
    data[1] = alias ? 0 : data[1];
    // Validators differ in whether the name in here is signed as it is or in small letters.
    for (int label = 2; data[label] != 0; label += 1 + data[label]) {
      for (int i = label + 1; i <= label + data[label]; i++) {
        data[i] = DnsName.toLower(data[i]);
      }
    }
    return Rdata.opaque(type, data);
  }

  private static List<String> all(Tokenizer words) throws IOException {
    List<String> all = new ArrayList<>();
    for (Tokenizer.Token word = words.get(); word.isString(); word = words.get()) {
      all.add(word.value());
    }
    return all;
  }

  /** Tags mean the same in letters of any case (RFC 8659 section 4.1). */
  private static String withSmallTag(List<String> words) {
    if (words.size() > 2) {
      words.set(1, words.get(1).toLowerCase(Locale.ROOT));
    }
    for (int i = 2; i < words.size(); i++) {
      words.set(i, "\"" + words.get(i) + "\"");
    }
    return String.join(" ", words);
  }

  /** The algorithm by its number, where it was named. */
  private static String numbered(List<String> words) {
    if (words.size() > 1) {
      int algorithm = DNSSEC.Algorithm.value(words.get(1));
      words.set(1, algorithm <= 0 ? words.get(1) : Integer.toString(algorithm));
    }
    return String.join(" ", words);
  }

  /** Degrees, minutes and seconds, where the last ones were left out (RFC 1876 section 3). */
  private static String withSeconds(List<String> words) {
    List<String> out = new ArrayList<>();
    int numbers = 0;
    for (String word : words) {
      if (word.matches("[NSEWnsew]")) {
        for (; numbers < 3; numbers++) {
          out.add("0");
        }
        numbers = 0;
      } else {
        numbers++;
      }
      out.add(word);
    }
    return String.join(" ", out);
  }

  /** Data of types that dnsjava knows by name only (RFC 6742, RFC 7043, RFC 7477). */
  private static Rdata late(int type, Tokenizer words, @Nullable Name origin) throws IOException {
    DNSOutput out = new DNSOutput();
    if (type == Type.CSYNC) {
      out.writeU32(words.getUInt32());
    }
    if (type != Type.EUI48 && type != Type.EUI64) {
      out.writeU16(words.getUInt16());
    }
    out.writeByteArray(
        switch (type) {
          case Type.EUI48 -> groups(words.getString(), "-", 1, 6);
          case Type.EUI64 -> groups(words.getString(), "-", 1, 8);
          case Type.NID, Type.L64 -> groups(words.getString(), ":", 2, 4);
          case Type.L32 -> words.getAddressBytes(1);
          case Type.LP -> words.getName(origin).toWire();
          default -> bitmap(all(words));
        });
    if (!words.get().isEOL()) {
      throw new IllegalArgumentException("more words than the data has; remove the last");
    }
    return Rdata.opaque(type, out.toByteArray());
  }

  /** Types as NSEC has them behind its name. */
  private static byte[] bitmap(List<String> types) {
    for (String type : types) {
      if (Type.value(type) < 0) {
        throw new IllegalArgumentException("\"" + type + "\" is no type");
      }
    }
    byte[] nsec = Rdata.nsec(DnsName.ROOT, types.stream().map(Type::value).toList()).octets();
    return Arrays.copyOfRange(nsec, DnsName.ROOT.length(), nsec.length);
  }

  /** Hexadecimal numbers of a fixed width; with two octets each, zeros in front may be missing. */
  private static byte[] groups(String text, String between, int octets, int count) {
    String[] groups = text.split(between, -1);
    if (groups.length != count) {
      throw new IllegalArgumentException(
          "\"" + text + "\" has not " + count + " numbers with \"" + between + "\" between them");
    }
    StringBuilder all = new StringBuilder();
    for (String group : groups) {
      all.append("0".repeat(octets == 1 ? 0 : Math.max(0, 4 - group.length()))).append(group);
    }
    byte[] data = HexFormat.of().parseHex(all);
    if (data.length != octets * count) {
      throw new IllegalArgumentException("\"" + text + "\" has a number that is too long or short");
    }
    return data;
  }

  /**
   * @param text a character for each octet
   * @throws IllegalArgumentException if it has others than ASCII, which no name should have
   */
  static void requireAscii(String text) {
    if (text.chars().anyMatch(c -> c >= 0x7f)) {
      throw new IllegalArgumentException(
          "\""
              + new String(text.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)
              + "\" has a character that is not printable ASCII; write IDNs in their xn-- form");
    }
  }

  /** What dnsjava or this reader says, without the place that only dnsjava believes in. */
  static String reason(Exception e) {
    String message = e.getMessage();
    if (e instanceof TextParseException && message != null) {
      return message.replaceFirst("^<none>:[0-9]+: ", "");
    }
    return message == null ? "cannot be read" : message;
  }
}
