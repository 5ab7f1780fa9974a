package dev.mpp.cli.init;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DistanceAdviceTest {
  /** Takes sites as {@code NAME:MILLISECONDS:HOST,HOST}. The first has the primary. */
  private static List<Finding> advise(String sites, String... regions) {
    Map<String, Duration> times = new LinkedHashMap<>();
    Map<String, List<String>> hosts = new LinkedHashMap<>();
    for (String[] site : Stream.of(sites.split(" ")).map(s -> s.split(":")).toList()) {
      hosts.put(site[0], List.of(site[2].split(",")));
      if (!site[1].isEmpty()) {
        times.put(site[0], Duration.ofNanos((long) (Double.parseDouble(site[1]) * 1e6)));
      }
    }
    List<String> names = List.copyOf(hosts.keySet());
    return new DistanceAdvice(new RoundTrips(times), Regions.parse(List.of(regions)), hosts)
        .forService(names.getFirst(), names.subList(1, names.size()));
  }

  private static void assertEndsWith(String expected, String text) {
    assertTrue(text.endsWith(expected), text);
  }

  @Test
  void statesTheCostOfTheNearestStandbyAndProposesRegions() {
    List<Finding> findings = advise("a1:0.1:h1 b1:80:h3 a2:0.6:h2 b2:81:h4");
    assertEndsWith("each commit at a1 waits about 0.5 ms for a2", findings.get(0).description());
    assertEquals(Severity.WARNING, findings.get(1).severity());
    assertEndsWith(
        "--region region1=a1,a2 --region region2=b1,b2", findings.get(1).remedy().toString());
  }

  @Test
  void proposesSitesForTheHostsOfTwoDistantSites() {
    List<Finding> findings = advise("paris:50:h1,h2 tokyo:0:h3,h4");
    assertEndsWith(
        "waits about 50 ms for tokyo, so one connection can commit at most 20 times per second",
        findings.get(0).description());
    assertEndsWith(
        ": --site paris-1=h1 --site paris-2=h2 --site tokyo-1=h3 --site tokyo-2=h4"
            + " --region region1=paris-1,paris-2 --region region2=tokyo-1,tokyo-2",
        findings.get(1).remedy().toString());
  }

  @Test
  void recommendsNoChangeWithoutNeighbourOrDistance() {
    assertEquals(Severity.PASSED, advise("a:0:h1 b:50:h2").get(1).severity());
    assertEquals(1, advise("a:0:h1,h2 b:10:h3,h4").size());
    assertEquals(1, advise("a1:0:h1 a2:1:h2 b:80:h3", "a=a1,a2", "b=b").size());
    assertEquals(List.of(), advise("a:0:h1 b::h2"));
  }

  @Test
  void statesNoCostThatItCannotMeasure() {
    assertEndsWith("only when it runs at a", advise("a:40:h1 b:41:h2").getFirst().description());
  }

  @Test
  void warnsAboutDistantSitesInOneRegion() {
    List<Finding> findings = advise("a1:0:h1 a2:80:h2 b:1:h3", "a=a1", "a=a2");
    assertTrue(findings.get(0).description().contains("about 80 ms for a2"), findings::toString);
    assertEquals(
        "a1 and a2 are in one region, but about 80 ms apart", findings.get(1).description());
  }

  @Test
  void rejectsMalformedRegions() {
    for (String arguments : List.of("a", "=x", "a=", "a=x,", "a=x b=x", "{a}=x")) {
      assertThrows(
          IllegalArgumentException.class, () -> Regions.parse(List.of(arguments.split(" "))));
    }
  }
}
