package dev.mpp.router.session;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PortTest {
  private final Buffers buffers = new Buffers();
  private final Port port =
      new Port("db", true, new EmbeddedChannel().eventLoop(), Runnable::run, buffers);

  @AfterEach
  void close() {
    port.close();
    assertEquals(0, buffers.keptBytes());
    buffers.close();
  }

  @Test
  void closesClientWithoutPacketAfterWaitingOneMinute() {
    long beforeNanos = System.nanoTime();
    var client = new EmbeddedChannel();
    port.accept(client);
    port.routeTo(null, beforeNanos + SECONDS.toNanos(59));
    assertTrue(client.isOpen());
    port.routeTo(null, System.nanoTime() + SECONDS.toNanos(60));
    assertFalse(client.isOpen());
    assertEquals(Unpooled.EMPTY_BUFFER, client.readOutbound());
    assertNull(client.readOutbound());
    assertEquals(1, port.statistics().closes(CloseReason.NO_SERVER));
  }

  @Test
  void heldRequestsOfManyClientsStayWithinBudget() {
    for (int i = 0; i < 2_000; i++) {
      var client = new EmbeddedChannel();
      port.accept(client);
      while (client.config().isAutoRead()) {
        client.writeInbound(Unpooled.wrappedBuffer(new byte[buffers.newHandle().guess()]));
      }
    }
    assertEquals(2_000, port.countWaiting());
    assertTrue(buffers.keptBytes() < 13 << 20, () -> buffers.keptBytes() + " bytes");
  }
}
