package dev.mpp.dns.zonefile;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.ExtraRecords;
import dev.mpp.dns.zone.ExtraRecords.LocatedRecord;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import dev.mpp.dns.zonefile.ZoneFileSplitter.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Name;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Tokenizer;
import org.xbill.DNS.Type;

/**
 * Parses a master file (RFC 1035 section 5, RFC 2308 section 4) with one zone, whose apex is the
 * SOA's owner. Accepts the same input as BIND, NSD and Knot, and reports all problems at once.
 *
 * <p>Uses dnsjava's parsers per entry. Its {@code Master} class is unsuitable because it stops at
 * the first error, includes any file on the host, and resolves a relative {@code $ORIGIN} against
 * the root.
 */
public final class ZoneFile {
  /**
   * Kept small because the event-loop thread rebuilds the generated zone on every lease store
   * change.
   */
  private static final int MAX_EXTRA_RECORDS = 1_000;

  public static final int MAX_EXTRA_BYTES = 1 << 20;

  /** Applies to all files combined, counting every inclusion. */
  private static final int MAX_TOTAL_BYTES = 4 << 20;

  private static final int MAX_INCLUDE_DEPTH = 16;
  private static final int MAX_PROBLEMS = 1000;
  private static final long MAX_TTL_SECONDS = Integer.MAX_VALUE;

  private final List<String> problems = new ArrayList<>();
  private final List<LocatedRecord> records = new ArrayList<>();
  private final Consumer<Path> onFileOpened;

  /** The zone file's directory; null when parsing text, where includes are not allowed. */
  private @Nullable Path includeRoot;

  private int totalBytes;
  private @Nullable Name origin;
  private @Nullable Name owner;
  private @Nullable Long defaultTtl;
  private @Nullable Long lastTtl;

  private ZoneFile(Consumer<Path> onFileOpened) {
    this.onFileOpened = onFileOpened;
  }

  /**
   * Reads a file, and those that it includes.
   *
   * @throws ZoneFileException if it cannot be read or served
   */
  public static Zone read(Path file) throws ZoneFileException {
    return read(file, 0, read -> {});
  }

  /**
   * Reads a file and its includes.
   *
   * @param serialOffset added to the SOA serial
   * @param onFileOpened receives every opened file, even on errors, so that the caller can watch
   *     for changes
   */
  public static Zone read(Path file, long serialOffset, Consumer<Path> onFileOpened)
      throws ZoneFileException {
    ZoneFile reader = new ZoneFile(onFileOpened);
    onFileOpened.accept(file);
    try {
      String text = reader.readLatin1(file);
      reader.includeRoot = file.toRealPath().getParent();
      reader.parseEntries(file.toString(), text, 0);
    } catch (IOException e) {
      throw new ZoneFileException(List.of(String.valueOf(e.getMessage())));
    }
    return reader.buildZone(file.toString(), serialOffset);
  }

  /**
   * Parses a zone from text. Includes are not allowed.
   *
   * @param name the source name for error messages
   */
  public static Zone parse(String name, String text) throws ZoneFileException {
    ZoneFile reader = new ZoneFile(file -> {});
    reader.readText(name, text);
    return reader.buildZone(name, 0);
  }

