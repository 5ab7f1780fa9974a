package dev.mpp.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds and installations only warn if the training run fails, so this test checks it. */
class CacheTrainingIT {
  @Test
  void printsTheSampleStatusAndExits(@TempDir Path directory) throws Exception {
    ProcessBuilder training =
        TestProcesses.javaProcess("-Xshare:auto", CacheTraining.class, directory.toString());
    String output = TestProcesses.runForOutput(0, training);
    assertTrue(output.contains("192.0.2.1:3306"), output);
  }
}
