package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.Report.Target;
import java.util.List;
import java.util.function.Function;

/**
 * What is played again and again: a case, or random combinations.
 *
 * @param label in messages and in the report
 * @param clients who uses the deployment meanwhile
 * @param fromOutside the judge comes by the way of the clients
 * @param targets bounds of figures over all runs
 * @param trial makes one run
 */
public record Script(
    String label,
    Load.Clients clients,
    boolean fromOutside,
    List<Target> targets,
    Function<Scene, Trial> trial) {
  /** The judge has its own way, and each run counts by itself. */
  Script(String label, Load.Clients clients, Function<Scene, Trial> trial) {
    this(label, clients, false, List.of(), trial);
  }
}
