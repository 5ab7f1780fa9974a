package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import java.sql.SQLException;
import java.util.Optional;

/** Rejects a member of a Group Replication or NDB cluster. */
final class UnsupportedClusterCheck implements Check {
  @Override
  public CheckId id() {
    return CheckId.CLUSTER;
  }

  @Override
  public boolean isEssential() {
    return true;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Optional<String> cluster = context.findUnsupportedCluster();
    if (cluster.isPresent()) {
      context.add(
          Finding.error(
              CheckId.CLUSTER,
              "the server is a member of " + cluster.get() + ", which MPP does not support",
              "remove it from mpp.yml"));
    }
  }
}
