package dev.mpp.core.plan;

import static dev.mpp.core.plan.Facts.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a site asks for the leadership of the ledger, and when it gives it away. */
final class LeadershipTest extends HandPlay {
  private static final Optional<SiteCommand> NOTHING = Optional.empty();
  private static final Optional<SiteCommand> ASKS = Optional.of(new SiteCommand.PreferLeadership());

  /** B holds the role and is silent from then on; the witness still hears it. */
  private void holderOutOfSight() {
    standby(replica());
    claim(b());
    viewOfB(false, State.STANDBY, replica().acknowledging());
    now += 1_300 * MS;
    viewOfWitness(new SiteView.LinkView(B, true, 1000, 100, Optional.empty(), SiteView.Name.NONE));
  }

  private Optional<SiteCommand> ledBy(SiteId leader) {
    return controller.leader(Optional.of(leader), now);
  }

  @Test
  void aLeaderThatDoesNotHearTheHolderGivesWayToWhoDoes() {
    holderOutOfSight();
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
    now += MS;
    assertEquals(NOTHING, ledBy(A), "once in 5 s");
  }

  /** As after this site's server died: the other one could claim nothing. */
  @Test
  void aLeaderThatDoesNotHearWhoCouldTakeAVacantRoleGivesWayToo() {
    holderOutOfSight();
    apply(new LedgerCommand.Release(b(), S, ledger.entry(S).epoch()));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
  }

  @Test
  void whoeverDoesNotLeadGivesNothingAway() {
    holderOutOfSight();
    assertEquals(NOTHING, ledBy(W));
    assertEquals(NOTHING, controller.leader(Optional.empty(), now));
  }

  /** Otherwise two holders would take it from each other for ever. */
  @Test
  void aHolderLeavesItToAnotherHolder() {
    becomeActive();
    apply(new LedgerCommand.Claim(b(), OBSERVED, 0, 0));
    renewed(6_000);
    assertEquals(NOTHING, ledBy(B));
    assertEquals(ASKS, ledBy(W));
  }

  @Test
  void aHolderAsksForItOnceItHasServedForAWhile() {
    becomeActive();
    assertEquals(NOTHING, ledBy(B));
    renewed(6_000);
    assertEquals(ASKS, ledBy(B));
    now += 6_000 * MS;
    assertEquals(NOTHING, ledBy(A), "it leads");
  }
}
