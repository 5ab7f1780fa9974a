package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.NetworkContext;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The host of the applications and their routes. It has its own network namespace and belongs to no
 * site, so each fault decides which sites the applications reach.
 *
 * @param folder the directory of the applications' logs
 */
record ApplicationHost(Lab lab, Path folder) {
  private static final String NAME = "applications";
  private static final String ADDRESS = "203.0.113.1";

  /** Connects a new host to the lab's network, and empties its directory. */
  static ApplicationHost create(Lab lab, Path folder) {
    lab.links().addRoutedHost(NAME, ADDRESS);
    LabDirectory.deleteRecursively(folder);
    LabDirectory.write(folder.resolve("nsswitch.conf"), "passwd: files\nhosts: files dns\n");
    return new ApplicationHost(lab, folder);
  }

  NetworkContext network() {
    return lab.links().namespace(NAME);
  }

  /** Silently drops all packets between this host and the site until the lab is healed. */
  void cutFrom(LabSite site) {
    lab.hostAddresses(site).forEach(address -> lab.links().cutBothWays(ADDRESS, address));
  }

  /** Returns the path of the log to which the named program appends. */
  Path log(String name) {
    return folder.resolve(name + ".log");
  }

  /**
   * Starts a shell command that uses the route's resolver. Bind mounts override the resolver's
   * files for this program only. Private PID and IPC namespaces ensure that its child processes and
   * shared memory end with it.
   */
  ChildProcess start(
      String name, Route route, String command, Map<String, String> environment, Path directory) {
    String resolver = (route.isResolver() ? route : Route.DNS).address;
    Path resolvConf =
        LabDirectory.write(folder.resolve(name + ".resolv.conf"), "nameserver " + resolver + "\n");
    String script =
        "mount --bind \"$1\" /etc/resolv.conf && mount --bind \"$2\" /etc/nsswitch.conf && exec "
            + command;
    List<String> line =
        List.of(
            "unshare",
            "--mount",
            "--ipc",
            "--pid",
            "--kill-child",
            "--mount-proc",
            "/bin/sh",
            "-c",
            script,
            "sh",
            resolvConf.toString(),
            folder.resolve("nsswitch.conf").toString());
    return new LabDirectory(lab.folder())
        .processLauncher()
        .start(name, network().wrapCommand(line), environment, directory, log(name));
  }
}
