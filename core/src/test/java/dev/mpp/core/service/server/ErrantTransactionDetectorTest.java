package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.MS;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.WriteLoss;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the detection of errant transactions against delayed observations of the ACTIVE server. */
final class ErrantTransactionDetectorTest {
  private final ErrantTransactionDetector detector = new ErrantTransactionDetector(() -> 4000 * MS);

  @Test
  void forgetsEarlierPositionAfterReseed() {
    assertInstanceOf(WriteLoss.Unknown.class, compare("0-1-700", "0-1-10", 1));
    // The reseeded server has the ACTIVE server's recent data.
    compare("0-1-12", "0-1-11", 2);
    for (int second = 3; second < 12; second++) {
      compare("0-1-" + (second + 10), "0-1-" + (second + 9), second);
    }
    assertEquals(new WriteLoss.None(), compare("0-1-30", "0-1-29", 12));
  }

  @Test
  void reportsTransactionsThatActiveStillLacksAfterGrace() {
    compare("0-1-700", "0-1-10", 1);
    assertInstanceOf(WriteLoss.Known.class, compare("0-1-701", "0-1-14", 5));
  }

  @Test
  void keepsVerdictWhileActiveCannotBePolled() {
    compare("0-1-12", "0-1-10", 1);
    assertInstanceOf(WriteLoss.Unknown.class, compareWithStaleActive("0-1-20", "0-1-10", 9));
    assertEquals(new WriteLoss.None(), compare("0-1-22", "0-1-21", 10));
    assertInstanceOf(WriteLoss.Known.class, compare("0-1-22", "0-1-21", 15));
    assertInstanceOf(WriteLoss.Known.class, compareWithStaleActive("0-1-22", "0-1-21", 16));
  }

  private WriteLoss compareWithStaleActive(String server, String active, long second) {
    var last = Optional.of(replica(active).build());
    ServerObservation other =
        new ServerObservation(
            B, REMOTE_SERVER, true, last, Optional.of(PollFailure.AUTHENTICATION));
    return detector.compare(replica(server).build(), other, second * 1000 * MS);
  }

  private WriteLoss compare(String server, String active, long second) {
    ServerObservation other = ServerObservation.ofActive(B, REMOTE_SERVER, replica(active).build());
    return detector.compare(replica(server).build(), other, second * 1000 * MS);
  }
}
