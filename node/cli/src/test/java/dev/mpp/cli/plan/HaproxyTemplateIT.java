package dev.mpp.cli.plan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.TestProcesses;
import dev.mpp.node.FreePorts;
import dev.mpp.testsupport.RoutingPrograms;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the generated haproxy.cfg on HAProxy 3, and on HAProxy 2 if it is installed. */
final class HaproxyTemplateIT {
  private static final Pattern CHECK_COUNT = Pattern.compile("/127\\S+ .*http_req_cnt=(\\d+)");

  @TempDir private Path directory;
  private final CloseableStack resources = new CloseableStack();
  private final int writePort = FreePorts.next();
  private final int readPort = FreePorts.next();
  private final int checkPort = FreePorts.next();
  private int adminPort;
  private ScriptedDeployment deployment;

  static Stream<Path> programs() {
    return Stream.concat(
        Stream.of(RoutingPrograms.haproxy3()), RoutingPrograms.haproxy2().stream());
  }

  @BeforeEach
  void createDeployment() throws IOException {
    deployment = resources.add(new ScriptedDeployment());
  }

  @AfterEach
  void stop() throws Exception {
    resources.close();
  }

  /** Starts HAProxy with a shorter check interval. */
  private Process start(Path program, String... options) throws IOException {
    adminPort = FreePorts.next();
    Files.writeString(
        directory.resolve("haproxy.cfg"),
        "global\n  maxconn 100\n  stats socket 127.0.0.1:%d\n".formatted(adminPort)
            + deployment
                .readTemplate("haproxy.cfg")
                .replace("/run/haproxy", directory.toString())
                .replace("inter 1s", "inter 200ms")
                .replaceAll("\\b7481\\b", String.valueOf(checkPort))
                .replace("bind :3306", "bind 127.0.0.1:" + writePort)
                .replace("bind :3307", "bind 127.0.0.1:" + readPort));
    var command = new ProcessBuilder(program.toString(), "-db", "-f", "haproxy.cfg");
    command.command().addAll(List.of(options));
    Process process =
        command
            .directory(directory.toFile())
            .redirectError(directory.resolve("log").toFile())
            .start();
    resources.<AutoCloseable>add(() -> process.destroyForcibly().waitFor());
    await().ignoreExceptions().until(() -> runCommand("show info").contains("Version"));
    return process;
  }

