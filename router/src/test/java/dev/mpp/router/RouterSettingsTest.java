package dev.mpp.router;

import static dev.mpp.router.protocol.Packets.AUTOCOMMIT;
import static dev.mpp.router.protocol.Packets.IN_TRANSACTION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RouterSettingsTest extends RouterFixture {
  @Test
  void dialsUnpinnedServerOnlyAfterNewSettingsWhichKeepConnections() throws Exception {
    node.set("pool=" + addressOf(first) + "," + addressOf(second), "readers=" + addressOf(second));
    start(config(addressOf(first)));
    Link reader = logIn(connect(router.readAddress(SERVICE)), first, 0);
    reader.exchange(IN_TRANSACTION);
    assertEquals(1, metric("unpinned_servers", ""));
    node.promote(addressOf(second));
    await(() -> metric("target", "write") == 0);
    Socket waiting = connect();
    expectNoConnection(second);
    router.reconfigure(config(addressOf(first), addressOf(second)));
    logIn(waiting, second, 0);
    reader.exchange(IN_TRANSACTION);
    assertEquals(0, metric("unpinned_servers", ""));
  }

  @Test
  void addsAndRemovesServiceWithoutTouchingAnother() throws Exception {
    start();
    Link link = logIn(first);
    ScriptedNode other = closeLater(new ScriptedNode());
    other.promote("localhost:" + second.getLocalPort());
    RouterConfig.Service kept = config("127.0.0.1").services().getFirst();
    router.reconfigure(config(kept, service("CRM", 0, List.of(other.url()), "localhost")));
    InetSocketAddress address = router.writeAddress("crm");
    Link crm = logIn(connect(address), second, 0);
    router.reconfigure(config(kept));
    crm.expectBothClosed();
    link.exchange(AUTOCOMMIT);
  }

  @Test
  void changesNothingIfPortIsTaken() throws Exception {
    start();
    Link link = logIn(first);
    RouterConfig taken =
        config(service("crm", second.getLocalPort(), List.of(node.url()), "127.0.0.1"));
    String message = assertThrows(IOException.class, () -> router.reconfigure(taken)).getMessage();
    assertTrue(message.startsWith("cannot listen on localhost:" + second.getLocalPort()), message);
    link.exchange(AUTOCOMMIT);
    logIn(first);
  }

  @Test
  void usesSavedWriterOnlyOnceEveryNodeHasFailedToNameOne() throws Exception {
    start();
    logIn(first);
    router.close();
    node.close();
    ScriptedNode uninformed = closeLater(new ScriptedNode());
    ServerSocket slowNode = listen();
    URI slow = URI.create("http://" + addressOf(slowNode));
    start(config(service(SERVICE, 0, List.of(node.url(), uninformed.url(), slow), "127.0.0.1")));
    Socket waiting = connect();
    Socket request = accept(slowNode);
    expectNoConnection(first);
    slowNode.close();
    request.close();
    logIn(waiting, first, 0);
    await(() -> metric("nodes_reachable", "") == 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"observed=true", "state"})
  void savesNoWriterThatMayNotBeFenced(String change) throws Exception {
    Files.writeString(stateDirectory.resolve(SERVICE + ".writer"), addressOf(first));
    node.set(change);
    start();
    logIn(first);
    router.close();
    node.close();
    start();
    connect();
    expectNoConnection(first);
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.1, 192.0.2.2, '', needs a list of client networks",
    "127.0.0.1, 192.0.2.2, 10.0.0.0/8, 127.0.0.1 is this host",
    "192.0.2.1, localhost:3306, 10.0.0.0/8, localhost:3306 is this host",
    "192.0.2.1, 192.0.2.2, 10.1/16, must look like",
    "192.0.2.1, 192.0.2.2, 10.0.0.0/33, must look like"
  })
  void refusesUnsafeListeningBeyondLoopback(
      String nodeHost, String server, String network, String problem) {
    var service = service(SERVICE, 0, List.of(URI.create("http://" + nodeHost)), server);
    RouterConfig config = beyondLoopback(service, network.isEmpty() ? List.of() : List.of(network));
    String message =
        assertThrows(IllegalArgumentException.class, () -> Router.check(config)).getMessage();
    assertTrue(message.contains(problem), message);
  }

  @ParameterizedTest
  @CsvSource({
    "10.1.8.9, false, true",
    "2001:db8::9, false, true",
    "10.1.9.1, false, false",
    "2001:db9::9, false, false",
    "10.1.8.9, true, false",
    "127.0.0.1, true, true"
  })
  void admitsOnlyListedClients(String client, boolean onDatabaseHost, boolean allowed) {
    var service = service(SERVICE, 0, List.of(URI.create("http://192.0.2.1")), "192.0.2.0/24");
    var access = new ClientAccess(beyondLoopback(service, List.of("10.1.8.0/24", "2001:db8::/64")));
    assertEquals(
        allowed,
        access.allows(new InetSocketAddress(InetAddress.ofLiteral(client), 1), onDatabaseHost));
  }

  @Test
  void discoversPoolAndNamesFailedNodes() throws Exception {
    node.set("pool=192.0.2.1:3306,192.0.2.2:3306");
    URI down = URI.create("http://" + addressOf(second));
    second.close();
    var discovery = ServiceDiscovery.read(service(SERVICE, 0, List.of(down, node.url())));
    assertEquals(List.of("192.0.2.1:3306", "192.0.2.2:3306"), discovery.pool());
    assertEquals(Set.of(down), discovery.failures().keySet());
  }

  private static RouterConfig beyondLoopback(RouterConfig.Service service, List<String> networks) {
    return new RouterConfig(
        List.of(service),
        InetAddress.ofLiteral("0.0.0.0"),
        networks,
        OptionalInt.empty(),
        Optional.empty());
  }
}
