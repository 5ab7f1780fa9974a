package dev.mpp.core.twin;

import static dev.mpp.core.plan.HandPlay.A;
import static dev.mpp.core.plan.HandPlay.MS;
import static dev.mpp.core.plan.HandPlay.S;
import static dev.mpp.core.plan.HandPlay.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.event.InstanceState;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.plan.Sites;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an instance that takes over knows of the one that acted. */
final class InstanceElectionTest {
  private LedgerState ledger = LedgerState.EMPTY;

  private SiteEvent.LedgerApplied apply(LedgerCommand command) {
    LedgerState.Applied applied = ledger.apply(command);
    ledger = applied.state();
    return new SiteEvent.LedgerApplied(command, applied.outcome(), ledger);
  }

  /** After its last word the acting one stated something that this one saw, or only skipped. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldWordIsNotComplete(boolean snapshot) {
    var members = Map.of(A, new SiteSettings.Member(false, 100));
    SiteSettings settings = SiteSettings.of(A, "b1", "test", TIMING, members, List.of());
    InstanceElection seat = new InstanceElection(settings, new SiteSettings.Twin("b", "a", false));
    apply(new LedgerCommand.TakeOverInstance(new Origin(A, "a1", 1), 0));
    apply(new LedgerCommand.Claim(new Origin(A, "a1", 2), S, 0, 0));
    seat.restored(ledger.acting(A));
    long now = 1000 * MS;
    seat.tick(now);
    SiteView view = Sites.view(A, 1, List.of(), List.of());
    seat.heard(
        new InstanceState(view, 1, true, false, false, 65, 0, Set.of(), List.of(), Set.of()), now);

    var stated = apply(new LedgerCommand.SetInSyncSites(new Origin(A, "a1", 70), S, 1, Set.of(A)));
    now += 600_000 * MS;
    seat.tick(now);
    if (snapshot) {
      seat.restored(ledger.acting(A));
    } else {
      seat.applied(stated, false, now);
    }

    now += 3000 * MS;
    seat.applied(apply(new LedgerCommand.TakeOverInstance(new Origin(A, "b1", 9), 1)), true, now);
    assertEquals("b1", ledger.acting(A).incarnation());
    assertFalse(seat.act().orElseThrow().complete(S));
  }
}
