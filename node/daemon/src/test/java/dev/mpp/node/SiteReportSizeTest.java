package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.MppConfig;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class SiteReportSizeTest {
  @TempDir private Path dir;

  @Test
  void warnsOnceGtidSetsCanFillReport() throws Exception {
    assertEquals(Optional.empty(), SiteReportSize.findWarning(configWith(77, 10)));
    MppConfig config = configWith(78, 10);
    assertContains(SiteReportSize.findWarning(config).orElseThrow(), "of a", "can exceed 4 MiB");
    assertEquals(Optional.empty(), SiteReportSize.findError(config));
  }

  @Test
  void refusesServersThatFillReportWithoutGtidSets() throws Exception {
    assertEquals(Optional.empty(), SiteReportSize.findError(configWith(950, 30)));
    assertContains(
        SiteReportSize.findError(configWith(952, 30)).orElseThrow(), "a has too many servers");
  }

  @Test
  void heapRequirementCountsEveryServerOfPool() throws Exception {
    int services = (int) (Runtime.getRuntime().maxMemory() / (96 << 10) / 30) + 1;
    assertContains(
        HeapRequirement.findShortage(configWith(services, 30)).orElseThrow(),
        services * 30 + " servers");
  }

  private MppConfig configWith(int services, int serversPerSite) throws Exception {
    StringBuilder yaml =
        new StringBuilder(
            ConfigFixtures.minimal().replaceFirst("(?s)services:.*checkpoints:", "checkpoints:"));
    yaml.append("services:\n");
    for (int i = 0; i < services; i++) {
      yaml.append(
          """
            - name: s%d.example.com
              mysql: {user: mpp, password-env: PATH}
              replication: managed
              replication-account: {user: repl, password-env: PATH}
              sites: [%s, %s]
          """
              .formatted(i, pool("a", 1, i, serversPerSite), pool("b", 2, i, serversPerSite)));
    }
    return ConfigFixtures.config(dir, yaml.toString());
  }

  private static String pool(String site, int network, int service, int servers) {
    String members =
        IntStream.rangeClosed(1, servers)
            .mapToObj(host -> "10.0.%d.%d:%d".formatted(network, host, 1_000 + service))
            .collect(Collectors.joining(";secondary:"));
    return "{site: %s, addresses: [192.0.2.%d], pool: \"name:%s;primary:%s\"}"
        .formatted(site, network, site + service, members);
  }
}
