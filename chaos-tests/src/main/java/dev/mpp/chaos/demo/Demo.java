package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Identity;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Mpp.Program;
import dev.mpp.chaos.process.Trouble;
import dev.mpp.servers.InstalledServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The demo: a lab on loopback that keeps its data, and everything that can be known to go wrong.
 */
public final class Demo {
  /** In its folder: where it takes requests. */
  public static final String SOCKET = "control.sock";

  /** In its folder: the {@link Identity} of who runs it. */
  public static final String SUPERVISOR = "supervisor.pid";

  private static final long NEEDED_BYTES = 1_500_000_000L;

  private Demo() {}

  /** {@code $MPP_DEMO_DIR}, else {@code .mpp-demo} beside the launcher. */
  public static Folder folder() {
    return Folder.chosen("MPP_DEMO_DIR", ".mpp-demo");
  }

  private static Closeable claim(Folder folder, Console console) {
    return folder.claim("demo", "look at it: ./mpp demo status\nend it: ./mpp demo stop", console);
  }

  /** With one server at each site. */
  public static Lab prepare(Folder folder, int offset, Optional<Path> named, Console console) {
    return prepare(folder, offset, 1, named, console);
  }

  /**
   * Checks the machine, makes what is missing, and starts nothing yet.
   *
   * @param servers at each site
   * @param named a folder with a server; empty: the installed MariaDB
   */
  public static Lab prepare(
      Folder folder, int offset, int servers, Optional<Path> named, Console console) {
    if (servers < 1 || servers > 3) {
      throw new Trouble("--servers " + servers + " is not in 1..3");
    }
    Production production = Production.demo(Ports.demo(offset)).withServers(servers);
    InstalledServer server = Machine.server(named);
    usable(folder);
    Closeable claim = claim(folder, console);
    same(folder, "port-offset", offset);
    same(folder, "servers", servers);
    free(production);
    Path supervisor = Folder.write(folder.resolve(SUPERVISOR), Identity.self().format());
    var nodes = Site.DEMO.stream().map(s -> s.address() + ":" + production.ports().operator());
    Folder.write(folder.resolve("operators"), String.join(",", nodes.toList()));
    // Three of them share this machine: no time for the optimising compiler.
    Program node = Program.installed(List.of("-XX:TieredStopAtLevel=1"));
    Lab lab = new Lab(folder, console, production, Optional.empty(), server, site -> node);
    lab.endsWithIt(claim);
    lab.endsWithIt(() -> Files.delete(supervisor));
    return lab;
  }

  private static void usable(Folder folder) {
    Path root = folder.root();
    if (folder.resolve(SOCKET).toString().length() > 100) {
      String what = "the demo folder's path is too long for a socket: " + root;
      throw new Trouble(what, "set MPP_DEMO_DIR to a shorter path");
    }
    try {
      if (!Files.isWritable(Files.createDirectories(root))) {
        throw new IOException("not writable");
      }
      long usable = Files.getFileStore(root).getUsableSpace();
      if (!Files.exists(root.resolve("bootstrapped")) && usable < NEEDED_BYTES) {
        String free = String.format(Locale.ROOT, "only %.2f GB are free in %s", usable / 1e9, root);
        throw new Trouble(
            free + "; it needs 1.5 GB",
            "make room, or set MPP_DEMO_DIR to a folder on another disk");
      }
    } catch (IOException e) {
      String what = "cannot use the demo folder " + root + ": " + e;
      throw new Trouble(what, "set MPP_DEMO_DIR to a folder you may write");
    }
  }

  static void free(Production production) {
    List<String> taken = production.taken();
    if (!taken.isEmpty()) {
      throw new Trouble(
          "these ports are taken: " + String.join(", ", taken),
          "find who has them: ss -lntup\nor use others: ./mpp demo --port-offset 1000");
    }
  }

  /** Only what has been made binds: an attempt that came to nothing does not. */
  static void same(Folder folder, String option, int value) {
    Path file = folder.resolve(option);
    var marks = Stream.of("bootstrapped", "site1/mysql-prepared", "site2/mysql-prepared");
    if (!Files.exists(file) || marks.map(folder::resolve).noneMatch(Files::exists)) {
      Folder.write(file, Integer.toString(value));
    }
    String made = Io.read(file).strip();
    if (!made.equals(Integer.toString(value))) {
      throw new Trouble(
          "the data in " + folder.root() + " was made with --" + option + " " + made,
          "give the same one, or start afresh: ./mpp demo reset");
    }
  }

  /** Deletes its data; the evidence is kept. */
  public static void reset(Folder folder) throws IOException {
    try (Closeable _ = claim(folder, new Console())) {
      Site.DEMO.forEach(site -> Folder.wipe(folder.resolve(site.label())));
      List.of("secrets", "bootstrapped", "port-offset", "servers", "known-servers")
          .forEach(name -> Folder.wipe(folder.resolve(name)));
    }
  }
}
