package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Part;
import dev.mpp.chaos.lab.Part.Order;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.lab.Stage;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Daemon;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.Trouble;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * {@code ./mpp demo}: everything up, then obey other terminals until told to stop. Meanwhile it
 * looks from outside, like any client, and says what has changed.
 */
public final class Interactive {
  /** On a busy machine the first ACTIVE site takes longer, and one wants to know why. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final String GUIDE =
      """

      Everything is up. In another terminal:

        ./mpp status                       everything on one screen: who is ACTIVE, and why
        ./mpp watch                        every change and decision as it happens
        http://${other.address}:${http}/            the same in a browser, as ${other} sees it

        dig @${address} -p ${dns} mysql.eraser.test         the answer of ${active}
        dig @${other.address} -p ${dns} mysql.eraser.test TXT     epoch and ACTIVE, from ${other}
        mariadb --no-defaults --skip-ssl \\
          -h $(dig +short @${other.address} -p ${dns} mysql.eraser.test) -P ${mysql} -u app -p${password} demo
                                                             any MySQL client; try
                                                             INSERT INTO notes (note) VALUES ('hello');
        jdbc:mysql://${address}:${mysql}/demo?sslMode=DISABLED&user=app&password=${password}
                                           Java, now; jdbc:mariadb:// with MariaDB's driver.
                                           To follow the service by its name: docs/applications.md
      Try (${active} is ACTIVE now; after a failover name ${other}):
        ./mpp demo kill mysql ${active}        the database dies
        ./mpp demo start mysql ${active}       … and comes back, as a standby
        ./mpp demo kill node ${active}         MPP itself dies;   start node ${active}
        ./mpp demo freeze node ${active}       … or hangs;        thaw node ${active}
        ./mpp demo uplink-down ${active}       the site loses the internet; the private link stays up
        ./mpp demo isolate ${active}           the site loses all of its links
        ./mpp demo heal                    all links work again
        ./mpp demo status                  who is up, who is writable, what DNS says
        ./mpp demo stop                    the end (or Ctrl-C here)

      All files, logs and passwords: ${root}
      """;

  private final Lab demo;
  private final CountDownLatch stopAsked = new CountDownLatch(1);

  private final DemoMonitor monitor;

  private Optional<Site> active = Optional.empty();

  public Interactive(Lab demo) {
    this.demo = demo;
    monitor = new DemoMonitor(demo);
  }

  /** Stops when its standard input ends: who started it is gone, however it ended. */
  public void stopAtEndOfInput() {
    Io.aside(
        () -> {
          Io.quietly(() -> System.in.transferTo(OutputStream.nullOutputStream()));
          stopAsked.countDown();
        });
  }

  public void run() throws InterruptedException {
    demo.up();
    Stage stage = demo.stage();
    monitor.start();
    try (Control _ = new Control(demo.folder().resolve(Demo.SOCKET), this::obey)) {
      while (!Deadline.await(PATIENCE, Duration.ofMillis(100), this::decided)) {
        demo.console()
            .say("still waiting for the first ACTIVE site; what it waits for: ./mpp status");
      }
      Optional<String> ended = demo.ended();
      if (ended.isPresent()) {
        throw new Trouble(ended.get(), "its log is in " + demo.folder() + "/<site>/node.log");
      }
      if (active.isPresent()) {
        demo.confirmBootstrap();
        Ports ports = demo.production().ports();
        demo.console().plain(guide(active.get(), ports, stage.password(), demo.folder()));
      }
      stopAsked.await();
    }
  }

  private boolean decided() {
    active = demo.active();
    return stopAsked.getCount() == 0 || demo.ended().isPresent() || active.isPresent();
  }

  /**
   * What to point where and what to try, once everything is up.
   *
   * @param active the site that is ACTIVE: whatever is done to another one shows nothing
   */
  static String guide(Site active, Ports ports, String password, Path root) {
    Site other = active.equals(Site.SITE1) ? Site.SITE2 : Site.SITE1;
    Map<String, Object> values = new HashMap<>(Map.of("password", password, "root", root));
    values.putAll(Map.of("dns", ports.dns(), "http", ports.http(), "mysql", ports.mysql()));
    values.putAll(Map.of("active", active, "address", active.address()));
    values.putAll(Map.of("other", other, "other.address", other.address()));
    return Template.fillText(GUIDE, values);
  }

