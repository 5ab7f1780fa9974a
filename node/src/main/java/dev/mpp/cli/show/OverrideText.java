package dev.mpp.cli.show;

import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Health;
import dev.mpp.proto.v1.NodeType;
import dev.mpp.proto.v1.Override;
import dev.mpp.proto.v1.State;
import java.time.Instant;
import java.util.StringJoiner;

/** An override for people: {@code state=STANDBY weight=0 until 2026-11-21T10:00:00Z by ann: …}. */
public final class OverrideText {
  private OverrideText() {}

  public static String of(Override o) {
    StringJoiner text = new StringJoiner(" ");
    if (o.getState() != State.STATE_UNSPECIFIED) {
      text.add("state=" + Text.name(o.getState()));
    }
    if (o.getStatus() != Health.HEALTH_UNSPECIFIED) {
      text.add("status=" + Text.name(o.getStatus()));
    }
    if (o.getType() != NodeType.NODE_TYPE_UNSPECIFIED) {
      text.add("type=" + Text.name(o.getType()));
    }
    if (o.hasWeight()) {
      text.add("weight=" + o.getWeight());
    }
    if (o.getUntilWallMillis() != 0) {
      text.add("until " + Instant.ofEpochMilli(o.getUntilWallMillis()));
    }
    String why = o.getReason().isEmpty() ? "" : ": " + o.getReason();
    return text.add("by " + o.getBy()) + why;
  }
}
