package dev.mpp.view.status.history;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.status.evidence.ActiveLocation;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * When the ACTIVE role and the operators' settings changed, which the lease store does not record.
 * A node keeps its history across restarts, and sends the changes to peers that may have missed
 * them. All times are Unix milliseconds. The history is for display only.
 *
 * @param settings the settings that this node saw last
 * @param writers where this node last saw each service writable
 * @param settingChanges the latest changes whose time is known, oldest first
 * @param roleChanges the latest failovers and switchovers whose time is known, oldest first
 */
public record ChangeHistory(
    List<Setting> settings,
    List<Writer> writers,
    List<SettingChange> settingChanges,
    List<RoleChange> roleChanges) {
  public static final ChangeHistory EMPTY =
      new ChangeHistory(List.of(), List.of(), List.of(), List.of());

  /** The limit for each list of changes. */
  public static final int MAX_CHANGES = 300;

  public ChangeHistory {
    settings = List.copyOf(settings);
    writers = List.copyOf(writers);
    settingChanges = List.copyOf(settingChanges);
    roleChanges = List.copyOf(roleChanges);
  }

  /** Returns the part that peers need. */
  public ChangeHistory changesOnly() {
    return new ChangeHistory(List.of(), List.of(), settingChanges, roleChanges);
  }

  /** The kind of a setting. */
  public enum Topic {
    PAUSE,
    PREFERRED_SITE,
    SITE_RESTRICTION
  }

  /**
   * Identifies a setting.
   *
   * @param subject a site for {@link Topic#SITE_RESTRICTION}, otherwise a service
   */
  public record Key(Topic topic, String subject) {}

  /**
   * A setting's content in the lease store. The strings are empty where it records nothing.
   *
   * @param state "pause", "drain", "maintenance" or the preferred site
   */
  public record Value(String state, String requestedBy, String reason) {
    public static final Value NONE = new Value("", "", "");
  }

  /**
   * A setting as this node saw it last.
   *
   * @param wallMillis when it took this value or, unless {@code isTimeKnown}, when this node first
   *     saw that value
   */
  public record Setting(Key key, Value value, long wallMillis, boolean isTimeKnown) {}

  /** An operator command, as the site that received it knows it. */
  public record Command(SiteId receivedAt, String requestedBy, String reason) {}

  /**
   * A change of a setting.
   *
   * @param command empty if the site that received the command did not report it
   */
  public record SettingChange(
      Key key, Value from, Value to, Optional<Command> command, long wallMillis) {}

  /**
   * Where a service was last writable.
   *
   * @param lastSwitchoverId the last switchover that had ended by then, or an empty string
   * @param wallMillis when this node first saw that location
   */
  public record Writer(
      ServiceName service, ActiveLocation location, String lastSwitchoverId, long wallMillis) {}

  /**
   * A failover or switchover, with the components of its {@link Outage}. It omits the assessment of
   * data loss, which later evidence can overturn.
   */
  public record RoleChange(
      ServiceName service,
      ActiveLocation from,
      ActiveLocation to,
      String cause,
      Optional<String> requestedBy,
      Outage.Precision precision,
      SiteId observingSite,
      OptionalLong durationNanos,
      long wallMillis) {}
}
