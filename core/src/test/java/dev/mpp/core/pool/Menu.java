package dev.mpp.core.pool;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Everything that can happen to a pool of so many nodes, made once. */
final class Menu {
  private static final PollResult[] RESULTS = {
    PollResult.HEALTHY,
    new PollResult.ConnectFailure("down"),
    new PollResult.ReplicationFailure("lag"),
    new PollResult.Healthy("full"),
    new PollResult.ConnectFailure("locked out", Scenario.VOUCHED),
    new PollResult.Unanswered("starting")
  };
  static final int KINDS = RESULTS.length;
  static final int WARNED = 3;
  static final int VOUCHED = 4;
  static final int UNANSWERED = 5;
  private static final String[] OVERRIDES = {
    "state=ACTIVE",
    "state=STANDBY",
    "state=FAILED_ONLINE",
    "state=FAILED_OFFLINE",
    "status=OK",
    "status=FAIL",
    "type=PRIMARY",
    "type=SECONDARY",
    "weight=0",
    "weight=500"
  };

  final List<NodeAddress> nodes;

  /**
   * All nodes; the results are the digits of the index to base {@link #KINDS}, the PRIMARY's the
   * lowest.
   */
  final Act[] polls;

  /** By result and node. */
  final Act[][] pollsOfOne;

  /** By kind and node. */
  final Act[][] overrides;

  final Act[] promoted;
  final Act[] promotionFailed;
  final Act[] fenced;
  final Act[] recover;
  final Act[] activate;
  final Act[] proven;
  final Act[] unset;
  final Act granted = new Act.Happens(new PoolEvent.Permission(true, ""));
  final Act withdrawn = new Act.Happens(new PoolEvent.Permission(false, PlayText.NO_LEASE));
  final Act returned = new Act.Happens(new PoolEvent.Returned("subset"));
  final Act pause = new Act.Happens(new PoolEvent.Paused(true));
  final Act resume = new Act.Happens(new PoolEvent.Paused(false));
  final Act recoverPool = new Act.Happens(new PoolEvent.RecoverPool());
  final Act activatePrimary = new Act.Happens(new PoolEvent.Activate(Optional.empty()));
  final Act restart = new Act.Restart();

  Menu(int size) {
    nodes =
        IntStream.rangeClosed(1, size).mapToObj(i -> new NodeAddress("10.0.0." + i, 3306)).toList();
    polls =
        IntStream.range(0, (int) Math.pow(KINDS, size)).mapToObj(this::poll).toArray(Act[]::new);
    pollsOfOne =
        Stream.of(RESULTS)
            .map(r -> each(n -> new PoolEvent.Polled(Map.of(n, r))))
            .toArray(Act[][]::new);
    overrides = Stream.of(OVERRIDES).map(this::override).toArray(Act[][]::new);
    promoted = each(PoolEvent.Promoted::new);
    promotionFailed = each(n -> new PoolEvent.PromotionFailed(n, "disk full"));
    fenced = each(n -> new PoolEvent.Fenced(n, "by hand"));
    recover = each(PoolEvent.Recover::new);
    activate = each(n -> new PoolEvent.Activate(Optional.of(n)));
    proven = each(n -> new PoolEvent.ProvenClean(n, "subset"));
    unset = each(n -> new PoolEvent.SetOverride(n, NodeOverride.NONE));
  }

  private Act[] each(Function<NodeAddress, PoolEvent> event) {
    return nodes.stream().map(event).map(Act.Happens::new).toArray(Act[]::new);
  }

  private Act[] override(String text) {
    String[] word = text.split("=", -1);
    NodeOverride what = NodeOverride.parse(word[0], word[1]);
    return nodes.stream().map(n -> new Act.Override(n, what)).toArray(Act[]::new);
  }

  private Act poll(int digits) {
    Map<NodeAddress, PollResult> results = new HashMap<>();
    for (int i = 0, rest = digits; i < nodes.size(); i++, rest /= KINDS) {
      results.put(nodes.get(i), RESULTS[rest % KINDS]);
    }
    return new Act.Happens(new PoolEvent.Polled(results));
  }
}
