package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerFacts.Commits.Outcome;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real server on a small file system of its own, which is filled under it and its writers. */
class DiskFullTest {
  private static final Duration BUDGET = Duration.ofSeconds(30);

  /** In MPP's words, or in those of the server when it refuses the poll itself. */
  private static final Pattern NAMED = Pattern.compile("[Dd]isk (is )?full");

  private interface Start {
    ServerProcess in(Path parent) throws Exception;
  }

  /** The session that writes for all of them waits for space, MPP's commit for that session. */
  @Test
  void isNamedByMariaDbAndPollsGoOnAfterARestart(@TempDir Path parent) throws Exception {
    seenAndOver(parent, "200m", p -> MariaDbProcess.startIn(p, 73));
  }

  /** No state says it; but the list of sessions needs space of its own. */
  @Test
  @Tag("nightly")
  void isNamedByMySqlAndPollsGoOnAfterARestart(@TempDir Path parent) throws Exception {
    seenAndOver(parent, "240m", p -> MySqlProcess.startIn(p, 74));
  }

  /** Whoever asks for the state of its replication waits with its receiver. */
  @Test
  @Tag("nightly")
  void isNamedOfAStandbyToo(@TempDir Path parent) throws Exception {
    Assumptions.assumeTrue(
        System.getProperty("user.name").equals("root"), "mounting a file system takes root");
    run("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", parent.toString());
    try (ServerProcess source = MariaDbProcess.start(75);
        ServerProcess db = MariaDbProcess.startIn(parent, 76);
        MySqlServer server = db.manage(Duration.ofSeconds(1))) {
      db.replicateFrom(source);
      db.run("START SLAVE");
      Polls.ready(db, server);
      source.run("CREATE DATABASE a; CREATE TABLE a.t (t LONGTEXT)");
      String made = "SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'a'";
      Eventually.within(Duration.ofSeconds(10), "it follows", () -> db.ask(made).equals("1"));
      fill(parent.resolve("filler"));
      source.run("INSERT INTO a.t VALUES (REPEAT('x', 1000000))");
      Eventually.within(
          Duration.ofSeconds(30),
          "it is named",
          () ->
              server.poll() instanceof MySqlServer.Poll.ConnectFailed f
                  && f.error().contains("its disk is full"));
    } finally {
      run("umount", "-l", parent.toString());
    }
  }

  private static void seenAndOver(Path parent, String size, Start start) throws Exception {
    Assumptions.assumeTrue(
        System.getProperty("user.name").equals("root"), "mounting a file system takes root");
    run("mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", parent.toString());
    try (ServerProcess db = start.in(parent);
        MySqlServer server = db.manage(Duration.ofSeconds(3), Duration.ofMillis(500))) {
      Polls.ready(db, server);
      try (Renewals renewals = new Renewals(server)) {
        MySqlServer.Done promoted =
            server.perform(new ServerCommand.Open("orders", 1, "site1", false), BUDGET);
        assertTrue(promoted.ok(), promoted.detail());
        Polls.until(server, Outcome.DONE);
        try (Writers writers = new Writers(db, 4)) {
          Path filler = parent.resolve("filler");
          fill(filler);
          named(db, server, filler);
          Files.delete(filler);
          // MariaDB 11.4.5 says that it looks again in 60 s, and never does.
          db.restart();
          assertTrue(writers.count() > 0);
        }
        Eventually.within(
            Duration.ofSeconds(60),
            "polls are answered",
            () -> server.poll() instanceof MySqlServer.Poll.Answered);
      }
    } finally {
      run("umount", "-l", parent.toString());
    }
  }

  /**
   * InnoDB may end the server instead, in a rollback without space: then there is nothing to name.
   * A server that deletes a temporary file has room again for MPP's small commits: that is taken,
   * too.
   */
  private static void named(ServerProcess db, MySqlServer server, Path filler) throws Exception {
    long begin = System.nanoTime();
    Set<String> seen = new TreeSet<>();
    try {
      Eventually.within(
          Duration.ofSeconds(60),
          "commits fail or hang, and it is said why",
          () -> {
            fill(filler);
            seen.add(trouble(server.poll()));
            return !db.isAlive() || seen.stream().anyMatch(s -> NAMED.matcher(s).find());
          });
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + ": " + seen, e);
    }
    Figures.note("disk full: seen after, ms", (System.nanoTime() - begin) / 1_000_000);
    Figures.note("disk full: as", seen.toString());
  }

  private static String trouble(MySqlServer.Poll poll) {
    return switch (poll) {
      case MySqlServer.Poll.Answered a -> a.facts().vitals().commits().toString();
      case MySqlServer.Poll.ConnectFailed f -> f.error();
    };
  }

  private static void fill(Path file) throws Exception {
    Process p =
        new ProcessBuilder(
                "dd", "if=/dev/zero", "of=" + file, "bs=4k", "oflag=append", "conv=notrunc")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    assertTrue(p.waitFor() != 0, "the disk is not full");
  }

  private static void run(String... command) throws Exception {
    int exit = new ProcessBuilder(command).inheritIO().start().waitFor();
    assertTrue(exit == 0, String.join(" ", command));
  }
}
