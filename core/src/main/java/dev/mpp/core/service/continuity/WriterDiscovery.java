package dev.mpp.core.service.continuity;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.continuity.WriterSearch.Result;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Defers the startup fence while this process looks for a server that the previous process left
 * writable, so that the server can continue as the ACTIVE server without a fence (R14, R30). No
 * server is promoted during the discovery. Event-loop thread only.
 */
public final class WriterDiscovery {
  /**
   * How long to wait at startup for an unreachable server. It may be the writer, and a new
   * process's first polls can fail.
   */
  public static final long UNREACHABLE_WAIT_NANOS = 4_000_000_000L;

  /** How long to wait for a server's first poll to end. */
  private static final long FIRST_POLL_WAIT_NANOS = 10_000_000_000L;

  private final ServiceTopology topology;
  private final ServiceJournal journal;
  private final WriterSearch search;

  private boolean started;
  private long firstStepAtNanos = LeaseClock.NEVER;
  private @Nullable LocalServerState discoveredWriter;

  public WriterDiscovery(ServiceContext context, WriterSearch search) {
    this.topology = context.topology();
    this.journal = context.journal();
    this.search = search;
  }

  /** Starts the discovery. Its timeouts count from the first call of {@link #advance}. */
  public void start() {
    started = true;
    firstStepAtNanos = LeaseClock.NEVER;
  }

  /** Ends the discovery and forgets the discovered writer. */
  public void end() {
    started = false;
    discoveredWriter = null;
  }

  /** Returns whether a server that stayed writable may yet become ACTIVE. */
  public boolean isDiscovering() {
    return started && search.mayFindWriter();
  }

  /** Returns whether discovery lets the server stay writable although it is not ACTIVE. */
  public boolean isExemptFromFence(LocalServerState server) {
    return started && search.mayStayWritable(server, discoveredWriter);
  }

  /** Returns the discovered writer until it has become ACTIVE. */
  public Optional<LocalServerState> discoveredWriter() {
    return Optional.ofNullable(discoveredWriter);
  }

  /**
   * Takes the next step of the search and journals its result.
   *
   * @return true to leave the servers unchanged for now; false if all must be fenced
   */
  public boolean advance(StepContext step) {
    if (!isDiscovering()) {
      end();
      return false;
    }
    long nowNanos = step.nowNanos();
    firstStepAtNanos = LeaseClock.trackTrueSince(true, firstStepAtNanos, nowNanos);
    switch (search.search(discoveredWriter != null, nowNanos - firstStepAtNanos, nowNanos)) {
      case Result.Undecided _ -> {}
      case Result.Found found -> {
        if (discoveredWriter == null) {
          discoveredWriter = found.writer();
          journal.append(
              step, JournalKind.UNATTENDED_WRITES, found.writer().address, "FOUND", found.reason());
        }
      }
      case Result.Failed failed -> {
        journal.append(
            step, JournalKind.UNATTENDED_WRITES, topology.localSite(), "FENCED", failed.reason());
        end();
      }
    }
    return started;
  }

  /**
   * Returns the result of a search that has seen no writable server: undecided while unpolled or
   * unreachable servers are still worth waiting for, and failed afterwards.
   */
  public static Result awaitFirstPolls(LocalPoolState localPool, long elapsedNanos) {
    long timeoutNanos = 0;
    for (LocalServerState server : localPool.localServers()) {
      boolean polled = server.polls.pollFailure() != null || server.polls.facts().isPresent();
      boolean unreachable =
          server.polls.pollFailure() != null && server.polls.pollFailure() != PollFailure.REFUSED;
      timeoutNanos =
          Math.max(
              timeoutNanos,
              !polled ? FIRST_POLL_WAIT_NANOS : unreachable ? UNREACHABLE_WAIT_NANOS : 0);
    }
    return elapsedNanos < timeoutNanos
        ? new Result.Undecided()
        : new Result.Failed("no server is known to be writable");
  }

  /**
   * Returns why a server that was found writable cannot continue as ACTIVE, if there is a reason.
   */
  public static Optional<String> findReasonAgainstResume(
      ServiceTopology topology, LocalPoolState localPool, LocalServerState writer) {
    Optional<PoolState.Server> poolServer = localPool.pool().findServer(writer.address);
    if (poolServer.filter(PoolState.Server::allowsPromotion).isEmpty()) {
      return Optional.of(writer.address + " is writable, but an operator's override forbids that");
    }
    if (topology.service().usesSemiSyncReplica() && !localPool.isLastWriter(writer.address)) {
      return Optional.of(
          writer.address + " is writable, but the lease store records a different writer");
    }
    return writer.polls.isIoThreadStarted()
        ? Optional.of(writer.address + " is writable and replicates from another server")
        : Optional.empty();
  }
}
