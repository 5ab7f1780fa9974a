package dev.mpp.node.config;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.config.SecretSource.Shape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests caching and rotation of secrets that come from files and commands. */
final class SecretIT {
  @TempDir private Path dir;
  private long nowNanos;

  private Secret inFile(Path path) {
    return new Secret("file", new SecretSource.FileSource(path, Shape.FIRST_LINE));
  }

  private void replaceAtomically(Path path, String text) throws IOException {
    Path fresh = Files.writeString(dir.resolve("fresh"), text);
    Files.move(fresh, path, StandardCopyOption.ATOMIC_MOVE);
  }

  @Test
  void rereadsChangedFileAndKeepsPreviousValue() throws Exception {
    Path file = dir.resolve("password");
    replaceAtomically(file, "first\n");
    Secret secret = inFile(file);
    assertEquals("first", secret.reveal());
    assertEquals(List.of(), secret.previousPasswords());
    replaceAtomically(file, "other\n");
    assertEquals("other", secret.reveal());
    assertEquals(List.of("first"), secret.previousPasswords());
    assertTrue(secret.refreshAfterRejection("first"), "there is another one already");
    assertFalse(secret.refreshAfterRejection("other"));
  }

  @Test
  void keepsValueWhileFileIsMissingOrEmpty() throws Exception {
    Path file = dir.resolve("password");
    assertThrows(IOException.class, () -> inFile(file).reveal());
    replaceAtomically(file, "first");
    Secret secret = inFile(file);
    assertEquals("first", secret.reveal());
    Files.writeString(file, "");
    assertEquals("first", secret.reveal());
    assertContains(secret.refreshAndGetProblem(), "is empty");
    Files.delete(file);
    assertEquals("first", secret.reveal());
    assertFalse(secret.refreshAndGetProblem().isEmpty());
    assertFalse(secret.refreshAfterRejection("first"));
    replaceAtomically(file, "second");
    assertEquals("", secret.refreshAndGetProblem());
    assertEquals("second", secret.reveal());
  }

  @Test
  void rerunsCommandWithBackoffAfterRejectedPassword() throws Exception {
    int[] runs = {0};
    String[] output = {"first"};
    Secret secret =
        new Secret(
            "command",
            new Secret.Source() {
              @Override
              public String read() {
                runs[0]++;
                return output[0];
              }

              @Override
              public boolean runsCommand() {
                return true;
              }
            },
            Optional.empty(),
            () -> nowNanos);
    assertEquals("first", secret.reveal());
    assertEquals("first", secret.reveal());
    assertEquals(1, runs[0]);
    nowNanos += Duration.ofHours(1).toNanos();
    for (int second = 0; second < 600; second++) {
      assertFalse(secret.refreshAfterRejection("first"));
      nowNanos += Duration.ofSeconds(1).toNanos();
    }
    assertTrue(runs[0] > 10 && runs[0] < 16, "ran " + runs[0] + " times in 10 minutes");
    output[0] = "second";
    nowNanos += Duration.ofMinutes(1).toNanos();
    assertTrue(secret.refreshAfterRejection("first"));
    assertEquals("second", secret.reveal());
    assertEquals(List.of("first"), secret.previousPasswords());
  }

  @Test
  void killsChildrenOfHungCommand() throws Exception {
    var command = List.of("sh", "-c", "sleep 600 & echo $! > pid; wait");
    assertThrows(
        IOException.class, new SecretSource.CommandSource(command, dir, Shape.WHOLE)::read);
    long pid = Long.parseLong(Files.readString(dir.resolve("pid")).strip());
    Awaitility.await("its child has ended")
        .atMost(Duration.ofSeconds(20))
        .until(() -> ProcessHandle.of(pid).flatMap(p -> p.info().command()).isEmpty());
  }

  @Test
  void rerunsCommandEveryTenMinutes() throws Exception {
    int[] runs = {0};
    Secret secret =
        new Secret("command", () -> "value " + runs[0]++, Optional.empty(), () -> nowNanos);
    assertEquals("value 0", secret.reveal());
    for (int minute = 0; minute < 30; minute++) {
      assertEquals("", secret.refreshAndGetProblem());
      nowNanos += Duration.ofMinutes(1).toNanos();
    }
    assertEquals(3, runs[0]);
    assertEquals("value 2", secret.reveal());
  }

  @Test
  void readsOptionalPreviousPasswordFile() throws Exception {
    Path previousFile = dir.resolve("previous");
    Secret secret = Secret.of("present").withPrevious(Optional.of(inFile(previousFile)));
    assertEquals(List.of(), secret.previousPasswords());
    replaceAtomically(previousFile, "old");
    assertEquals(List.of("old"), secret.previousPasswords());
    assertEquals("present", secret.reveal());
  }

  @Test
  void cachesTheOutputOfAConfiguredPasswordCommand(@TempDir Path directory) throws Exception {
    String text =
        ConfigFixtures.minimal()
            .replace("password-env: PATH", "password-command: [cat, secrets/mpp]");
    ConfigFixtures.writeSecret(directory, "first", "rw-------");
    Secret secret = ConfigFixtures.config(directory, text).services().getFirst().mysql().password();
    assertEquals("first", secret.reveal());
    ConfigFixtures.writeSecret(directory, "second", "rw-------");
    assertEquals("first", secret.reveal());
  }

  @Test
  void keepsByteOrderMarkInOutputOfCommandAndWarns() throws Exception {
    replaceAtomically(dir.resolve("password"), "\uFEFFhunter2\n");
    List<String> command = List.of("cat", "password");
    var source = new SecretSource.CommandSource(command, dir, Shape.FIRST_LINE);
    String value = new Secret("command cat", source).reveal();
    assertEquals("\uFEFFhunter2", value);
    String warning = source.findWarning(value).orElseThrow();
    assertContains(warning, "the output of cat has a byte order mark");
    assertFalse(warning.contains("hunter2"));

    assertEquals(Optional.empty(), source.findWarning("hunter2"));
    var keys = new SecretSource.CommandSource(command, dir, Shape.WHOLE);
    assertEquals(Optional.empty(), keys.findWarning("key \"a\" {\n};\n"));
  }
}
