package dev.mpp.cli.install;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.check.LocalHost;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Plans the changes to this host's systemd units. Starts and stops no service. Not thread-safe.
 *
 * <p>The database's unit is ordered after mpp-started.target. Ordering it after the node's own unit
 * would delay the database for minutes while a node fails to start.
 */
public final class SystemdUnits {
  static final String NODE_UNIT = "mpp.service";

  private static final Path UNIT_DIRECTORY = Path.of("/etc/systemd/system");
  private static final Path PACKAGE_HOME = Path.of("/usr/lib/mpp");
  private static final Path PACKAGE_LAUNCHER = Path.of("/usr/bin/mpp");

  /** The directory with MPP's {@code bin} and {@code conf}. */
  private static final Path HOME = findHome();

  private final InstallPlan plan;

  SystemdUnits(InstallPlan plan) {
    this.plan = plan;
  }

  public static boolean isRunning() {
    return Files.isDirectory(Path.of("/run/systemd/system"));
  }

  /** Returns a property of a unit; empty without systemd. */
  public static String show(String unit, String property) throws IOException {
    if (!isRunning()) {
      return "";
    }
    HostCommand result =
        HostCommand.run("systemctl", "show", "--value", "--property=" + property, "--", unit);
    return result.succeeded() ? result.output() : "";
  }

