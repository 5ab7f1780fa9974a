package dev.mpp.core.readiness;

import java.util.stream.Stream;

/** The state of an application's scheduled event in a {@link ServerProfile}. */
public enum EventState {
  ENABLED("ENABLED", "enabled"),
  DISABLED("DISABLED", "disabled"),
  /** Disabled by replication, and MPP lacks the privileges to enable the event. */
  REPLICA_SIDE_DISABLED("REPLICA_SIDE_DISABLED", "replica-side disabled"),
  /** Disabled on a standby, and enabled on promotion if the ACTIVE server had it enabled. */
  ENABLED_ON_PROMOTION("ENABLED_ON_PROMOTION", "enabled on promotion");

  private final String externalName;
  private final String description;

  EventState(String externalName, String description) {
    this.externalName = externalName;
    this.description = description;
  }

  /** Returns the stable name used in peer messages. */
  public String externalName() {
    return externalName;
  }

  String description() {
    return description;
  }

  /** Returns the state with this external name. An unknown state counts as disabled. */
  static EventState parse(String name) {
    return Stream.of(values())
        .filter(state -> state.externalName.equals(name))
        .findFirst()
        .orElse(DISABLED);
  }
}
