package dev.mpp.core.service;

import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.RpoBound;
import dev.mpp.core.event.SiteOrders;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.Gap;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.ServiceView.Failure;
import dev.mpp.core.service.ServiceView.Server;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Whether this site could take the role of a service now, by its servers and their data. Whether
 * the role is free, and whose turn it is, says {@link RoleDecider}.
 */
public final class EligibilityRule {
  /** For that long others may claim a free role before a site whose server may not take writes. */
  private static final long LAST_RESORT = 10_000_000_000L;

  /** The same while another site has every acknowledged write, too: its host may start again. */
  private static final long LAST_RESORT_OF_TWO = 300_000_000_000L;

  private final ServiceController state;

  /**
   * @param state asked for what opening a server may lose, and for nothing else
   */
  public EligibilityRule(ServiceController state) {
    this.state = state;
  }

  /** Whether this site may claim a role it does not hold: an order about the site counts too. */
  public Eligibility toClaim(ServiceView v, long now) {
    SiteOrder order = v.order().orElse(null);
    return order == null ? judge(v, now) : Eligibility.no(() -> SiteOrders.text(v.self(), order));
  }

  /** Hears of everything that keeps the site from taking the role, the weightiest first. */
  public interface Listener {
    void fails(Guard.Kind kind, Supplier<String> what, String remedy);
  }

  public Eligibility judge(ServiceView v, long now) {
    if (!v.verdict().ok()) {
      return Eligibility.no(v.verdict().reason());
    }
    First first = new First();
    check(v, now, first);
    if (first.kind == Guard.Kind.NO_CANDIDATE) {
      return Eligibility.no(() -> "no server is ready to take over: " + NodeGuards.text(v));
    }
    if (first.what != null) {
      Supplier<String> what = first.what;
      return Eligibility.no(
          first.kind == Guard.Kind.FIRST_ACTIVE
              ? () -> what.get() + ". To do: " + first.remedy
              : what);
    }
    Optional<Server> writer = v.goesOn();
    if (writer.isPresent()) {
      String does =
          v.hadActive()
              ? " takes writes and goes on as ACTIVE"
              : " takes writes and becomes the first ACTIVE";
      return new Eligibility(
          true, () -> writer.get().node() + does, known(writer.get()).executed().advance());
    }
    Server candidate = v.candidate().orElseThrow();
    return new Eligibility(
        true, () -> "ready to take over with " + candidate.node(), known(candidate).advance());
  }

  private static ServerFacts known(Server s) {
    return s.facts().orElseThrow();
  }

  private static final class First implements Listener {
    private Guard.@Nullable Kind kind;
    private @Nullable Supplier<String> what;
    private String remedy = "";

    @Override
    public void fails(Guard.Kind first, Supplier<String> why, String help) {
      if (kind == null) {
        kind = first;
        what = why;
        remedy = help;
      }
    }
  }

  /** Everything but the pool's STATUS. */
  public void check(ServiceView v, long now, Listener found) {
    LeaseEntry.Paused p = v.lease().entry().paused().orElse(null);
    boolean served = v.lease().entry().servedBy().equals(Optional.of(v.self()));
    // Pair mode: an operator may have this site take the role while the other one is silent.
    boolean alone = v.lossAccepted(now) && v.pair().filter(o -> !o.heard()).isPresent();
    if (p != null && !served && !alone) {
      found.fails(
          Guard.Kind.PAUSED,
          () -> "the service is paused by " + p.by() + ": " + p.reason(),
          "mpp resume, once whoever paused it agrees");
    }
    Failure failure = v.failure();
    if (failure.pauses(now)) {
      found.fails(
          Guard.Kind.PROMOTION_FAILED,
          () -> "its last promotion failed: " + failure.error(),
          "it tries again within 3 s; if it fails again, fix what the sentence names");
    }
    if (v.goesOn().isPresent()) {
      return; // it goes on as it is: nothing else is asked of it
    }
    v.open()
        .ifPresent(
            open ->
                found.fails(
                    Guard.Kind.NOT_FENCED,
                    () ->
                        open.node() + " takes writes, and cannot be fenced: " + open.lastFailure(),
                    "make it read-only by hand, or stop it; no other server here is opened"
                        + " before"));
    Server candidate = v.candidate().orElse(null);
    v.first().ifPresent(verdict -> first(v, verdict, candidate, found));
    if (candidate == null) {
      found.fails(
          Guard.Kind.NO_CANDIDATE,
          () -> "no server here is ready to take over",
          "repair one of its servers (below)");
    } else {
      server(v, candidate, now, found);
    }
    if (!v.lossAccepted(now)) {
      data(v, candidate, now, found);
    }
  }

