package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.FindingText;
import dev.mpp.core.check.Finding;
import dev.mpp.node.admin.server.PasswordRotation;
import dev.mpp.node.config.PasswordFile;
import dev.mpp.node.config.Secret;
import dev.mpp.node.config.SecretSource;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.SqlStep;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code mpp mysql rotate-password}, which adds a new password on all servers while the
 * old one stays valid, and removes the old one in a second run.
 */
@Command(
    name = "rotate-password",
    description = {
      "Rotate the password of MPP's account on all servers without failed logins."
          + " With --replication, rotate the replication account's password instead.",
      "Rotation has two steps. The first run adds the new password alongside the"
          + " old one, verifies it on every server, and updates the password file named"
          + " in mpp.yml. Copy that file to the other sites, then run again with"
          + " --finish to remove the old password. MPP reloads the file without a restart.",
    },
    footer = {
      "",
      "All servers must be reachable. If the command is interrupted, run it again"
          + " to resume; both passwords stay valid. Nothing is written to binary logs,"
          + " and passwords never appear in output, logs or process lists.",
      "If mpp.yml reads the password from a variable or command, use"
          + " --new-password-file or --new-password-env, update that source at every"
          + " site, then run with --finish.",
      "",
      "Examples:",
      "  mpp mysql rotate-password --dry-run",
      "  mpp mysql rotate-password --admin root --admin-password-file /root/.mysql-root",
      "  mpp mysql rotate-password --finish",
      "  mpp mysql rotate-password --replication --service orders",
      "",
      "Exit status: 0 done, 1 refused or failed, 2 usage error, 3 a server cannot be reached.",
    })
public final class MySqlRotatePasswordCommand extends DirectSqlCommand {
  private static final String PASSWORD_ALPHABET =
      "ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789";

  static final int MAX_REPLICATION_PASSWORD_LENGTH = 32;

  @Option(
      names = "--finish",
      description =
          "Remove the old password, after every node has confirmed that it has the new password.")
  private boolean finish;

  @Option(
      names = "--ignore-unreachable",
      description =
          "With --finish, proceed although a node cannot confirm that it has the new password."
              + " Such a node is locked out until it gets the password.")
  private boolean ignoreUnreachable;

