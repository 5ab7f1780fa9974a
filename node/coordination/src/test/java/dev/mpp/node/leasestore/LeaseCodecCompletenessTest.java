package dev.mpp.node.leasestore;

import static dev.mpp.Records.with;
import static dev.mpp.node.wire.CodecAssertions.assertComplete;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.LeaseRegister;
import dev.mpp.core.pair.LeaseRegister.ForcedTakeover;
import dev.mpp.core.pair.LeaseRegister.Version;
import dev.mpp.core.pair.PairMessage;
import dev.mpp.core.pair.PairMessage.RegisterUpdate;
import dev.mpp.core.pair.PairPersistentState;
import dev.mpp.node.wire.RandomRecords;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Fails when a codec of the lease store omits a component, in Raft mode or in pair mode. */
final class LeaseCodecCompletenessTest {
  /**
   * The lease store's only position is that of a handover. The target tests whether its own
   * position contains that position, for which only the target's gaps matter.
   */
  private static final String GAPS = "MariaDbGtidSet.gaps";

  private final RandomRecords records =
      new RandomRecords()
          .define(LeaseRegister.class, LeaseCodecCompletenessTest::nextRegister)
          .constrain(GtidSet.class, RandomRecords::withoutGaps)
          .constrain(
              LeaseStoreState.class,
              state -> with(state, "entries", rekey(state.entries(), LeaseEntry::service)))
          .constrain(
              RegisterUpdate.class,
              update -> with(update, "claimAgeNanos", Math.max(-1, update.claimAgeNanos())))
          .constrain(
              PairPersistentState.class,
              state ->
                  with(
                      state,
                      "registers",
                      rekey(state.registers(), register -> register.entry().service()),
                      "siteMaintenance",
                      rekey(state.siteMaintenance(), entry -> entry.lastCommand().site())));

  /** A register has its entry's epoch, and its durable version is not the newer version. */
  private static LeaseRegister nextRegister(RandomRecords records) {
    Version first = records.next(Version.class);
    Version second = records.next(Version.class);
    boolean ascending = first.compareTo(second) <= 0;
    Version version = ascending ? second : first;
    return new LeaseRegister(
        with(records.next(LeaseEntry.class), "epoch", version.epoch()),
        records.next(SiteId.class),
        version,
        ascending ? first : second,
        records.next(LeaseCommand.class),
        Optional.of(records.next(ForcedTakeover.class)).filter(_ -> records.next(Boolean.class)));
  }

  /** Replaces a map's random keys with the keys that its values contain. */
  private static <K, V> Map<K, V> rekey(Map<K, V> map, Function<V, K> key) {
    return map.values().stream().collect(Collectors.toMap(key, value -> value, (a, _) -> a));
  }

  @Test
  void commandsAreComplete() throws Exception {
    assertComplete(
        LeaseCommand.class,
        records,
        command -> LeaseStoreCodec.decodeCommand(LeaseStoreCodec.encode(command)),
        GAPS);
  }

  @Test
  void resultsAreComplete() throws Exception {
    assertComplete(
        LeaseCommandResult.class,
        records,
        result -> LeaseStoreCodec.decodeResult(LeaseStoreCodec.encode(result)));
  }

  @Test
  void snapshotIsComplete() throws Exception {
    assertComplete(
        LeaseStoreState.class,
        records,
        state -> LeaseStoreCodec.decodeState(LeaseStoreCodec.encode(state)),
        GAPS);
  }

  @Test
  void pairMessageIsComplete() throws Exception {
    assertComplete(
        PairMessage.class,
        records,
        message -> PairCodec.decodeMessage(PairCodec.encode("shop", message)),
        GAPS);
  }

  @Test
  void pairStateFileIsComplete() throws Exception {
    assertComplete(
        PairPersistentState.class,
        records,
        state -> PairCodec.decodeState(PairCodec.encode(state).setPeer("site2").build()),
        GAPS);
  }
}