  /** Before anybody was ACTIVE: every server was seen, and the candidate has everything. */
  private static void first(
      ServiceView view, FirstEpoch.Verdict v, @Nullable Server candidate, Listener found) {
    v.problems().forEach(g -> found.fails(g.kind(), g::what, g.remedy()));
    if (!v.adopt().isEmpty()) {
      Sighting writer = v.adopt().getFirst();
      boolean never =
          view.pool().node(writer.node()).filter(n -> n.type() == NodeType.READ_ONLY).isPresent();
      String is = never ? "is read-only in mpp.yml" : "becomes the first ACTIVE";
      found.fails(
          Guard.Kind.FIRST_ACTIVE,
          () -> writer + " takes writes and " + is,
          never ? "list it as primary or secondary at every site, then mpp reload" : "wait");
    } else if (v.problems().isEmpty()
        && candidate != null
        && !v.openable().contains(candidate.node())) {
      found.fails(
          Guard.Kind.FIRST_ACTIVE,
          () -> candidate.node() + " lacks transactions that another server has",
          "wait: a server that has all of them becomes the first ACTIVE");
    }
  }

  private static void server(ServiceView v, Server candidate, long now, Listener found) {
    NodeAddress node = candidate.node();
    ServerFacts f = known(candidate);
    if (!f.readOnly()) {
      found.fails(
          Guard.Kind.NOT_FENCED,
          () -> node + " is not fenced yet",
          "MPP fences it at once; if this stays, look at what sets read_only=0 there");
    }
    if (!f.deadMan()) {
      found.fails(
          Guard.Kind.NO_DEAD_MAN,
          () -> node + " has " + NodeTrack.NO_DEAD_MAN,
          "run: mpp mysql prepare " + node + ", and set event_scheduler=ON there");
    }
    if (f.vitals().login().refused()) {
      String problem = f.vitals().login().problem();
      found.fails(
          Guard.Kind.NODE,
          () -> node + " cannot be opened, which takes a new session: " + problem,
          "MPP tries again within seconds of the change");
    }
    if (!f.vitals().unable().isEmpty() && !lastResort(v, now)) {
      found.fails(
          Guard.Kind.NODE,
          () -> node + " could not take writes: " + f.vitals().unable(),
          "MPP tries again within seconds of the change; once a free role was not taken for %d s, this site claims it all the same"
              .formatted(lastResort(v) / 1_000_000_000));
    }
  }

  /**
   * What was tried may be over, or mistaken: it never keeps the only site from taking over. One
   * that has claimed the role tries to serve.
   */
  private static boolean lastResort(ServiceView v, long now) {
    return v.lossAccepted(now)
        || (v.lease().holds() && !v.lease().entry().serving())
        || (v.lease().claimable() && now - v.lease().claimableSince() >= lastResort(v));
  }

  private static long lastResort(ServiceView v) {
    return v.service().rpoZero()
            && v.lease().entry().inSync().stream().anyMatch(s -> !s.equals(v.self()))
        ? LAST_RESORT_OF_TWO
        : LAST_RESORT;
  }

