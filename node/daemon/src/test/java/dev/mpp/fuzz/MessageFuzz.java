package dev.mpp.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.InstanceHeartbeatCodec;
import dev.mpp.node.wire.ViewCodec;

/** Fuzz targets for messages between nodes and the GTID sets in them. */
final class MessageFuzz {
  private MessageFuzz() {}

  /**
   * Parses two GTID sets separated by {@code |}. If both are accepted, the set operations must be
   * consistent.
   */
  static void gtid(byte[] input) {
    String[] texts = new String(input, UTF_8).split("\\|", 2);
    GtidSet first;
    GtidSet second;
    try {
      first = GtidSet.parse(texts[0]);
      second = GtidSet.parse(texts[texts.length - 1]);
    } catch (IllegalArgumentException e) {
      return;
    }
    assertEquals(first.toString(), GtidSet.parse(first.toString()).toString());
    assertTrue(first.contains(first) && first.hasReached(first), "a set has what it has");
    assertEquals("", first.formatMissingFrom(first));
    assertTrue(first.progress() >= 0, "it went back");
    assertTrue(first.transactionsMissingFrom(second).count() >= 0, "fewer than none");
    if (first.isComparableTo(second)) {
      assertEquals(first.contains(second), second.formatMissingFrom(first).isEmpty());
      GtidSet union = first.union(second);
      assertTrue(union.contains(first) && union.contains(second), "both have what each has");
    }
  }

  static void view(byte[] input) {
    SiteView view;
    try {
      view = ViewCodec.decode(dev.mpp.proto.v1.SiteView.parseFrom(input));
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      return; // a node closes the stream on this error
    }
    // Compare as text, because an empty GTID set has no flavor on the wire.
    assertEquals(view.toString(), ViewCodec.decode(ViewCodec.encode(view)).toString());
  }

  static void serverProfile(byte[] input) {
    ServerProfile profile;
    try {
      profile = ViewCodec.decode(dev.mpp.proto.v1.ServerProfile.parseFrom(input));
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      return;
    }
    assertEquals(profile, ViewCodec.decode(ViewCodec.encode(profile)));
  }

  static void instanceHeartbeat(byte[] input) {
    try {
      var state = InstanceHeartbeatCodec.decode("d", input, 0, input.length);
      byte[] reencoded = InstanceHeartbeatCodec.encode("d", state, FeatureLevel.CURRENT::number);
      assertEquals(
          state.toString(),
          InstanceHeartbeatCodec.decode("d", reencoded, 0, reencoded.length).toString());
    } catch (IllegalArgumentException e) {
      // A node ignores a malformed heartbeat.
    }
  }
}
