package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import java.sql.SQLException;

/** Checks that a running replication channel has the certificate options in mpp.yml. */
final class ChannelCertificateCheck implements Check {
  @Override
  public CheckId id() {
    return CheckId.REPLICATION_TLS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    ChannelCertificates requiredCertificates =
        context
            .requireInspection()
            .expected()
            .replication()
            .map(ReplicationAccount::certificates)
            .orElse(ChannelCertificates.NONE);
    if (context
        .session()
        .defaultChannel()
        .filter(c -> c.isIoThreadStarted() && !c.hasCertificates(requiredCertificates))
        .isPresent()) {
      context.add(
          new Finding(
              Severity.NOTICE,
              CheckId.REPLICATION_TLS,
              "the running replication channel lacks the certificate options in mpp.yml",
              "run STOP REPLICA IO_THREAD there; MPP restarts the channel with these options"));
    }
  }
}
