package dev.mpp.node.http;

import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
   * As it goes out. {@code problems} says why it is not healthy, one sentence each, and {@code
   * warnings} what may become a problem. Of a site's two instances {@code acts} says, by its own
   * evidence, whether this one does; the other one follows and touches nothing.
   */
  Map<String, @Nullable Object> judge() {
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
    // A pause or an override keeps a node ACTIVE that does not answer: nobody else says so.
    for (var server : NodeSnapshot.serversOf(List.of(s.local())).entrySet()) {
      NodeView n = server.getValue();
      if (n.state() == State.ACTIVE && n.measured().atLeast(Status.OK_CRITICAL)) {
        String who = server.getKey().service() + ": ACTIVE " + n.address();
        problems.add(who + " failed its last " + n.req() + " polls: " + n.message());
      }
    }
    List<String> warnings = new ArrayList<>();
    s.twin()
        .filter(t -> !t.up())
        .ifPresent(t -> warnings.add("the site's other instance is not there: " + t.sentence()));
    for (NodeSnapshot.Service v : s.services()) {
      if (s.released(v).isPresent()) {
        warnings.add(v.name() + ": it was released, and MPP does nothing for it");
      } else if (s.observes(v)) {
        warnings.add(v.name() + ": MPP only observes it and would not fail over");
      } else if (v.active(now).isEmpty()) {
        var last = v.entry().holder().map(site -> ": no lease of " + site + " is known to be left");
        problems.add(v.name() + ": nobody is ACTIVE" + last.orElse(""));
      }
      var paused =
          v.entry().paused().map(p -> v.name() + ": paused by " + p.by() + " (" + p.reason() + ")");
      paused.ifPresent(by -> warnings.add(by + ": nobody takes over, whatever fails"));
      s.lastServers(s.local().site(), v.name())
          .filter(NodeView::unguarded)
          .forEach(n -> warnings.add(n.address() + " is ACTIVE without a working dead-man"));
      s.nobodyElse(v, now)
          .ifPresent(why -> warnings.add(v.name() + ": no site to fail over to: " + why));
    }
    Map<String, @Nullable Object> health = new LinkedHashMap<>();
    health.put("status", problems.isEmpty() ? "UP" : "DOWN");
    health.put("site", s.local().site().name());
    health.put("instance", s.twin().map(t -> s.local().instance()));
    health.put("acts", s.twin().map(t -> !s.local().passive()));
    health.put("problems", problems);
    health.put("warnings", warnings);
    health.put("loop_age_ms", loopAge);
    health.put("ledger_age_ms", ledgerAge < 0 ? null : ledgerAge);
    health.put("insecure", s.insecure());
    health.put("services", s.services().stream().map(v -> service(v, now)).toList());
    return health;
  }

  private static Map<String, Object> service(NodeSnapshot.Service v, long now) {
    Map<String, Object> service = new LinkedHashMap<>();
    service.put("service", v.name().name());
    service.put("epoch", v.entry().epoch());
    service.put("active", v.entry().holder().map(SiteId::name).orElse(""));
    service.put("lapsed", v.lapsed(now));
    service.put("serving", v.entry().serving());
    service.put("holding", v.holding());
    service.put("sentence", v.sentence());
    return service;
  }
}
