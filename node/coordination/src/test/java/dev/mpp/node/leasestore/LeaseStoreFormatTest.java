package dev.mpp.node.leasestore;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.ratis.RatisCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests format compatibility between voters of different versions. */
final class LeaseStoreFormatTest {
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE3 = new SiteId("site3");

  @TempDir private Path dir;

  /**
   * Commands that keep a service available use the first format, whatever format a voter
   * advertises.
   */
  @Test
  void refusesCommandInFormatThatVoterCannotRead() throws Exception {
    try (RatisCluster cluster = new RatisCluster(dir, 3, 1000).startAll(true)) {
      cluster.commitNoOp(SITE1);
      LeaseStore leaseStore = cluster.member(SITE1).leaseStore;
      leaseStore.recordSupportedFormat(SITE3, "", LeaseStoreCodec.FORMAT - 1);
      var refused = leaseStore.propose(pause(cluster));
      assertThrowsWithMessage(
          ExecutionException.class,
          () -> refused.get(10, TimeUnit.SECONDS),
          "site3 reads lease store format 4, but this version writes 5");
      assertContains(
          leaseStore.warnings().getFirst().message(), "unavailable until all nodes are upgraded");
      cluster.commitNoOp(SITE1);

      leaseStore.recordSupportedFormat(SITE3, "", LeaseStoreCodec.FORMAT + 1);
      assertEquals(List.of(), leaseStore.warnings());
      cluster.commit(SITE1, pause(cluster), Duration.ofSeconds(10));
      cluster.awaitConvergence();
    }
  }

  private static LeaseCommand pause(RatisCluster cluster) {
    return new LeaseCommand.Pause(
        cluster.origin(SITE1), RatisCluster.SERVICE, true, "ann", "switch firmware");
  }
}