  @Option(
      names = "--replication",
      description =
          "Rotate the replication account (replication: managed). This restarts"
              + " replication, so failover may be unavailable for a few seconds, until mpp"
              + " status is OK again.")
  private boolean replication;

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description = "Service whose account to rotate, if services use different accounts.")
  private Optional<String> service = Optional.empty();

  @Option(
      names = "--new-password-file",
      paramLabel = "FILE",
      description = "File with the new password on the first line (default: generate a password).")
  private Optional<Path> newFile = Optional.empty();

  @Option(
      names = "--new-password-env",
      paramLabel = "VARIABLE",
      description = "The new password is in this environment variable.")
  private Optional<String> newVariable = Optional.empty();

  @Option(
      names = "--dry-run",
      description =
          "Check every server and print the SQL, without passwords, instead of running it.")
  private boolean dryRun;

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  /** An account, its password source and the servers that use it. */
  private record Account(String user, Secret secret, List<Server> servers) {}

  /** A server with an open administrator session and its rotation statements. */
  private record RotationTarget(Server server, ServerSession session, PasswordRotation rotation) {}

  private final List<RotationTarget> targets = new ArrayList<>();

  @Override
  int run() throws InvalidSelectionException {
    Account account = selectAccount();
    try {
      // Connect to every server before changing any.
      int status = 0;
      for (Server server : account.servers()) {
        status =
            Math.max(
                status, runOrReport(CliFailure.UNREACHABLE, () -> connectTarget(account, server)));
      }
      if (status != 0) {
        return fail(
            status, "nothing was changed: all servers that use this account must be reachable");
      }
      Optional<Path> path = account.secret().file();
      PasswordFile file = path.isPresent() ? new PasswordFile(path.get()) : null;
      if (finish) {
        discardOldPassword(account, file);
      } else {
        addNewPassword(account, file);
      }
      return 0;
    } catch (IOException e) {
      return refuse(e.getMessage());
    } catch (UncheckedIOException e) {
      return refuse(Objects.requireNonNullElse(e.getCause(), e).getMessage());
    } finally {
      targets.forEach(target -> target.session().close());
    }
  }

  private Account selectAccount() throws InvalidSelectionException {
    Map<String, Account> accounts = new LinkedHashMap<>();
    Map<String, String> examples = new LinkedHashMap<>();
    for (Server server : servers.loadAll().values()) {
      String name = server.service().name().name();
      Account a = accountFor(server);
      if (a != null && service.orElse(name).equals(name)) {
        String key = a.user() + " with the password of " + a.secret().describeOrigin();
        accounts.computeIfAbsent(key, k -> a).servers().add(server);
        examples.putIfAbsent(key, name);
      }
    }
    if (accounts.isEmpty()) {
      throw new InvalidSelectionException(
          service.map(s -> "mpp.yml has no service " + s).orElse("mpp.yml has no such account")
              + (replication ? " with replication: managed" : ""));
    }
    if (accounts.size() > 1) {
      throw new InvalidSelectionException(
          "there are several accounts; choose one with --service: " + examples);
    }
    return accounts.values().iterator().next();
  }

  /**
   * Returns the account whose password is being rotated. For a replication password, returns null
   * if no such account is configured or the server is an external replica.
   */
  private @Nullable Account accountFor(Server server) {
    ServiceConfig serviceConfig = server.service();
    if (!replication) {
      return new Account(
          serviceConfig.mysql().user(), serviceConfig.mysql().password(), new ArrayList<>());
    }
    return serviceConfig
        .replication()
        .filter(
            r -> !server.isExternalReplica()) // Its node updates the password after a rejection.
        .map(r -> new Account(r.user(), r.password(), new ArrayList<>()))
        .orElse(null);
  }

  /** Connects to a server and adds it to the targets. Returns the exit status for that server. */
  private int connectTarget(Account account, Server server) throws IOException {
    Credentials admin = administrator.credentialsFor(server, terminal());
    new CertificateTrustPrompt(terminal(), servers.connectTimeout(), false).requireTrust(server);
    ServerSession session = open(server.address(), admin);
    try {
      targets.add(
          new RotationTarget(server, session, PasswordRotation.read(session, account.user())));
      return 0;
    } catch (IOException e) {
      session.close();
      return refuse(e.getMessage());
    }
  }

  /**
   * Performs the first phase, after which every server accepts both passwords.
   *
   * @param file the password file to update; null if the password comes from a variable or command
   */
  private void addNewPassword(Account account, @Nullable PasswordFile file) throws IOException {
    String origin = account.secret().describeOrigin();
    Optional<String> pending = file == null ? Optional.empty() : file.readPendingPassword();
    Optional<String> supplied = readSuppliedPassword();
    boolean generated = pending.isEmpty() && supplied.isEmpty();
    String password =
        pending.or(() -> supplied).orElseGet(MySqlRotatePasswordCommand::generatePassword);
    for (RotationTarget target : targets) {
      if (generated
          ? target.rotation().isUnfinished()
          : target.rotation().wouldDisplacePassword(password)
              && !password.equals(account.secret().reveal())) {
        throw new IOException(
            target.server().address()
                + " accepts two passwords because the last rotation was not finished. When"
                + " every site has the new password, run: mpp mysql rotate-password --finish,"
                + " with the same options");
      }
    }
    if (generated && file == null) {
      throw new IOException(
          "the password is kept in %s, which MPP cannot change: give the new one with --new-password-file or --new-password-env"
              .formatted(origin));
    }
    if (replication && password.length() > MAX_REPLICATION_PASSWORD_LENGTH) {
      throw new IOException(
          "the new password exceeds MySQL's limit of %d characters for replication"
              .formatted(MAX_REPLICATION_PASSWORD_LENGTH));
    }
    Map<RotationTarget, List<SqlStep>> steps = new LinkedHashMap<>();
    targets.forEach(target -> steps.put(target, target.rotation().planAdd(password)));
    if (dryRun) {
      printSteps(steps);
      return;
    }
    if (file != null && pending.isEmpty()) {
      file.stageNewPassword(password);
    }
    applyAndVerify(account, steps, password, "accepts both the new and the old password");
    if (replication) {
      for (RotationTarget target : targets) {
        printAndFlush(
            target.server().address()
                + " "
                + target.rotation().updateSourcePassword(account.user(), password));
      }
    }
    if (file != null) {
      file.commitNewPassword();
      printAndFlush(
          origin
              + " now contains the new password. Copy it to every other MPP host with the"
              + " same owner and mode; MPP reloads it automatically.");
    } else {
      String restart =
          origin.startsWith("variable") ? " and restart MPP there, one after the other" : "";
      printLine("Now put the new password into %s at every site%s.", origin, restart);
    }
    printAndFlush(
        "Then remove the old password, using the same options: mpp mysql"
            + " rotate-password --finish"
            + (replication ? " --replication" : ""));
  }

  private void discardOldPassword(Account account, @Nullable PasswordFile file)
      throws IOException, InvalidSelectionException {
    if (file != null && file.readPendingPassword().isPresent()) {
      throw new IOException(
          file.pendingPath()
              + " exists, so the first step was interrupted. Run the command again without --finish");
    }
    String password = account.secret().reveal();
    for (RotationTarget target : targets) {
      verifyLogin(account, target, password);
    }
    Map<RotationTarget, List<SqlStep>> steps = new LinkedHashMap<>();
    for (RotationTarget target : targets) {
      steps.put(target, target.rotation().planKeepOnly(password));
    }
    requireNodesHavePassword(account, password);
    if (dryRun) {
      printSteps(steps);
    } else {
      applyAndVerify(account, steps, password, "accepts only the new password");
    }
  }

  /** Throws if removing the old password could lock out a node. */
  private void requireNodesHavePassword(Account account, String password)
      throws IOException, InvalidSelectionException {
    NodeLogins logins =
        NodeLogins.testPassword(
            cli(), servers.loadConfig(), account.servers(), password, replication);
    List<Finding> findings =
        logins.findings().values().stream()
            .flatMap(List::stream)
            .filter(finding -> !finding.hasPassed())
            .distinct()
            .toList();
    findings.forEach(finding -> FindingText.toLines(finding).forEach(this::printAndFlush));
    if (findings.stream().anyMatch(Finding::isError)) {
      throw new IOException(
          "nothing was changed, because a node cannot log in with the new password."
              + " Fix the errors above and run the command again");
    }
    if (!logins.unanswered().isEmpty() && !ignoreUnreachable) {
      throw new IOException(
          ("nothing was changed, because these nodes did not confirm the new password: %s."
                  + " Check them with mpp status, or add --ignore-unreachable")
              .formatted(String.join(", ", logins.unanswered())));
    }
  }

  /**
   * Applies each server's rotation steps and verifies that the password works there.
   *
   * @param result the success message to print for each server
   */
  private void applyAndVerify(
      Account account, Map<RotationTarget, List<SqlStep>> steps, String password, String result)
      throws IOException {
    for (var entry : steps.entrySet()) {
      RotationTarget target = entry.getKey();
      target.rotation().apply(entry.getValue());
      verifyLogin(account, target, password);
      printAndFlush(
          target.server().address()
              + " "
              + result
              + (entry.getValue().isEmpty() ? " (unchanged)" : ""));
    }
  }

  /** Logs in with exactly this password, without falling back to another. */
  private void verifyLogin(Account account, RotationTarget target, String password)
      throws IOException {
    if (replication && !ServerPreparation.hasAccountForThisHost(target.session(), account.user())) {
      return; // Only the servers may use the account, and this server accepted the change.
    }
    Credentials login =
        new Credentials(account.user(), () -> password, target.server().connectionSecurity());
    try {
      open(target.server().address(), login).close();
    } catch (IOException e) {
      String remedy =
          finish
              ? "; the password of %s has to work on every server first: run it without --finish"
              : "; neither password was removed. Fix the problem and run the command again";
      throw new IOException(
          e.getMessage() + remedy.formatted(account.secret().describeOrigin()), e);
    }
  }

  private void printSteps(Map<RotationTarget, List<SqlStep>> steps) {

    steps.forEach(
        (target, s) -> {
          printAndFlush(target.server().address() + " (" + target.session().version() + ")");
          s.forEach(step -> printAndFlush("  " + step.redactedSql()));
          if (s.isEmpty()) {
            printAndFlush("  nothing to do");
          }
        });
  }

  /**
   * Returns the new password from the given file or environment variable, or empty if neither
   * option was used.
   */
  private Optional<String> readSuppliedPassword() throws IOException {
    if (newFile.isPresent()) {
      String line = SecretSource.readPlainPassword("--new-password-file", newFile.get());
      if (line.isEmpty()) {
        throw new IOException("the first line of " + newFile.get() + " is empty");
      }
      return Optional.of(line);
    }
    if (newVariable.isPresent()) {
      String value = System.getenv(newVariable.get());
      if (value == null || value.isEmpty()) {
        throw new IOException("environment variable " + newVariable.get() + " is not set");
      }
      return Optional.of(
          SecretSource.requirePlain(value, "environment variable " + newVariable.get()));
    }
    return Optional.empty();
  }

  /**
   * Generates 160 random bits within MySQL's replication password length limit. Includes every
   * character class that a password policy may require.
   */
  static String generatePassword() {
    SecureRandom random = new SecureRandom();
    StringBuilder text = new StringBuilder("Mp7-");
    for (int i = 0; i < 28; i++) {
      text.append(PASSWORD_ALPHABET.charAt(random.nextInt(PASSWORD_ALPHABET.length())));
    }
    return text.toString();
  }
}
