package dev.mpp.dns.zonefile;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.ExtraRecords;
import dev.mpp.dns.zone.ExtraRecords.Placed;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import dev.mpp.dns.zonefile.MasterEntries.Entry;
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
 * Reads a zone in master file format (RFC 1035 section 5, RFC 2308 section 4): one zone a file, its
 * apex where the SOA is. What BIND, NSD and Knot take is taken, what they refuse is refused. Every
 * problem of a file is reported, not just the first.
 *
 * <p>The parsers are dnsjava's, entry by entry. Its {@code Master} would end at the first problem,
 * include any file of the host, and take a relative {@code $ORIGIN} for one below the root.
 */
public final class ZoneFile {
  /**
   * Of {@link #extra}: the zone that they join is built anew whenever the ledger moves, by the
   * thread that decides.
   */
  private static final int MOST_EXTRA = 1_000;

  private static final int MOST_EXTRA_OCTETS = 1 << 20;

  /** Of all files together, each as often as it is included. */
  private static final int MOST_OCTETS = 4 << 20;

  private static final int DEEPEST = 16;
  private static final int MOST_PROBLEMS = 1000;
  private static final long TTL_MOST = Integer.MAX_VALUE;

  private final List<String> problems = new ArrayList<>();
  private final List<Placed> records = new ArrayList<>();
  private final Consumer<Path> opened;

  /** Of the zone's own file; null for text, which includes nothing. */
  private @Nullable Path folder;

  private int octets;
  private @Nullable Name origin;
  private @Nullable Name owner;
  private @Nullable Long usualTtl;
  private @Nullable Long lastTtl;

  private ZoneFile(Consumer<Path> opened) {
    this.opened = opened;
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
   * The same.
   *
   * @param more is added to its serial
   * @param files gets every file that is opened, also when one is wrong: what to look at for
   *     changes
   */
  public static Zone read(Path file, long more, Consumer<Path> files) throws ZoneFileException {
    ZoneFile reader = new ZoneFile(files);
    files.accept(file);
    try {
      String text = reader.content(file);
      reader.folder = file.toRealPath().getParent();
      reader.readOctets(file.toString(), text, 0);
    } catch (IOException e) {
      throw new ZoneFileException(List.of(String.valueOf(e.getMessage())));
    }
    return reader.zone(file.toString(), more);
  }

  /**
   * Reads text, which cannot include files.
   *
   * @param name what problems call it
   */
  public static Zone parse(String name, String text) throws ZoneFileException {
    ZoneFile reader = new ZoneFile(file -> {});
    reader.readText(name, text);
    return reader.zone(name, 0);
  }

  /**
   * Reads the records of a file without SOA and NS, which are to join a zone that is built
   * otherwise; names are relative to that zone's apex. It cannot include files.
   *
   * @param name what problems call it
   * @param apex with a final dot
   */
  public static ExtraRecords extra(String name, String text, String apex) throws ZoneFileException {
    DnsName zone = DnsName.of(apex);
    ZoneFile reader = new ZoneFile(file -> {});
    reader.origin = zone.toName().canonicalize();
    if (text.length() > MOST_EXTRA_OCTETS) {
      throw new ZoneFileException(
          List.of(name + ": larger than 1 MiB; delegate a zone of its own for that many records"));
    }
    reader.readText(name, text);
    if (reader.records.size() > MOST_EXTRA) {
      reader.problem(
          name,
          "%d records, and at most %d can join this zone; delegate a zone of its own for them"
              .formatted(reader.records.size(), MOST_EXTRA));
    }
    for (Placed p : reader.records) {
      int type = p.data().type();
      if (type == Type.SOA || (type == Type.NS && p.owner().equals(zone))) {
        reader.problem(p.place(), "SOA and NS of the zone are made by the node; remove the record");
      } else if (!p.owner().isAtOrBelow(zone)) {
        reader.problem(p.place(), p.owner() + " is not in zone " + zone);
      }
    }
    reader.finish();
    return new ExtraRecords(reader.records);
  }

  private void problem(String place, String what) {
    problem(place + ": " + what);
  }

  private void problem(String whole) {
    if (problems.size() < MOST_PROBLEMS) {
      problems.add(whole);
    }
  }

  /**
   * @throws ZoneFileException with all problems, if there are any
   */
  private void finish() throws ZoneFileException {
    if (!problems.isEmpty()) {
      throw new ZoneFileException(problems);
    }
  }

  private Zone zone(String name, long more) throws ZoneFileException {
    List<Placed> soas = records.stream().filter(p -> p.data().type() == Type.SOA).toList();
    if (soas.isEmpty()) {
      problem(name + ":1", "no SOA record; a zone file has exactly one, at the zone's name");
      throw new ZoneFileException(problems);
    }
    Placed soa = soas.getFirst();
    soas.stream()
        .filter(p -> !p.owner().equals(soa.owner()) || !p.data().equals(soa.data()))
        .findFirst()
        .ifPresent(p -> problem(p.place(), "a second SOA record; one zone a file"));
    finish();
    ZoneBuilder zone = new ZoneBuilder(soa.owner(), soa.ttl(), soa.data());
    records.removeIf(p -> p.data().type() == Type.SOA);
    for (Placed record : records) {
      try {
        record.addTo(zone);
      } catch (IllegalArgumentException e) {
        problem(MasterData.reason(e));
      }
    }
    finish();
    try {
      return zone.serial(soa.data().serial() + more).build();
    } catch (IllegalArgumentException e) {
      throw new ZoneFileException(List.of(name + ": " + e.getMessage()));
    }
  }

  private void readText(String name, String text) {
    readOctets(
        name, new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1), 0);
  }

