package dev.mpp.dns.dnssec;

import dev.mpp.dns.record.DnsName;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/** A directory with the keys of zones. Every site has the same files; nothing else is a state. */
public record KeyDirectory(Path path) {
  /** Seconds before a further key signs by which every site needs its files. */
  public static final long COPIED_BEFORE = KeyRing.LEAD;

  private static final long DAY = 86_400;
  private static final long NOTICE = COPIED_BEFORE + DAY;
  private static final long USUAL_NOTICE = 7 * DAY;
  private static final String UNREADABLE =
      ": cannot be read; it has to belong to the user who runs MPP: ";
  private static final String PRIVATE = ".private";
  private static final String PUBLIC = ".key";

  @Override
  public String toString() {
    return path.toString();
  }

  /**
   * The keys of a zone; none is a problem as well.
   *
   * @throws KeyFileException with every problem of every file of that zone
   */
  public KeyRing read(DnsName zone) throws KeyFileException {
    List<SigningKey> keys = present(zone);
    if (keys.isEmpty()) {
      throw refused("no key of " + zone + "; make one: mpp dns keygen " + zone + " --dir " + path);
    }
    List<String> problems = KeyRing.contradictions(keys);
    if (!problems.isEmpty()) {
      throw new KeyFileException(problems.stream().map(p -> path + ": " + p).toList());
    }
    return new KeyRing(zone, keys);
  }

  /** The keys that a zone has, which may be none. */
  private List<SigningKey> present(DnsName zone) throws KeyFileException {
    List<SigningKey> keys = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    try {
      if (othersMay(path, "w")) {
        problems.add(path + ": others may write into it; chmod 700 " + path);
      }
      for (String name : names(zone)) {
        Path secret = path.resolve(name + PRIVATE);
        try {
          keys.add(readOne(zone, name, secret));
        } catch (NoSuchFileException e) {
          problems.add(path.resolve(name + PUBLIC) + ": missing; copy both files of a key");
        } catch (IOException e) {
          problems.add(secret + UNREADABLE + e);
        } catch (IllegalArgumentException e) {
          problems.add(secret + ": " + e.getMessage());
        }
      }
    } catch (NoSuchFileException | NotDirectoryException e) {
      problems.add(path + ": no such directory; create it with mode 700, or correct the path");
    } catch (IOException e) {
      problems.add(path + UNREADABLE + e);
    }
    if (!problems.isEmpty()) {
      throw new KeyFileException(problems);
    }
    return keys;
  }

  private SigningKey readOne(DnsName zone, String name, Path secret) throws IOException {
    if (othersMay(secret, "r") || othersMay(secret, "w")) {
      throw new IllegalArgumentException(
          "others than its owner can read it; chmod 600 "
              + secret
              + ", and consider the key stolen if others have been on this host");
    }
    String open = Files.readString(path.resolve(name + PUBLIC));
    SigningKey key = SigningKey.parse(zone, open, Files.readString(secret));
    if (!key.fileName().equals(name)) {
      throw new IllegalArgumentException("holds the key " + key + "; restore or rename it");
    }
    return key;
  }

