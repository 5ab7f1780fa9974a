package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class ResolverTest {
  @Test
  void aServerKeepsItsAddressWhileTheNameServerHangsOrFails() throws Exception {
    var answer = new AtomicReference<>(CompletableFuture.completedFuture("192.0.2.1"));
    Resolver names =
        new Resolver(_ -> new InetAddress[] {InetAddress.ofLiteral(answer.get().join())});
    List<InetAddress> first = List.of(InetAddress.ofLiteral("192.0.2.1"));
    assertEquals(first, names.lastKnown("db1"));

    answer.set(new CompletableFuture<>());
    assertEquals(first, names.lastKnown("db1"));
    answer
        .get()
        .completeExceptionally(new IllegalStateException("Temporary failure in name resolution"));
    assertEquals(first, names.lastKnown("db1"));
    assertThrows(UnknownHostException.class, () -> names.lastKnown("db2"));

    answer.set(CompletableFuture.completedFuture("192.0.2.2"));
    Awaitility.await("the name is resolved again")
        .until(() -> !names.lastKnown("db1").equals(first));
    assertEquals(List.of(InetAddress.ofLiteral("192.0.2.2")), names.lastKnown("db1"));

    answer.set(CompletableFuture.failedFuture(new IllegalStateException("no such name")));
    assertThrows(
        UnknownHostException.class,
        () -> {
          while (true) {
            names.lastKnown("db1");
          }
        });
  }
}
