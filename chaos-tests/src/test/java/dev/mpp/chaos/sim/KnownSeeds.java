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
      case 1 -> LongStream.of(12, 43);
      case 2 -> LongStream.of(1, 4);
      case 3 -> LongStream.of(36, 44);
      default -> LongStream.empty();
    };
  }

  public static LongStream of(Break bug) {
    return switch (bug) {
      case CLOCK_DRIFT -> LongStream.of(28);
      case CLOCK_STOPS -> LongStream.of(28);
      case FORKED_LEDGER -> LongStream.of(6);
      case BLIND_CLAIM -> LongStream.of(1);
      case UNEQUAL_LEASE -> LongStream.of(4);
      case DEAD_MAN_LIES -> LongStream.of(4);
      case CLOCK_SET_BACK -> LongStream.of(89);
      case BOOTS_WRITABLE -> LongStream.of(3);
      case FALSE_FENCE -> LongStream.of(5);
      case UNCONDITIONAL_OPEN -> LongStream.of(3);
      case EARLY_ACK -> LongStream.of(9);
      case LOST_RELAY -> LongStream.of(17);
      case SERVER_FREEZES -> LongStream.of(29);
      case REUSED_GTIDS -> LongStream.of(531);
      case SKIP_UNSEEN -> LongStream.of(41);
      case RESET_UNSEEN -> LongStream.of(65);
      case FILTER_FORGOTTEN -> LongStream.of(185);
      case DELAY_UNSEEN -> LongStream.of(273);
      case DAMAGE_UNSEEN -> LongStream.of(261);
      case OLDER_UNSEEN -> LongStream.of(801);
      case STRANGER_UNSEEN -> LongStream.of(21);
      case PENDING_FENCE_LEAKS -> LongStream.of(69);
      case COUNT_FROM_APPLY -> LongStream.of(2000);
      case COUNT_BEFORE -> LongStream.of(4);
      case LATE_FENCE -> LongStream.of(5);
      case LONG_LOCK -> LongStream.of(67);
      case NO_INCARNATION -> LongStream.of(73);
      case STALE_RENEWAL -> LongStream.of(34);
      case EARLY_RELEASE -> LongStream.of(16);
      case PAIR_FALSE_EVIDENCE -> LongStream.of(128);
      case PAIR_FALSE_WORD -> LongStream.of(10);
      case PAIR_OLD_DISK -> LongStream.of(92);
      case PAIR_NO_EVIDENCE -> LongStream.of(50);
      case PAIR_HASTY -> LongStream.of(40);
      case PAIR_NO_REACH -> LongStream.of(32);
      case PAIR_DESERTS -> LongStream.of(32);
      case PAIR_OVERLAPS -> LongStream.of(76);
      case DENIED_IS_FENCED -> LongStream.of(3);
      case NO_GRACE -> LongStream.of(183);
      case LONG_TOLERANCE -> LongStream.of(220);
      case HASTY_ALONE -> LongStream.of(41);
      case LOST_RELAY_UNSEEN -> LongStream.of(177);
      case HEARD_LATER -> LongStream.of(23);
      case SIBLINGS_ACKNOWLEDGE -> LongStream.of(25);
      case UNLISTED_ACKNOWLEDGES -> LongStream.of(104);
      case RECEIVERS_GO_ON -> LongStream.of(258);
      case READ_BEFORE_STOP -> LongStream.of(42);
      case NO_BOUND -> LongStream.of(1216);
      case EARLY_DNS -> LongStream.of(1);
      case LONG_TTL -> LongStream.of(11);
    };
  }
}
