package dev.mpp.view.status;

import java.util.List;
import java.util.OptionalLong;

/**
 * Whether a service would survive the loss of its writer's site now or, at a single site, the loss
 * of the writer. Immutable.
 *
 * @param targets the successors in order: sites or, at a single site, hosts; empty unless the state
 *     is READY or DOUBTFUL
 * @param description the state and its reason in one clause
 * @param evidenceAgeMillis the age of the oldest report on which the state rests; empty if unknown
 */
public record FailoverStatus(
    State state, List<String> targets, String description, OptionalLong evidenceAgeMillis) {

  static final FailoverStatus NOT_EVALUATED =
      new FailoverStatus(State.UNKNOWN, List.of(), "unknown: not evaluated", OptionalLong.empty());

  public enum State {
    UNKNOWN,
    /** MPP would fail over without an operator. */
    READY,
    /** MPP would try to fail over, but the attempt may fail or covers only some failures. */
    DOUBTFUL,
    /** MPP would not fail over. */
    NOT_READY
  }

  public FailoverStatus {
    targets = List.copyOf(targets);
  }
}
