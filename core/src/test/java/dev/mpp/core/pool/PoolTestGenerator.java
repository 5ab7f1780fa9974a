package dev.mpp.core.pool;

import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.pool.FakePoolServers.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates a random test case while running it, for a pool of 1 to 5 servers with any
 * configuration. Command results arrive immediately, late, twice, unrequested or never. The same
 * seed yields the same case. Not thread-safe.
 *
 * <p>Each case has its own failure rate and operator activity, because a uniform mix rarely reaches
 * deep states. Some cases spend their last third on polls with immediate results, so that liveness
 * can be checked.
 */
final class PoolTestGenerator {
  private static final PoolActionCatalog[] CATALOGS =
      IntStream.rangeClosed(1, 5)
          .mapToObj(PoolActionCatalog::new)
          .toArray(PoolActionCatalog[]::new);
  private static final FailureThresholds[] THRESHOLDS = {
    FailureThresholds.DEFAULT,
    FailureThresholds.DEFAULT,
    new FailureThresholds(1, 1, 1, 1),
    new FailureThresholds(1, 3, 5, 6)
  };
  private static final HealthLevel[] LIMITS = {
    HealthLevel.FAIL, HealthLevel.FAIL, HealthLevel.OK_CRITICAL, HealthLevel.OK_WARN
  };

  final PoolConfig config;
  final List<PoolAction> actions = new ArrayList<>();

  private final SplittableRandom random;
  private final PoolActionCatalog catalog;
  private final int size;
  private final int length;
  private final int pollFailurePercent;
  private final int replyPercent;
  private final boolean overrides;
  private final boolean pauses;
  private final boolean hasQuietPhase;

  /**
   * Creates a generator.
   *
   * @param length the number of actions
   */
  PoolTestGenerator(long seed, int length) {
    random = new SplittableRandom(seed);
    this.length = length;
    size = 1 + random.nextInt(CATALOGS.length);
    catalog = CATALOGS[size - 1];
    config =
        new PoolConfig(
            "p",
            SiteFixtures.members(catalog.servers),
            roles(),
            THRESHOLDS[random.nextInt(THRESHOLDS.length)],
            LIMITS[random.nextInt(LIMITS.length)],
            random.nextBoolean());
    pollFailurePercent = new int[] {2, 20, 60}[random.nextInt(3)];
    replyPercent = new int[] {30, 70, 100}[random.nextInt(3)];
    overrides = random.nextInt(3) == 0;
    pauses = random.nextInt(3) == 0;
    hasQuietPhase = random.nextBoolean();
  }

  private RoleRule roles() {
    return new RoleRule.Failover(Failback.values()[random.nextInt(3)]);
  }

  PoolTestCase toTestCase() {
    return new PoolTestCase(config, actions);
  }

  /** Generates and applies actions, and returns the first violation, or null. */
  @Nullable String run(PoolLogic logic, PoolChecker checker) {
    PoolTestRun run = new PoolTestRun(config, logic, checker);
    int quietStart = hasQuietPhase ? length * 2 / 3 : length;
    int healthyMask = -1;
    for (int i = 0; i < length; i++) {
      PoolAction action;
      if (i < quietStart) {
        action = nextAction(run);
      } else {
        healthyMask = healthyMask < 0 ? random.nextInt(1 << size) : healthyMask;
        action = nextQuietAction(run, i - quietStart, healthyMask);
      }
      actions.add(action);
      String violation = run.apply(action);
      if (violation != null) {
        return violation;
      }
    }
    return null;
  }

