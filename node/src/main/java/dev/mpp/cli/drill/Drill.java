package dev.mpp.cli.drill;

import dev.mpp.cli.client.Answers;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Nodes;
import dev.mpp.cli.client.SwitchoverCall;
import dev.mpp.cli.drill.DrillReport.Mark;
import dev.mpp.cli.drill.DrillReport.Step;
import dev.mpp.cli.drill.DrillReport.Writes;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Order;
import dev.mpp.proto.v1.ReadyRequest;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.SitePart;
import dev.mpp.proto.v1.SiteReadiness;
import dev.mpp.proto.v1.State;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEnd.Result;
import dev.mpp.proto.v1.SwitchoverEvent;
import dev.mpp.proto.v1.SwitchoverRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One drill from its first step until everything is as before, however it ends. Each step goes by
 * orders that operators have anyway.
 */
final class Drill {
  private static final long LOOK = 250_000_000L;

  /** How long a site may need until it is ready again. */
  private static final Duration READY = Duration.ofMinutes(2);

  /** Nodes may be busy, or restarted, in the middle of a drill. */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  /** What can be rehearsed. */
  enum Failure {
    SWITCHOVER(
        "%s → %s, %d s there, and back: writes pause twice, each time for well under a second"),
    MANAGER("the process of MPP at %s is restarted: the role and the writes stay"),
    STANDBY(
        "the server of %2$s is stopped by --stop-standby for %3$d s: writes at %1$s may wait for some seconds until it is given up, and without a third server nobody could take over meanwhile");

    /** One line for the operator, before anything happens. */
    final String plan;

    Failure(String plan) {
      this.plan = plan;
    }
  }

  private final Cli cli;
  private final PrintWriter err;
  private final String service;
  private final String home;
  private final String other;
  private final String user;
  private final String reason;
  private final Duration stay;
  private final StandbyServer standby;
  private final long began = System.nanoTime();
  private final List<Step> steps = new ArrayList<>();
  private boolean restored;

  /**
   * @param stay how long each failure lasts
   */
  Drill(
      Cli cli,
      ServiceReadiness before,
      String user,
      String reason,
      Duration stay,
      StandbyServer standby) {
    this.cli = cli;
    this.err = cli.terminal().err();
    this.service = before.getService();
    this.home = before.getActive();
    this.other = next(before).orElse("");
    this.user = user;
    this.reason = reason;
    this.stay = stay;
    this.standby = standby;
  }

  /**
   * @param writer begins to write, from a monotonic instant on; empty when nobody shall
   */
  DrillReport run(List<Failure> wanted, Function<Long, Optional<DrillWriter>> writer) {
    long wall = System.currentTimeMillis();
    announce("A drill of %s begins: %s".formatted(service, wanted).toLowerCase(Locale.ROOT));
    Optional<DrillWriter> client = writer.apply(began);
    // Ctrl-C, SIGTERM and the end of a remote session.
    Thread interrupted =
        Thread.ofPlatform()
            .unstarted(
                () -> {
                  err.println("mpp drill: interrupted; putting everything back");
                  restore();
                  Optional<Writes> unused = client.flatMap(this::end);
                  announce("The drill of %s was interrupted; %s".formatted(service, state()));
                });
    Runtime.getRuntime().addShutdownHook(interrupted);
    for (Failure f : wanted) {
      steps.add(
          switch (f) {
            case SWITCHOVER -> move("switchover", other, stay);
            case MANAGER -> managerLost();
            case STANDBY -> standbyLost();
          });
      if (!steps.getLast().ok() || !restore()) {
        break;
      }
    }
    restore();
    Optional<Writes> writes = client.flatMap(this::end);
    try {
      boolean unused = Runtime.getRuntime().removeShutdownHook(interrupted);
    } catch (IllegalStateException e) {
      // It is at work.
    }
    DrillReport report =
        new DrillReport(
            service, home, user, reason, wall, now(), steps, client.isPresent(), writes, restored);
    String verdict = report.passed() ? "passed" : "FAILED";
    announce("The drill of %s has ended: %s; %s".formatted(service, verdict, state()));
    return report;
  }

