package dev.mpp.cli.mysql;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.init.DeploymentOptions;
import dev.mpp.cli.init.HostBundles;
import dev.mpp.cli.init.InitAnswers;
import dev.mpp.cli.init.InitialConfigWriter;
import dev.mpp.cli.init.StagedDirectory;
import dev.mpp.cli.init.TopologySurvey;
import dev.mpp.cli.router.RouterAdvice;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.config.SecretSource;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.PasswordVerification;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts;
import dev.mpp.node.mysql.check.UserAccounts.Role;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code mpp init}, which generates the files of every MPP host from running servers.
 */
@Command(
    name = "init",
    description = {
      "Discover the replication topology from running servers and write a bundle for each MPP"
          + " host: mpp.yml, certificates, passwords, and my.cnf fragments for its servers. In a"
          + " terminal, you are prompted for missing values. The report lists the server changes"
          + " required before MPP can manage the service.",
      "No server is modified. The given passwords are verified against the servers' accounts before anything is written. A repeated run keeps the generated passwords and certificates.",
    },
    footer = {
      "",
      "The account needs SELECT and PROCESS on every server, plus SLAVE MONITOR,"
          + " REPLICATION MASTER ADMIN and BINLOG MONITOR (MariaDB) or REPLICATION"
          + " CLIENT and REPLICATION SLAVE (MySQL). Checks skipped for lack of"
          + " privileges are reported.",
      "",
      "Examples:",
      "  mpp init --from 10.1.0.1:3306 --admin root --admin-password-file /root/.mysql-root",
      "  mpp init --from db1 --from db2 --site paris=db1 --site rome=db2 --out /root/mpp",
      "",
      "Exit status: 0 bundles written, 1 bundles written but the servers need changes, 2 failed.",
    })
public final class InitCommand extends Subcommand {
  private static final int EXIT_HAS_BLOCKERS = 1;
  private static final int EXIT_FAILED = 2;

  private static final String AUTO_REJOIN_NOTICE =
      """
      Automatic rejoin is on. Its account, %s, is as powerful as root on the servers of a
      node's own site. %s can read the other servers. A witness does not get their password.
      To decline, add --no-auto-rejoin (docs/how-to/rejoin-server.md#automatic-rejoin).
      """
          .formatted(HostBundles.REJOIN_USER, HostBundles.REMOTE_REJOIN_USER);

  @Option(
      names = "--from",
      required = true,
      paramLabel = "HOST:PORT",
      description =
          "Server at which to start discovery; may be repeated. Its replicas or fellow Galera members are found"
              + " automatically (default port: 3306).")
  private List<String> seedServers = new ArrayList<>();

  @Option(
      names = "--site",
      paramLabel = "NAME=HOST,HOST",
      description =
          "Assign servers to a site; may be repeated. By default, sites are guessed"
              + " from network addresses.")
  private List<String> sites = new ArrayList<>();

  @Mixin private DeploymentOptions deployment = new DeploymentOptions();

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Directory for the bundles and the CA (default: ${DEFAULT-VALUE}).")
  private Path outputDirectory = Path.of("mpp-bundles");

  @Option(
      names = "--replication-password-file",
      paramLabel = "FILE",
      description =
          "File with the password of the existing replication account. Repeat it for each"
              + " further service that has replicas.")
  private List<Path> replicationPasswordFiles = new ArrayList<>();

  @Option(
      names = "--mpp-password-file",
      paramLabel = "FILE",
      description =
          "File with the password of MPP's database account. Required if that account"
              + " exists; otherwise a password is generated.")
  private Optional<Path> mppPasswordFile = Optional.empty();

  @Option(
      names = "--ca-dir",
      paramLabel = "DIR",
      description =
          "Use this CA from mpp certs init, and the certificates in its directory, instead"
              + " of creating a CA.")
  private Optional<Path> authority = Optional.empty();

  @Option(
      names = "--force",
      description =
          "Overwrite an existing mpp.yml or password file that has different content."
              + " Certificates are never replaced.")
  private boolean force;

  @Option(
      names = "--dry-run",
      description = "Verify the options and passwords, and list the files without writing them.")
  private boolean dryRun;

  @Option(
      names = "--accept-new",
      description =
          "Trust server certificates without prompting and save them in the bundles. Use"
              + " only on a trusted network.")
  private boolean acceptNew;

  @Option(names = "--no-next-steps", description = "Do not print the steps that follow.")
  private boolean noNextSteps;

  @Option(names = "--json", description = "Print the report as JSON.")
  private boolean json;

