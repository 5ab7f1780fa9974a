package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.Main;
import dev.mpp.cli.TestTerminals;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.ClusterReload;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.proto.v1.WatchRequest;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.KeyMaterial;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests local access, routing and {@code mpp reload --all} on three nodes with TLS. */
final class OperatorAccessIT extends LoopbackSitesTestBase {
  private static final List<String> SITES = List.of("a", "b", "w");
  private static final String SERVER_B = "127.0.2.1:13306";

  private final Map<String, NodeProcess> nodes = new LinkedHashMap<>();
  private TestCertificates ca;
  private Path operatorFiles;
  private CliRunner operator;

  @BeforeEach
  void startNodes() throws Exception {
    ca = new TestCertificates(dir.resolve("ca"), "demo");
    String shared =
        commonYaml("quorum")
            + "sites:\n"
            + siteYaml("a", "127.0.1.1", "")
            + siteYaml("b", "127.0.2.1", "")
            + siteYaml("w", "127.0.3.1", ", witness: true")
            + checkpointsYaml("a", "b")
            + """
 services:
   - name: db.example.com
     hold-down: 40s
     mysql: {user: mpp, password-env: PATH}
     sites:
       - {site: a, addresses: [127.0.1.1], pool: "name:pool_a;primary:127.0.1.1:13306"}
       - {site: b, addresses: [127.0.2.1], pool: "name:pool_b;primary:127.0.2.1:13306"}
 """;
    for (String site : SITES) {
      TlsFiles tls = ca.issueSite(site);
      Files.writeString(
          file(site),
          "site: %s\ntls: {certificate: %s, key: %s, ca: %s}\n"
                  .formatted(site, tls.certificate(), tls.key(), tls.ca())
              + shared);
      nodes.put(site, InMemoryServersNode.start(file(site), site, violations::add, () -> {}));
      resources.add(nodes.get(site));
    }
    operatorFiles = ca.issueOperator("ann").ca().getParent();
    operator =
        CliRunner.of(
            "--node",
            cliAt("w").options().getLast(),
            "--tls",
            operatorFiles.toString(),
            "--timeout",
            "30");
    awaitCondition(
        Duration.ofSeconds(90),
        "the witness knows the servers of b",
        () -> operator.run("list").out().contains(SERVER_B));
  }

  private Path file(String site) {
    return dir.resolve(site + ".yml");
  }

  private void setHoldDown(String value, String... sites) throws IOException {
    for (String site : sites) {
      Files.writeString(
          file(site),
          Files.readString(file(site)).replaceFirst("hold-down: .*", "hold-down: " + value));
    }
  }

  private void stopNode(String site) throws Exception {
    resources.remove(nodes.get(site));
    nodes.get(site).close();
  }

  /** Runs the CLI without connection options in a process that sees the witness's file. */
  private CliResult runOnWitnessHost(String line) throws Exception {
    ProcessBuilder builder =
        TestProcesses.javaProcess(
            "--enable-native-access=ALL-UNNAMED -XX:+UseSerialGC -XX:TieredStopAtLevel=1",
            Main.class,
            ("--timeout 30 " + line).split(" "));
    builder.environment().keySet().removeIf(name -> name.matches("(MPP|XDG)_.*"));
    builder
        .environment()
        .putAll(Map.of("HOME", dir.toString(), "MPP_CONFIG", file("w").toString()));
    Path out = dir.resolve("stdout");
    Path err = dir.resolve("stderr");
    int exitCode =
        builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start().waitFor();
    return new CliResult(exitCode, Files.readString(out), Files.readString(err));
  }

  @Test
  void reloadsNoNodeUntilAllFilesAreValidAndEqual() throws Exception {
    setHoldDown("45s", "a", "b");
    operator
        .run("reload --all")
        .assertExit(1)
        .assertOutContains("w: mpp.yml differs", "hold-down: 40s instead of 45s");
    operator.run("reload --all --allow-different --dry-run").assertExit(0);
    setHoldDown("soon", "w");
    operator.run("reload --all").assertExit(1).assertErrContains("correct mpp.yml at w");
    setHoldDown("45s", "w");
    operator.run("reload --all --skip typo").assertExit(2).assertErrContains("a, b, w");

    JsonNode replies = operator.run("reload --all --json").assertExit(0).json();
    for (String site : SITES) {
      assertEquals("40s", replies.at("/" + site + "/changes/0/before").asText(), site);
    }
    operator.run("reload --all").assertExit(0).assertOutOmits("Changed:", "differ");

    stopNode("b");
    setHoldDown("50s", "a", "w");
    operator.run("reload --all").assertExit(1).assertErrContains("--skip b");
    operator
        .run("reload --all --skip b")
        .assertExit(0)
        .assertOutContains("45s -> 50s")
        .assertOutOmits("No changes");
  }