  /**
   * Parses records to add to a generated zone. SOA records, apex NS records and includes are not
   * allowed.
   *
   * @param name the source name for error messages
   * @param apex the origin of relative names, with a trailing dot
   */
  public static ExtraRecords parseExtraRecords(String name, String text, String apex)
      throws ZoneFileException {
    DnsName zone = DnsName.of(apex);
    ZoneFile reader = new ZoneFile(file -> {});
    reader.origin = zone.toName().canonicalize();
    if (text.length() > MAX_EXTRA_BYTES) {
      throw new ZoneFileException(
          List.of(name + ": larger than 1 MiB; move the records to a separate delegated zone"));
    }
    reader.readText(name, text);
    if (reader.records.size() > MAX_EXTRA_RECORDS) {
      reader.addProblem(
          name,
          "%d records exceed this zone's limit of %d; move them to a separate delegated zone"
              .formatted(reader.records.size(), MAX_EXTRA_RECORDS));
    }
    for (LocatedRecord p : reader.records) {
      int type = p.data().type();
      if (type == Type.SOA || (type == Type.NS && p.owner().equals(zone))) {
        reader.addProblem(
            p.location(), "MPP generates the zone's SOA and NS records; remove the record");
      } else if (!p.owner().isAtOrBelow(zone)) {
        reader.addProblem(p.location(), p.owner() + " is not in zone " + zone);
      }
    }
    reader.throwIfProblems();
    return new ExtraRecords(reader.records);
  }

  private void addProblem(String location, String message) {
    addProblem(location + ": " + message);
  }

  private void addProblem(String message) {
    if (problems.size() < MAX_PROBLEMS) {
      problems.add(message);
    }
  }

  private void throwIfProblems() throws ZoneFileException {
    if (!problems.isEmpty()) {
      throw new ZoneFileException(problems);
    }
  }

  /**
   * Builds the zone from the parsed records, or throws with the problems found.
   *
   * @param name the file name for error messages
   * @param serialOffset the amount added to the SOA serial
   */
  private Zone buildZone(String name, long serialOffset) throws ZoneFileException {
    List<LocatedRecord> soas = records.stream().filter(p -> p.data().type() == Type.SOA).toList();
    if (soas.isEmpty()) {
      addProblem(name + ":1", "no SOA record; a zone file needs exactly one, at the zone apex");
      throw new ZoneFileException(problems);
    }
    LocatedRecord soa = soas.getFirst();
    soas.stream()
        .filter(p -> !p.owner().equals(soa.owner()) || !p.data().equals(soa.data()))
        .findFirst()
        .ifPresent(
            p -> addProblem(p.location(), "a second SOA record; a file may contain only one zone"));
    throwIfProblems();
    ZoneBuilder zone = new ZoneBuilder(soa.owner(), soa.ttl(), soa.data());
    records.removeIf(p -> p.data().type() == Type.SOA);
    for (LocatedRecord record : records) {
      try {
        record.addTo(zone);
      } catch (IllegalArgumentException e) {
        addProblem(RdataParser.errorMessage(e));
      }
    }
    throwIfProblems();
    try {
      return zone.serial(soa.data().serial() + serialOffset).build();
    } catch (IllegalArgumentException e) {
      throw new ZoneFileException(List.of(name + ": " + e.getMessage()));
    }
  }

