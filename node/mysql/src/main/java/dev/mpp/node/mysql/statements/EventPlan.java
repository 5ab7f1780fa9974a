package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.node.mysql.statements.ApplicationEvent.Status;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which of a server's events run when it is ACTIVE. An outside source's events must not:
 * they run at the source, which replicates their changes. Immutable, and performs no I/O.
 *
 * <p>The service's events and the source's have the same status on a replica. The first matching
 * line gives the origin of such an event:
 *
 * <pre>
 * evidence                                                        origin
 * --------------------------------------------------------------  ---------
 * it has arrived while the server was writable                    outside
 * its originator is this server                                   service
 * its originator is, or was, an outside source                    outside
 * its originator is, or was, a server of the service              service
 * the record lists the enabled events, including this one         service
 * the record lists the enabled events, but not this one           outside
 * the server has no outside channel                               service
 * the markers are not complete, as before the adoption            outside
 * an outside channel does not know its source's ID yet            undecided
 * otherwise                                                       service
 * </pre>
 *
 * <p>Server IDs decide for an event that is newer than the record. The list decides for an older
 * event, whose originator may be a server that MPP has never seen.
 */
public final class EventPlan {
  private static final int MAX_LISTED_EVENTS = 20;

  /** The decision for a scheduled event, based on its status, marker and origin. */
  public enum Verdict {
    /** Enabled on this server. */
    RUNNING,
    /** The service's, and to be enabled if the server is ACTIVE. */
    TO_ENABLE,
    /** The service's, and to be set to DISABLED if the server is ACTIVE, as its marker says. */
    TO_DISABLE,
    DISABLED,
    /** An outside source's. MPP marks it and never alters it. */
    OUTSIDE,
    /** Neither enabled nor marked until the outside channels have connected. */
    UNDECIDED
  }

  private enum Origin {
    SERVICE,
    OUTSIDE,
    UNDECIDED
  }

  private final EventInventory inventory;
  private final EventRecord record;
  private final Map<Verdict, List<ApplicationEvent>> eventsByVerdict = new EnumMap<>(Verdict.class);

  /** The originators of the events that are not known to be an outside source's, by event key. */
  private final Map<String, Long> ownOriginators = new HashMap<>();

  /**
   * @param previous an earlier plan for this server, if it has been writable ever since
   */
  public EventPlan(EventInventory inventory, Optional<EventPlan> previous) {
    this.inventory = inventory;
    this.record = inventory.record();
    for (ApplicationEvent event : inventory.events()) {
      Verdict verdict = decide(event, previous);
      eventsByVerdict.computeIfAbsent(verdict, _ -> new ArrayList<>()).add(event);
      if (verdict != Verdict.OUTSIDE) {
        ownOriginators.put(event.key(), event.originator());
      }
    }
  }

  private Verdict decide(ApplicationEvent event, Optional<EventPlan> previous) {
    if (event.status() != Status.REPLICA_SIDE_DISABLED) {
      return event.status() == Status.ENABLED ? Verdict.RUNNING : Verdict.DISABLED;
    }
    boolean hasArrived = previous.filter(plan -> !plan.hasSeen(event)).isPresent();
    return switch (hasArrived ? Origin.OUTSIDE : findOrigin(event)) {
      case SERVICE -> record.isMarked(event) ? Verdict.TO_DISABLE : Verdict.TO_ENABLE;
      case OUTSIDE -> Verdict.OUTSIDE;
      case UNDECIDED -> record.isMarked(event) ? Verdict.DISABLED : Verdict.UNDECIDED;
    };
  }

  /** Returns whether this plan had the event as the service's, and no other server altered it. */
  private boolean hasSeen(ApplicationEvent event) {
    Long originator = ownOriginators.get(event.key());
    return originator != null
        && (originator == 0
            || event.originator() == originator
            || event.originator() == inventory.serverId());
  }

  private Origin findOrigin(ApplicationEvent event) {
    EventInventory.Channels channels = inventory.channels();
    long originator = event.originator();
    if (isOutsideSource(originator)) {
      return Origin.OUTSIDE;
    }
    if (originator == inventory.serverId()
        || channels.memberIds().contains(originator)
        || record.hasServer(originator)) {
      return Origin.SERVICE;
    }
    if (record.listsEnabledEvents()) {
      return record.isListedAsEnabled(event) ? Origin.SERVICE : Origin.OUTSIDE;
    }
    if (!channels.hasOutsideChannel()) {
      return Origin.SERVICE;
    }
    if (!record.isComplete()) {
      return Origin.OUTSIDE;
    }
    return channels.awaitsConnection() ? Origin.UNDECIDED : Origin.SERVICE;
  }

