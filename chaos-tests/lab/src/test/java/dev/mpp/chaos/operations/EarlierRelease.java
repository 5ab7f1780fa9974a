package dev.mpp.chaos.operations;

import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A released commit that the folder {@code releases} names. */
public enum EarlierRelease {
  /** The release from which a rolling upgrade is supported. */
  PREVIOUS("previous-commit"),
  /** The oldest release whose stored data must open. */
  FIRST("0.1.0/commit");

  private static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();

  private final String commitFile;

  EarlierRelease(String commitFile) {
    this.commitFile = commitFile;
  }

  /** Builds the release, unless its build is cached. */
  public LabNode.Program build() {
    String javaHome = System.getProperty("java.home");
    String commit = UncheckedIo.read(REPOSITORY.resolve("releases").resolve(commitFile)).strip();
    List<String> build =
        List.of(REPOSITORY.resolve("scripts/build-release-commit.sh").toString(), commit);
    String output =
        SystemCommands.execute(build, Map.of("JAVA_HOME", javaHome), REPOSITORY, "")
            .orFail("building the commit " + commit);
    return new LabNode.Program(
        List.of(output.lines().toList().getLast() + "/bin/mpp"),
        Map.of("JAVA_HOME", javaHome, "MPP_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
  }
}
