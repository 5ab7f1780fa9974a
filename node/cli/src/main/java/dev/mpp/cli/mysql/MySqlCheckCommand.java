package dev.mpp.cli.mysql;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OutputOptions;
import dev.mpp.cli.init.FindingJson;
import dev.mpp.cli.terminal.FindingText;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.mysql.check.EmptyTableComparison;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerCheck.Identity;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.PresentedCertificate;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code mpp mysql check}, a read-only inspection of servers over SQL. */
@Command(
    name = "check",
    description = {
      "Check servers for missing or unsafe settings, the dead-man switch,"
          + " accounts, privileges and replication. No server is modified.",
      "Without --admin, the command uses MPP's account and reports the checks for"
          + " which it lacks privileges.",
      "Every running node of the service also tests its own login.",
    },
    footer = {
      "",
      "ERROR: MPP's guarantees do not hold. WARNING: may cause problems later."
          + " NOT_CHECKED: could not be checked; check manually.",
      "",
      "Examples:",
      "  mpp mysql check",
      "  mpp mysql check 10.1.0.1:3306 --admin root --admin-password-file /root/.mysql-root",
      "  mpp mysql check --json | jq '.[].findings[] | select(.severity == \"SEVERITY_ERROR\")'",
      "",
      "Exit status: 0 no errors, 1 errors found, 2 usage error, 3 server"
          + " unreachable or login refused.",
    })
public final class MySqlCheckCommand extends DirectSqlCommand {
  private static final CheckId IDENTITY = new CheckId("IDENTITY");
  private static final Duration CERTIFICATE_TIMEOUT = Duration.ofSeconds(5);

  private static final Finding UNVERIFIED_MYSQL_IDENTITY =
      Finding.warning(
          IDENTITY,
          "the server's identity is not verified, so MPP will refuse to send the"
              + " password for full authentication, which MySQL requires after every restart",
          "mpp mysql trust --all, or mysql.tls: verify-identity in mpp.yml");

  private static final Finding UNVERIFIED_MARIADB_IDENTITY =
      Finding.warning(
          IDENTITY,
          "the server's identity is not verified, so a man-in-the-middle attacker could hijack MPP's sessions",
          "mpp mysql trust --all, or mysql.tls: verify-identity in mpp.yml");

  private static final Finding NO_STABLE_CERTIFICATE =
      Finding.warning(
          IDENTITY,
          "the server's identity cannot be verified, because it has no certificate or generates a new one at every start",
          "set ssl_cert and ssl_key in my.cnf, restart the server, and run mpp mysql trust --all");

  @Parameters(
      arity = "0..*",
      paramLabel = "SERVER",
      description = "HOST:PORT as in mpp.yml (default: all servers).")
  private List<String> serverAddresses = new ArrayList<>();

  @Mixin private OutputOptions output = new OutputOptions();

  @Option(names = "--verbose", description = "Also show checks that passed.")
  private boolean verbose;

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  /**
   * The findings for one server.
   *
   * @param problem why the server could not be inspected; empty on success
   */
  private record ServerResult(
      Server server,
      String version,
      Identity identity,
      GaleraStatus galera,
      boolean hasTablesToCompare,
      List<Finding> findings,
      String problem) {}

  @Override
  int run() throws InvalidSelectionException {
    List<Server> selected = servers.select(serverAddresses);
    MppConfig config = servers.loadConfig();
    var logins =
        CompletableFuture.supplyAsync(
            () -> NodeLogins.test(cli(), config, selected), Thread::startVirtualThread);
    List<ServerResult> results =
        selected.stream()
            .gather(Gatherers.mapConcurrent(ServerResults.CONCURRENT_SERVERS, this::checkServer))
            .toList();
    List<ServerResult> checked =
        results.stream().filter(result -> result.problem().isEmpty()).toList();
    List<ServerResult> compared = new ArrayList<>(results);
    for (Server other : servers.loadAll().values()) {
      if (results.stream().noneMatch(result -> result.server().address().equals(other.address()))
          && checked.stream()
              .anyMatch(
                  result -> result.server().service().name().equals(other.service().name()))) {
        compared.add(readIdentity(other));
      }
    }
    checked.forEach(result -> addCrossServerFindings(result, compared));
    checked.stream()
        .filter(ServerResult::hasTablesToCompare)
        .forEach(result -> addEmptyTableFindings(result, compared));
    addLoginFindings(checked, config, logins.join());
    if (output.isMachineReadable()) {
      output.print(terminal(), () -> toJson(results), () -> "");
    } else {
      results.forEach(this::print);
    }
    if (results.stream().anyMatch(result -> !result.problem().isEmpty())) {
      return CliFailure.UNREACHABLE;
    }
    return results.stream().anyMatch(result -> countFindings(result, Severity.ERROR) > 0)
        ? CliFailure.REFUSED
        : 0;
  }

