package dev.mpp.chaos.onboarding;

import static dev.mpp.chaos.lab.LabOptions.STDOUT;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.ListedCase;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.lab.SpeedTargetOption;
import dev.mpp.chaos.onboarding.OnboardingFixture.CheckResult;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code ./mpp chaos onboarding} command, which tests introducing MPP to a running source and
 * replica.
 */
@Command(
    name = "onboarding",
    mixinStandardHelpOptions = true,
    description = {
      "Test the introduction of MPP to an existing primary and replica while ten"
          + " clients write. Uses loopback addresses and does not require root.",
      "Exit status: 0 all cases passed; 1 a case failed; 2 could not start."
    })
public final class OnboardingCommand implements Callable<Integer> {
  public static final List<? extends ListedCase> CASES = OnboardingScenario.ALL;

  @Parameters(paramLabel = "CASE", description = "Cases to run; see --list (default: all)")
  private List<String> cases = List.of();

  @Option(names = "--list", description = "List the cases and their expected results.")
  private boolean list;

  @Option(
      names = "--server",
      paramLabel = "DIR",
      description = LabOptions.SERVER_HELP + "; may be given several times")
  private List<Path> servers = List.of();

  @Option(
      names = "--folder",
      paramLabel = "DIR",
      description =
          "Directory for servers, logs and evidence (default: onboarding in"
              + " MPP_LAB_DIR or .mpp-lab)")
  private Path folder = Lab.defaultFolder().resolve("onboarding");

  @Option(
      names = "--minutes",
      paramLabel = "MINUTES",
      description = "Duration of the observe case in minutes (default: 5)")
  private int minutes = 5;

  @Option(names = "--json", description = "Print only one line of JSON per case on stdout.")
  private boolean json;

  @Mixin private SpeedTargetOption speedTargets = new SpeedTargetOption();

  private final LabConsole console = new LabConsole();

  @Override
  public Integer call() throws IOException {
    if (list) {
      CASES.forEach(scenario -> STDOUT.println(scenario.listing()));
      return 0;
    }
    List<OnboardingScenario> chosen =
        LabException.requireByLabel(
            "case", OnboardingScenario.ALL, OnboardingScenario::label, cases);
    List<InstalledServer> installations =
        servers.isEmpty()
            ? List.of(HostRequirements.findServer(Optional.empty()))
            : servers.stream()
                .map(serverHome -> HostRequirements.findServer(Optional.of(serverHome)))
                .toList();
    LabDirectory root = new LabDirectory(folder.toAbsolutePath().normalize());
    int passed = 0;
    try (Closeable _ =
        root.lock(
            "run of the onboarding tests", "use a different --folder for this run", console)) {
      for (InstalledServer server : installations) {
        for (OnboardingScenario scenario : chosen) {
          passed += runScenario(scenario, server, root.root()) ? 1 : 0;
        }
      }
    }
    if (!json) {
      STDOUT.printf("%d of %d passed%n", passed, installations.size() * chosen.size());
    }
    return passed == installations.size() * chosen.size() ? 0 : 1;
  }

  /**
   * Runs a scenario, prints its checks and returns whether it passed. Keeps the logs of a failed
   * scenario.
   */
  private boolean runScenario(OnboardingScenario scenario, InstalledServer server, Path root) {
    long startNanos = System.nanoTime();
    console.log(scenario.label() + ": " + scenario.description());
    OnboardingFixture fixture =
        new OnboardingFixture(root, scenario.label(), server, Duration.ofMinutes(minutes), console);
    String version;
    try (fixture) {
      try {
        scenario.script().accept(fixture);
      } catch (LabException e) {
        fixture.check("the case", String.valueOf(e.getMessage()), false);
      }
      fixture.expectNoSplitBrain();
      version =
          Optional.of(fixture.lab.endpoints().version())
              .filter(v -> !v.isEmpty())
              .orElse(server.version());
    }
    boolean passed =
        fixture.results.stream().allMatch(CheckResult::right)
            && (!speedTargets.isEnforced() || fixture.missedTargets.isEmpty());
    if (passed) {
      LabDirectory.deleteRecursively(fixture.folder.root());
    } else {
      console.log("the logs are in " + fixture.folder.root());
    }
    long seconds = Waits.millisSince(startNanos) / 1_000;
    if (json) {
      ObjectNode line = ResultTable.row("name", scenario.label()).put("server", version);
      line.put("verdict", passed ? "pass" : "fail").put("seconds", seconds);
      line.putPOJO("missedTargets", fixture.missedTargets);
      STDOUT.println(line.putPOJO("figures", fixture.results));
    } else {
      String verdict = passed ? "PASS" : "FAIL";
      STDOUT.printf("%s  %s, %s, %d s%n", verdict, scenario.label(), version, seconds);
      fixture.results.forEach(result -> STDOUT.println("      " + result));
      fixture.missedTargets.forEach(miss -> STDOUT.println("      Missed speed target: " + miss));
    }
    STDOUT.flush();
    return passed;
  }
}
