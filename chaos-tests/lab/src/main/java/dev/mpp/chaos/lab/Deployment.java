package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A test deployment of data sites and witnesses into which faults can be injected. It may consist
 * of loopback processes, network namespaces or containers. Thread-safe.
 */
public interface Deployment extends AutoCloseable {
  LabConsole console();

  List<LabSite> sites();

  /** Returns how clients and checkers reach the servers. */
  ServiceEndpoints endpoints();

  /**
   * Kills, freezes, thaws or starts a process and waits for completion. A started server is
   * answering on return.
   */
  void control(Action action, ProcessKind part, LabSite site);

  /** Silently drops the packets from one site to another. */
  void cutOneWay(LabSite from, LabSite to);

  /**
   * Like {@link #partitionFromSites}, but also cuts off clients where the deployment supports that.
   */
  default void isolate(LabSite site) {
    partitionFromSites(site);
  }

  /** Cuts all links between the site and the other sites. */
  default void partitionFromSites(LabSite site) {
    sites().stream()
        .filter(other -> !other.equals(site))
        .forEach(other -> cutBothWays(site, other));
  }

  default void cutBothWays(LabSite a, LabSite b) {
    cutOneWay(a, b);
    cutOneWay(b, a);
  }

  /**
   * Restores all links and resumes frozen or killed processes. Processes that exited on their own
   * stay down.
   */
  void heal();

  /** Describes a process that exited on its own, if any, so that callers can stop waiting. */
  Optional<String> unexpectedExit();

  /** Returns the metrics of the site's node; empty if it does not answer. */
  Optional<ScrapedMetrics> metrics(LabSite site);

  /** Reseeds each diverged server from the ACTIVE server and returns their number. */
  int reseedDivergedServers();

  /** Returns the directory for logs and the evidence of failed runs. */
  Path folder();

  /** Returns the paths of logs and journals under {@link #folder}. Some may not exist. */
  List<Path> logs();

  /** Stops all processes. */
  @Override
  void close();

  /** Returns whether the site's node answers and its metrics meet the condition. */
  default boolean metricsMatch(LabSite site, Predicate<ScrapedMetrics> condition) {
    return metrics(site).filter(condition).isPresent();
  }

  /** The sites with a server. */
  default List<LabSite> dataSites() {
    return sites().stream().filter(site -> !site.witness()).toList();
  }

  /** Returns another data site: the last one for the first site, and otherwise the first. */
  default LabSite peer(LabSite site) {
    return dataSites().getFirst().equals(site) ? dataSites().getLast() : dataSites().getFirst();
  }

  default LabSite siteNamed(String label) {
    return LabException.requireByLabel("site", sites(), LabSite::label, label);
  }

  /** Returns the site that holds the lease and has the writable server. */
  default Optional<LabSite> activeSite() {
    return dataSites().stream()
        .filter(site -> metricsMatch(site, ScrapedMetrics::isActive))
        .findFirst();
  }

  /** Returns the Raft leader if all nodes are caught up, connected to all peers and agree on it. */
  default Optional<LabSite> agreedLeader() {
    if (sites().size() <= 2) {
      return activeSite(); // One or two sites do not use Raft.
    }
    List<Optional<ScrapedMetrics>> allMetrics = sites().stream().map(this::metrics).toList();
    boolean allCaughtUp = allMetrics.stream().allMatch(g -> g.filter(this::isCaughtUp).isPresent());
    List<Optional<String>> leaders =
        allMetrics.stream().map(g -> g.flatMap(ScrapedMetrics::leader)).distinct().toList();
    return allCaughtUp && leaders.size() == 1
        ? leaders.getFirst().map(this::siteNamed)
        : Optional.empty();
  }

  /** Returns whether a node's lease store is current and the node is connected to all peers. */
  private boolean isCaughtUp(ScrapedMetrics metrics) {
    return metrics.isLeaseStoreFresh() && metrics.connectedPeers() == sites().size() - 1;
  }

  /** Returns why a lossless failover is not yet possible; empty if a run may begin. */
  default Optional<String> notReadyReason() {
    boolean standby =
        sites().size() == 1
            || dataSites().stream()
                .anyMatch(s -> metricsMatch(s, ScrapedMetrics::isEligibleStandby));
    return agreedLeader().isPresent() && standby ? Optional.empty() : Optional.of(describe());
  }

  /** Returns whether any node reports a server with errant transactions. */
  default boolean hasDivergedServer() {
    return dataSites().stream()
        .anyMatch(site -> metricsMatch(site, metrics -> metrics.hasDivergedServer("")));
  }

  /** Summarizes all nodes' states for an error message. */
  default String describe() {
    return sites().stream()
        .map(s -> s.label() + ": " + metrics(s).map(ScrapedMetrics::describe).orElse("no answer"))
        .collect(Collectors.joining("; "));
  }
}
