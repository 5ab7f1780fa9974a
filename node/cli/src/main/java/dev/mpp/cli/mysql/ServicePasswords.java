package dev.mpp.cli.mysql;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.PasswordVerification;
import dev.mpp.node.mysql.check.PreparationPlan;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts;
import dev.mpp.node.mysql.check.UserAccounts.Role;
import dev.mpp.node.mysql.sql.ReadCache;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Verifies the passwords that {@code mpp.yml} names for one service against the accounts on its
 * servers, before a command creates accounts with them. Not thread-safe.
 */
final class ServicePasswords {
  private final Server anyServer;
  private final Map<Role, Credentials> logins = new EnumMap<>(Role.class);
  private final Map<Role, List<UserAccounts>> accounts = new EnumMap<>(Role.class);
  private final Map<Role, PasswordVerification> results = new EnumMap<>(Role.class);
  private final Set<ServerAddress> readServers = new HashSet<>();

  ServicePasswords(Server anyServer) {
    this.anyServer = anyServer;
    logins.put(Role.MANAGER, anyServer.mppCredentials());
  }

  /** Reads the accounts that a server needs, with an administrator's session. */
  void read(Server server, ServerSession session) throws IOException {
    logins.put(Role.MANAGER, server.mppCredentials());
    List<Role> roles = new ArrayList<>(List.of(Role.MANAGER));
    var requirements = server.checkRequirements();
    if (requirements.replication().isPresent()) {
      logins.put(Role.REPLICATION, requirements.replication().get().account());
      roles.add(Role.REPLICATION);
    }
    if (requirements.rejoinAccount().isPresent()) {
      Credentials rejoin = requirements.rejoinAccount().get().account();
      logins.put(Role.REJOIN, rejoin);
      logins.put(Role.REMOTE_REJOIN, rejoin.forRemoteRejoin());
      roles.addAll(List.of(Role.REJOIN, Role.REMOTE_REJOIN));
    }
    session.inspectTogether(
        roles.stream().<ReadCache.Task>map(role -> () -> read(role, session)).toList());
    readServers.add(server.address());
    results.clear();
  }

  private void read(Role role, ServerSession session) throws IOException {
    String user = Objects.requireNonNull(logins.get(role)).user();
    UserAccounts found = UserAccounts.read(session, user, role, anyServer.service().servers());
    accounts.computeIfAbsent(role, _ -> new ArrayList<>()).add(found);
  }

  private PasswordVerification verify(Role role, Credentials login) {
    return results.computeIfAbsent(
        role, _ -> PasswordVerification.of(role, login, accounts.getOrDefault(role, List.of())));
  }

  /** Returns whether the accounts on further servers could change the result. */
  boolean needsMoreServers() {
    return !listProblems(false).isEmpty()
        || logins.entrySet().stream()
            .anyMatch(
                e ->
                    e.getKey() == Role.REPLICATION
                        && !verify(e.getKey(), e.getValue()).isConfirmed());
  }

  /**
   * Returns one message, with its remedy, for each wrong password.
   *
   * @param trustsPasswords whether to accept a password that locks out clients of MPP's accounts
   */
  List<String> listProblems(boolean trustsPasswords) {
    boolean isComplete = readServers.containsAll(anyServer.service().servers());
    List<String> problems = new ArrayList<>();
    logins.forEach(
        (role, login) -> {
          PasswordVerification result = verify(role, login);
          boolean isForeign = result.contradictsForeignAccount();
          String alternative =
              isForeign
                  ? "MPP did not create that account, and never changes its password"
                  : "If the account is wrong instead, add --reset-passwords";
          result
              .findProblem(isComplete)
              .filter(_ -> isForeign || !trustsPasswords)
              .ifPresent(
                  problem -> problems.add(withRemedy(problem, role, login) + ". " + alternative));
        });
    return problems;
  }

  /**
   * Returns one message, with its remedy, for each password that existing accounts contradict and
   * none confirms.
   */
  List<String> listRefutedPasswords() {
    List<String> problems = new ArrayList<>();
    logins.forEach(
        (role, login) -> {
          PasswordVerification result = verify(role, login);
          result
              .findAnyMismatch()
              .filter(_ -> !result.isConfirmed())
              .ifPresent(mismatch -> problems.add(withRemedy(mismatch, role, login)));
        });
    return problems;
  }

  private String withRemedy(String problem, Role role, Credentials login) {
    return "%s. Put the current password of %s into %s"
        .formatted(problem, login.user(), describeOrigin(role));
  }

  private String describeOrigin(Role role) {
    var service = anyServer.service();
    return switch (role) {
      case MANAGER -> service.mysql().password().describeOrigin();
      case REPLICATION -> service.replication().orElseThrow().password().describeOrigin();
      case REJOIN, REMOTE_REJOIN -> service.autoRejoin().orElseThrow().password().describeOrigin();
    };
  }

  List<String> listWarnings() {
    Credentials login = logins.get(Role.REPLICATION);
    return login != null && verify(Role.REPLICATION, login).isUnverifiable()
        ? List.of(describeUnverifiable(login.user()))
        : List.of();
  }

  static String describeUnverifiable(String user) {
    return "the password of the replication account %s cannot be verified from this host: log in with it from a replica's host"
        .formatted(user);
  }

  /** Adds the steps that give the accounts that MPP created the configured passwords. */
  void planCorrections(ServerAddress server, PreparationPlan plan) {
    logins.forEach(
        (role, login) ->
            verify(role, login)
                .listCorrectableAccounts(server)
                .forEach(account -> plan.addPasswordChange(account, login)));
  }
}
