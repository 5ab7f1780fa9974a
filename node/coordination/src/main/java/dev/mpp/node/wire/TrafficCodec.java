package dev.mpp.node.wire;

import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.AddressReport;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.model.WriterReport;
import dev.mpp.core.model.WriterState;
import dev.mpp.proto.v1.AddressState;

/** Converts the holds and the reports in a {@link TrafficView} to and from protobuf. */
final class TrafficCodec {
  private static final WireEnum<WriterState, dev.mpp.proto.v1.WriterState> WRITER_STATE =
      new WireEnum<>(WriterState.UNKNOWN, dev.mpp.proto.v1.WriterState.WRITER_STATE_UNSPECIFIED);
  private static final WireEnum<AddressObservation.State, AddressState> ADDRESS_STATE =
      new WireEnum<>(AddressObservation.State.INCONCLUSIVE, AddressState.ADDRESS_STATE_UNSPECIFIED);

  private TrafficCodec() {}

  static void encode(TrafficView traffic, dev.mpp.proto.v1.SiteView.Builder view) {
    for (TrafficHold hold : traffic.holds()) {
      view.addTrafficHoldsBuilder()
          .setService(hold.service().name())
          .setId(hold.id())
          .setCoordinator(hold.coordinator().name())
          .setEpoch(hold.epoch())
          .setDraining(hold.draining())
          .setDrainRemainingNanos(hold.drainRemainingNanos())
          .setRemainingNanos(hold.remainingNanos());
    }
    for (RouterReport report : traffic.routers()) {
      view.addRoutersBuilder()
          .setService(report.service().name())
          .setCount(report.count())
          .setHoldId(report.holdId())
          .addAllPending(report.pending());
    }
    for (WriterReport report : traffic.writers()) {
      view.addWriterReportsBuilder()
          .setService(report.service().name())
          .setEpoch(report.epoch())
          .setServer(report.server().toString())
          .setState(WRITER_STATE.encode(report.state()))
          .setSequence(report.sequence());
    }
    for (AddressReport report : traffic.addresses()) {
      var encoded = view.addAddressReportsBuilder().setService(report.service().name());
      report.observations().forEach(observation -> encoded.addObservations(encode(observation)));
    }
  }

  private static dev.mpp.proto.v1.AddressObservation encode(AddressObservation observation) {
    return dev.mpp.proto.v1.AddressObservation.newBuilder()
        .setSite(observation.site().name())
        .setHost(observation.host())
        .setState(ADDRESS_STATE.encode(observation.state()))
        .setEpoch(observation.epoch())
        .setDetail(observation.detail())
        .setOnlyWritesFail(observation.onlyWritesFail())
        .addAllWorkingSites(observation.workingSites().stream().map(SiteId::name).toList())
        .build();
  }

  static TrafficView decode(dev.mpp.proto.v1.SiteView view) {
    return new TrafficView(
        view.getTrafficHoldsList().stream().map(TrafficCodec::decode).toList(),
        view.getRoutersList().stream().map(TrafficCodec::decode).toList(),
        view.getAddressReportsList().stream().map(TrafficCodec::decode).toList(),
        view.getWriterReportsList().stream().map(TrafficCodec::decode).toList());
  }

  private static WriterReport decode(dev.mpp.proto.v1.WriterReport report) {
    return new WriterReport(
        new ServiceName(report.getService()),
        report.getEpoch(),
        ServerAddress.parse(report.getServer()),
        WRITER_STATE.decode(report.getState()),
        report.getSequence());
  }

  private static TrafficHold decode(dev.mpp.proto.v1.TrafficHold hold) {
    return new TrafficHold(
        new ServiceName(hold.getService()),
        hold.getId(),
        new SiteId(hold.getCoordinator()),
        hold.getEpoch(),
        hold.getDraining(),
        hold.getDrainRemainingNanos(),
        hold.getRemainingNanos());
  }

  private static RouterReport decode(dev.mpp.proto.v1.RouterReport report) {
    return new RouterReport(
        new ServiceName(report.getService()),
        report.getCount(),
        report.getHoldId(),
        report.getPendingList());
  }

  private static AddressReport decode(dev.mpp.proto.v1.AddressReport report) {
    return new AddressReport(
        new ServiceName(report.getService()),
        report.getObservationsList().stream().map(TrafficCodec::decode).toList());
  }

  private static AddressObservation decode(dev.mpp.proto.v1.AddressObservation observation) {
    return new AddressObservation(
        new SiteId(observation.getSite()),
        observation.getHost(),
        ADDRESS_STATE.decode(observation.getState()),
        observation.getEpoch(),
        observation.getDetail(),
        observation.getOnlyWritesFail(),
        observation.getWorkingSitesList().stream().map(SiteId::new).toList());
  }
}
