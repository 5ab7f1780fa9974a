package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/** Base class for commands that connect directly to the servers in {@code mpp.yml}. */
abstract class DirectSqlCommand extends Subcommand {
  @Mixin ConfiguredServers servers = new ConfiguredServers();

  /**
   * Runs the command and returns its exit status.
   *
   * @throws IOException if a server is unreachable
   */
  abstract int run() throws InvalidSelectionException, IOException;

  @Override
  public final Integer call() {
    return runOrReport(CliFailure.UNREACHABLE, this::run);
  }

  /** A step that returns an exit status. */
  interface CommandStep {
    int run() throws InvalidSelectionException, IOException;
  }

  /**
   * Runs a step and returns its exit status. Prints any failure and returns {@code failureStatus}
   * for I/O errors or the usage status for invalid input.
   */
  final int runOrReport(int failureStatus, CommandStep step) {
    try {
      return step.run();
    } catch (InvalidSelectionException e) {
      return fail(CliFailure.USAGE, e.getMessage());
    } catch (FileAlreadyExistsException e) {
      return fail(failureStatus, e.getMessage() + " exists; name another file");
    } catch (IOException | UncheckedIOException e) {
      return fail(failureStatus, e.getMessage());
    } finally {
      out().flush();
    }
  }

  /** Prints the error and returns the exit status for a refused command. */
  final int refuse(@Nullable String message) {
    return fail(CliFailure.REFUSED, message);
  }

  /**
   * Prints the error, prefixed with the command name, and returns {@code failureStatus} as the exit
   * status.
   */
  final int fail(int failureStatus, @Nullable String message) {
    err().println(spec().qualifiedName() + ": " + message);
    return failureStatus;
  }

  final void printAndFlush(String line) {
    out().println(line);
    out().flush();
  }

  /** Returns the servers of the named service, or of the only service if the name is empty. */
  final List<Server> selectServiceServers(String service) throws InvalidSelectionException {
    List<Server> all = servers.select(List.of());
    List<String> names = all.stream().map(s -> s.service().name().name()).distinct().toList();
    if (service.isEmpty() && names.size() > 1) {
      throw new InvalidSelectionException("name the service: " + String.join(", ", names));
    }
    List<Server> matching =
        all.stream()
            .filter(s -> service.isEmpty() || s.service().name().name().equals(service))
            .toList();
    if (matching.isEmpty()) {
      throw new InvalidSelectionException(
          "there is no service " + service + "; available services: " + names);
    }
    return matching;
  }

  final ServerSession open(ServerAddress server, Credentials account) throws IOException {
    return ServerSession.openProtected(server, account, servers.connectTimeout());
  }

  final boolean canMppLogIn(Server server) {
    try (ServerSession unused =
        open(server.address(), server.mppCredentials().withCurrentPasswordOnly())) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
