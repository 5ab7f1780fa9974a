package dev.mpp.router;

import static dev.mpp.router.protocol.Packets.AUTOCOMMIT;
import static dev.mpp.router.protocol.Packets.SSL;
import static dev.mpp.router.protocol.Packets.bytes;
import static dev.mpp.router.protocol.Packets.error;
import static dev.mpp.router.protocol.Packets.packet;
import static dev.mpp.router.protocol.Packets.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ForwardingTest extends RouterFixture {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void fragmentedAndRandomPacketsArriveUnchangedDespiteDoubts(int seed) throws Exception {
    var random = new Random(seed * 31L + Integer.getInteger("mpp.seeds.times", 1));
    start();
    Link link = logIn(connect(), first, seed % 3 == 0 ? SSL : 0);
    link.request(query("LOAD DATA LOCAL INFILE"));
    link.respond(packet(1, 0xfb, "file"));
    // An upload and a result set can hold any bytes. Odd seeds go on with bytes that are no
    // packets.
    byte[] requests =
        bytes(
            randomPackets(random),
            seed % 2 * random.nextInt(256),
            randomBytes(random, seed % 2 * 99_999));
    byte[] responses = bytes(randomPackets(random), randomBytes(random, seed % 2 * 99_999));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> tasks = new ArrayList<>();
      tasks.add(threads.submit(() -> sendInFragments(link.client(), requests, new Random(seed))));
      tasks.add(threads.submit(() -> sendInFragments(link.server(), responses, new Random(-seed))));
      announce("doubt");
      announce("serving");
      // The router keeps the start of an unfinished packet until the sender continues or closes.
      int tail = 1_000;
      expect(link.server(), Arrays.copyOf(requests, requests.length - tail));
      expect(link.client(), Arrays.copyOf(responses, responses.length - tail));
      for (Future<?> task : tasks) {
        task.get();
      }
      boolean clientCloses = seed > 3;
      byte[] all = clientCloses ? requests : responses;
      (clientCloses ? link.client() : link.server()).shutdownOutput();
      Socket receiver = clientCloses ? link.server() : link.client();
      expect(receiver, Arrays.copyOfRange(all, all.length - tail, all.length));
      expectClosed(receiver);
    }
    await(() -> metric("buffered_bytes", "") == 0);
  }

  @Test
  void slowClientsCostLittleMemoryAndLoseNothing() throws Exception {
    start();
    byte[] result = randomBytes(new Random(1), 24 << 20);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Link> links = List.of(logIn(connect(), first, SSL), logIn(connect(), first, SSL));
      for (Link link : links) {
        var _ = threads.submit(() -> sendAndClose(link.server(), result));
      }
      await(() -> metric("buffered_bytes", "") > 64 << 10);
      logIn(first).exchange(AUTOCOMMIT);
      assertTrue(metric("buffered_bytes", "") <= 256 << 10);
      for (Link link : links) {
        expect(link.client(), result);
        expectClosed(link.client());
      }
    }
    assertEquals(0, metric("buffered_bytes", ""));
  }

  @Test
  void clientsBeyondLimitWaitForFreeConnection() throws Exception {
    router = closeLater(Router.start(config("127.0.0.1"), 2));
    Link leaving = logIn(first);
    logIn(first);
    Socket waiting = connect();
    expectNoConnection(first);
    assertEquals(2, metric("connection_limit", ""));
    leaving.client().close();
    logIn(waiting, first, 0);
  }

  @Test
  void errorInPlaceOfGreetingReachesClient() throws Exception {
    start();
    Socket client = connect();
    sendAndClose(accept(first), error(1040, "Too many connections"));
    expect(client, error(1040, "Too many connections"));
    expectClosed(client);
  }

  private static byte[] randomPackets(Random random) {
    List<byte[]> packets = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      packets.add(
          packet(
              i,
              1 + random.nextInt(250),
              randomBytes(random, random.nextInt(1 << random.nextInt(18)))));
    }
    return bytes(packets.toArray());
  }

  private static byte[] randomBytes(Random random, int count) {
    byte[] data = new byte[count];
    random.nextBytes(data);
    return data;
  }

  private static int sendInFragments(Socket socket, byte[] data, Random random) throws IOException {
    int start = 0;
    while (start < data.length) {
      int length = Math.min(data.length - start, 1 + random.nextInt(1 << random.nextInt(14)));
      socket.getOutputStream().write(data, start, length);
      start += length;
    }
    return start;
  }

  private static int sendAndClose(Socket socket, byte[] data) throws IOException {
    try (socket) {
      socket.getOutputStream().write(data);
    }
    return data.length;
  }
}