  private synchronized String state() {
    return restored ? home + " is ACTIVE as before" : "not all is as before";
  }

  /** For the journal, and for people who would wonder. */
  private void announce(String what) {
    try {
      Order.Announce.Builder said = Order.Announce.newBuilder().setService(service).setText(what);
      give(cli.nodes(), Order.newBuilder().setAnnounceDrill(said));
    } catch (CliFailure e) {
      err.println("mpp drill: this could not be announced: " + e.getMessage());
    }
  }

  private void give(Nodes nodes, Order.Builder order) {
    Answers.give(nodes, order.setReason(why()).setUser(user).build());
  }

  private String why() {
    return "drill: " + reason;
  }

  private Optional<Writes> end(DrillWriter client) {
    try {
      return Optional.of(client.end());
    } catch (IOException e) {
      err.println("mpp drill: the writes could not be counted: " + e.getMessage());
      return Optional.empty();
    }
  }

  private long now() {
    return (System.nanoTime() - began) / 1_000_000;
  }

  private void mark(List<Mark> marks, String text) {
    Mark mark = new Mark(now(), text);
    marks.add(mark);
    cli.terminal()
        .out()
        .println(String.format(Locale.ROOT, "%8.3f s  %s", mark.atMs() / 1e3, Text.clean(text)));
    cli.terminal().out().flush();
  }

  // ---- what the nodes say -------------------------------------------------------------------

  /** What would happen if the ACTIVE site were lost now. */
  static ServiceReadiness readiness(Cli cli, String service) {
    ReadyRequest request = ReadyRequest.newBuilder().setService(service).build();
    List<ServiceReadiness> all = cli.nodes().ask(stub -> stub.ready(request)).getServicesList();
    if (all.size() != 1) {
      throw all.isEmpty()
          ? CliFailure.refused("there is no service " + service)
          : CliFailure.usage("there are several services: name one");
    }
    return all.getFirst();
  }

  /** The site that would take over now. */
  static Optional<String> next(ServiceReadiness service) {
    return service.getSitesList().stream()
        .filter(site -> site.getPart() == SitePart.SITE_PART_NEXT)
        .map(SiteReadiness::getSite)
        .findFirst();
  }

  /** Servers of the other site that stand by. */
  private long standbys(ServiceReadiness r) {
    return r.getSitesList().stream()
        .filter(site -> site.getSite().equals(other))
        .flatMap(site -> site.getServersList().stream())
        .filter(server -> server.getState() == State.STATE_STANDBY)
        .count();
  }

  private ServiceReadiness readiness() {
    return patiently(() -> readiness(cli, service));
  }

