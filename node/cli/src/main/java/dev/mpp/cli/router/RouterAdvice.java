package dev.mpp.cli.router;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.model.HostName;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.SiteConfig;
import java.util.ArrayList;
import java.util.List;

/** The router's set-up commands, as other commands suggest them. */
public final class RouterAdvice {
  private RouterAdvice() {}

  /** Returns one command for each service. */
  public static List<String> listInstallCommands(MppConfig config) {
    List<String> nodes = new ArrayList<>();
    for (SiteConfig site : config.sites()) {
      int port = site.ports().http();
      List<String> hosts =
          site.instances().isEmpty()
              ? List.of(site.address())
              : site.instances().stream().map(SiteConfig.Instance::address).toList();
      for (String host : hosts) {
        nodes.add(
            port == RouterSyntax.HTTP_PORT
                ? HostName.bracketed(host)
                : CliText.hostPort(host, port));
      }
    }
    String list = String.join(",", nodes);
    String argument = list.contains("[") ? "'" + list + "'" : list;
    return config.services().stream()
        .map(s -> "mpp router install --service %s --nodes %s".formatted(s.name(), argument))
        .toList();
  }
}
