package dev.mpp.chaos.operations;

import static dev.mpp.chaos.lab.LabOptions.STDOUT;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code ./mpp chaos operations} command, which runs {@link OperationsScenario}. */
@Command(
    name = "operations",
    mixinStandardHelpOptions = true,
    description = {
      "Follow the documentation with TLS while clients write: adopt a primary and replica, add a server, switch over to it, remove a server, and replace a dead node at a new address. Requires root and openssl.",
      "Exit status: 0 passed; 1 failed; 2 could not start."
    })
public final class OperationsCommand implements Callable<Integer> {
  @Option(names = "--server", paramLabel = "DIR", description = LabOptions.SERVER_HELP)
  private Optional<Path> server = Optional.empty();

  @Option(
      names = "--docs",
      paramLabel = "DIR",
      description = "Documentation to take the commands from (default: docs)")
  private Path docs = LabDirectory.HOME.resolve("docs");

  @Override
  public Integer call() throws IOException {
    InstalledServer installed = HostRequirements.findServer(server);
    if (!Files.isDirectory(docs)) {
      throw new LabException(
          docs + " is not a directory", "specify MPP's documentation directory with --docs");
    }
    LabConsole console = new LabConsole();
    LabDirectory root = Lab.defaultFolder();
    LabDirectory folder = new LabDirectory(root.resolve("operations"));
    try (var _ =
            root.lock("lab", "to run a second lab, set MPP_LAB_DIR to another directory", console);
        OperationsLab lab = new OperationsLab(folder, installed, console)) {
      Runtime.getRuntime().addShutdownHook(new Thread(lab::close));
      lab.startUnmanagedServers();
      try (OperationsScenario scenario = new OperationsScenario(lab, docs, STDOUT::println)) {
        scenario.run();
      } catch (LabException e) {
        STDOUT.printf("FAIL  %s%nThe logs are in %s%n", e.getMessage(), folder.root());
        return 1;
      }
      STDOUT.println("PASS  operations, " + installed.version());
      return 0;
    }
  }
}
