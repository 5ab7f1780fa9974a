package dev.mpp.chaos.process;

import java.nio.file.Path;

/**
 * A simulated host: a site's main host or that of an additional server.
 *
 * @param label the site name, followed by the address for an additional server
 * @param folder the absolute directory of its files
 * @param address its processes' listen address
 */
public record LabHost(String label, Path folder, String address, NetworkContext network) {
  /** Returns the host at this site with the given address, which may be this host. */
  public LabHost withAddress(String serverAddress) {
    LabHost additional =
        new LabHost(
            label + " (" + serverAddress + ")",
            folder.resolve(serverAddress),
            serverAddress,
            network);
    return serverAddress.equals(address) ? this : additional;
  }

  /** Returns the site's label. */
  public String site() {
    return label.replaceFirst(" .*", "");
  }
}
