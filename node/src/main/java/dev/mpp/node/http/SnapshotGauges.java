package dev.mpp.node.http;

import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;

/** Which gauges there are, and how each is read from a snapshot. */
final class SnapshotGauges {
  private static final double NANOS_PER_SECOND = 1e9;

  /** A value that is not known: there is no such sample then. */
  private static final double ABSENT = Double.NaN;

  /** Takes one sample; labels are name, value, name, value. */
  interface Sink {
    void sample(double value, String... labels);
  }

  /** Reads the samples of one family. */
  interface Read {
    void read(NodeSnapshot s, long now, Sink sink);
  }

  record Family(String name, String help, Read read) {}

  /** The value of one service or peer. */
  private interface Value<T> {
    double of(NodeSnapshot s, long now, T it);
  }

  private interface NodeRead {
    void read(NodeView node, Sink sink, String... labels);
  }

  static final List<Family> ALL =
      List.of(
          new Family(
              "mpp.info",
              "Always 1; who this is",
              (s, now, sink) -> sink.sample(1, info(s.local()))),
          one(
              "mpp.insecure",
              "1 when sites and operators are not authenticated",
              (s, now) -> bit(s.insecure())),
          one(
              "mpp.loop.age.seconds",
              "Age of the snapshot; more than the lease means a stuck loop",
              (s, now) -> age(s.takenAt(), now)),
          one(
              "mpp.ledger.age.seconds",
              "How far the ledger replica may be behind; absent before the first command",
              (s, now) -> age(s.ledgerFreshAt(), now)),
          one("mpp.ledger.term", "Term of the replication", (s, now) -> s.ledger().term()),
          one(
              "mpp.ledger.applied.index",
              "Index of the last applied ledger entry",
              (s, now) -> s.ledger().appliedIndex()),
          new Family(
              "mpp.ledger.leader",
              "1 for the member that leads the replication, as seen here",
              (s, now, sink) ->
                  sink.sample(
                      s.ledger().leader().isEmpty() ? ABSENT : 1, "site", s.ledger().leader())),
          service(
              "mpp.service.epoch", "Epoch of the agreed role", (s, now, v) -> v.entry().epoch()),
          new Family(
              "mpp.service.active",
              "1 for the site that is ACTIVE by this site's evidence, 0 for the others; all 0 when"
                  + " the lease has lapsed",
              SnapshotGauges::roles),
          service(
              "mpp.service.serving",
              "1 when the holder confirmed a writable server in this epoch",
              (s, now, v) -> bit(v.entry().serving())),
          service(
              "mpp.service.holding",
              "1 when this process holds the lease",
              (s, now, v) -> bit(v.holding())),
          service(
              "mpp.service.lease.left.seconds",
              "What is left of the lease by this site's evidence; absent when the role is vacant",
              (s, now, v) -> left(v.holding() ? v.validUntil() : v.leaseEnd(), now)),
          service(
              "mpp.service.paused",
              "1 while an operator keeps the roles where they are",
              (s, now, v) -> bit(v.entry().paused().isPresent())),
          service(
              "mpp.service.observed",
              "1 while MPP only watches the service and changes nothing on its servers",
              (s, now, v) -> bit(s.observes(v))),
          pool("mpp.pool.ok", "0 when the pool is FAIL", p -> bit(p.status() == Status.OK)),
          pool(
              "mpp.pool.eligible",
              "1 when this site could take the ACTIVE role now; may be 0 at the site that holds it",
              p -> bit(p.eligible())),
          nodes("mpp.node.state", "1 for the state the server is in", SnapshotGauges::states),
          node(
              "mpp.node.status",
              "0 OK, 1 OK_INFO, 2 OK_WARN, 3 OK_CRITICAL, 4 FAIL",
              n -> level(n.status())),
          nodes(
              "mpp.node.override",
              "1 for each part that an operator overrides",
              SnapshotGauges::overrides),
          node(
              "mpp.node.req",
              "Consecutive errored requests; -1 before the first poll",
              NodeView::req),
          fact(
              "mpp.node.read.only",
              "1 when the last answered poll found the server read-only",
              ServerFacts::readOnly),
          fact(
              "mpp.node.dead.man",
              "1 when the dead-man is armed in the server",
              ServerFacts::deadMan),
          fact(
              "mpp.node.login",
              "1 when MPP could log in to the server anew with the password of its configuration; 0"
                  + " warns before the open sessions are lost",
              f -> f.vitals().login().problem().isEmpty()),
          fact(
              "mpp.node.able",
              "0 when a standby could not take writes, as tried once a minute: its disk, its locks",
              f -> f.vitals().unable().isEmpty()),
          node(
              "mpp.node.lag.seconds",
              "Replication lag; absent when the server cannot say",
              SnapshotGauges::lag),
          peer(
              "mpp.peer.up",
              "1 when a stream to or from the peer is alive",
              (s, now, p) -> bit(p.connected())),
          peer(
              "mpp.peer.configuration.differs",
              "1 when the peer runs another configuration of the deployment; absent when never heard",
              (s, now, p) ->
                  p.view()
                      .map(v -> bit(!v.configHash().equals(s.local().configHash())))
                      .orElse(ABSENT)),
          peer(
              "mpp.peer.rtt.seconds",
              "Round trip of the last heartbeat; absent when unknown",
              (s, now, p) -> p.rttMicros() < 0 ? ABSENT : p.rttMicros() / 1e6),
          peer(
              "mpp.peer.heard.age.seconds",
              "Since the peer was last heard; absent when never",
              (s, now, p) -> age(p.heardAt(), now)),
          new Family(
              "mpp.reach",
              "1 for how far this site can see",
              (s, now, sink) -> reach(s.local(), sink)),
          new Family(
              "mpp.checkpoint.status",
              "0 OK, 1 OK_INFO, 2 OK_WARN, 3 OK_CRITICAL, 4 FAIL",
              (s, now, sink) -> checkpoints(s.local(), sink)));

