package dev.mpp.chaos.applications;

import dev.mpp.chaos.check.ClientLines;
import dev.mpp.chaos.check.History;
import dev.mpp.chaos.lab.Injury;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Listed;
import dev.mpp.chaos.lab.Observer;
import dev.mpp.chaos.lab.Part;
import dev.mpp.chaos.lab.Scene;
import dev.mpp.chaos.lab.Trial;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;

/** Real programs during one run; judged by their own lines alone. */
final class Applications implements Observer {
  /** Of programs that start side by side on a small machine, until all of them write. */
  private static final Duration START = Duration.ofMinutes(3);

  /** So long after the last goal is looked at what still fails. */
  private static final Duration AFTER = Duration.ofSeconds(4);

  /** A gap between two writes that nobody would call an outage. */
  private static final Duration UNNOTICED = Duration.ofSeconds(1);

  /**
   * What is done to the ACTIVE site, and how soon every program's writes have to succeed again.
   *
   * @param seconds 0: nobody may notice it
   * @param configured whether all programs use the recommended timeouts and pool settings
   */
  record Incident(
      String label, String text, int seconds, boolean configured, Function<Scene, Injury> injury)
      implements Listed {
    Incident(String label, String text, int seconds, Function<Scene, Injury> injury) {
      this(label, text, seconds, false, injury);
    }

    @Override
    public String expects() {
      if (configured) {
        return "with the recommended timeouts, every program writes again within %d s"
            .formatted(seconds);
      }
      return seconds == 0
          ? "no program notices it"
          : "every program writes again within %d s, or 30 s later where Java keeps the address"
              .formatted(seconds);
    }

    private Duration goal(Client client) {
      if (configured) {
        return Duration.ofSeconds(seconds);
      }
      return seconds == 0 ? Duration.ZERO : client.addressCache().plusSeconds(seconds);
    }
  }

  /** The lease of the demo is 6 s. */
  static final List<Incident> INCIDENTS =
      List.of(
          new Incident("switchover", "planned switchover", 3, Scene::switchover),
          new Incident("kill-database", "database killed", 3, s -> s.kill(s.active(), Part.MYSQL)),
          new Incident(
              "restart-database", "database killed, back after 5 s", 3, Applications::away),
          new Incident("kill-mpp", "MPP killed", 6 + 3, s -> s.kill(s.active(), Part.NODE)),
          new Incident("freeze-mpp", "MPP frozen", 6 + 3, s -> s.freeze(s.active(), Part.NODE)),
          // A request can meet the 10 s read timeout twice: on its own and on an idle connection.
          new Incident(
              "site-lost",
              "site lost without TCP resets",
              25,
              true,
              s -> new Injury("isolate " + s.active(), () -> s.lab().isolate(s.active()))),
          new Incident(
              "restart-mpp",
              "MPP restarted",
              0,
              s -> new Injury("restart", () -> s.own().restartNode(s.active()))));

  private final Programs programs;
  private final List<Client> clients;
  private final Incident incident;
  private final List<Child> running;
  private final Map<Client, ClientLines.Seen> seen = new EnumMap<>(Client.class);

  /** Returns when all of them write. */
  Applications(Lab lab, Programs programs, List<Client> clients, Incident incident) {
    this.programs = programs;
    this.clients = clients;
    this.incident = incident;
    running =
        clients.stream().map(client -> programs.start(client, lab, incident.configured)).toList();
    if (!Deadline.await(START, Duration.ofMillis(200), () -> waiting().isEmpty())) {
      var who =
          waiting().stream()
              .map(c -> c.label() + " (" + Folder.tail(programs.log(c), 1) + ")")
              .toList();
      close();
      // A fault would say nothing about these.
      throw new Trouble(
          "nothing was broken, as these do not write before: " + String.join(", ", who),
          "is the machine too busy? Try fewer of them: --clients");
    }
  }

  private static Injury away(Scene s) {
    return new Injury(
        "mysqld away for 5 s",
        () -> {
          s.lab().order(Part.Order.KILL, Part.MYSQL, s.active());
          Deadline.pause(Duration.ofSeconds(5));
          s.lab().order(Part.Order.START, Part.MYSQL, s.active());
        });
  }

  private List<Client> waiting() {
    long now = System.currentTimeMillis();
    return clients.stream().filter(client -> !lines(client).content(now)).toList();
  }

  /**
   * An order takes its time until the server is fenced, and meanwhile nobody waits: a planned
   * switchover counts from when the server was last seen open.
   */
  @Override
  public void watch(Trial trial, long at) {
    long fault = incident.label.equals("switchover") ? trial.lastOpen(at) : at;
    var longest = clients.stream().map(incident::goal).max(Duration::compareTo);
    Deadline.pause(longest.orElse(Duration.ZERO).plus(AFTER).minusNanos(System.nanoTime() - fault));
    long end = System.currentTimeMillis();
    long from = end - Deadline.millisSince(fault);
    clients.forEach(client -> seen.put(client, lines(client).between(from, end)));
    close();
  }

  @Override
  public void judge(Trial trial, History history) {
    seen.forEach((client, what) -> judge(trial, client, what));
  }

  private void judge(Trial trial, Client client, ClientLines.Seen what) {
    trial.figures.put(client.label(), what.backMillis());
    count(trial, client.label() + " failed", what.failed());
    count(trial, client.label() + " refused at the end", what.refused());
    Duration goal = incident.goal(client);
    long back = what.backMillis().orElse(Long.MAX_VALUE);
    if (goal.isZero() ? back > UNNOTICED.toMillis() || what.failed() > 0 : back > goal.toMillis()) {
      String again =
          back < Long.MAX_VALUE ? "writes again after " + back + " ms" : "does not write again";
      String failed =
          "%d writes failed, %d of them in the last 2 s".formatted(what.failed(), what.refused());
      String wanted = "%s: %s, wanted %d s".formatted(client.label(), again, goal.toSeconds());
      trial.trouble(String.join("; ", wanted, failed, what.trouble()));
    }
  }

  private static void count(Trial trial, String name, long writes) {
    if (writes > 0) {
      trial.figures.put(name, OptionalLong.of(writes));
    }
  }

  private ClientLines lines(Client client) {
    return ClientLines.of(Io.read(programs.log(client)).lines().toList());
  }

  @Override
  public void keep(Path folder) {
    for (Client client : clients) {
      Io.quietly(() -> Files.copy(programs.log(client), folder.resolve(client.label() + ".log")));
    }
  }

  @Override
  public void close() {
    running.parallelStream().forEach(Child::kill);
  }
}
