package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.ChaosCase.Trait;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Cases in which a firewall on the ACTIVE server's host blocks MPP but still admits clients. See
 * R25 in docs/safety.md.
 */
final class FirewallFaults {
  /**
   * The time within which the old ACTIVE server must become read-only: the dead-man timeout, plus
   * the 250 ms by which commits that wait for an ACK can delay the switch. See "Killing waiting
   * commits on MariaDB" in docs/safety.md.
   */
  static final long READ_ONLY_MILLIS = ChaosCases.DEAD_MAN_MILLIS + 250;

  static final String RESET = "reject with tcp reset";

  static final List<ChaosCase> CASES =
      List.of(
          new ChaosCase("firewall-mpp", "a firewall rejects all MPP nodes, but admits replicas")
              .injecting(run -> block(run, nodeAddresses(run), RESET))
              .with(Trait.LOCKED_OUT)
              .expectTakeover(0),
          admitOnlyClients("firewall-reset", "TCP resets", RESET)
              .with(Trait.LOOKS_CRASHED)
              .lastingSeconds(5),
          admitOnlyClients("firewall-reject", "ICMP port unreachable", "reject"),
          admitOnlyClients("firewall-drop", "no response", "drop"));

  private FirewallFaults() {}

  private static ChaosCase admitOnlyClients(String label, String response, String verdict) {
    return new ChaosCase(label, "a firewall admits only clients; MPP and replicas get " + response)
        .injecting(
            run -> block(run, Stream.concat(nodeAddresses(run), serverAddresses(run)), verdict))
        .with(Trait.LOCKED_OUT)
        .expectTakeover(0);
  }

  private static Stream<String> nodeAddresses(RunContext run) {
    return run.lab().sites().stream().map(LabSite::address);
  }

  private static Stream<String> serverAddresses(RunContext run) {
    return run.localLab().servers().stream().map(DatabaseServer::address);
  }

  /** Applies an nftables verdict to the packets that the sources send to the database port. */
  private static InjectedFault block(RunContext run, Stream<String> sources, String verdict) {
    if (!run.localLab().topology().layout().documented()) {
      throw new LabException(
          "this case needs MPP and the servers on separate hosts", "omit --colocated");
    }
    String address = run.activeServer().address();
    LabHost host =
        run.localLab().serverHosts(run.active()).stream()
            .filter(server -> server.address().equals(address))
            .findFirst()
            .orElseThrow();
    String rule =
        databasePortRule(
            run.localLab(), sources.filter(source -> !source.equals(address)), verdict);
    return filter(
        "firewall at " + host.label() + ": " + verdict,
        host.network(),
        "fault",
        "input",
        List.of(rule));
  }

  static String databasePortRule(Lab lab, Stream<String> sources, String verdict) {
    return "ip saddr { %s } tcp dport %d %s"
        .formatted(
            sources.collect(Collectors.joining(", ")), lab.topology().ports().mysql(), verdict);
  }

  /** Returns a fault that adds an nftables table, whose name no concurrent fault may use. */
  static InjectedFault filter(
      String description, NetworkContext network, String table, String hook, List<String> rules) {
    String definition =
        "table ip %s {\nchain faults {\ntype filter hook %s priority 0;\n%s\n}\n}\n"
            .formatted(table, hook, String.join("\n", rules));
    List<String> nft = network.wrapCommand(List.of("nft", "-f", "-"));
    return new InjectedFault(
        description,
        () -> SystemCommands.run(nft, definition),
        () -> SystemCommands.run(nft, "delete table ip " + table + "\n"));
  }
}
