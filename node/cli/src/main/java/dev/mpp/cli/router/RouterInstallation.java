package dev.mpp.cli.router;

import dev.mpp.cli.install.HostCommand;
import dev.mpp.cli.install.InstallPlan.Ownership;
import dev.mpp.cli.install.ListeningSockets;
import dev.mpp.cli.install.SystemdUnits;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.router.RouterConfig;
import dev.mpp.router.RouterConfig.Service;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The router's files and systemd units on this host. One instance plans and applies one change, and
 * never restarts a running router. Not thread-safe.
 *
 * <p>A reload of systemd closes the ports that have left the socket unit, but opens no new ones.
 * The running router opens those itself, and systemd takes them over at the socket's next start.
 */
final class RouterInstallation {
  static final String STANDARD_FILE = "/etc/mpp-router/router.yml";

  private static final Path DIRECTORY = Path.of("/etc/mpp-router");
  private static final Path DATA_DIRECTORY = Path.of("/var/lib/mpp-router");
  private static final Path UNIT_DIRECTORY = Path.of("/etc/systemd/system");
  private static final Path NEEDRESTART_DIRECTORY = Path.of("/etc/needrestart/conf.d");
  private static final Path NEEDRESTART_FILE = NEEDRESTART_DIRECTORY.resolve("mpp-router.conf");
  private static final String USER = "mpp-router";
  private static final String SERVICE_UNIT = "mpp-router.service";
  private static final String SOCKET_UNIT = "mpp-router.socket";
  private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(60);

  private static final String SOCKET_TEMPLATE =
      """
      # Written by mpp router install from /etc/mpp-router/router.yml.
      [Unit]
      Description=Ports of the MPP router, at which clients wait while the router starts

      [Socket]
      %sFreeBind=yes

      [Install]
      WantedBy=sockets.target
      """;

  private static final String NEEDRESTART_RULE =
      """
      # Written by mpp router install. A restart would close the applications' database connections.
      $nrconf{override_rc}{qr(^mpp-router)} = 0;
      """;

  private final Path file;

  /** False for a file at another path, from which the operator runs the router. */
  private final boolean usesSystemd;

  private final boolean isRunning;
  private final FileChanges files = new FileChanges();
  private String plannedText = "";

  RouterInstallation(Path file) throws IOException {
    this.file = file.toAbsolutePath().normalize();
    this.usesSystemd = this.file.equals(Path.of(STANDARD_FILE));
    this.isRunning = usesSystemd && isActive(SERVICE_UNIT);
  }

  boolean usesSystemd() {
    return usesSystemd;
  }

  /** Returns the installed configuration, which has no services if there is no file. */
  RouterConfig read() throws ConfigException {
    return Files.exists(file)
        ? RouterFile.parse(file, RouterFile.readText(file), Optional.empty())
        : RouterOptions.createDefaults(Optional.empty());
  }

  /**
   * Returns the ports that the running router has open, which include those from systemd that it no
   * longer uses. Only root can see them.
   */
  Set<Integer> listOpenPorts() throws IOException {
    if (!isRunning || !isRoot()) {
      return Set.of();
    }
    long pid = Long.parseLong(SystemdUnits.show(SERVICE_UNIT, "MainPID"));
    return ListeningSockets.ofProcess(pid).addresses().stream()
        .map(InetSocketAddress::getPort)
        .collect(Collectors.toSet());
  }

  /** Plans the change of the configuration, and returns its steps. */
  List<String> planUpdate(RouterConfig installed, RouterConfig requested)
      throws IOException, ConfigException {
    RouterConfig config = usesSystemd ? planCredentials(requested) : requested;
    // Keep the operator's comments if possible.
    plannedText = config.equals(installed) ? RouterFile.readText(file) : RouterFile.render(config);
    files.write(file, plannedText);
    if (!usesSystemd) {
      return files.describe();
    }
    for (Service service : installed.services()) {
      if (config.services().stream().map(Service::name).noneMatch(service.name()::equals)) {
        files.delete(locateToken(service));
        files.delete(locateCa(service));
      }
    }
    files.write(UNIT_DIRECTORY.resolve(SOCKET_UNIT), renderSocketUnit(config));
    Optional<String> serviceUnit = SystemdUnits.readUnitOfArchive(SERVICE_UNIT);
    if (serviceUnit.isPresent()) {
      files.write(UNIT_DIRECTORY.resolve(SERVICE_UNIT), serviceUnit.get());
    }
    if (Files.isDirectory(NEEDRESTART_DIRECTORY)) {
      files.write(NEEDRESTART_FILE, NEEDRESTART_RULE);
    }
    List<String> steps = new ArrayList<>(files.describe());
    if (!hasUser()) {
      steps.addFirst("create the system user " + USER);
    }
    if (!isRunning) {
      steps.add("enable and start " + SOCKET_UNIT + " and " + SERVICE_UNIT);
    }
    return steps;
  }

  /** Copies the tokens and CA certificates to where the service's user can read them. */
  private RouterConfig planCredentials(RouterConfig config) throws IOException {
    List<Service> services = new ArrayList<>();
    for (Service service : config.services()) {
      if (service.tokenFile().isPresent()) {
        files.copy(service.tokenFile().get(), locateToken(service), true);
      }
      if (service.caFile().isPresent()) {
        files.copy(service.caFile().get(), locateCa(service), false);
      }
      services.add(
          new Service(
              service.name(),
              service.nodes(),
              service.writePort(),
              service.readPort(),
              service.allowedServers(),
              service.tokenFile().map(_ -> locateToken(service)),
              service.caFile().map(_ -> locateCa(service))));
    }
    return new RouterOptions().applyTo(config, services);
  }

