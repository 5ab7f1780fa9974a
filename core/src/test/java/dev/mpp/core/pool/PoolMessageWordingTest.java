package dev.mpp.core.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Checks that the wording of pool messages has no effect on states or commands. */
final class PoolMessageWordingTest {
  private static final PoolMessage.Kind[] KINDS = PoolMessage.Kind.values();

  private final Random random = new Random(1);
  private final Set<PoolMessage.Kind> rewordedKinds = EnumSet.noneOf(PoolMessage.Kind.class);

  @Test
  void rewordingChangesNoDecision() {

    var members = PoolConfig.parse("name:p;primary:10.0.0.1;secondary:10.0.0.2").servers();
    for (Failback failback : Failback.values()) {
      var config =
          new PoolConfig(
              "p",
              members,
              new RoleRule.Failover(failback),
              FailureThresholds.DEFAULT,
              HealthLevel.OK_WARN,
              true);
      PoolState state = PoolState.initial(config);
      for (int i = 0; i < 20_000; i++) {
        PoolEvent event = randomEvent(config.addresses().get(random.nextInt(2)));
        PoolStep step = state.apply(event);
        assertEquals(
            decisions(step),
            decisions(mapMessages(state, this::reword).apply(event)),
            event::toString);
        state = step.state();
      }
    }
    assertEquals(Set.of(KINDS), rewordedKinds);
  }

  private PoolEvent randomEvent(ServerAddress server) {
    return switch (random.nextInt(20)) {
      case 0, 1 -> new PoolEvent.WritePermission(random.nextInt(5) > 0, "lease");
      case 2 -> new PoolEvent.Recover(server);
      case 3 -> new PoolEvent.Activate(Optional.of(server));
      case 4 -> new PoolEvent.Adopted(server);
      case 5 ->
          new PoolEvent.SetOverride(
              server, ServerOverride.parse("state", random.nextBoolean() ? "ACTIVE" : "STANDBY"));
      case 6, 7, 8 -> new PoolEvent.SetOverride(server, ServerOverride.NONE);
      case 9, 10 -> new PoolEvent.Promoted(server);
      case 11, 12 -> new PoolEvent.Fenced(server, "");
      case 13, 14 -> new PoolEvent.Polled(Map.of(server, new PollResult.ConnectFailure("down")));
      default -> new PoolEvent.Polled(Map.of(server, PollResult.HEALTHY));
    };
  }

  /**
   * Gives the message the text of a random kind, so that comparing texts would mislead the rules.
   */
  private PoolMessage reword(PoolMessage message) {
    rewordedKinds.add(message.kind());
    PoolMessage other =
        KINDS[random.nextInt(KINDS.length)].message().withRecovering(random.nextBoolean());
    return withText(message, other.isEmpty() ? "other words" : other.describe());
  }

  private static PoolMessage withText(PoolMessage message, String text) {
    return message.isEmpty()
        ? message
        : new PoolMessage(message.kind(), text, message.recovering());
  }

  private static List<?> decisions(PoolStep step) {
    return List.of(
        mapMessages(step.state(), message -> withText(message, "text")),
        step.commands().stream()
            .map(command -> List.of(command.getClass(), command.server()))
            .toList(),
        step.operatorResults().stream().map(Object::getClass).toList());
  }

  private static PoolState mapMessages(PoolState state, UnaryOperator<PoolMessage> change) {
    List<PoolState.Server> servers = new ArrayList<>();
    for (PoolState.Server server : state.servers()) {
      servers.add(
          new PoolState.Server(
              server.address(),
              server.type(),
              server.consecutiveFailures(),
              server.status(),
              server.measured(),
              server.floor(),
              server.state(),
              change.apply(server.statusMessage()),
              server.lastPoll(),
              server.pending(),
              change.apply(server.pendingReason()),
              server.override()));
    }
    return new PoolState(
        state.config(),
        state.writesAllowed(),
        state.permissionReason(),
        state.paused(),
        state.stickyActive(),
        servers,
        state.behind());
  }
}
