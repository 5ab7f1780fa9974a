package dev.mpp.node.inspection;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.check.AdministratorRoles;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.upgrade.FeatureGate;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps administrators' procedures and events from writing on this site's read-only MariaDB
 * servers; see {@link AdministratorRoles}. It acts on the ACTIVE server too, because a fence or a
 * restart would be too late. Inspection thread only.
 */
final class DefinerGrantRevoker {
  private static final Logger LOG = LoggerFactory.getLogger(DefinerGrantRevoker.class);

  private final RunningNode node;
  private final FeatureGate gate;

  DefinerGrantRevoker(RunningNode node, FeatureGate gate) {
    this.node = node;
    this.gate = gate;
  }

  /**
   * Changes nothing unless the service is managed, or while it is paused, or on a standby instance.
   * Also waits for the feature gate, because MPP 0.2 cannot restore the grants.
   */
  void revoke(ServerSession session, ServiceName service) {
    NodeSnapshot snapshot = node.requireSnapshot();
    var lease = snapshot.service(service).entry();
    if (!session.isMariaDb()
        || snapshot.isObserveOnly(snapshot.service(service))
        || lease.lastActiveSite().isEmpty()
        || lease.paused().isPresent()
        || snapshot.localView().passive()
        || gate.findBlocker(FeatureLevel.V0_3).isPresent()) {
      return;
    }
    try {
      String accounts = AdministratorRoles.revokeDefinerGrants(session.connection());
      if (!accounts.isEmpty()) {
        node.journal(
            AppendJournalBuilder.builder()
                .service(service.toString())
                .type(JournalKind.PRIVILEGE)
                .subject(session.address().toString())
                .epoch(lease.epoch())
                .message(
                    "MPP moved READ_ONLY ADMIN of %s into the default role on %s, so that procedures and events with that definer obey read_only"
                        .formatted(PlainText.sanitizeLine(accounts, 400), session.address()))
                .build());
      }
    } catch (SQLException e) {
      // The readiness checks report the programs, and the next inspection tries again.
      LOG.warn("cannot revoke the definers' grants on {}: {}", session.address(), e.getMessage());
    }
  }
}
