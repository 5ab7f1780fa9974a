package dev.mpp.dns.zonefile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Example;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.zone.Zone;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Some five hundred master files, and whether BIND, NSD and Knot take them: so do we. */
class ZoneCasesTest {
  private static final Path CASES = Path.of("src/test/resources/zonefile");
  private static final Pattern OCTET = Pattern.compile("@@(..)@@");
  static final String BEGINNING =
      """
      $ORIGIN t.test.
      $TTL 300
      @ SOA ns1 hostmaster 1 3600 900 604800 60
      @ NS ns1
      ns1 A 192.0.2.1
      """;

  /** HTTPS parameters that are younger than the three (RFC 9540), and known ones as octets. */
  private static final Set<String> KNOWN = Set.of("svcb-ohttp", "svcb-key1");

  /**
   * @param others a or r for each of the three
   * @param octets of the file, a character each
   */
  private record Case(String name, boolean accepted, String others, String octets) {
    static Case of(String text) {
      int line = text.indexOf('\n');
      List<String> head = List.of(text.substring(0, line).split(" ", 3));
      String name = head.getLast();
      String records = (name.startsWith("raw-") ? "" : BEGINNING) + text.substring(line + 1);
      String octets =
          new String(records.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
      String file =
          OCTET
              .matcher(octets)
              .replaceAll(
                  o ->
                      Matcher.quoteReplacement(
                          String.valueOf((char) Integer.parseInt(o.group(1), 16))));
      return new Case(name, head.getFirst().equals("accept"), head.get(1), file);
    }
  }

  private static List<Case> cases() throws IOException {
    String all = Files.readString(CASES.resolve("cases.txt"));
    return Pattern.compile("(?m)^== ").splitAsStream(all).skip(1).map(Case::of).toList();
  }

  /** What is taken can be answered, too: the table is built. */
  private static String verdict(Path file) {
    try {
      Zone zone = ZoneFile.read(file);
      Example.tableOf(zone);
      new TransferZones(List.of(), List.of(), 1).publish(zone, OptionalLong.empty());
      return "accept";
    } catch (ZoneFileException e) {
      for (String problem : e.problems()) {
        assertTrue(problem.contains(".zone") || problem.contains(".txt"), "no place: " + problem);
      }
      return "refuse: " + e.getMessage();
    }
  }

  @Test
  void filesAreTakenAndRefusedAsElsewhere(@TempDir Path dir) throws IOException {
    for (String included : List.of("inc-good.txt", "inc-bad.txt")) {
      Files.copy(CASES.resolve(included), dir.resolve(included));
    }
    List<String> otherwise = new ArrayList<>();
    List<Case> cases = cases();
    for (Case one : cases) {
      Path file = dir.resolve(one.name() + ".zone");
      String verdict = verdict(Files.writeString(file, one.octets(), StandardCharsets.ISO_8859_1));
      if (verdict.startsWith("accept") != one.accepted()) {
        otherwise.add(one.name() + " " + verdict);
      }
    }
    assertEquals(List.of(), otherwise);
    assertTrue(cases.size() > 500, "only " + cases.size());
  }

  @Test
  void whereTheOthersAgreeSoDoWe() throws IOException {
    List<String> alone =
        cases().stream()
            .filter(c -> c.others().equals(c.accepted() ? "rrr" : "aaa"))
            .map(Case::name)
            .filter(name -> !KNOWN.contains(name))
            .toList();
    assertEquals(List.of(), alone);
  }
}
