package dev.mpp.cli.router;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.router.Router;
import dev.mpp.router.RouterConfig;
import dev.mpp.router.RouterConfig.Service;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code mpp router}, which runs the router in the foreground. */
@Command(
    name = "router",
    synopsisSubcommandLabel = "[COMMAND]",
    description = {
      "Run the router in the foreground. It gives the applications on this host one address that"
          + " follows every failover and switchover.",
      "Give either --service and --nodes, or --config. To run the router as a systemd service, use"
          + " mpp router install.",
    },
    footer =
        """

        Examples:
          mpp router --service db.example.com --nodes 10.1.0.10,10.2.0.10,10.3.0.10
          mpp router --config /etc/mpp-router/router.yml --check

        Exit status: 0 check passed; 143 or 130 stopped by a signal; 1 the router cannot start; \
        2 usage error or invalid configuration.""")
public final class RouterCommand extends Subcommand {
  @Mixin private RouterOptions options = new RouterOptions();

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "File with one or more services; see docs/reference/router.md. Changes apply without a"
              + " restart.")
  private Optional<Path> file = Optional.empty();

  @Option(names = "--check", description = "Validate the file of --config and exit.")
  private boolean check;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description =
          "Where to save the last writer, for a start during which no node answers (default:"
              + " nothing is saved).")
  private Optional<Path> dataDirectory = Optional.empty();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (file.isPresent() && !options.isEmpty()) {
      throw usageError("--config excludes the options that describe services and ports");
    }
    if (file.isEmpty() && (check || options.serviceName().isEmpty())) {
      throw usageError(
          check ? "--check needs --config" : "give --service and --nodes, or --config");
    }
    if (!check) {
      // The launcher keeps Netty's native library from all other commands.
      System.setProperty("io.netty.transport.noNative", "false");
    }
    try {
      if (check) {
        checkFile(file.get());
      } else if (file.isPresent()) {
        runFromFile(file.get());
      } else {
        runFromOptions(options.serviceName().orElseThrow());
      }
      return 0;
    } catch (ConfigException e) {
      e.problems().forEach(problem -> err().println(CliText.sanitize(problem.toString())));
      return CliFailure.USAGE;
    } catch (IllegalArgumentException e) {
      throw CliFailure.usage(e.getMessage());
    }
  }

  private void checkFile(Path path) throws ConfigException, IOException {
    Router.check(RouterFile.parse(path, RouterFile.readText(path), dataDirectory));
    printLine("%s is valid.", path);
  }

  private void runFromFile(Path path) throws ConfigException, IOException, InterruptedException {
    RouterLog.install(err());
    RouterFileFollower follower = new RouterFileFollower(path, dataDirectory);
    Router router = closeOnShutdown(follower.start());
    printAddresses(router, follower.config());
    follower.follow(router, config -> printAddresses(router, config));
  }

  private void runFromOptions(String name) throws IOException, InterruptedException {
    RouterLog.install(err());
    RouterConfig defaults = options.applyTo(RouterOptions.createDefaults(dataDirectory), List.of());
    Service service = options.createService(name, () -> RouterSyntax.DEFAULT_PORT);
    if (!options.hasAllowedServers()) {
      service = PoolPinning.pinWhenReachable(service, err());
      printLine("%s: pinned the servers %s", name, String.join(", ", service.allowedServers()));
    }
    RouterConfig config = options.applyTo(defaults, List.of(service));
    printAddresses(closeOnShutdown(Router.start(config)), config);
    Thread.currentThread().join();
  }

  private static Router closeOnShutdown(Router router) {
    Runtime.getRuntime().addShutdownHook(new Thread(router::close, "shutdown"));
    return router;
  }

  private void printAddresses(Router router, RouterConfig config) {
    for (Service service : config.services()) {
      String name = service.name();
      printLine(
          "%s: writes at %s%s",
          name,
          format(router.writeAddress(name)),
          service.readPort().isPresent() ? ", reads at " + format(router.readAddress(name)) : "");
    }
  }

  private static String format(InetSocketAddress address) {
    return RouterSyntax.format(address.getAddress(), address.getPort());
  }
}
