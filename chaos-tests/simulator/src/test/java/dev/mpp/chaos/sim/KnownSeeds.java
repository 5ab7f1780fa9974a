package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import java.util.stream.LongStream;

/**
 * Lists seeds that expose each injected bug. Any change to the order of the simulator's random
 * draws invalidates them. Find new seeds with {@code mpp simulate lease --inject-bug NAME --minutes
 * 2 --seeds 10000 --no-fast-crash-detection}.
 */
public final class KnownSeeds {
  private KnownSeeds() {}

  /** Returns the seeds that cover all role transitions most quickly. */
  static LongStream forRoleTransitions(int sites) {
    return switch (sites) {
      case 1 -> LongStream.of(9, 12, 1185);
      case 2 -> LongStream.of(1, 4, 14, 291, 1822, 3149, 15_710);
      case 3 -> LongStream.of(36, 403);
      default -> LongStream.of(51, 130, 989, 1173, 1383, 3855);
    };
  }

  public static LongStream of(InjectedBug bug) {
    return switch (bug) {
      case CLOCK_DRIFT -> LongStream.of(1);
      case CLOCK_STOPS -> LongStream.of(31);
      case FORKED_LEASE_STORE -> LongStream.of(3);
      case BLIND_CLAIM -> LongStream.of(1);
      case UNEQUAL_LEASE -> LongStream.of(1);
      case DEAD_MAN_LIES -> LongStream.of(64);
      case CLOCK_SET_BACK -> LongStream.of(117);
      case BOOTS_WRITABLE -> LongStream.of(3);
      case FALSE_FENCE -> LongStream.of(5);
      case UNCONDITIONAL_PROMOTION -> LongStream.of(3);
      case EARLY_ACK -> LongStream.of(24);
      case LOST_RELAY -> LongStream.of(184);
      case SERVER_FREEZES -> LongStream.of(50);
      case REUSED_GTIDS -> LongStream.of(1519);
      case SKIP_UNSEEN -> LongStream.of(5);
      case RESET_UNSEEN -> LongStream.of(209);
      case FILTER_FORGOTTEN -> LongStream.of(5);
      case DELAY_UNSEEN -> LongStream.of(33);
      case DAMAGE_UNSEEN -> LongStream.of(2201);
      case OLDER_UNSEEN -> LongStream.of(1117);
      case UNKNOWN_REPLICA_UNSEEN -> LongStream.of(53);
      case PENDING_FENCE_LEAKS -> LongStream.of(93);
      case COUNT_FROM_APPLY -> LongStream.of(148, 391);
      case COUNT_BEFORE -> LongStream.of(4);
      case LATE_FENCE -> LongStream.of(5);
      case LONG_LOCK -> LongStream.of(21);
      case NO_INCARNATION -> LongStream.of(4);
      case STALE_RENEWAL -> LongStream.of(27);
      case EARLY_RELEASE -> LongStream.of(9);
      case PAIR_FALSE_EVIDENCE -> LongStream.of(128);
      case PAIR_FALSE_WORD -> LongStream.of(15);
      case PAIR_OLD_DISK -> LongStream.of(45);
      case PAIR_NO_EVIDENCE -> LongStream.of(50);
      case PAIR_HASTY -> LongStream.of(79);
      case PAIR_NO_REACH -> LongStream.of(6);
      case PAIR_DESERTS -> LongStream.of(82);
      case PAIR_LETS_GO -> LongStream.of(5);
      case PAIR_OVERLAPS -> LongStream.of(50);
      case PAIR_TRUSTS_LINK -> LongStream.of(2);
      case PAIR_BROKEN_PATH -> LongStream.of(3);
      case ISOLATION_IGNORED -> LongStream.of(4);
      case STALE_CHECKPOINTS -> LongStream.of(10);
      case ISOLATED_TARGET -> LongStream.of(4);
      case NO_ISOLATION_HOLD_DOWN -> LongStream.of(39);
      case DENIED_IS_FENCED -> LongStream.of(11);
      case NO_GRACE -> LongStream.of(2);
      case LONG_TOLERANCE -> LongStream.of(394);
      case HASTY_ALONE -> LongStream.of(2);
      case LOST_RELAY_UNSEEN -> LongStream.of(153);
      case MISDATED_RENEWAL -> LongStream.of(25);
      case ALL_REPLICAS_ACKNOWLEDGE -> LongStream.of(5);
      case UNLISTED_ACKNOWLEDGES -> LongStream.of(334);
      case IO_THREAD_CONTINUES -> LongStream.of(26);
      case READ_BEFORE_STOP -> LongStream.of(69);
      case NO_BOUND -> LongStream.of(172);
      case UNDATED_VIEWS -> LongStream.of(608, 929);
      case REFUSAL_IS_FENCE -> LongStream.of(4);
      case EARLY_DNS -> LongStream.of(1);
      case LONG_TTL -> LongStream.of(11);
    };
  }
}
