package dev.mpp.core.event;

import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import java.util.List;

/**
 * A role that the process before this one held when it ended for a restart, as it left it on disk.
 *
 * @param epoch in which it held the role; only a process that knows it may go on
 * @param grace nanoseconds that were agreed for the restart
 * @param pool with its ACTIVE node, which may still take writes
 */
public record LeftRole(long epoch, long grace, PoolState pool) {

  /**
   * @param nodes as they were when that process ended, in configured order; overrides are restored
   *     by themselves
   */
  public static LeftRole of(long epoch, long grace, PoolConfig config, List<PoolState.Node> nodes) {
    List<PoolState.Node> stored = nodes.stream().map(PoolState.Node::stored).toList();
    return new LeftRole(
        epoch, grace, PoolState.inherited(config, stored, "a restart kept the role here"));
  }
}
