package dev.mpp.cli.router;

import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.node.FreePorts;
import dev.mpp.router.RouterConfig.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which file {@code mpp router install} writes. The package test covers the units. */
final class RouterInstallTest {
  private static final String FIRST = "127.0.1.1:3306";
  private static final String SECOND = "127.0.2.1:3306";
  private static final String THIRD = "127.0.3.1:3306";

  @TempDir private Path folder;
  @AutoClose private final StubNode node = new StubNode(0, FIRST, SECOND);

  RouterInstallTest() throws IOException {}

  private Path file() {
    return folder.resolve("router.yml");
  }

  private CliResult install(String options, Object... values) {
    return mpp(("router install --config " + file() + " " + options).strip(), values);
  }

  private CliResult installService(String name, String options) {
    return install("--service " + name + " --nodes " + node.address() + " " + options);
  }

  private List<Service> readServices() throws Exception {
    return RouterFile.parse(file(), Files.readString(file()), Optional.empty()).services();
  }

  @Test
  void pinsThePoolAndFollowsItsChanges() throws Exception {
    int port = FreePorts.next();
    installService("db.example.com", "--port " + port)
        .assertExit(0)
        .assertOutContains(FIRST, SECOND, "writes  127.0.0.1:" + port);

    node.reportPool(THIRD, FIRST);
    install("--dry-run")
        .assertExit(0)
        .assertOutContains(THIRD + " (new)", "no longer to " + SECOND);
    assertEquals(List.of(FIRST, SECOND), readServices().getFirst().allowedServers());
    install("").assertExit(0);
    assertEquals(List.of(FIRST, THIRD), readServices().getFirst().allowedServers());
    assertEquals(port, readServices().getFirst().writePort());
  }

  @Test
  void keepsAnUpToDateFileWithItsComments() throws Exception {
    installService("db.example.com", "").assertExit(0);
    String text = Files.readString(Files.writeString(file(), "# mine", StandardOpenOption.APPEND));
    installService("db.example.com", "").assertExit(0).assertOutContains("Nothing to change");
    assertEquals(text, Files.readString(file()));
  }

  @Test
  void keepsTheOperatorsNetworks() throws Exception {
    installService("db.example.com", "--allow 127.0.1.0/24")
        .assertExit(0)
        .assertOutContains("--allow omits " + SECOND);
    install("").assertExit(0);
    assertEquals(List.of("127.0.1.0/24", SECOND), readServices().getFirst().allowedServers());
  }

  @Test
  void givesASecondServiceOtherPortsAndRemovesOnlyThatService() throws Exception {
    installService("db.example.com", "").assertExit(0);
    Service first = readServices().getFirst();
    installService("crm.example.com", "--port " + first.writePort())
        .assertExit(1)
        .assertErrContains("the writes of db.example.com and the writes of crm.example.com");
    installService("crm.example.com", "").assertExit(0).assertOutContains("is taken");
    assertTrue(readServices().getLast().writePort() > first.readPort().orElseThrow());

    mpp("router uninstall --service erp.example.com --config", file()).assertExit(1);
    mpp("router uninstall --service crm.example.com --config", file()).assertExit(0);
    assertEquals(List.of(first), readServices());
    mpp("router uninstall --dry-run --config", file()).assertExit(0);
    mpp("router uninstall --service db.example.com --config", file()).assertExit(0);
    assertFalse(Files.exists(file()));
  }

  @Test
  void asksForTheServersIfTheNodesAreOfRelease02() throws Exception {
    node.reportAsRelease02(FIRST);
    installService("db.example.com", "").assertExit(2).assertErrContains("--allow");
    installService("db.example.com", "--allow " + FIRST).assertExit(0);
    install("").assertExit(0).assertOutContains("MPP 0.2", "Nothing to change");
  }

  @Test
  void writesNothingAfterAnError() throws Exception {
    try (var other = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      installService("db.example.com", "--port " + other.getLocalPort())
          .assertExit(1)
          .assertErrContains("127.0.0.1:" + other.getLocalPort(), "in use");
    }
    installService("db.example.org", "").assertExit(3).assertErrContains("404");
    installService("db.example.org", "--allow " + FIRST).assertExit(3).assertErrContains("404");
    install("--service db.example.com --nodes 127.0.0.1:" + FreePorts.next()).assertExit(3);
    install("").assertExit(2).assertErrContains("--service");
    install("--service db.example.com").assertExit(2).assertErrContains("--nodes");
    installService("db.example.com", "--port 0").assertExit(2);
    installService("db.example.com", "--port 70000").assertExit(2).assertErrContains("--port");
    installService("db.example.com", "--listen 0.0.0.0").assertExit(2).assertErrContains("client");
    installService("db.example.com", "--token-file secret")
        .assertExit(2)
        .assertNeverPrints("secret");
    assertFalse(Files.exists(file()));
  }

  @Test
  void acceptsListedServersWhileTheNodesAreDown() {
    install("--service db.example.com --nodes 127.0.0.1:" + FreePorts.next() + " --allow " + FIRST)
        .assertExit(0)
        .assertOutContains("no answer from");
  }

  @Test
  void asksForTheOtherNodesIfOnlyOneIsListed() throws Exception {
    installService("db.example.com", "").assertExit(0).assertOutContains("list all with --nodes");
    try (var second = new StubNode(0, FIRST, SECOND)) {
      install("--service db.example.com --nodes " + node.address() + "," + second.address())
          .assertExit(0)
          .assertNeverPrints("list all");
    }
  }

  @Test
  void namesTheCauseIfAPortClosesWithoutAnAnswer() throws Exception {
    try (var other = new ServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.startVirtualThread(() -> closeAfterEachRequest(other));
      install("--service db.example.com --nodes 127.0.0.1:" + other.getLocalPort())
          .assertExit(3)
          .assertErrContains("closed without an answer", "https");
    }
  }

  private static void closeAfterEachRequest(ServerSocket listener) {
    while (!listener.isClosed()) {
      try (var client = listener.accept()) {
        client.shutdownOutput();
        client.getInputStream().readAllBytes();
      } catch (IOException _) {
        // The client has left, or the test has ended.
      }
    }
  }

  @Test
  void refersAnEmptyFileToTheRoutersReference() throws Exception {
    Files.writeString(file(), "");
    mpp("router --check --config", file()).assertExit(2).assertErrContains("reference/router.md");
  }

  @Test
  void keepsAnInvalidFile() throws Exception {
    Files.writeString(file(), "servics: []\n");
    installService("db.example.com", "").assertExit(2).assertErrContains("router.yml:1:1");
    mpp("router --check --config", file()).assertExit(2).assertErrContains("did you mean");
    assertEquals("servics: []\n", Files.readString(file()));
  }
}
