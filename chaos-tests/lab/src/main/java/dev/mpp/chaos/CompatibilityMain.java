package dev.mpp.chaos;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.onboarding.CompatibilityChecks;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code mpp compatibility} command, which tests MPP with the user's server binaries. */
@Command(
    name = "mpp compatibility",
    description = {
      "Test MPP with a MySQL or MariaDB installation: setup, switchover, the dead-man switch, failover, a revert and a reseed.",
      "Starts two temporary servers and three MPP nodes on loopback addresses. Does not need root,"
          + " and does not use existing servers, their data or their option files."
    },
    footer = {"", "Exit status: 0 all checks passed, 1 a check failed, 2 could not start."})
public final class CompatibilityMain implements Callable<Integer> {
  /** The outcome of a check. Scripts see these names. */
  enum Outcome {
    PASS,
    FAIL,
    SKIP
  }

  /** The result of one check. Component names are JSON keys. */
  record CheckResult(String name, Outcome outcome, String detail) {}

  /** The output of {@code --json}. Component names are JSON keys. */
  record Report(String server, boolean passed, List<CheckResult> checks) {}

  @Option(
      names = "--server",
      paramLabel = "DIR",
      description =
          "Installation with mariadbd or mysqld in bin, sbin or libexec (default: the installed server).")
  private Optional<Path> serverHome = Optional.empty();

  @Option(
      names = "--option",
      paramLabel = "NAME=VALUE",
      description =
          "Add a my.cnf line to both servers; may be repeated. Do not set paths or ports.")
  private List<String> serverOptions = new ArrayList<>();

  @Option(
      names = "--temp-dir",
      paramLabel = "DIR",
      defaultValue = "${env:TMPDIR:-/tmp}",
      description =
          "Where to create the working directory, which is kept unless all checks pass (default: TMPDIR, then /tmp).")
  private Path temporaryRoot = Path.of("/tmp");

  @Option(
      names = "--json",
      description = "Print the report as JSON, and the progress on standard error.")
  private boolean json;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help.")
  boolean help;

  private final PrintStream out;

  CompatibilityMain(PrintStream out) {
    this.out = out;
  }

  public static void main(String[] args) {
    System.exit(LabOptions.execute(new CompatibilityMain(LabOptions.STDOUT), args));
  }

  @Override
  public Integer call() throws IOException {
    InstalledServer server = findServer();
    Path directory = createWorkingDirectory();
    PrintStream progress = json ? System.err : out;
    progress.printf("Testing %s (%s) in %s%n%n", server.version(), server.program(), directory);
    List<CheckResult> results = new ArrayList<>();
    boolean passed = true;
    try (var log =
            new PrintStream(directory.resolve("progress.log").toFile(), StandardCharsets.UTF_8);
        var checks =
            new CompatibilityChecks(directory, server, serverOptions, new LabConsole(log))) {
      for (var check : checks.checks().entrySet()) {
        CheckResult result =
            passed
                ? runCheck(check.getKey(), check.getValue(), log)
                : new CheckResult(check.getKey(), Outcome.SKIP, "an earlier check failed");
        results.add(result);
        passed &= result.outcome() == Outcome.PASS;
        progress.printf(
            "%s  %-17s%s%n", result.outcome(), result.name(), result.detail().indent(23).strip());
      }
    }
    if (passed) {
      LabDirectory.deleteRecursively(directory);
      progress.printf("%nAll %d checks passed.%n", results.size());
    } else {
      progress.printf(
          "%nA check failed. The logs and data are in %s; delete that directory when you are done.%n",
          directory);
    }
    if (json) {
      out.println(
          new ObjectMapper().writeValueAsString(new Report(server.version(), passed, results)));
    }
    return passed ? 0 : 1;
  }

  private static CheckResult runCheck(String name, Supplier<String> check, PrintStream log) {
    try {
      return new CheckResult(name, Outcome.PASS, check.get());
    } catch (RuntimeException e) {
      e.printStackTrace(log);
      return new CheckResult(
          name,
          Outcome.FAIL,
          e instanceof LabException ? String.valueOf(e.getMessage()) : e.toString());
    }
  }

  private InstalledServer findServer() {
    try {
      if (serverHome.isPresent()) {
        return InstalledServer.fromDirectory(serverHome.get());
      }
      for (Vendor vendor : Vendor.values()) {
        Optional<InstalledServer> found = InstalledServer.find(vendor);
        if (found.isPresent()) {
          return found.get();
        }
      }
    } catch (IOException e) {
      throw new LabException(String.valueOf(e.getMessage()));
    }
    throw new LabException(
        "found neither mariadbd nor mysqld", "specify an installation with --server DIR");
  }

  /**
   * Creates a directory that only the current user can enter, because it holds the servers' sockets
   * and passwords.
   */
  private Path createWorkingDirectory() {
    try {
      return Files.createTempDirectory(temporaryRoot.toRealPath(), "mpp-compatibility-");
    } catch (IOException e) {
      throw new LabException(
          "cannot create a directory in " + temporaryRoot + ": " + e,
          "specify a writable directory with --temp-dir");
    }
  }
}
