package dev.mpp.node;

import static dev.mpp.Texts.assertContains;
import static dev.mpp.Texts.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * How the launchers keep Java's archives of classes: the part in bash, with a Java that is none.
 */
final class ClassArchiveTest {

  /**
   * Plays a node that starts, runs while an archive is made, and ends; prints its options. What it
   * loads is in $LOADED.
   */
  private static final String START =
      """
      source "$0"
      until_true() { until "$@"; do command sleep 0.02; done; }
      loaded() { [[ -s $file.classes || -s $file.linked ]]; }
      sleep() { until_true loaded; }
      java_options node --config none "${@:2}"
      class_path "$JAVA_HOME/mpp.jar"
      class_archive "$1"
      for option in "${flags[@]}"; do
        [[ $option != -XX:Dump*=* ]] || list=${option#*=}
      done
      if [[ -n ${list:-} ]]; then
        echo "$LOADED" >"$list"
        made_or_given_up() { [[ -e ${list%.classes}.jsa || ! -e $list ]]; }
        until_true made_or_given_up
        [[ ! -e $list ]] || echo "@cp what was linked" >>"$list"
      fi
      improved() { [[ -z $(find "$1" -name '*.linked' 2>/dev/null) ]]; }
      until_true improved "$1"
      printf '%s\\n' "${flags[@]}"
      """;

  @TempDir private Path folder;
  private String cache;
  private String loaded = "dev/mpp/node/api/OperatorServer";

  @BeforeEach
  void java() throws IOException {
    cache = folder.resolve("cache").toString();
    Files.createDirectories(folder.resolve("lib"));

    Files.writeString(folder.resolve("lib/modules"), "25");
    Files.writeString(folder.resolve("mpp.jar"), "1");
    Programs.script(
        folder.resolve("bin/java"),
        """
        for o; do
          case $o in
            *ListFile=*) list=${o#*=} ;;
            *ArchiveFile=*) archive=${o#*=} ;;
          esac
        done
        cp "$list" "$archive"
        """);
  }

  private String start(String cache, String... more) throws Exception {
    ProcessBuilder bash =
        new ProcessBuilder("bash", "-euo", "pipefail", "-c", START, Programs.JAVA_OPTIONS, cache);
    bash.command().addAll(List.of(more));
    bash.environment().putAll(Map.of("JAVA_HOME", folder.toString(), "LOADED", loaded));
    return Programs.output(0, bash)
        .lines()
        .filter(l -> l.contains("Class") || l.contains("Archive"))
        .findFirst()
        .orElse("");
  }

  @Test
  void theSecondStartHasWhatTheFirstMade() throws Exception {

    assertStartsWith(start(cache), "-XX:DumpLoadedClassList=" + cache + "/node-");
    String second = start(cache);
    assertStartsWith(second, "-XX:SharedArchiveFile=" + cache + "/node-");
    assertTrue(Files.exists(Path.of(second.replaceFirst(".*=", ""))));
  }

  @Test
  void theThirdStartKnowsWhatTheFirstHadLinked() throws Exception {

    start(cache);
    Path archive = Path.of(start(cache).replaceFirst(".*=", ""));
    assertContains(Files.readString(archive), "@cp");
    assertEquals("-XX:SharedArchiveFile=" + archive, start(cache));
    try (Stream<Path> left = Files.list(archive.getParent())) {
      assertEquals(List.of(archive), left.toList());
    }
  }

  @Test
  void aNodeThatCouldNotStartIsNoModel() throws Exception {

    String running = loaded;
    loaded = "dev/mpp/node/config/yaml/ConfigException";
    assertStartsWith(start(cache), "-XX:DumpLoadedClassList=");
    loaded = running;
    assertStartsWith(start(cache), "-XX:DumpLoadedClassList=");
    assertStartsWith(start(cache), "-XX:SharedArchiveFile=");
  }

  @Test
  void anUpgradeHasAnArchiveOfItsOwn() throws Exception {

    start(cache);
    String before = start(cache);
    Files.writeString(folder.resolve("mpp.jar"), "another one");
    assertStartsWith(start(cache), "-XX:DumpLoadedClassList=");
    String after = start(cache);
    assertStartsWith(after, "-XX:SharedArchiveFile=");
    assertNotEquals(before, after);
  }

  @Test
  void itStartsWithoutAFolderToo() throws Exception {
    assertEquals("", start(""));
    assertEquals("", start("/proc/none"));
  }

  @Test
  void whatLoadsLittleIsNoModel() throws Exception {
    assertEquals("", start(cache, "--check"));
  }
}
