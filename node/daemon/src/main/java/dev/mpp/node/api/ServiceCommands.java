package dev.mpp.node.api;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Executes the operator commands that change how MPP manages a service, for one request. */
final class ServiceCommands {
  private final NodeControl control;
  private final RequestContext request;
  private final NodeSnapshot snapshot;
  private final TargetResolver targets;
  private final RequestSubmitter submitter;

  ServiceCommands(NodeControl control, RequestContext request, RequestSubmitter submitter) {
    this.control = control;
    this.request = request;
    this.snapshot = request.snapshot();
    this.targets = new TargetResolver(snapshot);
    this.submitter = submitter;
  }

  /**
   * Pauses or resumes the selected services. A refusal for one service does not affect the others.
   *
   * @param paused true to pause automatic failover, false to resume it
   */
  List<OperatorResult> setPaused(OperatorRequest.ServiceSelection arguments, boolean paused) {
    List<Supplier<List<OperatorResult>>> pending =
        targets.resolveServices(arguments.getService(), arguments.getAll()).stream()
            .map(s -> proposePause(s, paused))
            .toList();
    List<OperatorResult> results = new ArrayList<>();
    NodeControl.UnconfirmedException unconfirmed = null;
    for (Supplier<List<OperatorResult>> each : pending) {
      try {
        results.addAll(each.get()); // Also closes the subscription.
      } catch (NodeControl.UnconfirmedException e) {
        unconfirmed = e;
      }
    }
    if (unconfirmed != null) {
      throw unconfirmed;
    }
    return results;
  }

  /**
   * Submits a pause or resume and returns a supplier that waits for its results. In a dry run, the
   * supplier computes a preview instead.
   */
  private Supplier<List<OperatorResult>> proposePause(ServiceName service, boolean paused) {
    SiteEvent event =
        new SiteEvent.OperatorPause(service, paused, request.user(), request.reason());
    return request.dryRun()
        ? () -> submitter.submit(event)
        : submitter.propose(
            event, next -> next.service(service).entry().paused().isPresent() == paused);
  }

  /** Sets the site that the service prefers, or removes the preference if no site is named. */
  List<OperatorResult> setPreferredSite(OperatorRequest.Prefer arguments) {
    ServiceName service = targets.resolveService(arguments.getService());
    Optional<SiteId> site =
        arguments.getSite().isEmpty()
            ? Optional.empty()
            : Optional.of(targets.resolveSite(arguments.getSite()));
    return submitter.submitAndAwaitCommit(
        new SiteEvent.OperatorPrefer(service, site, request.user(), request.reason()),
        next -> next.service(service).entry().settings().preferredSite().equals(site));
  }

  List<OperatorResult> allowAsync(String service) {
    return submitter.submit(
        new SiteEvent.OperatorAllowAsync(
            targets.resolveService(service), request.user(), request.reason()));
  }

  List<OperatorResult> announceDrill(OperatorRequest.AnnounceDrill arguments) {
    control.announceDrill(
        targets.resolveService(arguments.getService()),
        TargetResolver.sanitize(arguments.getText()),
        request.reason(),
        request.user());
    return List.of(OperatorResult.done("drill announced"));
  }

  /**
   * Changes whether MPP manages the named service. A refusal lists all obstacles so that they can
   * be fixed together.
   *
   * @param managed true to start managing the service, false to return it to observe mode
   */
  List<OperatorResult> setManaged(String name, boolean managed, boolean force) {
    ServiceName service = targets.resolveService(name);
    if (!snapshot.kindOf(snapshot.service(service)).usesFencing()) {
      String explanation =
          service
              + " is a Galera cluster, which has no observe mode because MPP only routes its clients";
      return managed
          ? List.of(OperatorResult.done(explanation))
          : List.of(
              OperatorResult.refused(
                  explanation, "to stop routing, remove the service from mpp.yml"));
    }
    if (managed && isObserved(snapshot, service)) {
      SiteEvent preview =
          new SiteEvent.OperatorManage(
              service, true, force, true, request.user(), request.reason());
      List<OperatorResult> refusals =
          new ArrayList<>(RequestSubmitter.awaitController(control.submit(preview)));
      refusals.removeIf(OperatorResult::isAccepted);
      control
          .findManagementBlockers(service)
          .forEach(explanation -> refusals.add(OperatorResult.refused(explanation)));
      if (!refusals.isEmpty()) {
        return refusals;
      }
    }
    SiteEvent event =
        new SiteEvent.OperatorManage(
            service, managed, force, request.dryRun(), request.user(), request.reason());
    Predicate<NodeSnapshot> released =
        next -> next.service(service).entry().settings().hasMode(ManagementState.Mode.OBSERVED);
    return request.dryRun()
        ? RequestSubmitter.awaitController(control.submit(event))
        : submitter.submitAndAwaitCommit(
            event, managed ? next -> !isObserved(next, service) : released);
  }

  /**
   * Returns whether the service is in observe mode, in which MPP changes nothing on its servers.
   */
  private static boolean isObserved(NodeSnapshot snapshot, ServiceName service) {
    return snapshot.isObserveOnly(snapshot.service(service));
  }
}
