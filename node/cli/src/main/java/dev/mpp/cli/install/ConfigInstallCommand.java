package dev.mpp.cli.install;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.cli.install.FragmentInstaller.Mode;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.DataDirectory;
import dev.mpp.node.config.BundleLayout;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.mysql.check.LocalHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code mpp config install}, which sets up one host from its bundle. */
@Command(
    name = "install",
    description = {
      "Install this host's bundle from mpp init: the files in /etc/mpp with their owners and modes,"
          + " the my.cnf fragments of the servers on this host, and the systemd units.",
      "The command checks everything first, restarts nothing, and is safe to repeat. It keeps files"
          + " that were changed after their installation. The fragment that makes a server start"
          + " read-only is installed only while MPP manages the service, so run the command again on"
          + " every database host after mpp service manage and after mpp service release.",
    },
    footer =
        """

        Examples:
          mpp config install /root/mpp-bundle --dry-run
          mpp config install /root/mpp-bundle
          mpp config install

        Exit status: 0 done, 1 a check or a change failed, 2 usage error.""")
public final class ConfigInstallCommand extends Subcommand {
  private static final Path PING_GROUP_RANGE = Path.of("/proc/sys/net/ipv4/ping_group_range");

  /** Covers the start of a node, or the election of a Raft leader. */
  private static final Duration NODE_WAIT = Duration.ofSeconds(15);

  /** The range from which useradd takes the group of a system user. */
  private static final List<Integer> SYSTEM_GROUP_LIMITS = List.of(100, 999);

  @Parameters(
      paramLabel = "BUNDLE",
      arity = "0..1",
      description =
          "A copy of hosts/SITE or, on a database host without a node, of"
              + " hosts/SITE/mysql/HOST_PORT (default: the installed files).")
  private Optional<Path> bundle = Optional.empty();

  @Option(names = "--config", paramLabel = "FILE", description = ConfigFile.HELP)
  private Path configFile = ConfigFile.defaultPath();

