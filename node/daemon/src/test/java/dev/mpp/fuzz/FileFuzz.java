package dev.mpp.fuzz;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Fuzz targets for files that users pass to commands. */
final class FileFuzz {

  private static final Path FOLDER = createTempFolder();

  private FileFuzz() {}

  private static Path createTempFolder() {
    try {
      Path folder = Files.createTempDirectory("mpp-fuzz");
      folder.toFile().deleteOnExit();
      return folder;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Loading must yield either a configuration or a non-empty list of problems. */
  static void config(byte[] input) throws IOException {
    Path file = Files.write(FOLDER.resolve("mpp.yml"), input);
    try {
      assertTrue(ConfigFile.load(file, Optional.empty()).config().sites().size() > 0);
    } catch (ConfigException e) {
      assertFalse(e.problems().isEmpty(), "refused without a reason");
    }
  }
}
