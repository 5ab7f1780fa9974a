package dev.mpp.checkpoints;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests the ICMP probe in a private network namespace, where the test controls the kernel's
 * permissions.
 */
class IcmpNamespaceIT {
  /** Needs no setup, because a new namespace allows no group to open ping sockets. */
  private static final String NO_PING_GROUPS = "";

  private static final String WITHOUT_CAP_NET_RAW = "exec setpriv --bounding-set -net_raw \"$@\"";
  private static final String WITH_CAP_NET_RAW = "exec \"$@\"";

  @BeforeAll
  static void assumeNamespacesAvailable() throws Exception {
    assumeTrue(
        run(List.of("unshare", "-rnm", "setpriv", "--bounding-set", "-net_raw", "true")).exitCode
            == 0,
        "no network namespaces for this user here");
  }

  record CommandExit(int exitCode, String output) {}

  static CommandExit run(List<String> command) throws Exception {
    Process process;
    try {
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException e) {
      return new CommandExit(127, String.valueOf(e.getMessage()));
    }
    try {
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertTrue(process.waitFor(30, TimeUnit.SECONDS), "it does not end");
      return new CommandExit(process.exitValue(), output.strip());
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * Probes {@code host} in a new namespace, after running the shell commands in {@code setup}.
   *
   * @return whether ICMP is unavailable to the process, whether the probe succeeded, and its
   *     message
   */
  private static List<String> ping(String setup, String launchCommand, String host)
      throws Exception {
    return ping(ProbeTestSupport.LONG_TIMEOUT, setup, launchCommand, host);
  }

  private static List<String> ping(
      Duration timeout, String setup, String launchCommand, String host) throws Exception {
    String script = "ip link set lo up; cd /proc/sys/net/ipv4; " + setup + " " + launchCommand;
    String output =
        runInNamespace(script, IcmpProbeMain.class, host, Long.toString(timeout.toMillis()));
    List<String> parts = List.of(output.split("\\|"));
    assertEquals(4, parts.size(), output);
    assertTrue(Long.parseLong(parts.getLast()) <= timeout.toMillis() + 5000, output);
    return parts.subList(0, 3);
  }

  /**
   * Runs a shell script in a new namespace and returns its output. The script starts the Java class
   * {@code main} with {@code "$@"} and must exit with 0.
   */
  static String runInNamespace(String script, Class<?> main, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("unshare", "-rnm", "sh", "-ec", script, "sh"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "-Dslf4j.internal.verbosity=ERROR",
            "-Xmx64m",
            "-XX:TieredStopAtLevel=1"));
    command.addAll(
        List.of("-cp", toAbsoluteClassPath(System.getProperty("java.class.path")), main.getName()));
    command.addAll(List.of(arguments));
    CommandExit result = run(command);
    assertEquals(0, result.exitCode, result.output);
    return result.output;
  }

  private static String toAbsoluteClassPath(String classPath) {
    List<String> entries = new ArrayList<>();
    for (String part : classPath.split(java.io.File.pathSeparator)) {
      entries.add(Path.of(part).toAbsolutePath().toString());
    }
    return String.join(java.io.File.pathSeparator, entries);
  }

  @Test
  void pingsWithGroupRangeOnly() throws Exception {
    List<String> expected = List.of("false", "true", "echo from 127.0.0.1");
    assertEquals(expected, ping("echo 0 0 > ping_group_range;", WITHOUT_CAP_NET_RAW, "127.0.0.1"));
    assertEquals(
        List.of("false", "true", "echo from 0:0:0:0:0:0:0:1"),
        ping("echo 0 0 > ping_group_range;", WITHOUT_CAP_NET_RAW, "[::1]"));
  }

  @Test
  void pingsWithCapabilityOnly() throws Exception {
    List<String> expected = List.of("false", "true", "echo from 127.0.0.1");
    assertEquals(expected, ping(NO_PING_GROUPS, WITH_CAP_NET_RAW, "127.0.0.1"));
    assertEquals(
        List.of("false", "true", "echo from 0:0:0:0:0:0:0:1"),
        ping(NO_PING_GROUPS, WITH_CAP_NET_RAW, "[::1]"));
  }

  @Test
  void reportsRemedyWithoutPingPermission() throws Exception {
    List<String> result = ping(NO_PING_GROUPS, WITHOUT_CAP_NET_RAW, "127.0.0.1");
    assertEquals(List.of("true", "false"), result.subList(0, 2));
    assertTrue(
        result
            .getLast()
            .matches(
                "this process is not permitted to send ICMP echo requests: add its group to"
                    + " sysctl net\\.ipv4\\.ping_group_range \\(now \"\\d+ 0\"\\), or grant it CAP_NET_RAW"),
        result.getLast());
  }

  @Test
  void timesOutWhenTargetDropsEchoRequests() throws Exception {
    String drop = "echo 1 > icmp_echo_ignore_all; ";
    assertPingTimesOut(drop + "echo 0 0 > ping_group_range;", WITHOUT_CAP_NET_RAW);
    assertPingTimesOut(drop, WITH_CAP_NET_RAW);
  }

  private static void assertPingTimesOut(String setup, String launchCommand) throws Exception {
    List<String> result = ping(ProbeTestSupport.SHORT_TIMEOUT, setup, launchCommand, "127.0.0.1");
    assertEquals(List.of("false", "false"), result.subList(0, 2));
    ProbeTestSupport.assertTimedOut(result.getLast());
  }

  @Test
  void failsImmediatelyWithoutRoute() throws Exception {
    assertEquals(
        List.of("false", "false", "connect: network unreachable"),
        ping("", WITH_CAP_NET_RAW, "192.0.2.1"));
  }
}
