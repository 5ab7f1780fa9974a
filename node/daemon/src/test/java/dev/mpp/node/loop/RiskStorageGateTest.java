package dev.mpp.node.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.PersistServerState;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RiskStorageGateTest {
  private static final ServiceName SERVICE = new ServiceName("db.example.com");
  private static final ServerAddress SERVER = ServerAddress.parse("db1:3306");

  private final RiskStorageGate gate = new RiskStorageGate();
  private final CompletableFuture<Void> stored = new CompletableFuture<>();
  private int promotions;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void promotesOnlyOnceRiskIsStored(boolean isRemote) {
    write(
        isRemote
            ? PersistentServerState.EMPTY.withUnnotifiedServers(List.of(SERVER))
            : PersistentServerState.EMPTY.withRisks(Map.of(ConsistencyRisk.GTID_REUSE, "x"), ""));
    assertFalse(promote(SERVICE));
    assertEquals(0, promotions);
    assertTrue(promote(new ServiceName("other.example.com")));

    stored.complete(null);
    assertTrue(promote(SERVICE));
  }

  @Test
  void refusesPromotionWhenWriteHasFailed() {
    write(PersistentServerState.EMPTY.withUnnotifiedServers(List.of(SERVER)));
    stored.completeExceptionally(new IllegalStateException("the store is closed"));
    assertFalse(promote(SERVICE));
  }

  @Test
  void doesNotWaitForOtherState() {
    write(PersistentServerState.EMPTY.withFencePending(true));
    assertTrue(promote(SERVICE));
  }

  private void write(PersistentServerState state) {
    gate.onWrite(new PersistServerState(SERVICE, SERVER, state), stored);
  }

  private boolean promote(ServiceName service) {
    return gate.guard(service, 1, () -> CommandResult.of(true, "promotion " + ++promotions))
        .get()
        .isOk();
  }
}
