package dev.mpp.cli.init;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.AdministratorAccount;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Gatherers;

/**
 * Decides whether {@code mpp init} lists its {@code --admin} account in {@code
 * readiness.admin-accounts}. MPP would otherwise revoke the account's {@code READ_ONLY ADMIN} when
 * the administrator opens a console, and later commands need that privilege.
 */
final class AdministratorSurvey {
  private static final CheckId ADMIN_ACCOUNT = new CheckId("ADMIN_ACCOUNT");

  private AdministratorSurvey() {}

  /**
   * Returns the accounts to list, as {@code user@host}, and reports the decision. The same login
   * can match a different account on each server. None is listed if an application may be using any
   * of them, or if a server could not be examined.
   */
  static List<String> selectAccounts(SurveyedTopology topology, InitFindings findings) {
    Set<String> names = new TreeSet<>();
    Optional<String> doubt = Optional.empty();
    for (Map.Entry<SurveyedServer, Examination> entry : examineAll(topology)) {
      Examination examination = entry.getValue();
      examination.account().ifPresent(names::add);
      if (doubt.isEmpty()) {
        doubt = examination.doubt().map(text -> "on %s, %s".formatted(entry.getKey().name(), text));
      }
    }
    names.removeIf(
        name -> name.matches(".*['\"`\\s].*|@.*")); // mpp.yml cannot name these accounts.
    if (names.isEmpty()) {
      return List.of();
    }
    String accounts = String.join(", ", names);
    if (doubt.isPresent()) {
      findings.report(
          topology.primary(),
          Finding.warning(
              ADMIN_ACCOUNT,
              ("%s is not listed as an administrator, because an application may be using it: %s."
                      + " MPP revokes READ_ONLY ADMIN from an unlisted account that is used over TCP")
                  .formatted(accounts, doubt.get()),
              ("give the application an account without global privileges, if it has none; then add"
                      + " %s to readiness.admin-accounts in every mpp.yml")
                  .formatted(accounts)));
      return List.of();
    }
    findings.report(
        topology.primary(),
        Finding.passed(
            ADMIN_ACCOUNT,
            ("%s is listed in readiness.admin-accounts, so a fence does not stop its writes. Remove"
                    + " it there if an application uses it")
                .formatted(accounts)));
    return List.copyOf(names);
  }

  private record Examination(Optional<String> account, Optional<String> doubt) {}

  private static List<Map.Entry<SurveyedServer, Examination>> examineAll(
      SurveyedTopology topology) {
    return topology.members().stream()
        .gather(
            Gatherers.mapConcurrent(
                SurveyedTopologyCheck.CONCURRENT_SERVERS,
                member -> Map.entry(member, examine(member))))
        .toList();
  }

  private static Examination examine(SurveyedServer member) {
    Examination failed =
        new Examination(Optional.empty(), Optional.of("its sessions could not be examined"));
    if (member.session.isEmpty()) {
      return failed;
    }
    try {
      Optional<AdministratorAccount> account = AdministratorAccount.examine(member.session.get());
      return new Examination(
          account.map(AdministratorAccount::name),
          account.flatMap(AdministratorAccount::applicationEvidence));
    } catch (IOException e) {
      return failed;
    }
  }
}
