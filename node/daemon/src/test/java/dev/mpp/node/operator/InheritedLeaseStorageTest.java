package dev.mpp.node.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.store.InheritedLeaseRecord;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests storing leases for the next process during a planned restart. */
class InheritedLeaseStorageTest {
  private static final ServiceName SHOP = new ServiceName("shop.example");
  private static final ServiceName BLOG = new ServiceName("blog.example");
  private static final Duration GRACE = Duration.ofSeconds(30);

  @TempDir private Path folder;

  private static List<ServerAddress> activeServers(ServiceName service) {
    return List.of(new ServerAddress("10.1.0.1", service.equals(SHOP) ? 3306 : 3307));
  }

  @Test
  void damagedRecordYieldsNoLeaseAndIsDeleted() throws Exception {
    try (NodeStore store = StoreFixtures.open(folder)) {
      store.put("restart", "shop.example 7").join();
      assertEquals(List.of(), InheritedLeaseStorage.read(store));
      assertEquals(Map.of(), InheritedLeaseStorage.readAndClear(store, List.of()));
      assertEquals(Optional.empty(), store.get("restart"));
    }
  }

  /** The first process leaves two leases. The second exits before resuming one of them. */
  @Test
  void secondRestartPreservesUnresumedLease() throws Exception {
    try (NodeStore store = StoreFixtures.open(folder)) {
      var both = List.of(new LeaseCommand.HeldLease(SHOP, 7), new LeaseCommand.HeldLease(BLOG, 3));
      SiteCommand.ExitProcess first = new SiteCommand.ExitProcess(both, List.of());
      InheritedLeaseStorage.write(
              store, first, List.of(), GRACE, InheritedLeaseStorageTest::activeServers)
          .join();
      List<InheritedLeaseRecord> before = InheritedLeaseStorage.read(store);
      assertEquals(2, before.size());
      var second =
          new SiteCommand.ExitProcess(List.of(new LeaseCommand.HeldLease(BLOG, 4)), List.of(SHOP));
      InheritedLeaseStorage.write(
              store, second, before, GRACE, InheritedLeaseStorageTest::activeServers)
          .join();
      assertEquals(
          List.of(
              new InheritedLeaseRecord(BLOG, 4, GRACE.toNanos(), activeServers(BLOG)),
              new InheritedLeaseRecord(SHOP, 7, GRACE.toNanos(), activeServers(SHOP))),
          InheritedLeaseStorage.read(store));
    }
  }
}
