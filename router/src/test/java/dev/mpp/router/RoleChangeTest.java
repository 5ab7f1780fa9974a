package dev.mpp.router;

import static dev.mpp.router.protocol.Packets.AUTOCOMMIT;
import static dev.mpp.router.protocol.Packets.IN_TRANSACTION;
import static dev.mpp.router.protocol.Packets.READ_ONLY_TEXT;
import static dev.mpp.router.protocol.Packets.SSL;
import static dev.mpp.router.protocol.Packets.error;
import static dev.mpp.router.protocol.Packets.ok;
import static dev.mpp.router.protocol.Packets.packet;
import static dev.mpp.router.protocol.Packets.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.router.protocol.Packets;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RoleChangeTest extends RouterFixture {
  @ParameterizedTest
  @ValueSource(strings = {"unknown", "older node", "no node"})
  void keepsServingWithoutEvidence(String situation) throws Exception {
    start();
    Link link = logIn(first);
    switch (situation) {
      case "unknown" -> announce("unknown");
      case "older node" -> node.set("state", "writable=false");
      default -> node.close();
    }
    await(() -> metric("state", "unknown") == 1);
    link.exchange(AUTOCOMMIT);
    logIn(first).exchange(AUTOCOMMIT);
  }

  @Test
  void startsWithLastKnownWriterWhileNodesHaveNoQuorum() throws Exception {
    node.set("state=unknown", "writable=false");
    start();
    logIn(first).exchange(AUTOCOMMIT);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, SSL})
  void doubtDelaysRequestsAndLoginsButClosesNothing(int capabilities) throws Exception {
    start();
    Link link = logIn(connect(), first, capabilities);
    Link running = logIn(connect(), first, capabilities);
    running.request(query("COMMIT"));
    announce("doubt");
    running.respond(ok(AUTOCOMMIT));
    link.client().getOutputStream().write(query("INSERT"));
    Socket late = connect();
    expectSilence(link.server());
    expectNoConnection(first);
    announce("serving");
    expect(link.server(), query("INSERT"));
    logIn(late, first, capabilities);
  }

  @Test
  void discardsRequestAndLoginOfClientThatLeftDuringDoubt() throws Exception {
    start();
    Link link = logIn(first);
    announce("doubt");
    link.client().getOutputStream().write(query("x".repeat(100_000)));
    link.client().close();
    connect().close();
    await(() -> metric("closed_connections_total", "\"client\"") == 2);
    announce("serving");
    expectClosed(link.server());
    expectNoConnection(first);
    assertEquals(0, metric("buffered_bytes", ""));
  }

  @Test
  void fenceResetsConnectionsAndLoginsWaitForNextWriter() throws Exception {
    start();
    Link link = logIn(connect(), first, SSL);
    announce("doubt");
    link.client().getOutputStream().write(query("INSERT"));
    announce("fenced");
    link.expectBothClosed();
    Socket waiting = connect();
    expectNoConnection(first);
    node.promote(addressOf(second));
    logIn(waiting, second, SSL).exchange(AUTOCOMMIT);
  }

  @Test
  void newWriterResetsConnectionsAndRedirectsLoginsThatFrozenServerAccepted() throws Exception {
    start();
    Link link = logIn(first);
    link.request(query("INSERT"));
    Socket waiting = connect();
    Socket withoutGreeting = accept(first);
    node.promote(addressOf(second));
    link.expectBothClosed();
    expectClosed(withoutGreeting);
    logIn(waiting, second, 0).exchange(AUTOCOMMIT);
  }

  @Test
  void loginsWaitWhileWriterRefusesOrDropsConnections() throws Exception {
    start();
    List<Socket> clients = List.of(connect(), connect());
    accept(first).close();
    first.close();
    await(() -> metric("connect_failures_total", "write") > 2);
    var restarted = closeLater(new ServerSocket(first.getLocalPort(), 9, first.getInetAddress()));
    for (int i = 0; i < clients.size(); i++) {
      accept(restarted).getOutputStream().write(Packets.greeting());
    }
    for (Socket client : clients) {
      expect(client, Packets.greeting());
    }
  }

  @Test
  void holdLetsTransactionFinishAndThenAcknowledges() throws Exception {
    start();
    Link idle = logIn(first);
    Link busy = logIn(first);
    busy.exchange(IN_TRANSACTION);
    startHold(60_000);
    Socket waiting = connect();
    idle.expectBothClosed();
    expectSilence(busy.client());
    busy.exchange(IN_TRANSACTION);
    busy.request(query("COMMIT"));
    expectNoConnection(first);
    assertFalse(node.isDrained("h"));
    busy.respond(ok(AUTOCOMMIT));
    busy.expectBothClosed();
    await(() -> node.isDrained("h"));
    node.promote(addressOf(second));
    logIn(waiting, second, 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, SSL})
  void holdClosesClientWithoutPausesOnlyBetweenStatements(int capabilities) throws Exception {
    start();
    Link link = logIn(connect(), first, capabilities);
    node.hold("h", 60_000);
    byte[] request = query("INSERT");
    while (true) {
      link.client().getOutputStream().write(request);
      if (link.server().getInputStream().readNBytes(request.length).length == 0) {
        break;
      }
      Thread.sleep(20);
      link.respond(ok(AUTOCOMMIT));
    }
    expectClosed(link.client());
    await(() -> node.isDrained("h"));
  }

  @Test
  void holdWaitsLongerForEncryptedSessionThatAnswersInPieces() throws Exception {
    start();
    Link link = logIn(connect(), first, SSL);
    link.request(query("CALL report_and_commit()"));
    link.respond(packet(1, "rows"));
    Thread.sleep(2_000);
    link.respond(ok(AUTOCOMMIT));
    link.request(query("CALL report_and_commit()"));
    startHold(60_000);
    link.respond(packet(1, "rows"));
    expectSilence(link.client());
    expectSilence(link.client());
    link.respond(ok(AUTOCOMMIT));
    link.client().getOutputStream().write(query("CALL report_and_commit()"));
    link.expectBothClosed();
  }

  @Test
  void endOfDrainTimeResetsOnlyConnectionsWhoseErrorsCannotBeRead() throws Exception {
    start();
    Link plain = logIn(first);
    Link encrypted = logIn(connect(), first, SSL);
    plain.request(query("UPDATE"));
    encrypted.request(query("UPDATE"));
    startHold(100);
    encrypted.expectBothClosed();
    node.set("hold");
    await(() -> metric("hold", "") == 0);
    plain.respond(ok(AUTOCOMMIT));
    expectSilence(plain.client());
    plain.exchange(AUTOCOMMIT);
  }

  @Test
  void requestOnFormerGaleraWriterCanFinishButNotForever() throws Exception {
    node.set("galera=true");
    start();
    Link quick = logIn(first);
    Link slow = logIn(first);
    quick.request(query("INSERT"));
    slow.request(query("INSERT"));
    Socket witness = connect();
    accept(first);
    node.promote(addressOf(second) + "," + addressOf(first));
    var _ = new Link(witness, accept(second));
    quick.respond(ok(AUTOCOMMIT));
    quick.expectBothClosed();
    slow.expectBothClosed();
  }

  @Test
  void killFromBeforeChangeDoesNotReachNewWriter() throws Exception {
    start();
    logIn(first).request(query("KILL QUERY 7"));
    announce("doubt");
    Socket canceller = connect();
    await(() -> metric("waiting_connections", "write") == 1);
    node.promote(addressOf(second));
    Link late = logIn(canceller, second, 0);
    late.exchange(AUTOCOMMIT);
    late.client().getOutputStream().write(query("KILL QUERY 7"));
    late.expectBothClosed();
    logIn(second).request(query("KILL QUERY 7"));
  }

  @Test
  void readOnlyErrorBecomesLostConnectionExceptOnReadPort() throws Exception {
    start();
    Link writer = logIn(first);
    writer.request(query("INSERT"));
    writer.server().getOutputStream().write(error(1290, READ_ONLY_TEXT));
    writer.expectBothClosed();
    Link reader = logIn(connect(router.readAddress(SERVICE)), first, 0);
    reader.request(query("INSERT"));
    reader.respond(error(1290, READ_ONLY_TEXT));
  }

  @Test
  void refusalAfterPauseOfLoginBarrierBecomesLostConnection() throws Exception {
    start();
    Link link = logIn(first);
    link.request(query("SET NAMES utf8"));
    expectSilence(link.client());
    link.server().getOutputStream().write(error(1184, "init_connect command failed"));
    link.expectBothClosed();
  }

  @Test
  void readPortStaysOnFitReaderAndServesDuringFence() throws Exception {
    node.set("readers=" + addressOf(second));
    start();
    Link report = logIn(connect(router.readAddress(SERVICE)), second, 0);
    node.set("readers=" + addressOf(first) + "," + addressOf(second));
    announce("fenced");
    Link idle = logIn(connect(router.readAddress(SERVICE)), second, 0);
    report.request(query("SELECT"));
    node.set("readers=" + addressOf(first));
    idle.expectBothClosed();
    Link canceller = logIn(connect(router.readAddress(SERVICE)), first, 0);
    canceller.client().getOutputStream().write(query("KILL QUERY 7"));
    canceller.expectBothClosed();
    report.respond(ok(AUTOCOMMIT));
    report.expectBothClosed();
  }

  @Test
  void readPortSkipsUnreachableReader() throws Exception {
    node.set("readers=" + addressOf(first) + "," + addressOf(second));
    first.close();
    start();
    logIn(connect(router.readAddress(SERVICE)), second, 0);
  }

  @Test
  void followsRoutingBeyondLimitOfWatchers() throws Exception {
    node.refuseWatchers();
    start();
    Link link = logIn(first);
    announce("fenced");
    link.expectBothClosed();
    node.promote(addressOf(second));
    logIn(second);
  }
}
