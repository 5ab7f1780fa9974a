package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.SimDeployment;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lets every change fail at once while MPP reacts to a fault. {@link CommandRateChecker} must find
 * no tight loop, and the service must recover afterwards.
 */
final class CommandRateSimulationTest {
  private enum Fault {
    STANDBY_SHUTS_DOWN,
    STANDBY_HAS_WRONG_SOURCE,
    ACTIVE_CRASHES
  }

  @ParameterizedTest
  @CsvSource({
    "STANDBY_SHUTS_DOWN, 2, 1",
    "STANDBY_SHUTS_DOWN, 1, 3",
    "STANDBY_HAS_WRONG_SOURCE, 1, 3",
    "ACTIVE_CRASHES, 2, 1"
  })
  void backsOffWhileServersRejectChanges(Fault fault, int sites, int servers) {
    var world = new SimWorld(SimDeployment.faultFree(sites, servers), 1, BugSelection.NONE, null);
    SimService service = world.services.getFirst();
    world.advance(20_000 * SimWorld.MS);
    SimServer active = service.writer().orElseThrow();
    SimServer standby =
        service.servers.stream().filter(s -> s.sendsAcksTo(active)).findFirst().orElseThrow();

    Stream.of(world.sites).forEach(site -> site.executor.rejectsChanges = true);
    switch (fault) {
      case STANDBY_SHUTS_DOWN -> {
        standby.stopReplication();
        world.advance(3_500 * SimWorld.MS);
        standby.crash();
      }
      case STANDBY_HAS_WRONG_SOURCE ->
          service.servers.stream()
              .filter(server -> server != active && server != standby)
              .forEach(server -> standby.replicateFrom(server));
      case ACTIVE_CRASHES -> active.crash();
    }
    world.advance(12_000 * SimWorld.MS);
    Stream.of(world.sites).forEach(site -> site.executor.rejectsChanges = false);
    world.advance(15_000 * SimWorld.MS);

    assertEquals(List.of(), world.checker.violations());
    assertTrue(service.writer().isPresent());
  }
}
