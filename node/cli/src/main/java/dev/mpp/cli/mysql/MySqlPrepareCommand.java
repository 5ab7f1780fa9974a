package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.install.InstalledOptions;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.OptionFileLine;
import dev.mpp.node.mysql.check.OptionFileLine.Urgency;
import dev.mpp.node.mysql.check.PreparationExecutor;
import dev.mpp.node.mysql.check.PreparationPlan;
import dev.mpp.node.mysql.check.PreparationSummary;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants;
import dev.mpp.node.mysql.check.SchemaDowngradeException;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.SchemaVersion;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code mpp mysql prepare}, which sets up servers for MPP over SQL as an administrator.
 */
@Command(
    name = "prepare",
    description = {
      "Prepare a server for MPP. Creates MPP's least-privilege account, the mpp"
          + " schema, the dead-man switch event, the promotion procedure and, with"
          + " replication: managed, the replication account. Applies dynamic settings,"
          + " installs plugins, and prints a summary with the lines to add to my.cnf.",
      "You can run this command at any time, even on a production primary. It does"
          + " not change which server is writable, and the dead-man switch is inactive"
          + " until MPP manages the server. It verifies that it wrote nothing to the binary log.",
      "Before it changes any server, it verifies the passwords in mpp.yml against the existing"
          + " accounts. It corrects the passwords of accounts that it created, and of no others.",
      "It refuses to replace the mpp schema of a newer MPP release, unless you add --allow-downgrade.",
      "With logic: cluster, it only creates an account without privileges, which Galera replicates.",
    },
    footer = {
      "",
      "Run this command for every server, and with each new MPP release before you upgrade the nodes. The"
          + " --admin account (default: root) must be able to create accounts. The new"
          + " accounts' names and passwords come from mpp.yml.",
      "",
      "Examples:",
      "  mpp mysql prepare 10.1.0.1:3306 --dry-run",
      "  mpp mysql prepare 10.1.0.1:3306 --admin root --admin-password-file /root/.mysql-root",
      "  mpp mysql prepare --all --config /etc/mpp/mpp.yml",
      "",
      "Exit status: 0 ready for MPP, 1 not ready (failed, or needs a restart or a"
          + " decision; see the output), 2 usage error or wrong password, 3 server unreachable.",
    })
public final class MySqlPrepareCommand extends DirectSqlCommand {
  private static final int MAX_ROUNDS = 3;

  @Option(
      names = "--verbose",
      description =
          "Print each statement and the reason for each my.cnf line, instead of a summary.")
  private boolean verbose;

  @Option(
      names = "--dry-run",
      description = "List the planned changes, and change nothing. With --verbose, print the SQL.")
  private boolean dryRun;

  @Option(
      names = "--monitoring-only",
      description =
          "Create only MPP's account, with the one privilege that observe mode needs. Changes no"
              + " setting. A later run without this option completes the account.")
  private boolean monitoringOnly;

  @Option(
      names = "--reset-passwords",
      description =
          "Give the accounts that this command created the passwords in mpp.yml, even if nodes or"
              + " replicas use the current ones and would be locked out.")
  private boolean resetPasswords;

  @Option(
      names = "--no-next-steps",
      description = "Omit the my.cnf lines that need no restart; mpp config install adds them.")
  private boolean noNextSteps;

  @Option(
      names = "--start-events",
      description = "Enable the event scheduler even if application events would start to run.")
  private boolean startEvents;

  @Option(
      names = "--switch-events",
      description =
          "MySQL only: let MPP enable application events on the ACTIVE server (default"
              + " if events exist). The required privilege lets anyone with MPP's password"
              + " run an event as any user.")
  private boolean switchEvents;

  @Option(
      names = "--leave-events",
      description =
          "MySQL only: do not let MPP enable application events (the opposite of"
              + " --switch-events). You must then"
              + " enable application events manually after a failover.")
  private boolean leaveEvents;

