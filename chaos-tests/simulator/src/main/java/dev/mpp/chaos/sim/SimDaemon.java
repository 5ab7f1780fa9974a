package dev.mpp.chaos.sim;

import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;

/**
 * Lets a scripted run supply the parts of the daemon that random runs leave out. Unlike a {@link
 * dev.mpp.chaos.sim.base.DecisionListener}, it changes the run. Simulation thread only.
 */
interface SimDaemon {
  SimDaemon NONE = new SimDaemon() {};

  /** Returns the settings that a controller gets instead of those drawn from the seed. */
  default SiteSettings configure(SiteSettings drawn) {
    return drawn;
  }

  /** Returns the Unix time with which poll results are stamped; 0 for unknown. */
  default long wallMillis() {
    return 0;
  }

  /** Adds the state of the node's process to a view that the node sends to a peer. */
  default SiteView completeView(SiteView view) {
    return view;
  }
}
