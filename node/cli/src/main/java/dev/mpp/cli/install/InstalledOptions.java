package dev.mpp.cli.install;

import dev.mpp.cli.install.OptionFiles.Option;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.check.LocalHost;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The options with which a server on this host will next start, which SQL cannot show. */
public final class InstalledOptions {
  private final OptionFiles files;

  private InstalledOptions(OptionFiles files) {
    this.files = files;
  }

  /** Returns empty if the server runs on another host, or its option files cannot be read. */
  public static Optional<InstalledOptions> find(ServerAddress server) {
    if (LocalHost.findLocalAddresses(server.host()).isEmpty()) {
      return Optional.empty();
    }
    return ServerProcess.find(server).flatMap(process -> read(process.arguments()));
  }

  /** Reads the options of a server with this command line; empty if a file cannot be read. */
  static Optional<InstalledOptions> read(List<String> arguments) {
    try {
      return Optional.of(
          new InstalledOptions(
              OptionFiles.read(arguments, OptionFiles.Sources.assume(arguments), Map.of())));
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  /** Returns whether adding this line to an option file would change nothing. */
  public boolean contains(String line) {
    Option wanted = Option.parse(line, "");
    return files
        .findEffective(wanted.name())
        .filter(option -> option.value().equalsIgnoreCase(wanted.value()))
        .isPresent();
  }
}
