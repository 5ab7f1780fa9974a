package dev.mpp.chaos;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the installer's apt-get wrapper against a private, empty package database. */
final class AptLockIT {
  @TempDir Path root;
  private Process apt;

  @BeforeEach
  void createPackageDatabase() throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/apt-get")), "apt is not installed");
    Files.createDirectories(root.resolve("lists/partial"));
    Files.createDirectories(root.resolve("archives/partial"));
    Files.createFile(root.resolve("status"));
    Files.writeString(
        root.resolve("apt.conf"),
        """
        Dir "%1$s"; Dir::State "%1$s"; Dir::Cache "%1$s"; Dir::State::Status "%1$s/status";
        """
            .formatted(root));
  }

  @AfterEach
  void stopApt() {
    if (apt != null) {
      apt.destroy();
    }
  }

  @ParameterizedTest
  @CsvSource({"update, lists/lock", "install, lock-frontend"})
  void continuesWhenLockIsReleased(String operation, String lockFile) throws Exception {
    try (FileChannel file = FileChannel.open(root.resolve(lockFile), CREATE, WRITE)) {
      file.lock();
      startApt(operation);
      await().until(() -> !apt.isAlive() || readOutput().contains("Waiting"));
      assertTrue(apt.isAlive(), readOutput());
    }
    await().until(() -> !apt.isAlive());
    assertEquals(0, apt.exitValue(), readOutput());
  }

  @Test
  void reportsOtherErrorsWithoutWaiting() throws Exception {
    startApt("misspelled");
    await().until(() -> !apt.isAlive());
    assertEquals(100, apt.exitValue());
    assertTrue(readOutput().contains("Invalid operation misspelled"), readOutput());
  }

  private void startApt(String operation) throws IOException {
    var builder = new ProcessBuilder("../../scripts/apt-get-when-unlocked.sh", "-qq", operation);
    builder.environment().put("APT_CONFIG", root.resolve("apt.conf").toString());
    apt = builder.redirectErrorStream(true).redirectOutput(root.resolve("output").toFile()).start();
  }

  private String readOutput() throws IOException {
    return Files.readString(root.resolve("output"));
  }
}
