package dev.mpp.node.history;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.release.MessageText;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.history.ChangeHistory;
import dev.mpp.view.status.history.ChangeHistory.Command;
import dev.mpp.view.status.history.ChangeHistory.Key;
import dev.mpp.view.status.history.ChangeHistory.RoleChange;
import dev.mpp.view.status.history.ChangeHistory.Setting;
import dev.mpp.view.status.history.ChangeHistory.SettingChange;
import dev.mpp.view.status.history.ChangeHistory.Topic;
import dev.mpp.view.status.history.ChangeHistory.Value;
import dev.mpp.view.status.history.ChangeHistory.Writer;
import dev.mpp.view.status.history.Outage.Precision;
import dev.mpp.view.status.history.OutageHistory;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Writes and reads the history of changes in a frozen {@code mpp.db}. */
public final class FrozenChangeHistory {
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");

  private FrozenChangeHistory() {}

  /** Stores a history with every topic and precision, as the given run of the node. */
  public static void write(
      NodeStore store, long run, ServiceName service, ServerAddress server, long wallMillis)
      throws StoreException {
    List<Setting> settings =
        Stream.of(Topic.values()).map(topic -> setting(topic, service, wallMillis)).toList();
    var command = Optional.of(new Command(SITE1, "ann", "planned work"));
    var from = new ActiveLocation(SITE2, 1, Optional.empty());
    var to = new ActiveLocation(SITE1, 2, Optional.of(server));
    var history = new OutageHistory(_ -> {});
    try (var _ = new ChangeHistoryKeeper(store, run, history)) {
      history.restore(
          new ChangeHistory(
              settings,
              List.of(new Writer(service, to, "first", wallMillis)),
              settings.stream()
                  .map(s -> new SettingChange(s.key(), Value.NONE, s.value(), command, wallMillis))
                  .toList(),
              Stream.of(Precision.values())
                  .map(
                      precision ->
                          new RoleChange(
                              service,
                              from,
                              to,
                              "the cause",
                              Optional.of("Zoë").filter(_ -> precision == Precision.MEASURED),
                              precision,
                              SITE1,
                              OptionalLong.of(900_000_000),
                              wallMillis + precision.ordinal()))
                  .toList()));
    }
  }

  /** Returns the entries that the given run restores, and stores them again for that run. */
  public static List<String> describe(NodeStore store, long run) throws StoreException {
    var history = new OutageHistory(_ -> {});
    try (var _ = new ChangeHistoryKeeper(store, run, history)) {
      return MessageText.splitLists(ChangeHistoryCodec.encode(history.changeHistory()))
          .map(entry -> "change-history " + entry)
          .toList();
    }
  }

  private static Setting setting(Topic topic, ServiceName service, long wallMillis) {
    String subject = topic == Topic.SITE_RESTRICTION ? SITE2.name() : service.name();
    String state =
        switch (topic) {
          case PAUSE -> "pause";
          case PREFERRED_SITE -> SITE1.name();
          case SITE_RESTRICTION -> "drain";
        };
    return new Setting(
        new Key(topic, subject), new Value(state, "ann", "planned work"), wallMillis, true);
  }
}
