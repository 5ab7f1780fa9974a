package dev.mpp.node.admin.copy;

import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.ProgressReporter;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Connects a {@link Reseed} to the operator and to MPP's nodes. Only the command line implements
 * it, because MPP never reseeds by itself. Any exception stops the reseed. Methods block.
 */
public interface ReseedSupervisor extends ProgressReporter {
  /** Ends the recipient's hold. */
  interface HoldRelease {
    void returnToService();
  }

  /** Returns the servers as their own sites see them, without those of unreachable sites. */
  List<ServerView> readServerViews();

  /** Returns the view of one server; see {@link #readServerViews}. */
  default Optional<ServerView> findServerView(ServerAddress server) {
    return readServerViews().stream().filter(view -> view.address().equals(server)).findFirst();
  }

  /** Returns whether the server is ACTIVE, although strict mode keeps it read-only. */
  boolean isSuspendedActive(ServerAddress server);

  /** Opens a session of MPP's account on the server that is ACTIVE now. */
  ServerSession connectToActive() throws IOException;

  /**
   * Waits until there is no obstacle, reporting the current one as progress.
   *
   * @return the obstacle at the timeout; empty on success
   */
  Optional<String> await(Duration timeout, Supplier<Optional<String>> findObstacle);

  /** Checks that the recipient will be able to replicate after the copy. */
  void checkReplicationSettings(ServerSession active, boolean hasSeedCommand) throws IOException;

  /** Checks that the recipient's node would accept a hold. */
  void requireReachableNode();

  /** Remembers the recipient's overrides, which the release restores. Call this before the hold. */
  HoldRelease prepareRelease();

  /**
   * Holds the recipient out of service. Its site has journaled the reason when this method returns.
   *
   * @return the reason as the node stores it
   */
  String holdServer(HoldPurpose purpose, String reason);

  /** Adapts the copied accounts and settings to the recipient, before replication is configured. */
  void afterCopy() throws IOException;

  /** Makes the recipient replicate, and returns why it does not; empty on success. */
  Optional<String> startReplication(ServerSession recipient, ServerSession active)
      throws IOException;
}
