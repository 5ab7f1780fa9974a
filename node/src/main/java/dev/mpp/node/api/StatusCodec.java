package dev.mpp.node.api;

import dev.mpp.core.lease.Management;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.ServiceVerdict;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.LedgerStatus;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.TwinStatus;
import dev.mpp.proto.v1.Verdict;
import java.util.List;
import java.util.Locale;

/**
 * The snapshot as it goes to an operator: monotonic instants become durations.
 *
 * @param now of the clock that the snapshot's instants come from
 */
record StatusCodec(NodeSnapshot s, Chronicle chronicle, long now, long wallMillis) {
  private static final long NANOS_PER_MILLI = 1_000_000;

  StatusReply encode(List<String> alarms, List<String> outbound, Standby.Known traits) {
    var b =
        StatusReply.newBuilder()
            .setWallMillis(wallMillis)
            .setAgeMillis(millis(now - s.takenAt()))
            .setStale(now - s.takenAt() > NodeSnapshot.SILENT_NANOS)
            .setLocal(view(s.local()))
            .setLedger(ledger())
            .setInsecure(s.insecure())
            .addAllAlarms(alarms)
            .addAllOutboundDns(outbound)
            .setLastEventSequence(s.lastEventSequence());
    s.peers().forEach(p -> b.addPeers(peer(p)));
    for (NodeSnapshot.Service v : s.services()) {
      b.addServices(service(v).setDiffers(Standby.summary(s.standbys(v.name(), now, traits))));
    }
    for (var order : s.siteOrders().entrySet()) {
      b.addSiteOrdersBuilder()
          .setSite(order.getKey().name())
          .setMode(order.getValue().mode().name().toLowerCase(Locale.ROOT))
          .setBy(order.getValue().by())
          .setReason(order.getValue().reason());
    }
    s.twin().ifPresent(t -> b.setTwin(twin(t)));
    return b.build();
  }

  private TwinStatus twin(NodeSnapshot.Twin t) {
    var b = TwinStatus.newBuilder().setUp(t.up()).setSentence(t.sentence());
    if (t.heardAt() != Long.MIN_VALUE) {
      b.setHeardAgeMillis(millis(now - t.heardAt()));
    }
    t.view().ifPresent(v -> b.setView(ViewCodec.encode(v)));
    return b.build();
  }

  /** A site's view, with what only this node knows of it. */
  private dev.mpp.proto.v1.SiteView view(SiteView v) {
    dev.mpp.proto.v1.SiteView.Builder b = ViewCodec.encode(v).toBuilder();
    for (int p = 0; p < v.pools().size(); p++) {
      SiteView.PoolView pool = v.pools().get(p);
      for (int n = 0; n < pool.nodes().size(); n++) {
        var server = b.getPoolsBuilder(p).getNodesBuilder(n);
        chronicle
            .stays(v.site(), pool.service(), pool.nodes().get(n).address(), now)
            .ifPresent(millis -> server.setSinceWallMillis(wallMillis - millis));
      }
    }
    return b.build();
  }

  private PeerStatus peer(NodeSnapshot.Peer p) {
    var b =
        PeerStatus.newBuilder()
            .setSite(p.site().name())
            .setWitness(p.witness())
            .setConnected(p.connected())
            .setRttMicros(p.rttMicros())
            .setStale(!p.fresh(now));
    if (p.heardAt() != Long.MIN_VALUE) {
      b.setHeardAgeMillis(millis(now - p.heardAt()));
    }
    p.view().ifPresent(v -> b.setView(view(v)));
    return b.build();
  }

  private ServiceStatus.Builder service(NodeSnapshot.Service v) {
    var b =
        ServiceStatus.newBuilder()
            .setService(v.name().name())
            .setEpoch(v.entry().epoch())
            .setHolder(v.entry().holder().map(SiteId::name).orElse(""))
            .setIncarnation(v.entry().incarnation())
            .setRenewal(v.entry().renewal())
            .setServing(v.entry().serving())
            .setServedBy(v.entry().servedBy().map(SiteId::name).orElse(""))
            .setHolding(v.holding())
            .setActive(v.active(now).map(SiteId::name).orElse(""))
            .setObserved(s.observes(v))
            .setReleasing(
                v.entry().settings().is(Management.Mode.RELEASING)
                    ? v.entry().servedBy().map(SiteId::name).orElse("")
                    : "")
            .setSentence(v.sentence())
            .setNobodyElse(s.nobodyElse(v, now).orElse(""))
            .setVerdict(verdict(ServiceVerdict.of(s, v, chronicle, now)));
    v.entry().paused().ifPresent(p -> b.getPausedBuilder().setBy(p.by()).setReason(p.reason()));
    v.entry().settings().preferred().ifPresent(p -> b.setPreferred(p.name()));
    if (v.entry().switchover().isPresent()) {
      var m = v.entry().switchover().get();
      b.getMovingBuilder()
          .setId(m.id())
          .setTarget(m.target().name())
          .setBy(m.by())
          .setReason(m.reason())
          .setHandedOver(m.position().isPresent());
    }
    v.entry().inSync().forEach(site -> b.addInSync(site.name()));
    if (v.leaseEnd() != Long.MIN_VALUE) {
      b.setLeaseLeftMillis(millis(v.leaseEnd() - now));
    }
    if (v.holding()) {
      b.setOwnLeftMillis(millis(v.validUntil() - now));
    }
    for (NodeSnapshot.SiteAddress a : v.addresses()) {
      b.addAddressesBuilder()
          .setSite(a.site().name())
          .addAllAddresses(a.addresses().isEmpty() ? a.all() : a.addresses());
    }
    return b;
  }

  private Verdict verdict(ServiceVerdict v) {
    Verdict.Builder b =
        Verdict.newBuilder()
            .setLevel(Verdict.Level.valueOf(v.level().name()))
            .setSentence(v.sentence())
            .setWhat(v.what())
            .setData(v.data())
            .setRemedy(v.remedy());
    v.lasts().ifPresent(millis -> b.setSinceWallMillis(wallMillis - millis));
    return b.build();
  }

  private LedgerStatus ledger() {
    var b =
        LedgerStatus.newBuilder()
            .setLeader(s.ledger().leader())
            .setRole(s.ledger().role())
            .setTerm(s.ledger().term())
            .setAppliedIndex(s.ledger().appliedIndex());
    if (s.ledgerFreshAt() != Long.MIN_VALUE) {
      b.setFreshAgeMillis(millis(now - s.ledgerFreshAt()));
    }
    return b.build();
  }

  static long millis(long nanos) {
    return Math.floorDiv(nanos, NANOS_PER_MILLI);
  }
}
