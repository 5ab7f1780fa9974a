package dev.mpp.node.wiring;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.tls.SiteTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the messages to people need of the node. */
public final class NotifyWiring {
  private static final String KEY = "told";

  /** The ledger and the journal need some of it; without any MPP fences and ends. */
  private static final long LEAST_BYTES = 256L << 20;

  private NotifyWiring() {}

  public static Notifier notifier(
      MppConfig config,
      NodeStore store,
      SystemTime time,
      Optional<SiteTls> tls,
      Supplier<@Nullable NodeSnapshot> snapshot,
      Consumer<SiteCommand.Journal> journal)
      throws StoreException {
    List<SiteId> sites = config.sites().stream().map(SiteConfig::id).toList();
    return new Notifier(
        config.deployment(),
        config.site(),
        sites,
        config.messages(),
        new Notifier.Surroundings(
            snapshot,
            time::nanos,
            time::wallMillis,
            journal,
            store.get(KEY).orElse(""),
            text -> {
              var unused = store.put(KEY, text);
            },
            () -> tls.flatMap(site -> CertificateWatch.warning(site, time)),
            () -> full(config.dataDir())));
  }

  private static Optional<String> full(Path dataDir) {
    try {
      long left = Files.getFileStore(dataDir).getUsableSpace();
      return left >= LEAST_BYTES
          ? Optional.empty()
          : Optional.of(
              "only %d MB are left for MPP's data in %s: make room, or MPP fences its servers and ends"
                  .formatted(left >> 20, dataDir));
    } catch (IOException e) {
      return Optional.of("the disk of " + dataDir + " cannot be read: " + e.getMessage());
    }
  }
}
