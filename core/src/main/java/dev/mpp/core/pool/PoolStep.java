package dev.mpp.core.pool;

import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import java.util.List;

/**
 * The result of applying one event to a pool.
 *
 * @param transitions the state changes in order, for the journal
 * @param operatorResults the replies to an operator command; empty for other events
 */
public record PoolStep(
    PoolState state,
    List<PoolCommand> commands,
    List<Transition> transitions,
    List<OperatorResult> operatorResults) {

  public PoolStep {
    commands = List.copyOf(commands);
    transitions = List.copyOf(transitions);
    operatorResults = List.copyOf(operatorResults);
  }

  /** A change of a server's state. */
  public record Transition(ServerAddress server, ServerState from, ServerState to, String reason) {}
}
