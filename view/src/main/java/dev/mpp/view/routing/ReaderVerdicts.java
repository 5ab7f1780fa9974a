package dev.mpp.view.routing;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What {@code /check/ro} answers for each of a service's servers at one instant. A server with the
 * answer UNKNOWN keeps its place at a target. Immutable. See docs/concepts/routing.md#publishers.
 *
 * @param epoch the newest lease epoch that this node knows
 * @param answers in the order of the configuration
 */
public record ReaderVerdicts(long epoch, Map<ServerAddress, Answer> answers) {
  public ReaderVerdicts {
    answers = Collections.unmodifiableMap(new LinkedHashMap<>(answers));
  }

  public static ReaderVerdicts evaluate(
      LoadBalancerCheck check, NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    Map<ServerAddress, Answer> answers = new LinkedHashMap<>();
    for (NodeSnapshot.SiteAddress site : service.addresses()) {
      for (ServerAddress server : site.pool()) {
        LoadBalancerCheck.Verdict verdict =
            check.evaluate(
                LoadBalancerCheck.Kind.RO, server, Optional.of(service.name()), snapshot, nowNanos);
        answers.put(server, verdict.answer());
      }
    }
    return new ReaderVerdicts(service.entry().epoch(), answers);
  }

  public List<ServerAddress> fit() {
    return serversWith(Answer.UP);
  }

  public List<ServerAddress> unfit() {
    return serversWith(Answer.DOWN);
  }

  public boolean isUndecided() {
    return fit().isEmpty() && unfit().isEmpty();
  }

  private List<ServerAddress> serversWith(Answer answer) {
    return answers.keySet().stream().filter(server -> answers.get(server) == answer).toList();
  }

  /**
   * Returns the comma-separated list that replaces a published one: the fit servers, and those
   * without a verdict that were already listed. The list is sorted, so that all nodes agree on it.
   */
  public String applyTo(String published) {
    List<String> listed = List.of(published.split(",", -1));
    return answers.entrySet().stream()
        .filter(
            entry ->
                entry.getValue() == Answer.UP
                    || (entry.getValue() == Answer.UNKNOWN
                        && listed.contains(entry.getKey().toString())))
        .map(entry -> entry.getKey().toString())
        .sorted()
        .collect(Collectors.joining(","));
  }

  /** Describes the verdicts for the journal. */
  public String describe() {
    return "fit: " + join(fit()) + "; unfit: " + join(unfit());
  }

  private static String join(List<ServerAddress> servers) {
    return servers.isEmpty()
        ? "none"
        : servers.stream().map(ServerAddress::toString).collect(Collectors.joining(", "));
  }
}
