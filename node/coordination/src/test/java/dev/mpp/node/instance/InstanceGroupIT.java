package dev.mpp.node.instance;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.InstanceHeartbeatCodec;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests two instances of a site that communicate over loopback sockets. */
@Timeout(120)
class InstanceGroupIT {
  private final int port = InstancePairFixture.freePort();
  private final InstancePairFixture.RecordingListener listenerA =
      new InstancePairFixture.RecordingListener();
  private final InstancePairFixture.RecordingListener listenerB =
      new InstancePairFixture.RecordingListener();

  @Test
  void instancesExchangeHeartbeatsAndDetectShutdown() throws Exception {

    try (InstanceGroup a = InstancePairFixture.startGroup("a", port, listenerA)) {
      a.publish(InstancePairFixture.heartbeat("a", 1));
      try (InstanceGroup b = InstancePairFixture.startGroup("b", port, listenerB)) {
        InstancePairFixture.await("they are there", () -> listenerA.linkUp && listenerB.linkUp);
        a.publish(InstancePairFixture.heartbeat("a", 2));
        b.publish(InstancePairFixture.heartbeat("b", 5));
        listenerB.await(InstancePairFixture.heartbeat("a", 2));
        listenerA.await(InstancePairFixture.heartbeat("b", 5));
      }
      InstancePairFixture.await("b is gone", () -> !listenerA.linkUp);
      InstancePairFixture.RecordingListener restartedListener =
          new InstancePairFixture.RecordingListener();
      try (InstanceGroup b = InstancePairFixture.startGroup("b", port, restartedListener)) {
        InstancePairFixture.await("b is back", () -> listenerA.linkUp && restartedListener.linkUp);
        a.publish(InstancePairFixture.heartbeat("a", 3));
        restartedListener.await(InstancePairFixture.heartbeat("a", 3));
      }
    }
  }

  @Test
  void connectsToLateInstanceAndIgnoresGarbage() throws Exception {

    try (InstanceGroup a = InstancePairFixture.startGroup("a", port, listenerA)) {
      InstancePairFixture.await(
          "it listens",
          () -> {
            try (Socket s = new Socket("127.0.1.2", port)) {
              s.getOutputStream().write(new byte[1000]);
              return true;
            } catch (IOException e) {
              return false;
            }
          });
      assertFalse(listenerA.linkUp);
      try (InstanceGroup b = InstancePairFixture.startGroup("b", port, listenerB)) {
        InstancePairFixture.await("they meet", () -> listenerA.linkUp && listenerB.linkUp);
        a.publish(InstancePairFixture.heartbeat("a", 9));
        listenerB.await(InstancePairFixture.heartbeat("a", 9));
      }
    }
  }

  @Test
  void codecRoundTripsAndRejectsForeignDeployment() {
    byte[] bytes =
        InstanceHeartbeatCodec.encode(
            "test", InstancePairFixture.heartbeat("a", 4), FeatureLevel.CURRENT::number);
    assertEquals(
        InstancePairFixture.heartbeat("a", 4),
        InstanceHeartbeatCodec.decode("test", bytes, 0, bytes.length));
    assertThrowsWithMessage(
        IllegalArgumentException.class,
        () -> InstanceHeartbeatCodec.decode("other", bytes, 0, bytes.length),
        "deployment \"test\"");
  }

  @Test
  void codecRejectsHeartbeatOfReleaseThatSkipsMinorVersion() {
    byte[] bytes =
        InstanceHeartbeatCodec.encode(
            "test", InstancePairFixture.heartbeat("a", 4), FeatureLevel.CURRENT::number);
    var outdated =
        InstanceHeartbeatCodec.parse("test", bytes, 0, bytes.length).toBuilder()
            .clearSupportedFeatureLevel()
            .build();
    assertThrowsWithMessage(
        IllegalArgumentException.class,
        () -> InstanceHeartbeatCodec.decode(outdated),
        "runs MPP 0.1, which cannot run beside");
  }
}
