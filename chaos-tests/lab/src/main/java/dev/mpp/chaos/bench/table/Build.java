package dev.mpp.chaos.bench.table;

import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A build of MPP, which runs through its own launcher and JVM options.
 *
 * @param root contains {@code bin}, {@code lib} and {@code lab}
 * @param cache the directory of the node's start-up cache
 */
record Build(Path root, Path cache) {
  /** Builds the directory first if it is a checkout, and empties the cache. */
  static Build of(Path directory, Path cache) {
    Path root = directory.toAbsolutePath().normalize();
    if (Files.isRegularFile(root.resolve("mpp"))) {
      SystemCommands.run(root + "/mpp", "--version");
      root = UncheckedIo.get(root.resolve("chaos-tests/target/run")::toRealPath);
    }
    if (!Files.isExecutable(root.resolve("bin/mpp"))) {
      throw new LabException(root + " is neither a checkout nor a build of MPP");
    }
    LabDirectory.deleteRecursively(cache);
    return new Build(root, cache);
  }

  Program program(String javaOptions) {
    return new Program(
        List.of(root + "/bin/mpp"),
        Map.of(
            "JAVA_HOME", System.getProperty("java.home"),
            "MPP_CACHE", cache.toString(),
            "MPP_JAVA_OPTS", javaOptions));
  }

  /** Runs nodes with the build's own {@code StubServer}, so that no database server is needed. */
  Program withSimulatedServers(String hosts, Path positionsFile) {
    // The launcher would expand a wildcard that it could match, but not this list.
    return program(
        "-Dmpp.stub.hosts=%s -Dmpp.stub.positions=%s -cp %3$s/lab/*:%3$s/lib/* %4$s"
            .formatted(hosts, positionsFile, root, "dev.mpp.chaos.bench.StubServer"));
  }
}
