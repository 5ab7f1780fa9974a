package dev.mpp.chaos.external;

import dev.mpp.chaos.lab.LabOptions;
import picocli.CommandLine.Command;

/**
 * The entry point of {@code chaos-tests/external-scenarios/run}. Exits with 0 if all runs passed, 1
 * if a run failed, and 2 for a usage or startup error.
 */
@Command(
    name = "chaos-tests/external-scenarios/run",
    mixinStandardHelpOptions = true,
    description = "Run scenarios that need Toxiproxy, HAProxy or Docker. See docs/testing.md.",
    subcommands = {LinksCommand.class, DrillCommand.class, ContainersCommand.class})
public final class ExternalScenariosMain {
  private ExternalScenariosMain() {}

  /** Runs the subcommand and exits with its status. */
  public static void main(String[] args) {
    System.exit(LabOptions.execute(new ExternalScenariosMain(), args));
  }
}
