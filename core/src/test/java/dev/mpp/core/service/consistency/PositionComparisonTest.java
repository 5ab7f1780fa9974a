package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.server.ServerObservation;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class PositionComparisonTest {
  private static Set<ServerAddress> behind(FactsBuilder first, FactsBuilder second) {
    return PositionComparison.findServersBehind(
        List.of(
            ServerObservation.ofActive(A, FIRST_SERVER, first.build()),
            ServerObservation.ofActive(A, SECOND_SERVER, second.build())));
  }

  @Test
  void countsReceivedTransactions() {
    assertEquals(
        Set.of(FIRST_SERVER), behind(replica("0-1-19"), replica("0-1-10").received("0-1-20")));
  }

  @Test
  void equalOrDivergedServersAreNotBehind() {
    assertEquals(Set.of(), behind(replica(), replica()));
    assertEquals(Set.of(), behind(replica("0-1-20,0-2-1"), replica("0-1-21")));
  }

  @Test
  void sourceIsNeverBehindItsReplica() {
    assertEquals(Set.of(), behind(replica("0-1-18"), replica("0-1-20").from(FIRST_SERVER)));
  }

  @Test
  void ignoresHarmlessTransactions() {
    String active = "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-";
    String flush = "8a94f357-aab4-11df-86ab-c80aa9429562:1";
    assertEquals(
        Set.of(FIRST_SERVER),
        behind(replica(active + "18," + flush).harmless(flush), replica(active + "20")));
  }
}
