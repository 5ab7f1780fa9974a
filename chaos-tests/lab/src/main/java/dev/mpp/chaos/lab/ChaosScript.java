package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.CaseReport.Target;
import java.util.List;
import java.util.function.Function;

/**
 * A repeatable test: a fixed case or a generator of random runs.
 *
 * @param label the name in messages and reports
 * @param clients the workload during each run
 * @param checkFromClientNetwork whether checkers connect from the clients' network instead of from
 *     inside each site
 * @param targets bounds on metrics over all runs
 */
public record ChaosScript(
    String label,
    Workload.Clients clients,
    boolean checkFromClientNetwork,
    List<Target> targets,
    Function<RunContext, Trial> trialFactory) {
  /** Creates a script with checkers inside the sites and no statistical targets. */
  ChaosScript(String label, Workload.Clients clients, Function<RunContext, Trial> trialFactory) {
    this(label, clients, false, List.of(), trialFactory);
  }
}
