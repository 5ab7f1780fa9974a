package dev.mpp.node.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.proto.v1.PoolMessageKind;
import dev.mpp.proto.v1.ServerDetail;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/** Serializes the {@link InstanceHeartbeat} messages that the instances of a site exchange. */
public final class InstanceHeartbeatCodec {
  static final int FORMAT = 1;

  private static final WireEnum<PoolMessage.Kind, PoolMessageKind> MESSAGE_KIND =
      new WireEnum<>(PoolMessage.Kind.OTHER, PoolMessageKind.POOL_MESSAGE_KIND_UNSPECIFIED);

  private InstanceHeartbeatCodec() {}

  /** Encodes a heartbeat in the form that the active feature level allows. */
  public static byte[] encode(
      String deployment, InstanceHeartbeat heartbeat, IntSupplier activeLevel) {
    var builder =
        dev.mpp.proto.v1.InstanceHeartbeat.newBuilder()
            .setFormat(FORMAT)
            .setSupportedFeatureLevel(FeatureLevel.CURRENT.number())
            .setDeployment(deployment)
            .setView(RiskPrefixes.addIfNeeded(ViewCodec.encode(heartbeat.view()), activeLevel))
            .setTerm(heartbeat.term())
            .setActing(heartbeat.acting())
            .setReady(heartbeat.ready())
            .setHandingOver(heartbeat.handingOver())
            .setSequence(heartbeat.lastProposalSequence())
            .setSentWallMillis(heartbeat.sentWallMillis());
    heartbeat.busyServices().stream().sorted().forEach(n -> builder.addBusyServices(n.name()));
    heartbeat.unfencedServers().forEach(n -> builder.addUnfencedServers(n.toString()));
    for (InstanceHeartbeat.ServerDetail detail : heartbeat.serverDetails()) {
      builder
          .addServerDetailsBuilder()
          .setMessageKind(MESSAGE_KIND.encode(detail.message().kind()))
          .setMessageText(detail.message().text())
          .setRecovering(detail.message().recovering())
          .setService(detail.service().name())
          .setHost(detail.server().host())
          .setPort(detail.server().port())
          .setFloor(ViewCodec.encode(detail.floor()));
    }
    return builder.build().toByteArray();
  }

  /**
   * Parses a heartbeat.
   *
   * @throws IllegalArgumentException if the bytes are malformed or belong to another deployment or
   *     format version
   */
  public static InstanceHeartbeat decode(String deployment, byte[] bytes, int offset, int length) {
    return decode(parse(deployment, bytes, offset, length));
  }

  /** Like {@link #decode(String, byte[], int, int)}, but returns the message itself. */
  public static dev.mpp.proto.v1.InstanceHeartbeat parse(
      String deployment, byte[] bytes, int offset, int length) {
    dev.mpp.proto.v1.InstanceHeartbeat heartbeat;
    try {
      heartbeat = dev.mpp.proto.v1.InstanceHeartbeat.parser().parseFrom(bytes, offset, length);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    if (heartbeat.getFormat() != FORMAT || !heartbeat.getDeployment().equals(deployment)) {
      throw new IllegalArgumentException(
          "format %d of deployment \"%s\", this is format %d of \"%s\""
              .formatted(heartbeat.getFormat(), heartbeat.getDeployment(), FORMAT, deployment));
    }
    return heartbeat;
  }

  /**
   * Converts a parsed heartbeat.
   *
   * @throws IllegalArgumentException if it is invalid, or its sender's release is too old
   */
  public static InstanceHeartbeat decode(dev.mpp.proto.v1.InstanceHeartbeat heartbeat) {
    FeatureLevel.findIncompatibility(heartbeat.getSupportedFeatureLevel())
        .ifPresent(
            problem -> {
              throw new IllegalArgumentException("its sender " + problem);
            });
    return new InstanceHeartbeat(
        ViewCodec.decode(heartbeat.getView()),
        heartbeat.getTerm(),
        heartbeat.getActing(),
        heartbeat.getReady(),
        heartbeat.getHandingOver(),
        heartbeat.getSequence(),
        heartbeat.getSentWallMillis(),
        heartbeat.getBusyServicesList().stream().map(ServiceName::new).collect(Collectors.toSet()),
        heartbeat.getServerDetailsList().stream()
            .map(InstanceHeartbeatCodec::decodeDetail)
            .toList(),
        heartbeat.getUnfencedServersList().stream()
            .map(ServerAddress::parse)
            .collect(Collectors.toSet()));
  }

  private static InstanceHeartbeat.ServerDetail decodeDetail(ServerDetail detail) {
    ServiceName service = new ServiceName(detail.getService());
    ServerAddress server = new ServerAddress(detail.getHost(), detail.getPort());
    return new InstanceHeartbeat.ServerDetail(
        service,
        server,
        ViewCodec.HEALTH.decode(detail.getFloor()),
        new PoolMessage(
            MESSAGE_KIND.decode(detail.getMessageKind()),
            detail.getMessageText(),
            detail.getRecovering()));
  }
}
