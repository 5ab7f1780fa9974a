package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.routing.LoadBalancerCheck.Kind;
import dev.mpp.view.routing.Routes;
import dev.mpp.view.routing.ServiceAnswers;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Plays the clients that ask the nodes where to connect, and passes the real answers to the
 * checkers in true time. Simulation thread only.
 */
final class SimAnswerObserver {
  /** A load balancer asks each node after about every third snapshot, and at each promotion. */
  private static final long CHECK_INTERVAL_NANOS = 1_400 * SimWorld.MS;

  /** How long after a promotion every node of a healthy deployment must know of it. */
  private static final long SETTLING_NANOS = 5_000 * SimWorld.MS;

  private record Question(SimSite node, Kind kind, SimServer server) {}

  private final SimWorld world;
  private final LoadBalancerChecker checker;
  private final Map<SimSite, Long> nextCheckNanos = new HashMap<>();

  /** The questions whose last definite answer was UP. Used only by injected bugs. */
  private final Set<Question> rememberedAsUp = new HashSet<>();

  SimAnswerObserver(SimWorld world) {
    this.world = world;
    this.checker = new LoadBalancerChecker(world);
  }

  void onSnapshot(SimSite node, NodeAnswers answers) {
    for (SimService service : world.services) {
      service.verdictChecker.onSnapshot(node.name(), answers.snapshot(), world.time.now());
    }
    answers
        .selectDnsAnswers()
        .forEach(service -> observeDnsAnswer(node, answers.snapshot(), service));
    if (world.time.now() >= nextCheckNanos.getOrDefault(node, 0L)) {
      nextCheckNanos.put(node, world.time.now() + CHECK_INTERVAL_NANOS);
      askAboutAllServers(node);
    }
  }

  void onServerChanged(SimServer server) {
    if (checker.onServerChanged(server)) {
      world.nodes.forEach(this::askAboutAllServers);
    }
  }

  void onActiveConfirmed(LeaseEntry lease) {
    lease.writer().ifPresent(writer -> checker.onConfirmed(world.server(writer), lease.epoch()));
  }

  /** Runs the load balancer checks on the node's newest snapshot, however old it is. */
  void askAboutAllServers(SimSite node) {
    for (SimServer server : world.servers()) {
      // UP is never wrong for a server that can do the work.
      if (!server.isWritable() || world.bugs.isEnabled(InjectedBug.STALE_WRITE_CHECK)) {
        ask(node, Kind.RW, server)
            .ifPresent(answer -> checker.checkWriteAnswer(node, server, answer));
      }
      if (!server.up || world.bugs.isEnabled(InjectedBug.STALE_READ_CHECK)) {
        ask(node, Kind.RO, server)
            .ifPresent(answer -> checker.checkReadAnswer(node, server, answer));
      }
    }
  }

  /** Asks all nodes about a writer that has had no fault, while only MPP nodes are down. */
  void askDuringNodeOutage(SimServer writer) {
    world.warnings.requireNoWarning(writer, "although a permit covers the writer");
    for (SimSite node : world.nodes) {
      ask(node, Kind.RW, writer)
          .ifPresent(answer -> checker.checkWriterDuringNodeOutage(node, writer, answer));
    }
  }

  /** Asks all nodes after recovery from all faults, unless the role is moving. */
  void askAfterRecovery(SimService service) {
    SimServer writer = service.writer().orElseThrow();
    if (world.time.now() - writer.promotedAtNanos() < SETTLING_NANOS
        || world.leaseStore.latestLease(service.name).switchover().isPresent()) {
      return;
    }
    world.warnings.requireNoWarning(writer, "after all faults were repaired");
    for (SimSite node : world.sitesWith(service)) {
      for (SimServer server : service.servers) {
        ask(node, Kind.RW, server)
            .ifPresent(answer -> checker.checkSettledAnswer(node, server, answer));
      }
      node.answers()
          .ifPresent(
              answers ->
                  world.checker.checkSettledDnsAnswer(
                      node.index,
                      writer,
                      findCacheableSites(node, answers, service),
                      world.time.now()));
    }
  }

  private static List<SiteId> findCacheableSites(
      SimSite node, NodeAnswers answers, SimService service) {
    return answers.selectDnsAnswers().stream()
        .filter(answer -> answer.content().name().equals(service.name))
        .filter(
            answer ->
                answer
                    .writerDeadlines()
                    .filter(until -> until.cacheUntilNanos() > node.now())
                    .isPresent())
        .flatMap(answer -> answer.content().writerSites().stream())
        .toList();
  }

  /** Returns the node's answer, or empty if the node is not running. */
  private Optional<Answer> ask(SimSite node, Kind kind, SimServer server) {
    return node.answers()
        .map(answers -> answers.check(kind, server.address, node.now()).answer())
        .map(answer -> distort(new Question(node, kind, server), answer));
  }

  private Answer distort(Question question, Answer answer) {
    if (world.bugs.isEnabled(InjectedBug.UNKNOWN_IS_DOWN)) {
      return answer == Answer.UNKNOWN ? Answer.DOWN : answer;
    }
    if (!world.bugs.isEnabled(
        question.kind() == Kind.RW
            ? InjectedBug.STALE_WRITE_CHECK
            : InjectedBug.STALE_READ_CHECK)) {
      return answer;
    }
    if (answer == Answer.UP) {
      rememberedAsUp.add(question);
    } else if (answer != Answer.UNKNOWN) {
      rememberedAsUp.remove(question);
    }
    return rememberedAsUp.contains(question) ? Answer.UP : answer;
  }

  private void observeDnsAnswer(SimSite node, NodeSnapshot snapshot, ServiceAnswers answers) {
    ServiceAnswers.Deadlines deadlines = answers.writerDeadlines().orElse(null);
    if (deadlines == null || deadlines.staleAfterNanos() <= node.now()) {
      return;
    }
    ServiceAnswers.Content content = answers.content();
    SimService service = world.service(content.name());
    long nowNanos = world.time.now();
    long cacheUntilNanos =
        world.bugs.isEnabled(InjectedBug.LONG_TTL)
            ? node.now() + 60_000 * SimWorld.MS
            : deadlines.cacheUntilNanos();
    long endNanos =
        cacheUntilNanos > node.now() ? node.clock.toTrueTime(cacheUntilNanos) : nowNanos;
    for (SiteId writerSite : content.writerSites()) {
      int site = world.index(writerSite);
      if (content.activeConfirmed()) {
        world.checker.recordDnsAnswer(
            node.index, service, content.epoch(), site, endNanos, nowNanos);
      } else {
        world.checker.checkLastKnownDnsAnswer(node.index, service, site, endNanos, nowNanos);
      }
      if (Routes.findFailsafeAddress(snapshot, snapshot.service(service.name)).isPresent()) {
        world.checker.checkFailsafeDnsAnswer(node.index, service, content.epoch(), site, nowNanos);
      }
    }
  }
}
