package dev.mpp.chaos.external;

import dev.mpp.chaos.lab.ChaosCase;
import dev.mpp.chaos.lab.ChaosCases;
import dev.mpp.chaos.lab.ChaosScript;
import dev.mpp.chaos.lab.Deployment;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Runs chaos cases on containers. Exits with 0 if all passed, 1 if a run failed, or 2 if containers
 * are unavailable.
 */
@Command(
    name = "containers",
    mixinStandardHelpOptions = true,
    description = {
      "Run ./mpp chaos cases in containers: two sites with one server each, and a witness.",
      "Requires Docker on a host that can reach container IP addresses (Linux)."
    })
final class ContainersCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..*",
      paramLabel = "CASE",
      description =
          "Kill, freeze or partition cases from ./mpp chaos list (default: ${DEFAULT-VALUE})",
      defaultValue = "kill-active-mysql")
  private List<String> names = List.of();

  @Option(names = "--mysql", description = "Use MySQL instead of MariaDB.")
  private boolean mysql;

  @Mixin private ContainerImages images = new ContainerImages();
  @Mixin private LabOptions options = new LabOptions();

  @Override
  public Integer call() {
    LabFlavor flavor = mysql ? LabFlavor.MYSQL : LabFlavor.MARIADB;
    Optional<String> missing = images.findMissingPrerequisite(flavor);
    if (missing.isPresent()) {
      throw new LabException(
          "cannot run containers: " + missing.get(),
          "use ./mpp chaos, which does not need containers");
    }
    LabConsole console = new LabConsole();
    int worstExitCode = 0;
    for (ChaosCase testCase : ChaosCases.named(names)) {
      ChaosScript script =
          testCase.toScriptWithoutTargets(new Workload.Clients(4, 1, true), scene -> List.of());
      Supplier<Deployment> deploymentFactory =
          () -> new ContainerDeployment(console, images, flavor, Lab.defaultFolder());
      worstExitCode =
          Math.max(worstExitCode, options.runOnFreshDeployments(script, deploymentFactory));
    }
    return worstExitCode;
  }
}
