package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.Report.Target;
import java.util.List;

/** What is played again and again: a case, or random combinations. */
public interface Script {
  /** In messages and in the report. */
  String label();

  /** Who uses the deployment meanwhile. */
  Load.Clients clients();

  /** The judge comes by the way of the clients. */
  default boolean fromOutside() {
    return false;
  }

  /** One run. */
  Trial trial(Scene scene);

  /** Bounds of figures over all runs. */
  default List<Target> targets() {
    return List.of();
  }
}
