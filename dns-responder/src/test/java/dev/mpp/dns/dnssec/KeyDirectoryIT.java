package dev.mpp.dns.dnssec;

import static dev.mpp.dns.Refusals.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Programs;
import dev.mpp.dns.record.DnsName;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Keys in files: made, read, refused; and exchanged with BIND's tools. */
class KeyDirectoryIT {
  private static final DnsName ZONE = SignedExample.ZONE;
  private static final long NOW = SignedExample.NOW;
  private static final long DAY = SignedExample.DAY;
  private static final DnssecAlgorithm P256 = DnssecAlgorithm.ECDSAP256SHA256;

  @TempDir private Path temporary;

  private KeyDirectory directory() {
    return new KeyDirectory(temporary.resolve("keys"));
  }

  private SigningKey csk(DnssecAlgorithm algorithm) throws Exception {
    return directory().next(ZONE, true, algorithm, NOW, OptionalLong.empty(), 90);
  }

  private Path file(SigningKey key, String ending) {
    return directory().path().resolve(key.fileName() + ending);
  }

  private void assertUnreadable(String reason) {
    assertProblem(reason, () -> directory().read(ZONE));
  }

  private SigningKey csk(long now) throws Exception {
    return directory().next(ZONE, true, P256, now, OptionalLong.empty(), 90);
  }

  private SigningKey zsk(long now) throws Exception {
    return directory().next(ZONE, false, P256, now, OptionalLong.empty(), 90);
  }

