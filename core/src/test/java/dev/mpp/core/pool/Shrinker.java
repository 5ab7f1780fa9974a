package dev.mpp.core.pool;

import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Minimizes a failing test case until every remaining action, poll result, server and setting is
 * needed for the failure. Applies delta debugging (Zeller and Hildebrandt, "Simplifying and
 * Isolating Failure-Inducing Input", 2002) to the actions and greedy reduction to the rest.
 */
final class Shrinker {
  private final PoolLogic logic;
  private final PoolChecker.Factory checkerFactory;
  private PoolTestCase testCase;

  private Shrinker(PoolTestCase testCase, PoolLogic logic, PoolChecker.Factory checkerFactory) {
    this.testCase = testCase;
    this.logic = logic;
    this.checkerFactory = checkerFactory;
  }

  /**
   * Returns a minimal failing test case.
   *
   * @throws IllegalArgumentException if the test case does not fail
   */
  static PoolTestCase shrink(
      PoolTestCase testCase, PoolLogic logic, PoolChecker.Factory checkerFactory) {
    PoolTestCase.Violation violation = testCase.findViolation(logic, checkerFactory);
    if (violation == null) {
      throw new IllegalArgumentException("nothing is wrong with this play");
    }
    List<PoolAction> needed = testCase.actions().subList(0, violation.actionIndex() + 1);
    Shrinker shrinker =
        new Shrinker(new PoolTestCase(testCase.config(), needed), logic, checkerFactory);
    boolean smaller = true;
    while (smaller) {
      smaller =
          shrinker.shrinkActions()
              | shrinker.shrinkServers()
              | shrinker.shrinkPollResults()
              | shrinker.shrinkSettings();
    }
    return shrinker.testCase;
  }

  /**
   * Returns the minimized test case as a scenario script, preceded by comments that describe the
   * violation.
   */
  static String report(PoolTestCase testCase, PoolLogic logic, PoolChecker.Factory checkerFactory) {
    PoolTestCase small = shrink(testCase, logic, checkerFactory);
    PoolTestCase.Violation violation = small.findViolation(logic, checkerFactory);
    String description = violation == null ? "" : violation.description();
    return "# " + description.replace("\n", "\n# ") + "\n" + PoolScriptPrinter.print(small);
  }

  private boolean acceptIfStillFailing(@Nullable PoolTestCase candidate) {
    if (candidate == null || candidate.findViolation(logic, checkerFactory) == null) {
      return false;
    }
    testCase = candidate;
    return true;
  }

  private boolean shrinkActions() {
    boolean shrunk = false;
    for (int chunk = Math.max(1, testCase.actions().size() / 2); chunk >= 1; chunk /= 2) {
      for (int at = 0; at < testCase.actions().size(); ) {
        List<PoolAction> remaining = new ArrayList<>(testCase.actions());
        remaining.subList(at, Math.min(at + chunk, remaining.size())).clear();
        if (acceptIfStillFailing(new PoolTestCase(testCase.config(), remaining))) {
          shrunk = true;
        } else {
          at += chunk;
        }
      }
    }
    return shrunk;
  }

  private boolean shrinkServers() {
    boolean shrunk = false;
    for (int i = testCase.config().servers().size() - 1; i >= 0; i--) {
      ServerAddress removed = testCase.config().servers().get(i).address();
      shrunk |= acceptIfStillFailing(withoutServer(removed));
    }
    return shrunk;
  }

  /** Returns the test case without a server, or null if no server would remain. */
  private @Nullable PoolTestCase withoutServer(ServerAddress removed) {
    PoolConfig c = testCase.config();
    var addresses = c.servers().stream().map(PoolConfig.Member::address);
    List<PoolConfig.Member> remaining =
        SiteFixtures.members(addresses.filter(n -> !n.equals(removed)).toList());
    if (remaining.isEmpty()) {
      return null;
    }
    PoolConfig config =
        new PoolConfig(
            c.name(), remaining, c.roles(), c.thresholds(), c.failAt(), c.autoRecovery());
    List<PoolAction> actions = new ArrayList<>();
    for (PoolAction action : testCase.actions()) {
      if (pollResults(action) != null) {
        Map<ServerAddress, PollResult> results = new HashMap<>(pollResults(action));
        results.remove(removed);
        actions.add(new PoolAction.Dispatch(new PoolEvent.Polled(results)));
      } else if (!removed.equals(subject(action))) {
        actions.add(action);
      }
    }
    return new PoolTestCase(config, actions);
  }

  private static @Nullable ServerAddress subject(PoolAction action) {
    return switch (action) {
      case PoolAction.Restart _ -> null;
      case PoolAction.Override a -> a.server();
      case PoolAction.Dispatch a ->
          switch (a.event()) {
            case PoolEvent.Promoted e -> e.server();
            case PoolEvent.Adopted e -> e.server();
            case PoolEvent.PromotionFailed e -> e.server();
            case PoolEvent.Fenced e -> e.server();
            case PoolEvent.ProvenClean e -> e.server();
            case PoolEvent.Recover e -> e.server();
            case PoolEvent.SetOverride e -> e.server();
            case PoolEvent.Activate e -> e.server().orElse(null);
            case PoolEvent.Polled _,
                PoolEvent.WritePermission _,
                PoolEvent.PoolRecovered _,
                PoolEvent.Paused _,
                PoolEvent.RecoverPool _ ->
                null;
          };
    };
  }

  private static @Nullable Map<ServerAddress, PollResult> pollResults(PoolAction action) {
    return action instanceof PoolAction.Dispatch h && h.event() instanceof PoolEvent.Polled e
        ? e.results()
        : null;
  }

  /** Tries to remove each poll result or replace it with a healthy one. */
  private boolean shrinkPollResults() {
    boolean shrunk = false;
    for (int i = 0; i < testCase.actions().size(); i++) {
      Map<ServerAddress, PollResult> results = pollResults(testCase.actions().get(i));
      if (results == null) {
        continue;
      }
      for (ServerAddress server : results.keySet().stream().sorted().toList()) {
        shrunk |= tryPollResult(i, server, null);
        shrunk |= tryPollResult(i, server, PollResult.HEALTHY);
      }
    }
    return shrunk;
  }

  private boolean tryPollResult(int i, ServerAddress server, @Nullable PollResult result) {
    Map<ServerAddress, PollResult> before = pollResults(testCase.actions().get(i));
    if (before == null
        || !before.containsKey(server)
        || PollResult.HEALTHY.equals(before.get(server)) && result != null) {
      return false;
    }
    Map<ServerAddress, PollResult> results = new HashMap<>(before);
    if (result == null) {
      results.remove(server);
    } else {
      results.put(server, result);
    }
    List<PoolAction> actions = new ArrayList<>(testCase.actions());
    actions.set(i, new PoolAction.Dispatch(new PoolEvent.Polled(results)));
    return acceptIfStillFailing(new PoolTestCase(testCase.config(), actions));
  }

  private boolean shrinkSettings() {
    PoolConfig c = testCase.config();
    RoleRule plain = new RoleRule.Failover(Failback.AUTO); // A script needs no line for it.
    return trySettings(c.roles(), FailureThresholds.DEFAULT, c.failAt(), c.autoRecovery())
        | trySettings(c.roles(), testCase.config().thresholds(), HealthLevel.FAIL, c.autoRecovery())
        | trySettings(
            plain, testCase.config().thresholds(), testCase.config().failAt(), c.autoRecovery())
        | trySettings(
            testCase.config().roles(),
            testCase.config().thresholds(),
            testCase.config().failAt(),
            true);
  }

  private boolean trySettings(
      RoleRule roles, FailureThresholds thresholds, HealthLevel failAt, boolean proven) {
    PoolConfig c = testCase.config();
    PoolConfig next = new PoolConfig(c.name(), c.servers(), roles, thresholds, failAt, proven);
    return !next.equals(c) && acceptIfStillFailing(new PoolTestCase(next, testCase.actions()));
  }
}
