package dev.mpp.node.admin.copy;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Chooses and validates the donor of a {@link Reseed}. Changes nothing. Methods block. */
record DonorSelector(RepairServers servers, ReseedOptions options, ReseedSupervisor supervisor) {

  /** Returns the donor of the options, or else the best standby, or else the ACTIVE server. */
  ServerAddress select(ServerSession active) throws IOException {
    if (options.donor().isPresent()) {
      validateExplicitDonor(options.donor().get(), active);
      return options.donor().get();
    }
    for (ServerAddress standby : DonorRanking.rankStandbys(listOtherViews(), options.sameSite())) {
      try (ServerSession session = servers.privilegedSessions(standby).open()) {
        ServerReseeder.requireUsableDonor(session);
        if (!ErrantTransactionCheck.of(session, active).errant().isEmpty()) {
          throw refusal(standby + " has errant transactions");
        }
        if (!ServerReseeder.isSameSeries(session, active)) {
          throw refusal(standby + " runs another release series than the ACTIVE server");
        }
        requireCompleteStandby(session, active.address());
        return standby;
      } catch (IOException e) {
        supervisor.report("not used as the donor: " + e.getMessage());
      }
    }
    return active.address();
  }

  /** Returns the views of the service's servers except the recipient. */
  List<ServerView> listOtherViews() {
    return supervisor.readServerViews().stream().filter(view -> isOther(view.address())).toList();
  }

  /**
   * Rejects a non-ACTIVE donor that is held, unobserved or has consistency risks. GTID positions do
   * not reveal missing rows, and a reseed clears all of the recipient's consistency risks.
   *
   * @param remedy appended to the error message
   */
  void requireConsistent(ServerAddress donor, ServerAddress active, String remedy)
      throws IOException {
    Optional<ServerView> view = supervisor.findServerView(donor);
    // Prefer MPP's view: the only writable server may be a partial copy, and the ACTIVE server may
    // have changed.
    if (view.map(v -> v.state() == ServerState.ACTIVE).orElse(donor.equals(active))) {
      return;
    }
    String problem =
        view.filter(ServerView::isForcedFailed).isPresent()
            ? "was taken out of service by an operator"
            : view.filter(v -> v.pollFailure().isEmpty())
                .flatMap(ServerView::facts)
                .map(facts -> ConsistencyRisk.describe(facts.integrity().risks()))
                .orElse("cannot currently be polled by MPP");
    if (!problem.isEmpty()) {
      throw refusal("the donor %s %s; %s".formatted(donor, problem, remedy));
    }
  }

  private void validateExplicitDonor(ServerAddress donor, ServerSession active) throws IOException {
    if (!isOther(donor)) {
      throw refusal("--donor " + donor + " must be another server of this service");
    }
    if (donor.equals(active.address())) {
      return;
    }
    try (ServerSession session = servers.observerSessions(donor).open()) {
      ErrantGtidSet errant = ErrantTransactionCheck.of(session, active).errant();
      if (!errant.isEmpty()) {
        throw refusal(
            "--donor %s has transactions that ACTIVE %s lacks: %s"
                .formatted(donor, active.address(), String.join(", ", errant.rangeStrings())));
      }
    }
    try (ServerSession session = servers.privilegedSessions(donor).open()) {
      requireCompleteStandby(session, active.address());
    }
  }

  private void requireCompleteStandby(ServerSession standby, ServerAddress active)
      throws IOException {
    CopyCompleteness.requireCompleteStandby(
        options.copyMethod(standby.isMariaDb()), standby, servers.privilegedSessions(active));
  }

  private boolean isOther(ServerAddress address) {
    return servers.all().contains(address) && !address.equals(servers.server());
  }

  private static RepairRefusedException refusal(String message) {
    return new RepairRefusedException(Reason.UNUSABLE_DONOR, message);
  }
}