  private static Path findHome() {
    try {
      Path jar =
          Path.of(SystemdUnits.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      return jar.startsWith(PACKAGE_HOME) ? PACKAGE_HOME : jar.resolve("../..").normalize();
    } catch (URISyntaxException e) {
      throw new IllegalStateException("the class path has only files", e);
    }
  }

  /**
   * Plans the node's units, which only an archive lacks.
   *
   * @param isNewNode whether to enable the unit; an operator may have disabled that of an old node
   */
  void planNodeUnit(Path configDirectory, String user, boolean isNewNode) throws IOException {
    boolean installsUnit =
        show(NODE_UNIT, "LoadState").equals("not-found")
            && Files.exists(HOME.resolve("conf/" + NODE_UNIT));
    if (installsUnit) {
      findHomeProblem().ifPresent(plan.problems::add);
      for (String unit : List.of(NODE_UNIT, "mpp-started.target")) {
        addUnitFile(
            UNIT_DIRECTORY.resolve(unit),
            readTemplate(unit)
                .replaceAll("(?m)^Group=mpp\n", user.equals("mpp") ? "$0" : "")
                .replace("User=mpp\n", "User=" + user + "\n"));
      }
      // The unit can write only there. The stop hook looks for mpp in the usual directories.
      planLink(configDirectory.resolve("data"), Path.of("/var/lib/mpp"));
      planLink(Path.of("/usr/local/bin/mpp"), HOME.resolve("bin/mpp"));
    }
    if (installsUnit || (isNewNode && show(NODE_UNIT, "UnitFileState").equals("disabled"))) {
      plan.add(
          "enable " + NODE_UNIT, () -> HostCommand.runOrThrow("systemctl", "enable", NODE_UNIT));
    }
  }

  private void planLink(Path link, Path target) {
    if (!Files.exists(link) && !Files.isSymbolicLink(link)) {
      plan.add("link " + link + " to " + target, () -> Files.createSymbolicLink(link, target));
    }
  }

  /** Plans the drop-in that runs the stop hook. An empty drop-in turns the hook off. */
  void planStopHook(String unit, ServerAddress server) throws IOException {
    Path dropIn = UNIT_DIRECTORY.resolve(unit + ".d/mpp.conf");
    boolean needsAddress = LocalHost.findLocalAddresses(server.host()).isEmpty();
    if (Files.exists(dropIn)) {
      if (Files.size(dropIn) > 0 && show(unit, "NeedDaemonReload").equals("yes")) {
        plan.add("reload systemd's units", SystemdUnits::reload);
      }
    } else if (needsAddress || !hasStopHook(unit)) {
      addUnitFile(
          dropIn,
          readTemplate("database-unit.conf")
              .replace("MPP_SERVER=\n", "MPP_SERVER=" + (needsAddress ? server : "") + "\n"));
    }
  }

  private static boolean hasStopHook(String unit) throws IOException {
    return show(unit, "ExecStop").contains("/mpp-stop-hook");
  }

  /** Runs the hook's own test, which changes nothing, and adds a warning if the test fails. */
  void testStopHook(String unit) throws IOException {
    if (hasStopHook(unit)) {
      String hook = HOME.resolve("bin/mpp-stop-hook").toString();
      HostCommand result = HostCommand.run(hook, "--check", unit);
      if (!result.succeeded()) {
        plan.warnings.add(
            "the stop hook does not work yet; to test it again, run %s --check %s: %s"
                .formatted(hook, unit, result.output().replace('\n', ' ')));
      }
    }
  }

  /**
   * Plans to end socket activation, with which systemd accepts connections for a crashed server and
   * starts a stopped one. The running server keeps its listeners.
   *
   * <p>All of the unit's sockets end together, because a server that inherits any socket opens none
   * of its own.
   */
  void planSocketActivation(String unit, ServerAddress server, OptionFiles options)
      throws IOException {
    List<String> sockets = listSocketsInUse(unit);
    if (sockets.isEmpty()) {
      return;
    }
    String names = String.join(" and ", sockets);
    Optional<String> obstacle = findObstacle(sockets, server, options);
    if (obstacle.isPresent()) {
      plan.warnings.add(
          "socket activation (%s) delays a failover, but %s, and run this command again"
              .formatted(names, obstacle.get()));
      return;
    }
    List<String> command = new ArrayList<>(List.of("systemctl", "disable", "--now", "--"));
    command.addAll(sockets);
    plan.add(
        "stop and disable " + names + ", because socket activation delays a failover",
        () -> HostCommand.runOrThrow(command.toArray(String[]::new)));
  }

  private static List<String> listSocketsInUse(String unit) throws IOException {
    List<String> sockets = new ArrayList<>();
    for (String trigger : show(unit, "TriggeredBy").split(" ", -1)) {
      if (trigger.endsWith(".socket")
          && (show(trigger, "ActiveState").equals("active")
              || show(trigger, "UnitFileState").equals("enabled"))) {
        sockets.add(trigger);
      }
    }
    return sockets.stream().sorted().toList();
  }

  /** Returns why the sockets must stay, with the remedy. */
  private static Optional<String> findObstacle(
      List<String> sockets, ServerAddress server, OptionFiles options) throws IOException {
    String addresses = options.findEffective("bind_address").map(o -> o.value()).orElse("*");
    String port = options.findEffective("port").map(o -> o.value()).orElse("3306");
    if (!port.equals(Integer.toString(server.port()))
        || options.findEffective("skip_networking").filter(o -> !o.value().equals("0")).isPresent()
        || Stream.of(addresses.split("\\s*,\\s*", -1))
            .noneMatch(List.of("*", "::", "0.0.0.0", server.host())::contains)) {
      return Optional.of(
          server + " is reachable only through it: set bind-address and port in my.cnf");
    }
    for (String socket : sockets) {
      for (String property : List.of("RequiredBy", "BoundBy", "ConsistsOf", "PropagatesStopTo")) {
        String dependents = show(socket, property);
        if (!dependents.isEmpty()) {
          return Optional.of(
              "stopping %s would also stop %s: remove that dependency"
                  .formatted(socket, dependents));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the text with which to install one of MPP's units from an archive. Returns empty for a
   * package, which has installed the unit.
   */
  public static Optional<String> readUnitOfArchive(String name) throws IOException {
    if (!Files.exists(HOME.resolve("conf/" + name))) {
      return Optional.empty();
    }
    Optional<String> problem = findHomeProblem();
    if (problem.isPresent()) {
      throw new IOException(problem.get());
    }
    return Optional.of(readTemplate(name));
  }

  private static Optional<String> findHomeProblem() {
    return Stream.of("/home", "/root", "/tmp", "/var/tmp").anyMatch(HOME::startsWith)
        ? Optional.of(
            "the systemd service cannot read " + HOME + ": unpack the archive in /opt instead")
        : Optional.empty();
  }

  private static String readTemplate(String name) throws IOException {
    return Files.readString(HOME.resolve("conf/" + name))
        .replace(PACKAGE_HOME + "/", HOME + "/")
        .replace(PACKAGE_LAUNCHER.toString(), HOME.resolve("bin/mpp").toString());
  }

  private void addUnitFile(Path file, String text) {
    plan.addPublicFile(file, text.getBytes(StandardCharsets.UTF_8));
    plan.addUnreported(SystemdUnits::reload);
  }

  private static void reload() throws IOException {
    HostCommand.runOrThrow("systemctl", "daemon-reload");
  }

  /** Returns the full name of a unit; empty if there is no such unit. */
  static Optional<String> resolve(String name) throws IOException {
    return show(name, "LoadState").equals("loaded")
        ? Optional.of(show(name, "Id"))
        : Optional.empty();
  }
}
