package dev.mpp.node;

import static dev.mpp.TextAssertions.collapseWhitespace;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.MariaDbProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests solo and pair mode with {@code mpp node} child processes and real servers on loopback. */
class PairNodesIT extends LoopbackSitesTestBase {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(180);

  private static String serviceYaml(String rpo, String sites) {
    return """
    services:
      - name: mysql.eraser.test
        rpo: %s
        poll: {interval: 500ms}
        mysql: {user: mpp, password-file: secret}
        sites:
    """
            .formatted(rpo)
        + sites;
  }

  @Test
  void soleServerStaysWritableAcrossNodeCrash() throws Exception {
    MariaDbProcess db = register(MariaDbProcess.start(71));
    Path file =
        writeConfig(
            commonYaml("solo")
                + "sites:\n"
                + siteYaml("a", "127.0.0.1", "")
                + serviceYaml(
                    "availability",
                    "      - {site: a, addresses: [127.0.0.1], pool: \"name:pa;primary:%s\"}\n"
                        .formatted(db.address()))
                + checkpointsYaml("a"));
    Process first = startNodeProcess("a", file);
    awaitCondition(
        START_TIMEOUT,
        "its server may stay open",
        () -> logContains("unattended-writes " + db.address() + " ALLOWED"));
    first.destroyForcibly().waitFor();
    Process second = startNodeProcess("a", file);
    awaitCondition(
        START_TIMEOUT,
        "the next one finds it",
        () -> logContains("unattended-writes " + db.address() + " FOUND"));
    awaitCondition(
        START_TIMEOUT,
        "a serves again",
        () -> logContains("lease-store a Claim — epoch 2") && isWritable(db));
    assertTrue(second.isAlive());
  }

  private boolean logContains(String text) throws Exception {
    return readLog("a").contains(text);
  }

  /** Two nodes with one server each, one of which is ACTIVE. */
  private final class RunningPair {
    private final MariaDbProcess dbA = register(MariaDbProcess.start(72));
    private final MariaDbProcess dbB = register(MariaDbProcess.start(73));
    private final Process a;
    private final Process b;
    private final boolean firstIsA;

    /** Connects to the site that starts as the standby. */
    private final CliRunner standbyCli;

    RunningPair(String rpo) throws Exception {
      Path file =
          writeConfig(
              pairYaml(100, 50)
                  + serviceYaml(
                      rpo,
                      """
                            - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
                            - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
                      """
                          .formatted(dbA.address(), dbB.address()))
                  + checkpointsYaml("a", "b"));
      a = startNodeProcess("a", file);
      b = startNodeProcess("b", file);
      awaitCondition(START_TIMEOUT, "one of them serves", () -> isWritable(dbA) || isWritable(dbB));
      firstIsA = isWritable(dbA);
      assertTrue(!isWritable(initialStandby()), "never both");
      standbyCli = cliAt(firstIsA ? "b" : "a");
      // The standby site must learn of the ACTIVE role first, or it would not promote its server
      // later.
      awaitCondition(
          START_TIMEOUT,
          "the other one knows",
          () -> standbyCli.run("status --all").out().contains(", serving"));
    }

    MariaDbProcess initialActive() {
      return firstIsA ? dbA : dbB;
    }

    MariaDbProcess initialStandby() {
      return firstIsA ? dbB : dbA;
    }

    Process initialActiveNode() {
      return firstIsA ? a : b;
    }
  }

  @Test
  void failsOverWhenActiveNodeIsKilled() throws Exception {
    RunningPair pair = new RunningPair("availability");
    pair.initialStandby().configureSource(pair.initialActive());
    pair.initialStandby().execute("START SLAVE");
    String server = pair.initialStandby().address().toString();
    awaitCondition(
        START_TIMEOUT,
        "its server is in order",
        () -> runConfirmed(pair.standbyCli, "recover --data-complete " + server) == 0);
    awaitCondition(
        START_TIMEOUT,
        "it would take over with a proof",
        () ->
            collapseWhitespace(
                    pair.standbyCli
                        .run("ready --site-lost %s", pair.firstIsA ? "a" : "b")
                        .combinedOutput())
                .matches(".*takes over once [ab] is proven down.*"));
    pair.initialActiveNode().destroyForcibly().waitFor();
    long killedAtNanos = System.nanoTime();
    awaitCondition(
        Duration.ofSeconds(120),
        "the other takes over",
        () -> {
          boolean oldWritable = isWritable(pair.initialActive());
          boolean newWritable = isWritable(pair.initialStandby());
          assertTrue(!(oldWritable && newWritable), "both are writable");
          return newWritable;
        });
    System.out.printf(
        "pair: taken over %.1f s after the kill%n", (System.nanoTime() - killedAtNanos) / 1e9);
    assertTrue(!isWritable(pair.initialActive()));
  }

  /** If the peer merely became unreachable, the takeover would wait for more than half a minute. */
  @Test
  void failsOverPromptlyWhenActiveNodeStopsCleanly() throws Exception {
    RunningPair pair = new RunningPair("zero");
    pair.initialStandby().configureSource(pair.initialActive());
    pair.initialStandby().execute("START SLAVE");
    String server = pair.initialStandby().address().toString();
    awaitCondition(
        START_TIMEOUT,
        "its server is in order",
        () -> runConfirmed(pair.standbyCli, "recover --data-complete " + server) == 0);
    awaitCondition(
        START_TIMEOUT,
        "it is in sync",
        () -> pair.standbyCli.run("status").out().contains("in sync: a, b"));
    pair.initialActiveNode().destroy();
    awaitCondition(
        Duration.ofSeconds(15), "the other takes over", () -> isWritable(pair.initialStandby()));
  }

  /** Only the database server is lost. Its node runs on another host and stays reachable. */
  @Test
  void requiresForcedTakeoverWhenWritesWouldBeLost() throws Exception {
    RunningPair pair = new RunningPair("zero");
    pair.initialActive().kill();
    awaitCondition(
        START_TIMEOUT,
        "the other site says what would be lost",
        () ->
            collapseWhitespace(pair.standbyCli.run("ready --blockers").combinedOutput())
                .contains("mpp takeover mysql.eraser.test --force"));
    assertTrue(!isWritable(pair.initialStandby()));
    // The standby server has no replication source, which is a separate failure.
    String server = pair.initialStandby().address().toString();
    awaitCondition(
        START_TIMEOUT,
        "its server is in order",
        () -> runConfirmed(pair.standbyCli, "recover --data-complete " + server) == 0);
    awaitCondition(
        START_TIMEOUT,
        "the order is taken",
        () -> runConfirmed(pair.standbyCli, "takeover mysql.eraser.test --force") == 0);
    awaitCondition(
        Duration.ofSeconds(60), "it takes over", () -> isWritable(pair.initialStandby()));
  }

  private static int runConfirmed(CliRunner standbyCli, String command) {
    return standbyCli
        .withInput("mysql.eraser.test\n")
        .run(command + " --reason %s", "its disk is gone")
        .exitCode();
  }
}