  @Option(
      names = "--user",
      paramLabel = "USER",
      description = "Operating system user that runs the node (default: ${DEFAULT-VALUE}).")
  private String userName = "mpp";

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      description =
          "A server that runs on this host; may be repeated (default: the servers whose address"
              + " this host has).")
  private List<String> selectedServers = new ArrayList<>();

  @Option(
      names = "--unit",
      paramLabel = "UNIT",
      description = "The server's systemd unit (default: that of the running server).")
  private Optional<String> givenUnit = Optional.empty();

  @Option(
      names = "--option-dir",
      paramLabel = "DIR",
      description =
          "Directory for the my.cnf fragments (default: the last !includedir that the running"
              + " server reads).")
  private Optional<Path> givenOptionDirectory = Optional.empty();

  @Option(
      names = "--managed",
      negatable = true,
      description = "State whether MPP manages the service, if this host has no working node.")
  private Optional<Boolean> managed = Optional.empty();

  @Option(
      names = "--monitoring-only",
      description =
          "Check the servers' files and units, but do not change them, as for an evaluation in"
              + " observe mode.")
  private boolean monitoringOnly;

  @Option(
      names = "--force",
      description =
          "Replace every file in /etc/mpp that differs from the bundle. This can undo a password"
              + " rotation.")
  private boolean force;

  @Option(names = "--dry-run", description = DRY_RUN_HELP)
  private boolean dryRun;

  @Option(names = "--json", description = "Print the result as JSON, without next steps.")
  private boolean json;

  private final InstallPlan plan = new InstallPlan();
  private final List<InstalledServer> installedServers = new ArrayList<>();
  private final List<String> nextSteps = new ArrayList<>();

  /**
   * Descriptions of the skipped changes. If there are any, the command applies the rest and fails.
   */
  private final List<String> omissions = new ArrayList<>();

  /** The server for which each fragment is planned, to detect servers that share their files. */
  private final Map<Path, ServerAddress> fragmentOwners = new HashMap<>();

  private record InstalledServer(
      ServerAddress address, Optional<String> unit, Path optionDirectory, boolean afterAdoption) {}

  @Override
  public Integer call() {
    try {
      planHost();
      if (!plan.problems.isEmpty()) {
        plan.problems.forEach(this::printError);
        printError("nothing was changed");
        return CliFailure.REFUSED;
      }
      if (!dryRun) {
        plan.apply();
        for (InstalledServer server : installedServers) {
          if (server.afterAdoption() && server.unit().isPresent() && usesSystemd()) {
            new SystemdUnits(plan).testStopHook(server.unit().get());
          }
        }
      }
    } catch (IOException | UncheckedIOException e) {
      // The message of a file system error is only the path.
      String reason = e instanceof FileSystemException ? e.toString() : e.getMessage();
      printError(reason + "; correct this, and run the command again as root");
      return CliFailure.REFUSED;
    }
    if (json) {
      printJson();
    } else {
      printText();
    }
    out().flush();
    omissions.forEach(this::printError);
    return omissions.isEmpty() ? 0 : CliFailure.REFUSED;
  }

  private Path directory() {
    return Objects.requireNonNull(configFile.toAbsolutePath().normalize().getParent());
  }

  private boolean usesSystemd() {
    return SystemdUnits.isRunning() && directory().equals(ConfigDirectory.STANDARD_PATH);
  }

  private void planHost() throws IOException {
    if (!configFile.endsWith("mpp.yml")) {
      throw CliFailure.usage("--config or MPP_CONFIG must name a file mpp.yml, not " + configFile);
    }
    Map<String, Path> bundleFiles = readBundle();
    Optional<NodeUser> user = NodeUser.find(userName);
    if (user.isEmpty()) {
      (dryRun ? plan.warnings : plan.problems)
          .add(
              "there is no user %s: install MPP's package, or run useradd --system --user-group %1$s"
                  .formatted(userName));
    }
    ConfigDirectory configDirectory =
        new ConfigDirectory(directory(), user.orElse(new NodeUser(0, List.of(0))), plan);
    configDirectory.planFiles(bundleFiles, force);

    Map<String, Path> files = ConfigDirectory.listStandardFiles(directory());
    files.putAll(bundleFiles);
    plan.keptFiles.forEach(file -> files.put(directory().relativize(file).toString(), file));
    Optional<MppConfig> config = loadConfig(files);
    if (config.isPresent()) {
      checkNodeAddress(config.get(), bundleFiles);
      checkPingPermission(config.get(), user);
      if (usesSystemd()) {
        new SystemdUnits(plan).planNodeUnit(directory(), userName, !Files.exists(configFile));
      }
    }
    planServers(configDirectory, readFragments(files), config);
  }

  /** Returns the bundle's files, keyed by their path within the configuration directory. */
  private Map<String, Path> readBundle() throws IOException {
    if (bundle.isEmpty()) {
      return Map.of();
    }
    Map<String, Path> files = ConfigDirectory.listFiles(bundle.get());
    if (files.keySet().stream().anyMatch(name -> name.endsWith("/mpp.yml"))) {
      throw CliFailure.usage(
          bundle.get()
              + " has a bundle in a subdirectory: name that one, or delete an earlier copy before you copy the bundle again");
    }
    if (files.containsKey("mpp.yml")) {
      return files;
    }
    Path base = files.get(OptionFileFragment.BASE.fileName());
    ServerAddress server =
        (base == null
                ? Optional.<ServerAddress>empty()
                : OptionFileFragment.findServer(Files.readString(base)))
            .orElseThrow(
                () ->
                    CliFailure.usage(
                        bundle.get()
                            + " is not a bundle: name a copy of hosts/SITE, or of hosts/SITE/mysql/HOST_PORT, from mpp init"));
    Map<String, Path> fragments = new TreeMap<>();
    for (OptionFileFragment fragment : OptionFileFragment.values()) {
      Optional.ofNullable(files.get(fragment.fileName()))
          .ifPresent(file -> fragments.put(fragment.pathFor(server), file));
    }
    return fragments;
  }

  /** Returns the configuration that the node will use; empty on a host without a node. */
  private Optional<MppConfig> loadConfig(Map<String, Path> files) {
    Path file = files.getOrDefault("mpp.yml", configFile);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(ConfigFile.load(file, Optional.empty()).config());
    } catch (ConfigException e) {
      e.problems().forEach(problem -> printError(problem.toString()));
      throw CliFailure.refused(file + " is invalid; nothing was changed");
    }
  }

  private void checkNodeAddress(MppConfig config, Map<String, Path> bundleFiles) {
    SiteConfig site = config.localSite();
    if (bundleFiles.containsKey("mpp.yml")
        && !force
        && site.instances().isEmpty()
        && LocalHost.findLocalAddresses(site.address()).isEmpty()) {
      plan.problems.add(
          "this is the bundle of %s, but this host does not have the address %s: use this host's bundle, or add --force"
              .formatted(site.id(), site.address()));
    }
  }

  private void checkPingPermission(MppConfig config, Optional<NodeUser> user) throws IOException {
    boolean pings =
        Stream.concat(
                config.checkpointsOf(config.site()).stream().flatMap(c -> c.probes().stream()),
                config.peers().stream().flatMap(site -> site.independentPaths().stream()))
            .anyMatch(probe -> probe.matches("(\\w+:)?icmp:.*"));
    if (!pings
        || !Files.exists(PING_GROUP_RANGE)
        || user.filter(u -> u.uid() == 0).isPresent()
        || SystemdUnits.show(SystemdUnits.NODE_UNIT, "AmbientCapabilities").contains("net_raw")) {
      return;
    }
    // A sysctl file must be read in a single call.
    String[] range = Files.readAllLines(PING_GROUP_RANGE).getFirst().strip().split("\\s+", -1);
    List<Integer> permitted =
        user.map(NodeUser::groups).orElse(SYSTEM_GROUP_LIMITS).stream()
            .filter(gid -> gid >= Long.parseLong(range[0]) && gid <= Long.parseLong(range[1]))
            .toList();
    if (permitted.size() < (user.isPresent() ? 1 : SYSTEM_GROUP_LIMITS.size())) {
      plan.problems.add(
          ("the user %s may not ping, which the icmp checkpoints need: write \"net.ipv4.ping_group_range"
                  + " = 0 2147483647\" to /etc/sysctl.d/60-mpp.conf, and run sysctl --system")
              .formatted(userName));
    }
  }

  private static Map<ServerAddress, Map<OptionFileFragment, String>> readFragments(
      Map<String, Path> files) throws IOException {
    Map<ServerAddress, Map<OptionFileFragment, String>> servers = new TreeMap<>();
    for (Map.Entry<String, Path> file : files.entrySet()) {
      for (OptionFileFragment fragment : OptionFileFragment.values()) {
        if (file.getKey().matches("mysql/[^/]+/" + fragment.fileName())) {
          String text = Files.readString(file.getValue());
          ServerAddress server =
              OptionFileFragment.findServer(text)
                  .orElseThrow(() -> new IOException(file.getValue() + " names no server"));
          servers
              .computeIfAbsent(server, _ -> new EnumMap<>(OptionFileFragment.class))
              .put(fragment, text);
        }
      }
    }
    return servers;
  }

  private void planServers(
      ConfigDirectory configDirectory,
      Map<ServerAddress, Map<OptionFileFragment, String>> fragments,
      Optional<MppConfig> config)
      throws IOException {
    if (config.isEmpty() && fragments.isEmpty()) {
      throw CliFailure.usage("nothing is installed in " + directory() + ": name a bundle");
    }
    // The fragments of a removed server stay in the directory.
    fragments.keySet().removeIf(s -> config.isPresent() && findService(config.get(), s).isEmpty());
    config.stream()
        .flatMap(c -> listPoolMembers(c).stream())
        .forEach(s -> fragments.computeIfAbsent(s, _ -> new EnumMap<>(OptionFileFragment.class)));
    List<ServerAddress> local = selectLocalServers(List.copyOf(fragments.keySet()));
    if (local.isEmpty() && config.isEmpty()) {
      plan.problems.add(
          "this host does not have the address of %s: use this host's bundle or, behind NAT, add --server HOST:PORT"
              .formatted(fragments.keySet()));
    }
    if (local.size() != 1 && (givenUnit.isPresent() || givenOptionDirectory.isPresent())) {
      plan.problems.add(
          "--unit and --option-dir describe one server, but this host has %d: select one with --server HOST:PORT"
              .formatted(local.size()));
      return;
    }
    boolean hasNodeRun =
        config.map(this::findDataDirectory).filter(DataDirectory::hasData).isPresent();
    ServiceModeReader modes =
        new ServiceModeReader(
            cli()::findLocalStatus,
            System::nanoTime,
            ConfigInstallCommand::sleepBeforeRetry,
            hasNodeRun && !monitoringOnly && managed.isEmpty() ? NODE_WAIT : Duration.ZERO);
    for (Map.Entry<ServerAddress, Map<OptionFileFragment, String>> entry : fragments.entrySet()) {
      ServerAddress server = entry.getKey();
      if (local.contains(server)) {
        Optional<ServiceConfig> service = config.flatMap(c -> findService(c, server));
        // The first installation precedes the node's start, so it cannot know the mode.
        boolean needsMode =
            config.isPresent()
                ? hasNodeRun
                : bundle.isEmpty()
                    && Files.exists(directory().resolve(BundleLayout.pendingMarkerOf(server)));
        planServer(
            configDirectory,
            server,
            entry.getValue(),
            service,
            findMode(service, modes),
            needsMode);
      } else if (bundle.isPresent()
          && LocalHost.findLocalAddresses(server.host()).isEmpty()
          && isNewOrChanged(server, entry.getValue())) {
        nextSteps.add(
            "%s is not an address of this host. Copy %s to that server's host, and run mpp config install on the copy. If the server runs here behind NAT, add --server %1$s."
                .formatted(server, directory().resolve(BundleLayout.directoryOf(server))));
      }
    }
  }

  /** Returns the servers of this site that must start read-only once MPP manages them. */
  private static List<ServerAddress> listPoolMembers(MppConfig config) {
    return config.services().stream()
        .filter(service -> service.kind().usesFencing())
        .flatMap(service -> service.serversAt(config.site()).stream())
        .toList();
  }

  /** Returns whether this run brings fragments that the server's own host cannot have yet. */
  private boolean isNewOrChanged(ServerAddress server, Map<OptionFileFragment, String> fragments)
      throws IOException {
    for (Map.Entry<OptionFileFragment, String> fragment : fragments.entrySet()) {
      Path installed = directory().resolve(fragment.getKey().pathFor(server));
      if (!Files.exists(installed) || !Files.readString(installed).equals(fragment.getValue())) {
        return true;
      }
    }
    return false;
  }

  /** A relative {@code data-dir} in a bundle's file will refer to the configuration directory. */
  private Path findDataDirectory(MppConfig config) {
    Path dataDir = config.dataDir().toAbsolutePath().normalize();
    return bundle
        .map(path -> path.toAbsolutePath().normalize())
        .filter(dataDir::startsWith)
        .map(path -> directory().resolve(path.relativize(dataDir)))
        .orElse(dataDir);
  }

  private List<ServerAddress> selectLocalServers(List<ServerAddress> known) {
    if (selectedServers.isEmpty()) {
      return known.stream()
          .filter(server -> !LocalHost.findLocalAddresses(server.host()).isEmpty())
          .toList();
    }
    List<ServerAddress> selected = new ArrayList<>();
    for (String text : selectedServers) {
      try {
        selected.add(ServerAddress.parse(text));
      } catch (IllegalArgumentException e) {
        throw usageError("--server: " + e.getMessage());
      }
      if (!known.contains(selected.getLast())) {
        throw CliFailure.usage(
            "--server %s is not a server of this site or bundle; these servers are: %s"
                .formatted(text, known));
      }
    }
    return selected.stream().distinct().toList();
  }

  private static Optional<ServiceConfig> findService(MppConfig config, ServerAddress server) {
    return config.services().stream()
        .filter(s -> s.servers().contains(server) || s.externalReplicas().contains(server))
        .findFirst();
  }

  /** Returns the node's answer, or else what the operator has stated. */
  private Mode findMode(Optional<ServiceConfig> service, ServiceModeReader modes) {
    Mode stated = managed.map(is -> is ? Mode.MANAGED : Mode.OBSERVED).orElse(Mode.UNKNOWN);
    Mode reported = service.map(s -> modes.read(s.name().name())).orElse(Mode.UNKNOWN);
    if (reported == Mode.UNKNOWN) {
      return stated;
    }
    if (stated != Mode.UNKNOWN && stated != reported) {
      throw CliFailure.usage(
          "omit --%smanaged: this host's node reports the opposite"
              .formatted(stated == Mode.MANAGED ? "" : "no-"));
    }
    return reported;
  }

  private void planServer(
      ConfigDirectory configDirectory,
      ServerAddress server,
      Map<OptionFileFragment, String> fragments,
      Optional<ServiceConfig> service,
      Mode mode,
      boolean needsMode)
      throws IOException {
    Optional<ServerProcess> process = ServerProcess.find(server);
    Optional<String> unit = findUnit(server, process);
    List<String> arguments = process.map(ServerProcess::arguments).orElse(List.of("--no-defaults"));
    Optional<ServerProgram> program = Optional.empty();
    OptionFiles.Sources sources = OptionFiles.Sources.assume(arguments);
    try {
      if (process.isPresent()) {
        ServerProgram found = ServerProgram.of(process.get());
        sources = found.findSources();
        program = Optional.of(found);
      }
    } catch (IOException e) {
      plan.warnings.add(
          PrecedenceVerifier.describeNotVerified(server, String.valueOf(e.getMessage())));
    }
    OptionFiles options = OptionFiles.read(arguments, sources, Map.of());
    Optional<Path> optionDirectory = findOptionDirectory(server, process, options);
    if (optionDirectory.isEmpty()) {
      return;
    }
    if (service.filter(s -> s.kind().usesFencing() && s.servers().contains(server)).isPresent()) {
      String bundled = fragments.getOrDefault(OptionFileFragment.AFTER_ADOPTION, "");
      Optional<Boolean> mariaDb =
          program.isPresent()
              ? Optional.of(sources.isServerGroup().test("mariadb"))
              : AfterAdoptionFragment.isForMariaDb(bundled).or(() -> askNodeForFlavor(server));
      if (mariaDb.isEmpty()) {
        plan.problems.add(
            "cannot tell whether %s is MariaDB or MySQL: run the command again once mpp status on this host shows the server"
                .formatted(server));
        return;
      }
      fragments.put(
          OptionFileFragment.AFTER_ADOPTION,
          AfterAdoptionFragment.derive(
              server, mariaDb.get(), service.get().semiSync(), bundled, options));
    }
    FragmentInstaller installer =
        new FragmentInstaller(
            plan,
            server,
            fragments,
            optionDirectory.get(),
            options.groupSuffix(),
            service.filter(s -> s.servers().size() > 2).isPresent());
    ServerAddress other = fragmentOwners.put(installer.fileOf(OptionFileFragment.BASE), server);
    if (other != null) {
      plan.problems.add(
          "%s and %s both read %s: give each server an !includedir of its own, or a --defaults-group-suffix"
              .formatted(other, server, optionDirectory.get()));
    }
    installer.verifyPrecedence(arguments, sources, program);
    boolean afterAdoption =
        monitoringOnly
            ? Files.exists(installer.fileOf(OptionFileFragment.AFTER_ADOPTION))
            : installer.planFiles(mode);
    installedServers.add(new InstalledServer(server, unit, optionDirectory.get(), afterAdoption));
    if (!installer.needsAfterAdoptionFragment()) {
      return;
    }
    configDirectory.planRecord(
        BundleLayout.fragmentLocationOf(server),
        installer.fileOf(OptionFileFragment.AFTER_ADOPTION) + "\n");
    if (afterAdoption) {
      configDirectory.planRecordDeletion(BundleLayout.pendingMarkerOf(server));
    } else {
      configDirectory.planRecord(BundleLayout.pendingMarkerOf(server), "");
    }
    boolean lacksMode = needsMode && mode == Mode.UNKNOWN && !monitoringOnly;
    String reason =
        service.isPresent()
            ? "this host's node is down or has no current lease data"
            : "this host has no node to ask for the service's mode";
    if (lacksMode && afterAdoption) {
      plan.warnings.add(
          "%s still starts read-only, because %s; after mpp service release, add --no-managed"
              .formatted(server, reason));
    } else if (lacksMode) {
      omissions.add(
          ("%s can restart writable: %s was not installed, because %s. Run the command again%s"
                  + " with --managed if MPP manages the service, and with --no-managed if not")
              .formatted(
                  server,
                  OptionFileFragment.AFTER_ADOPTION.fileName(),
                  reason,
                  service.isPresent() ? " once mpp status works here, or" : ""));
    } else if (!afterAdoption && mode == Mode.MANAGED) {
      nextSteps.add(
          "MPP manages the service: run this command without --monitoring-only, so that %s starts read-only."
              .formatted(server));
    } else if (!afterAdoption) {
      nextSteps.add(
          "Once mpp service manage has run, run mpp config install%s on this host again%s, so that %s starts read-only."
              .formatted(
                  (service.isEmpty() ? " --managed" : "")
                      + (selectedServers.isEmpty() ? "" : " --server " + server),
                  service.isPresent() && mode == Mode.UNKNOWN ? " while the node is running" : "",
                  server));
    }
    if (!usesSystemd() || monitoringOnly) {
      return;
    }
    if (unit.isPresent()) {
      SystemdUnits units = new SystemdUnits(plan);
      units.planStopHook(unit.get(), server);
      if (process.isPresent()) {
        units.planSocketActivation(unit.get(), server, options);
      }
    } else {
      plan.warnings.add(
          server
              + " is not the main process of a systemd unit, so it gets no stop hook; see docs/how-to/maintenance.md#the-stop-hook");
    }
  }

  /** Returns whether the local node has polled a MariaDB server at the address. */
  private Optional<Boolean> askNodeForFlavor(ServerAddress server) {
    return cli().findLocalStatus().stream()
        .flatMap(status -> status.getLocal().getPoolsList().stream())
        .flatMap(pool -> pool.getServersList().stream())
        .filter(view -> view.getHost().equals(server.host()) && view.getPort() == server.port())
        .map(view -> view.getFacts().getVersion())
        .filter(version -> !version.isEmpty())
        .map(version -> ServerVersion.parse(version).mariaDb())
        .findFirst();
  }

  private Optional<String> findUnit(ServerAddress server, Optional<ServerProcess> process)
      throws IOException {
    Optional<String> running = process.isPresent() ? process.get().findUnit() : Optional.empty();
    if (givenUnit.isEmpty()) {
      return running;
    }
    Optional<String> unit = SystemdUnits.resolve(givenUnit.get());
    if (unit.isEmpty() || (process.isPresent() && !unit.equals(running))) {
      plan.problems.add(
          "--unit %s: %s%s"
              .formatted(
                  givenUnit.get(),
                  unit.isEmpty() ? "there is no such unit" : server + " is not its main process",
                  running.map(name -> "; the server's unit is " + name).orElse("")));
    }
    return unit;
  }

  /** Returns the directory's real path, or adds a problem and returns empty. */
  private Optional<Path> findOptionDirectory(
      ServerAddress server, Optional<ServerProcess> process, OptionFiles options)
      throws IOException {
    List<Path> included = options.includedDirectories();
    if (givenOptionDirectory.isPresent()) {
      Path given = givenOptionDirectory.get();
      if (!Files.isDirectory(given)) {
        plan.problems.add("--option-dir " + given + " is not a directory");
      } else if (process.isPresent() && !included.contains(given.toRealPath())) {
        plan.problems.add(
            "--option-dir %s: %s does not read it; its !includedir lines name %s"
                .formatted(given, server, included));
      } else {
        if (process.isEmpty()) {
          plan.warnings.add(
              "%s is not running on this host itself, so its options are not verified: make sure that it reads %s last"
                  .formatted(server, given));
        }
        return Optional.of(given.toRealPath());
      }
    } else if (process.isEmpty()) {
      plan.problems.add(
          "no database server on this host listens at %s: start it or, for a server in a container, add --option-dir DIR"
              .formatted(server));
    } else if (included.isEmpty()) {
      plan.problems.add(
          "%s reads no option directory: create one, and add the line \"!includedir DIR\" at the end of the last of %s"
              .formatted(server, OptionFiles.listTopLevelFiles(process.get().arguments())));
    } else {
      return Optional.of(included.getLast());
    }
    return Optional.empty();
  }

  private void printText() {
    List<String> changes = plan.changes();
    changes.forEach(change -> printLine("%s", change));
    plan.keptFiles.forEach(
        file -> printLine("keep %s, which was changed after this bundle was installed", file));
    plan.warnings.forEach(warning -> printLine("warning: %s", CliText.sanitize(warning)));
    nextSteps.forEach(step -> printLine("%s", step));
    if (changes.isEmpty()) {
      printLine("Nothing to change.");
    } else {
      printLine(
          "%s %d change%s.",
          dryRun ? "Would make" : "Made", changes.size(), changes.size() == 1 ? "" : "s");
    }
  }

  private void printJson() {
    ObjectNode root =
        JsonNodeFactory.instance
            .objectNode()
            .put("changed", !plan.changes().isEmpty())
            .put("dryRun", dryRun);
    plan.changes().forEach(root.putArray("changes")::add);
    plan.keptFiles.stream().map(Path::toString).forEach(root.putArray("kept")::add);
    plan.warnings.forEach(root.putArray("warnings")::add);
    ArrayNode servers = root.putArray("servers");
    for (InstalledServer server : installedServers) {
      servers
          .addObject()
          .put("address", server.address().toString())
          .put("unit", server.unit().orElse(""))
          .put("optionDirectory", server.optionDirectory().toString())
          .put("afterAdoption", server.afterAdoption());
    }
    out().println(root.toPrettyString());
  }

  private void printError(String message) {
    err().println("mpp config install: " + CliText.sanitize(message));
    err().flush();
  }
}
