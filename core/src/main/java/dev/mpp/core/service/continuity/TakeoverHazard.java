package dev.mpp.core.service.continuity;

import dev.mpp.core.model.ServerAddress;

/**
 * A writer in failsafe mode that no reachable node can stop, as a forced takeover finds it (R29).
 *
 * @param replica the unreachable replica whose ACKs keep the writer writable
 */
public record TakeoverHazard(ServerAddress writer, ServerAddress replica, Activity activity) {

  /** What this site sees of the writer. */
  public enum Activity {
    /** Nothing: it is down, or keeps writing behind a partition. The operator must know which. */
    SILENT,
    /** It is running, and this site can log in to fence it. */
    FENCEABLE,
    /** It is running, and this site cannot log in. A takeover would cause split brain. */
    UNSTOPPABLE
  }
}
