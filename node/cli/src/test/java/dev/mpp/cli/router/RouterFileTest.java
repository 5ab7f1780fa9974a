package dev.mpp.cli.router;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.router.RouterConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the syntax of {@code router.yml}, and that its reference page matches the code. */
final class RouterFileTest {
  private static final Path REFERENCE = Path.of("../../docs/reference/router.md");

  @TempDir private Path folder;

  private RouterConfig parse(String text) throws ConfigException {
    return RouterFile.parse(folder.resolve("router.yml"), text, Optional.empty());
  }

  private List<String> listProblems(String text) {
    return assertThrows(ConfigException.class, () -> parse(text)).problems().stream()
        .map(problem -> problem.line() + ":" + problem.column() + " " + problem.message())
        .toList();
  }

  private static Set<String> findAll(String regex, String text) {
    return Pattern.compile(regex)
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void readsTheExampleOfTheReferenceAlsoAsSavedOnWindows() throws Exception {
    String example = Files.readString(REFERENCE).split("```(yaml)?\n", -1)[1];
    RouterConfig config = parse(example);
    assertEquals(URI.create("http://10.1.0.10:7480"), config.services().getFirst().nodes().get(0));
    assertEquals(config, parse("\uFEFF" + example.replace("\n", "\r\n")));
  }

  @Test
  void readsWhatItWrites() throws Exception {
    Path token = Files.writeString(folder.resolve("a \"token\": #1"), "secret");
    RouterConfig config =
        parse(
            """
            listen: "::"
            clients: 2001:db8::/64
            services:
              - name: DB.example.com.
                nodes: ["[2001:db8::10]", "node2:8443", "https://node3/"]
                port: 3306
                allow: ["[2001:db8::1]:3306", 10.1.0.0/28]
                token-file: 'a "token": #1'
            """);
    RouterConfig.Service service = config.services().getFirst();
    assertEquals("db.example.com", service.name());
    assertEquals(Optional.of(token), service.tokenFile());
    assertEquals(
        "[https://[2001:db8::10]:7443, https://node2:8443, https://node3:7443]",
        service.nodes().toString());
    assertEquals(config, parse(RouterFile.render(config)));
  }

  @Test
  void reportsAllProblemsWithTheirPositions() {
    assertEquals(
        List.of(
            "1:1 clients is missing or empty",
            "2:1 unknown key \"metric-port\"",
            "5:13 nodes has an entry that is not a node's address",
            "7:16 port 3306 is also on line 6",
            "8:13 allow has the value \"10.1.0\", which is not a server or a network",
            "9:5 allow is missing or empty",
            "9:11 service db.example.com is also on line 4",
            "10:5 nodes is missing or empty",
            "11:11 port has the value \"65536\", which is not a port",
            "12:14 ca-file does not name a file",
            "13:5 a service must be a mapping, but is a single value"),
        listProblems(
            """
            listen: 10.1.8.5
            metric-port: 7490
            services:
              - name: db.example.com
                nodes: [10.1.0.10:0]
                port: 3306
                read-port: 3306
                allow: [10.1.0]
              - name: db.example.com
                nodes: []
                port: 65536
                ca-file: missing.pem
              - crm.example.com
            """));
  }

  @Test
  void repeatsNoMisplacedSecret() {
    String problems =
        listProblems(
                """
                services:
                  - {name: db.example.com, port: 1, allow: a, nodes: "https://u:secret@a",
                     token-file: secret}
                """)
            .toString();
    assertContains(problems, "nodes has", "token-file does");
    assertNotContains(problems, "secret");
  }

  @Test
  void referenceListsExactlyTheKeys() throws IOException {
    Set<String> keys = new TreeSet<>(RouterFile.KEYS);
    keys.addAll(RouterFile.SERVICE_KEYS);
    assertEquals(keys, findAll("(?m)^\\| `([a-z-]+)` \\|", Files.readString(REFERENCE)));
  }

  @Test
  void referenceListsExactlyTheMetrics() throws IOException {
    Path source = Path.of("../../router/src/main/java/dev/mpp/router/RouterMetrics.java");
    assertEquals(
        findAll("\\badd\\(\\s*\"(\\w+)\"", Files.readString(source)),
        findAll("(?m)^\\| `mpp_router_(\\w+)`", Files.readString(REFERENCE)));
  }
}
