package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.ProcessLauncher;
import dev.mpp.node.DataDirectory;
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

/** Tests the demo's instructions and startup checks without running a database server. */
@EnabledOnOs(OS.LINUX)
@Timeout(60)
class DemoBeforeStartIT {
  @TempDir private Path folder;

  @Test
  void theGuideNamesTheActiveSite() {
    String text = InteractiveDemo.guide(LabSite.SITE2, LabPorts.demo(0), "p", Path.of("r"));
    assertTrue(text.contains("./mpp demo kill mysql site2"), text);
    assertTrue(text.contains("dig @127.0.2.1 -p 15353 db.example.com "), text);
    assertTrue(text.contains("-h 127.0.0.1 -P 13306 "), text);
    assertTrue(text.contains("http://127.0.1.1:17480/ "), text);
    assertTrue(text.contains("./mpp status") && text.contains("./mpp watch"), text);
    assertFalse(text.contains("kill mysql site1"), text);
    assertFalse(text.contains("${"), text);
  }

  @Test
  void rejectsChangedPortOffsetOnlyAfterPreparation() throws IOException {
    LabDirectory home = new LabDirectory(folder);
    Demo.requireUnchangedOption(home, "port-offset", 0);
    Demo.requireUnchangedOption(home, "port-offset", 1000);
    assertEquals("1000", Files.readString(folder.resolve("port-offset")));
    LabDirectory.write(folder.resolve("site1/mysql-prepared"), "");
    Demo.requireUnchangedOption(home, "port-offset", 1000);
    var error =
        assertThrows(
            LabException.class, () -> Demo.requireUnchangedOption(home, "port-offset", 2000));
    assertTrue(String.valueOf(error.getMessage()).contains("--port-offset 1000"));
  }

  @Test
  void rejectsDataOfTheOtherFlavor() {
    LabDirectory home = new LabDirectory(folder);
    Demo.requireUnchangedFlavor(home, LabFlavor.MYSQL);
    LabDirectory.write(folder.resolve("site1/mysql-prepared"), "");
    Demo.requireUnchangedFlavor(home, LabFlavor.MARIADB);
    var error =
        assertThrows(LabException.class, () -> Demo.requireUnchangedFlavor(home, LabFlavor.MYSQL));
    assertTrue(String.valueOf(error.getMessage()).contains("created by MariaDB"));
  }

  @Test
  void detectsOperatorPortInUse() throws IOException {
    LabPorts ports = LabPorts.demo(7_770);
    try (ServerSocket taken = new ServerSocket()) {
      taken.bind(
          new InetSocketAddress(InetAddress.ofLiteral(LabSite.SITE1.address()), ports.operator()));
      var error =
          assertThrows(LabException.class, () -> Demo.requireFreePorts(LabTopology.demo(ports)));
      assertTrue(String.valueOf(error.getMessage()).contains("127.0.1.1:" + ports.operator()));
    }
  }

  @Test
  void aStoppedProcessIsFrozen() {
    ChildProcess child =
        new ProcessLauncher(folder.resolve("records"))
            .start("sleeper", List.of("sleep", "50"), Map.of(), folder, folder.resolve("log"));
    assertFalse(child.isFrozen());
    child.freeze();
    Awaitility.await().atMost(java.time.Duration.ofSeconds(5)).until(child::isFrozen);
    child.thaw();
    Awaitility.await().atMost(java.time.Duration.ofSeconds(5)).until(() -> !child.isFrozen());
    child.kill();
  }

  @Test
  void offersResetForDataOfAnotherVersion() throws IOException {
    LabDirectory home = new LabDirectory(folder);
    LabDirectory.write(folder.resolve("site2/data/mpp.db"), "");
    var error = assertThrows(LabException.class, () -> Demo.requireCurrentDataFormat(home));
    assertTrue(String.valueOf(error.getMessage()).contains("./mpp demo reset"));
    LabDirectory.write(folder.resolve("site2/data/format"), DataDirectory.FORMAT + "\n");
    Demo.requireCurrentDataFormat(home);
    LabDirectory.write(folder.resolve("site2/data/format"), (DataDirectory.FORMAT + 1) + "\n");
    assertThrows(LabException.class, () -> Demo.requireCurrentDataFormat(home));
    Demo.reset(home);
    Demo.requireCurrentDataFormat(home);
  }
}
