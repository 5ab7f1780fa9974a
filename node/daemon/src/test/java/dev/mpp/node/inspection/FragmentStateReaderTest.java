package dev.mpp.node.inspection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.BundleLayout;
import dev.mpp.node.mysql.check.FragmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a node concludes from the records of {@code mpp config install}. */
class FragmentStateReaderTest {
  private static final ServerAddress SERVER = new ServerAddress("10.1.0.1", 3306);
  private static final String FRAGMENT = "conf.d/zz-mpp-after-adoption.cnf";

  @TempDir Path dir;

  @Test
  void reliesOnPendingMarkerIfNoLocationIsRecorded() throws IOException {
    assertEquals(FragmentState.UNKNOWN, read());
    write(BundleLayout.pendingMarkerOf(SERVER), "");
    assertEquals(FragmentState.MISSING, read());
  }

  @Test
  void acceptsFragmentThatAnotherToolInstalled() throws IOException {
    recordLocation();
    write(BundleLayout.pendingMarkerOf(SERVER), "");
    write(FRAGMENT, "[mysqld]\nsuper_read_only=1\n");
    assertEquals(FragmentState.INSTALLED, read());
  }

  @Test
  void noticesLaterChangeOrDeletion() throws IOException {
    recordLocation();
    write(FRAGMENT, "[mariadb]\nread_only=1\n");
    assertEquals(FragmentState.INSTALLED, read());
    write(FRAGMENT, "[mariadb]\n# read_only=1\nread_only=0\n");
    assertEquals(FragmentState.UNKNOWN, read());
    Files.delete(dir.resolve(FRAGMENT));
    assertEquals(FragmentState.MISSING, read());
  }

  @Test
  void reliesOnLastInstallationIfOptionDirectoryIsNotVisible() throws IOException {
    recordLocation();
    assertEquals(FragmentState.INSTALLED, read());
    write(BundleLayout.pendingMarkerOf(SERVER), "");
    assertEquals(FragmentState.MISSING, read());
  }

  private void recordLocation() throws IOException {
    write(BundleLayout.fragmentLocationOf(SERVER), dir.resolve(FRAGMENT) + "\n");
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(dir.resolve(name).resolve("..").normalize());
    Files.writeString(dir.resolve(name), text);
  }

  private FragmentState read() {
    return FragmentStateReader.read(dir.resolve("mpp.yml"), SERVER);
  }
}
