package dev.mpp.cli.router;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.router.Router;
import dev.mpp.router.RouterConfig;
import dev.mpp.router.RouterConfig.Service;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code mpp router install} and {@code mpp router uninstall}. */
public abstract class RouterInstallCommands extends Subcommand {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Change only this file, and no systemd unit (default: ${DEFAULT-VALUE}, with the units).")
  Path file = Path.of(RouterInstallation.STANDARD_FILE);

  @Option(names = "--dry-run", description = DRY_RUN_HELP)
  boolean dryRun;

  abstract void run(RouterInstallation installation)
      throws IOException, ConfigException, InterruptedException;

  @Override
  public final Integer call() throws InterruptedException {
    if (!spec().commandLine().getParent().getParseResult().matchedArgs().isEmpty()) {
      throw usageError("write the options after " + spec().name());
    }
    try {
      run(new RouterInstallation(file));
      return 0;
    } catch (ConfigException e) {
      printError(e.getMessage() + "\ncorrect or delete the file; nothing was changed");
      return CliFailure.USAGE;
    } catch (IllegalArgumentException e) {
      throw CliFailure.usage(e.getMessage());
    } catch (IOException e) {
      // The message of a file system error is only the path.
      printError(String.valueOf(e instanceof FileSystemException ? e : e.getMessage()));
      return CliFailure.REFUSED;
    }
  }

  private void printError(String message) {
    ("mpp: " + message).lines().map(CliText::sanitize).forEach(err()::println);
  }

  final void printSteps(List<String> steps) {
    if (steps.isEmpty()) {
      printLine("Nothing to change.");
    } else {
      printLine(dryRun ? "Dry run. This would happen:" : "Done:");
      steps.forEach(step -> printLine("  %s", step));
    }
  }

  /** {@code mpp router install}. */
  @Command(
      name = "install",
      description = {
        "Set up the router as a systemd service on an application's host, and print the address to"
            + " use. The command pins the servers that the nodes report: the router connects to"
            + " no others.",
        "Repeat the command to add a service or to change an option; omitted options keep their"
            + " values. Without options, it pins the current pool of every installed service. A"
            + " running router is not restarted. If a default port is taken, the next free pair"
            + " is used.",
      },
      footer =
          """

          Examples:
            mpp router install --service db.example.com --nodes 10.1.0.10,10.2.0.10,10.3.0.10
            mpp router install

          Exit status: 0 done, 1 refused or failed, 2 usage error, 3 no node reachable.""")
  public static final class Install extends RouterInstallCommands {
    @Mixin private RouterOptions options = new RouterOptions();

    @Override
    void run(RouterInstallation installation)
        throws IOException, ConfigException, InterruptedException {
      RouterConfig installed = installation.read();
      RouterSetup setup = new RouterSetup(installed, installation.listOpenPorts(), options);
      RouterConfig config = setup.plan();
      Router.check(config);
      List<String> steps = installation.planUpdate(installed, config);
      List<Service> selected = config.services().stream().filter(setup::isSelected).toList();
      selected.forEach(service -> printServers(service, installed));
      setup.notes().forEach(note -> printLine("Note: %s", note));
      if (!dryRun) {
        installation.applyUpdate();
      }
      printSteps(steps);
      if (!installation.usesSystemd() && installed.services().isEmpty()) {
        printLine("To start the router, run: mpp router --config %s", file);
      }
      selected.forEach(service -> printAddresses(service, config));
    }

    private void printServers(Service service, RouterConfig installed) {
      List<String> after = service.allowedServers();
      List<String> before =
          installed.services().stream()
              .filter(other -> other.name().equals(service.name()))
              .map(Service::allowedServers)
              .findAny()
              .orElse(after);
      printLine("The router connects only to these servers of %s:", service.name());
      after.forEach(server -> printLine("  %s%s", server, before.contains(server) ? "" : " (new)"));
      before.stream()
          .filter(server -> !after.contains(server))
          .forEach(server -> printLine("  (no longer to %s)", server));
    }

    private void printAddresses(Service service, RouterConfig config) {
      printLine("%nAddresses of %s for applications:", service.name());
      printLine("  writes  %s", RouterSyntax.format(config.listenAddress(), service.writePort()));
      service
          .readPort()
          .ifPresent(
              p -> printLine("  reads   %s", RouterSyntax.format(config.listenAddress(), p)));
    }
  }

  /** {@code mpp router uninstall}. */
  @Command(
      name = "uninstall",
      description =
          "Stop the router and delete its units and files, or remove one service from it. The"
              + " connections of a removed service are closed.",
      footer =
          """

          Example:
            mpp router uninstall --service db.example.com

          Exit status: 0 done, 1 refused or failed, 2 usage error.""")
  public static final class Uninstall extends RouterInstallCommands {
    @Option(
        names = "--service",
        paramLabel = "NAME",
        description = "Remove only this service (default: all).")
    private Optional<String> service = Optional.empty();

    @Override
    void run(RouterInstallation installation)
        throws IOException, ConfigException, InterruptedException {
      if (service.isPresent()) {
        RouterConfig installed = installation.read();
        List<Service> others = listOtherServices(installed, service.get());
        if (!others.isEmpty()) {
          RouterConfig config = new RouterOptions().applyTo(installed, others);
          List<String> steps = installation.planUpdate(installed, config);
          if (!dryRun) {
            installation.applyUpdate();
          }
          printSteps(steps);
          return;
        }
      }
      List<String> steps = installation.planRemoval();
      if (!dryRun && !steps.isEmpty()) {
        installation.applyRemoval();
      }
      printSteps(steps);
    }

    private static List<Service> listOtherServices(RouterConfig installed, String text) {
      String name = RouterOptions.parse("--service", text, RouterSyntax::parseServiceName);
      List<String> names = installed.services().stream().map(Service::name).toList();
      if (!names.contains(name)) {
        throw CliFailure.refused(
            "the router has no service %s; installed: %s"
                .formatted(name, names.isEmpty() ? "none" : String.join(", ", names)));
      }
      return installed.services().stream().filter(other -> !other.name().equals(name)).toList();
    }
  }
}