  @Option(
      names = "--connect-timeout",
      paramLabel = "SECONDS",
      description = "Timeout for each connection step (default: ${DEFAULT-VALUE}).")
  private int connectTimeoutSeconds = 5;

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  @Override
  public Integer call() throws InterruptedException {
    try (StagedDirectory directory = new StagedDirectory(outputDirectory)) {
      return run(directory);
    } catch (IOException | UncheckedIOException | TlsConfigException | IllegalArgumentException e) {
      // The message of a file system error is only the path.
      String reason = e instanceof FileSystemException ? e.toString() : e.getMessage();
      return fail(reason + "\nNothing was written.");
    }
  }

  private int run(StagedDirectory directory)
      throws IOException, TlsConfigException, InterruptedException {
    deployment.validate();
    List<ServerAddress> seeds = seedServers.stream().map(InitCommand::parseSeed).toList();
    Credentials account = administrator.credentials(terminal());
    KnownServersFile knownServers = HostBundles.stageKnownServers(directory);
    TopologySurvey survey;
    try {
      survey =
          TopologySurvey.run(
              seeds,
              sites,
              deployment.allowedUntestedSeries(),
              deployment.outsideChannels(),
              deployment.allowsAutoRejoin(),
              address -> open(address, account, knownServers));
    } catch (IOException e) {
      throw new IOException(
          "cannot inspect any server of --from with --admin and --admin-password-file: "
              + e.getMessage()
              + "\nAllow this account to connect from this host, then run the command again.",
          e);
    }
    trustResolvedAddresses(survey, account, knownServers);

    InitAnswers answers = new InitAnswers(terminal());
    InitialConfigWriter.Result config = InitialConfigWriter.generate(survey, deployment, answers);
    HostBundles bundles = new HostBundles(directory, survey, deployment, config, force);
    Map<String, String> passwords = choosePasswords(survey, bundles, answers);
    if (config.usesAutoRejoin()) {
      // mpp mysql prepare gives an existing account the new password.
      passwords.put(
          HostBundles.REJOIN_PASSWORD_FILE,
          bundles
              .findPassword(HostBundles.REJOIN_PASSWORD_FILE)
              .orElseGet(MySqlRotatePasswordCommand::generatePassword));
    }
    answers.requireComplete();
    Set<String> warnings =
        verifyPasswords(survey, bundles, passwords, deployment.connectionSecurity(knownServers));
    warnings.addAll(bundles.stage(passwords, authority));
    List<String> files = directory.changedFiles();
    List<String> routerCommands = RouterAdvice.listInstallCommands(bundles.loadStagedConfig());
    if (!dryRun) {
      try {
        directory.publish();
      } catch (IOException e) {
        return fail(
            "cannot write "
                + outputDirectory
                + ": "
                + e
                + "; run the command again to complete the bundles");
      }
    }
    if (json) {
      printJson(survey, files, warnings, config.usesAutoRejoin());
    } else {
      survey.reportLines().forEach(out()::println);
      warnings.forEach(warning -> printLine("warning: %s", warning));
      if (config.usesAutoRejoin()) {
        out().print(AUTO_REJOIN_NOTICE);
      }
      printResult(config.hosts(), files, survey.kind(), routerCommands);
    }
    out().flush();
    return survey.hasBlockers() ? EXIT_HAS_BLOCKERS : 0;
  }

  /**
   * Returns the passwords by their path within a bundle. Only a new account gets a generated
   * password.
   */
  private Map<String, String> choosePasswords(
      TopologySurvey survey, HostBundles bundles, InitAnswers answers) throws IOException {
    Map<String, String> passwords = new LinkedHashMap<>();
    passwords.put(
        HostBundles.MPP_PASSWORD_FILE,
        findPassword("--mpp-password-file", mppPasswordFile, bundles, HostBundles.MPP_PASSWORD_FILE)
            .orElseGet(
                () ->
                    survey.hasMppAccount()
                        ? answers.askPassword(
                            "Password of the existing account mpp", "--mpp-password-file FILE")
                        : MySqlRotatePasswordCommand.generatePassword()));
    Iterator<Path> files = replicationPasswordFiles.iterator();
    for (TopologySurvey.ReplicationUser user : survey.replicationUsers()) {
      Optional<Path> given = files.hasNext() ? Optional.of(files.next()) : Optional.empty();
      passwords.put(
          user.passwordFile(),
          findPassword("--replication-password-file", given, bundles, user.passwordFile())
              .orElseGet(
                  () ->
                      user.existing()
                          ? answers.askPassword(
                              "Password of the replication account " + user.name(),
                              "--replication-password-file FILE")
                          : MySqlRotatePasswordCommand.generatePassword()));
    }
    return passwords;
  }

