package dev.mpp.node.store;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.node.wire.ProtoMessages;
import dev.mpp.node.wire.StoredTextRedactor;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.HealthLevel;
import dev.mpp.proto.v1.InheritedLeasesRecord;
import dev.mpp.proto.v1.PoolServerRecord;
import dev.mpp.proto.v1.ServerOverrideRecord;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerType;
import java.util.List;
import java.util.Optional;

/**
 * Converts this package's records to and from the messages of {@code node_store.proto}. The
 * decoders throw {@link IllegalArgumentException} for a malformed record. Stateless. See
 * docs/architecture.md.
 */
public final class StoreRecordCodec {
  private StoreRecordCodec() {}

  static byte[] encode(ServerRecord server) {
    return PoolServerRecord.newBuilder()
        .setService(server.service().name())
        .setPool(server.pool())
        .setServer(server.address().toString())
        .setConsecutiveFailures(server.consecutiveFailures())
        .setStatus(ViewCodec.encode(server.status()))
        .setFloor(ViewCodec.encode(server.floor()))
        .setState(ViewCodec.encode(server.state()))
        .setMessage(server.message())
        .setLastWallMillis(server.lastWallMillis())
        .build()
        .toByteArray();
  }

  /** Rejects unknown fields, health levels and states. */
  static ServerRecord decodeServer(byte[] bytes) {
    PoolServerRecord stored = ProtoMessages.parseKnownFields(PoolServerRecord.parser(), bytes);
    return new ServerRecord(
        new ServiceName(stored.getService()),
        stored.getPool(),
        ServerAddress.parse(stored.getServer()),
        stored.getConsecutiveFailures(),
        ViewCodec.decodeKnown(stored.getStatus()),
        ViewCodec.decodeKnown(stored.getFloor()),
        ViewCodec.decodeKnown(stored.getState()),
        StoredTextRedactor.redact(stored.getMessage()),
        stored.getLastWallMillis());
  }

  static byte[] encode(OverrideRecord override) {
    return ServerOverrideRecord.newBuilder()
        .setService(override.service().name())
        .setServer(override.server().toString())
        .setOverride(ViewCodec.encode(override.override()))
        .build()
        .toByteArray();
  }

  /**
   * Decodes an override. If a setting is unknown or invalid, the result has no settings at all, so
   * that the caller can report whose override it drops.
   */
  static OverrideRecord decodeOverride(byte[] bytes) {
    ServerOverrideRecord stored = ProtoMessages.parse(ServerOverrideRecord.parser(), bytes);
    dev.mpp.proto.v1.ServerOverride override = stored.getOverride();
    return new OverrideRecord(
        new ServiceName(stored.getService()),
        ServerAddress.parse(stored.getServer()),
        decodeIfValid(stored)
            .orElseGet(
                () ->
                    new OverrideView(
                        ServerOverride.NONE,
                        override.getUntilWallMillis(),
                        override.getRequestedBy(),
                        override.getReason(),
                        Optional.empty())));
  }

  private static Optional<OverrideView> decodeIfValid(ServerOverrideRecord stored) {
    dev.mpp.proto.v1.ServerOverride override = stored.getOverride();
    if (!ProtoMessages.hasOnlyKnownFields(stored)
        || override.getState() == ServerState.UNRECOGNIZED
        || override.getStatus() == HealthLevel.UNRECOGNIZED
        || override.getType() == ServerType.UNRECOGNIZED) {
      return Optional.empty();
    }
    try {
      return Optional.of(ViewCodec.decode(override));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns the bytes of an {@link InheritedLeasesRecord}. */
  public static byte[] encodeInheritedLeases(List<InheritedLeaseRecord> leases) {
    InheritedLeasesRecord.Builder stored = InheritedLeasesRecord.newBuilder();
    for (InheritedLeaseRecord lease : leases) {
      stored
          .addLeasesBuilder()
          .setService(lease.service().name())
          .setEpoch(lease.epoch())
          .setGraceNanos(lease.graceNanos())
          .addAllActiveServers(lease.activeServers().stream().map(Object::toString).toList());
    }
    return stored.build().toByteArray();
  }

  /**
   * Decodes the leases of a planned restart.
   *
   * @throws IllegalArgumentException if the record is malformed or has an unknown field
   */
  public static List<InheritedLeaseRecord> decodeInheritedLeases(byte[] bytes) {
    InheritedLeasesRecord stored =
        ProtoMessages.parseKnownFields(InheritedLeasesRecord.parser(), bytes);
    return stored.getLeasesList().stream()
        .map(
            lease ->
                new InheritedLeaseRecord(
                    new ServiceName(lease.getService()),
                    lease.getEpoch(),
                    lease.getGraceNanos(),
                    lease.getActiveServersList().stream().map(ServerAddress::parse).toList()))
        .toList();
  }
}
