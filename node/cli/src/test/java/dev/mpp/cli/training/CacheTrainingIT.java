package dev.mpp.cli.training;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds and installations only warn if a training run fails, so this test checks the runs. */
class CacheTrainingIT {
  @TempDir private Path directory;

  private String train(Class<?> main) throws Exception {
    String options = "-XX:TieredStopAtLevel=1 -Xlog:class+load:file=" + directory.resolve("loaded");
    ProcessBuilder training = TestProcesses.javaProcess(options, main, directory.toString());
    training.environment().put("MPP_CONFIG", directory.resolve("mpp.yml").toString());
    return TestProcesses.runForOutput(0, training);
  }

  @Test
  void commandsLoadNoServerAndNoSignedJar() throws Exception {
    String output = train(CommandCacheTraining.class);
    assertTrue(output.contains("SERVICE " + TrainingDeployment.SERVICE), output);
    String loaded = Files.readString(directory.resolve("loaded"));
    assertTrue(loaded.contains("sun.security.ssl.SSLEngineImpl "));
    assertFalse(loaded.contains("io.grpc.netty.NettyServer "));
    assertFalse(loaded.contains(" org.bouncycastle."));
  }

  @Test
  void nodesServeAndLoadTheDatabaseDriverButNoCa() throws Exception {
    TrainingCertificates.main(new String[] {directory.toString()});
    String output = train(NodeCacheTraining.class);
    assertTrue(output.contains("/api/v1/status: HTTP/1.1 200 OK"), output);
    String loaded = Files.readString(directory.resolve("loaded"));
    assertTrue(loaded.contains("com.mysql.cj.jdbc.result.ResultSetImpl "));
    assertFalse(loaded.contains("dev.mpp.certs.CertificateAuthority "));
  }
}
