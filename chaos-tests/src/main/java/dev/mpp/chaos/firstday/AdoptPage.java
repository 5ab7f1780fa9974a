package dev.mpp.chaos.firstday;

import dev.mpp.chaos.client.Writer;
import dev.mpp.chaos.firstday.Day.Host;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Tool;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * docs/install.md, done: its commands as they stand there, in shells on the hosts of a pair in
 * production, to its end. Only its example addresses, folders and ports are replaced, and what it
 * leaves to the reader is answered.
 */
record AdoptPage(Day day) {
  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final String PASSWORD = "mysql-password";
  private static final String REPLICATION = "replication-password";

  /** Plays the page; there is a figure for every heading. */
  void play() {
    Path file = Folder.HOME.resolve("docs/install.md");
    if (!Files.exists(file)) {
      throw new Trouble("no " + file, "run it in the repository, with ./mpp");
    }
    Page page = Page.parse(Io.read(file).lines().toList());
    // A program mpp that is this process's.
    String java = String.join("' '", Mpp.Program.small().words());
    Folder.writeProgram(day.folder.resolve("bin/mpp"), "#!/bin/sh\nexec '" + java + "' \"$@\"\n");
    long begun = System.nanoTime();
    String heading = "";
    long since = begun;
    for (Page.Block block : page.blocks()) {
      if (!block.heading().equals(heading)) {
        done(heading, since);
        heading = block.heading();
        since = System.nanoTime();
      }
      run(block);
    }
    done(heading, since);
    double minutes = Deadline.secondsSince(begun) / 60;
    day.check(
        "the whole page", "%d commands, %.1f minutes".formatted(page.commands(), minutes), true);
  }

  private Path file(Host host, String name) {
    return day.folder.resolve(host + "/" + name);
  }

  private void run(Page.Block block) {
    String text = block.text();
    if (block.sql()) {
      // There is one block for each family.
      if (text.lines().findFirst().orElse("").equalsIgnoreCase("-- " + day.primary().family())) {
        day.primary().run(text.replace("…", day.folder.secret("mpp")));
      }
      return;
    }
    if (moves(block.heading())) {
      day.clientsUseTheName();
      Deadline.await(
          Duration.ofSeconds(30), () -> day.member(Host.SITE1).order("status").status() == 0);
    }
    day.say("$ " + text.replace("\n", "\n           "));
    for (Host host : block.hosts()) {
      if (text.contains("--bootstrap")) {
        // In the shell's place, so that what ends the shell ends the node.
        String service = text.replace("\nmpp node", "\nexec mpp node");
        day.member(host).adopt(shell(host, service, day.member(host).log()));
        day.up(host);
      } else {
        toItsEnd(host, text);
      }
    }
    if (moves(block.heading())) {
      // One that still has the former address fails in this chapter, not in the next.
      long moved = System.nanoTime();
      boolean back = Deadline.await(Duration.ofSeconds(10), () -> day.load.allAckedSince(moved));
      day.check("every client writes again", back ? "yes" : "not within 10 s", back);
    } else if (text.contains("mpp init")) {
      answer();
    } else if (text.contains("rotate-password")) {
      List.of(Host.SITE2, Host.WITNESS).forEach(host -> copy("site1/" + PASSWORD, host, PASSWORD));
    }
  }

  private void toItsEnd(Host host, String text) {
    // These say with 1 that something is left for people to do, as the page says.
    int worst = text.contains("mpp init") || text.contains("mysql prepare") ? 1 : 0;
    // The status alone may say with 1 that no site could take over yet.
    String commands = text.replaceAll("(?m)^mpp status$", "mpp status || test \\$? = 1");
    Path log = Folder.write(file(host, "shell.log"), "");
    Child shell = shell(host, commands, log);
    if (!shell.await(LIMIT) || shell.exitCode() > worst) {
      shell.kill();
      throw new Trouble("at " + host + " this fails: " + commands, Io.read(log));
    }
    day.say(Io.read(log));
  }

  /** What a page has as an example is replaced by what is here; nothing else of the text is. */
  private Child shell(Host host, String commands, Path log) {
    Path folder = Io.get(() -> Files.createDirectories(file(host, "")));
    String text =
        commands
            .replace("/etc/mpp", folder.toString())
            .replace("/root/.mysql-root", day.folder.resolve("secrets/root").toString())
            .replaceAll("10\\.([123])\\.0\\.1", day.net + "$1")
            .replace(":3306", ":" + Day.PORTS.mysql())
            .replace("runuser -u mpp -- ", ""); // who comes with the package
    // MySQL's; the page has them confirmed at a terminal.
    if (Files.exists(day.folder.resolve("known-servers"))) {
      copy("known-servers", host, "known-servers");
    }
    Map<String, String> environment = day.member(host).environment();
    environment.put("PATH", day.folder.resolve("bin") + ":" + System.getenv("PATH"));
    List<String> shell = List.of("/bin/sh", "-e", "-c", text);
    return day.folder.children().start("shell-" + host, shell, environment, folder, log);
  }

  /** What the page says to do with the new file: its questions, observe, and the copies. */
  private void answer() {

    String text =
        Io.read(file(Host.SITE1, "mpp.yml"))
            .replace("<PASSWORD-FILE>", PASSWORD)
            .replace("<REPLICATION-PASSWORD-FILE>", REPLICATION)
            .replace("<INSECURE>", "true")
            .replace("dns:<OUTSIDE>:default", "simple:" + day.lab.checkpoint(day.net + 20))
            .replace("dns:<OUTSIDE-2>:default", "simple:" + day.lab.checkpoint(day.net + 21))
            // The lab needs no permission to ping, and sends nothing to the host's real gateway.
            .replaceAll("edge:icmp:.*:default", "edge:simple:" + day.lab.checkpoint(day.net + 22))
            .replaceAll(
                "internal:icmp:.*:default", "internal:simple:" + day.lab.checkpoint(day.net + 23))
            .replaceFirst("(?m)^  - name: " + Day.SERVICE + "$", "$0\n    observe: true");
    // Because everything runs on one machine.
    text +=
        """
        lease: {profile: wan}
        ports: {dns: %d}
        """
            .formatted(Day.PORTS.dns());
    for (Host host : Host.values()) {
      Folder.write(file(host, "mpp.yml"), text.replaceFirst("(?m)^site: .*$", "site: " + host));
      copy("secrets/mpp", host, PASSWORD);
      copy("secrets/repl", host, REPLICATION);
    }
  }

  /** With its permissions. */
  private void copy(String from, Host to, String name) {
    Tool.run("cp", "-p", day.folder.resolve(from).toString(), file(to, name).toString());
  }

  /** What clients noticed of a chapter. */
  private void done(String heading, long since) {
    if (!heading.isEmpty()) {
      List<Writer.Failed> failed = day.load.failedSince(since);
      String what =
          "%.0f s, %d failed writes".formatted(Deadline.secondsSince(since), failed.size());
      day.check(heading, what + Day.first(failed), failed.isEmpty() || moves(heading));
    }
  }

  /** The one step in which the page says that writes pause. */
  private static boolean moves(String heading) {
    return heading.toLowerCase(Locale.ROOT).contains("switchover");
  }
}
