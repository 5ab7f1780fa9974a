package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Break;
import java.util.stream.LongStream;

/**
 * Seeds that find a deliberate bug. Whatever changes the order of the simulator's chances makes
 * others of them: {@code mpp simulate lease --break NAME --minutes 2 --seeds 10000} names them.
 */
public final class KnownSeeds {
  private KnownSeeds() {}

  /** Those that show every way from one role to another soonest. */
  static LongStream ofRoles(int sites) {
    return switch (sites) {
      case 1 -> LongStream.of(20_003, 20_006, 20_021);
      case 2 -> LongStream.of(20_006, 20_012, 20_014);
      case 3 -> LongStream.of(20_008);
      default -> LongStream.empty();
    };
  }

  public static LongStream of(Break bug) {
    return switch (bug) {
      case CLOCK_DRIFT -> LongStream.of(28);
      case CLOCK_STOPS -> LongStream.of(61);
      case FORKED_LEDGER -> LongStream.of(6);
      case BLIND_CLAIM -> LongStream.of(1);
      case UNEQUAL_LEASE -> LongStream.of(4);
      case DEAD_MAN_LIES -> LongStream.of(4);
      case CLOCK_SET_BACK -> LongStream.of(42);
      case BOOTS_WRITABLE -> LongStream.of(3);
      case FALSE_FENCE -> LongStream.of(5);
      case UNCONDITIONAL_OPEN -> LongStream.of(27);
      case EARLY_ACK -> LongStream.of(80);
      case LOST_RELAY -> LongStream.of(17);
      case SERVER_FREEZES -> LongStream.of(160);
      case REUSED_GTIDS -> LongStream.of(1929);
      case SKIP_UNSEEN -> LongStream.of(41);
      case RESET_UNSEEN -> LongStream.of(2277);
      case FILTER_FORGOTTEN -> LongStream.of(49);
      case DELAY_UNSEEN -> LongStream.of(253);
      case DAMAGE_UNSEEN -> LongStream.of(261);
      case OLDER_UNSEEN -> LongStream.of(3981);
      case STRANGER_UNSEEN -> LongStream.of(149);
      case PENDING_FENCE_LEAKS -> LongStream.of(137);
      case COUNT_FROM_APPLY -> LongStream.of(2000);
      case COUNT_BEFORE -> LongStream.of(4);
      case LATE_FENCE -> LongStream.of(27);
      case LONG_LOCK -> LongStream.of(67);
      case NO_INCARNATION -> LongStream.of(62);
      case STALE_RENEWAL -> LongStream.of(34);
      case EARLY_RELEASE -> LongStream.of(13);
      case PAIR_FALSE_EVIDENCE -> LongStream.of(128);
      case PAIR_FALSE_WORD -> LongStream.of(10);
      case PAIR_OLD_DISK -> LongStream.of(92);
      case PAIR_NO_EVIDENCE -> LongStream.of(50);
      case PAIR_HASTY -> LongStream.of(12);
      case PAIR_NO_REACH -> LongStream.of(32);
      case PAIR_DESERTS -> LongStream.of(32);
      case PAIR_OVERLAPS -> LongStream.of(76);
      case DENIED_IS_FENCED -> LongStream.of(3);
      case NO_GRACE -> LongStream.of(50);
      case LONG_TOLERANCE -> LongStream.of(1828);
      case HASTY_ALONE -> LongStream.of(41);
      case LOST_RELAY_UNSEEN -> LongStream.of(157);
      case HEARD_LATER -> LongStream.of(27);
      case SIBLINGS_ACKNOWLEDGE -> LongStream.of(25);
      case UNLISTED_ACKNOWLEDGES -> LongStream.of(104);
      case RECEIVERS_GO_ON -> LongStream.of(141);
      case READ_BEFORE_STOP -> LongStream.of(42);
      case NO_BOUND -> LongStream.of(499);
      case EARLY_DNS -> LongStream.of(1);
      case LONG_TTL -> LongStream.of(11);
    };
  }
}
