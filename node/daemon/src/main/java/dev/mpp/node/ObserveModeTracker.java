package dev.mpp.node;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which services start in observe mode, and remembers those that have left it.
 *
 * <p>The lease store is authoritative for a service's mode. It is not available at startup,
 * however, and is empty after recovery from quorum loss. This class therefore keeps a copy in the
 * node's own store, so that {@code observe: true} can stay in {@code mpp.yml}.
 *
 * <p>{@link #onSnapshot} runs on the event loop; {@link #startsObserved} is thread-safe.
 *
 * <p>Servers are never managed merely because MPP managed them before, since they may be a restored
 * copy that an operator only wants to observe.
 */
public final class ObserveModeTracker {
  private static final Logger LOG = LoggerFactory.getLogger(ObserveModeTracker.class);
  private static final String KEY = "managed-services";
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** The mode requested on the command line. */
  public enum Request {
    AS_CONFIGURED,
    OBSERVE,
    MANAGE
  }

  private final NodeStore store;
  private final Request request;

  /** Constant, because a reload refuses to change a service's initial mode. */
  private final Set<String> managedAtStartup;

  private final Set<String> managed;

  private ObserveModeTracker(NodeStore store, Request request, Set<String> managed) {
    this.store = store;
    this.request = request;
    this.managed = managed;
    this.managedAtStartup = Set.copyOf(managed);
  }

  /**
   * Loads the remembered modes. When bootstrapping, may block for a few seconds per server.
   *
   * @param bootstrapping whether this start creates a lease store
   * @throws IOException if the configuration would return previously managed servers to observe
   *     mode
   */
  static ObserveModeTracker open(
      NodeStore store, MppConfig config, Request request, boolean bootstrapping)
      throws StoreException, IOException {
    Set<String> managed = new TreeSet<>(store.get(KEY).orElse("").lines().toList());
    if (bootstrapping) {
      for (ServiceConfig service : config.services()) {
        String name = service.name().name();
        switch (request) {
          case MANAGE -> managed.add(name);
          case OBSERVE -> managed.remove(name);
          case AS_CONFIGURED -> {
            if (service.observe()
                && !managed.contains(name)
                && service.findSite(config.site()).isPresent()) {
              requireNeverManaged(service);
            }
          }
        }
      }
      var unused = store.put(KEY, String.join("\n", managed));
      store.flush();
    }
    return new ObserveModeTracker(store, request, managed);
  }

  /**
   * Fails if MPP has managed one of the service's servers before. Queries the servers, because a
   * node that lost its disk has no record of its own. Unreachable servers are skipped.
   */
  private static void requireNeverManaged(ServiceConfig service) throws IOException {
    for (ServerAddress server : service.servers()) {
      if (hasBeenManaged(service, server)) {
        throw new IOException(
            ("%s has observe: true, but MPP has managed its server %s before. To recover a deployment"
                    + " with automatic failover, start with --bootstrap --manage. To only observe the"
                    + " servers, start with --bootstrap --observe")
                .formatted(service.name(), server));
      }
    }
    LOG.warn(
        "{} starts in observe mode: there is no automatic failover until you run mpp service manage",
        service.name());
  }

  private static boolean hasBeenManaged(ServiceConfig service, ServerAddress server) {
    try (ServerSession session =
        ServerSession.open(
            server, ServiceWiring.mppCredentials(service.mysql()), CONNECT_TIMEOUT)) {
      return session.query(StoredProcedures::hasBeenManaged);
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("cannot check whether MPP has managed {} before: {}", server, e.getMessage());
      return false;
    }
  }

  /** Returns whether the service is only observed until the lease store says otherwise. */
  boolean startsObserved(ServiceConfig service) {
    return service.kind().usesFencing()
        && (request == Request.OBSERVE || service.observe())
        && !managedAtStartup.contains(service.name().name());
  }

  /** Stores changes of mode without blocking. */
  void onSnapshot(NodeSnapshot snapshot) {
    if (snapshot.leaseStoreFreshAtNanos() == Long.MIN_VALUE) {
      return; // Replayed entries may be outdated.
    }
    boolean changed = false;
    for (NodeSnapshot.Service service : snapshot.services()) {
      LeaseEntry entry = service.entry();
      if (entry.settings().hasMode(ManagementState.Mode.OBSERVED)) {
        if (managed.remove(service.name().name())) {
          changed = true;
          LOG.warn(
              "{} has returned to observe mode: there is no automatic failover until you run mpp service manage",
              service.name());
        }
      } else if (entry.settings().hasMode(ManagementState.Mode.MANAGED)
          || entry.lastActiveSite().isPresent()) {
        changed |= managed.add(service.name().name());
      }
    }
    if (changed) {
      // The store reports a failed write to its listener.
      var unused = store.put(KEY, String.join("\n", managed));
    }
  }
}