  private static Path locateToken(Service service) {
    return DIRECTORY.resolve(service.name() + ".token");
  }

  private static Path locateCa(Service service) {
    return DIRECTORY.resolve(service.name() + ".ca.pem");
  }

  private static String renderSocketUnit(RouterConfig config) {
    StringBuilder listeners = new StringBuilder();
    for (Service service : config.services()) {
      IntStream.concat(IntStream.of(service.writePort()), service.readPort().stream())
          .mapToObj(port -> RouterSyntax.format(config.listenAddress(), port))
          .forEach(address -> listeners.append("ListenStream=" + address + "\n"));
    }
    return SOCKET_TEMPLATE.formatted(listeners);
  }

  /** Applies the planned update, and undoes it unless the router accepts it. */
  void applyUpdate() throws IOException, InterruptedException {
    int group = Ownership.ofCurrentUser(0).gid();
    if (!usesSystemd) {
      files.apply(group);
      return;
    }
    requireRootAndSystemd();
    if (!hasUser()) {
      HostCommand.runOrThrow(
          "useradd",
          "--system",
          "--user-group",
          "--no-create-home",
          "--home-dir=" + DATA_DIRECTORY,
          "--shell=/usr/sbin/nologin",
          USER);
    }
    Ownership.ofCurrentUser(0755).applyTo(Files.createDirectories(DIRECTORY));
    boolean wasEnabled = SystemdUnits.show(SERVICE_UNIT, "UnitFileState").equals("enabled");
    try {
      files.apply(Integer.parseInt(HostCommand.run("id", "-g", USER).output()));
      activate();
    } catch (IOException e) {
      if (!isRunning) {
        stopUnits(!wasEnabled);
      }
      files.restore();
      systemctl("daemon-reload");
      throw new IOException(e.getMessage() + "\nthe previous files are restored", e);
    }
  }

  private void activate() throws IOException, InterruptedException {
    if (!isRunning) {
      // The router may be failing to start, and the socket may still have other ports.
      stopUnits(false);
      systemctl("daemon-reload");
    }
    Files.deleteIfExists(ReloadResult.locate(DATA_DIRECTORY));
    if (!isRunning) {
      systemctl("start", SOCKET_UNIT);
      systemctl("start", SERVICE_UNIT);
    }
    ReloadResult result = awaitResult();
    if (!result.isAccepted()) {
      throw new IOException("the router refuses the configuration: " + result.problems());
    }
    // Also reloads the units.
    systemctl("enable", SOCKET_UNIT, SERVICE_UNIT);
  }

  private ReloadResult awaitResult() throws IOException, InterruptedException {
    String checksum = ReloadResult.checksumOf(plannedText);
    long deadlineNanos = System.nanoTime() + RESULT_TIMEOUT.toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      Optional<ReloadResult> result =
          ReloadResult.read(DATA_DIRECTORY).filter(saved -> saved.checksum().equals(checksum));
      if (result.isPresent()) {
        return result.get();
      }
      Thread.sleep(100);
    }
    throw new IOException(
        "the router has not read %s within %d s; see journalctl -u %s"
            .formatted(file, RESULT_TIMEOUT.toSeconds(), SERVICE_UNIT));
  }

  /** Plans the removal of everything except the user, and returns its steps. */
  List<String> planRemoval() throws IOException {
    if (!usesSystemd) {
      files.delete(file);
      return files.describe();
    }
    files.delete(UNIT_DIRECTORY.resolve(SOCKET_UNIT));
    files.delete(UNIT_DIRECTORY.resolve(SERVICE_UNIT));
    files.delete(NEEDRESTART_FILE);
    List<String> steps = new ArrayList<>(files.describe());
    if (isRunning || !steps.isEmpty()) {
      steps.addFirst("stop and disable the router, which closes its connections");
    }
    for (Path directory : List.of(DIRECTORY, DATA_DIRECTORY)) {
      if (Files.exists(directory)) {
        steps.add("delete " + directory);
      }
    }
    return steps;
  }

  void applyRemoval() throws IOException {
    if (usesSystemd) {
      requireRootAndSystemd();
      stopUnits(true);
      HostCommand.runOrThrow("rm", "-rf", DIRECTORY.toString(), DATA_DIRECTORY.toString());
    }
    files.apply(0);
    if (usesSystemd) {
      systemctl("daemon-reload");
    }
  }

  /** Stops the socket first, because a client would start the service again. */
  private static void stopUnits(boolean disable) throws IOException {
    for (String unit : List.of(SOCKET_UNIT, SERVICE_UNIT)) {
      if (!SystemdUnits.show(unit, "LoadState").equals("not-found") || isActive(unit)) {
        systemctl("stop", unit);
        if (disable) {
          systemctl("disable", unit);
        }
      }
    }
  }

  private static void requireRootAndSystemd() throws IOException {
    if (!SystemdUnits.isRunning()) {
      throw new IOException(
          "this host does not run systemd. Start the router in the foreground, or give --config"
              + " FILE to change only that file");
    }
    if (!isRoot()) {
      throw new IOException("this command changes systemd's units: run it as root");
    }
  }

  private static boolean isRoot() throws IOException {
    return Ownership.ofCurrentUser(0).uid() == 0;
  }

  private static boolean hasUser() throws IOException {
    return HostCommand.run("id", "-u", USER).succeeded();
  }

  private static boolean isActive(String unit) throws IOException {
    return SystemdUnits.show(unit, "ActiveState").equals("active");
  }

  private static void systemctl(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst("systemctl");
    HostCommand.runOrThrow(command.toArray(String[]::new));
  }
}
