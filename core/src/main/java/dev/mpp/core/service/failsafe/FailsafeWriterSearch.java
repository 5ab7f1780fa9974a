package dev.mpp.core.service.failsafe;

import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.continuity.WriterSearch;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import org.jspecify.annotations.Nullable;

/**
 * Lets a restarted node continue with the server that the lease store's failsafe record names
 * (R30). The search goes on for as long as that server's permit is valid, however long the quorum
 * takes to return. Event-loop thread only.
 */
public final class FailsafeWriterSearch implements WriterSearch {
  private final ServiceTopology topology;
  private final LocalPoolState localPool;
  private final FailsafeMonitor monitor;

  public FailsafeWriterSearch(ServiceContext context, FailsafeMonitor monitor) {
    this.topology = context.topology();
    this.localPool = context.localPool();
    this.monitor = monitor;
  }

  @Override
  public boolean mayFindWriter() {
    return monitor.grantedServer().isPresent();
  }

  @Override
  public boolean mayStayWritable(LocalServerState server, @Nullable LocalServerState found) {
    return monitor.keepsWritable(server);
  }

  @Override
  public Result search(boolean hasFound, long elapsedNanos, long nowNanos) {
    LocalServerState writer = monitor.grantedServer().orElseThrow();
    if (!localPool.poolHealth().ok()) {
      return new Result.Failed(localPool.poolHealth().reason());
    }
    if (writer.polls.facts().isEmpty()) {
      return WriterDiscovery.awaitFirstPolls(localPool, elapsedNanos);
    }
    if (!monitor.keepsWritable(writer)
        || (writer.polls.pollFailure() != null
            && nowNanos - writer.polls.factsAtNanos() > WriterDiscovery.UNREACHABLE_WAIT_NANOS)) {
      return new Result.Failed(writer.address + " is not known to be writable in failsafe mode");
    }
    return WriterDiscovery.findReasonAgainstResume(topology, localPool, writer)
        .<Result>map(Result.Failed::new)
        .orElseGet(
            () ->
                new Result.Found(writer, "it stayed writable in failsafe mode and remains ACTIVE"));
  }
}