  /**
   * Parses zone file text.
   *
   * @param name the source name for error messages
   */
  private void readText(String name, String text) {
    parseEntries(
        name, new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1), 0);
  }

  /**
   * Parses all entries of one file.
   *
   * @param text one character per byte
   * @param depth the include nesting depth
   */
  private void parseEntries(String file, String text, int depth) {
    for (Entry entry :
        ZoneFileSplitter.split(text, (line, message) -> addProblem(file + ":" + line, message))) {
      String location = file + ":" + entry.line();
      try {
        Tokenizer tokens = RdataParser.tokenize(entry.text());
        String first = entry.inheritsOwner() ? null : tokens.getString();
        if (first != null && first.startsWith("$")) {
          parseDirective(first.toUpperCase(Locale.ROOT), tokens, file, depth);
        } else {
          parseRecord(location, first, tokens, entry.text());
        }
      } catch (IOException | IllegalArgumentException e) {
        addProblem(location, RdataParser.errorMessage(e));
      }
    }
  }

  /**
   * Applies an {@code $ORIGIN}, {@code $TTL} or {@code $INCLUDE} directive.
   *
   * @param depth the current nesting level of included files
   */
  private void parseDirective(String directive, Tokenizer tokens, String file, int depth)
      throws IOException {
    switch (directive) {
      case "$ORIGIN" -> {
        origin = parseName(requireArgument(directive, tokens));
        requireEndOfLine(directive, tokens);
      }
      case "$TTL" -> {
        String text = requireArgument(directive, tokens);
        defaultTtl = parseTtl(text);
        if (defaultTtl == null) {
          throw new IllegalArgumentException(
              "invalid $TTL \"" + text + "\"; use seconds or a duration such as 1h");
        }
        requireEndOfLine(directive, tokens);
      }
      case "$INCLUDE" -> include(tokens, file, depth);
      default ->
          throw new IllegalArgumentException(
              directive + " is not supported; use $ORIGIN, $TTL or $INCLUDE");
    }
  }

  private static String requireArgument(String directive, Tokenizer tokens) throws IOException {
    Tokenizer.Token word = tokens.get();
    if (!word.isString()) {
      throw new IllegalArgumentException(directive + " takes one value; add it");
    }
    return word.value();
  }

  private static void requireEndOfLine(String directive, Tokenizer tokens) throws IOException {
    if (!tokens.get().isEOL()) {
      throw new IllegalArgumentException(directive + " takes one value; remove the rest");
    }
  }

  /** Processes {@code $INCLUDE FILE [ORIGIN]}, then restores the previous origin and owner. */
  private void include(Tokenizer tokens, String includingFile, int depth) throws IOException {
    String name = requireArgument("$INCLUDE", tokens);
    Tokenizer.Token originToken = tokens.get();
    Name outerOrigin = origin;
    Name outerOwner = owner;
    Name innerOrigin = originToken.isString() ? parseName(originToken.value()) : outerOrigin;
    if (originToken.isString()) {
      requireEndOfLine("$INCLUDE", tokens);
    }
    if (includeRoot == null) {
      throw new IOException(
          "$INCLUDE is supported only by the mpp dns commands; put the records in this file");
    }
    if (depth >= MAX_INCLUDE_DEPTH) {
      throw new IOException(
          "$INCLUDE is circular or nested more than " + MAX_INCLUDE_DEPTH + " levels deep");
    }
    Path file = Path.of(includingFile).resolveSibling(name);
    onFileOpened.accept(file);
    // The file may have been replaced by a symlink since it was checked.
    String text = readLatin1(resolveInside(includeRoot, file), LinkOption.NOFOLLOW_LINKS);
    origin = innerOrigin;
    parseEntries(file.toString(), text, depth + 1);
    origin = outerOrigin;
    owner = outerOwner;
  }

  /**
   * Resolves symlinks and requires a regular file inside the zone file's directory, so that a zone
   * author cannot publish other files of the host.
   */
  private static Path resolveInside(Path includeRoot, Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(file + ": no such file; check the path");
    }
    Path real = file.toRealPath();
    if (!real.startsWith(includeRoot)) {
      throw new IOException(
          file + " is outside the zone file's directory " + includeRoot + "; copy it there");
    }
    if (!Files.isRegularFile(real)) {
      throw new IOException(file + " is not a regular file; check the path");
    }
    return real;
  }

  /** Reads a file as one character per byte, enforcing the total size limit. */
  private String readLatin1(Path file, OpenOption... options) throws IOException {
    try (InputStream in = Files.newInputStream(file, options)) {
      byte[] read = in.readNBytes(MAX_TOTAL_BYTES - totalBytes + 1);
      totalBytes += read.length;
      if (totalBytes > MAX_TOTAL_BYTES) {
        throw new IOException(
            file + ": larger than 4 MiB with its included files; MPP supports only small zones");
      }
      String text = new String(read, StandardCharsets.ISO_8859_1);
      if (Stream.of("\u00ef\u00bb\u00bf", "\u00ff\u00fe", "\u00fe\u00ff")
          .anyMatch(text::startsWith)) {
        throw new IOException(
            file + ": begins with a byte order mark; convert it to UTF-8 without one");
      }
      return text;
    } catch (NoSuchFileException e) {
      throw new IOException(file + ": no such file; check the path", e);
    } catch (AccessDeniedException e) {
      throw new IOException(file + ": permission denied; check the file's owner and mode", e);
    }
  }

  /**
   * Parses one record.
   *
   * @param ownerText null to inherit the previous entry's owner
   */
  private void parseRecord(
      String location, @Nullable String ownerText, Tokenizer tokens, String text)
      throws IOException {
    if (ownerText != null) {
      // If this owner is invalid, later entries must not inherit the previous one.
      owner = null;
      RdataParser.requireAscii(text.strip().split("\\s", 2)[0]);
      owner = parseName(ownerText);
    }
    if (owner == null) {
      throw new IllegalArgumentException(
          "the line starts with whitespace, but there is no previous owner name; add the name");
    }
    // TTL and class in any order, then the type.
    Long ttl = null;
    boolean classSeen = false;
    for (Tokenizer.Token token = tokens.get(); token.isString(); token = tokens.get()) {
      String word = token.value();
      if (ttl == null && parseTtl(word) != null) {
        ttl = parseTtl(word);
      } else if (!classSeen && word.matches("(?i)IN|CLASS1")) {
        classSeen = true;
      } else {
        Rdata data = RdataParser.parse(parseType(word), tokens, origin, text);
        records.add(new LocatedRecord(location, DnsName.of(owner), effectiveTtl(ttl, data), data));
        return;
      }
    }
    throw new IllegalArgumentException("no type; write NAME TTL IN TYPE DATA");
  }

  /** Returns the numeric code of a record type, rejecting unknown and query-only types. */
  private static int parseType(String word) {
    int type = Type.value(word);
    if (type < 0) {
      throw new IllegalArgumentException(
          "\""
              + word
              + "\" is not a known TTL, class or type; write other types as TYPE123"
              + (DClass.value(word) >= 0 ? "; only class IN is supported" : ""));
    }
    if (Rdata.isMeta(type)) {
      throw new IllegalArgumentException(
          word + " is a query type and cannot be stored; remove the record");
    }
    return type;
  }

  /**
   * Returns the explicit TTL, else {@code $TTL} (RFC 2308 section 4), else the last explicit TTL
   * (RFC 1035 section 5.1).
   */
  private long effectiveTtl(@Nullable Long explicitTtl, Rdata data) {
    if (explicitTtl != null) {
      lastTtl = explicitTtl;
      return explicitTtl;
    }
    if (defaultTtl != null) {
      return defaultTtl;
    }
    if (lastTtl == null && data.type() == Type.SOA) {
      lastTtl = Math.min(data.minimum(), MAX_TTL_SECONDS);
    }
    if (lastTtl == null) {
      throw new IllegalArgumentException("no TTL; put \"$TTL 300\" at the top of the file");
    }
    return lastTtl;
  }

  /**
   * Parses seconds or a form such as {@code 1h30m} with the units w, d, h, m and s. Returns null if
   * the text is no TTL, and 0 above 2^31-1 (RFC 2181 section 8).
   */
  private static @Nullable Long parseTtl(String text) {
    if (!text.matches("[0-9]{1,10}|([0-9]{1,10}[wdhmsWDHMS]){1,16}")) {
      return null;
    }
    try {
      long seconds = org.xbill.DNS.TTL.parse(text, false);
      return seconds > MAX_TTL_SECONDS ? 0 : seconds;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** Parses a domain name, resolving a relative name against the current origin. */
  private Name parseName(String text) throws TextParseException {
    Name name = Name.fromString(text, origin);
    if (!name.isAbsolute()) {
      throw new IllegalArgumentException(
          ("\"%s\" is relative, but no origin is set; end it with a dot or put"
                  + " \"$ORIGIN example.com.\" at the top of the file")
              .formatted(text));
    }
    return name;
  }
}
