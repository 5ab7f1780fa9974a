package dev.mpp.node.mysql.check;

import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.PasswordDigest.Match;
import dev.mpp.node.mysql.check.UserAccounts.Account;
import dev.mpp.node.mysql.check.UserAccounts.Role;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Compares a password with a user's accounts on the servers of a service, and decides whether the
 * password or an account is wrong. Only an account that MPP created can be wrong, and only if
 * correcting it locks out no client. Immutable.
 */
public final class PasswordVerification {
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(5);
  private static final int ER_ACCESS_DENIED_ERROR = 1045;

  private final Role role;
  private final String password;
  private final List<Comparison> comparisons;
  private final boolean hasChannel;

  private record Comparison(UserAccounts owner, Account account, Match match) {
    boolean differs() {
      return match == Match.DIFFERENT;
    }

    boolean isForeign() {
      return !account.isCreatedByMpp();
    }
  }

  private PasswordVerification(
      Role role, String password, List<Comparison> comparisons, boolean hasChannel) {
    this.role = role;
    this.password = password;
    this.comparisons = comparisons;
    this.hasChannel = hasChannel;
  }

  /**
   * Compares the password with every account. If an account's plugin stores no known hash and the
   * account admits this host, this method logs in once, and blocks meanwhile.
   */
  public static PasswordVerification of(Role role, Credentials login, List<UserAccounts> servers) {
    String password = login.password().get();
    List<Comparison> comparisons = new ArrayList<>();
    for (UserAccounts server : servers) {
      for (Account account : server.accounts()) {
        Match match = account.compare(password);
        if (match == Match.UNKNOWN && account.appliesToThisHost()) {
          match = tryLogin(server.server(), login);
        }
        comparisons.add(new Comparison(server, account, match));
      }
    }
    return new PasswordVerification(
        role, password, comparisons, servers.stream().anyMatch(UserAccounts::isChannelUser));
  }

  private static Match tryLogin(ServerAddress server, Credentials login) {
    try {
      ServerSession.open(server, login.withCurrentPasswordOnly(), LOGIN_TIMEOUT).close();
      return Match.SAME;
    } catch (IOException e) {
      return e.getCause() instanceof ServerCallException cause
              && cause.failure() == PollFailure.AUTHENTICATION
              && cause.errorCode() == ER_ACCESS_DENIED_ERROR
          ? Match.DIFFERENT
          : Match.UNKNOWN;
    }
  }

  /**
   * Returns the accounts that tell whether the password is right. A replication user may also have
   * accounts for other purposes, such as backups.
   */
  private List<Comparison> decisiveAccounts() {
    if (role != Role.REPLICATION) {
      return comparisons;
    }
    List<Comparison> inUse = select(c -> c.account().isInUse());
    List<Comparison> ofPeers = select(c -> c.account().appliesToPeer() && c.isForeign());
    return !inUse.isEmpty()
        ? inUse
        : !ofPeers.isEmpty() || !hasChannel ? ofPeers : select(Comparison::isForeign);
  }

  /** Returns whether an account that the replicas or the nodes use has this password. */
  public boolean isConfirmed() {
    return decisiveAccounts().stream().anyMatch(c -> c.match() == Match.SAME);
  }

  /** Returns whether replicas use the user, but no account can confirm or refute the password. */
  public boolean isUnverifiable() {
    return hasChannel
        && decisiveAccounts().stream().allMatch(c -> c.match() == Match.UNKNOWN)
        && (!decisiveAccounts().isEmpty() || comparisons.isEmpty());
  }

  /** Describes the first account with a different password, even if MPP did not create it. */
  public Optional<String> findAnyMismatch() {
    return describe(
        select(c -> c.differs() && (role != Role.REPLICATION || c.account().appliesToPeer())));
  }

  /**
   * Returns why the password must be rejected, as a clause that names an account and no secret.
   *
   * @param isComplete whether all servers of the service were read
   */
  public Optional<String> findProblem(boolean isComplete) {
    Predicate<Comparison> couldLockOut =
        switch (role) {
          case MANAGER ->
              _ -> !isConfirmed() && (!isComplete || !select(c -> c.account().isInUse()).isEmpty());
          case REJOIN, REMOTE_REJOIN -> _ -> false;
          case REPLICATION ->
              c ->
                  c.account().isInUse()
                      || (decisiveAccounts().isEmpty() && (hasChannel || !isComplete));
        };
    return describe(select(this::isForeignMismatch))
        .or(() -> describe(select(c -> c.differs() && !c.isForeign() && couldLockOut.test(c))));
  }

  /** Returns the quoted names of a server's accounts that MPP created with another password. */
  public List<String> listCorrectableAccounts(ServerAddress server) {
    return select(c -> c.differs() && !c.isForeign() && c.owner().server().equals(server)).stream()
        .map(c -> c.owner().nameOf(c.account()))
        .toList();
  }

  /** Returns whether an account that MPP did not create, and would need, has another password. */
  public boolean contradictsForeignAccount() {
    return !select(this::isForeignMismatch).isEmpty();
  }

  private boolean isForeignMismatch(Comparison c) {
    return c.differs()
        && c.isForeign()
        && (role != Role.REPLICATION
            || c.account().appliesToPeer()
            || (!isConfirmed() && decisiveAccounts().contains(c)));
  }

  private Optional<String> describe(List<Comparison> mismatches) {
    return mismatches.stream()
        .findFirst()
        .map(
            c ->
                "%s on %s has another password%s"
                    .formatted(
                        c.owner().nameOf(c.account()),
                        c.owner().server(),
                        describeSlip(c.account())));
  }

  /** Recognizes the usual results of an editor or of copying from another file. */
  private String describeSlip(Account account) {
    String visible = password.replace("\uFEFF", "").strip();
    if (!visible.equals(password) && account.compare(visible) == Match.SAME) {
      return " (remove the whitespace or the byte order mark around the given password)";
    }
    String unquoted = visible.replaceFirst("^(['\"])(.*)\\1$", "$2");
    return !unquoted.equals(visible) && account.compare(unquoted) == Match.SAME
        ? " (remove the quotes around the given password)"
        : "";
  }

  private List<Comparison> select(Predicate<Comparison> condition) {
    return comparisons.stream().filter(condition).toList();
  }
}
