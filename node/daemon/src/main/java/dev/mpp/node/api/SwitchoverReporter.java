package dev.mpp.node.api;

import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEvent;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Words the progress of one switchover and sends it to the client. A phase is sent once, however
 * often it is reported in a row. Not thread-safe.
 */
final class SwitchoverReporter implements SwitchoverAdmission.Listener {
  /** Clients see this wait as part of the catch-up phase. */
  private static final String WORK_PHASE = "WORK";

  private final SiteId target;
  private final Consumer<SwitchoverEvent> eventSink;
  private final LongSupplier elapsedNanos;
  private String lastPhase = "";

  /**
   * Creates a reporter for a switchover to the site.
   *
   * @param elapsedNanos supplies the time since the request arrived
   */
  SwitchoverReporter(
      SiteId target, Consumer<SwitchoverEvent> eventSink, LongSupplier elapsedNanos) {
    this.target = target;
    this.eventSink = eventSink;
    this.elapsedNanos = elapsedNanos;
  }

  @Override
  public void onPrecondition(SwitchoverPrecondition precondition) {
    SwitchoverEvent.Builder event = newEvent();
    event
        .getPreconditionBuilder()
        .setName(precondition.name())
        .setOk(precondition.ok())
        .setWarning(precondition.warning())
        .setText(precondition.text());
    eventSink.accept(event.build());
  }

  @Override
  public void onPlan(String steps) {
    sendPhase("PLAN", target, steps);
  }

  @Override
  public void onScheduledEvents(List<String> effects) {
    effects.forEach(effect -> send("EVENTS", target, effect));
  }

  /** Reports that the request follows a switchover that was requested earlier. */
  void reportJoined(SwitchoverEntry running) {
    sendPhase(
        "JOIN",
        target,
        "already requested by %s: %s".formatted(running.requestedBy(), running.reason()));
  }

  /** Reports a site's phase in a committed switchover, which is NONE until the site acts on it. */
  void reportPhase(SwitchoverPhase phase, SiteId site) {
    String text =
        switch (phase) {
          case NONE -> "request committed; waiting for the ACTIVE site";
          case CATCH_UP -> "the target is catching up; writes continue";
          case DRAIN_TRAFFIC -> "routers and proxies hold new work while open transactions finish";
          case FENCE -> "fencing the source; writes pause";
          case POSITION -> "reading the source's final GTID position";
          case APPLY -> "the target is applying the remaining transactions";
          case HANDOVER -> "handing the lease over to the target";
          case TAKE_OVER -> "the target is acquiring the lease and promoting its server";
        };
    sendPhase(phase == SwitchoverPhase.NONE ? "REQUESTED" : phase.code(), site, text);
  }

  /** Reports that the ACTIVE site postpones its fence for work that the fence would interrupt. */
  void reportWaitingForWork(SiteId site, String work) {
    if (!lastPhase.equals(WORK_PHASE)) {
      lastPhase = WORK_PHASE;
      send(SwitchoverPhase.CATCH_UP.code(), site, "waiting for " + work + "; writes continue");
    }
  }

  /** Reports the only phase of a service that is not fenced, such as a Galera cluster. */
  void reportRerouting() {
    sendPhase(
        SwitchoverPhase.HANDOVER.code(),
        target,
        "routing new connections to the target; existing sessions continue");
  }

  /** Reports the promotion in a switchover within the site. */
  void reportLocalPromotion(ServerAddress server) {
    sendPhase(
        SwitchoverPhase.TAKE_OVER.code(),
        target,
        "writes are paused while " + server + " is promoted");
  }

  /** Reports that the target has the ACTIVE role, but keeps its server read-only. */
  void reportWritesSuspended(String obstacle) {
    sendPhase("RESUME", target, obstacle);
  }

  void reportUnacknowledged(Set<String> sites) {
    sendPhase(
        "ACKNOWLEDGE",
        target,
        "waiting for " + String.join(", ", sites) + " to update DNS and health checks");
  }

  void reportEnd(SwitchoverEnd end) {
    eventSink.accept(newEvent().setEnd(end).build());
  }

  private void sendPhase(String name, SiteId site, String text) {
    if (!lastPhase.equals(name)) {
      lastPhase = name;
      send(name, site, text);
    }
  }

  private void send(String name, SiteId site, String text) {
    SwitchoverEvent.Builder event = newEvent();
    event.getPhaseBuilder().setName(name).setSite(site.name()).setText(text);
    eventSink.accept(event.build());
  }

  private SwitchoverEvent.Builder newEvent() {
    return SwitchoverEvent.newBuilder()
        .setElapsedMillis(TimeUnit.NANOSECONDS.toMillis(elapsedNanos.getAsLong()));
  }
}
