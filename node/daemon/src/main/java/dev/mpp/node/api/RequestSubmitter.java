package dev.mpp.node.api;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Submits the events of one operator request to the controller, and waits for their effects. In a
 * dry run, the controller only evaluates the events. Blocks the calling thread for a bounded time.
 */
final class RequestSubmitter {
  private static final long LOOP_TIMEOUT_SECONDS = 10;

  private final NodeControl control;
  private final RequestContext request;
  private final LongSupplier nanoClock;
  private final long commitTimeoutNanos;

  /**
   * Creates a submitter for one request.
   *
   * @param nanoClock the monotonic clock used by snapshots
   * @param commitTimeoutNanos how long after the request's arrival to wait for the lease store
   */
  RequestSubmitter(
      NodeControl control,
      RequestContext request,
      LongSupplier nanoClock,
      long commitTimeoutNanos) {
    this.control = control;
    this.request = request;
    this.nanoClock = nanoClock;
    this.commitTimeoutNanos = Math.max(0, commitTimeoutNanos);
  }

  /** Returns the controller's immediate results, without waiting for the lease store. */
  List<OperatorResult> submit(SiteEvent event) {
    return request.dryRun() ? preview(event) : awaitController(control.submit(event));
  }

  /** Returns the results that the event would have now, without changing anything. */
  List<OperatorResult> preview(SiteEvent event) {
    return awaitController(control.submit(new SiteEvent.DryRun(event)));
  }

  /**
   * Submits an event and, except in a dry run, waits until it is committed.
   *
   * @param isApplied tests whether a snapshot shows the change
   */
  List<OperatorResult> submitAndAwaitCommit(SiteEvent event, Predicate<NodeSnapshot> isApplied) {
    return request.dryRun() ? submit(event) : propose(event, isApplied).get();
  }

  /**
   * Submits an event without waiting for the commit, so that several proposals can run
   * concurrently. The commit is awaited if a result says that the change is proposed or has
   * started.
   *
   * @param isApplied tests whether a snapshot shows the change
   * @return a supplier that blocks until the change is applied; it must be called to end the
   *     subscription
   */
  Supplier<List<OperatorResult>> propose(SiteEvent event, Predicate<NodeSnapshot> isApplied) {
    CompletableFuture<Void> applied = new CompletableFuture<>();
    NodeControl.Watcher watcher = completeWhen(isApplied, applied);
    NodeControl.Subscription subscription = control.subscribe(watcher);
    try {
      List<OperatorResult> results = submit(event);
      watcher.onSnapshot(control.snapshot());
      return () -> awaitCommit(results, applied, subscription);
    } catch (RuntimeException e) {
      subscription.close();
      throw e;
    }
  }

  /**
   * Waits until a snapshot shows a value or the time is up, and returns the value in the latest
   * snapshot.
   */
  <T> Optional<T> awaitValue(Function<NodeSnapshot, Optional<T>> finder, long timeoutNanos) {
    CompletableFuture<Void> found = new CompletableFuture<>();
    NodeControl.Watcher watcher = completeWhen(next -> finder.apply(next).isPresent(), found);
    try (var _ = control.subscribe(watcher)) {
      watcher.onSnapshot(control.snapshot());
      found.completeOnTimeout(null, timeoutNanos, TimeUnit.NANOSECONDS).join();
    }
    return finder.apply(control.snapshot());
  }

  /** Returns the time since the request arrived. */
  long elapsedNanos() {
    return nanoClock.getAsLong() - request.startNanos();
  }

  /** Returns the time left to wait for the request to commit, or 0 after the timeout. */
  long remainingNanos() {
    return Math.max(0, commitTimeoutNanos - elapsedNanos());
  }

  private NodeControl.Watcher completeWhen(
      Predicate<NodeSnapshot> condition, CompletableFuture<Void> applied) {
    return new NodeControl.Watcher() {
      @Override
      public void onSnapshot(NodeSnapshot next) {
        // An older snapshot may show a state that has since ended.
        if (next.takenAtNanos() - request.startNanos() >= 0 && condition.test(next)) {
          applied.complete(null);
        }
      }
    };
  }

  /**
   * Waits for a started change to be applied and closes the subscription.
   *
   * @throws NodeControl.UnconfirmedException on timeout, or if an accepted result cannot be trusted
   *     for lack of quorum
   */
  private List<OperatorResult> awaitCommit(
      List<OperatorResult> results,
      CompletableFuture<Void> applied,
      NodeControl.Subscription subscription) {
    try (subscription) {
      if (results.stream()
          .anyMatch(
              r -> r instanceof OperatorResult.Started || r instanceof OperatorResult.Proposed)) {
        applied.get(remainingNanos(), TimeUnit.NANOSECONDS);
      } else if (!OperatorResult.noneAccepted(results)
          && !request.snapshot().hasQuorum(request.startNanos())) {
        throw new NodeControl.UnconfirmedException();
      }
      return results; // Committed, refused or already in effect.
    } catch (TimeoutException e) {
      String explanation =
          "the lease store did not confirm the command within "
              + ElapsedTime.formatNanosAsSeconds(commitTimeoutNanos);
      throw new NodeControl.UnconfirmedException(explanation + " (quorum may be lost)", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of(OperatorResult.refused("interrupted", "check mpp status"));
    }
  }

  /**
   * Waits for the controller's results.
   *
   * @throws NodeControl.UnconfirmedException if the event loop does not respond in time
   */
  static List<OperatorResult> awaitController(CompletableFuture<List<OperatorResult>> result) {
    try {
      return result.get(LOOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(String.valueOf(e.getCause()), e);
    } catch (TimeoutException e) {
      throw new NodeControl.UnconfirmedException(
          "the event loop did not respond within " + LOOP_TIMEOUT_SECONDS + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
