package dev.mpp.node.wire;

import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;

/** Converts the Galera parts of a site view to and from protobuf. */
final class ClusterCodec {
  private ClusterCodec() {}

  static dev.mpp.proto.v1.ClusterView encode(ClusterView view) {
    return dev.mpp.proto.v1.ClusterView.newBuilder()
        .setUuid(view.uuid())
        .setHistory(encodeHistory(view.history()))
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
        .setPosition(status.progress().position())
        .setProcessId(status.progress().processId())
        .setViewId(status.progress().viewId())
        .setLocalCommits(status.progress().localCommits())
        .setQueued(status.progress().queued())
        .setFlowControlActive(status.progress().flowControlActive())
        .setFlowControlRequested(status.progress().flowControlRequested())
        .setStalled(status.assessment().stalled())
        .setBottleneck(status.assessment().bottleneck())
        .setBrieflyDesynced(status.assessment().brieflyDesynced())
        .setOutdated(status.assessment().outdated())
        .build();
  }

  static ClusterView decode(dev.mpp.proto.v1.ClusterView view) {
    return new ClusterView(
        view.getUuid(),
        view.getWritersList().stream().map(ServerAddress::parse).toList(),
        decodeHistory(view.getHistory()));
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
        status.getAsyncReplica(),
        new GaleraStatus.Progress(
            status.getPosition(),
            status.getProcessId(),
            status.getViewId(),
            status.getLocalCommits(),
            status.getQueued(),
            status.getFlowControlActive(),
            status.getFlowControlRequested()),
        new GaleraStatus.Assessment(
            status.getStalled(),
            status.getBottleneck(),
            status.getBrieflyDesynced(),
            status.getOutdated()));
  }

  static dev.mpp.proto.v1.ClusterHistory encodeHistory(ClusterHistory history) {
    var builder =
        dev.mpp.proto.v1.ClusterHistory.newBuilder()
            .setUuid(history.uuid())
            .setAcceptedLosses(history.acceptedLosses());
    for (ClusterHistory.Member member : history.members()) {
      builder
          .addMembersBuilder()
          .setAddress(member.address().toString())
          .setPosition(member.position())
          .setProcessId(member.processId())
          .setViewId(member.viewId())
          .setStanding(member.standing().storedName())
          .setRestartPosition(member.restartPosition());
    }
    return builder.build();
  }

  static ClusterHistory decodeHistory(dev.mpp.proto.v1.ClusterHistory history) {
    return new ClusterHistory(
        history.getUuid(),
        history.getAcceptedLosses(),
        history.getMembersList().stream()
            .map(
                member ->
                    new ClusterHistory.Member(
                        ServerAddress.parse(member.getAddress()),
                        member.getPosition(),
                        member.getProcessId(),
                        member.getViewId(),
                        ClusterHistory.Standing.of(member.getStanding()),
                        member.getRestartPosition()))
            .toList());
  }
}
