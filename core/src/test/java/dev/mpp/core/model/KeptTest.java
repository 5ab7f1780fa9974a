package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What is on a site's disk of its servers. */
final class KeptTest {
  @Test
  void whatIsWrittenIsRead() {
    GtidSet gaps =
        ((MariaDbGtidSet) GtidSet.parse("0-1-1000200,0-2-7"))
            .withGaps(List.of(GtidGap.parse("0-1000101>1-99,2-7"), GtidGap.parse("0-9>1-3")));
    for (Kept kept :
        List.of(
            Kept.NOTHING,
            Kept.NOTHING.active(Optional.of(gaps), true, 1_700_000_000_000L),
            Kept.NOTHING.active(Optional.of(GtidSet.parse("")), false, 5),
            new Kept(
                Map.of(
                    Doubt.LEFT_ROWS_OUT,
                    "replicate_do_db=a, b; before: x",
                    Doubt.NUMBERS_USED_TWICE,
                    "the binary log of ACTIVE 10.0.0.1:3306 was reset"),
                "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5",
                List.of(NodeAddress.parse("db2:3306"), NodeAddress.parse("[::1]:3307")),
                Optional.of(GtidSet.parse("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-900")),
                true,
                7,
                true,
                Optional.of("from 12:00:00 to 12:00:09")))) {
      assertEquals(kept, Kept.parse(kept.text()), kept.text());
    }
  }

  /** A server with a doubt that this version does not know is no better than one with its own. */
  @Test
  void aDoubtOfANewerVersionStaysOne() {
    assertEquals(Map.of(Doubt.OTHER, "seven"), Kept.parse("MADE_OF_GLASS seven").doubts());
  }
}
