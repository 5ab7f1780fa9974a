package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Part;
import dev.mpp.chaos.lab.Part.Order;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Daemon;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Trouble;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;

/** {@code ./mpp demo}: everything up, then obey other terminals until told to stop. */
public final class Interactive {
  /** On a busy machine the first ACTIVE site takes longer, and one wants to know why. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final Lab demo;
  private final CountDownLatch stopAsked = new CountDownLatch(1);

  public Interactive(Lab demo) {
    this.demo = demo;
  }

  /** Stops when its standard input ends: who started it is gone, however it ended. */
  public void stopAtEndOfInput() {
    Thread.ofPlatform()
        .daemon()
        .name("input")
        .start(
            () -> {
              Io.quietly(() -> System.in.transferTo(OutputStream.nullOutputStream()));
              stopAsked.countDown();
            });
  }

  public void run() throws InterruptedException {
    demo.up();
    try (Narrator narrator = new Narrator(demo);
        Control ignored =
            new Control(
                Demo.controlSocket(new Folder(demo.folder())), line -> obey(line, narrator))) {
      while (!Deadline.await(
          PATIENCE,
          Duration.ofMillis(100),
          () ->
              stopAsked.getCount() == 0 || demo.ended().isPresent() || demo.active().isPresent())) {
        demo.console()
            .say("still waiting for the first ACTIVE site; what it waits for: ./mpp status");
      }
      demo.ended()
          .ifPresent(
              what -> {
                throw new Trouble(what, "its log is in " + demo.folder() + "/<site>/node.log");
              });
      demo.active()
          .ifPresent(
              active -> {
                demo.confirmBootstrap();
                demo.console().plain(Guide.text(demo, active));
              });
      stopAsked.await();
    }
  }

  private String obey(String line, Narrator narrator) {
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
      case "resolve" -> narrator.resolve();
      case "login" -> demo.stage().password();
      case "status" -> processes() + narrator.picture();
      case "kill", "freeze", "thaw", "start" -> act(line, words);
      default -> throw new Trouble("unknown request: " + words[0], "");
    };
  }

  private String act(String line, String[] words) {
    if (words.length != 3) {
      throw new Trouble("say: " + words[0] + " mysql|node site1|site2|witness", "");
    }
    Part part = Trouble.unlessNamed("part", Part.values(), Interactive::name, words[1]);
    Site site = demo.named(words[2]);
    Order order = Order.valueOf(words[0].toUpperCase(Locale.ROOT));
    List<Child> up = demo.daemons(part, site).stream().flatMap(d -> d.running().stream()).toList();
    boolean all = up.size() == demo.daemons(part, site).size();
    boolean frozen = up.stream().anyMatch(Child::frozen);
    if (order == Order.START && all && frozen) {
      throw new Trouble(
          "it runs, but is frozen", "./mpp demo thaw %s %s".formatted(words[1], words[2]));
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
      return "nothing to do: " + words[1] + " of " + words[2] + " " + how;
    }
    demo.order(order, part, site);
    return "done: " + line.strip();
  }

  private static String name(Part part) {
    return part.name().toLowerCase(Locale.ROOT);
  }

  private String processes() {
    StringBuilder text = new StringBuilder();
    for (Site site : demo.sites()) {
      for (Part part : site.witness() ? new Part[] {Part.NODE} : Part.values()) {
        for (Daemon daemon : demo.daemons(part, site)) {
          String state =
              daemon
                  .running()
                  .map(child -> (child.frozen() ? "FROZEN" : "runs") + ", pid " + child.pid())
                  .orElse("down");
          text.append("%-8s %-6s %s%n".formatted(site.label(), name(part), state));
        }
      }
    }
    return text.toString();
  }
}