  private String runCommand(String command) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", adminPort)) {
      socket.getOutputStream().write((command + "\n").getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  /** Returns the states of the first and the second server, such as "UP, DOWN". */
  private String readStates(String listener) throws IOException {
    return String.join(
        ", ",
        runCommand("show stat " + listener + " 4 -1")
            .strip()
            .lines()
            .skip(1)
            .map(line -> line.split(",", -1)[17])
            .toList());
  }

  private void awaitWriters(String states) {
    await().untilAsserted(() -> assertEquals(states, readStates("db.example.com")));
  }

  /** Waits until the checks of all four servers have run often enough to change their states. */
  private void awaitChecks() {
    List<Integer> before = await().until(this::readCheckCounts, counts -> counts.size() == 4);
    await()
        .until(
            this::readCheckCounts,
            counts -> Stream.of(0, 1, 2, 3).allMatch(i -> counts.get(i) >= before.get(i) + 3));
  }

  private List<Integer> readCheckCounts() throws IOException {
    return CHECK_COUNT
        .matcher(runCommand("show table mpp"))
        .results()
        .map(count -> Integer.valueOf(count.group(1)))
        .toList();
  }

  /** Opens several sessions at once, so that round robin would reach both servers. */
  private Socket assertConnectsTo(String server) throws IOException {
    List<Socket> sessions = List.of(connect(), connect(), connect());
    for (Socket session : sessions) {
      assertEquals(
          server,
          new BufferedReader(new InputStreamReader(session.getInputStream(), UTF_8)).readLine());
    }
    return sessions.getFirst();
  }

  private Socket connect() throws IOException {
    Socket socket = resources.add(new Socket("127.0.0.1", writePort));
    socket.setSoTimeout(30_000);
    return socket;
  }

  @ParameterizedTest
  @MethodSource("programs")
  void keepsRoutingWithoutAnswersAndAcrossReloadButDropsDeadServer(Path program) throws Exception {
    deployment.answer("DOWN", "UP");
    Process old = start(program);
    awaitWriters("DOWN, UP");
    awaitChecks();
    Socket session = assertConnectsTo(deployment.second);
    deployment.answer("UNKNOWN", "overloaded");
    awaitChecks();
    deployment.stopNodes();
    awaitChecks();
    session.getOutputStream().write('x');
    assertEquals('x', session.getInputStream().read());

    Files.writeString(directory.resolve("server-state"), runCommand("show servers state"));
    start(program, "-sf", String.valueOf(old.pid()));
    assertEquals("DOWN, UP", readStates("db.example.com"));
    awaitChecks();
    assertConnectsTo(deployment.second);
    assertEquals("DOWN, UP", readStates("ro.db.example.com"));

    deployment.stopServer(deployment.second);
    awaitWriters("DOWN, DOWN");
    deployment.startServer(deployment.second);
    awaitWriters("DOWN, UP");
  }

  @ParameterizedTest
  @MethodSource("programs")
  void newWriterReplacesRememberedWriterUnlessBothAreWriters(Path program) throws Exception {
    start(program);
    awaitWriters("DOWN, DOWN");
    deployment.answer("UP", "UNKNOWN");
    awaitWriters("UP, DOWN");
    deployment.answer("UNKNOWN", "UP");
    awaitWriters("DOWN, UP");
    deployment.answer("UP", "UP");
    awaitWriters("UP, UP");
    awaitChecks();
    deployment.answer("UNKNOWN", "UNKNOWN");
    awaitChecks();
    assertEquals("UP, UP", readStates("db.example.com"));
    deployment.answer("DOWN", "UNKNOWN");
    awaitWriters("DOWN, UP");
  }

  @ParameterizedTest
  @MethodSource("programs")
  void sendsNoWriteToStandbyAfterStartWithoutStateFile(Path program) throws Exception {
    deployment.answer("UP", "DOWN");
    start(program);
    assertConnectsTo(deployment.first);
  }

  /** Runs in its own network namespace, with one idle session and one that sends a request. */
  @ParameterizedTest
  @MethodSource("programs")
  void oldProcessClosesSessionsToVanishedHost(Path program) throws Exception {
    assumeTrue(
        new ProcessBuilder("unshare", "-rnpf", "true").start().waitFor() == 0, "no namespaces");
    String script =
        """
        set -e
        PATH=$PATH:/usr/sbin
        ip link set lo up
        ip address add 10.1.0.1 dev lo
        ip address add 10.1.0.10 dev lo
        cat >hosts.cfg <<END
        global
          stats socket 10.1.0.1:3305
          stats timeout 1h
        frontend node
          bind 10.1.0.10:7480
          mode http
          http-request return content-type text/plain string "UP "
        END
        "$0" -D -n 100 -f hosts.cfg
        sed 's/10.1.0.1:3306/10.1.0.1:3305/g; /10.[23].0.1/d' "$1" >haproxy.cfg
        "$0" -D -n 100 -f haproxy.cfg -p pid
        exec 3<>/dev/tcp/127.0.0.1/3306 4<>/dev/tcp/127.0.0.1/3306
        for session in 3 4; do echo prompt >&$session; read -r -t 20 -u $session; done
        "$0" -D -n 100 -f haproxy.cfg -sf "$(cat pid)"
        nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; }; add rule ip cut in ip daddr 10.1.0.1 drop'
        echo help >&4
        for session in 3 4; do timeout 20 cat <&$session || [ $? != 124 ]; done
        """;
    String template = Path.of("../../deploy/integrations/haproxy.cfg").toAbsolutePath().toString();
    TestProcesses.runForOutput(
        0,
        new ProcessBuilder(
                "unshare",
                "-rnpf",
                "--kill-child",
                "bash",
                "-c",
                script,
                program.toString(),
                template)
            .directory(directory.toFile()));
  }
}