  /**
   * @param text a character for each octet
   * @param depth how many files lie around it
   */
  private void readOctets(String file, String text, int depth) {
    for (Entry entry : MasterEntries.of(text, (line, what) -> problem(file + ":" + line, what))) {
      String place = file + ":" + entry.line();
      try {
        Tokenizer words = MasterData.words(entry.text());
        String first = entry.startsBlank() ? null : words.getString();
        if (first != null && first.startsWith("$")) {
          directive(first.toUpperCase(Locale.ROOT), words, file, depth);
        } else {
          record(place, first, words, entry.text());
        }
      } catch (IOException | IllegalArgumentException e) {
        problem(place, MasterData.reason(e));
      }
    }
  }

  private void directive(String what, Tokenizer words, String file, int depth) throws IOException {
    switch (what) {
      case "$ORIGIN" -> {
        origin = name(value(what, words));
        end(what, words);
      }
      case "$TTL" -> {
        String text = value(what, words);
        usualTtl = ttl(text);
        if (usualTtl == null) {
          throw new IllegalArgumentException("$TTL is \"" + text + "\"; write seconds, or 1h");
        }
        end(what, words);
      }
      case "$INCLUDE" -> include(words, file, depth);
      default ->
          throw new IllegalArgumentException(
              what + " is not known; there are $ORIGIN, $TTL and $INCLUDE");
    }
  }

  private static String value(String what, Tokenizer words) throws IOException {
    Tokenizer.Token word = words.get();
    if (!word.isString()) {
      throw new IllegalArgumentException(what + " takes one value; add it");
    }
    return word.value();
  }

  private static void end(String what, Tokenizer words) throws IOException {
    if (!words.get().isEOL()) {
      throw new IllegalArgumentException(what + " takes one value; remove the rest");
    }
  }

  /** {@code $INCLUDE FILE [ORIGIN]}; origin and owner are afterwards what they were before. */
  private void include(Tokenizer words, String from, int depth) throws IOException {
    String name = value("$INCLUDE", words);
    Tokenizer.Token below = words.get();
    Name outerOrigin = origin;
    Name outerOwner = owner;
    Name innerOrigin = below.isString() ? name(below.value()) : outerOrigin;
    if (below.isString()) {
      end("$INCLUDE", words);
    }
    if (folder == null) {
      throw new IOException(
          "$INCLUDE works in files of mpp dns only; write the records into this file");
    }
    if (depth >= DEEPEST) {
      throw new IOException(
          "files that include each other, or more than " + DEEPEST + " within one another");
    }
    Path file = Path.of(from).resolveSibling(name);
    opened.accept(file);
    // What was a file when it was looked at may be a link by now.
    String text = content(within(folder, file), LinkOption.NOFOLLOW_LINKS);
    origin = innerOrigin;
    readOctets(file.toString(), text, depth + 1);
    origin = outerOrigin;
    owner = outerOwner;
  }

