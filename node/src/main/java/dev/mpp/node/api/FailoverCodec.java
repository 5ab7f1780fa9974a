package dev.mpp.node.api;

import dev.mpp.core.explain.FailoverPlan;
import dev.mpp.core.explain.FailoverPlan.Part;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import dev.mpp.core.ready.Difference;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.FailoverOutcome;
import dev.mpp.proto.v1.PlanFailoverReply;
import dev.mpp.proto.v1.PlanFailoverRequest;
import dev.mpp.proto.v1.ReadyReply;
import dev.mpp.proto.v1.ReadyRequest;
import dev.mpp.proto.v1.ServerReadiness;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.SiteOutlook;
import dev.mpp.proto.v1.SitePart;
import dev.mpp.proto.v1.SiteReadiness;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** From the snapshot to the forecast of a failover, and from there to its messages. */
record FailoverCodec(NodeControl control, NodeSnapshot snapshot, long now) {
  /** What would happen if sites were lost now. */
  PlanFailoverReply plan(PlanFailoverRequest request) {
    ServiceName name = new Targets(snapshot).service(request.getService());
    Set<SiteId> lost =
        request.getLostList().stream()
            .map(s -> new SiteId(s.toLowerCase(Locale.ROOT)))
            .collect(Collectors.toSet());
    return encode(FailoverPlan.of(control.failover(name), known(name), lost));
  }

  private FailoverPlan.Known known(ServiceName name) {
    NodeSnapshot.Service service = snapshot.service(name);
    Map<SiteId, SiteView> views = new HashMap<>();
    snapshot.present(now).forEach(v -> views.put(v.site(), v));
    // Of an observed service, ACTIVE is where its primary is.
    Optional<SiteId> primary =
        views.keySet().stream()
            .filter(at -> snapshot.servers(at, name, now).anyMatch(n -> n.state() == State.ACTIVE))
            .findFirst();
    String leader = snapshot.ledger().leader();
    return new FailoverPlan.Known(
        snapshot.local().site(),
        views,
        service.entry(),
        snapshot.observes(service) ? primary : service.active(now),
        leader.isEmpty() ? Optional.empty() : Optional.of(new SiteId(leader)),
        snapshot.ledgerFreshAt() == LeaseClock.NEVER
            ? Long.MAX_VALUE
            : now - snapshot.ledgerFreshAt());
  }

  private PlanFailoverReply encode(FailoverPlan plan) {
    PlanFailoverReply.Builder b =
        PlanFailoverReply.newBuilder()
            .setService(plan.service().name())
            .setOutcome(FailoverOutcome.valueOf("FAILOVER_OUTCOME_" + plan.outcome()))
            .setSentence(plan.sentence())
            .setActive(plan.active().map(SiteId::name).orElse(""))
            .setNext(plan.next().map(SiteId::name).orElse(""))
            .setWorstMillis(StatusCodec.millis(plan.worst()))
            .setVoters(plan.voters())
            .setMajority(plan.majority())
            .setLeft(plan.left())
            .setData(plan.data())
            .setNames(plan.names())
            .addAllNotes(plan.notes())
            .setAskedSite(snapshot.local().site().name())
            .setInsecure(snapshot.insecure());
    if (snapshot.observes(snapshot.service(plan.service()))) {
      b.addNotes("MPP only observes: this is what it would do, once it manages.");
    }
    for (var s : plan.steps()) {
      b.addStepsBuilder()
          .setName(s.name())
          .setWorstMillis(StatusCodec.millis(s.worst()))
          .setFormula(s.formula());
    }
    for (FailoverPlan.Outlook outlook : plan.sites()) {
      SiteOutlook.Builder site =
          b.addSitesBuilder().setSite(outlook.site().name()).setPart(part(outlook));
      outlook.behind().ifPresent(site::setBehind);
      outlook.guards().forEach(g -> site.addGuards(ViewCodec.encode(g)));
      saidAt(outlook.site()).ifPresent(at -> site.setAgeMillis(StatusCodec.millis(now - at)));
    }
    return b.build();
  }

  private static SitePart part(FailoverPlan.Outlook outlook) {
    return SitePart.valueOf("SITE_PART_" + outlook.part());
  }

  private Optional<Long> saidAt(SiteId site) {
    return site.equals(snapshot.local().site())
        ? Optional.of(snapshot.takenAt())
        : snapshot.peer(site).map(NodeSnapshot.Peer::heardAt).filter(at -> at != Long.MIN_VALUE);
  }