  @Option(
      names = "--repair-logs",
      description =
          "MariaDB only: let MPP repair replication that stopped because FLUSH or"
              + " ANALYZE TABLE was run on a replica. The repair deletes the replica's"
              + " binary logs, so do not use it if they are backed up or consumed. It grants"
              + " MPP read access to binary logs, which contain application data. Without"
              + " this option, repair with mpp rejoin --admin.")
  private boolean repairLogs;

  @Option(
      names = "--narrow",
      description =
          "Revoke unneeded privileges from MPP's account, require TLS if the server"
              + " supports it, and drop MPP's accounts for other hosts.")
  private boolean narrow;

  @Option(
      names = "--allow-downgrade",
      description =
          "Replace an mpp schema that a newer MPP release installed. Use this option only after"
              + " every node has gone back to this release. Columns that the newer release added to"
              + " MPP's tables are dropped.")
  private boolean allowDowngrade;

  @Option(
      names = "--manager-host",
      paramLabel = "HOST",
      description =
          "Host part of MPP's account, for example 10.0.0.%%; may be repeated. Must"
              + " cover all sites except witnesses, because sites fence each other's"
              + " servers. Default: the hosts of existing accounts, or else the site"
              + " addresses in mpp.yml.")
  private List<String> managerHosts = new ArrayList<>();

  @Option(
      names = "--replication-host",
      paramLabel = "HOST",
      description =
          "Host part of the replication account, with replication: managed; may be"
              + " repeated. Default: the hosts of existing accounts and the server addresses"
              + " in mpp.yml.")
  private List<String> replicationHosts = new ArrayList<>();

  @Option(
      names = "--accept-new",
      description =
          "Trust a new server's certificate without prompting. Use only on a trusted"
              + " network. A changed certificate is never accepted.")
  private boolean acceptNew;

  @Mixin private ServerSelection selection = new ServerSelection();
  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  /** Whether the previous server was fully prepared and accepts MPP's login. */
  private boolean lastServerAcceptsLogin = true;

  private final Map<ServiceName, ServicePasswords> passwords = new LinkedHashMap<>();
  private final List<String> refusedDowngrades = new ArrayList<>();
  private int changedServers;

  private final ServerResults<ServerSession> sessions = new ServerResults<>();
  private final ServerResults<Survey> surveys = new ServerResults<>();

  /** The servers that have accepted MPP's login, and have not been changed since. */
  private final Set<ServerAddress> acceptedLogins = ConcurrentHashMap.newKeySet();

  @Override
  int run() throws InvalidSelectionException {
    if (monitoringOnly && (narrow || startEvents || switchEvents || repairLogs)) {
      throw new InvalidSelectionException(
          "--monitoring-only excludes --narrow, --start-events, --switch-events and --repair-logs");
    }
    List.of(managerHosts, replicationHosts).forEach(given -> given.replaceAll(HostName::canonical));
    try {
      return prepareAll(selection.resolve(servers));
    } finally {
      sessions.forEachSuccess(ServerSession::close);
    }
  }

  private int prepareAll(List<Server> selected) throws InvalidSelectionException {
    List<Server> trusted = retainSuccessful(selected, this::confirmCertificate);
    sessions.collect(trusted, this::openAdminSession);
    List<Server> reachable = retainSuccessful(trusted, this::readAccounts);
    int status = reachable.size() == selected.size() ? 0 : CliFailure.UNREACHABLE;
    if (!refusedDowngrades.isEmpty()) {
      refusedDowngrades.forEach(this::refuse);
      return refuse("no server was changed");
    }
    if (!verifyPasswords(selected)) {
      return fail(CliFailure.USAGE, "no server was changed");
    }
    surveys.collect(reachable, server -> survey(server, sessions.get(server)));
    for (Server server : selected) {
      if (narrow && !lastServerAcceptsLogin) { // Do not lock MPP out of a second server.
        printAndFlush("Skipped " + server.address() + " and all remaining servers");
        status = CliFailure.REFUSED;
        break;
      }
      lastServerAcceptsLogin = false;
      if (reachable.contains(server)) {
        status = Math.max(status, runOrReport(CliFailure.UNREACHABLE, () -> prepare(server)));
      }
    }
    printLine(
        "%s %d of %d servers.",
        dryRun ? "Would change" : "Changed", changedServers, selected.size());
    return narrow && !lastServerAcceptsLogin ? Math.max(status, CliFailure.REFUSED) : status;
  }

