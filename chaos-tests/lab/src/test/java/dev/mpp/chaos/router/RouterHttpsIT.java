package dev.mpp.chaos.router;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.router.Endpoint.Driver;
import dev.mpp.chaos.router.RecordedWriter.Workload;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Lets a router watch a real node over HTTPS with a token, as docs/how-to/router.md describes. */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
class RouterHttpsIT {
  private static final String HOST = LabSite.WITNESS.address();

  private final int port = FreePorts.next(HOST);

  @TempDir private Path folder;
  @AutoClose private final CloseableStack resources = new CloseableStack();
  private LabNode witness;

  @Test
  void followsSwitchoverAndNamesWrongCredentials() throws IOException {
    Path ca = createCertificate("web");
    String https = "https: {port: %d, certificate: ../web.crt, key: ../web.key}".formatted(port);
    LabTopology topology = LabTopology.demo(LabPorts.demo(13_400)).withExtraConfig(https);
    var deployment =
        resources.add(new RouterDeployment(folder, topology, LabFlavor.MARIADB, Program.small()));
    deployment.startNodes();
    Lab lab = deployment.lab();
    witness = lab.node(LabSite.WITNESS);
    Path token = createToken();
    var router =
        resources.add(
            new RouterUnderTest(
                new LabDirectory(folder),
                NetworkContext.CURRENT,
                List.of(HOST + ":" + port),
                "--token-file=" + token,
                "--ca-file=" + ca));
    var writer =
        resources.add(
            new RecordedWriter(router.writes(), Driver.MARIADB, false, Workload.STATEMENT));
    writer.awaitCommitSince(System.nanoTime());

    LabSite target = lab.peer(lab.awaitReady());
    lab.switchover(target);
    writer.awaitCommitSince(System.nanoTime());
    writer.assertStoredOnce(lab.server(target));

    assertSetupFails(token, createCertificate("other"), "check the CA");
    assertSetupFails(Files.writeString(folder.resolve("wrong"), "mpp_x"), ca, "check the token");
  }

  private Path createCertificate(String name) {
    String request =
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout %s.key -out %1$s.crt -subj /CN=%1$s"
                .formatted(name)
            + " -addext subjectAltName=IP:"
            + HOST;
    SystemCommands.execute(List.of(request.split(" ")), Map.of(), folder, "").orFail("openssl");
    return folder.resolve(name + ".crt");
  }

  private Path createToken() throws IOException {
    String output =
        witness
            .runCli("token", "add", "router", "--role=viewer", "--config=" + witness.configFile())
            .orFail("mpp token add");
    String token = Pattern.compile("mpp_\\S+").matcher(output).results().findFirst().get().group();
    return Files.writeString(folder.resolve("router.token"), token + "\n");
  }

  private void assertSetupFails(Path token, Path ca, String remedy) {
    Path file = folder.resolve("router.yml");
    var result =
        witness.runCli(
            "router",
            "install",
            "--config=" + file,
            "--service=" + LabTopology.SERVICE,
            "--nodes=" + HOST + ":" + port,
            "--allow=127.0.0.0/8",
            "--token-file=" + token,
            "--ca-file=" + ca);
    assertEquals(3, result.exitCode(), result.output());
    assertTrue(result.output().contains(remedy), result.output());
    assertFalse(Files.exists(file));
  }
}
