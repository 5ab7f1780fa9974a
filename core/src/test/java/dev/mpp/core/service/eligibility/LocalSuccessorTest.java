package dev.mpp.core.service.eligibility;

import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.Vitals;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the ACTIVE site publishes about its other servers. */
final class LocalSuccessorTest extends ControllerFixture {
  @BeforeEach
  void promoteFirstServer() {
    start(FIRST_SERVER, SECOND_SERVER);
    becomeActive();
    poll(writable());
  }

  private ServerView pollStandby(FactsBuilder facts) {
    repeat(2, () -> poll(SECOND_SERVER, facts.from(FIRST_SERVER)));
    return view().servers().getLast();
  }

  @Test
  void healthyStandbyHasNoBlockers() {
    assertEquals(Optional.of(List.of()), pollStandby(replica()).blockers());
  }

  @Test
  void standbyWithoutDeadManSwitchIsNoSuccessor() {
    ServerView standby = pollStandby(replica().noDeadMan());
    assertEquals(
        PromotionBlocker.Kind.NO_DEAD_MAN,
        only(standby.blockersFor(PromotionPurpose.FORECAST)).kind());
  }

  @Test
  void factsDecideIfSitePublishesNoConclusion() {
    ServerView healthy = pollStandby(replica()).withBlockers(Optional.empty());
    assertEquals(List.of(), healthy.blockersFor(PromotionPurpose.FORECAST));

    ServerView full =
        pollStandby(replica().with(Vitals.NONE.withUnwritableReason("the disk is full")))
            .withBlockers(Optional.empty());
    assertEquals(
        PromotionBlocker.Kind.SERVER_INELIGIBLE,
        only(full.blockersFor(PromotionPurpose.FORECAST)).kind());
  }
}