  /** Runs a step that returns an exit status for one server after another, and prints failures. */
  private List<Server> retainSuccessful(List<Server> candidates, ServerResults.Step<Integer> step) {
    return candidates.stream()
        .filter(server -> runOrReport(CliFailure.UNREACHABLE, () -> step.run(server)) == 0)
        .toList();
  }

  private ServicePasswords passwordsOf(Server server) {
    return passwords.computeIfAbsent(server.service().name(), _ -> new ServicePasswords(server));
  }

  /**
   * Confirms an unknown certificate first, because both the administrator's more powerful password
   * and MPP's password are sent to the server.
   */
  private int confirmCertificate(Server server) throws IOException {
    administrator.credentials(terminal()); // Asks for the password before any other question.
    if (!dryRun) {
      new CertificateTrustPrompt(terminal(), servers.connectTimeout(), acceptNew)
          .requireTrust(server);
    }
    return 0;
  }

  private int readAccounts(Server server) throws IOException {
    ServerSession session = sessions.get(server);
    try {
      if (!allowDowngrade && !monitoringOnly) {
        SchemaDowngradeException.throwIfNewer(session, server.checkRequirements());
      }
      passwordsOf(server).read(server, session);
    } catch (SchemaDowngradeException e) {
      refusedDowngrades.add(String.valueOf(e.getMessage()));
    }
    return 0;
  }

  /** Prints each wrong password, and returns whether there is none. */
  private boolean verifyPasswords(List<Server> selected) throws InvalidSelectionException {
    for (Server other : servers.loadAll().values()) {
      ServicePasswords service = passwords.get(other.service().name());
      if (service != null
          && selected.stream().noneMatch(server -> server.address().equals(other.address()))
          && !other.isIdentityUnverified()
          && service.needsMoreServers()) {
        try (ServerSession session = openAdminSession(other)) {
          service.read(other, session);
        } catch (IOException e) {
          printAndFlush("warning: cannot compare the passwords with " + e.getMessage());
        }
      }
    }
    List<String> problems = new ArrayList<>();
    for (ServicePasswords service : passwords.values()) {
      service.listWarnings().forEach(warning -> printAndFlush("warning: " + warning));
      problems.addAll(service.listProblems(resetPasswords));
    }
    problems.forEach(problem -> fail(CliFailure.USAGE, problem));
    return problems.isEmpty();
  }

  /**
   * Prepares the server for MPP.
   *
   * @return the command's exit status for this server
   */
  private int prepare(Server server) throws IOException {
    if (changedServers == 0 || dryRun) {
      return runOrReport(
          CliFailure.REFUSED, () -> prepare(server, sessions.get(server), surveys.get(server)));
    }
    // The survey is outdated: changes take time, and Galera replicates accounts.
    sessions.get(server).close();
    try (ServerSession session = openAdminSession(server)) {
      return runOrReport(
          CliFailure.REFUSED, () -> prepare(server, session, survey(server, session)));
    }
  }

