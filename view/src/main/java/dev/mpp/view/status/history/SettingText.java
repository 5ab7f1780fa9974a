package dev.mpp.view.status.history;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.ChangeHistory.Command;
import dev.mpp.view.status.history.ChangeHistory.Key;
import dev.mpp.view.status.history.ChangeHistory.Setting;
import dev.mpp.view.status.history.ChangeHistory.SettingChange;
import dev.mpp.view.status.history.ChangeHistory.Topic;
import dev.mpp.view.status.history.ChangeHistory.Value;
import java.util.Optional;

/** Creates the journal entries for operator commands that another node received. */
final class SettingText {
  private SettingText() {}

  /** Returns the journal's name for the command that gives the setting this value. */
  static String commandName(Key key, Value value) {
    return switch (key.topic()) {
      case PAUSE -> value.state().isEmpty() ? "resume" : "pause";
      case PREFERRED_SITE -> "prefer";
      case SITE_RESTRICTION -> value.state().isEmpty() ? "return" : value.state();
    };
  }

  /** Creates the entry for a change that this node saw {@code ageNanos} ago. */
  static AppendJournal ofChange(NodeSnapshot snapshot, SettingChange change, long ageNanos) {
    return createEntry(snapshot, change.key(), change.to(), change.command(), "", ageNanos);
  }

  /** Creates the entry for a change that a peer has reported. */
  static AppendJournal ofMissedChange(
      NodeSnapshot snapshot, SettingChange change, long wallMillis) {
    long ageMillis = Math.max(0, wallMillis - change.wallMillis());
    String note = "; " + OutageText.describeLateNews(ageMillis);
    return createEntry(
        snapshot, change.key(), change.to(), change.command(), note, ageMillis * 1_000_000);
  }

  /** Creates the entry for a change that this node missed and no peer has reported. */
  static AppendJournal ofUndatedChange(NodeSnapshot snapshot, Setting found) {
    String note = "; " + OutageText.UNDATED_NEWS;
    return createEntry(snapshot, found.key(), found.value(), Optional.empty(), note, 0);
  }

  private static AppendJournal createEntry(
      NodeSnapshot snapshot,
      Key key,
      Value value,
      Optional<Command> command,
      String note,
      long ageNanos) {
    String name = commandName(key, value);
    String reason = command.map(Command::reason).orElse(value.reason());
    String requestedBy = command.map(Command::requestedBy).orElse(value.requestedBy());
    String receivedAt = command.map(known -> known.receivedAt().name()).orElse("another node");
    String preference = value.state().isEmpty() ? "no site" : value.state();
    boolean concernsSite = key.topic() == Topic.SITE_RESTRICTION;
    return AppendJournalBuilder.builder()
        .service(concernsSite ? "" : key.subject())
        .type(JournalKind.OPERATOR)
        .subject(key.subject())
        .epoch(concernsSite ? 0 : findEpoch(snapshot, key.subject()))
        .message(
            name
                + ": "
                + (key.topic() == Topic.PREFERRED_SITE ? preference + " is preferred; " : "")
                + (reason.isEmpty() ? "" : reason + "; ")
                + "requested at "
                + receivedAt
                + note)
        .to(name)
        .requestedBy(requestedBy.isEmpty() ? "an operator" : requestedBy)
        .detail(new JournalDetail.Reported(ageNanos))
        .build();
  }

  private static long findEpoch(NodeSnapshot snapshot, String service) {
    return snapshot.findService(new ServiceName(service)).map(s -> s.entry().epoch()).orElse(0L);
  }
}
