package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which starts of a node do without the parser of the command line, and what a check prints. */
final class DaemonTest {
  private static Optional<Daemon> plain(String words) {
    return Daemon.plain(words.split(" "));
  }

  private static Daemon daemon(NodeProcess.Start start, boolean observe) {
    return new Daemon(
        Path.of("mpp.yml"),
        Optional.of("site1"),
        Optional.of("b"),
        Optional.empty(),
        start,
        observe);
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
        Optional.of(
            new Daemon(Path.of("mpp.yml"), none, none, none, NodeProcess.Start.KNOWN, false)),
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

  /** One run tells of both: what is odd in the file, and what is wrong with what it names. */
  @Test
  void aCheckPrintsItsWarningsBeforeItFails(@TempDir Path dir) throws Exception {
    Files.writeString(dir.resolve("empty.pem"), "");
    Path file =
        Files.writeString(
            dir.resolve("mpp.yml"),
            """
            deployment: demo
            site: a
            sites: [{name: a, address: 127.0.1.1}]
            tls: {certificate: empty.pem, key: empty.pem, authority: empty.pem}
            services:
              - name: db.example.com
                mysql: {user: mpp, password-env: PATH}
                sites: [{site: a, addresses: [127.0.1.1], pool: "name:a;primary:127.0.1.1:13306"}]
            """);
    PrintStream out = System.out;
    PrintStream err = System.err;
    ByteArrayOutputStream both = new ByteArrayOutputStream();
    System.setOut(new PrintStream(both, true, StandardCharsets.UTF_8));
    System.setErr(System.out);
    try {
      assertEquals(2, plain("node --config " + file).orElseThrow().check());
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
    String said = both.toString(StandardCharsets.UTF_8);
    assertTrue(said.matches("(?s).*warning.* lists one site.*mpp node: tls: .*"), said);
  }
}