  /** MariaDB never asks for the password itself, so a server on loopback needs no certificate. */
  private static Optional<Finding> findIdentityProblem(ServerAddress address, boolean mariaDb)
      throws IOException {
    if (!mariaDb) {
      return Optional.of(UNVERIFIED_MYSQL_IDENTITY);
    }
    if (AddressSyntax.isLoopback(address.host())) {
      return Optional.empty();
    }
    boolean canBePinned =
        PresentedCertificate.fetch(address, CERTIFICATE_TIMEOUT)
            .filter(PresentedCertificate::survivesRestart)
            .isPresent();
    return Optional.of(canBePinned ? UNVERIFIED_MARIADB_IDENTITY : NO_STABLE_CERTIFICATE);
  }

  private ServerResult checkServer(Server server) {
    try (ServerSession session =
        open(server.address(), administrator.credentialsOrMppAccount(server, terminal()))) {
      ServerCheck.Report report = ServerCheck.run(session, server.checkRequirements());
      List<Finding> findings = new ArrayList<>(report.findings());
      if (server.isIdentityUnverified()) {
        findIdentityProblem(server.address(), session.isMariaDb()).ifPresent(findings::add);
      }
      return new ServerResult(
          server,
          session.version(),
          report.identity(),
          session.query(GaleraStatusReader::readStatus),
          administrator.isSpecified() && EmptyTableComparison.hasTablesToCheck(session),
          findings,
          "");
    } catch (IOException | UncheckedIOException e) {
      return failedResult(server, e);
    }
  }

  private static ServerResult failedResult(Server server, Exception failure) {
    return new ServerResult(
        server,
        "",
        Identity.NONE,
        GaleraStatus.DISABLED,
        false,
        List.of(),
        String.valueOf(failure.getMessage()));
  }

  /** Reads only what is needed to compare the selected servers with this server. */
  private ServerResult readIdentity(Server server) {
    try (ServerSession session =
        open(server.address(), administrator.credentialsOrMppAccount(server, terminal()))) {
      return new ServerResult(
          server,
          session.version(),
          ServerCheck.readIdentity(session),
          session.query(GaleraStatusReader::readStatus),
          false,
          List.of(),
          "");
    } catch (IOException | UncheckedIOException e) {
      return failedResult(server, e);
    }
  }

  /** Compares a pool member with the others. External replicas may filter tables on purpose. */
  private void addEmptyTableFindings(ServerResult result, List<ServerResult> results) {
    Server server = result.server();
    ServiceConfig service = server.service();
    if (!service.kind().usesBinlogReplication()
        || service.externalReplicas().contains(server.address())) {
      return;
    }
    for (ServerResult other : results) {
      ServerAddress address = other.server().address();
      if (!other.problem().isEmpty() || !server.otherServers().contains(address)) {
        continue;
      }
      try (ServerSession session =
              open(server.address(), administrator.credentialsFor(server, terminal()));
          ServerSession reference =
              open(address, administrator.credentialsFor(other.server(), terminal()))) {
        result.findings().addAll(new EmptyTableComparison(session, reference).check());
      } catch (IOException | UncheckedIOException e) {
        result
            .findings()
            .add(
                Finding.notChecked(
                    EmptyTableComparison.EMPTY_TABLE,
                    "the tables were not compared with " + address + ": " + e.getMessage(),
                    "repeat the check"));
      }
    }
  }

