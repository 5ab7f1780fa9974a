package dev.mpp.core.pair;

import static dev.mpp.core.pair.PairWorld.A;
import static dev.mpp.core.pair.PairWorld.LEASE;
import static dev.mpp.core.pair.PairWorld.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.ServiceName;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A site without another one. */
class SoloLedgerTest {
  private static final ServiceName S = new ServiceName("mysql.example.com");

  private PairStored disk = PairStored.EMPTY;
  private final PairLedger ledger = ledger();
  private int writes;
  private long sequence;
  private long now;

  SoloLedgerTest() {
    propose(new LedgerCommand.Claim(new Origin(A, "1", ++sequence), S, 0, 0));
    assertEquals(1, ledger.view().entry(S).epoch());
  }

  private PairLedger ledger() {
    return new PairLedger(
        new PairConfig(A, A, "1", A, Set.of(S), Set.of(S), List.of(), TIMING), disk, 0);
  }

  private LedgerCommand renewal() {
    return new LedgerCommand.Renew(
        new Origin(A, "1", ++sequence), List.of(new LedgerCommand.Held(S, 1)));
  }

  private void propose(LedgerCommand command) {
    now += LEASE.renew();
    Deque<PairOutput> todo = new ArrayDeque<>(ledger.on(new PairInput.Propose(command), now));
    while (!todo.isEmpty()) {
      if (todo.remove() instanceof PairOutput.Persist p) {
        disk = p.stored();
        writes++;
        todo.addAll(ledger.on(new PairInput.Persisted(), now));
      }
    }
  }

  /** Few writes, and a power cut takes only the last renewals. */
  @Test
  void everyThousandthRenewalIsKept() {
    for (int i = 0; i < 5 * LeaseEntry.RENEWALS_KEPT / 2; i++) {
      propose(renewal());
    }
    assertEquals(1 + 2, writes);
    assertEquals(2 * LeaseEntry.RENEWALS_KEPT, ledger().view().entry(S).renewal());
  }

  /** A disk that hangs must not end the lease of the only site there is. */
  @Test
  void noRenewalWaitsForTheDisk() {
    long before = ledger.view().entry(S).renewal();
    long renewals = 2 * LeaseEntry.RENEWALS_KEPT + 5;
    for (int i = 0; i < renewals; i++) {
      var unusedNeverWritten = ledger.on(new PairInput.Propose(renewal()), now);
    }
    assertEquals(before + renewals, ledger.view().entry(S).renewal());
  }
}
