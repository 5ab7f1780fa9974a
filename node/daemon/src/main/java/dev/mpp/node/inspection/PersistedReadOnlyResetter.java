package dev.mpp.node.inspection;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a persisted {@code read_only=OFF} or {@code super_read_only=OFF} from this site's managed
 * MySQL servers. Such a value overrides the option file, so that a former ACTIVE server would
 * restart writable (assumption A5). Inspection thread only.
 */
final class PersistedReadOnlyResetter {
  private static final Logger LOG = LoggerFactory.getLogger(PersistedReadOnlyResetter.class);

  private final RunningNode node;

  PersistedReadOnlyResetter(RunningNode node) {
    this.node = node;
  }

  /** Changes nothing before the adoption, while the service is paused, or on a standby instance. */
  void reset(ServerSession session, ServiceName service) {
    NodeSnapshot snapshot = node.requireSnapshot();
    var lease = snapshot.service(service).entry();
    if (session.isMariaDb()
        || lease.lastActiveSite().isEmpty()
        || lease.paused().isPresent()
        || snapshot.localView().passive()) {
      return;
    }
    try {
      for (String variable : StoredProcedures.resetPersistedReadOnly(session.connection())) {
        node.journal(
            AppendJournalBuilder.builder()
                .service(service.toString())
                .type(JournalKind.SAFETY_CHECK)
                .subject(session.address().toString())
                .epoch(lease.epoch())
                .message(
                    "MPP removed the persisted value %s=OFF on %s, because the server could restart writable with it"
                        .formatted(variable, session.address()))
                .build());
      }
    } catch (SQLException e) {
      // The readiness checks report the value, and the next inspection tries again.
      LOG.warn("cannot run RESET PERSIST on {}: {}", session.address(), e.getMessage());
    }
  }
}
