package dev.mpp.core.reachability;

import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.AddressObservation.State;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Combines the observations that the currently reporting nodes have of one site's service addresses
 * (R26 in docs/safety.md). Immutable.
 *
 * @param hosts the site's probed addresses; empty if the site has none
 * @param evidence one element for each node and each of those addresses that it has reached before
 * @param suspension why this node does not probe at present
 */
public record AddressHealth(
    List<String> hosts, List<Evidence> evidence, Optional<Problem> suspension) {
  /** Clients connect directly to the servers, or probes are disabled. */
  public static final AddressHealth NOT_PROBED =
      new AddressHealth(List.of(), List.of(), Optional.empty());

  /** A single node cannot distinguish a failed address from its own network problem. */
  private static final int MIN_OBSERVERS = 2;

  /** An observation and the site whose node made it. */
  public record Evidence(SiteId observer, AddressObservation observation) {}

  public AddressHealth {
    hosts = List.copyOf(hosts);
    evidence = List.copyOf(evidence);
  }

  public boolean isProbed() {
    return !hosts.isEmpty();
  }

  /** Returns whether any node reports that state for any of the addresses. */
  public boolean hasState(State state) {
    return !evidence.isEmpty() && withState(state).findAny().isPresent();
  }

  /** Returns whether some node's latest probe succeeded. */
  public boolean isWorking() {
    return hasState(State.WORKING);
  }

  /**
   * Returns whether the addresses fail for all nodes that reached them, even if that is only one.
   */
  public boolean isFailing() {
    return hasState(State.FAILING) && !isWorking() && !hasState(State.SUSPECT);
  }

  /**
   * Returns whether the addresses are failing, and at least two nodes saw that in this lease epoch.
   */
  public boolean isFailureConfirmed(long epoch) {
    return isFailing()
        && withState(State.FAILING)
                .filter(item -> item.observation().epoch() == epoch)
                .map(Evidence::observer)
                .distinct()
                .count()
            >= MIN_OBSERVERS;
  }

  /** Returns whether the addresses are failing although their read port answers. */
  public boolean isOnlyWritePortFailing() {
    return isFailing()
        && withState(State.FAILING).allMatch(item -> item.observation().onlyWritesFail());
  }

  /**
   * Returns whether the other site's address answered between two failures of this site's (R22).
   */
  public boolean hasWorkingAlternative(SiteId other) {
    return withState(State.FAILING)
        .anyMatch(item -> item.observation().workingSites().contains(other));
  }

  /** Names each error and the nodes that report it; empty if no node reports a lasting failure. */
  public String describeFailures() {
    Map<String, StringJoiner> observersByError = new TreeMap<>();
    withState(State.FAILING)
        .forEach(
            item ->
                observersByError
                    .computeIfAbsent(
                        item.observation().detail(),
                        error -> new StringJoiner(", ", error + ", probed from ", ""))
                    .add(item.observer().name()));
    return observersByError.values().stream()
        .map(StringJoiner::toString)
        .collect(Collectors.joining("; "));
  }

  private Stream<Evidence> withState(State state) {
    return evidence.stream().filter(item -> item.observation().state() == state);
  }
}
