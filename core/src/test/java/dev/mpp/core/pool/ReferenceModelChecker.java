package dev.mpp.core.pool;

import dev.mpp.core.model.OperatorResult;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs the reference model alongside the pool and reports any difference. Not thread-safe. */
final class ReferenceModelChecker implements PoolChecker {
  private final PoolReferenceModel model;

  ReferenceModelChecker(PoolConfig config) {
    model = PoolReferenceModel.of(config);
    model.apply(new PoolEvent.WritePermission(true, ""));
  }

  @Override
  public @Nullable String checkStep(
      PoolEvent event, PoolState before, PoolStep step, FakePoolServers servers) {
    model.apply(event);
    String difference = compare(step.state());
    if (difference == null && !hasSameOutput(step)) {
      difference =
          "commands %s, transitions %s, answer \"%s\"; reference model: %s, %s, %s"
              .formatted(
                  step.commands(),
                  step.transitions(),
                  step.operatorResults(),
                  model.commands,
                  model.journal,
                  model.answer);
    }
    return difference == null ? null : difference + "\non " + event;
  }

  @Override
  public @Nullable String checkRestart(PoolState before, PoolState after) {
    model.restart();
    return compare(after);
  }

  private @Nullable String compare(PoolState state) {
    if (state.writesAllowed() != model.allowed || state.paused() != model.paused) {
      return "allowed or paused";
    }
    for (int i = 0; i < model.servers.size(); i++) {
      PoolState.Server actual = state.servers().get(i);
      ModelServer expected = model.servers.get(i);
      if (!matches(actual, expected)) {
        return actual + "\nreference model: " + describe(expected);
      }
    }
    return null;
  }

  private static boolean matches(PoolState.Server actual, ModelServer expected) {
    boolean pending =
        switch (actual.pending()) {
          case NONE -> !expected.isBusy();
          case PROMOTING -> expected.promoting;
          case FENCING -> expected.fencing;
        };
    return pending
        && actual.state().name().equals(expected.state)
        && actual.consecutiveFailures() == expected.consecutiveFailures
        && actual.status().ordinal() == expected.status()
        && actual.measured().ordinal() == expected.measured()
        && PoolMessage.toClassicWording(actual.message()).equals(expected.message)
        && actual.override().isNone() != expected.isOverridden()
        && (actual.type().ordinal() == 0) == expected.primary;
  }

  private static String describe(ModelServer server) {
    return "req=%d, status=%d, measured=%d, floor=%d, state=%s, message=%s, lastPoll=%s, %s, say=%s"
        .formatted(
            server.consecutiveFailures,
            server.status(),
            server.measured(),
            server.healthFloor,
            server.state,
            server.message,
            server.lastPoll,
            server.promoting ? "promoting" : server.fencing ? "fencing" : "idle",
            server.pendingReason);
  }

  private boolean hasSameOutput(PoolStep step) {
    if (!step.operatorResults().isEmpty() || !model.answer.isEmpty()) {
      String kind = OperatorResult.noneAccepted(step.operatorResults()) ? "ERROR" : "OK";
      if (!kind.equals(model.answer)) {
        return false;
      }
    }
    if (step.commands().isEmpty() && step.transitions().isEmpty()) {
      return model.commands.isEmpty() && model.journal.isEmpty();
    }
    List<String> commands = new ArrayList<>();
    for (PoolCommand command : step.commands()) {
      commands.add(
          switch (command) {
            case PoolCommand.Promote c ->
                "promote " + c.server() + " " + PoolMessage.toClassicWording(c.reason());
            case PoolCommand.Fence c ->
                "fence " + c.server() + " " + PoolMessage.toClassicWording(c.reason());
          });
    }
    List<String> journal = new ArrayList<>();
    for (PoolStep.Transition t : step.transitions()) {
      journal.add(t.server() + " " + t.from() + ">" + t.to());
    }
    return commands.equals(model.commands) && journal.equals(model.journal);
  }
}
