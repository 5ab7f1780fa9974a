package dev.mpp.node.wire;

import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.TrafficView;

/** Converts the holds and router reports of a site view to and from protobuf. */
final class TrafficCodec {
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
  }

  static TrafficView decode(dev.mpp.proto.v1.SiteView view) {
    return new TrafficView(
        view.getTrafficHoldsList().stream().map(TrafficCodec::decode).toList(),
        view.getRoutersList().stream().map(TrafficCodec::decode).toList());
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
}