  private SnapshotGauges() {}

  private static Family one(
      String name, String help, ToDoubleBiFunction<NodeSnapshot, Long> value) {
    return new Family(name, help, (s, now, sink) -> sink.sample(value.applyAsDouble(s, now)));
  }

  private static Family service(String name, String help, Value<NodeSnapshot.Service> value) {
    Read read =
        (s, now, sink) ->
            s.services().forEach(v -> sink.sample(value.of(s, now, v), "service", v.name().name()));
    return new Family(name, help, read);
  }

  private static Family peer(String name, String help, Value<NodeSnapshot.Peer> value) {
    Read read =
        (s, now, sink) ->
            s.peers().forEach(p -> sink.sample(value.of(s, now, p), "peer", p.site().name()));
    return new Family(name, help, read);
  }

  private static Family pool(String name, String help, ToDoubleFunction<PoolView> value) {
    Read read =
        (s, now, sink) ->
            s.local().pools().forEach(p -> sink.sample(value.applyAsDouble(p), labels(p)));
    return new Family(name, help, read);
  }

  /** Of the last poll that was answered. */
  private static Family fact(String name, String help, Predicate<ServerFacts> fact) {
    return node(name, help, n -> n.facts().map(f -> bit(fact.test(f))).orElse(ABSENT));
  }

  private static Family node(String name, String help, ToDoubleFunction<NodeView> value) {
    return nodes(name, help, (n, sink, labels) -> sink.sample(value.applyAsDouble(n), labels));
  }

  private static Family nodes(String name, String help, NodeRead each) {
    Read read =
        (s, now, sink) -> {
          for (PoolView pool : s.local().pools()) {
            for (NodeView node : pool.nodes()) {
              each.read(node, sink, with(labels(pool), "node", node.address().toString()));
            }
          }
        };
    return new Family(name, help, read);
  }

  private static String[] info(SiteView v) {
    String witness = Boolean.toString(v.witness());
    return new String[] {
      "site", v.site().name(), "version", v.version(), "config", v.configHash(), "witness", witness
    };
  }

  private static void roles(NodeSnapshot s, long now, Sink sink) {
    for (NodeSnapshot.Service v : s.services()) {
      for (SiteId site : s.sites()) {
        boolean active = v.active(now).equals(Optional.of(site));
        sink.sample(bit(active), "service", v.name().name(), "site", site.name());
      }
    }
  }

  private static void states(NodeView node, Sink sink, String... labels) {
    for (State state : State.values()) {
      sink.sample(bit(node.state() == state), with(labels, "state", state.name()));
    }
  }

  private static void overrides(NodeView node, Sink sink, String... labels) {
    NodeOverride what = node.override().map(SiteView.OverrideView::what).orElse(NodeOverride.NONE);
    sink.sample(bit(what.state().isPresent()), with(labels, "part", "state"));
    sink.sample(bit(what.status().isPresent()), with(labels, "part", "status"));
    sink.sample(bit(what.type().isPresent()), with(labels, "part", "type"));
    sink.sample(bit(what.weight().isPresent()), with(labels, "part", "weight"));
  }

  private static double lag(NodeView node) {
    return node.facts()
        .flatMap(ServerFacts::replication)
        .filter(r -> r.lagSeconds().isPresent())
        .map(r -> (double) r.lagSeconds().getAsLong())
        .orElse(ABSENT);
  }

  private static void reach(SiteView view, Sink sink) {
    for (Reach reach : Reach.values()) {
      sink.sample(bit(view.reach() == reach), "reach", reach.name());
    }
  }

  private static void checkpoints(SiteView view, Sink sink) {
    for (SiteView.CheckpointView c : view.checkpoints()) {
      sink.sample(level(c.status()), "checkpoint", c.spec(), "class", c.kind().name());
    }
  }

  private static double age(long instant, long now) {
    return instant == Long.MIN_VALUE ? ABSENT : (now - instant) / NANOS_PER_SECOND;
  }

  private static double left(long end, long now) {
    return end == Long.MIN_VALUE ? ABSENT : (end - now) / NANOS_PER_SECOND;
  }

  private static String[] labels(PoolView pool) {
    return new String[] {"service", pool.service().name(), "pool", pool.name()};
  }

  private static String[] with(String[] labels, String name, String value) {
    String[] more = Arrays.copyOf(labels, labels.length + 2);
    more[labels.length] = name;
    more[labels.length + 1] = value;
    return more;
  }

  private static double bit(boolean value) {
    return value ? 1 : 0;
  }

  /** The published numbers do not change when a level is added to the enum. */
  private static double level(Status status) {
    return switch (status) {
      case OK -> 0;
      case OK_INFO -> 1;
      case OK_WARN -> 2;
      case OK_CRITICAL -> 3;
      case FAIL -> 4;
    };
  }
}