  private void addLoginFindings(List<ServerResult> results, MppConfig config, NodeLogins logins) {
    String localNode = config.site() + config.instance().map(name -> "/" + name).orElse("");
    for (ServerResult result : results) {
      result
          .findings()
          .addAll(logins.findings().getOrDefault(result.server().address(), List.of()));
      if (logins.unanswered().contains(localNode)) {
        result.findings().add(testLoginFromThisHost(result.server()));
      }
    }
  }

  private Finding testLoginFromThisHost(Server server) {
    try {
      open(server.address(), server.mppCredentials().withCurrentPasswordOnly()).close();
      return Finding.passed(CheckId.MPP_LOGIN, "MPP's account can log in from this host");
    } catch (IOException | UncheckedIOException e) {
      return Finding.error(
          CheckId.MPP_LOGIN,
          "MPP's account cannot log in from this host to " + e.getMessage(),
          "check the password in %s; if it is correct: mpp mysql prepare %s"
              .formatted(server.service().mysql().password().describeOrigin(), server.address()));
    }
  }

  /** Adds findings from comparing the server with the other servers of its service. */
  private static void addCrossServerFindings(ServerResult result, List<ServerResult> results) {
    ServiceConfig service = result.server().service();
    for (ServerResult other : results) {
      if (!other.problem().isEmpty() && other.server().service().name().equals(service.name())) {
        result
            .findings()
            .add(
                Finding.notChecked(
                    service.kind().usesBinlogReplication() ? CheckId.SERVER_ID : CheckId.GALERA,
                    "not compared with " + other.problem(),
                    "repeat the check when that server accepts the login"));
      }
    }
    if (!service.kind().usesBinlogReplication()) {
      for (ServerResult other : results) {
        if (service.servers().contains(other.server().address())
            && result.galera().isSeparateFrom(other.galera())) {
          result
              .findings()
              .add(
                  Finding.error(
                      CheckId.GALERA,
                      "this server and "
                          + other.server().address()
                          + " are in different Galera clusters",
                      "list only the members of one cluster in a service"));
        }
      }
      return;
    }
    Map<ServerAddress, Identity> identities = new LinkedHashMap<>();
    results.stream()
        .filter(o -> o.problem().isEmpty() && o.server().service().name().equals(service.name()))
        .forEach(o -> identities.put(o.server().address(), o.identity()));
    result
        .findings()
        .addAll(
            ServerCheck.checkIdentityConflicts(
                result.server().address(), identities, service.externalReplicas()));
  }

  private static long countFindings(ServerResult result, Severity severity) {
    return result.findings().stream().filter(f -> f.severity() == severity).count();
  }

  private void print(ServerResult result) {
    if (!result.problem().isEmpty()) {
      printAndFlush(result.problem());
      return;
    }
    printLine(
        "%s (%s, %s): %s, %s, %d not checked, %d passed",
        result.server().address(),
        result.server().service().name(),
        result.version(),
        pluralize(countFindings(result, Severity.ERROR), "error"),
        pluralize(
            countFindings(result, Severity.WARNING) + countFindings(result, Severity.NOTICE),
            "warning"),
        countFindings(result, Severity.NOT_CHECKED),
        countFindings(result, Severity.PASSED));
    for (Finding f :
        result.findings().stream().sorted(Comparator.comparing(Finding::severity)).toList()) {
      if (verbose || !f.hasPassed()) {
        FindingText.toLines(f).forEach(line -> printLine("  %s", line));
      }
    }
  }

  /** Formats a count with its noun, adding an s unless the count is 1. */
  private static String pluralize(long n, String noun) {
    return n + " " + noun + (n == 1 ? "" : "s");
  }

  private static ArrayNode toJson(List<ServerResult> results) {
    ArrayNode array = JsonNodeFactory.instance.arrayNode();
    for (ServerResult result : results) {
      ObjectNode o = array.addObject();
      o.put("node", result.server().address().toString());
      o.put("service", result.server().service().name().name());
      o.put("version", result.version());
      o.put("problem", result.problem());
      ArrayNode findings = o.putArray("findings");
      for (Finding f : result.findings()) {
        FindingJson.write(f, findings.addObject());
      }
    }
    return array;
  }
}
