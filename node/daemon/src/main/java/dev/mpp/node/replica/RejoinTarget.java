package dev.mpp.node.replica;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.wiring.ServiceWiring;
import java.time.Duration;

/** A local server that automatic rejoin works on, and the ACTIVE server of its service. */
record RejoinTarget(ServiceConfig service, ServerAddress server, ServerAddress active) {
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** Returns the service's automatic rejoin account, which must be configured. */
  Credentials account() {
    ServiceConfig.AutoRejoin account = service.autoRejoin().orElseThrow();
    return new Credentials(
        account.user(), account.password(), ServiceWiring.connectionSecurity(service.mysql()));
  }

  /** Returns a factory that connects to a server with the {@link #account}. */
  AdminSessionFactory sessions(ServerAddress address) {
    var connector = new RejoinConnector(service, server);
    return () -> connector.open(address, account(), CONNECT_TIMEOUT);
  }

  void journal(RunningNode node, String outcome, String text) {
    long epoch =
        node.requireSnapshot().findService(service.name()).map(s -> s.entry().epoch()).orElse(0L);
    node.journal(
        AppendJournalBuilder.builder()
            .service(service.name().name())
            .type(JournalKind.REJOIN)
            .subject(server.toString())
            .epoch(epoch)
            .message(text)
            .to(outcome)
            .build());
  }
}
