package dev.mpp.node.wiring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.loop.RunningNode;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TraitsBoardTest {
  @TempDir private Path dir;

  private MppConfig config(String service) throws Exception {
    String text =
        """
        deployment: demo
        site: a
        sites: [{name: a, address: 127.0.0.1}]
        services:
          - name: %s
            mysql: {user: mpp, password-env: PATH}
            sites: [{site: a, addresses: [192.0.2.1], pool: "name:x;primary:127.0.0.1:13306"}]
        """
            .formatted(service);
    return ConfigFixtures.config(dir, text);
  }

  private static List<String> shown(MeterRegistry registry) {
    return registry.find("mpp.standby.differences").gauges().stream()
        .map(g -> g.getId().getTag("service") + " at " + g.getId().getTag("site"))
        .toList();
  }

  @Test
  void gaugesComeAndGoWithTheServices() throws Exception {
    RunningNode node = new RunningNode(config("one.example.org"));
    TraitsBoard board = new TraitsBoard(node);
    MeterRegistry registry = new SimpleMeterRegistry();
    board.gauge(registry);
    assertEquals(List.of("one.example.org at a"), shown(registry));

    node.use(RunningNode.Settings.of(config("two.example.org"), Optional.empty()));
    board.followConfiguration();
    assertEquals(List.of("two.example.org at a"), shown(registry));
  }
}