  private static Optional<String> findPassword(
      String option, Optional<Path> given, HostBundles bundles, String bundleFile)
      throws IOException {
    if (given.isEmpty()) {
      return bundles.findPassword(bundleFile);
    }
    String password = SecretSource.readPlainPassword(option, given.get());
    if (password.isEmpty()) {
      throw new IOException(option + ": " + given.get() + " has no password on its first line");
    }
    return Optional.of(password);
  }

  private static ServerAddress parseSeed(String text) {
    try {
      return ServerAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("--from: " + e.getMessage(), e);
    }
  }

  /**
   * Compares the passwords with the existing accounts, and returns the warnings.
   *
   * @throws IllegalArgumentException listing the wrong passwords
   */
  private static Set<String> verifyPasswords(
      TopologySurvey survey,
      HostBundles bundles,
      Map<String, String> passwords,
      ConnectionSecurity encryption) {
    record Subject(Role role, String user, String file, List<UserAccounts> accounts) {}
    List<Subject> subjects = new ArrayList<>();
    subjects.add(
        new Subject(
            Role.MANAGER, "mpp", HostBundles.MPP_PASSWORD_FILE, survey.accountsOf(Role.MANAGER)));
    subjects.add(
        new Subject(
            Role.REJOIN,
            HostBundles.REJOIN_USER,
            HostBundles.REJOIN_PASSWORD_FILE,
            survey.accountsOf(Role.REJOIN)));
    subjects.add(
        new Subject(
            Role.REMOTE_REJOIN,
            HostBundles.REMOTE_REJOIN_USER,
            HostBundles.REJOIN_PASSWORD_FILE,
            survey.accountsOf(Role.REMOTE_REJOIN)));
    survey
        .replicationUsers()
        .forEach(
            u ->
                subjects.add(
                    new Subject(Role.REPLICATION, u.name(), u.passwordFile(), u.accounts())));
    Set<String> warnings = new LinkedHashSet<>();
    List<String> problems = new ArrayList<>();
    for (Subject subject : subjects) {
      String password = passwords.get(subject.file());
      if (password == null) {
        continue;
      }
      PasswordVerification result =
          PasswordVerification.of(
              subject.role(),
              new Credentials(subject.user(), () -> password, encryption),
              subject.accounts());
      String remedy =
          switch (subject.role()) {
            case MANAGER -> "--mpp-password-file: %s; give the account's current password";
            case REPLICATION ->
                "--replication-password-file: %s; give the password that the replicas use";
            case REJOIN, REMOTE_REJOIN ->
                "%s, and MPP did not create it; drop the account, or add --no-auto-rejoin";
          };
      // A password that no account has is a mistake here, even if no node is running.
      result.findProblem(false).ifPresent(problem -> problems.add(remedy.replace("%s", problem)));
      if (result.isConfirmed()) {
        bundles.markConfirmed(subject.file());
      } else if (result.isUnverifiable()) {
        warnings.add(ServicePasswords.describeUnverifiable(subject.user()));
      }
    }
    if (!problems.isEmpty()) {
      throw new IllegalArgumentException(String.join("\n", problems));
    }
    return warnings;
  }

  /**
   * Copies fingerprints accepted under a host name to the address that the generated configuration
   * uses. With a CA, checks that the certificate is also valid for that address.
   */
  private void trustResolvedAddresses(
      TopologySurvey survey, Credentials account, KnownServersFile knownServers)
      throws IOException {
    boolean verifiesIdentity =
        deployment.connectionSecurity(knownServers).tls() == ServerOptions.TlsMode.VERIFY_IDENTITY;
    for (var server : survey.originalAddresses().entrySet()) {
      if (verifiesIdentity && !server.getKey().equals(server.getValue())) {
        try {
          open(server.getKey(), account, knownServers).close();
        } catch (IOException e) {
          throw new IOException(
              e.getMessage()
                  + "; if the certificates contain only host names, add --server-tls verify-ca",
              e);
        }
      }
      if (knownServers.fingerprintsOf(server.getKey()).isEmpty()) {
        for (String fingerprint : knownServers.fingerprintsOf(server.getValue())) {
          knownServers.trust(server.getKey(), fingerprint, "as " + server.getValue(), false);
        }
      }
    }
  }