  /**
   * Applies the SQL that prepares the server for MPP, or only prints it in a dry run, and reports
   * the remaining manual changes.
   *
   * @return the command's exit status for this server
   */
  private int prepare(Server server, ServerSession session, Survey survey) throws IOException {
    PreparationPlan plan = survey.plan();
    passwordsOf(server).planCorrections(server.address(), plan);
    Optional<List<String>> knownFindings =
        survey.findings().filter(_ -> survey.plan().steps().isEmpty());
    printAndFlush(server.address() + " (" + session.version() + ")");
    changedServers += plan.steps().isEmpty() ? 0 : 1;
    if (dryRun) {
      printScript(session, plan);
    } else {
      // A revoked privilege may have implied a required one, so plan again.
      int rounds = 1;
      while (applyAndPrint(server, session, plan) && narrow && rounds++ < MAX_ROUNDS) {
        plan = planPreparation(server, session);
        if (plan.steps().isEmpty()) {
          break;
        }
      }
    }
    if (monitoringOnly) {
      printLine("  %s %s ready for observe mode", server.address(), dryRun ? "would be" : "is");
      lastServerAcceptsLogin = verifyMppLogin(server);
      return 0;
    }
    Optional<InstalledOptions> installed = InstalledOptions.find(server.address());
    List<OptionFileLine> missingLines =
        plan.optionFileLines().stream()
            .filter(line -> installed.filter(options -> options.contains(line.text())).isEmpty())
            .toList();
    boolean isManaged =
        missingLines.stream().anyMatch(line -> line.urgency() == Urgency.ONCE_MANAGED)
            && session.query(StoredProcedures::hasBeenManaged);
    printOptionFileChanges(
        missingLines, session.optionFileSection(), isManaged, installed.isPresent());
    if (!plan.advice().isEmpty()) {
      printAndFlush("  " + plan.advice());
    }
    if (!dryRun) {
      knownFindings
          .orElseGet(() -> describeRemainingFindings(server, session))
          .forEach(this::printAndFlush);
    }
    int status = reportReadiness(server, plan, missingLines);
    lastServerAcceptsLogin = verifyMppLogin(server);
    return status;
  }

  /**
   * A server before any change.
   *
   * @param findings the result of the final check if the plan turns out to be empty
   */
  private record Survey(PreparationPlan plan, Optional<List<String>> findings) {}

  /** The plan and the final check ask mostly the same questions, so they share round trips. */
  private Survey survey(Server server, ServerSession session) throws IOException {
    var plan = new AtomicReference<PreparationPlan>();
    var findings = new AtomicReference<List<String>>();
    session.inspectTogether(
        List.of(
            () -> plan.set(planPreparation(server, session)),
            () -> {
              // Without the current schema, a server has changes ahead, or is a Galera member.
              if (!dryRun && !monitoringOnly && session.query(SchemaVersion::read).isCurrent()) {
                findings.set(describeRemainingFindings(server, session));
              }
            }));
    return new Survey(Objects.requireNonNull(plan.get()), Optional.ofNullable(findings.get()));
  }

  private PreparationPlan planPreparation(Server server, ServerSession session) throws IOException {
    var requirements =
        server.checkRequirements(
            replicationHosts.isEmpty() ? server.replicaHosts() : replicationHosts);
    int maxPasswordLength = MySqlRotatePasswordCommand.MAX_REPLICATION_PASSWORD_LENGTH;
    Optional<String> password = requirements.replication().map(r -> r.account().password().get());
    if (!session.isMariaDb() && password.orElse("").length() > maxPasswordLength) {
      throw new IOException(
          ("MySQL limits replication passwords to %d characters: set a shorter password"
                  + " in replication-account")
              .formatted(maxPasswordLength));
    }
    var events = Optional.of(switchEvents).filter(given -> given || leaveEvents);
    var choices =
        new ServerPreparation.Choices(
            managerHosts,
            server.nodeHosts(),
            startEvents,
            events,
            repairLogs,
            narrow,
            allowDowngrade);
    Credentials manager = server.mppCredentials();
    if (monitoringOnly) {
      return ServerPreparation.planMonitoringAccount(session, manager, requirements, choices);
    }
    // A refused login says nothing about the accounts for other hosts.
    if (!ServerPreparation.hasAccountForThisHost(session, manager.user())) {
      return ServerPreparation.plan(session, manager, requirements, true, choices);
    }
    var login =
        CompletableFuture.supplyAsync(() -> canMppLogIn(server), Thread::startVirtualThread);
    PreparationPlan plan = ServerPreparation.plan(session, manager, requirements, true, choices);
    if (!login.join()) {
      return ServerPreparation.plan(session, manager, requirements, false, choices);
    }
    acceptedLogins.add(server.address());
    return plan;
  }

