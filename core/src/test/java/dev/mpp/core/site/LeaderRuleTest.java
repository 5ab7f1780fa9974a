package dev.mpp.core.site;

import static dev.mpp.core.plan.HandPlay.B;
import static dev.mpp.core.plan.HandPlay.MS;
import static dev.mpp.core.plan.HandPlay.W;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.PeerTrack;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.plan.Sites;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whom a leader gives way to that does not hear the holder, B. */
final class LeaderRuleTest {
  private static final SiteId X = new SiteId("x");

  private final Map<SiteId, PeerTrack> peers = new HashMap<>();
  private long views;

  /** At first everybody is heard. */
  LeaderRuleTest() {
    List.of(B, W, X).forEach(site -> heard(site, 0, true, 0));
  }

  private void heard(SiteId who, long atMillis, boolean up, long ageMillis) {
    SiteView.LinkView link =
        new SiteView.LinkView(B, up, 1000, ageMillis, Optional.empty(), SiteView.Name.NONE);
    SiteView view = Sites.view(who, ++views, List.of(), List.of(link));
    peers.computeIfAbsent(who, PeerTrack::new).heard(view, atMillis * MS);
  }

  private Optional<SiteId> at(long millis) {
    return LedgerFollower.inTheMiddle(B, peers, _ -> true, 0, millis * MS);
  }

  @Test
  void theOneThatHeardTheHolderLast() {
    heard(W, 1300, true, 300);
    heard(X, 1300, true, 100);
    assertEquals(Optional.of(X), at(1400));
  }

  @Test
  void aNewProcessHasTimeToHearItFirst() {
    peers.put(B, new PeerTrack(B));
    heard(W, 4000, true, 0);
    assertEquals(Optional.empty(), at(4000));
    heard(W, 5500, true, 0);
    assertEquals(Optional.of(W), at(5500));
  }

  @Test
  void nobodyWhenTheHolderIsGoneForAll() {
    heard(W, 1500, true, 1200);
    heard(X, 1500, false, 0);
    assertEquals(Optional.empty(), at(1500));
  }

  @ParameterizedTest
  @CsvSource({
    "1100, 1100, the holder is heard",
    "1000, 2300, the member is silent itself",
    "700, 1300, its view is of before the cut"
  })
  void notToAMemberThatHearsTheHolder(long heardAt, long now, String because) {
    heard(W, heardAt, true, 0);
    assertEquals(Optional.empty(), at(now), because);
  }
}
