package dev.mpp.node.leasestore;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.RestartGrace;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.proto.v1.HeldLease;
import dev.mpp.proto.v1.LeaseStoreSnapshot;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests serialization of lease store commands, results and states. */
public class LeaseStoreCodecTest {
  static final SiteId A = new SiteId("a");
  static final SiteId B = new SiteId("b");
  static final ServiceName SERVICE = new ServiceName("mysql.eraser.com");
  static final SiteId C = new SiteId("c");
  static final CommandOrigin ORIGIN = new CommandOrigin(A, "run-7", 42);
  static final SwitchoverEntry SWITCHOVER =
      new SwitchoverEntry("m1", B, 30_000_000_000L, "ann", "drill", Optional.empty(), true, true);
  static final SiteMaintenance DRAIN =
      new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "racks");

  static final ManagementState RELEASING =
      new ManagementState(ManagementState.Mode.RELEASING, "ann", "away");
  static final ManagementState OBSERVED =
      ManagementState.observedByConfiguration(B, Optional.of(B));

  static final RestartGrace RESTART = new RestartGrace(15_000_000_000L, 9, "ann", "upgrade");

  static final RelayLogId RELAY_LOG = RelayLogId.parse("1700000000/5/6");
  private static final Optional<ServerAddress> WRITER =
      Optional.of(ServerAddress.parse("[2001:db8::1]:3306"));

  private static final Optional<FailsafeGrant> GRANT =
      Optional.of(
          new FailsafeGrant(WRITER.orElseThrow(), ServerAddress.parse("db2.eraser.com:3307")));

  static final String MYSQL_GTIDS = "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:8:nightly:1-2";

  public static final List<LeaseCommand> COMMANDS =
      List.of(
          new LeaseCommand.Claim(ORIGIN, SERVICE, 3, Long.MAX_VALUE),
          new LeaseCommand.Claim(ORIGIN, SERVICE, 0, 0),
          new LeaseCommand.Renew(
              ORIGIN,
              List.of(
                  new LeaseCommand.HeldLease(SERVICE, 4),
                  new LeaseCommand.HeldLease(new ServiceName("other.eraser.com"), 1))),
          new LeaseCommand.Renew(ORIGIN, List.of()),
          new LeaseCommand.Renew(
              ORIGIN,
              List.of(new LeaseCommand.HeldLease(SERVICE, 4)),
              List.of(new LeaseCommand.SeenView(B, "b1", 7))),
          new LeaseCommand.Release(ORIGIN, SERVICE, 4),
          new LeaseCommand.ConfirmActive(ORIGIN, SERVICE, 4),
          new LeaseCommand.ConfirmActive(ORIGIN, SERVICE, 4, WRITER),
          new LeaseCommand.SetInSyncSites(ORIGIN, SERVICE, 4, Set.of(A, B)),
          new LeaseCommand.SetInSyncSites(ORIGIN, SERVICE, 4, Set.of(A, B), RELAY_LOG, WRITER),
          new LeaseCommand.Pause(ORIGIN, SERVICE, true, "ann", "switch upgrade"),
          new LeaseCommand.Pause(ORIGIN, SERVICE, false, "", ""),
          new LeaseCommand.TakeOverInstance(ORIGIN, 3),
          new LeaseCommand.StartSwitchover(ORIGIN, SERVICE, 4, SWITCHOVER),
          new LeaseCommand.CancelSwitchover(ORIGIN, SERVICE, "m1", "no"),
          new LeaseCommand.SetPreferredSite(ORIGIN, SERVICE, Optional.of(B), "ann", "racks"),
          new LeaseCommand.SetPreferredSite(ORIGIN, SERVICE, Optional.empty(), "ann", ""),
          new LeaseCommand.SetManagementMode(ORIGIN, SERVICE, RELEASING),
          new LeaseCommand.SetManagementMode(ORIGIN, SERVICE, OBSERVED),
          new LeaseCommand.CompleteUnmanage(ORIGIN, SERVICE, 7, false),
          new LeaseCommand.CompleteUnmanage(ORIGIN, SERVICE, 7, true),
          new LeaseCommand.ExtendForRestart(ORIGIN, SERVICE, 7, Optional.of(RESTART)),
          new LeaseCommand.ExtendForRestart(ORIGIN, SERVICE, 7, Optional.empty()),
          new LeaseCommand.ResumeAfterRestart(ORIGIN, SERVICE, 7),
          new LeaseCommand.SetFailsafe(ORIGIN, SERVICE, 7, GRANT),
          new LeaseCommand.SetFailsafe(ORIGIN, SERVICE, 7, Optional.empty()),
          new LeaseCommand.ResumeFromFailsafe(ORIGIN, SERVICE, 7, 12),
          new LeaseCommand.Handover(ORIGIN, SERVICE, 4, "m1", GtidSet.parse("0-1-100")),
          new LeaseCommand.Handover(ORIGIN, SERVICE, 4, "m1", GtidSet.parse(MYSQL_GTIDS)),
          new LeaseCommand.SetSiteMaintenance(ORIGIN, B, Optional.of(DRAIN), "ann", "racks"),
          new LeaseCommand.SetSiteMaintenance(ORIGIN, B, Optional.empty(), "ann", "done"),
          new LeaseCommand.NoOp(ORIGIN));

  @Test
  void withholdsApplicationDataInStoredReasonOfRollback() throws Exception {
    String stored = "db:3306 can still commit the prepared XA transactions 'alice'";
    String redacted =
        "db:3306 can still commit the prepared XA transactions [withheld: may quote application data]";
    var snapshot = LeaseStoreSnapshot.newBuilder().setFormat(LeaseStoreCodec.FORMAT);
    snapshot
        .addLeasesBuilder()
        .setService(SERVICE.name())
        .getLastSwitchoverBuilder()
        .setId("m1")
        .setTarget("b")
        .setReason(stored);
    byte[] entry =
        LeaseStoreCodec.encode(new LeaseCommand.CancelSwitchover(ORIGIN, SERVICE, "m1", stored));

    assertEquals(
        new LeaseCommand.CancelSwitchover(ORIGIN, SERVICE, "m1", redacted),
        LeaseStoreCodec.decodeCommand(entry));
    assertEquals(
        Optional.of(new SwitchoverEntry.Outcome("m1", B, false, redacted)),
        LeaseStoreCodec.decodeState(snapshot.build().toByteArray())
            .entry(SERVICE)
            .settings()
            .lastSwitchover());
  }

  @Test
  void commandsSurviveTheRoundTrip() {
    for (LeaseCommand command : COMMANDS) {
      assertEquals(command, LeaseStoreCodec.decodeCommand(LeaseStoreCodec.encode(command)));
    }
    assertEquals(
        leafTypes(LeaseCommand.class).distinct().count(),
        COMMANDS.stream().map(Object::getClass).distinct().count(),
        "a kind without a round trip");
  }

  /**
   * Returns the concrete types of a sealed hierarchy. A type appears twice if it has two sealed
   * supertypes.
   */
  private static Stream<Class<?>> leafTypes(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(LeaseStoreCodecTest::leafTypes)
        : Stream.of(type);
  }

  @Test
  void outcomesSurviveTheRoundTrip() {
    for (LeaseCommandResult result :
        List.of(
            new LeaseCommandResult.Accepted(List.of()),
            new LeaseCommandResult.Accepted(List.of(SERVICE)),
            new LeaseCommandResult.Refused("because"))) {
      assertEquals(result, LeaseStoreCodec.decodeResult(LeaseStoreCodec.encode(result)));
    }
  }

  @Test
  void statesSurviveTheRoundTripAndEqualStatesHaveEqualBytes() {
    LeaseStoreState state = LeaseStoreState.EMPTY;
    assertEquals(state, LeaseStoreCodec.decodeState(LeaseStoreCodec.encode(state)));
    for (LeaseCommand command :
        List.of(
            new LeaseCommand.Claim(ORIGIN, SERVICE, 0, 0),
            new LeaseCommand.ConfirmActive(ORIGIN, SERVICE, 1),
            new LeaseCommand.SetInSyncSites(
                new CommandOrigin(A, "run-7", 42), SERVICE, 1, Set.of(A, B)),
            new LeaseCommand.SetInSyncSites(
                new CommandOrigin(A, "run-7", 43), SERVICE, 1, Set.of(A, B), RELAY_LOG, WRITER),
            new LeaseCommand.SetFailsafe(new CommandOrigin(A, "run-7", 44), SERVICE, 1, GRANT),
            new LeaseCommand.Claim(ORIGIN, new ServiceName("other.eraser.com"), 0, 0),
            new LeaseCommand.SetSiteMaintenance(ORIGIN, C, Optional.of(DRAIN), "ann", "racks"),
            new LeaseCommand.StartSwitchover(ORIGIN, SERVICE, 1, SWITCHOVER),
            new LeaseCommand.SetPreferredSite(ORIGIN, SERVICE, Optional.of(B), "ann", "racks"),
            new LeaseCommand.Handover(
                new CommandOrigin(A, "run-7", 45), SERVICE, 1, "m1", GtidSet.parse("0-1-100")),
            new LeaseCommand.Claim(ORIGIN, SERVICE, 1, 2),
            new LeaseCommand.TakeOverInstance(new CommandOrigin(A, "other", 1), 0),
            new LeaseCommand.Release(ORIGIN, SERVICE, 1),
            new LeaseCommand.Pause(ORIGIN, SERVICE, true, "ann", "switch upgrade"),
            new LeaseCommand.Pause(ORIGIN, SERVICE, false, "ann", ""),
            new LeaseCommand.SetManagementMode(ORIGIN, SERVICE, RELEASING))) {
      state = state.apply(command).state();
      LeaseStoreState copy = LeaseStoreCodec.decodeState(LeaseStoreCodec.encode(state));
      assertEquals(state, copy);
      assertArrayEquals(LeaseStoreCodec.encode(state), LeaseStoreCodec.encode(copy));
    }
  }

  @Test
  void rejectsUnknownFormatsAndFields() throws Exception {
    dev.mpp.proto.v1.LeaseCommand known =
        dev.mpp.proto.v1.LeaseCommand.parseFrom(LeaseStoreCodec.encode(COMMANDS.getFirst()));
    UnknownFieldSet extra =
        UnknownFieldSet.newBuilder()
            .addField(
                77,
                UnknownFieldSet.Field.newBuilder()
                    .addLengthDelimited(ByteString.copyFromUtf8("new"))
                    .build())
            .build();
    assertRejected(
        "another version", known.toBuilder().setFormat(LeaseStoreCodec.FORMAT + 1).build());
    assertRejected("another version", known.toBuilder().setFormat(0).build());
    assertRejected(
        "fields unknown here", known.toBuilder().clearKind().setUnknownFields(extra).build());
    assertRejected(
        "fields unknown here",
        known.toBuilder().setClaim(known.getClaim().toBuilder().setUnknownFields(extra)).build());
    assertRejected(
        "fields unknown here",
        known.toBuilder()
            .setRenew(
                dev.mpp.proto.v1.LeaseCommand.Renew.newBuilder()
                    .addHeld(HeldLease.newBuilder().setUnknownFields(extra)))
            .build());
    assertRejected("its kind is missing", known.toBuilder().clearKind().build());
  }

  @Test
  void rejectsCorruptBytes() {
    byte[] bytes = LeaseStoreCodec.encode(COMMANDS.getFirst());
    bytes[3] = (byte) 0xff;
    assertThrows(UnreadableLeaseDataException.class, () -> LeaseStoreCodec.decodeCommand(bytes));
    assertThrows(
        UnreadableLeaseDataException.class, () -> LeaseStoreCodec.decodeCommand(new byte[0]));
    assertThrows(
        UnreadableLeaseDataException.class,
        () -> LeaseStoreCodec.decodeState(new byte[] {1, 2, 3}));
  }

  private static void assertRejected(String expected, dev.mpp.proto.v1.LeaseCommand entry) {
    assertThrowsWithMessage(
        UnreadableLeaseDataException.class,
        () -> LeaseStoreCodec.decodeCommand(entry.toByteArray()),
        expected);
  }
}
