package dev.mpp.view.status.history;

import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.CatchUpWindow.Phase;
import dev.mpp.view.status.history.ChangeHistory.Command;
import dev.mpp.view.status.history.ChangeHistory.Key;
import dev.mpp.view.status.history.ChangeHistory.Setting;
import dev.mpp.view.status.history.ChangeHistory.SettingChange;
import dev.mpp.view.status.history.ChangeHistory.Topic;
import dev.mpp.view.status.history.ChangeHistory.Value;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Dates the pauses, site preferences and site restrictions in the lease store, and journals those
 * whose command another node received. Not thread-safe.
 *
 * <table>
 *   <caption>How a change is journaled</caption>
 *   <tr><th>This node<th>Time<th>Entry
 *   <tr><td>received the command<td>local<td>none; the command has its own
 *   <tr><td>saw the change happen<td>local<td>names the site that received the command
 *   <tr><td>missed it, and a peer saw it<td>the peer's<td>dated at the change, marked as late
 *   <tr><td>missed it, and no peer reports it<td>unknown<td>says that the time is unknown
 * </table>
 */
final class SettingTracker {
  /** An accepted command changes the lease store within this time, or not at all. */
  private static final long COMMAND_TIMEOUT_NANOS = 10_000_000_000L;

  /** The tolerance when two sites' times of one change are compared. */
  private static final long CLOCK_TOLERANCE_MILLIS = 5_000;

  private record CommandName(String name, String subject) {}

  private record LocalCommand(String requestedBy, String reason, long atNanos) {}

  /** A change that this node saw happen, and whose command a peer may still report. */
  private record Unattributed(SettingChange change, long seenAtNanos) {}

  /**
   * A setting before and after a time in which this node could not follow it.
   *
   * @param before empty if this node had never seen the setting
   */
  private record Gap(Optional<Setting> before, Setting after) {}

  private final Map<Key, Setting> settings = new LinkedHashMap<>();
  private final List<SettingChange> changes = new ArrayList<>();
  private final Map<CommandName, LocalCommand> localCommands = new HashMap<>();
  private final List<Unattributed> unattributed = new ArrayList<>();
  private final List<Gap> gaps = new ArrayList<>();
  private Map<Key, Value> lastValues = Map.of();
  private Phase lastPhase = Phase.BEHIND;
  private long lastUpdateNanos;
  private long version;

  void restore(ChangeHistory stored) {
    stored.settings().forEach(setting -> settings.put(setting.key(), setting));
    changes.addAll(stored.settingChanges());
  }

  List<Setting> settings() {
    return List.copyOf(settings.values());
  }

  List<SettingChange> changes() {
    return List.copyOf(changes);
  }

  /** Increases whenever {@link #settings} or {@link #changes} change. */
  long version() {
    return version;
  }

  /** Returns when the site's drain or maintenance began, or empty if that is unknown. */
  OptionalLong findRestrictionWallMillis(SiteId site) {
    Setting setting = settings.get(new Key(Topic.SITE_RESTRICTION, site.name()));
    return setting != null
            && setting.isTimeKnown()
            && !setting.value().equals(Value.NONE)
            && setting.value().equals(lastValues.get(setting.key()))
        ? OptionalLong.of(setting.wallMillis())
        : OptionalLong.empty();
  }

  /** Remembers the commands that this node has accepted. */
  void onJournalEntry(AppendJournal entry) {
    if (entry.detail() instanceof JournalDetail.Command command && !command.refused()) {
      localCommands.put(
          new CommandName(command.name(), entry.subject()),
          new LocalCommand(entry.requestedBy(), command.reason(), lastUpdateNanos));
    }
  }

  /** Compares the settings with the previous ones, and returns the journal entries that are due. */
  List<AppendJournal> update(
      NodeSnapshot snapshot,
      Phase phase,
      Collection<ChangeHistory> peers,
      long nowNanos,
      long wallMillis) {
    List<AppendJournal> entries = new ArrayList<>();
    if (phase != Phase.WAITING) {
      gaps.forEach(gap -> entries.addAll(fillGap(snapshot, gap, peers, wallMillis)));
      gaps.clear();
    }
    lastValues = readSettings(snapshot);
    if (CatchUpWindow.isReadable(snapshot, nowNanos)) {
      settings.keySet().retainAll(lastValues.keySet());
      lastValues.forEach((key, value) -> track(snapshot, phase, key, value, nowNanos, wallMillis));
    }
    for (Unattributed seen : List.copyOf(unattributed)) {
      SettingChange change = seen.change();
      Optional<Command> command = findCommand(change, peers);
      if (command.isEmpty() && nowNanos - seen.seenAtNanos() < CatchUpWindow.DELIVERY_NANOS) {
        break;
      }
      unattributed.removeFirst();
      var attributed =
          new SettingChange(change.key(), change.from(), change.to(), command, change.wallMillis());
      add(attributed);
      entries.add(SettingText.ofChange(snapshot, attributed, nowNanos - seen.seenAtNanos()));
    }
    localCommands.values().removeIf(local -> nowNanos - local.atNanos() > COMMAND_TIMEOUT_NANOS);
    lastPhase = phase;
    lastUpdateNanos = nowNanos;
    return entries;
  }

