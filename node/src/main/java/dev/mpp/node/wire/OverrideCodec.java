package dev.mpp.node.wire;

import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.proto.v1.Override;
import java.util.OptionalInt;

/** An override between its record and its message. */
public final class OverrideCodec {
  private OverrideCodec() {}

  public static Override encode(OverrideView o) {
    Override.Builder b = Override.newBuilder().setBy(o.by()).setReason(o.reason());
    o.what().state().ifPresent(s -> b.setState(ViewCodec.encode(s)));
    o.what().status().ifPresent(s -> b.setStatus(ViewCodec.encode(s)));
    o.what().type().ifPresent(t -> b.setType(ViewCodec.TYPE.encode(t)));
    o.what().weight().ifPresent(b::setWeight);
    return b.setUntilWallMillis(o.untilWallMillis()).build();
  }

  /**
   * @throws IllegalArgumentException if a part of it is not allowed; the message says which
   */
  public static OverrideView decode(Override o) {
    NodeOverride what =
        new NodeOverride(
            ViewCodec.STATE.given(o.getState()),
            ViewCodec.HEALTH.given(o.getStatus()),
            ViewCodec.TYPE.known(o.getType()),
            o.hasWeight() ? OptionalInt.of(o.getWeight()) : OptionalInt.empty());
    return new OverrideView(what, o.getUntilWallMillis(), o.getBy(), o.getReason());
  }
}
