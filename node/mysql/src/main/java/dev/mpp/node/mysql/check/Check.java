package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import java.io.IOException;
import java.sql.SQLException;

/**
 * One check of one server, listed in {@link CheckRegistry}. A check changes nothing on the server.
 *
 * <p>Each server gets its own instance, confined to one thread. The instance of a readiness check
 * is reused for every inspection, so it may keep state.
 */
interface Check {
  /** Returns the identifier that is reported if the check cannot run. Findings may use others. */
  CheckId id();

  /**
   * Adds the findings to the context. If the server silently hides data from the account, the check
   * must add a NOT_CHECKED finding. A refused query needs no handling: the caller reports it.
   */
  void run(CheckContext context, Requirements requirements) throws SQLException, IOException;

  /**
   * Returns whether {@link ServerCheck#run} must fail if the server refuses this check's queries.
   */
  default boolean isEssential() {
    return false;
  }
}