  private void data(ServiceView v, @Nullable Server candidate, long now, Listener found) {
    LeaseEntry g = v.lease().entry();
    if (candidate != null) {
      beyondBound(v, candidate, now, found);
    }
    // A site that stated it may have opened its server and taken writes, and then died before it
    // said so: that nobody was ACTIVE yet proves nothing.
    boolean listed = g.inSync().contains(v.self());
    if (!v.service().rpoZero() || g.inSync().isEmpty() || (v.first().isPresent() && listed)) {
      return;
    }
    if (candidate != null) {
      whole(v, candidate, found);
      boolean asked = v.lease().holds() && state.evidence.asks(now); // it is not opened before
      if (!(candidate.lacks() instanceof Gap.Nothing) && !asked) {
        found.fails(
            Guard.Kind.NOT_IN_SYNC,
            () -> candidate.node() + " " + lacks(candidate.lacks()),
            "bring the server back that was ACTIVE here, or the one that acknowledged its writes"
                + gone(v));
      }
    }
    if (!listed) {
      // It acknowledges nothing: waiting will not help.
      boolean deaf =
          candidate != null
              && !v.service().several()
              && !known(candidate).semiSync().acknowledging();
      String node = candidate == null ? "" : candidate.node().toString();
      String why =
          deaf
              ? ", as %s acknowledges nothing: its semi-synchronous replication is off, or the plugin is missing"
                  .formatted(node)
              : "";
      found.fails(
          Guard.Kind.NOT_IN_SYNC,
          () ->
              "acknowledged writes of epoch %d may be missing here; only %s has them all%s"
                  .formatted(g.epoch(), g.inSync(), why),
          deaf
              ? "mpp mysql prepare " + node + "; it needs no restart"
              : "while a site of that list is ACTIVE: let this one catch up (mpp status); when it"
                  + " is down: bring its server back"
                  + gone(v));
    } else if (candidate != null && !v.received(known(candidate))) {
      found.fails(
          Guard.Kind.RECEIVER,
          () ->
              "the server or its replication was started anew, or stopped, since this site was in"
                  + " sync: acknowledged writes that it had received and not applied may be"
                  + " missing here",
          "bring the server of the former ACTIVE site back: it has them. Until then start, stop or"
              + " reset no replication here: that deletes the relay log, perhaps the only other"
              + " place where they are"
              + gone(v));
    }
  }

  /** As the end of a sentence about a server. */
  static String lacks(Gap gap) {
    return switch (gap) {
      case Gap.Nothing n -> "";
      case Gap.Exactly e -> "lacks confirmed writes: " + e.missing();
      case Gap.Unknown u -> "may lack confirmed writes: " + u.why();
    };
  }

  /** Whether everything that its position says is in its data. */
  private static void whole(ServiceView v, Server candidate, Listener found) {
    v.doubts(candidate)
        .forEach(
            (doubt, by) -> {
              boolean older = doubt == Doubt.OLDER_COPY;
              if (!older
                  || v.service().bound().isEmpty()) { // otherwise counted as what may be lost
                String remedy =
                    older
                        ? doubt.remedy()
                        : "while another server is ACTIVE: %s; when none is: bring the server of the former ACTIVE site back"
                            .formatted(doubt.remedy());
                found.fails(
                    Guard.Kind.INCOMPLETE,
                    () -> candidate.node() + " " + doubt.text(by),
                    remedy + gone(v));
              }
            });
  }

  /** {@code rpo: bounded}: more may be lost than a failover may lose by itself. */
  private void beyondBound(ServiceView v, Server candidate, long now, Listener found) {
    RpoBound bound = v.service().bound().orElse(null);
    boolean handedOver =
        v.lease().entry().switchover().filter(m -> m.position().isPresent()).isPresent();
    if (bound == null || handedOver || v.everything(candidate)) {
      return;
    }
    whole(v, candidate, found);
    state
        .risk(candidate, now)
        .beyond(bound, state.evidence.stale())
        .ifPresent(
            why ->
                found.fails(
                    Guard.Kind.RPO_BOUND,
                    () -> why,
                    "bring the server of the former ACTIVE site back" + gone(v)));
  }

  /** What is left when nothing comes back: an order at the very site that is kept from the role. */
  private static String gone(ServiceView v) {
    return "; if that is gone for good, give up what only it has, at "
        + v.self()
        + ": mpp takeover "
        + v.service().name()
        + " --force";
  }
}
