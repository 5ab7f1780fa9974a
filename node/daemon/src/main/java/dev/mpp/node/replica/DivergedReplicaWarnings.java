package dev.mpp.node.replica;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/**
 * The external replicas that may have rows which a rejoin at this site discarded. GTIDs may not
 * reveal those rows later, so a warning lasts until an operator ends it. Thread-safe.
 */
public final class DivergedReplicaWarnings {
  /** One line for each replica: its address, a space and the finding. */
  private static final String STORE_KEY = "diverged-external-replicas";

  private static final int MAX_FINDING_LENGTH = 300;

  private final RunningNode node;
  private final NodeStore store;
  private final Map<String, String> findings = new ConcurrentSkipListMap<>();

  /** Loads the warnings of earlier runs. Blocks. */
  public DivergedReplicaWarnings(RunningNode node, NodeStore store) throws StoreException {
    this.node = node;
    this.store = store;
    store
        .get(STORE_KEY)
        .orElse("")
        .lines()
        .map(line -> line.split(" ", 2))
        .forEach(words -> findings.put(words[0], words[1]));
  }

  /**
   * Starts a warning, or replaces its text.
   *
   * @param finding a predicate of "the replica"
   * @return completes when the warning is on disk
   */
  public synchronized CompletableFuture<Void> record(
      ServiceName service, ServerAddress replica, String finding) {
    String line = PlainText.sanitizeLine(finding, MAX_FINDING_LENGTH);
    if (!line.equals(findings.put(replica.toString(), line))) {
      journal(service, replica, "DIVERGED", "external replica: " + line, "");
    }
    return save();
  }

  /** Ends a warning. Returns false if there is none for the replica. */
  public synchronized boolean clear(ServerAddress replica, String reason, String user) {
    Optional<ServiceName> service = findService(replica.toString());
    if (service.isEmpty() || findings.remove(replica.toString()) == null) {
      return false;
    }
    journal(service.get(), replica, "RESEEDED", "external replica: " + reason, user);
    var _ = save();
    return true;
  }

  /** Returns whether there is a warning for the replica. */
  public boolean contains(ServerAddress replica) {
    return findings.containsKey(replica.toString()) && findService(replica.toString()).isPresent();
  }

  /** Returns the warnings about the replicas that {@code mpp.yml} still lists. */
  public List<NodeWarning> warnings() {
    return findings.entrySet().stream()
        .filter(finding -> findService(finding.getKey()).isPresent())
        .map(
            finding ->
                new NodeWarning(
                    FaultCode.EXTERNAL_REPLICA_DIVERGED,
                    finding.getKey(),
                    "external replica %s %s, so its rows may differ from the ACTIVE server's"
                        .formatted(finding.getKey(), finding.getValue()),
                    Remedy.of(
                        "reload or compare its data, then run",
                        mpp("recover", finding.getKey(), "--reseeded")
                            .onHostOf(node.config().site()))))
        .toList();
  }

  private Optional<ServiceName> findService(String replica) {
    return node.config().services().stream()
        .filter(s -> s.externalReplicas().stream().anyMatch(r -> r.toString().equals(replica)))
        .map(service -> service.name())
        .findFirst();
  }

  private CompletableFuture<Void> save() {
    return store.put(
        STORE_KEY,
        findings.entrySet().stream()
            .map(finding -> finding.getKey() + " " + finding.getValue())
            .collect(Collectors.joining("\n")));
  }

  private void journal(
      ServiceName service, ServerAddress replica, String state, String text, String user) {
    node.journal(
        AppendJournalBuilder.builder()
            .service(service.name())
            .type(JournalKind.REJOIN)
            .subject(replica.toString())
            .epoch(0)
            .message(text)
            .to(state)
            .requestedBy(user)
            .build());
  }
}
