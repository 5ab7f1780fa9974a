package dev.mpp.core.service.promotion;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolCommand;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.PoolStep;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies events to the pool rules and carries out the result: it journals state changes, requests
 * fences and queues promotions. Candidates are ranked again before every event. Event-loop thread
 * only.
 */
public final class PoolDriver {
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final InitialActiveElection initialElection;
  private final StrictSemiSync strictMode;
  private final PromotionCandidates candidates;
  private final PromotionQueue promotionQueue;

  public PoolDriver(
      ServiceContext context,
      InitialActiveElection initialElection,
      StrictSemiSync strictMode,
      PromotionCandidates candidates,
      PromotionQueue promotionQueue) {
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.initialElection = initialElection;
    this.strictMode = strictMode;
    this.candidates = candidates;
    this.promotionQueue = promotionQueue;
  }

  /**
   * Updates the choice of the service's first ACTIVE server, and ranks the pool's servers
   * accordingly.
   */
  public void evaluateFirstActive(StepContext step) {
    localPool.applyPoolState(initialElection.poolWithFirstActiveRanking(step));
  }

  /**
   * Returns the pool steps that the event and its resulting fences would cause, without changing
   * anything.
   */
  public List<PoolStep> previewPoolEvent(PoolEvent event, long nowNanos) {
    PoolStep poolStep = candidates.poolWithRanking(nowNanos).apply(event);
    List<PoolStep> steps = new ArrayList<>(List.of(poolStep));
    for (PoolCommand command : poolStep.commands()) {
      if (command instanceof PoolCommand.Fence) {
        steps.add(steps.getLast().state().apply(new PoolEvent.Fenced(command.server(), "")));
      }
    }
    return steps;
  }

  /**
   * Applies the event to the pool, journals the transitions and starts the requested promotions and
   * fences.
   */
  public PoolStep applyPoolEvent(PoolEvent event, StepContext step) {
    PoolState before = candidates.poolWithRanking(step.nowNanos());
    PoolStep poolStep = before.apply(event);
    localPool.applyPoolState(poolStep.state());
    candidates.trackActiveHealth(step);
    for (PoolStep.Transition transition : poolStep.transitions()) {
      candidates.onStateTransition(transition);
      if (transition.from() == ServerState.ACTIVE && transition.to() != ServerState.ACTIVE) {
        strictMode.onActiveSteppedDown();
      }
      step.emit(
          journal.journalEntry(
              JournalKind.STATE,
              transition.server(),
              transition.from(),
              transition.to(),
              transition.reason(),
              ""));
    }
    for (PoolState.Server previous : before.servers()) {
      PoolState.Server current =
          previous.hasReservedPromotion()
              ? localPool.pool().findServer(previous.address()).orElseThrow()
              : previous;
      if (previous.hasReservedPromotion() && current.pendingReason().isEmpty()) {
        String reason =
            localPool.pool().writesAllowed()
                ? current.message()
                : localPool.pool().permissionReason();
        journal.append(step, JournalKind.SWITCHOVER, current.address(), "ROLL BACK", reason);
      }
    }
    for (PoolCommand command : poolStep.commands()) {
      LocalServerState server = localPool.localServer(command.server());
      switch (command) {
        case PoolCommand.Promote p -> promotionQueue.enqueue(p, before, step);
        case PoolCommand.Fence f -> server.fence.request(f.reason(), step);
      }
    }
    promotionQueue.startNextPromotion(step);
    return poolStep;
  }
}
