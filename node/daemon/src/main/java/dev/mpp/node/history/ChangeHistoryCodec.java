package dev.mpp.node.history;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.wire.WireEnum;
import dev.mpp.proto.v1.ChangeHistory.Command;
import dev.mpp.proto.v1.ChangeHistory.Key;
import dev.mpp.proto.v1.ChangeHistory.Location;
import dev.mpp.proto.v1.ChangeHistory.Precision;
import dev.mpp.proto.v1.ChangeHistory.RoleChange;
import dev.mpp.proto.v1.ChangeHistory.Setting;
import dev.mpp.proto.v1.ChangeHistory.SettingChange;
import dev.mpp.proto.v1.ChangeHistory.Topic;
import dev.mpp.proto.v1.ChangeHistory.Value;
import dev.mpp.proto.v1.ChangeHistory.Writer;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.history.ChangeHistory;
import dev.mpp.view.status.history.Outage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Stream;

/** Converts a {@link ChangeHistory} to and from its protobuf message. Stateless. */
final class ChangeHistoryCodec {
  private static final WireEnum<Outage.Precision, Precision> PRECISION =
      new WireEnum<>(Outage.Precision.UPPER_BOUND, Precision.PRECISION_UNSPECIFIED);
  private static final WireEnum<ChangeHistory.Topic, Topic> TOPIC =
      new WireEnum<>(ChangeHistory.Topic.PAUSE, Topic.TOPIC_UNSPECIFIED);

  private ChangeHistoryCodec() {}

  static dev.mpp.proto.v1.ChangeHistory encode(ChangeHistory history) {
    var message = dev.mpp.proto.v1.ChangeHistory.newBuilder();
    for (ChangeHistory.Setting setting : history.settings()) {
      message
          .addSettingsBuilder()
          .setKey(encode(setting.key()))
          .setValue(encode(setting.value()))
          .setWallMillis(setting.wallMillis())
          .setTimeKnown(setting.isTimeKnown());
    }
    for (ChangeHistory.Writer writer : history.writers()) {
      message
          .addWritersBuilder()
          .setService(writer.service().name())
          .setLocation(encode(writer.location()))
          .setLastSwitchoverId(writer.lastSwitchoverId())
          .setWallMillis(writer.wallMillis());
    }
    history.settingChanges().forEach(change -> message.addSettingChanges(encode(change)));
    history.roleChanges().forEach(change -> message.addRoleChanges(encode(change)));
    return message.build();
  }

  /** Decodes the message without the entries that are malformed or from a newer version. */
  static ChangeHistory decode(dev.mpp.proto.v1.ChangeHistory message) {
    return new ChangeHistory(
        decodeValid(message.getSettingsList(), ChangeHistoryCodec::decodeSetting),
        decodeValid(message.getWritersList(), ChangeHistoryCodec::decodeWriter),
        decodeValid(newest(message.getSettingChangesList()), ChangeHistoryCodec::decodeChange),
        decodeValid(newest(message.getRoleChangesList()), ChangeHistoryCodec::decodeRoleChange));
  }

  private static <M> List<M> newest(List<M> changes) {
    return changes.subList(Math.max(0, changes.size() - ChangeHistory.MAX_CHANGES), changes.size());
  }

  private static <M, T> List<T> decodeValid(List<M> messages, Function<M, T> decoder) {
    return messages.stream()
        .flatMap(
            message -> {
              try {
                return Stream.of(decoder.apply(message));
              } catch (IllegalArgumentException e) {
                return Stream.empty();
              }
            })
        .toList();
  }

  private static SettingChange encode(ChangeHistory.SettingChange change) {
    var message =
        SettingChange.newBuilder()
            .setKey(encode(change.key()))
            .setFrom(encode(change.from()))
            .setTo(encode(change.to()))
            .setWallMillis(change.wallMillis());
    change
        .command()
        .ifPresent(
            command ->
                message
                    .getCommandBuilder()
                    .setReceivedAt(command.receivedAt().name())
                    .setRequestedBy(command.requestedBy())
                    .setReason(command.reason()));
    return message.build();
  }

  private static RoleChange encode(ChangeHistory.RoleChange change) {
    var message =
        RoleChange.newBuilder()
            .setService(change.service().name())
            .setFrom(encode(change.from()))
            .setTo(encode(change.to()))
            .setCause(change.cause())
            .setPrecision(PRECISION.encode(change.precision()))
            .setObservingSite(change.observingSite().name())
            .setWallMillis(change.wallMillis());
    change.requestedBy().ifPresent(message::setRequestedBy);
    change.durationNanos().ifPresent(message::setDurationNanos);
    return message.build();
  }

  private static Key encode(ChangeHistory.Key key) {
    return Key.newBuilder().setTopic(TOPIC.encode(key.topic())).setSubject(key.subject()).build();
  }

  private static Value encode(ChangeHistory.Value value) {
    return Value.newBuilder()
        .setState(value.state())
        .setRequestedBy(value.requestedBy())
        .setReason(value.reason())
        .build();
  }

  private static Location encode(ActiveLocation location) {
    return Location.newBuilder()
        .setSite(location.site().name())
        .setEpoch(location.epoch())
        .setServer(location.server().map(ServerAddress::toString).orElse(""))
        .build();
  }

  private static ChangeHistory.Setting decodeSetting(Setting setting) {
    return new ChangeHistory.Setting(
        decode(setting.getKey()),
        decode(setting.getValue()),
        setting.getWallMillis(),
        setting.getTimeKnown());
  }

  private static ChangeHistory.Writer decodeWriter(Writer writer) {
    return new ChangeHistory.Writer(
        new ServiceName(writer.getService()),
        decode(writer.getLocation()),
        writer.getLastSwitchoverId(),
        writer.getWallMillis());
  }

  private static ChangeHistory.SettingChange decodeChange(SettingChange change) {
    return new ChangeHistory.SettingChange(
        decode(change.getKey()),
        decode(change.getFrom()),
        decode(change.getTo()),
        change.hasCommand() ? Optional.of(decode(change.getCommand())) : Optional.empty(),
        change.getWallMillis());
  }

  private static ChangeHistory.RoleChange decodeRoleChange(RoleChange change) {
    return new ChangeHistory.RoleChange(
        new ServiceName(change.getService()),
        decode(change.getFrom()),
        decode(change.getTo()),
        PlainText.sanitizeLine(change.getCause()),
        Optional.of(PlainText.sanitizeLine(change.getRequestedBy()))
            .filter(_ -> change.hasRequestedBy()),
        PRECISION.decodeKnown(change.getPrecision(), "precision"),
        new SiteId(change.getObservingSite()),
        change.hasDurationNanos()
            ? OptionalLong.of(change.getDurationNanos())
            : OptionalLong.empty(),
        change.getWallMillis());
  }

  private static ChangeHistory.Key decode(Key key) {
    return new ChangeHistory.Key(TOPIC.decodeKnown(key.getTopic(), "topic"), key.getSubject());
  }

  private static ChangeHistory.Value decode(Value value) {
    return new ChangeHistory.Value(value.getState(), value.getRequestedBy(), value.getReason());
  }

  private static ChangeHistory.Command decode(Command command) {
    return new ChangeHistory.Command(
        new SiteId(command.getReceivedAt()), command.getRequestedBy(), command.getReason());
  }

  private static ActiveLocation decode(Location location) {
    return new ActiveLocation(
        new SiteId(location.getSite()),
        location.getEpoch(),
        Optional.of(location.getServer())
            .filter(text -> !text.isEmpty())
            .map(ServerAddress::parse));
  }
}
