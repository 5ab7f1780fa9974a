package dev.mpp.node.wire;

import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;

/** Converts the Galera parts of a site view to and from protobuf. */
final class ClusterCodec {
  private ClusterCodec() {}

  static dev.mpp.proto.v1.ClusterView encode(ClusterView view) {
    return dev.mpp.proto.v1.ClusterView.newBuilder()
        .setUuid(view.uuid())
        .addAllWriters(view.writers().stream().map(Object::toString).toList())
        .build();
  }

  static dev.mpp.proto.v1.GaleraStatus encode(GaleraStatus status) {
    return dev.mpp.proto.v1.GaleraStatus.newBuilder()
        .setClusterUuid(status.clusterUuid())
        .setPrimary(status.primary())
        .setLocalState(status.localState())
        .setAcceptsQueries(status.acceptsQueries())
        .setClusterSize(status.clusterSize())
        .setWeight(status.weight())
        .setClusterWeight(status.clusterWeight())
        .addAllMemberAddresses(status.memberAddresses())
        .setAsyncReplica(status.asyncReplica())
        .setDescription(status.describeState())
        .build();
  }

  static ClusterView decode(dev.mpp.proto.v1.ClusterView view) {
    return new ClusterView(
        view.getUuid(), view.getWritersList().stream().map(ServerAddress::parse).toList());
  }

  static GaleraStatus decode(dev.mpp.proto.v1.GaleraStatus status) {
    return new GaleraStatus(
        status.getClusterUuid(),
        status.getPrimary(),
        status.getLocalState(),
        status.getAcceptsQueries(),
        status.getClusterSize(),
        status.getWeight(),
        status.getClusterWeight(),
        status.getMemberAddressesList(),
        status.getAsyncReplica());
  }
}
