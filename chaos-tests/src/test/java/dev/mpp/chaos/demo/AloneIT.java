package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.client.Probe;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.DatabaseServer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * A site that is alone, with two real servers and a writer: MPP is killed, and nobody notices; the
 * ACTIVE server is killed, and the other one takes over.
 */
@Tag("nightly")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
class AloneIT extends Rig {
  private static final long GENEROUS = 240;
  private static final String CONFIG =
      """
      deployment: alone
      site: site1
      sites:
        - {name: site1, address: 127.0.3.2}
      services:
        - name: mysql.eraser.test
          rpo: availability
          semi-sync: false
          replication: managed
          replication-account: {user: repl, password-file: ../secrets/repl, tls: false}
          mysql: {user: mpp, password-file: ../secrets/mpp}
          sites:
            - site: site1
              addresses: servers
              pool: "name:p;primary:127.0.1.1:%1$d;secondary:127.0.2.1:%1$d"
      """;

  AloneIT() {
    super(7_300);
  }

  @Test
  void mppDiesAndTheServerTakesWrites() throws Exception {
    DatabaseServer one = database(Site.SITE1, Site.SITE2);
    DatabaseServer two = database(Site.SITE2, Site.SITE2);
    String count = "SELECT COUNT(*) FROM mpp.canary";
    BooleanSupplier follows = () -> two.run(count).equals(one.run(count));
    Child node = node();
    Probe first = probe(Site.SITE1);
    Probe second = probe(Site.SITE2);
    await("writes are accepted", GENEROUS, first::accepting);
    awaitTold(1);
    await("the other one follows", GENEROUS, follows);

    long killed = System.nanoTime();
    node.kill();
    awaitSecondsSince(System.nanoTime(), 25); // its dead-man asks several times
    assertTrue(first.accepting(), "it takes writes without MPP");
    Child next = node();
    awaitTold(2);
    refusedNothing(first, killed);

    await(
        "it has started",
        GENEROUS,
        () -> log().lastIndexOf(" runs, incarnation") > log().lastIndexOf("left-open"));
    awaitSecondsSince(System.nanoTime(), 3); // then it knows what to do at a signal
    next.stop(Duration.ofSeconds(20));
    assertTrue(log().contains("takes writes without it"), () -> "it ends in order\n" + evidence());
    awaitSecondsSince(System.nanoTime(), 12);
    Child unused = node();
    awaitTold(3);
    refusedNothing(first, killed);
    System.out.println(
        "ALONE longest time between two writes: " + pauseMillis(first, killed) + " ms");

    await("the other one follows", GENEROUS, follows);
    long lost = System.nanoTime();
    killDatabase(Site.SITE1);
    await("the other server takes over", GENEROUS, second::accepting);
    System.out.println("ALONE failover inside: " + millisSince(lost) + " ms");
  }

  /** The only server is lost with MPP's process, and mpp.yml names another one in its place. */
  @Test
  void nothingReplacesAServerThatWasLeftOpenBeforeSomebodyVouches() throws Exception {
    DatabaseServer one = database(Site.SITE1, Site.SITE1);
    DatabaseServer two = database(Site.SITE2, Site.SITE1);
    String only = CONFIG.formatted(ports.mysql()).replaceFirst(";secondary:[^\"]*", "");
    Child node = node("mpp", only);
    awaitTold(1);
    node.kill();

    Child unused = node("mpp", only.replace("127.0.1.1", "127.0.2.1"));
    String forget = "forget 127.0.1.1:" + ports.mysql();
    await("it says what to do", GENEROUS, () -> log().contains("mpp " + forget));
    assertSays("does not wait for", "forget 127.0.9.9:3306");
    assertSays("both take writes", forget + " --dry-run");
    awaitSecondsSince(System.nanoTime(), 25); // longer than for one that closes itself
    String readOnly = "SELECT @@read_only";
    assertNotEquals(one.run(readOnly), two.run(readOnly), "the one is open, the other not");

    killDatabase(Site.SITE1);
    assertSays("on your word: what only it has is lost", forget + " --reason burnt");
    await("the other server takes writes", 60, probe(Site.SITE2)::accepting);
  }

  private void assertSays(String part, String line) throws IOException {
    String said = mpp("127.0.3.2", line);
    assertTrue(said.replaceAll("\\s+", " ").contains(part), said);
  }

  private Child node() throws IOException {
    return node("mpp", CONFIG.formatted(ports.mysql()));
  }

  /** That often a process has found or made the server ACTIVE, and told it what to go by. */
  private void awaitTold(int times) {
    await("told again", GENEROUS, () -> log().split("it stays open without", -1).length > times);
  }

  private static void refusedNothing(Probe probe, long since) {
    var later = probe.attempts().stream().filter(a -> a.done() > since);
    assertEquals(List.of(), later.filter(a -> a.outcome() != Attempt.Outcome.ACCEPTED).toList());
  }

  private String log() {
    try {
      return Files.readString(log("mpp"));
    } catch (IOException e) {
      return "";
    }
  }
}
