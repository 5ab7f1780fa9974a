package dev.mpp.node.http;

import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The health of this process. Handed to the HTTP edge as a bean; without it the edge has no {@code
 * /health}.
 *
 * @param nanos the monotonic clock of the snapshots
 * @param lease the loop and the ledger may not be older than that
 */
public record HealthSource(Supplier<NodeSnapshot> snapshot, LongSupplier nanos, Duration lease) {

  /**
   * As it goes out; public for whoever writes it.
   *
   * @param instance which of the site's two this is; empty where there is one
   * @param acts by its own evidence; the other one follows and touches nothing
   * @param problems why it is not healthy, one sentence each; empty when it is
   * @param warnings what may become a problem; healthy all the same
   * @param ledgerAgeMs null before the first applied command
   */
  public record Health(
      String status,
      String site,
      Optional<String> instance,
      Optional<Boolean> acts,
      List<String> problems,
      List<String> warnings,
      long loopAgeMs,
      @Nullable Long ledgerAgeMs,
      boolean insecure,
      List<Service> services) {}

  /** As above. */
  public record Service(
      String service,
      long epoch,
      String active,
      boolean lapsed,
      boolean serving,
      boolean holding,
      String sentence) {}

  Health judge() {
    NodeSnapshot s = snapshot.get();
    long now = nanos.getAsLong();
    long loopAge = (now - s.takenAt()) / 1_000_000;
    boolean never = s.ledgerFreshAt() == Long.MIN_VALUE;
    long ledgerAge = never ? -1 : (now - s.ledgerFreshAt()) / 1_000_000;
    List<String> problems = new ArrayList<>();
    if (loopAge > lease.toMillis()) {
      problems.add("nothing was decided for " + loopAge + " ms: the loop is stuck");
    }
    if (never) {
      problems.add("no ledger command was applied since the start");
    } else if (ledgerAge > lease.toMillis()) {
      problems.add("the ledger is " + ledgerAge + " ms old: no majority, or cut off from it");
    }
    dying(s.local(), problems);
    List<String> warnings = new ArrayList<>();
    s.twin()
        .filter(t -> !t.up())
        .ifPresent(t -> warnings.add("the site's other instance is not there: " + t.sentence()));
    for (NodeSnapshot.Service v : s.services()) {
      if (s.observes(v)) {
        warnings.add(
            v.name().name()
                + (s.released(v).isPresent()
                    ? ": it was released, and MPP does nothing for it"
                    : ": MPP only observes it and would not fail over"));
      } else if (v.active(now).isEmpty()) {
        problems.add(v.name().name() + ": nobody is ACTIVE" + last(v));
      }

      v.entry()
          .paused()
          .ifPresent(
              p ->
                  warnings.add(
                      "%s: paused by %s (%s): nobody takes over, whatever fails"
                          .formatted(v.name(), p.by(), p.reason())));
      s.local().pool(v.name()).stream()
          .flatMap(p -> p.nodes().stream())
          .filter(SiteView.NodeView::unguarded)
          .forEach(n -> warnings.add(n.address() + " is ACTIVE without a working dead-man"));
      s.nobodyElse(v, now)
          .ifPresent(why -> warnings.add(v.name().name() + ": no site to fail over to: " + why));
    }
    return new Health(
        problems.isEmpty() ? "UP" : "DOWN",
        s.local().site().name(),
        s.twin().map(t -> s.local().instance()),
        s.twin().map(t -> !s.local().passive()),
        problems,
        warnings,
        loopAge,
        ledgerAge < 0 ? null : ledgerAge,
        s.insecure(),
        s.services().stream().map(v -> service(v, now)).toList());
  }

  /** A pause or an override keeps a node ACTIVE that does not answer: nobody else says so. */
  private static void dying(SiteView view, List<String> problems) {
    for (SiteView.PoolView pool : view.pools()) {
      for (SiteView.NodeView n : pool.nodes()) {
        if (n.state() == State.ACTIVE && n.measured().atLeast(Status.OK_CRITICAL)) {
          problems.add(
              "%s: ACTIVE %s failed its last %d polls: %s"
                  .formatted(pool.service().name(), n.address(), n.req(), n.message()));
        }
      }
    }
  }

  private static String last(NodeSnapshot.Service v) {
    return v.entry()
        .holder()
        .map(site -> ": no lease of " + site + " is known to be left")
        .orElse("");
  }

  private static Service service(NodeSnapshot.Service v, long now) {
    String holder = v.entry().holder().map(SiteId::name).orElse("");
    return new Service(
        v.name().name(),
        v.entry().epoch(),
        holder,
        v.lapsed(now),
        v.entry().serving(),
        v.holding(),
        v.sentence());
  }
}
