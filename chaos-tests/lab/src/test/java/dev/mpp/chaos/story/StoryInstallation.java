package dev.mpp.chaos.story;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.SystemCommands.Result;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Steps 2 to 6 of docs/getting-started/install.md. The configuration is what {@code mpp init}
 * writes, apart from a shorter hold-down and, on loopback, unprivileged ports. Not thread-safe.
 */
final class StoryInstallation {
  private static final String HOLD_DOWN = "hold-down: 3s";

  private final StoryDeployment deployment;
  private final Lab lab;
  private final LabSite first;
  private final Path bundles;

  StoryInstallation(StoryDeployment deployment) {
    this.deployment = deployment;
    lab = deployment.lab();
    first = lab.dataSites().getFirst();
    bundles = lab.folder().resolve("bundles");
  }

  /**
   * Brings the running servers under MPP's control.
   *
   * @return whether the former primary needs a restart once it has become a replica
   */
  boolean adopt() {
    createBundles();
    lab.sites().parallelStream().forEach(this::installBundle);
    boolean needsRestart = runSetupCommand("mysql", "prepare", "--all").exitCode() == 1;
    lab.startNodes();
    if (needsRestart) {
      deployment.restartServer(lab.peer(first));
    }
    deployment.await(
        "the nodes answer", () -> lab.sites().stream().allMatch(s -> lab.metrics(s).isPresent()));
    // The nodes refuse the command until their first election.
    deployment.await(
        "the service is managed",
        () -> deployment.tryToRun(first, "service", "manage", "--reason=adopted").exitCode() == 0);
    lab.dataSites().parallelStream().forEach(this::installConfig);
    return needsRestart;
  }

  private void createBundles() {
    List<String> init =
        new ArrayList<>(
            List.of(
                "init",
                "--service=" + LabTopology.SERVICE,
                "--witness=" + lab.sites().getLast() + "=" + lab.sites().getLast().address(),
                "--replication-password-file=" + deployment.passwordFile("repl"),
                "--accept-new",
                "--out=" + bundles));
    for (LabSite site : lab.dataSites()) {
      // On loopback, the primary cannot tell the address of its replica.
      init.add("--from=" + deployment.serverAddress(site));
      init.add("--site=" + site + "=" + deployment.server(site).address());
      lab.topology()
          .checkpoints(site)
          .forEach(probe -> init.add("--checkpoint=" + site + "=" + probe));
    }
    runSetupCommand(init.toArray(String[]::new));
  }

  /** Exit status 1 means that the servers need further changes. */
  private Result runSetupCommand(String... arguments) {
    Result result = deployment.tryToRun(first, deployment.asAdministrator(arguments));
    assertTrue(result.exitCode() <= 1, result.output());
    return result;
  }

  private void installBundle(LabSite site) {
    Path bundle = bundles.resolve("hosts/" + site);
    String generated = UncheckedIo.read(bundle.resolve("mpp.yml"));
    String service = "  - name: " + LabTopology.SERVICE + "\n";
    String edited = generated.replace(service, service + "    " + HOLD_DOWN + "\n");
    assertNotEquals(generated, edited);
    LabDirectory.write(bundle.resolve("mpp.yml"), edited + portsSetting());
    Path home = UncheckedIo.get(() -> Files.createDirectories(deployment.home(site)));
    installConfig(site, bundle.toString());
    SystemCommands.run("cp", "-aT", bundles.resolve("operator").toString(), home + "/.mpp");
    lab.node(site).useInstalledConfig(home.resolve("mpp.yml"));
  }

  private String portsSetting() {
    LabPorts ports = lab.topology().ports();
    return ports.equals(LabPorts.DEFAULT)
        ? ""
        : "ports: {exchange: %d, lease-store: %d, operator: %d, http: %d, dns: %d}\n"
            .formatted(
                ports.exchange(), ports.leaseStore(), ports.operator(), ports.http(), ports.dns());
  }

  private void installConfig(LabSite site, String... arguments) {
    List<String> install =
        new ArrayList<>(List.of("config", "install", "--user=" + System.getProperty("user.name")));
    install.addAll(List.of(arguments));
    if (!site.witness()) {
      // On loopback, every address is local, and a relay occupies the server's port.
      install.add("--server=" + deployment.serverAddress(site));
      install.add("--option-dir=" + lab.hostOf(site).folder().resolve("conf.d"));
    }
    deployment.run(site, install.toArray(String[]::new));
  }
}
