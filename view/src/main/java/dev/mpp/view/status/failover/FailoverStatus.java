package dev.mpp.view.status.failover;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.Remedy;
import java.util.List;
import java.util.OptionalLong;

/**
 * Whether a service would survive the loss of its writer's site now or, at a single site, the loss
 * of the writer. Status, {@code mpp ready}, metrics and notifications all report this assessment,
 * which {@code FailoverStatusEvaluator} computes. Immutable.
 *
 * @param targets the successors in order: sites or, at a single site, hosts; empty unless the state
 *     is READY or DOUBTFUL
 * @param summary the result without its cause, to stand beside a fault that states the cause
 * @param cause one sentence on why the state is not READY; empty if it is
 * @param remedy what removes the cause; empty if the status of the service tells
 * @param siteLossLimit why the configuration does not let the service survive the loss of the whole
 *     site; empty if it does, or if there is no target
 * @param evidenceAgeMillis the age of the oldest report on which the state rests; empty if unknown
 */
@Buildable
public record FailoverStatus(
    Kind kind,
    List<String> targets,
    String summary,
    String cause,
    Remedy remedy,
    String siteLossLimit,
    OptionalLong evidenceAgeMillis)
    implements FailoverStatusBuilder.With {

  public static final FailoverStatus NOT_EVALUATED = of(Kind.UNKNOWN, "unknown: not evaluated");

  public enum State {
    UNKNOWN,
    /** MPP would fail over without an operator. */
    READY,
    /** MPP would try to fail over, but the attempt may fail or covers only some failures. */
    DOUBTFUL,
    /** MPP would not fail over, or clients could not write afterwards. */
    NOT_READY
  }

  /** The reason for a {@link State}. */
  public enum Kind {
    UNKNOWN,
    READY,
    /** By configuration, a failover covers the failure of the server but not of its whole site. */
    SERVER_FAILURE_ONLY,
    /** A readiness check or an earlier promotion has failed, or the target is a last resort. */
    MAY_FAIL,
    /** MPP only observes the service, or has not adopted its writer. */
    UNMANAGED,
    /** No server is writable. */
    NO_WRITER,
    /** No other site or, at a single site, no other server is eligible. */
    NO_TARGET,
    /** The target's {@code mpp} schema fails its readiness check. */
    DAMAGED_TARGET,
    /** Something other than the target prevents a failover, such as a pause or a missing quorum. */
    PREVENTED
  }

  public FailoverStatus {
    targets = List.copyOf(targets);
  }

  /** Creates an assessment without targets, whose cause is also its summary. */
  public static FailoverStatus of(Kind kind, String cause) {
    return new FailoverStatus(kind, List.of(), cause, cause, Remedy.NONE, "", OptionalLong.empty());
  }

  public State state() {
    return switch (kind) {
      case UNKNOWN -> State.UNKNOWN;
      case READY -> State.READY;
      case SERVER_FAILURE_ONLY, MAY_FAIL -> State.DOUBTFUL;
      case UNMANAGED, NO_WRITER, NO_TARGET, DAMAGED_TARGET, PREVENTED -> State.NOT_READY;
    };
  }

  /** Returns whether MPP is known to have a target to which it would fail over. */
  public boolean isPossible() {
    return state() == State.READY || state() == State.DOUBTFUL;
  }

  /** Returns whether a managed service has an ACTIVE server, and could not fail over from it. */
  public boolean isUnprotected() {
    return state() == State.NOT_READY && kind != Kind.UNMANAGED && kind != Kind.NO_WRITER;
  }

  /** Returns the result and its cause in one sentence. */
  public String description() {
    return switch (kind) {
      case READY, SERVER_FAILURE_ONLY -> summary;
      case MAY_FAIL -> String.join(", ", targets) + " would take over, but " + cause;
      case NO_TARGET -> cause + ", so there is " + summary;
      case UNKNOWN, UNMANAGED, NO_WRITER, DAMAGED_TARGET, PREVENTED -> cause;
    };
  }
}