  /** A node that cannot answer for a moment ends no drill. */
  private static <T> T patiently(Supplier<T> question) {
    long until = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        return question.get();
      } catch (CliFailure e) {
        if (System.nanoTime() - until > 0) {
          throw e;
        }
        LockSupport.parkNanos(LOOK);
      }
    }
  }

  /** Looks until it is so, for two minutes at most; the last word then. */
  private ServiceReadiness await(Function<ServiceReadiness, Boolean> so) {
    long until = System.nanoTime() + READY.toNanos();
    ServiceReadiness last = readiness();
    while (!so.apply(last) && System.nanoTime() - until < 0) {
      LockSupport.parkNanos(LOOK);
      last = readiness();
    }
    return last;
  }

  // ---- the steps ----------------------------------------------------------------------------

  private interface Rehearsed {
    /** Returns for how many milliseconds nobody took writes, as MPP measured it. */
    long run(List<Mark> marks);
  }

  /** One step, over when another site would take over again; what keeps it from that is its end. */
  private Step step(String name, String to, Rehearsed what) {
    List<Mark> marks = new ArrayList<>();
    long at = now();
    try {
      long pause = what.run(marks);
      ServiceReadiness after = await(ServiceReadiness::getWorks);
      boolean there = after.getActive().equals(to);
      String sentence =
          there
              ? after.getSentence().replaceFirst("\\.$", "")
              : "the role is not at %s but at %s".formatted(to, after.getActive());
      boolean ok = there && after.getWorks();
      return new Step(name, at, now() - at, ok, sentence, after.getActive(), pause, marks);
    } catch (CliFailure e) {
      return new Step(name, at, now() - at, false, String.valueOf(e.getMessage()), "", 0, marks);
    }
  }

  /** Moves the role, and stays. */
  private Step move(String name, String to, Duration there) {
    SwitchoverRequest request =
        SwitchoverRequest.newBuilder()
            .setWhat(Order.Switchover.newBuilder().setService(service).setSite(to))
            .setReason(why())
            .setUser(user)
            .setId(UUID.randomUUID().toString())
            .build();
    return step(
        name,
        to,
        marks -> {
          SwitchoverEnd end = new SwitchoverCall(cli, e -> phase(marks, e)).follow(request);
          mark(marks, end.getText());
          if (end.getResult() != Result.DONE && end.getResult() != Result.NOTHING_TO_DO) {
            throw CliFailure.refused(end.getText());
          }
          LockSupport.parkNanos(there.toNanos());
          return end.getPauseMillis();
        });
  }

  private void phase(List<Mark> marks, SwitchoverEvent event) {
    if (event.hasPhase()) {
      mark(marks, event.getPhase().getName() + " at " + event.getPhase().getSite());
    }
  }

  /** The process of MPP at the ACTIVE site ends, and its supervisor starts the next one. */
  private Step managerLost() {
    return step(
        "restart of MPP",
        home,
        marks -> {
          give(
              cli.nodes().at(home),
              Order.newBuilder().setRestartNode(Order.Forced.getDefaultInstance()));
          mark(marks, "the node of " + home + " ends; its supervisor starts the next one");
          LockSupport.parkNanos(stay.toNanos());
          return 0;
        });
  }

  /**
   * The standby's server is down for a while; the role stays, and MPP has to say what is missing.
   */
  private Step standbyLost() {
    return step(
        "loss of the standby",
        home,
        marks -> {
          long before = standbys(readiness());
          Function<ServiceReadiness, Boolean> missesOne =
              r -> !next(r).equals(Optional.of(other)) || standbys(r) < before;
          mark(marks, "the server of " + other + " is being stopped");
          standby.stop();
          mark(marks, "it is stopped");
          ServiceReadiness missed = await(missesOne);
          if (!missesOne.apply(missed)) {
            throw CliFailure.refused(
                other + " would still take over: does --stop-standby stop its server?");
          }
          mark(marks, missed.getSentence());
          LockSupport.parkNanos(stay.toNanos());
          mark(marks, "it is being started");
          standby.start();
          mark(marks, "it is started");
          await(r -> before == 1 || standbys(r) >= before);
          return 0;
        });
  }

  // ---- and back -----------------------------------------------------------------------------

  /** The standby's server runs, and the role goes back to where it was. */
  private synchronized boolean restore() {
    restored = true;
    try {
      standby.start();
    } catch (CliFailure e) {
      restored = false;
      err.println(
          "mpp drill: the server of %s may still be down: %s".formatted(other, e.getMessage()));
    }
    try {
      endSwitchover();
      if (!readiness().getActive().equals(home)) {
        steps.add(move("switchover back", home, Duration.ZERO));
        restored &= steps.getLast().active().equals(home);
      }
    } catch (CliFailure e) {
      restored = false;
      err.println("mpp drill: " + e.getMessage());
    }
    return restored;
  }

  /** One that is under way is ended, or waited for when it cannot be ended any more. */
  private void endSwitchover() {
    Order.OfService.Builder which = Order.OfService.newBuilder().setService(service);
    long until = System.nanoTime() + READY.toNanos();
    while (moving()) {
      try {
        give(cli.nodes(), Order.newBuilder().setCancelSwitchover(which));
      } catch (CliFailure e) {
        // It was handed over already, or has just ended.
      }
      if (System.nanoTime() - until > 0) {
        throw CliFailure.refused("a switchover does not end");
      }
      LockSupport.parkNanos(LOOK);
    }
  }

  private boolean moving() {
    return patiently(() -> cli.nodes().ask(stub -> stub.status(StatusRequest.getDefaultInstance())))
        .getServicesList()
        .stream()
        .filter(s -> s.getService().equals(service))
        .anyMatch(ServiceStatus::hasMoving);
  }
}