  /**
   * Only what lies in the folder of the zone's file, or below it, may be included, links followed:
   * whoever may write a zone must not make the server publish other files of the host.
   */
  private static Path within(Path folder, Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(file + ": no such file; check the path");
    }
    Path real = file.toRealPath();
    if (!real.startsWith(folder)) {
      throw new IOException(
          file + " does not lie in " + folder + ", the zone file's folder; copy it there");
    }
    if (!Files.isRegularFile(real)) {
      throw new IOException(file + " is no regular file; check the path");
    }
    return real;
  }

  /** A character for each octet. */
  private String content(Path file, OpenOption... how) throws IOException {
    try (InputStream in = Files.newInputStream(file, how)) {
      byte[] read = in.readNBytes(MOST_OCTETS - octets + 1);
      octets += read.length;
      if (octets > MOST_OCTETS) {
        throw new IOException(
            file + ": larger than 4 MiB with what it includes; this server is for small zones");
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
      throw new IOException(file + ": this user may not read it; check its mode", e);
    }
  }

  /**
   * @param named the owner as written; null for that of the entry before
   */
  private void record(String place, @Nullable String named, Tokenizer words, String text)
      throws IOException {
    if (named != null) {
      owner = null; // a broken owner must not leave the next entries to the one before it
      MasterData.requireAscii(text.strip().split("\\s", 2)[0]);
      owner = name(named);
    }
    if (owner == null) {
      throw new IllegalArgumentException(
          "the line starts with a blank, but no name stands before it; write the name");
    }
    // TTL and class in any order, then the type.
    Long ttl = null;
    boolean classSeen = false;
    for (Tokenizer.Token token = words.get(); token.isString(); token = words.get()) {
      String word = token.value();
      if (ttl == null && ttl(word) != null) {
        ttl = ttl(word);
      } else if (!classSeen && word.matches("(?i)IN|CLASS1")) {
        classSeen = true;
      } else {
        Rdata data = MasterData.read(type(word), words, origin, text);
        records.add(new Placed(place, DnsName.of(owner), ttlOf(ttl, data), data));
        return;
      }
    }
    throw new IllegalArgumentException("no type; write NAME TTL IN TYPE DATA");
  }

  private static int type(String word) {
    int type = Type.value(word);
    if (type < 0) {
      throw new IllegalArgumentException(
          "\""
              + word
              + "\" is no TTL, class or type known here; types that are not: TYPE123"
              + (DClass.value(word) >= 0 ? "; the class of all records is IN" : ""));
    }
    if (Rdata.isMeta(type)) {
      throw new IllegalArgumentException(word + " is asked for, never stored; remove the record");
    }
    return type;
  }

  /** RFC 2308 section 4, else the last one that was written (RFC 1035 section 5.1). */
  private long ttlOf(@Nullable Long given, Rdata data) {
    if (given != null) {
      lastTtl = given;
      return given;
    }
    if (usualTtl != null) {
      return usualTtl;
    }
    if (lastTtl == null && data.type() == Type.SOA) {
      lastTtl = Math.min(data.minimum(), TTL_MOST);
    }
    if (lastTtl == null) {
      throw new IllegalArgumentException("no TTL; put \"$TTL 300\" on top of the file");
    }
    return lastTtl;
  }

  /**
   * Seconds, or a sum such as {@code 1h30m} with w, d, h, m, s; null if it is none. More than a TTL
   * can be is 0 (RFC 2181 section 8).
   */
  private static @Nullable Long ttl(String text) {
    if (!text.matches("[0-9]{1,10}|([0-9]{1,10}[wdhmsWDHMS]){1,16}")) {
      return null;
    }
    try {
      long seconds = org.xbill.DNS.TTL.parse(text, false);
      return seconds > TTL_MOST ? 0 : seconds;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private Name name(String text) throws TextParseException {
    Name name = Name.fromString(text, origin);
    if (!name.isAbsolute()) {
      throw new IllegalArgumentException(
          ("\"%s\" is relative, and nothing says to what; end it with a dot or put"
                  + " \"$ORIGIN example.com.\" on top of the file")
              .formatted(text));
    }
    return name;
  }
}
