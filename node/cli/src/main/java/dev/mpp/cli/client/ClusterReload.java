package dev.mpp.cli.client;

import dev.mpp.proto.v1.ConfigFileSummary;
import dev.mpp.proto.v1.OperatorNode;
import dev.mpp.proto.v1.ReloadReply;
import dev.mpp.proto.v1.ReloadRequest;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.Setting;
import dev.mpp.proto.v1.StatusReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Reloads {@code mpp.yml} on all nodes. No node applies its file until every node has validated its
 * own. The second phase is not atomic, but a repeated run completes it.
 */
public final class ClusterReload {
  /** Validation may run password commands, which can outlast the usual response timeout. */
  private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(60);

  private static final int MAX_LISTED_DIFFERENCES = 10;

  /** A node and its reply to a dry run, which lists any problems in its file. */
  public record ValidatedNode(String name, OperatorClient client, ReloadReply reply) {}

  private final OperatorClient client;
  private final String user;
  private final String reason;
  private final Set<String> skippedSites;

  /**
   * Prepares a reload.
   *
   * @param skippedSites nodes to leave alone, as {@code SITE} or {@code SITE/INSTANCE}
   */
  public ClusterReload(
      OperatorClient client, String user, String reason, Set<String> skippedSites) {
    this.client = client;
    this.user = user;
    this.reason = reason;
    this.skippedSites = Set.copyOf(skippedSites);
  }

  /**
   * Validates, compares and applies the files.
   *
   * @param allowDifferent whether to apply files whose deployment-wide settings differ
   * @param progress receives each line of the report as soon as it is known
   * @return the replies by node name
   * @throws CliFailure if a node is unreachable or a file is invalid or differs; the message says
   *     which nodes were reloaded
   */
  public Map<String, ReloadReply> run(
      boolean dryRun, boolean allowDifferent, Consumer<String> progress) {
    OperatorClient.Directory directory = client.fetchDirectory();
    List<ValidatedNode> nodes = new ArrayList<>();
    List<String> obstacles = new ArrayList<>();
    for (String name : selectNodes(directory, progress)) {
      try {
        ValidatedNode node = validate(name, directory.connect(name));
        ReloadReply reply = node.reply();
        if (reply.getProblemsCount() > 0) {
          report(name + ": mpp.yml was rejected", reply, true, progress);
          obstacles.add("correct mpp.yml at " + name);
        } else {
          progress.accept(name + ": mpp.yml is valid");
          nodes.add(node);
        }
      } catch (CliFailure e) {
        client.requireCredentials();
        progress.accept(name + ": " + e.getMessage());
        obstacles.add(
            "restore access to %s, or use mpp reload --all --skip %s".formatted(name, name));
      }
    }
    List<String> differing = reportDifferences(nodes, progress);
    if (!differing.isEmpty() && !allowDifferent) {
      obstacles.add(
          "mpp.yml differs at "
              + String.join(", ", differing)
              + ", so copy the same file to every host");
    }
    if (!obstacles.isEmpty()) {
      throw CliFailure.refused("no node was reloaded: " + String.join("; ", obstacles));
    }
    Map<String, ReloadReply> replies = new LinkedHashMap<>();
    for (ValidatedNode node : nodes) {
      ReloadReply reply = dryRun ? node.reply() : apply(node, user, reason, replies.keySet());
      report(node.name() + (dryRun ? ": dry run" : ": reloaded"), reply, dryRun, progress);
      replies.put(node.name(), reply.toBuilder().clearFile().build());
    }
    return replies;
  }

  /** Lists lease holders first, because they are the most likely to refuse a validated change. */
  private List<String> selectNodes(OperatorClient.Directory directory, Consumer<String> progress) {
    StatusReply status = directory.status();
    List<OperatorNode> skipped =
        skippedSites.stream().flatMap(name -> directory.resolve(name).stream()).distinct().toList();
    if (skipped.size() == status.getNodesCount()) {
      throw CliFailure.usage("--skip leaves no node to reload");
    }
    skipped.forEach(node -> progress.accept(OperatorClient.nodeName(node) + ": skipped"));
    List<String> holders = status.getServicesList().stream().map(ServiceStatus::getHolder).toList();
    return status.getNodesList().stream()
        .filter(node -> !skipped.contains(node))
        .sorted(Comparator.comparing(node -> !holders.contains(node.getSite())))
        .map(OperatorClient::nodeName)
        .toList();
  }

