package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.leasestore.LeaseStoreCodecTest;
import dev.mpp.node.leasestore.LeaseStoreMember;
import dev.mpp.node.leasestore.UnreadableLeaseDataException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests the failures that must stop a lease store replica. */
class LeaseStateMachineTest implements LeaseStore.Listener {
  private final List<LeaseCommand> applied = new ArrayList<>();
  private final List<String> fatalErrors = new ArrayList<>();
  private boolean listenerThrows;

  private final LeaseStateMachine replica =
      new LeaseStateMachine(
          this,
          new RaftAdmissionPolicy(
              RatisCluster.config(
                  "test",
                  new SiteId("site1"),
                  List.of(new LeaseStoreMember(new SiteId("site1"), "127.0.0.1", 1)),
                  Path.of("unused"),
                  false)),
          (_, _) -> {},
          fatalErrors::add);

  @Override
  public void onApplied(
      LeaseCommand command,
      LeaseCommandResult outcome,
      LeaseStoreState after,
      long applyDelayNanos) {
    if (listenerThrows) {
      throw new IllegalStateException("broken listener");
    }
    applied.add(command);
  }

  @Override
  public void onRestored(LeaseStoreState state) {}

  @Test
  void stopsOnEntryOfNewerFormat() {
    replica.applyTransaction(entry(1, LeaseStoreCodec.encode(LeaseStoreCodecTest.COMMANDS.get(1))));
    byte[] newer =
        dev.mpp.proto.v1.LeaseCommand.newBuilder()
            .setFormat(LeaseStoreCodec.FORMAT + 1)
            .build()
            .toByteArray();
    assertThrows(
        UnreadableLeaseDataException.class, () -> replica.applyTransaction(entry(2, newer)));
    assertEquals(1, replica.getLastAppliedTermIndex().getIndex());
    assertEquals(1, applied.size());
    assertEquals(1, fatalErrors.size());
    assertContains(fatalErrors.getFirst(), "entry 2", "Upgrade");
  }

  @Test
  void stopsWhenListenerThrows() {
    listenerThrows = true;
    assertThrows(
        IllegalStateException.class,
        () ->
            replica.applyTransaction(
                entry(1, LeaseStoreCodec.encode(LeaseStoreCodecTest.COMMANDS.get(1)))));
    assertContains(fatalErrors.getFirst(), "broken listener");
  }

  /** Ratis would keep such a replica running, although it never acknowledges anything again. */
  @Test
  void stopsWhenLogWriteFails() {
    replica.notifyLogFailed(new IOException("No space left on device"), null);
    assertContains(fatalErrors.getFirst(), "No space left on device. Free space");
  }

  private TransactionContext entry(long index, byte[] data) {
    return TransactionContext.newBuilder()
        .setServerRole(RaftPeerRole.FOLLOWER)
        .setStateMachine(replica)
        .setLogEntry(
            LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
                .build())
        .build();
  }
}
