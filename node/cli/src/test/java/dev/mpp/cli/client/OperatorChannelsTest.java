package dev.mpp.cli.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.client.OperatorClient.Address;
import io.grpc.Channel;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A channel connects on its first call, so these tests need no node. */
final class OperatorChannelsTest {
  private static final Address NODE = new Address("127.0.0.1", 1);

  private final OperatorChannels channels = new OperatorChannels();

  @AfterEach
  void close() {
    channels.closeIdle();
  }

  @Test
  void sharesOneConnectionPerNodeUntilTheCommandEnds() {
    ManagedChannel first = use(NODE);

    assertNotSame(first, use(new Address("127.0.0.1", 2)));
    assertSame(first, use(NODE));
    assertFalse(first.isShutdown());

    channels.closeIdle();
    assertTrue(first.isShutdown());
  }

  @Test
  void connectsAgainAfterAFailedCall() {
    ManagedChannel first = use(NODE);

    assertThrows(
        CliFailure.class,
        () ->
            call(
                NODE,
                _ -> {
                  throw CliFailure.unreachable("no reply");
                }));

    assertTrue(first.isShutdown());
    assertFalse(use(NODE).isShutdown());
  }

  @Test
  void givesANestedCallItsOwnConnection() {
    ManagedChannel inner = call(NODE, _ -> use(NODE));

    assertTrue(inner.isShutdown(), "only one connection is kept");
    assertFalse(use(NODE).isShutdown());
  }

  private ManagedChannel use(Address address) {
    return call(address, ManagedChannel.class::cast);
  }

  private <T> T call(Address address, Function<Channel, T> calls) {
    return channels.call(address, InsecureChannelCredentials::create, calls);
  }
}
