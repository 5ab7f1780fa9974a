package dev.mpp.node.api;

import dev.mpp.core.explain.Fault;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.NodeSnapshot.Peer;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.WhyNotReply;
import dev.mpp.proto.v1.WhyNotRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Why a site is not ACTIVE: what it said of itself, which alone knows its nodes, with the age of
 * that.
 */
record WhyNot(NodeSnapshot snapshot, Chronicle chronicle, long now, Standby.Known traits) {
  /** In the warning of an ACTIVE server ({@code NodeWarnings}). */
  private static final String STRANGER = "too many acknowledge";

  WhyNotReply answer(WhyNotRequest request) {
    Targets targets = new Targets(snapshot);
    ServiceName name = targets.service(request.getService());
    NodeSnapshot.Service service = snapshot.service(name);
    SiteView local = snapshot.local();
    SiteId site = request.getSite().isEmpty() ? local.site() : targets.site(request.getSite());
    Optional<Peer> peer = snapshot.peer(site);
    Optional<SiteView> view = peer.map(Peer::view).orElse(Optional.of(local));
    long saidAt = peer.map(Peer::heardAt).orElse(snapshot.takenAt());
    boolean heard = view.isPresent() && saidAt != Long.MIN_VALUE;
    boolean stale = peer.map(p -> !p.fresh(now)).orElse(now - saidAt > NodeSnapshot.SILENT_NANOS);
    boolean witness = peer.map(Peer::witness).orElse(local.witness());
    boolean active = service.active(now).equals(Optional.of(site));
    Optional<PoolView> pool = view.flatMap(v -> v.pool(name));

    List<Guard> guards = new ArrayList<>();
    if (stale) {
      guards.add(silent(site, heard, now - saidAt));
    }
    pool.ifPresent(p -> guards.addAll(p.guards()));
    if (pool.isEmpty() && (!stale || witness)) {
      guards.add(
          new Guard(
              Guard.Kind.NO_POOL,
              site + (witness ? " is a witness" : " has no pool of " + name),
              witness
                  ? "a witness votes, and has no servers"
                  : "services: in mpp.yml says which sites have it"));
    }

    List<Standby> standbys =
        snapshot.standbys(name, now, traits).stream().filter(s -> s.site().equals(site)).toList();
    WhyNotReply.Builder b =
        WhyNotReply.newBuilder()
            .setService(name.name())
            .setSite(site.name())
            .setEpoch(service.entry().epoch())
            .setActiveSite(service.active(now).map(SiteId::name).orElse(""))
            .setServing(service.entry().serving())
            .setAskedSite(local.site().name())
            .setInsecure(snapshot.insecure())
            .setReason(pool.map(PoolView::reason).orElse(""))
            .setHint(active ? "" : Standby.summary(standbys))
            .setActive(active)
            .setStale(stale);
    if (heard) {
      b.setAgeMillis(StatusCodec.millis(now - saidAt));
    }
    // A silent site may have the role: its lease is the evidence, not what it said last.
    if (!active || !service.entry().serving() || stale) {
      causes(guards, service, site)
          .forEach(g -> b.addGuards(ViewCodec.encode(explained(g, service))));
    }
    return b.build();
  }

  private Guard silent(SiteId site, boolean heard, long age) {
    SiteId local = snapshot.local().site();
    if (site.equals(local)) {
      return new Guard(
          Guard.Kind.SILENT,
          site + " has decided nothing for " + seconds(age) + ": its loop is stuck",
          "restart MPP there; what follows is what was so then");
    }
    return new Guard(
        Guard.Kind.SILENT,
        heard
            ? local + " has not heard " + site + " for " + seconds(age)
            : local + " has never heard " + site + " since it started",
        "start MPP there, or repair the way to it; or ask a node that hears it (mpp list site)");
  }

  /**
   * Without what only follows from a server that has failed, or from the silence of the site: it
   * ends with them, and what helps against it would be refused until then.
   */
  private List<Guard> causes(List<Guard> all, NodeSnapshot.Service service, SiteId site) {
    if (!all.isEmpty() && all.getFirst().kind() == Guard.Kind.SILENT) {
      return all.stream()
          .filter(g -> g.kind() == Guard.Kind.SILENT || g.kind() == Guard.Kind.NO_POOL)
          .toList();
    }
    if (all.stream().noneMatch(g -> g.kind() == Guard.Kind.NO_CANDIDATE)) {
      return all;
    }
    List<Fault> failed =
        Chronicle.faults(snapshot, service, site, now).stream()
            .filter(f -> f.server().isPresent() && f.what().compareTo(Fault.What.TAKEN_OUT) <= 0)
            .toList();
    List<Guard> causes = new ArrayList<>();
    for (Fault f : failed) {
      causes.add(
          new Guard(Guard.Kind.NODE, f.text(chronicle.lasts(service.name(), f, now)), f.remedy()));
    }
    all.stream().filter(g -> failed.isEmpty() || !follows(g, failed)).forEach(causes::add);
    return causes;
  }

  private static boolean follows(Guard g, List<Fault> failed) {
    return switch (g.kind()) {
      case NODE -> failed.stream().anyMatch(f -> g.what().contains(f.server().get().toString()));
      case SITE_ORDER, PAUSED, OBSERVED, STOPPING, CUT_OFF, REACH, NOT_FENCED -> false;
      default -> true;
    };
  }

  /**
   * While a replica too many acknowledges the ACTIVE's writes, no other site counts as in sync,
   * whatever that site does.
   */
  private Guard explained(Guard g, NodeSnapshot.Service service) {
    return g.kind() == Guard.Kind.NOT_IN_SYNC
        ? stranger(service).map(r -> new Guard(g.kind(), g.what(), r)).orElse(g)
        : g;
  }

  private Optional<String> stranger(NodeSnapshot.Service service) {
    return snapshot
        .activeServer(service.name(), now)
        .flatMap(
            active ->
                snapshot.views().stream()
                    .filter(v -> v.site().equals(active.site()))
                    .flatMap(v -> v.pool(service.name()).stream())
                    .flatMap(p -> p.nodes().stream())
                    .filter(n -> n.address().equals(active.server()))
                    .map(NodeView::message)
                    .filter(m -> m.contains(STRANGER))
                    .findFirst()
                    .map(m -> "at ACTIVE " + active.server() + ": " + m));
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }
}