  /** Whether a failover would work now, and what the application would find after it. */
  ReadyReply ready(ReadyRequest request) {
    ReadyReply.Builder b =
        ReadyReply.newBuilder()
            .setAskedSite(snapshot.local().site().name())
            .setInsecure(snapshot.insecure());
    String asked = request.getService();
    new Targets(snapshot)
        .services(asked, asked.isEmpty())
        .forEach(s -> b.addServices(service(control.failover(s))));
    return b.build();
  }

  private ServiceReadiness service(FailoverPlan.Setting setting) {
    ServiceName name = setting.service();
    FailoverPlan.Known known = known(name);
    FailoverPlan plan =
        FailoverPlan.of(setting, known, known.active().map(Set::of).orElse(Set.of()));
    Optional<Standby.Active> active = snapshot.activeServer(name, now);
    List<Standby> standbys = snapshot.standbys(name, now, control.traits());
    Verdict verdict = verdict(setting, plan, standbys);
    boolean able =
        plan.sites().stream().noneMatch(s -> s.part() == Part.UNABLE || s.part() == Part.SILENT);
    boolean alike =
        standbys.stream()
            .allMatch(s -> s.node().state() == State.STANDBY && s.compared() && s.count() == 0);
    ServiceReadiness.Builder b =
        ServiceReadiness.newBuilder()
            .setService(name.name())
            .setWorks(verdict.works())
            .setReady(verdict.works() && able && alike)
            .setSentence(verdict.sentence())
            .setActive(plan.active().map(SiteId::name).orElse(""))
            .setActiveServer(active.map(a -> a.server().toString()).orElse(""));
    for (FailoverPlan.Outlook outlook : plan.sites()) {
      b.addSites(site(plan, outlook, standbys));
    }
    return b.build();
  }

  /** Whether a failover would work, and in which way. */
  private record Verdict(boolean works, String sentence) {
    static Verdict of(boolean works, String why) {
      return new Verdict(
          works, (works ? "a failover would work now: " : "a failover would NOT work now: ") + why);
    }
  }

  /**
   * The forecast is about sites: of a service with one it says nothing.
   *
   * <pre>
   *   the service has                     a failover would work when
   *   no ACTIVE site                      never: there is nothing to fail over from
   *   one site                            another server of that site stands by
   *   more sites                          the forecast finds one that takes over
   * </pre>
   */
  private Verdict verdict(FailoverPlan.Setting setting, FailoverPlan plan, List<Standby> standbys) {
    Optional<SiteId> active = plan.active();
    if (active.isEmpty()) {
      return new Verdict(false, "nobody is ACTIVE now: " + plan.sentence());
    }
    if (setting.data().size() == 1) {
      return standbys.stream()
          .filter(s -> s.node().state() == State.STANDBY && s.node().promotable())
          .findFirst()
          .map(s -> Verdict.of(true, s.node().address() + " would take over inside " + s.site()))
          .orElse(Verdict.of(false, "no other server of " + active.get() + " stands by"));
    }
    return Verdict.of(plan.outcome() == FailoverPlan.Outcome.TAKEN, plan.sentence());
  }

  private SiteReadiness site(
      FailoverPlan plan, FailoverPlan.Outlook outlook, List<Standby> standbys) {
    boolean active = plan.active().equals(Optional.of(outlook.site()));
    SiteReadiness.Builder b =
        SiteReadiness.newBuilder()
            .setSite(outlook.site().name())
            .setPart(active ? SitePart.SITE_PART_ACTIVE : part(outlook));
    outlook.guards().forEach(g -> b.addGuards(ViewCodec.encode(g)));
    standbys.stream()
        .filter(s -> s.site().equals(outlook.site()))
        .forEach(s -> b.addServers(server(s)));
    return b.build();
  }

  private static ServerReadiness server(Standby s) {
    ServerReadiness.Builder b =
        ServerReadiness.newBuilder()
            .setServer(s.node().address().toString())
            .setState(ViewCodec.encode(s.node().state()))
            .setStatus(ViewCodec.encode(s.node().status()))
            .setMessage(s.node().message())
            .setCompared(s.compared());
    for (Difference d : s.differences()) {
      b.addDifferencesBuilder()
          .setWeight(d.weight().name())
          .setName(d.name())
          .setWhat(d.what())
          .setRemedy(d.remedy());
    }
    return b.build();
  }
}