  /**
   * Connects as the administrator. An unknown certificate is offered for confirmation before the
   * server can request the password.
   */
  private ServerSession open(
      ServerAddress address, Credentials account, KnownServersFile knownServers)
      throws IOException {
    err().println("Inspecting " + address);
    Duration timeout = Duration.ofSeconds(Math.max(1, connectTimeoutSeconds));
    ConnectionSecurity encryption =
        deployment.connectionSecurity(new InitKnownServers(knownServers));
    if (encryption.caFile().isEmpty() && knownServers.fingerprintsOf(address).isEmpty()) {
      CertificateTrustPrompt.CertificateStore store =
          (server, certificate) -> {
            String unused =
                CertificateTrustPrompt.fileStore(knownServers).accept(server, certificate);
            return "will be trusted in the bundles";
          };
      CertificateTrustPrompt.Result unused =
          new CertificateTrustPrompt(stderrTerminal(), timeout, acceptNew)
              .promptIfUnknown(address, knownServers, store);
    }
    try {
      return ServerSession.openProtected(address, account.withEncryption(encryption), timeout);
    } catch (IOException e) {
      if (e.getCause() instanceof ServerCallException cause
          && cause.failure() == PollFailure.UNENCRYPTED) {
        String text =
            " has no TLS, but caching_sha2_password requires TLS or the server's public"
                + " key: enable TLS or, on a trusted network, run mpp init with --insecure-server-key";
        throw new IOException(address + text, e);
      }
      throw e;
    }
  }

  /** Returns a terminal that prints to stderr, since stdout may carry JSON. */
  private Terminal stderrTerminal() {
    Terminal t = terminal();
    return new Terminal(t.in(), t.err(), t.err(), t.colour(), t.zone(), false, t.progress());
  }

  /** Replaces the usual remedy for unknown certificates, which requires an existing mpp.yml. */
  private record InitKnownServers(KnownServers known) implements KnownServers {
    @Override
    public Set<String> fingerprintsOf(ServerAddress address) {
      return known.fingerprintsOf(address);
    }

    @Override
    public String trustHint(ServerAddress address) {
      return "run mpp init in a terminal and confirm its certificate, or add --server-ca or --accept-new";
    }
  }

  private void printJson(
      TopologySurvey survey, List<String> files, Set<String> warnings, boolean autoRejoin) {
    ObjectNode root =
        JsonNodeFactory.instance
            .objectNode()
            .put("directory", outputDirectory.toString())
            .put("dryRun", dryRun)
            .put("autoRejoin", autoRejoin);
    files.forEach(root.putArray("changedFiles")::add);
    warnings.forEach(root.putArray("warnings")::add);
    survey.writeJson(root.put("hasBlockers", survey.hasBlockers()).putObject("found"));
    out().println(root.toPrettyString());
  }

  private void printResult(
      Map<String, String> hosts,
      List<String> files,
      ServiceKind kind,
      List<String> routerCommands) {
    if (dryRun) {
      printLine("Would write %d files to %s", files.size(), outputDirectory);
      files.forEach(file -> printLine("  %s", file));
      return;
    }
    printLine(
        files.isEmpty() ? "The bundles in %s are up to date." : "Wrote the bundles to %s.",
        outputDirectory);
    if (noNextSteps) {
      return;
    }
    if (Files.exists(outputDirectory.resolve("ca/ca.key"))) {
      printLine(
          "Move %s to offline storage: its key can impersonate every site.",
          outputDirectory.resolve("ca"));
    }
    printLine(
        "%nNext steps (%s):%n1. Copy each bundle to its host:",
        switch (kind) {
          case FAILOVER -> "docs/getting-started/install.md";
          case CLUSTER -> "docs/how-to/galera.md";
        });
    hosts.forEach(
        (site, host) ->
            printLine(
                "     rsync -a %s/ %s:mpp-bundle/",
                shellQuote(outputDirectory.resolve(HostBundles.pathOf(site, "")).toString()),
                shellQuote(HostName.bracketed(host))));
    printLine("   Install it on each host:%n     mpp config install mpp-bundle");
    String remainingSteps =
        switch (kind) {
          case FAILOVER ->
              """
      2. Prepare the servers. This also changes the settings that need no restart:
           mpp mysql prepare --all --admin USER
      3. On every host, start MPP in observe mode:
           echo MPP_ONCE=--bootstrap > /run/mpp.once; systemctl start mpp
      4. Enable automatic failover:
           mpp service manage --reason adopted
      5. On every database host, make the server start read-only from now on:
           mpp config install
      """;
          case CLUSTER ->
"""
2. Create MPP's account:
   mpp mysql prepare --all --admin USER
3. On every host, start MPP:
   echo MPP_ONCE=--bootstrap > /run/mpp.once; systemctl start mpp
""";
        };
    out().print(remainingSteps);
    printLine("Finally, install the package on every application's host, and set up the router:");
    routerCommands.forEach(command -> printLine("     %s", command));
  }

  private int fail(String reason) {
    ("mpp init: " + reason).lines().map(CliText::sanitize).forEach(err()::println);
    err().flush();
    return EXIT_FAILED;
  }

  private static String shellQuote(String file) {
    return ShellWords.quote(CliText.sanitize(file));
  }
}
