package dev.mpp.node.replica;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.admin.server.ExternalReplica;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks each {@link ExternalReplica} of this site every second, each on its own thread and
 * session. The controller is unaware of external replicas, so it never waits for, relies on or
 * advertises one.
 */
public final class ExternalReplicaMonitor extends PeriodicWorker {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** The longer delay after a failure, because each retry is a new login. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(3);

  private record ReplicaKey(ServiceName service, ServerAddress server) {
    /**
     * Returns the warning prefixed with the service and replica, or an empty stream if the warning
     * is empty.
     */
    Stream<NodeWarning> warning(String warning) {
      return warning.isEmpty()
          ? Stream.of()
          : Stream.of(
              new NodeWarning(
                  FaultCode.EXTERNAL_REPLICA_FAILING,
                  server.toString(),
                  service + ": external replica " + server + ": " + warning));
    }
  }

  private final RunningNode node;
  private final Map<ReplicaKey, ExternalReplica> replicas = new ConcurrentHashMap<>();

  /** Creates a monitor that adds and removes replicas as the configuration is reloaded. */
  public ExternalReplicaMonitor(RunningNode node) {
    super(Thread.ofVirtual().name("external-replicas"));
    this.node = node;
  }

  /**
   * Returns, for {@code mpp status}, the external replicas that are not replicating, with remedies.
   */
  public List<NodeWarning> warnings() {
    return replicas.entrySet().stream()
        .flatMap(e -> e.getKey().warning(e.getValue().warning()))
        .sorted(Comparator.comparing(NodeWarning::message))
        .toList();
  }

  @Override
  protected Duration runOnce() {
    MppConfig config = node.config();
    Set<ReplicaKey> configured = new HashSet<>();
    for (ServiceConfig service : config.services()) {
      for (ServerAddress server :
          service.findSite(config.site()).map(s -> s.externalReplicas()).orElse(List.of())) {
        ReplicaKey key = new ReplicaKey(service.name(), server);
        if (findManagedService(node.snapshot(), key).isPresent()) {
          configured.add(key);
          if (!replicas.containsKey(key)) {
            startMonitoring(service, key);
          }
        }
      }
    }
    replicas.keySet().retainAll(configured);
    return POLL_INTERVAL;
  }

  /** Returns empty if the service is only observed or this is the standby instance. */
  private static Optional<NodeSnapshot.Service> findManagedService(
      @Nullable NodeSnapshot snapshot, ReplicaKey key) {
    return snapshot == null || snapshot.localView().passive()
        ? Optional.empty()
        : snapshot.findService(key.service()).filter(s -> !snapshot.isObserveOnly(s));
  }

  private void startMonitoring(ServiceConfig service, ReplicaKey key) {
    String server = key.server().toString();
    ExternalReplica replica =
        new ExternalReplica(
            key.server(),
            ServiceWiring.mppCredentials(service.mysql()),
            service.replication().map(r -> ServiceWiring.replicationAccount(r).credentials()),
            (newState, reason) -> {
              long epoch =
                  findManagedService(node.snapshot(), key).map(s -> s.entry().epoch()).orElse(0L);
              node.journal(
                  AppendJournalBuilder.builder()
                      .service(service.name().name())
                      .type(JournalKind.REPLICATION)
                      .subject(server)
                      .epoch(epoch)
                      .message(reason)
                      .to(newState)
                      .build());
            });
    replicas.put(key, replica);
    Thread.ofVirtual()
        .name("external-replica-" + server)
        .start(() -> reconcileUntilRemoved(key, replica));
  }

  private void reconcileUntilRemoved(ReplicaKey key, ExternalReplica replica) {
    try (replica) {
      while (!isClosed() && replicas.get(key) == replica) {
        Thread.sleep(replica.reconcile(findSourceServer(key)) ? POLL_INTERVAL : RETRY_INTERVAL);
      }
    } catch (InterruptedException e) {
      // The process is exiting.
    }
  }

  /**
   * Returns the ACTIVE server to replicate from. Empty if there is none or the service is paused,
   * since an operator may then be working on its servers.
   */
  private Optional<ServerAddress> findSourceServer(ReplicaKey key) {
    NodeSnapshot snapshot = node.snapshot();
    long nowNanos = node.nanos();
    return snapshot == null
        ? Optional.empty()
        : findManagedService(snapshot, key)
            .filter(s -> s.entry().serving() && s.entry().paused().isEmpty())
            .filter(s -> s.activeSite(nowNanos).isPresent())
            .flatMap(s -> snapshot.activeServer(s.name(), nowNanos))
            .map(StandbyReadiness.ActiveServer::server);
  }
}
