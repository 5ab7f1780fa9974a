package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.util.JsonFormat;
import dev.mpp.node.NodeProcess.StartMode;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.proto.v1.FeatureGateStatus;
import dev.mpp.proto.v1.StatusReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the announcements of real nodes, as {@code mpp status} reports them. No server runs. */
class FeatureGateIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final FeatureGateStatus OPEN =
      FeatureGateStatus.newBuilder()
          .setActiveLevel(FeatureLevel.CURRENT.number())
          .setSupportedLevel(FeatureLevel.CURRENT.number())
          .build();
  private static final String SERVICE =
      """
      services:
        - name: mysql.eraser.test
          rpo: availability
          mysql: {user: mpp, password-file: secret}
          sites:
            - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:127.0.1.1:1"}
      """;
  private static final String SECOND_POOL =
      "      - {site: b, addresses: [127.0.2.1], pool: 'name:pb;primary:127.0.2.1:1'}\n";

  @Test
  void waitsForStandbyInstanceAndStaysOpenAfterwards() throws Exception {
    String instances = "instances: [{name: x, address: 127.0.1.1}, {name: y, address: 127.0.1.2}]";
    String yaml =
        commonYaml("quorum")
            + "sites:\n"
            + siteYaml("a", "127.0.1.1", "")
                .replace("address: 127.0.1.1", instances)
                .replace("ports: {", "ports: {instance: " + freePorts().get("dns") + ", ")
            + siteYaml("b", "127.0.2.1", "")
            + siteYaml("w", "127.0.3.1", ", witness: true")
            + SERVICE
            + SECOND_POOL
            + checkpointsYaml("a", "b", "w");
    Path config = writeConfig(yaml);
    start(Files.writeString(dir.resolve("x.yml"), yaml + "instance: x\n"), "a");
    NodeProcess siteB = start(config, "b");
    NodeProcess witness = start(config, "w");
    awaitClosedBy("a", "a.y");
    awaitClosedBy("b", "a.y");

    NodeProcess standby =
        start(Files.writeString(dir.resolve("y.yml"), yaml + "instance: y\n"), "a");
    for (String site : List.of("a", "b", "w")) {
      awaitCondition(TIMEOUT, "an open gate at " + site, () -> readGate(site).equals(OPEN));
    }

    standby.close();
    witness.close();
    siteB.close();
    Files.move(dir.resolve("data/w"), dir.resolve("data/lost"));
    start(config, "w", StartMode.JOIN);
    awaitCondition(TIMEOUT, "an open gate at the new witness", () -> readGate("w").equals(OPEN));
  }

  @Test
  void pairWaitsForPeerAndRemembersOpenGate() throws Exception {
    Path config =
        writeConfig(pairYaml(100, 50) + SERVICE + SECOND_POOL + checkpointsYaml("a", "b"));
    NodeProcess siteA = start(config, "a");
    awaitClosedBy("a", "b");

    NodeProcess siteB = start(config, "b");
    awaitCondition(TIMEOUT, "an open gate", () -> readGate("a").equals(OPEN));
    siteB.close();
    siteA.close();
    start(config, "a", StartMode.EXISTING_MEMBER);

    assertEquals(OPEN, readGate("a"));
  }

  @Test
  void singleSiteOpensAtOnce() throws Exception {
    String sites = "sites:\n" + siteYaml("a", "127.0.1.1", "");

    start(writeConfig(commonYaml("solo") + sites + SERVICE + checkpointsYaml("a")), "a");

    assertEquals(OPEN, readGate("a"));
  }

  private NodeProcess start(Path config, String site) throws Exception {
    return start(config, site, StartMode.BOOTSTRAP);
  }

  private NodeProcess start(Path config, String site, StartMode mode) throws Exception {
    NodeProcess node =
        startInProcess(config, Optional.of(site), MySqlServers::open, violations::add, mode);
    resources.add(node);
    return node;
  }

  private void awaitClosedBy(String site, String silentNode) throws Exception {
    FeatureGateStatus closed =
        OPEN.toBuilder().clearActiveLevel().addUnreachableNodes(silentNode).build();
    awaitCondition(TIMEOUT, site + " waits for " + silentNode, () -> readGate(site).equals(closed));
  }

  private FeatureGateStatus readGate(String site) throws IOException {
    StatusReply.Builder status = StatusReply.newBuilder();
    String json = cliAt(site).run("status -o json").out();
    if (!json.isEmpty()) { // On a busy machine, a node that has just started may not answer yet.
      JsonFormat.parser().ignoringUnknownFields().merge(json, status);
    }
    return status.getFeatureGate();
  }
}