  private Set<String> names(DnsName zone) throws IOException {
    String prefix = SigningKey.prefix(zone);
    Set<String> names = new TreeSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName());
        if (name.startsWith(prefix) && name.endsWith(PRIVATE)) {
          names.add(name.substring(0, name.length() - PRIVATE.length()));
        }
      }
    }
    return names;
  }

  /**
   * Whether its group or others have a right, "r" or "w". Where files have no modes there is
   * nothing to see.
   */
  private static boolean othersMay(Path file, String right) throws IOException {
    try {
      String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
      return mode.substring("rwx".length()).contains(right);
    } catch (UnsupportedOperationException e) {
      return false;
    }
  }

  private static FileAttribute<?> mode(String mode) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode));
  }

  /** Changes whenever a file of the zone does, or a file comes or goes. */
  String stamp(DnsName zone) {
    StringBuilder stamp = new StringBuilder();
    try {
      for (String name : names(zone)) {
        for (String ending : List.of(PRIVATE, PUBLIC)) {
          Path file = path.resolve(name + ending);
          stamp.append(file).append(' ');
          stamp.append(Files.getLastModifiedTime(file).toMillis()).append(' ');
          stamp.append(Files.size(file)).append('\n');
        }
      }
    } catch (IOException e) {
      stamp.append(e);
    }
    return stamp.toString();
  }

  /**
   * Makes a zone's next key and writes its files, the directory too if it is missing.
   *
   * @param now seconds since 1970
   * @param from when it is to sign; empty: at once if it is the zone's first, otherwise in a week,
   *     or {@code everyDays} after the last ZSK for another one
   * @throws KeyFileException if the keys that are there already forbid it
   * @throws IllegalArgumentException if {@code from} is too early
   */
  public SigningKey next(
      DnsName zone,
      boolean secureEntryPoint,
      DnssecAlgorithm algorithm,
      long now,
      OptionalLong from,
      int everyDays)
      throws KeyFileException, IOException {
    if (now < KeyTimes.BUILT) {
      throw refused("the clock of this host says " + KeyTimes.text(now) + "; set it first");
    }
    List<SigningKey> others = Files.exists(path) ? present(zone) : List.of();
    if (!secureEntryPoint && others.stream().noneMatch(k -> k.secureEntryPoint())) {
      throw refused(
          "a ZSK needs a KSK; make that first: mpp dns keygen " + zone + " --ksk --dir " + path);
    }
    if (others.stream().anyMatch(k -> k.algorithm() != algorithm)) {
      throw refused(
          "the zone has keys of another algorithm ("
              + others.getFirst()
              + "), and one zone is signed with one; give the same --algorithm, or go unsigned"
              + " first (DS removed at the parent) and start with an empty directory");
    }
    OptionalLong last =
        others.stream()
            .filter(k -> !secureEntryPoint && !k.secureEntryPoint())
            .mapToLong(k -> k.times().active())
            .max();
    long usual = others.isEmpty() ? now : now + USUAL_NOTICE;
    long active =
        from.orElse(last.isEmpty() ? usual : Math.max(usual, last.getAsLong() + everyDays * DAY));
    if (!others.isEmpty() && active < now + NOTICE) {
      throw new IllegalArgumentException(
          "a further key is copied to every site and published for a day before it signs; choose a"
              + " date from two days ahead on, after "
              + KeyTimes.text(now + NOTICE));
    }
    KeyTimes times = KeyTimes.activeFrom(now, active);
    List<Integer> taken = others.stream().map(SigningKey::tag).toList();
    SigningKey key;
    try {
      do {
        key = SigningKey.generate(zone, secureEntryPoint, algorithm, times);
      } while (taken.contains(key.tag())); // validators tell keys apart by their tags
    } catch (GeneralSecurityException e) {
      throw new IOException("this JDK makes no keys of " + algorithm, e);
    }
    Files.createDirectories(path, mode("rwx------"));
    write(path.resolve(key.fileName() + PUBLIC), key.publicText());
    write(path.resolve(key.fileName() + PRIVATE), key.privateText());
    return key;
  }

  private KeyFileException refused(String why) {
    return new KeyFileException(List.of(path + ": " + why));
  }

  /**
   * Takes a KSK or CSK out of use.
   *
   * @param now seconds since 1970: not for DS any more
   * @param goneAfter seconds until it leaves the DNSKEY set
   * @throws KeyFileException if there is no such key, or none would be left
   */
  public SigningKey retire(DnsName zone, int tag, long now, long goneAfter)
      throws KeyFileException, IOException {
    KeyRing ring = read(zone);
    SigningKey key =
        ring.keys().stream()
            .filter(k -> k.tag() == tag)
            .findFirst()
            .orElseThrow(() -> refused("no key " + tag + " of " + zone + "; see mpp dns keys"));
    if (!key.secureEntryPoint()) {
      throw refused(key + " is a ZSK; it goes by itself when the next one has taken over");
    }
    SigningKey retired = key.timed(key.times().retired(now, now + goneAfter));
    List<SigningKey> after = ring.keys().stream().map(k -> k.tag() == tag ? retired : k).toList();
    List<String> problems = KeyRing.contradictions(after);
    if (!problems.isEmpty()) {
      throw refused(problems.getFirst() + " (nothing was changed)");
    }
    if (new KeyRing(zone, after).at(now).zoneSigner().tag() == tag) {
      throw refused(
          key + " signs the zone and no other key may yet; see mpp dns keys (nothing was changed)");
    }
    write(path.resolve(key.fileName() + PRIVATE), retired.privateText());
    return retired;
  }

  /** All of it or nothing: who reads meanwhile sees the file from before. */
  private static void write(Path file, String text) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(next);
    try (SeekableByteChannel out =
        Files.newByteChannel(
            next,
            Set.of(
                StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.SYNC),
            mode("rw-------"))) {
      Channels.newOutputStream(out).write(text.getBytes(StandardCharsets.UTF_8));
    }
    if (Files.exists(file)) {
      // Root runs this, and MPP has to read it.
      Files.setAttribute(next, "owner:owner", Files.getOwner(file), LinkOption.NOFOLLOW_LINKS);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