  private PoolAction nextAction(PoolTestRun run) {
    int dice = random.nextInt(100);
    int waiting = dice < replyPercent ? findServerWithOutstandingCommand(run) : -1;
    if (waiting >= 0) {
      return commandResult(run, waiting);
    }
    if (dice < 70) {
      return random.nextInt(3) > 0 ? pollAll() : pollOf(randomServer());
    }
    return switch (random.nextInt(16)) {
      case 0 -> catalog.withdrawn;
      case 1, 2 -> catalog.granted;
      case 3 -> catalog.recover[randomServer()];
      case 4 -> catalog.recoverPool;
      case 5 -> catalog.activatePrimary;
      case 6 -> catalog.activate[randomServer()];
      case 7 -> catalog.proven[randomServer()];
      case 8 -> random.nextInt(4) == 0 ? catalog.returned : pollAll();
      case 9 -> unexpectedResult(run);
      case 10 -> random.nextInt(8) == 0 ? catalog.restart : pollAll();
      case 11, 12 -> overrides ? override() : pollAll();
      case 13 -> pauses ? random.nextBoolean() ? catalog.pause : catalog.resume : pollAll();
      default -> pollAll();
    };
  }

  private PoolAction override() {
    int server = randomServer();
    return random.nextInt(3) == 0
        ? catalog.unset[server]
        : catalog.overrides[random.nextInt(catalog.overrides.length)][server];
  }

  /**
   * Returns the next action of the quiet phase, which first clears all disturbances and then keeps
   * the same servers healthy in every cycle.
   */
  private PoolAction nextQuietAction(PoolTestRun run, int quietStep, int healthyMask) {
    int waiting = findServerWithOutstandingCommand(run);
    if (waiting >= 0) {
      return run.servers.outstanding(waiting) == Command.FENCE
          ? catalog.fenced[waiting]
          : catalog.promoted[waiting];
    }
    for (int i = 0; i < size; i++) {
      if (!run.state.servers().get(i).override().isNone()) {
        return catalog.unset[i];
      }
    }
    if (run.state.paused() || !run.state.writesAllowed()) {
      return run.state.paused() ? catalog.resume : catalog.granted;
    }
    if (quietStep < 2 * size && random.nextInt(3) == 0) {
      return catalog.recover[randomServer()];
    }
    int digits = 0;
    for (int i = size - 1; i >= 0; i--) {
      digits =
          digits * PoolActionCatalog.RESULT_KINDS
              + ((healthyMask >> i & 1) == 1 ? 0 : random.nextInt(3));
    }
    return catalog.polls[digits];
  }

  private int findServerWithOutstandingCommand(PoolTestRun run) {
    int start = randomServer();
    for (int k = 0; k < size; k++) {
      int i = (start + k) % size;
      if (run.servers.outstanding(i) != Command.NONE) {
        return i;
      }
    }
    return -1;
  }

  private PoolAction commandResult(PoolTestRun run, int server) {
    if (run.servers.outstanding(server) == Command.FENCE) {
      return catalog.fenced[server];
    }
    return random.nextInt(6) == 0 ? catalog.promotionFailed[server] : catalog.promoted[server];
  }

  /** Returns a result that matches no outstanding command. */
  private PoolAction unexpectedResult(PoolTestRun run) {
    int server = randomServer();
    if (run.servers.outstanding(server) == Command.PROMOTE) {
      return catalog.fenced[server];
    }
    return random.nextBoolean() ? catalog.promoted[server] : catalog.promotionFailed[server];
  }

  private PoolAction pollOf(int server) {
    return catalog.singleServerPolls[randomResultKind()][server];
  }

  private PoolAction pollAll() {
    int digits = 0;
    for (int i = 0; i < size; i++) {
      digits = digits * PoolActionCatalog.RESULT_KINDS + randomResultKind();
    }
    return catalog.polls[digits];
  }

  private int randomResultKind() {
    if (random.nextInt(100) >= pollFailurePercent) {
      return random.nextInt(8) == 0 ? PoolActionCatalog.WARNED : 0;
    }
    return switch (random.nextInt(8)) {
      case 0 -> PoolActionCatalog.UNREACHABLE_BUT_SERVING;
      case 1 -> PoolActionCatalog.UNANSWERED;
      default -> 1 + random.nextInt(2);
    };
  }

  private int randomServer() {
    return random.nextInt(size);
  }
}
