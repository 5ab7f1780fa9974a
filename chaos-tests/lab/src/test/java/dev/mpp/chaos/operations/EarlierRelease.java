package dev.mpp.chaos.operations;

import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.node.wire.FeatureLevel;
import java.lang.module.ModuleDescriptor;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** A release in the folder {@code releases} from which a rolling upgrade is supported. */
record EarlierRelease(String version) {
  private static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();
  private static final Path RELEASES = REPOSITORY.resolve("releases");

  static EarlierRelease findLast() {
    return findNewest(_ -> true);
  }

  /** Returns the last release of the previous minor version. */
  static EarlierRelease findPreviousMinor() {
    return findNewest(version -> !version.startsWith(FeatureLevel.CURRENT.release() + "."));
  }

  private static EarlierRelease findNewest(Predicate<String> condition) {
    return LabDirectory.files(RELEASES).stream()
        .filter(file -> file.endsWith("commit"))
        .map(file -> file.toFile().getParentFile().getName())
        .filter(condition)
        .max(Comparator.comparing(ModuleDescriptor.Version::parse))
        .map(EarlierRelease::new)
        .orElseThrow();
  }

  /** Returns the option with which this release's {@code mpp mysql prepare} replaces any schema. */
  String downgradeOption() {
    return version.equals("0.1.0") ? "" : " --allow-downgrade";
  }

  /** Builds the release, unless its build is cached. */
  LabNode.Program build() {
    String javaHome = System.getProperty("java.home");
    List<String> build =
        List.of(
            REPOSITORY.resolve("scripts/build-release-commit.sh").toString(),
            UncheckedIo.read(RELEASES.resolve(version).resolve("commit")).strip());
    String output =
        SystemCommands.execute(build, Map.of("JAVA_HOME", javaHome), REPOSITORY, "")
            .orFail("building the release " + version);
    return new LabNode.Program(
        List.of(output.lines().toList().getLast() + "/bin/mpp"),
        Map.of("JAVA_HOME", javaHome, "MPP_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
  }
}
