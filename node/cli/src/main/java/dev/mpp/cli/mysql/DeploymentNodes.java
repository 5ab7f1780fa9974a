package dev.mpp.cli.mysql;

import dev.mpp.cli.client.AuditOptions;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.ClusterReload;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.proto.v1.ConfigChange;
import dev.mpp.proto.v1.ReloadReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The nodes of a configuration, contacted with the operator's identity. Not thread-safe. */
final class DeploymentNodes {
  private final MppConfig config;
  private final List<Node> reachable = new ArrayList<>();
  private final List<ClusterReload.ValidatedNode> validated = new ArrayList<>();
  private final List<String> unreachable = new ArrayList<>();

  /**
   * A node whose operator API responded.
   *
   * @param name the site name, or {@code site.instance}
   * @param voter whether this is the site's first or only instance
   */
  record Node(String site, String name, boolean voter, OperatorClient client) {}

  private DeploymentNodes(MppConfig config) {
    this.config = config;
  }

  /**
   * Contacts the nodes of the configuration.
   *
   * @param selected the client from the command line. It is also tried itself, because a node
   *     without TLS listens only on loopback.
   * @param excluded tests whether to skip a site's voter
   * @throws CliFailure if no node responds
   */
  static DeploymentNodes contact(
      MppConfig config, OperatorClient selected, Predicate<SiteId> excluded) {
    DeploymentNodes nodes = new DeploymentNodes(config);
    for (SiteConfig site : config.sites()) {
      List<SiteConfig.Instance> instances =
          site.instances().isEmpty()
              ? List.of(new SiteConfig.Instance("", site.address()))
              : site.instances();
      for (SiteConfig.Instance instance : instances) {
        boolean voter = instance.equals(instances.getFirst());
        if (!voter || !excluded.test(site.id())) {
          nodes.contactInstance(site, instance, voter, selected);
        }
      }
    }
    if (nodes.reachable.isEmpty()) {
      throw CliFailure.unreachable(
          "cannot reach "
              + String.join(", ", nodes.unreachable)
              + ": run this command on the host of one of these nodes, or check --tls with mpp status");
    }
    return nodes;
  }

  private void contactInstance(
      SiteConfig site, SiteConfig.Instance instance, boolean voter, OperatorClient selected) {
    String siteName = site.id().name();
    String name = instance.name().isEmpty() ? siteName : siteName + "." + instance.name();
    var address = new OperatorClient.Address(instance.address(), site.ports().operator());
    Stream.of(selected.pinTo(address), selected)
        .filter(client -> respondsAs(client, siteName, instance.name()))
        .findFirst()
        .ifPresentOrElse(
            client -> reachable.add(new Node(siteName, name, voter, client.pinToLastResponder())),
            () -> {
              selected.requireCredentials();
              unreachable.add(name);
            });
  }

  /**
   * Returns whether the client reaches the given node. The instance is empty for a site's only
   * node.
   */
  static boolean respondsAs(OperatorClient client, String site, String instance) {
    try {
      var view = client.status().getLocal();
      return view.getSite().equals(site) && view.getInstance().equals(instance);
    } catch (CliFailure e) {
      return false;
    }
  }

  /** Returns the nodes that responded, in file order; never empty. */
  List<Node> reachable() {
    return List.copyOf(reachable);
  }

  /** Returns the names of the nodes that did not respond. */
  List<String> unreachable() {
    return List.copyOf(unreachable);
  }

  /**
   * Checks that every reachable node has this configuration in its file and would accept it.
   *
   * @return the changes that a reload would make, by node
   * @throws CliFailure with the problems of all nodes
   */
  Map<Node, List<ConfigChange>> validateReload() {
    Map<Node, List<ConfigChange>> changes = new LinkedHashMap<>();
    List<String> problems = new ArrayList<>();
    validated.clear();
    for (Node node : reachable) {
      validated.add(ClusterReload.validate(node.name(), node.client()));
      ReloadReply reply = validated.getLast().reply();
      if (reply.getProblemsCount() > 0) {
        problems.add(describeProblems(node, reply));
      } else if (!reply.getFileConfigHash().equals(config.configHash())) {
        problems.add(node.name() + " has a different mpp.yml: copy the file to that host");
      }
      changes.put(node, reply.getChangesList());
    }
    if (!problems.isEmpty()) {
      throw CliFailure.refused(String.join("; ", problems) + ". No node was reloaded");
    }
    return changes;
  }

  /** Returns the distinct warnings of the last {@link #validateReload}, each with its remedy. */
  List<String> configWarnings() {
    return validated.stream()
        .flatMap(node -> node.reply().getWarningsList().stream())
        .map(warning -> warning.getDescription() + " (" + warning.getRemedy() + ")")
        .distinct()
        .toList();
  }

  /**
   * Validates the files of all reachable nodes, and then reloads those nodes in turn.
   *
   * @throws CliFailure at the first node that rejects its file; earlier nodes remain reloaded
   */
  void reload(AuditOptions audit, Consumer<String> progress) {
    var _ = validateReload();
    List<String> reloaded = new ArrayList<>();
    for (ClusterReload.ValidatedNode node : validated) {
      var _ = ClusterReload.apply(node, audit.user(), audit.reason(), reloaded);
      reloaded.add(node.name());
      progress.accept(node.name() + ": reloaded mpp.yml");
    }
  }

  private static String describeProblems(Node node, ReloadReply reply) {
    return reply.getProblemsList().stream()
        .map(
            problem ->
                "%s %s (%s)"
                    .formatted(problem.getLocation(), problem.getDescription(), problem.getRemedy())
                    .strip())
        .collect(Collectors.joining("; ", node.name() + ": ", ""));
  }
}
