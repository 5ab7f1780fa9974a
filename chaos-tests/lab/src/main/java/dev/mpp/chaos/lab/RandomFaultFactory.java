package dev.mpp.chaos.lab;

import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.RestartableProcess;
import java.sql.Connection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates faults that can be healed independently of each other: each network fault has its own
 * nftables table, and a process is killed or frozen by one fault at a time. Faults are created and
 * injected on the runner thread, and may be healed on any thread.
 */
final class RandomFaultFactory {
  private final Lab lab;
  private final LabSite witness;

  /** The processes that are killed, frozen or still starting. */
  private final Set<RestartableProcess> unavailable = ConcurrentHashMap.newKeySet();

  private int tableCount;

  RandomFaultFactory(Lab lab, LabSite witness) {
    this.lab = lab;
    this.witness = witness;
  }

  /**
   * Creates a fault for immediate injection. If its process is already unavailable, the fault hits
   * another process of the same kind.
   *
   * @param activeHost the host of the current or most recent ACTIVE server
   */
  InjectedFault create(RandomFault fault, LabHost activeHost) {
    LabSite active = lab.siteNamed(activeHost.site());
    LabSite standby = lab.peer(active);
    Stream<String> replicas =
        lab.servers().stream()
            .map(DatabaseServer::address)
            .filter(address -> !address.equals(activeHost.address()));
    return switch (fault) {
      case KILL_ACTIVE_SERVER -> kill(chooseServer(activeHost));
      case FREEZE_ACTIVE_SERVER -> freeze(chooseServer(activeHost));
      case KILL_ACTIVE_NODE -> kill(chooseNode(active));
      case FREEZE_ACTIVE_NODE -> freeze(chooseNode(active));
      case KILL_ACTIVE_SITE -> kill(availableProcesses(active));
      case FREEZE_ACTIVE_SITE -> freeze(availableProcesses(active));
      case KILL_SEMI_SYNC_REPLICA -> kill(chooseSemiSyncReplica(activeHost));
      case FREEZE_SEMI_SYNC_REPLICA -> freeze(chooseSemiSyncReplica(activeHost));
      case LAG_SEMI_SYNC_REPLICA -> blockApplier(chooseSemiSyncReplica(activeHost));
      case KILL_STANDBY_NODE -> kill(chooseNode(standby));
      case FREEZE_STANDBY_NODE -> freeze(chooseNode(standby));
      case FREEZE_WITNESS -> freeze(chooseNode(witness));
      case ISOLATE_ACTIVE_SITE -> dropAtRouter(active, from(active), to(active));
      case ISOLATE_STANDBY_SITE -> dropAtRouter(standby, from(standby), to(standby));
      case DROP_FROM_ACTIVE_SITE -> dropAtRouter(active, from(active));
      case DROP_TO_ACTIVE_SITE -> dropAtRouter(active, to(active));
      case CUT_DATA_SITE_LINK ->
          dropAtRouter(active, from(active) + to(standby), from(standby) + to(active));
      case DROP_ACTIVE_TO_STANDBY -> dropAtRouter(active, from(active) + to(standby));
      case BLOCK_POLLS -> blockAtServer(activeHost, Stream.of(active.address()), "drop");
      case BLOCK_REPLICATION -> blockAtServer(activeHost, replicas, "drop");
      case ADMIT_ONLY_CLIENTS ->
          blockAtServer(
              activeHost,
              Stream.concat(replicas, lab.sites().stream().map(LabSite::address)),
              FirewallFaults.RESET);
    };
  }

  private <T extends RestartableProcess> Stream<T> available(Stream<T> processes) {
    return processes.filter(process -> !unavailable.contains(process));
  }

  private List<RestartableProcess> availableProcesses(LabSite site) {
    return available(
            Stream.<RestartableProcess>concat(
                lab.servers(site).stream(), Stream.of(lab.node(site))))
        .toList();
  }

  private List<? extends RestartableProcess> chooseNode(LabSite preferred) {
    return available(Stream.concat(Stream.of(preferred), lab.sites().stream()).map(lab::node))
        .limit(1)
        .toList();
  }

  private List<DatabaseServer> chooseServer(LabHost preferred) {
    return available(lab.servers().stream())
        .max(Comparator.comparing(server -> server.address().equals(preferred.address())))
        .stream()
        .toList();
  }

  private List<DatabaseServer> chooseSemiSyncReplica(LabHost activeHost) {
    return available(lab.servers().stream())
        .filter(server -> !server.address().equals(activeHost.address()))
        .max(Comparator.comparing(DatabaseServer::isSendingAcks))
        .stream()
        .toList();
  }

  private InjectedFault kill(List<? extends RestartableProcess> processes) {
    return disable(processes, RestartableProcess::kill, RestartableProcess::start);
  }

  private InjectedFault freeze(List<? extends RestartableProcess> processes) {
    return disable(
        processes,
        process -> process.running().ifPresent(ChildProcess::freeze),
        process -> process.running().ifPresent(ChildProcess::thaw));
  }

  private InjectedFault disable(
      List<? extends RestartableProcess> processes,
      Consumer<RestartableProcess> stop,
      Consumer<RestartableProcess> resume) {
    return new InjectedFault(
        describe(processes),
        () -> {
          unavailable.addAll(processes);
          processes.forEach(stop);
        },
        () -> {
          processes.forEach(resume);
          processes.forEach(unavailable::remove);
        });
  }

  private static InjectedFault blockApplier(List<DatabaseServer> replicas) {
    String lock = "SET SESSION lock_wait_timeout = 10;\nLOCK TABLES demo.ledger READ;";
    return InjectedFault.untilHealed(
        describe(replicas),
        () -> {
          List<Connection> sessions =
              replicas.stream().map(replica -> replica.runInOpenSession(lock)).toList();
          return () -> sessions.forEach(ClientLogin::abort);
        });
  }

  private static String describe(List<? extends RestartableProcess> processes) {
    return processes.isEmpty()
        ? "no process, because none is available"
        : processes.stream().map(RestartableProcess::address).collect(Collectors.joining(", "));
  }

  private String from(LabSite site) {
    return "ip saddr { %s } ".formatted(String.join(", ", lab.hostAddresses(site)));
  }

  private String to(LabSite site) {
    return "ip daddr { %s } ".formatted(String.join(", ", lab.hostAddresses(site)));
  }

  private InjectedFault dropAtRouter(LabSite site, String... matches) {
    return filter(
        site.label(),
        lab.links().router,
        "forward",
        Stream.of(matches).map(match -> match + "drop").toList());
  }

  private InjectedFault blockAtServer(LabHost host, Stream<String> sources, String verdict) {
    return filter(
        host.address(),
        host.network(),
        "input",
        List.of(FirewallFaults.databasePortRule(lab, sources, verdict)));
  }

  private InjectedFault filter(
      String description, NetworkContext network, String hook, List<String> rules) {
    tableCount++;
    return FirewallFaults.filter(description, network, "fault" + tableCount, hook, rules);
  }
}
