package dev.mpp.node.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.LargeSiteFixture;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which proposals are sent when many services claim their leases at once. */
class ClaimPacerTest {
  private static final int SERVICES = 100;
  private static final LeaseCommandResult ACCEPTED = new LeaseCommandResult.Accepted(List.of());

  private final List<LeaseCommand> sent = new ArrayList<>();
  private final ClaimPacer pacer = new ClaimPacer(proposal -> sent.add(proposal.command()));
  private long sequence;

  private CommandOrigin nextOrigin() {
    return new CommandOrigin(new SiteId("site1"), "run-1", ++sequence);
  }

  private void claimAll(long nowNanos) {
    for (int i = 0; i < SERVICES; i++) {
      pacer.propose(
          new SiteCommand.Propose(
              new LeaseCommand.Claim(nextOrigin(), LargeSiteFixture.service(i), 0, 0)),
          nowNanos);
    }
  }

  @Test
  void sendsFurtherClaimsOnlyWhileLoopKeepsUp() {
    claimAll(0);
    pacer.sendDelayedClaims(true, 0);
    assertEquals(ClaimPacer.UNPACED_SERVICES, sent.size());
    pacer.sendDelayedClaims(false, 0);
    assertEquals(ClaimPacer.MAX_SERVICES, sent.size());
  }

  @Test
  void sendsOneClaimPerServiceDespiteRetriesAndBacklog() {
    claimAll(0);
    claimAll(1);
    for (int i = 0; i < sent.size(); i++) {
      pacer.onApplied(sent.get(i), ACCEPTED);
      pacer.sendDelayedClaims(true, 1);
    }
    assertEquals(SERVICES, sent.size());
    assertEquals(sequence, sent.getLast().origin().sequence(), "the latest retry is sent");
    assertFalse(pacer.isBusy());
  }

  @Test
  void neverDelaysOtherCommands() {
    claimAll(0);
    for (LeaseCommand command :
        List.of(
            new LeaseCommand.Renew(nextOrigin(), List.of()),
            new LeaseCommand.Release(nextOrigin(), LargeSiteFixture.service(SERVICES), 1))) {
      pacer.propose(new SiteCommand.Propose(command), 0);
      assertEquals(command, sent.getLast());
    }
  }

  @Test
  void forgetsLostProposalsAndWithdrawnClaims() {
    claimAll(0);
    pacer.sendDelayedClaims(false, ClaimPacer.EXPIRY_NANOS);
    assertEquals(ClaimPacer.UNPACED_SERVICES, sent.size());
    assertFalse(pacer.isBusy());
  }
}