  /** Applies and prints the plan. Returns whether it had any steps. */
  private boolean applyAndPrint(Server server, ServerSession session, PreparationPlan plan)
      throws IOException {
    if (verbose) {
      plan.steps().forEach(step -> printAndFlush("  " + firstLine(step.redactedSql())));
    }
    if (!plan.steps().isEmpty()) {
      acceptedLogins.remove(server.address());
    } else if (!verbose) {
      printAndFlush("  nothing to do");
      return false;
    }
    String binaryLog = new PreparationExecutor(session, plan).apply();
    int steps = plan.steps().size();
    int settings = plan.settingSteps().size();
    String summary =
        steps == 0
            ? "nothing to do"
            : monitoringOnly
                ? "updated MPP's monitoring account"
                : switch (server.service().kind()) {
                  case FAILOVER ->
                      "%d steps done: %d for accounts, plugins and the mpp schema, %d for settings"
                          .formatted(steps, steps - settings, settings);
                  case CLUSTER -> "updated MPP's account, which Galera replicates to all members";
                };
    printAndFlush("  " + summary + (verbose ? "; " + binaryLog : ""));
    return steps > 0;
  }

  private ServerSession openAdminSession(Server server) throws IOException {
    return open(server.address(), administrator.credentialsFor(server, terminal()));
  }

  private void printScript(ServerSession session, PreparationPlan plan) throws IOException {
    if (plan.steps().isEmpty()) {
      printAndFlush("  nothing to do");
      return;
    }
    if (!verbose) {
      PreparationSummary.describe(plan).forEach(line -> printAndFlush("  " + line));
      return;
    }
    printAndFlush("DELIMITER //");
    new PreparationExecutor(session, plan)
        .redactedScript()
        .forEach(sql -> out().print(sql + "//\n"));
    printAndFlush("DELIMITER ;");
  }

  /**
   * Prints the required {@code my.cnf} lines, grouped by when they must be added.
   *
   * @param section the option file section to which they belong
   * @param isManaged whether MPP has adopted the service, so that no line has to wait for that
   * @param areFilesKnown whether the lines have been compared with the option files
   */
  private void printOptionFileChanges(
      List<OptionFileLine> missingLines, String section, boolean isManaged, boolean areFilesKnown) {
    boolean hasPrinted = false;
    for (Urgency when : Urgency.values()) {
      List<OptionFileLine> lines =
          missingLines.stream()
              .filter(
                  l ->
                      when
                          == (isManaged && l.urgency() == Urgency.ONCE_MANAGED
                              ? Urgency.BEFORE_NEXT_RESTART
                              : l.urgency()))
              .toList();
      hasPrinted |= !lines.isEmpty() && when != Urgency.RESTART_REQUIRED && !noNextSteps;
      if ((!verbose || noNextSteps) && when != Urgency.RESTART_REQUIRED) {
        if (!lines.isEmpty() && !noNextSteps) {
          printLine(
              "  my.cnf, %s: %s",
              when == Urgency.ONCE_MANAGED
                  ? "only after mpp service manage"
                  : "before the next restart",
              String.join(" ", lines.stream().map(OptionFileLine::text).distinct().toList()));
        }
        continue;
      }
      if (!lines.isEmpty()) {
        printAndFlush("  " + headingFormat(when).formatted(section));
      }
      for (OptionFileLine l : lines) {
        String form = l.consequence().isEmpty() ? "    %s%n" : "    %-24s # otherwise %s%n";
        out().printf(form, l.text(), l.consequence());
      }
    }
    if (hasPrinted && !areFilesKnown) {
      printLine(
          "  This host cannot read that my.cnf; if mpp config install has run there, it has added these lines.");
    }
  }

