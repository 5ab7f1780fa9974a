package dev.mpp.node.probe;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.checkpoints.ProbeAccount;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.readiness.ServerProfile;
import java.util.List;
import java.util.Optional;

/**
 * How a service's address probes complete their handshakes. Any address may lead to any of the
 * service's servers, so one mode applies to the whole service.
 *
 * @param usesAccount whether the probes log in as {@link ProbeAccount}
 * @param suspension why the probes must not run
 */
record ProbeLoginMode(boolean usesAccount, Optional<Problem> suspension) {
  /**
   * Selects the mode in which no server delays a login.
   *
   * @param servers the known profiles of the service's servers
   */
  static ProbeLoginMode select(ServiceKind kind, List<ServerProfile> servers) {
    // Galera members are not inspected. They run MariaDB, which does not delay logins.
    if (servers.isEmpty() && kind.usesBinlogReplication()) {
      return suspended(
          "no server has been inspected yet", Remedy.of("check the servers:", mpp("status")));
    }
    List<ServerProfile> delaying =
        servers.stream().filter(ServerProfile::delaysFailedLogins).toList();
    return delaying.stream()
        .filter(server -> server.measurement(ServerProfile.PROBE_ACCOUNT) != 1)
        .findFirst()
        .map(
            server ->
                suspended(
                    "%s has connection_control, but no usable account %s"
                        .formatted(server.address(), ProbeAccount.USER),
                    Remedy.of(mpp("mysql prepare --all"))))
        .orElse(new ProbeLoginMode(!delaying.isEmpty(), Optional.empty()));
  }

  private static ProbeLoginMode suspended(String reason, Remedy remedy) {
    return new ProbeLoginMode(
        false, Optional.of(new Problem(FaultCode.NEEDS_ATTENTION, reason, remedy)));
  }
}
