package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Children;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Trouble;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What the demo says and refuses without a server. */
@EnabledOnOs(OS.LINUX)
@Timeout(60)
class DemoBeforeStartIT {
  @TempDir private Path folder;

  @Test
  void theGuideNamesTheActiveSite() {
    String text = Interactive.guide(Site.SITE2, Ports.demo(0), "p", Path.of("r"));
    assertTrue(text.contains("./mpp demo kill mysql site2"), text);
    assertTrue(text.contains("dig @127.0.2.1 -p 15353 mysql.eraser.test "), text);
    assertTrue(text.contains("http://127.0.1.1:17480/ "), text);
    assertTrue(text.contains("./mpp status") && text.contains("./mpp watch"), text);
    assertFalse(text.contains("kill mysql site1"), text);
    assertFalse(text.contains("${"), text);
  }

  @Test
  void anotherOffsetIsRefusedOnlyWhenSomethingWasMade() throws IOException {
    Folder home = new Folder(folder);
    Demo.same(home, "port-offset", 0);
    Demo.same(home, "port-offset", 1000);
    assertEquals("1000", Files.readString(folder.resolve("port-offset")));
    Folder.write(folder.resolve("site1/mysql-prepared"), "");
    Demo.same(home, "port-offset", 1000);
    var refused = assertThrows(Trouble.class, () -> Demo.same(home, "port-offset", 2000));
    assertTrue(String.valueOf(refused.getMessage()).contains("--port-offset 1000"));
  }

  @Test
  void aTakenOperatorPortIsFound() throws IOException {
    Ports ports = Ports.demo(7_770);
    try (ServerSocket taken = new ServerSocket()) {
      taken.bind(
          new InetSocketAddress(InetAddress.ofLiteral(Site.SITE1.address()), ports.operator()));
      var refused = assertThrows(Trouble.class, () -> Demo.free(Production.demo(ports)));
      assertTrue(String.valueOf(refused.getMessage()).contains("127.0.1.1:" + ports.operator()));
    }
  }

  @Test
  void aStoppedProcessIsFrozen() {
    Child child =
        new Children(folder.resolve("records"))
            .start("sleeper", List.of("sleep", "50"), Map.of(), folder, folder.resolve("log"));
    assertFalse(child.frozen());
    child.freeze();
    Awaitility.await().atMost(java.time.Duration.ofSeconds(5)).until(child::frozen);
    child.thaw();
    Awaitility.await().atMost(java.time.Duration.ofSeconds(5)).until(() -> !child.frozen());
    child.kill();
  }
}