  private static Map<Key, Value> readSettings(NodeSnapshot snapshot) {
    Map<Key, Value> values = new LinkedHashMap<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      String name = service.name().name();
      var stored = service.entry().settings();
      values.put(
          new Key(Topic.PAUSE, name),
          stored
              .paused()
              .map(pause -> new Value("pause", pause.requestedBy(), pause.reason()))
              .orElse(Value.NONE));
      values.put(
          new Key(Topic.PREFERRED_SITE, name),
          stored.preferredSite().map(site -> new Value(site.name(), "", "")).orElse(Value.NONE));
    }
    for (SiteId site : snapshot.sites()) {
      values.put(
          new Key(Topic.SITE_RESTRICTION, site.name()),
          Optional.ofNullable(snapshot.siteRestrictions().get(site))
              .map(
                  restriction ->
                      new Value(
                          restriction.mode().name().toLowerCase(Locale.ROOT),
                          restriction.requestedBy(),
                          restriction.reason()))
              .orElse(Value.NONE));
    }
    return values;
  }

  private void track(
      NodeSnapshot snapshot, Phase phase, Key key, Value value, long nowNanos, long wallMillis) {
    Setting known = settings.get(key);
    Value from = known == null ? Value.NONE : known.value();
    boolean changed = !from.equals(value);
    LocalCommand local =
        changed
            ? localCommands.remove(
                new CommandName(SettingText.commandName(key, value), key.subject()))
            : null;
    if (local != null) {
      var command = new Command(snapshot.localView().site(), local.requestedBy(), local.reason());
      put(new Setting(key, value, wallMillis, true));
      add(new SettingChange(key, from, value, Optional.of(command), wallMillis));
      return;
    }
    if (phase == Phase.BEHIND) {
      return;
    }
    if (lastPhase == Phase.BEHIND || known == null) {
      var after = new Setting(key, value, wallMillis, false);
      gaps.add(new Gap(Optional.ofNullable(known), after));
      if (changed || known == null) {
        put(after);
      }
    } else if (changed) {
      put(new Setting(key, value, wallMillis, true));
      unattributed.add(
          new Unattributed(
              new SettingChange(key, from, value, Optional.empty(), wallMillis), nowNanos));
    }
  }

  private static Optional<Command> findCommand(
      SettingChange seen, Collection<ChangeHistory> peers) {
    return peers.stream()
        .flatMap(peer -> peer.settingChanges().stream())
        .filter(other -> other.key().equals(seen.key()) && other.command().isPresent())
        .filter(other -> other.from().equals(seen.from()) && other.to().equals(seen.to()))
        .filter(other -> Math.abs(other.wallMillis() - seen.wallMillis()) < CLOCK_TOLERANCE_MILLIS)
        .max(Comparator.comparingLong(SettingChange::wallMillis))
        .flatMap(SettingChange::command);
  }

  /** Takes over the changes of a gap from the best-informed peer. */
  private List<AppendJournal> fillGap(
      NodeSnapshot snapshot, Gap gap, Collection<ChangeHistory> peers, long wallMillis) {
    Setting after = gap.after();
    List<SettingChange> missed =
        peers.stream()
            .map(peer -> findMissed(gap, peer))
            .max(Comparator.comparingInt(List::size))
            .orElse(List.of());
    if (missed.isEmpty()) {
      return gap.before().filter(before -> !before.value().equals(after.value())).isPresent()
          ? List.of(SettingText.ofUndatedChange(snapshot, after))
          : List.of();
    }
    Setting current = settings.get(after.key());
    if (after.equals(current)
        || gap.before().filter(before -> before.equals(current)).isPresent()) {
      long sinceMillis = Math.min(missed.getLast().wallMillis(), after.wallMillis());
      put(new Setting(after.key(), after.value(), sinceMillis, true));
    }
    if (gap.before().isEmpty()) {
      return List.of(); // A new node's journal does not go back before its first start.
    }
    missed.forEach(this::add);
    return missed.stream()
        .map(change -> SettingText.ofMissedChange(snapshot, change, wallMillis))
        .toList();
  }

  /** Returns the peer's changes that lead from one side of the gap to the other. */
  private List<SettingChange> findMissed(Gap gap, ChangeHistory peer) {
    Setting after = gap.after();
    List<SettingChange> missed = new ArrayList<>();
    for (SettingChange change : peer.settingChanges()) {
      if (change.key().equals(after.key())
          && change.wallMillis() > gap.before().map(Setting::wallMillis).orElse(0L)
          && change.wallMillis() < after.wallMillis() + CLOCK_TOLERANCE_MILLIS
          && !isKnown(change)) {
        missed.add(change);
      }
    }
    // The peer may have dated the last change that this node knows a little later.
    if (!missed.isEmpty()
        && gap.before().map(Setting::value).equals(Optional.of(missed.getFirst().to()))) {
      missed.removeFirst();
    }
    while (!missed.isEmpty() && !missed.getLast().to().equals(after.value())) {
      missed.removeLast();
    }
    return missed;
  }

  /** Returns whether this node has seen the same change itself, allowing for its delay. */
  private boolean isKnown(SettingChange other) {
    return Stream.concat(changes.stream(), unattributed.stream().map(Unattributed::change))
        .anyMatch(
            own ->
                own.key().equals(other.key())
                    && own.to().equals(other.to())
                    && Math.abs(own.wallMillis() - other.wallMillis()) < 1_000);
  }

  private void put(Setting setting) {
    settings.put(setting.key(), setting);
    version++;
  }

  private void add(SettingChange change) {
    changes.add(change);
    changes.sort(Comparator.comparingLong(SettingChange::wallMillis));
    if (changes.size() > ChangeHistory.MAX_CHANGES) {
      changes.removeFirst();
    }
    version++;
  }
}
