package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launchers give a witness less memory, whatever way {@code mpp.yml} is written. */
final class WitnessOptionsTest {

  @TempDir private Path folder;

  /** Of which kind of node the archive of classes would be. */
  private String kind(String yaml, String... more) throws Exception {
    Path file = Files.writeString(folder.resolve("mpp.yml"), yaml);
    String script = "source \"$0\"; java_options node --config \"$@\"; echo \"$archive\"";
    ProcessBuilder bash =
        new ProcessBuilder(
            "bash", "-euo", "pipefail", "-c", script, Programs.JAVA_OPTIONS, file.toString());
    bash.command().addAll(List.of(more));
    return Programs.output(0, bash).strip();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        """
        sites:
          - name: a
            address: 192.0.2.1
          - name: w
            address: 192.0.2.3
            witness: true # votes only
        """,
        """
        sites:
          - {name: a, address: 192.0.2.1, ports: {http: 1}}
          - {name: w, address: 192.0.2.3, ports: {http: 1}, witness: true}
        """,
        """
        sites: [{name: a, address: 192.0.2.1}, {name: w, address: 192.0.2.3, witness: true}]
        """,
        """
        sites: [
          {name: a, address: 192.0.2.1, ports: {http: 1, dns: 2}},
          {witness: true, name: w, address: 192.0.2.3, ports: {http: 1}}
        ]
        """,
        """
        "sites": [ { "name": "a", "address": "192.0.2.1" },
          { "name": "w", "address": "192.0.2.3", "witness": true } ]
        """,
      })
  void theWitnessIsFoundAndNobodyElse(String sites) throws Exception {
    assertEquals("witness", kind("site: w\n" + sites));
    assertEquals("node", kind("site: a\n" + sites));
    assertEquals("witness", kind("site: a\n" + sites, "--site", "w"));
  }

  /** In German a refused connection was not known for one, and a failover took 8 s. */
  @Test
  void noNodeGetsTheLanguageOfItsHost() throws Exception {
    String script = "source \"$0\"; printenv LC_ALL LANGUAGE";
    var bash = new ProcessBuilder("bash", "-c", script, Programs.JAVA_OPTIONS);
    bash.environment().put("LANGUAGE", "de");
    assertEquals("C.UTF-8\nC\n", Programs.output(0, bash));
  }

  @Test
  void whatIsNotUnderstoodIsASiteWithServers() throws Exception {
    assertEquals("node", kind("site: w\n"));
    assertEquals("node", kind("site: w\nsites: [{name: w, witness: false}]\n"));
  }
}
