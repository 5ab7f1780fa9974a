package dev.mpp.release;

import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mpp config install} with a release's bundle where no node reports the mode. */
class ConfigInstallModeTest {
  @TempDir Path directory;
  private Path bundle;
  private Path options;

  @BeforeEach
  void copyBundle() throws Exception {
    bundle = FrozenFolder.all().getFirst().copyInto(directory).path().resolve("bundle/hosts/site1");
    options = Files.createDirectory(directory.resolve("conf.d"));
  }

  @Test
  void failsOnHostWithoutNodeUntilModeIsStated() {
    install(bundle.resolve("mysql/127.0.135.1_19316").toString()).assertExit(0);
    assertFailsUntilModeIsStated("");
  }

  /** The command waits 15 s for the node. */
  @Test
  void failsWhileNodeIsDownUntilModeIsStated() throws Exception {
    install(bundle.toString()).assertExit(0);
    Path data = Files.createDirectories(directory.resolve("etc/data/site1"));
    Files.writeString(data.resolve("format"), "2\n");
    assertFailsUntilModeIsStated(bundle.toString());
  }

  private void assertFailsUntilModeIsStated(String arguments) {
    Path fragment = options.resolve("zz-mpp-after-adoption.cnf");
    install(arguments).assertExit(1).assertErrContains("can restart writable", "--managed");
    assertFalse(Files.exists(fragment));

    install((arguments + " --managed").strip()).assertExit(0);
    assertTrue(Files.exists(fragment));
  }

  private CliResult install(String arguments) {
    return mpp(
        "config install --force --server 127.0.135.1:19316 --user %s --option-dir %s --config %s"
            + (" " + arguments).stripTrailing(),
        System.getProperty("user.name"),
        options,
        directory.resolve("etc/mpp.yml"));
  }
}