  /**
   * Asks one node to validate its file without applying it. Blocks, and throws {@link CliFailure}
   * if the node does not reply within 60 seconds.
   */
  public static ValidatedNode validate(String name, OperatorClient node) {
    var request = ReloadRequest.newBuilder().setDryRun(true).setIncludeFile(true).build();
    return new ValidatedNode(name, node, send(node, request));
  }

  /**
   * Asks one node to apply the file that it validated.
   *
   * @param node the result of {@link #validate}
   * @param user the operator's name, for the journal
   * @param reason the operator's reason, for the journal; may be empty
   * @param reloaded the nodes that are already done, for the error message
   * @throws CliFailure if the file has changed, or the node refuses or does not reply
   */
  public static ReloadReply apply(
      ValidatedNode node, String user, String reason, Collection<String> reloaded) {
    String fingerprint = node.reply().getFile().getFingerprint();
    String problem;
    try {
      ReloadReply reply =
          send(
              node.client(),
              ReloadRequest.newBuilder()
                  .setUser(user)
                  .setReason(reason)
                  .setExpectedFingerprint(fingerprint)
                  .build());
      if (reply.getProblemsCount() == 0) {
        return reply;
      }
      problem = reply.getProblems(0).getDescription();
    } catch (CliFailure e) {
      problem = e.getMessage();
    }
    throw CliFailure.refused(
        "%s did not confirm the reload (%s). Reloaded so far: %s. Run the command again to finish"
            .formatted(
                node.name(), problem, reloaded.isEmpty() ? "none" : String.join(", ", reloaded)));
  }

  private static ReloadReply send(OperatorClient node, ReloadRequest request) {
    return node.queryWithTimeout(RELOAD_TIMEOUT, stub -> stub.reload(request));
  }

  /**
   * Compares each file with the most common one, and returns the nodes whose shared settings
   * differ.
   */
  private static List<String> reportDifferences(
      List<ValidatedNode> nodes, Consumer<String> progress) {
    if (nodes.isEmpty()) {
      return List.of();
    }
    List<String> hashes = nodes.stream().map(n -> n.reply().getFileConfigHash()).toList();
    ValidatedNode reference =
        Collections.max(
            nodes,
            Comparator.comparingInt(
                n -> Collections.frequency(hashes, n.reply().getFileConfigHash())));
    ConfigFileSummary expected = reference.reply().getFile();
    List<String> differing = new ArrayList<>();
    for (ValidatedNode node : nodes) {
      ConfigFileSummary file = node.reply().getFile();
      if (!node.reply().getFileConfigHash().equals(reference.reply().getFileConfigHash())) {
        differing.add(node.name());
        progress.accept(node.name() + ": mpp.yml differs from the file at " + reference.name());
        reportKeys(file.getSharedSettingsList(), expected.getSharedSettingsList(), progress);
      }
      if (!file.getLocalSettingsList().equals(expected.getLocalSettingsList())) {
        progress.accept(
            node.name()
                + ": note: site-specific settings differ from those at "
                + reference.name());
        reportKeys(file.getLocalSettingsList(), expected.getLocalSettingsList(), progress);
      }
    }
    return differing;
  }

  private static void reportKeys(
      List<Setting> actualSettings, List<Setting> expectedSettings, Consumer<String> progress) {
    Map<String, String> actual = toMap(actualSettings);
    Map<String, String> expected = toMap(expectedSettings);
    List<String> keys =
        Stream.concat(actual.keySet().stream(), expected.keySet().stream())
            .distinct()
            .filter(key -> !Objects.equals(actual.get(key), expected.get(key)))
            .toList();
    keys.stream()
        .limit(MAX_LISTED_DIFFERENCES)
        .map(
            key ->
                "  %s: %s instead of %s"
                    .formatted(
                        key, actual.getOrDefault(key, "none"), expected.getOrDefault(key, "none")))
        .forEach(progress);
    if (keys.isEmpty()) {
      progress.accept(
          "  the difference is in hidden values, the order of entries or the MPP version");
    } else if (keys.size() > MAX_LISTED_DIFFERENCES) {
      progress.accept("  and " + (keys.size() - MAX_LISTED_DIFFERENCES) + " more keys");
    }
  }

  private static Map<String, String> toMap(List<Setting> settings) {
    Map<String, String> values = new LinkedHashMap<>();
    settings.forEach(setting -> values.put(setting.getKey(), setting.getValue()));
    return values;
  }

  private static void report(
      String heading, ReloadReply reply, boolean dryRun, Consumer<String> progress) {
    progress.accept(heading);
    ReloadReport.print(line -> progress.accept("  " + line), reply, dryRun);
  }
}