  @ParameterizedTest
  @EnumSource(DnssecAlgorithm.class)
  void whatIsWrittenIsRead(DnssecAlgorithm algorithm) throws Exception {
    SigningKey made = csk(algorithm);
    Path secret = file(made, ".private");
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)));
    assertEquals(
        "rwx------",
        PosixFilePermissions.toString(Files.getPosixFilePermissions(directory().path())));
    SigningKey read = directory().read(ZONE).keys().getFirst();
    assertEquals(made.key(), read.key());
    assertEquals(made.times(), read.times());
    assertFalse(made.toString().contains(Base64.getEncoder().encodeToString(made.secretOctets())));
  }

  @Test
  void zoneKeysFollowEachOther() throws Exception {
    csk(NOW);
    assertEquals(NOW + 7 * DAY, zsk(NOW).times().active());
    assertEquals(NOW + 97 * DAY, zsk(NOW).times().active());
    KeyRing ring = directory().read(ZONE);
    assertEquals(OptionalLong.of(NOW + 7 * DAY), ring.nextRoll(NOW));
    assertEquals(OptionalLong.of(NOW + 97 * DAY), ring.nextRoll(NOW + 7 * DAY));
    assertEquals(3, ring.keys().size());
    OptionalLong soon = OptionalLong.of(NOW + DAY);
    assertThrows(
        IllegalArgumentException.class, () -> directory().next(ZONE, false, P256, NOW, soon, 90));
  }

  private static void assertProblem(String reason, Executable action) {
    KeyFileException e = assertThrows(KeyFileException.class, action);
    assertFalse(String.valueOf(e.getMessage()).contains("PrivateKey: "), e.getMessage());
    assertMentions(reason, String.join("\n", e.problems()));
  }

  /** Made by BIND's dnssec-keygen for this test: its secret has 31 octets. */
  @Test
  void aSecretWithoutItsLeadingZeroIsRead() {
    String open =
        """
        vip.example. IN DNSKEY 257 3 13 g3Q0B/q2UiNCoZd2vqDqPHvSbr+BkRHxKpR8NnrZVAirK/4ju/WOXci3 \
        I73SXSLVfyVAREFv2ef3pav3hbpLiQ==
        """;
    String secret =
        """
        Private-key-format: v1.3
        Algorithm: 13 (ECDSAP256SHA256)
        PrivateKey: 8pyDR77b/Fb2Gof4NG4+N0VOOs5NAfTJ30ulZBLS7Q==
        Created: 20261228034446
        """;
    assertEquals("Kvip.example.+013+41991", SigningKey.parse(ZONE, open, secret).fileName());
  }

  /** It is no number: 31 octets are a damaged file. */
  @Test
  void aShortSecretOfEd25519IsRefused() {
    byte[] secret = new byte[31];
    var e =
        assertThrows(
            GeneralSecurityException.class, () -> DnssecAlgorithm.ED25519.privateKey(secret));
    assertEquals("not 32 octets", e.getMessage());
  }

  @Test
  void whatCannotBeDoneIsRefused() throws Exception {
    assertUnreadable("no such directory");
    assertProblem("make that first", () -> zsk(NOW));
    assertProblem("clock", () -> csk(KeyTimes.BUILT - 1));
    SigningKey only = csk(NOW);
    assertProblem("another algorithm", () -> csk(DnssecAlgorithm.ED25519));
    assertProblem("is to stay", () -> directory().retire(ZONE, only.tag(), NOW, 7 * DAY));
    assertProblem("no key", () -> directory().retire(ZONE, 70_000, NOW, DAY));
    assertProblem("no key of", () -> directory().read(DnsName.of("other.test.")));
  }

  @Test
  void anEntryPointIsRetiredWhenAnotherIsThere() throws Exception {
    SigningKey old = csk(NOW);
    SigningKey next = csk(NOW + DAY);
    int tag = old.tag();
    assertProblem("may yet", () -> directory().retire(ZONE, tag, NOW + 2 * DAY, 7 * DAY));
    long later = NOW + 30 * DAY;
    Path file = file(old, ".private");
    if (Files.getAttribute(file, "unix:uid").equals(0)) {
      Files.setAttribute(file, "unix:uid", 65_534);
    }
    var owner = Files.getOwner(file);
    directory().retire(ZONE, tag, later, 7 * DAY);
    assertEquals(owner, Files.getOwner(file));
    KeyRing ring = directory().read(ZONE);
    assertEquals(
        List.of(next.key()), ring.at(later).entryPoints().stream().map(SigningKey::key).toList());
    assertEquals(2, ring.at(later).published().size());
    assertEquals(1, ring.at(later + 7 * DAY).published().size());
  }

  @ParameterizedTest
  @CsvSource({
    "rw-r-----, chmod 600",
    "rw----r--, chmod 600",
  })
  void aFileThatOthersCanReadIsRefused(String mode, String told) throws Exception {
    SigningKey key = csk(NOW);
    Files.setPosixFilePermissions(file(key, ".private"), PosixFilePermissions.fromString(mode));
    assertUnreadable(told);
  }

  @Test
  void damagedFilesAreNamed() throws Exception {
    SigningKey key = csk(NOW);
    Path secret = file(key, ".private");
    Path open = file(key, ".key");
    String good = Files.readString(secret);
    String other = SignedExample.csk().privateText();
    Files.writeString(secret, other);
    assertUnreadable("do not belong together");
    Files.writeString(secret, good.replaceAll("PrivateKey: .*", "PrivateKey: AAAA"));
    assertUnreadable("the key is broken");
    Files.writeString(secret, good.replaceAll("PrivateKey: .*", "PrivateKey: AQAB"));
    assertUnreadable("do not belong together");
    Files.writeString(secret, good.replaceAll("PrivateKey: .*", "PrivateKey: " + "B".repeat(44)));
    assertUnreadable("not 32 octets");
    Files.writeString(secret, good.replaceAll("Activate: .*", "Activate: tomorrow"));
    assertUnreadable("YYYYMMDDHHMMSS");
    Files.writeString(secret, good);
    Files.delete(open);
    assertUnreadable(open + ": missing");
  }

  @Test
  void changedKeysAreTakenOver() throws Exception {
    csk(NOW);
    AtomicLong clock = new AtomicLong(NOW);
    ZoneSigner signer = ZoneSigner.open(directory(), ZONE, SigningPolicy.DEFAULT, clock::get);
    assertEquals(1, signer.stage().published().size());
    SigningKey second = csk(NOW + 1);
    clock.set(NOW + 2);
    assertEquals(1, signer.stage().published().size());
    signer.reread();
    assertEquals(2, signer.stage().published().size());
    Path open = file(second, ".key");
    Files.delete(open);
    signer.reread();
    assertEquals(2, signer.stage().published().size(), "what was read before is kept");
  }

  @Test
  void troubleEndsWhenAChangeIsTakenBack() throws Exception {
    csk(NOW);
    ZoneSigner signer = ZoneSigner.open(directory(), ZONE, SigningPolicy.DEFAULT, () -> NOW);
    Path half = file(csk(NOW + 1), ".key");
    Files.delete(half);
    signer.reread();
    assertTrue(signer.filesTrouble().orElseThrow().contains(half + ": missing"));
    Files.delete(Path.of(half.toString().replace(".key", ".private")));
    signer.reread();
    assertEquals(Optional.empty(), signer.filesTrouble());
  }

  private static String run(Path in, String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(in.toFile()).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), said);
    return said;
  }

  @ParameterizedTest
  @EnumSource(DnssecAlgorithm.class)
  void bindReadsOurKeysAndWeReadItsKeys(DnssecAlgorithm algorithm) throws Exception {
    String keygen = Programs.need("dnssec-keygen");
    String settime = Programs.need("dnssec-settime");
    String dsfromkey = Programs.need("dnssec-dsfromkey");
    SigningKey ours = csk(algorithm);
    Path keys = directory().path();
    String ds = run(keys, dsfromkey, "-a", "SHA-256", "-a", "SHA-384", ours.fileName());
    for (SigningKey.Digest digest : SigningKey.Digest.values()) {
      assertTrue(ds.contains(ours.dsText(digest)), ds);
    }
    run(keys, settime, "-I", "20300101000000", "-D", "20300201000000", ours.fileName());
    String name =
        run(keys, keygen, "-a", algorithm.name(), "-f", "KSK", "vip.example")
            .lines()
            .filter(l -> l.startsWith("K"))
            .findFirst()
            .orElseThrow();
    KeyRing ring = directory().read(ZONE);
    assertEquals(
        List.of(ours.fileName(), name).stream().sorted().toList(),
        ring.keys().stream().map(SigningKey::fileName).sorted().toList());
  }
}
