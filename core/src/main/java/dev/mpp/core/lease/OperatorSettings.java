package dev.mpp.core.lease;

import dev.mpp.core.model.SiteId;
import java.util.Optional;

/**
 * What operators have ordered about one service, as the ledger carries it.
 *
 * @param paused by whom and why, while the roles stay where they are
 * @param preferred among equally advanced sites this one is ACTIVE
 * @param switchover the planned switchover that is under way
 * @param lastSwitchover what became of the last one
 * @param management whether MPP acts on the servers; empty: as each site's configuration says
 * @param restart the holder's process is being restarted, or came back a moment ago
 */
public record OperatorSettings(
    Optional<LeaseEntry.Paused> paused,
    Optional<SiteId> preferred,
    Optional<SwitchoverEntry> switchover,
    Optional<SwitchoverEntry.Outcome> lastSwitchover,
    Optional<Management> management,
    Optional<Restart> restart) {
  public static final OperatorSettings NONE =
      new OperatorSettings(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  /** Whether the sites agreed on that. */
  public boolean is(Management.Mode mode) {
    return management.filter(m -> m.mode() == mode).isPresent();
  }

  OperatorSettings managing(Management next) {
    return new OperatorSettings(
        paused, preferred, switchover, lastSwitchover, Optional.of(next), restart);
  }

  OperatorSettings preferring(Optional<SiteId> site) {
    return new OperatorSettings(paused, site, switchover, lastSwitchover, management, restart);
  }

  OperatorSettings moving(Optional<SwitchoverEntry> next) {
    return new OperatorSettings(paused, preferred, next, lastSwitchover, management, restart);
  }

  public OperatorSettings restarting(Optional<Restart> next) {
    return new OperatorSettings(paused, preferred, switchover, lastSwitchover, management, next);
  }

  OperatorSettings pausing(Optional<LeaseEntry.Paused> pause) {
    return new OperatorSettings(pause, preferred, switchover, lastSwitchover, management, restart);
  }

  /** Whether the role was given to the target of a switchover, which nobody can end any more. */
  boolean handedOver() {
    return switchover.filter(m -> m.position().isPresent()).isPresent();
  }

  /** The switchover, if there is one, has ended. */
  OperatorSettings over(boolean done, String how) {
    Optional<SwitchoverEntry.Outcome> ended =
        switchover.map(m -> new SwitchoverEntry.Outcome(m.id(), m.target(), done, how));
    return new OperatorSettings(
        paused, preferred, Optional.empty(), ended.or(() -> lastSwitchover), management, restart);
  }
}
