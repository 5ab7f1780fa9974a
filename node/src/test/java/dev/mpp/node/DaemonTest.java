package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which starts of a node do without the parser of the command line. */
final class DaemonTest {
  private static Optional<Daemon> plain(String words) {
    return Daemon.plain(words.split(" "));
  }

  private static Daemon daemon(NodeProcess.Start start, boolean observe) {
    return new Daemon(Path.of("mpp.yml"), Optional.of("site1"), Optional.of("b"), start, observe);
  }

  @Test
  void everyOptionOfADaemonIsUnderstoodInBothForms() {
    Optional<String> none = Optional.empty();
    assertEquals(
        Optional.of(daemon(NodeProcess.Start.BOOTSTRAP, false)),
        plain("node --config mpp.yml --site site1 --instance b --bootstrap"));
    assertEquals(
        Optional.of(daemon(NodeProcess.Start.JOIN, true)),
        plain("node --observe --join --instance=b --site=site1 --config=mpp.yml"));
    assertEquals(
        Optional.of(new Daemon(Path.of("mpp.yml"), none, none, NodeProcess.Start.KNOWN, false)),
        plain("node --config mpp.yml"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "node",
        "node restart --config mpp.yml",
        "node --config",
        "node --config=",
        "node --config --site site1",
        "node --config mpp.yml --config other.yml",
        "node --config mpp.yml --bootstrap --bootstrap",
        "node --config mpp.yml --bootstrap --join",
        "node --config mpp.yml --check",
        "node --config mpp.yml --help",
        "node --config mpp.yml --boot",
        "node --config @words",
        "node --config mpp\0.yml",
        "@words --config mpp.yml",
      })
  void allElseIsForTheParserWhichExplainsIt(String words) {
    assertEquals(Optional.empty(), plain(words));
  }
}
