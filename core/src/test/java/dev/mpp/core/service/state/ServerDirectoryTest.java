package dev.mpp.core.service.state;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ServerDirectoryTest extends ServiceContextFixture {
  private Optional<ServerAddress> activeOtherThan(ServerAddress address) {
    return context.directory().findActiveOtherThan(address, step()).map(ServerObservation::address);
  }

  @Test
  void findsLocalActiveServerOnlyForOtherServers() {
    activateFirstServer(writable());
    assertEquals(Optional.of(FIRST_SERVER), activeOtherThan(SECOND_SERVER));
    assertEquals(Optional.empty(), activeOtherThan(FIRST_SERVER));
  }

  @Test
  void ignoresUnfencedLocalServerAfterAnotherSiteTookOver() {
    activateFirstServer(writable());
    confirmActive(REMOTE_SERVER);
    assertTrue(context.directory().isLocalSiteDeposed());
    assertEquals(Optional.empty(), activeOtherThan(SECOND_SERVER));
  }

  @Test
  void findsRemoteActiveServerOnlyWhileItsViewIsRecent() {
    confirmActive(REMOTE_SERVER);
    receiveViewOfB(ServerState.ACTIVE, writable());
    assertEquals(Optional.of(REMOTE_SERVER), activeOtherThan(FIRST_SERVER));
    nowNanos += PeerState.UNREACHABLE_AFTER_NANOS + 1;
    assertEquals(Optional.empty(), activeOtherThan(FIRST_SERVER));
  }
}
