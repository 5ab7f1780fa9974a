package dev.mpp.core.lease;

import dev.mpp.core.model.SiteId;
import java.util.Optional;

/**
 * An operator's order about a whole site, in force until it is ended.
 *
 * @param by who ordered it
 */
public record SiteOrder(Mode mode, String by, String reason) {

  /**
   * Whether it keeps its site from claiming. A drained one may take back what it handed over in
   * vain: otherwise a failed switchover would leave nobody.
   */
  public boolean bars(SiteId site, LeaseEntry entry) {
    OperatorSettings s = entry.settings();
    boolean left = s.handedOver() || s.lastSwitchover().filter(last -> !last.done()).isPresent();
    return !(mode == Mode.DRAIN && left && entry.servedBy().equals(Optional.of(site)));
  }

  /** What the site may do. */
  public enum Mode {
    /** It takes no role; what it holds it keeps. */
    MAINTENANCE,
    /** It takes no role, and hands what it holds to the best other site. */
    DRAIN
  }
}