  /**
   * Names the checks that still fail. A prepared server can have problems that this command does
   * not fix, such as accounts that bypass a fence.
   */
  private static List<String> describeRemainingFindings(Server server, ServerSession session) {
    List<String> lines = new ArrayList<>();
    try {
      List<String> names =
          ServerCheck.run(session, server.checkRequirements()).findings().stream()
              .filter(Finding::hasFailed)
              .map(finding -> finding.check().name())
              .distinct()
              .toList();
      if (!names.isEmpty()) {
        lines.add(
            "  Run mpp mysql check --admin USER for the remaining findings: "
                + String.join(", ", names));
      }
      lines.addAll(describeUnlistedAdministrators(server, session));
    } catch (IOException e) {
      lines.add("  the final check could not run: " + e.getMessage());
    }
    return lines;
  }

  /** Announces revocations, which would surprise the owner of an administrative account. */
  private static List<String> describeUnlistedAdministrators(Server server, ServerSession session)
      throws IOException {
    List<String> accounts =
        session
            .query(ReadOnlyAdminGrants::read)
            .findUnlistedAccounts(server.checkRequirements().adminAccounts());
    return accounts.isEmpty()
        ? List.of()
        : List.of(
            "  MPP revokes READ_ONLY ADMIN from these accounts once they connect over TCP: "
                + PlainText.sanitizeLine(String.join(", ", accounts), 400),
            "  List those of administrators and backup tools in readiness.admin-accounts.");
  }

  /**
   * Returns the heading for a group of option file changes, with a format placeholder for the
   * section name.
   */
  private static String headingFormat(Urgency when) {
    return switch (when) {
      case RESTART_REQUIRED ->
          "Restart required. Add to section %s of my.cnf (a replica also needs read_only=1):";
      case BEFORE_NEXT_RESTART ->
          "Before the next restart, add to section %s of my.cnf (no restart is needed now):";
      case ONCE_MANAGED ->
          "Only after MPP has adopted the primary and left observe mode, add to"
              + " section %s of my.cnf (if added earlier, a restart leaves the primary"
              + " read-only or replication stopped):";
    };
  }

  /** Prints whether the server is ready for MPP and returns the exit status. */
  private int reportReadiness(
      Server server, PreparationPlan plan, List<OptionFileLine> missingLines) {
    if (plan.pendingDecision().isEmpty()
        && plan.optionFileLines().stream()
            .noneMatch(l -> l.urgency() == Urgency.RESTART_REQUIRED)) {
      String verb = dryRun ? "would be" : "is";
      printLine("  %s %s ready for MPP; no restart is needed", server.address(), verb);
      return 0;
    }
    String reason =
        !plan.pendingDecision().isEmpty()
            ? plan.pendingDecision()
            : missingLines.stream().anyMatch(l -> l.urgency() == Urgency.RESTART_REQUIRED)
                ? "restart the server with the lines above, which mpp config install adds to my.cnf"
                : "restart the server; my.cnf already has the required lines";
    printAndFlush("  " + server.address() + " is not ready for MPP: " + reason);
    return CliFailure.REFUSED;
  }

  /**
   * Tests MPP's login from this host, whose address may differ from its site's address in mpp.yml,
   * and prints a hint on failure.
   *
   * @return whether the login succeeded; always true in a dry run
   */
  private boolean verifyMppLogin(Server server) {
    if (dryRun || acceptedLogins.contains(server.address()) || canMppLogIn(server)) {
      return true;
    }
    printAndFlush(
        "  MPP's account cannot log in from this host; if an MPP node runs here,"
            + " specify its source address with --manager-host HOST");
    return false;
  }

  private static String firstLine(String sql) {
    String line = sql.lines().findFirst().orElse("").strip();
    return sql.lines().count() > 1 ? line + " …" : line;
  }
}
