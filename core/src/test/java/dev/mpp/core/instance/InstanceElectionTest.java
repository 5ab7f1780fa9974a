package dev.mpp.core.instance;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.MS;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what an instance knows about its predecessor when it takes over. */
final class InstanceElectionTest {
  private LeaseStoreState leaseState = LeaseStoreState.EMPTY;

  private SiteEvent.LeaseCommandApplied apply(LeaseCommand command) {
    LeaseStoreState.Applied applied = leaseState.apply(command);
    leaseState = applied.state();
    return new SiteEvent.LeaseCommandApplied(command, applied.outcome(), leaseState);
  }

  /**
   * After its last heartbeat, the acting instance committed a command that this instance either
   * applied or skipped through a snapshot.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void treatsHeartbeatOlderThanLastCommandAsIncomplete(boolean snapshot) {
    var members = Map.of(A, new SiteSettings.Member(false, 100));
    SiteSettings settings = SiteSettings.of(A, "b1", "test", TIMING, members, List.of());
    InstanceElection election =
        new InstanceElection(settings, new SiteSettings.InstancePair("b", "a", false));
    apply(new LeaseCommand.TakeOverInstance(new CommandOrigin(A, "a1", 1), 0));
    apply(new LeaseCommand.Claim(new CommandOrigin(A, "a1", 2), SERVICE, 0, 0));
    election.onSnapshotRestored(leaseState.actingInstance(A));
    long now = 1000 * MS;
    election.tick(now);
    SiteView view = SiteFixtures.view(A, 1, List.of(), List.of());
    election.recordHeartbeat(
        new InstanceHeartbeat(view, 1, true, false, false, 65, 0, Set.of(), List.of(), Set.of()),
        now);

    var inSyncChange =
        apply(
            new LeaseCommand.SetInSyncSites(new CommandOrigin(A, "a1", 70), SERVICE, 1, Set.of(A)));
    now += 600_000 * MS;
    election.tick(now);
    if (snapshot) {
      election.onSnapshotRestored(leaseState.actingInstance(A));
    } else {
      election.onCommandApplied(inSyncChange, false, now);
    }

    now += 3000 * MS;
    election.onCommandApplied(
        apply(new LeaseCommand.TakeOverInstance(new CommandOrigin(A, "b1", 9), 1)), true, now);
    assertEquals("b1", leaseState.actingInstance(A).incarnation());
    assertFalse(election.startActing().orElseThrow().isComplete(SERVICE));
  }
}