  @Test
  void refusesFileModifiedAfterValidationAndFinishesOnRerun() throws Exception {
    Cli cli = new Cli(TestTerminals.of(new StringWriter(), new StringWriter()));
    new CommandLine(cli).parseArgs(operator.options().toArray(String[]::new));
    var reload = new ClusterReload(cli.client(), "", "", Set.of());
    setHoldDown("45s", "a", "b", "w");
    Consumer<String> editAfterValidation =
        line -> {
          if (line.endsWith(": reloaded")) {
            assertDoesNotThrow(() -> setHoldDown("50s", "w"));
          }
        };

    CliFailure failure =
        assertThrows(CliFailure.class, () -> reload.run(false, false, editAfterValidation));

    assertTrue(failure.getMessage().contains("modified after"), failure::getMessage);
    setHoldDown("45s", "w");
    operator.run("reload --all").assertExit(0).assertOutContains("40s -> 45s");
  }

  @Test
  void localUserNeedsOwnCertificateOnlyForOtherNodes() throws Exception {
    assertEquals(
        "rwx------",
        PosixFilePermissions.toString(
            Files.getPosixFilePermissions(dir.resolve("data/w/operator"))));
    setHoldDown("[", "w");
    runOnWitnessHost("reload --user ann")
        .assertExit(1)
        .assertOutContains("w.yml:")
        .assertNeverPrints("SO_KEEPALIVE");
    awaitJournal("w", "\"local:" + System.getProperty("user.name") + "\"");
    setHoldDown("40s", "w");
    String override = "server set " + SERVER_B + " --weight 7 --reason test --user eve";
    runOnWitnessHost(override).assertExit(3).assertErrContains("your operator certificate");

    Files.createSymbolicLink(dir.resolve(".mpp"), operatorFiles);
    runOnWitnessHost(override).assertExit(0);
    awaitJournal("b", "\"ann\"");
    operator.run("--at a server unset " + SERVER_B).assertExit(1);
    operator.run("server unset " + SERVER_B).assertExit(0);

    stopNode("w");
    runOnWitnessHost("status").assertErrContains("the node on this host is unreachable; using");
    runOnWitnessHost("node stop").assertExit(3);
  }

  private void awaitJournal(String site, String text) throws Exception {
    awaitCondition(
        Duration.ofSeconds(30),
        text + " in the journal of " + site,
        () -> operator.run("journal --json --at " + site).out().contains(text));
  }

  @Test
  void revokesOperatorCertificateOnReloadAndClosesItsConnections() throws Exception {
    BigInteger serial =
        KeyMaterial.load(TlsFiles.inDirectory(operatorFiles, "operator-ann"), Instant.now())
            .chain()
            .getFirst()
            .getSerialNumber();
    Cli cli = new Cli(TestTerminals.of(new StringWriter(), new StringWriter()));
    new CommandLine(cli).parseArgs(operator.options().toArray(String[]::new));
    var updates = new AtomicInteger();
    var watch =
        CompletableFuture.runAsync(
            () ->
                cli.client().stream(
                    stub -> {
                      stub.watch(WatchRequest.getDefaultInstance())
                          .forEachRemaining(_ -> updates.incrementAndGet());
                      return true;
                    }),
            Thread::startVirtualThread);
    awaitCondition(Duration.ofSeconds(60), "the watch has started", () -> updates.get() > 0);

    denyAtWitness(
        "{name: bob}, {name: w}, {name: ann, serial: %X}".formatted(serial.add(BigInteger.ONE)));
    operator.run("list").assertExit(0);
    assertFalse(watch.isDone());

    denyAtWitness("{name: ann, serial: 00%X}".formatted(serial));
    operator.run("list").assertExit(3);
    awaitCondition(Duration.ofSeconds(60), "the watch is closed", watch::isCompletedExceptionally);

    denyAtWitness("");
    operator.run("list").assertExit(0);
    denyAtWitness("{name: ann}");
    operator.run("list").assertExit(3);
  }

  private void denyAtWitness(String entries) throws IOException {
    String text = Files.readString(file("w")).replaceAll("denied-operators: .*\n", "");
    Files.writeString(file("w"), text + "denied-operators: [" + entries + "]\n");
    nodes.get("w").reload("test");
  }

  @Test
  void otherSitesReportExpiringCertificateUntilItIsRenewed() throws Exception {
    for (int days : new int[] {6, 90}) {
      TlsFiles issued =
          ca.issue(CertificateIdentity.site("demo", "b"), Duration.ofDays(days), Instant.now());
      TlsFiles installed =
          ConfigFile.load(file("b"), Optional.empty()).config().tls().orElseThrow();
      Files.write(installed.key(), Files.readAllBytes(issued.key()));
      Files.write(installed.certificate(), Files.readAllBytes(issued.certificate()));
      awaitCondition(
          Duration.ofSeconds(60),
          "the witness knows the expiry",
          () ->
              operator
                      .run("status")
                      .unwrapped()
                      .out()
                      .contains("b has a certificate that expires within 7 days")
                  == (days == 6));
    }
  }
}
