package dev.mpp.node.store;

import static dev.mpp.node.wire.CodecAssertions.assertComplete;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.UnknownFieldSet;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.node.wire.RandomRecords;
import dev.mpp.proto.v1.PoolServerRecord;
import dev.mpp.proto.v1.ServerOverrideRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the store keeps every component of its records, and how it reads unknown values. */
final class StoreRecordCodecTest {
  private final RandomRecords records = new RandomRecords();

  @Test
  void serverRecordIsComplete() throws Exception {
    assertComplete(
        ServerRecord.class,
        records,
        server -> StoreRecordCodec.decodeServer(StoreRecordCodec.encode(server)));
  }

  @Test
  void overrideRecordIsComplete() throws Exception {
    assertComplete(
        OverrideRecord.class,
        records,
        override -> StoreRecordCodec.decodeOverride(StoreRecordCodec.encode(override)));
  }

  @Test
  void inheritedLeaseIsComplete() throws Exception {
    assertComplete(
        InheritedLeaseRecord.class,
        records,
        lease ->
            StoreRecordCodec.decodeInheritedLeases(
                    StoreRecordCodec.encodeInheritedLeases(List.of(lease)))
                .getFirst());
  }

  @Test
  void journalEventIsComplete(@TempDir Path dir) throws Exception {
    try (SqliteDatabase database = SqliteDatabase.openDurable(dir.resolve(NodeStore.FILE_NAME))) {
      database.verifyAndInitialize();
      database.execute("BEGIN"); // Avoids an fsync for each sample.
      Journal journal = new Journal(database);
      assertComplete(
          JournalEvent.class,
          records.constrain(JournalEvent.class, JournalEvent::sanitized),
          event -> {
            long sequence = journal.readLastSequence() + 1;
            journal.append(List.of(new JournalEntry(sequence, event)));
            return journal.findAtOrBefore(sequence).orElseThrow().event();
          });
    }
  }

  @Test
  void overrideWithUnknownSettingKeepsOnlyItsAuthorAndReason() {
    var valid =
        dev.mpp.proto.v1.ServerOverride.newBuilder()
            .setWeight(0)
            .setRequestedBy("ann")
            .setReason("slow")
            .build();
    UnknownFieldSet unknownField =
        UnknownFieldSet.newBuilder()
            .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    for (var invalid :
        List.of(
            valid.toBuilder().setStateValue(999),
            valid.toBuilder().setStatusValue(999),
            valid.toBuilder().setTypeValue(999),
            valid.toBuilder().setWeight(-1),
            valid.toBuilder().setUnknownFields(unknownField))) {
      var stored =
          ServerOverrideRecord.newBuilder()
              .setService("db.example.org")
              .setServer("db1:3306")
              .setOverride(invalid);
      assertEquals(
          new OverrideView(ServerOverride.NONE, 0, "ann", "slow", Optional.empty()),
          StoreRecordCodec.decodeOverride(stored.build().toByteArray()).override());
    }
  }

  @Test
  void rejectsServerRecordWithUnknownState() throws Exception {
    byte[] valid = StoreRecordCodec.encode(records.next(ServerRecord.class));
    byte[] unknown =
        PoolServerRecord.parseFrom(valid).toBuilder().setStateValue(999).build().toByteArray();
    assertThrows(IllegalArgumentException.class, () -> StoreRecordCodec.decodeServer(unknown));
  }
}
