package dev.mpp.core.explain;

import static dev.mpp.core.text.Elapsed.seconds;

import dev.mpp.core.event.Ranking;
import dev.mpp.core.event.Ranking.Candidate;
import dev.mpp.core.event.RpoBound;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.Links;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * What would happen to a service if sites were lost at this instant, by what one node knows. A
 * forecast, never a permission: who takes over is decided by the ledger when it happens.
 *
 * @param active the site that is ACTIVE now; empty when nobody is
 * @param next the site that would be ACTIVE afterwards; empty when nobody would be
 * @param steps until the next site serves, in their order; empty when nothing changes
 * @param voters of the deployment
 * @param majority how many of them must agree
 * @param left how many would be left that reach each other
 * @param sites every site and witness, in the order of the configuration
 * @param data which acknowledged writes could be missing, in one sentence; empty when nobody takes
 *     over
 * @param names what DNS would answer, in one sentence; empty when this deployment answers none
 * @param sentence what would happen, in one sentence
 * @param notes what an operator should know besides
 */
public record FailoverPlan(
    ServiceName service,
    Set<SiteId> lost,
    Outcome outcome,
    Optional<SiteId> active,
    Optional<SiteId> next,
    List<Step> steps,
    int voters,
    int majority,
    int left,
    List<Outlook> sites,
    String data,
    String names,
    String sentence,
    List<String> notes) {

  public FailoverPlan {
    lost = Set.copyOf(lost);
    steps = List.copyOf(steps);
    sites = List.copyOf(sites);
    notes = List.copyOf(notes);
  }

  /** What becomes of the role. */
  public enum Outcome {
    /** The ACTIVE site goes on. */
    STAYS,
    /** Another site, or the first one, takes the role. */
    TAKEN,
    /** No site that is left may take it. */
    NOBODY,
    /** Too few voters are left to grant it to anybody, and to renew it. */
    NO_MAJORITY
  }

  /** What becomes of a site. */
  public enum Part {
    LOST,
    WITNESS,
    ACTIVE,
    NEXT,
    /** It could take the role, and others are ahead of it. */
    STANDBY,
    /** Its guards keep it from taking the role. */
    UNABLE,
    /** The asked node does not hear it: nothing is known. */
    SILENT
  }

  /**
   * @param behind transactions that the ACTIVE site had executed by the last view and this one had
   *     not received; empty when unknown
   * @param guards what would keep it from taking the role
   */
  public record Outlook(SiteId site, Part part, OptionalLong behind, List<Guard> guards) {
    public Outlook {
      guards = List.copyOf(guards);
    }
  }

  /**
   * @param worst nanoseconds
   * @param formula with the keys of {@code mpp.yml} and their values
   */
  public record Step(String name, long worst, String formula) {}

  /**
   * What the configuration says.
   *
   * @param members every site and witness, in the order of the configuration
   * @param data the sites that have the service
   * @param election longest time until the ledger has another leader, nanoseconds
   * @param ttl of the service's records, nanoseconds; empty without DNS
   * @param bound of what a failover may lose by itself
   * @param proof pair mode: how long nothing of the lost site may answer before the other one takes
   *     over, nanoseconds; empty where a majority agrees
   * @param withoutIndependentPath pair mode: sites whose loss the other site cannot prove
   */
  public record Setting(
      ServiceName service,
      Map<SiteId, SiteSettings.Member> members,
      Set<SiteId> data,
      boolean rpoZero,
      LeaseTiming timing,
      long election,
      OptionalLong ttl,
      Optional<RpoBound> bound,
      OptionalLong proof,
      Set<SiteId> withoutIndependentPath) {}

  /**
   * What one node knows.
   *
   * @param self the asked site
   * @param views the asked site's own, and those of peers that were heard lately
   * @param active the site that has the role with a live lease behind it
   * @param leader of the ledger; empty when unknown
   * @param ledgerAge nanoseconds since this node's replica was certainly the newest; {@link
   *     Long#MAX_VALUE} when it never was
   */
  public record Known(
      SiteId self,
      Map<SiteId, SiteView> views,
      LeaseEntry entry,
      Optional<SiteId> active,
      Optional<SiteId> leader,
      long ledgerAge) {
    public Known {
      views = Map.copyOf(views);
    }
  }

  /**
   * @param lost sites and witnesses that are taken away, with everything they run
   * @throws IllegalArgumentException if one of them is not in the deployment
   */
  public static FailoverPlan of(Setting setting, Known known, Set<SiteId> lost) {
    for (SiteId site : lost) {
      if (!setting.members().containsKey(site)) {
        throw new IllegalArgumentException(
            "there is no site " + site + "; there is " + setting.members().keySet());
      }
    }
    return new Forecast(setting, known, lost).plan();
  }

  /** The sum of the steps, nanoseconds. */
  public long worst() {
    return steps.stream().mapToLong(Step::worst).sum();
  }

  /**
   * Works it out. Of a pair without a witness one site is enough, once there is proof that the
   * other is gone.
   *
   * <pre>
   *   majority left   ACTIVE now   a site left may claim   outcome
   *   no              any          any                     NO_MAJORITY
   *   yes             not lost     any                     STAYS
   *   yes             lost/nobody  yes                     TAKEN by the best ranked
   *   yes             lost/nobody  no                      NOBODY
   * </pre>
   */
  private static final class Forecast {
    private static final long TIER_TWO = 500_000_000L;

    /** The first epoch of all is claimed without hurry ({@code RoleDecider}). */
    private static final int FIRST_EPOCH = 10;

    /** What keeps a site from the role only while another one has it. */
    private static final Set<Guard.Kind> PASSES =
        Set.of(Guard.Kind.LEASE_HELD, Guard.Kind.RANK, Guard.Kind.VIEWS, Guard.Kind.OBSERVED);

    private static final Set<Guard.Kind> UNLISTED =
        Set.of(Guard.Kind.NOT_IN_SYNC, Guard.Kind.NOT_CALLED);

    private final Setting setting;
    private final Known known;
    private final Set<SiteId> lost;
    private final Links links;
    private final Set<SiteId> together;
    private final int majority;
    private final LeaseEntry entry;

    /** The ACTIVE site, unless it is lost. */
    private final Optional<SiteId> staying;

    Forecast(Setting setting, Known known, Set<SiteId> lost) {
      this.setting = setting;
      this.known = known;
      this.lost = lost;
      this.entry = known.entry();
      this.staying = known.active().filter(s -> !lost.contains(s));
      this.majority = setting.proof().isPresent() ? 1 : setting.members().size() / 2 + 1;
      this.links =
          new Links(setting.members().keySet(), s -> Optional.ofNullable(known.views().get(s)));
      this.together = links.together(lost, links.members());
    }

    FailoverPlan plan() {
      boolean quorum = together.size() >= majority;
      List<SiteId> ranked = quorum && staying.isEmpty() ? ranked() : List.of();
      Outcome outcome =
          !quorum
              ? Outcome.NO_MAJORITY
              : staying.isPresent()
                  ? Outcome.STAYS
                  : ranked.isEmpty() ? Outcome.NOBODY : Outcome.TAKEN;
      Optional<SiteId> next =
          quorum ? staying.or(() -> ranked.stream().findFirst()) : Optional.empty();
      List<Step> steps = outcome == Outcome.TAKEN ? steps(next.orElseThrow()) : List.of();
      List<Outlook> sites =
          setting.members().keySet().stream().map(s -> outlook(s, next, outcome)).toList();
      return new FailoverPlan(
          setting.service(),
          lost,
          outcome,
          known.active(),
          next,
          steps,
          setting.members().size(),
          majority,
          together.size(),
          sites,
          outcome == Outcome.TAKEN ? data(next.orElseThrow(), behind(next.orElseThrow())) : "",
          names(outcome, next),
          sentence(outcome, next, steps),
          notes(outcome, sites));
    }

    // ---- who is left --------------------------------------------------------------------------

    private Optional<PoolView> pool(SiteId site) {
      return Optional.ofNullable(known.views().get(site)).flatMap(v -> v.pool(setting.service()));
    }

    private List<SiteId> ranked() {
      List<Candidate> able = new ArrayList<>();
      Optional<SiteId> preferred = entry.settings().preferred();
      for (SiteId site : setting.data()) {
        if (!lost.contains(site) && guards(site).isEmpty()) {
          int priority = Objects.requireNonNull(setting.members().get(site)).priority();
          long advance = pool(site).orElseThrow().advance();
          boolean reachable = pool(site).orElseThrow().reachProblem().isEmpty();
          able.add(
              new Candidate(
                  site, advance, reachable, preferred.equals(Optional.of(site)), priority));
        }
      }
      List<SiteId> ranked = new ArrayList<>(Ranking.order(able));
      // A role that was handed over is left to the site it was meant for.
      entry
          .switchover()
          .filter(m -> m.position().isPresent() && ranked.remove(m.target()))
          .ifPresent(m -> ranked.addFirst(m.target()));
      return ranked;
    }

    private Outlook outlook(SiteId site, Optional<SiteId> next, Outcome outcome) {
      if (lost.contains(site)) {
        return new Outlook(site, Part.LOST, OptionalLong.empty(), List.of());
      }
      boolean heard = known.views().containsKey(site);
      boolean data = setting.data().contains(site);
      boolean chosen = next.equals(Optional.of(site));
      List<Guard> guards = heard && (!data || chosen) ? List.of() : guards(site);
      // By whoever is ACTIVE then.
      boolean called =
          next.isPresent() && guards.stream().allMatch(g -> g.kind() == Guard.Kind.NOT_CALLED);
      Part part =
          !heard
              ? Part.SILENT
              : !data
                  ? Part.WITNESS
                  : chosen
                      ? outcome == Outcome.STAYS ? Part.ACTIVE : Part.NEXT
                      : guards.isEmpty() || called ? Part.STANDBY : Part.UNABLE;
      return new Outlook(
          site,
          part,
          behind(site),
          guards.stream()
              .map(g -> g.kind() == Guard.Kind.NOT_CALLED && !called ? unlisted() : g)
              .toList());
    }

    /** Why it could not take the role, without what passes with the present holder. */
    private List<Guard> guards(SiteId site) {
      List<Guard> left = new ArrayList<>();
      if (!known.views().containsKey(site)) {
        String what = known.self() + " does not hear it: nothing is known of it";
        return List.of(
            new Guard(Guard.Kind.SILENT, what, "ask a node that hears it (mpp list site)"));
      }
      Optional<PoolView> pool = pool(site);
      if (pool.isEmpty()) {
        String remedy = "its configuration differs: give it the same mpp.yml";
        left.add(new Guard(Guard.Kind.NO_POOL, "it shows no pool of " + setting.service(), remedy));
      } else if (!pool.get().eligible()) {
        pool.get().guards().stream().filter(g -> !PASSES.contains(g.kind())).forEach(left::add);
        if (left.isEmpty()) {
          left.add(new Guard(Guard.Kind.OTHER, pool.get().reason(), "mpp status"));
        }
      }
      boolean pathDown =
          pool.filter(p -> p.hasAlert(NetworkAlert.Kind.INDEPENDENT_PATH_DOWN)).isPresent();
      known
          .active()
          .filter(lost::contains)
          .filter(active -> pathDown || setting.withoutIndependentPath().contains(active))
          .ifPresent(
              active ->
                  left.add(
                      new Guard(
                          Guard.Kind.PEER_NOT_PROVEN_DOWN,
                          "without a working independent path to %s, the loss of that site looks like a cut link"
                              .formatted(active),
                          "add a witness or independent-paths (docs/topologies.md); after a loss: mpp takeover %s --force"
                              .formatted(setting.service()))));
      // By the ledger as the asked node has it: the site may not have heard yet that it is off.
      Set<SiteId> inSync = entry.inSync();
      if (setting.rpoZero()
          && !inSync.isEmpty()
          && !inSync.contains(site)
          && left.stream().noneMatch(g -> UNLISTED.contains(g.kind()))) {
        left.add(unlisted());
      }
      // A site that vanishes was seen up to a lease's time before it could write no more.
      OptionalLong bound = setting.bound().map(RpoBound::nanos).orElse(OptionalLong.empty());
      boolean tight = bound.orElse(Long.MAX_VALUE) < setting.timing().claimAfter();
      if (known.active().isPresent() && !inSync.contains(site) && tight) {
        left.add(
            new Guard(
                Guard.Kind.RPO_BOUND,
                "what a site commits within its lease of %s may be lost with it, and the bound is %s"
                    .formatted(seconds(setting.timing().duration()), setting.bound().get()),
                "bring it back, or accept the loss: mpp takeover %s --force"
                    .formatted(setting.service())));
      }
      if (together.size() >= majority
          && !together.contains(site)
          && links.together(lost, Set.of(site)).size() < majority) {
        String remedy = "repair the links between the sites (mpp list site)";
        left.add(
            new Guard(Guard.Kind.CUT_OFF, "it does not reach the majority that is left", remedy));
      }
      return left;
    }

    private Guard unlisted() {
      return new Guard(
          Guard.Kind.NOT_IN_SYNC,
          "acknowledged writes of epoch %d may be missing there; only %s has them all"
              .formatted(entry.epoch(), entry.inSync()),
          "let it catch up (mpp status)");
    }

    // ---- how long -----------------------------------------------------------------------------

    private List<Step> steps(SiteId next) {
      LeaseTiming timing = setting.timing();
      List<Step> steps = new ArrayList<>();
      if (known.active().isPresent() && setting.proof().isPresent()) {
        steps.add(
            new Step(
                "proof",
                setting.proof().getAsLong(),
                "nothing of %s answers for lease.duration, the time its checkpoints need to fail and 1 s"
                    .formatted(known.active().get())));
      } else if (known.active().isPresent()) {
        if (known.leader().isEmpty() || lost.contains(known.leader().get())) {
          String leader = known.leader().map(l -> l + " leads the ledger").orElse("leader unknown");
          String formula = "election.max = " + seconds(setting.election()) + ": " + leader;
          steps.add(new Step("election", setting.election(), formula));
        }
        steps.add(
            new Step(
                "lease expiry",
                timing.claimAfter(),
                "lease.duration x (1 + drift) = %s x %s, from the last renewal"
                    .formatted(seconds(timing.duration()), 1 + timing.drift())));
      }
      long stagger = timing.stagger() * (entry.epoch() == 0 ? FIRST_EPOCH : 1);
      steps.add(
          new Step(
              "claim",
              0,
              "%s is the best ranked and claims at once; the next one %s later, should it not"
                  .formatted(next, seconds(stagger))));
      long unapplied =
          pool(next).flatMap(p -> p.best().map(b -> p.advance() - b.advance())).orElse(0L);
      String meanwhile =
          unapplied > 0 ? "; meanwhile " + unapplied + " received transactions are applied" : "";
      String fenced = "the former site's servers are fenced directly, at most 500ms";
      steps.add(new Step("promotion", TIER_TWO, fenced + meanwhile));
      setting
          .ttl()
          .ifPresent(ttl -> steps.add(new Step("names", ttl, "dns.ttl = " + seconds(ttl))));
      return steps;
    }

    // ---- what is missing ----------------------------------------------------------------------

    /** What the ACTIVE site had executed by its last view. */
    private Optional<Long> executed() {
      return known.active().flatMap(this::pool).stream()
          .flatMap(p -> p.nodes().stream())
          .filter(n -> n.state() == State.ACTIVE)
          .flatMap(n -> n.facts().stream())
          .map(f -> f.executed().advance())
          .findFirst();
    }

    private OptionalLong behind(SiteId site) {
      Optional<Long> done = executed();
      Optional<Long> has = pool(site).map(PoolView::advance).filter(a -> a >= 0);
      return done.isPresent() && has.isPresent() && !known.active().equals(Optional.of(site))
          ? OptionalLong.of(Math.max(0, done.get() - has.get()))
          : OptionalLong.empty();
    }

    // ---- in words -----------------------------------------------------------------------------

    private String sentence(Outcome outcome, Optional<SiteId> next, List<Step> steps) {
      return switch (outcome) {
        case STAYS -> next.orElseThrow() + " stays ACTIVE in epoch " + entry.epoch() + ".";
        case TAKEN ->
            taken(next.orElseThrow(), seconds(steps.stream().mapToLong(Step::worst).sum()));
        case NOBODY -> "Nobody takes over: no site that is left may claim the role.";
        case NO_MAJORITY ->
            staying.map(s -> s + " fences itself when its lease ends. ").orElse("")
                + "Nobody can be granted the role: %d of %d voters are left that reach each other, %d are needed."
                    .formatted(together.size(), setting.members().size(), majority);
      };
    }

    private String taken(SiteId next, String worst) {
      return setting.proof().isPresent() && known.active().isPresent()
          ? "%s takes over when there is proof that %s is gone, after about %s; without one it waits for mpp takeover %s --force."
              .formatted(next, known.active().get(), worst, setting.service())
          : "%s takes over in epoch %d, within %s at worst, plus the commits between the sites."
              .formatted(next, entry.epoch() + 1, worst);
    }

    private String names(Outcome outcome, Optional<SiteId> next) {
      if (setting.ttl().isEmpty()) {
        return "";
      }
      String between =
          "the remaining sites answer with the old address and TTL 0 once the lease has lapsed";
      return switch (outcome) {
        case STAYS ->
            "the answer stays %s's; resolvers that ask a lost site's server go on to another"
                .formatted(next.orElseThrow());
        case TAKEN -> between + ", and with " + next.orElseThrow() + "'s as soon as it serves";
        case NOBODY -> between;
        case NO_MAJORITY ->
            "within a lease's duration every remaining site answers SERVFAIL: its ledger is stale";
      };
    }

    private String data(SiteId next, OptionalLong behind) {
      String distance =
          behind.isEmpty()
              ? "how far it is behind is not known"
              : behind.getAsLong() == 0
                  ? "by the last views it has received everything"
                  : "by the last views it has not received %d transactions yet"
                      .formatted(behind.getAsLong());
      if (!setting.rpoZero()) {
        return "acknowledged writes may be lost (rpo: "
            + setting.bound().map(b -> "bounded " + b).orElse("availability")
            + "); "
            + distance;
      }
      return entry.inSync().isEmpty()
          ? "nothing was written through MPP yet"
          : "no acknowledged write is missing: rpo: zero, and "
              + next
              + " is in sync; "
              + distance
              + (behind.isPresent() && behind.getAsLong() > 0 ? ", which nobody was told of" : "");
    }

    private List<String> notes(Outcome outcome, List<Outlook> sites) {
      List<String> notes = new ArrayList<>();
      if (known.ledgerAge() > setting.timing().duration()) {
        notes.add(
            ("The ledger as this node has it is %s: who is ACTIVE and who is in sync may have"
                    + " changed. Ask a node that is in touch with the majority.")
                .formatted(
                    known.ledgerAge() == Long.MAX_VALUE
                        ? "of before its start"
                        : seconds(known.ledgerAge()) + " old"));
      }
      if (outcome != Outcome.NO_MAJORITY
          && together.size() == majority
          && setting.proof().isEmpty()) {
        notes.add(
            "%d of %d voters are left: one more lost, and nobody could be ACTIVE."
                .formatted(together.size(), setting.members().size()));
      }
      boolean served = outcome == Outcome.STAYS || outcome == Outcome.TAKEN;
      if (served && sites.stream().noneMatch(s -> s.part() == Part.STANDBY)) {
        notes.add("No site to fail over to would be left.");
      }
      entry
          .switchover()
          .ifPresent(m -> notes.add("A switchover to " + m.target() + " is under way."));
      if (lost.contains(known.self())) {
        notes.add(
            "The asked node is of %s, which would be lost: what it hears is not what the others hear."
                .formatted(known.self()));
      }
      String gone =
          "Lost means that nothing of %s runs or is reached any more; what still runs there fences"
              + " itself %s before its lease ends.";
      known
          .active()
          .filter(lost::contains)
          .ifPresent(s -> notes.add(gone.formatted(s, seconds(setting.timing().fenceBudget()))));
      return notes;
    }
  }
}