  private String obey(String line) {
    String[] words = line.strip().split(" +");
    return switch (words[0]) {
      case "stop" -> {
        stopAsked.countDown();
        yield "stopping";
      }
      case "ready" -> demo.ready().label();
      case "restore" -> demo.restore().label();
      case "switchover" -> {
        Site to = demo.peer(demo.named(words[1]));
        demo.switchover(to);
        yield to.label();
      }
      // Statements for the ACTIVE server, as its administrator, in Base64: a request is one line.
      case "sql" ->
          demo.server(demo.ready())
              .run(new String(Base64.getDecoder().decode(words[1]), StandardCharsets.UTF_8));
      case "resolve" -> demo.stage().resolve().orElseThrow(() -> new Trouble("no site is ACTIVE"));
      case "login" -> demo.stage().password();
      case "status" -> status();
      case "isolate" -> cutLinks(words, demo::isolate, "all links are down");
      case "uplink-down" -> cutLinks(words, demo::cutUplink, "the uplink is down");
      case "heal" -> {
        demo.healNetwork();
        demo.console().say("all links are restored");
        yield "done: all links are restored";
      }
      case "kill", "freeze", "thaw", "start" -> act(line, words);
      default -> throw new Trouble("unknown request: " + words[0]);
    };
  }

  private String cutLinks(String[] words, Consumer<Site> fault, String result) {
    if (words.length != 2) {
      throw new Trouble("usage: " + words[0] + " site1|site2|witness");
    }
    Site site = demo.named(words[1]);
    fault.accept(site);
    demo.console().say(site + ": " + result);
    return "done: %s at %s. Follow it with ./mpp watch; undo it with ./mpp demo heal"
        .formatted(result, site);
  }

  private String act(String line, String[] words) {
    if (words.length != 3) {
      throw new Trouble("say: " + words[0] + " mysql|node site1|site2|witness");
    }
    Part part = Trouble.unlessNamed("part", List.of(Part.values()), Interactive::name, words[1]);
    Site site = demo.named(words[2]);
    Order order = Order.valueOf(words[0].toUpperCase(Locale.ROOT));
    List<Child> up = demo.daemons(part, site).stream().flatMap(d -> d.running().stream()).toList();
    boolean all = up.size() == demo.daemons(part, site).size();
    boolean frozen = up.stream().anyMatch(Child::frozen);
    if (order == Order.START && all && frozen) {
      throw new Trouble("it runs, but is frozen", "./mpp demo thaw " + words[1] + " " + site);
    }
    boolean already =
        switch (order) {
          case START -> all;
          case FREEZE -> !up.isEmpty() && up.stream().allMatch(Child::frozen);
          case THAW -> !up.isEmpty() && !frozen;
          case KILL -> false;
        };
    if (already) {
      String how = order == Order.FREEZE ? "is frozen already" : "runs already";
      return "nothing to do: " + words[1] + " of " + site + " " + how;
    }
    demo.order(order, part, site);
    return "done: " + line.strip();
  }

  private static String name(Part part) {
    return part.name().toLowerCase(Locale.ROOT);
  }

  /** Every process, and every watched thing, one line each. */
  private String status() {
    List<String> lines = new ArrayList<>();
    for (Site site : demo.sites()) {
      for (Part part : site.parts()) {
        for (Daemon daemon : demo.daemons(part, site)) {
          var state =
              daemon.running().map(c -> (c.frozen() ? "FROZEN" : "runs") + ", pid " + c.pid());
          lines.add("%-8s %-6s %s".formatted(site, name(part), state.orElse("down")));
        }
      }
    }
    lines.addAll(monitor.describe());
    return String.join("\n", lines);
  }
}