  private boolean isOutsideSource(long serverId) {
    return serverId != inventory.serverId()
        && (inventory.channels().outsideIds().contains(serverId) || record.hasSource(serverId));
  }

  /** Returns the events with one of these verdicts. */
  public List<ApplicationEvent> events(Verdict... verdicts) {
    return Stream.of(verdicts)
        .flatMap(verdict -> eventsByVerdict.getOrDefault(verdict, List.of()).stream())
        .toList();
  }

  /**
   * Returns the record that the ACTIVE server should have. A service with neither events nor an
   * outside channel keeps the record that it has, and therefore commits nothing.
   *
   * @param allEventsAreNew whether the service is known to have had no events a moment ago, so that
   *     a missing record cannot hide an event that has long been disabled
   */
  public EventRecord desiredRecord(boolean allEventsAreNew) {
    boolean hasOutsideChannel = inventory.channels().hasOutsideChannel();
    if (inventory.events().isEmpty() && !hasOutsideChannel && !record.listsEnabledEvents()) {
      return record;
    }
    Set<String> keys = new HashSet<>();
    events(Verdict.TO_DISABLE, Verdict.DISABLED, Verdict.OUTSIDE)
        .forEach(event -> keys.add(event.key()));
    if (record.isComplete() || allEventsAreNew || events(Verdict.TO_ENABLE).isEmpty()) {
      keys.add(EventRecord.COMPLETE);
    }
    if (hasOutsideChannel && events(Verdict.UNDECIDED).isEmpty()) {
      events(Verdict.RUNNING, Verdict.TO_ENABLE)
          .forEach(event -> keys.add(EventRecord.enabledKey(event)));
      record.keys().stream()
          .filter(key -> key.startsWith(EventRecord.SERVER) || key.startsWith(EventRecord.SOURCE))
          .forEach(keys::add);
      inventory.channels().outsideIds().forEach(id -> keys.add(EventRecord.SOURCE + id));
      keys.add(EventRecord.SERVER + inventory.serverId());
      keys.remove(EventRecord.SOURCE + inventory.serverId());
    }
    return new EventRecord(keys);
  }

  /** Returns why some events do not run as they should, although MPP has nothing to switch. */
  public Optional<Problem> findConflict() {
    List<ApplicationEvent> runningTwice =
        inventory.events().stream().filter(this::isRunningTwice).toList();
    if (!runningTwice.isEmpty()) {
      return Optional.of(
          toConflict(
              "these events came from an outside source, but are enabled on the ACTIVE server: "
                  + formatNames(runningTwice),
              "run ALTER EVENT on the ACTIVE server with binary logging, with DISABLE if the source"
                  + " runs the event and otherwise with ENABLE"));
    }
    Set<String> markers =
        events(Verdict.DISABLED, Verdict.OUTSIDE).stream()
            .map(ApplicationEvent::key)
            .collect(Collectors.toSet());
    return events(Verdict.RUNNING).stream()
        .filter(event -> markers.contains(event.key()))
        .findFirst()
        .map(
            event ->
                toConflict(
                    "an enabled and a disabled event are both called %s, so neither would run after a failover"
                        .formatted(event.name()),
                    "rename one of them"));
  }

  private static Problem toConflict(String description, String remedy) {
    return new Problem(FaultCode.READINESS_CHECK_FAILED, description, Remedy.of(remedy));
  }

  /**
   * A physical copy of the source has such events. So does an ACTIVE server on which they were
   * enabled without binary logging, but then only the standbys still know the originator.
   */
  private boolean isRunningTwice(ApplicationEvent event) {
    boolean enabledOnActive =
        inventory.writable() ? event.status() == Status.ENABLED : record.isListedAsEnabled(event);
    return enabledOnActive && isOutsideSource(event.originator());
  }

  /** Joins the names of the events, and abbreviates a long list. */
  public static String formatNames(List<ApplicationEvent> events) {
    int omitted = events.size() - MAX_LISTED_EVENTS;
    return events.stream()
            .limit(MAX_LISTED_EVENTS)
            .map(ApplicationEvent::name)
            .collect(Collectors.joining(", "))
        + (omitted > 0 ? " and %d more".formatted(omitted) : "");
  }
}
